package dev.ensemble.server.admin;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;

/// The fields that requests for a backup permit and for a console permit have in common.
///
/// @param sha256 hash of the secret that the permit's holder will present, in hexadecimal
/// @param seconds how long the permit is valid
record PermitRequest(String sha256, int seconds) {
    private static final int MAX_SECONDS = 3600;

    /// @param keys all fields that the body may have
    /// @throws IllegalArgumentException if a field is unknown or invalid
    static PermitRequest parse(Map<String, Object> body, String... keys) {
        for (String key : body.keySet()) {
            if (!List.of(keys).contains(key)) {
                throw new IllegalArgumentException(
                        key + " is not known; valid are " + String.join(" and ", keys));
            }
        }
        int seconds = seconds(body.get("seconds"));
        return new PermitRequest(hash(body.get("sha256")), seconds);
    }

    private static int seconds(@Nullable Object value) {
        if (value instanceof Integer seconds && seconds >= 1 && seconds <= MAX_SECONDS) {
            return seconds;
        }
        throw new IllegalArgumentException(
                "seconds=" + value + " is invalid: it must be a number from 1 to " + MAX_SECONDS);
    }

    private static String hash(@Nullable Object value) {
        if (value instanceof String text && text.matches("[0-9a-f]{64}")) {
            return text;
        }
        throw new IllegalArgumentException(
                "sha256=" + value + " is invalid: it must be 64 hexadecimal digits");
    }
}
