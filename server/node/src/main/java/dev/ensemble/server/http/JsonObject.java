package dev.ensemble.server.http;

import org.jspecify.annotations.Nullable;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Builds a JSON object. Keys keep the order in which they are added, and an unknown value is
/// `null`.
public final class JsonObject {
    private final Map<String, @Nullable Object> fields = new LinkedHashMap<>();

    public JsonObject put(String key, @Nullable Object value) {
        fields.put(key, unwrap(value));
        return this;
    }

    private static @Nullable Object unwrap(@Nullable Object value) {
        if (value instanceof List<?> list && list.stream().anyMatch(JsonObject.class::isInstance)) {
            return list.stream().map(JsonObject::unwrap).toList();
        }
        return value instanceof JsonObject json ? json.fields : value;
    }

    public Map<String, @Nullable Object> fields() {
        return fields;
    }

    @Override
    public String toString() {
        return Json.indented(fields);
    }
}
