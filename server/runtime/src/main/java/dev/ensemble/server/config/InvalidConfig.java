package dev.ensemble.server.config;

import java.io.Serial;
import java.util.regex.Pattern;

/// An invalid configuration. The message is one line that names the key, its value and what would
/// be valid.
public final class InvalidConfig extends Exception {
    @Serial private static final long serialVersionUID = 1;

    private static final Pattern TRAILING_COMMENT = Pattern.compile("\\s(#|//)");

    public InvalidConfig(String message) {
        super(message);
    }

    /// Returns the error for a key with an invalid value.
    ///
    /// @param valid what would be valid; follows "is invalid:" in the message
    static InvalidConfig of(String key, String value, String valid) {
        return new InvalidConfig(key + "=" + value + " is invalid: " + valid + commentHint(value));
    }

    /// Returns a hint to follow the error, if a comment after the value may be its cause.
    static String commentHint(String value) {
        return TRAILING_COMMENT.matcher(value).find() ? "; a comment needs a line of its own" : "";
    }
}
