package dev.ensemble.server.admin.query;

import dev.ensemble.server.tree.Paths;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.Objects;

/// The JSON object in a request. Its accessors throw a [QueryFailure] for invalid input.
public final class RequestBody {
    private final Map<String, Object> fields;

    /// Rejects unknown fields, since a misspelled one could change what a plan does.
    public RequestBody(Query query, List<String> known) {
        fields = Query.parseObject(query.body());
        for (String name : fields.keySet()) {
            if (!known.contains(name)) {
                throw QueryFailure.invalid("field", name, "one of " + String.join(", ", known));
            }
        }
    }

    public @Nullable String text(String name) {
        return field(name, String.class, "a string");
    }

    public String requiredText(String name) {
        return required(name, text(name));
    }

    public int requiredInteger(String name) {
        return required(name, integer(name));
    }

    public @Nullable Integer integer(String name) {
        return field(name, Integer.class, "an integer");
    }

    public boolean flag(String name) {
        return Objects.requireNonNullElse(field(name, Boolean.class, "true or false"), false);
    }

    /// Returns the field `path`, which must be outside `/zookeeper`.
    public String path() {
        String path = requiredText("path");
        if (!Paths.isValid(path) || Paths.isSystem(path)) {
            throw QueryFailure.invalid(
                    "path",
                    path,
                    "an absolute znode path outside " + Paths.SYSTEM + ", such as /app/config");
        }
        return path;
    }

    private <T> @Nullable T field(String name, Class<T> type, String expected) {
        Object value = fields.get(name);
        if (value != null && !type.isInstance(value)) {
            throw QueryFailure.invalid(name, value.toString(), expected);
        }
        return type.cast(value);
    }

    private static <T> T required(String name, @Nullable T value) {
        if (value == null) {
            throw new QueryFailure(400, "missing field '" + name + "'");
        }
        return value;
    }
}
