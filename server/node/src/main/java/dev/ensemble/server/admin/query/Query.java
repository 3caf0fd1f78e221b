package dev.ensemble.server.admin.query;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.tree.Paths;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// An authenticated request to one of the [QueryRoutes]. The accessors throw a [QueryFailure] with
/// status 400 for invalid input.
///
/// @param isConnected whether the caller is still waiting for the response; thread-safe
public record Query(
        String method,
        String path,
        Map<String, String> parameters,
        byte[] body,
        Caller caller,
        BooleanSupplier isConnected) {
    /// How long a handler may occupy the query thread before it returns a partial result.
    public static final long TIME_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(2);

    /// Creates a query whose connection is not known, such as one from another member.
    public Query(
            String method,
            String path,
            Map<String, String> parameters,
            byte[] body,
            Caller caller) {
        this(method, path, parameters, body, caller, () -> true);
    }

    /// Returns a parameter, or null if it is absent or empty.
    public @Nullable String parameter(String name) {
        String value = parameters.get(name);
        return value == null || value.isEmpty() ? null : value;
    }

    public String required(String name) {
        String value = parameter(name);
        if (value == null) {
            throw new QueryFailure(400, "missing parameter '" + name + "'");
        }
        return value;
    }

    public int integer(String name, int defaultValue, int min, int max) {
        String value = parameter(name);
        if (value == null) {
            return defaultValue;
        }
        if (value.matches("-?[0-9]{1,18}")) {
            long number = Long.parseLong(value);
            if (number >= min && number <= max) {
                return (int) number;
            }
        }
        throw QueryFailure.invalid(name, value, "an integer from " + min + " to " + max);
    }

    /// Returns a parameter whose values are the constants of an enum, in lowercase.
    public <E extends Enum<E>> E choice(String name, E defaultValue) {
        String value = parameter(name);
        var choices = new LinkedHashMap<String, E>();
        for (E constant : defaultValue.getDeclaringClass().getEnumConstants()) {
            choices.put(constant.name().toLowerCase(Locale.ROOT), constant);
        }
        E chosen = value == null ? defaultValue : choices.get(value);
        if (chosen == null) {
            throw QueryFailure.invalid(
                    name, "" + value, "one of " + String.join(", ", choices.keySet()));
        }
        return chosen;
    }

    /// Returns a boolean parameter, which is false if absent.
    public boolean flag(String name) {
        String value = parameter(name);
        return switch (value) {
            case null -> false;
            case "false" -> false;
            case "true" -> true;
            default -> throw QueryFailure.invalid(name, value, "true or false");
        };
    }

    /// Returns a parameter that is the path of a znode, which is `/` if absent.
    public String znodePath(String name) {
        String value = parameter(name);
        if (value != null && !Paths.isValid(value)) {
            throw QueryFailure.invalid(name, value, "an absolute znode path such as /app/config");
        }
        return value == null ? "/" : value;
    }

    public static Map<String, Object> parseObject(byte[] body) {
        Map<String, Object> object;
        try {
            object = JSON.std.mapFrom(body);
        } catch (IOException _) {
            object = null;
        }
        if (object == null) {
            throw new QueryFailure(400, "the body must be a JSON object");
        }
        return object;
    }
}
