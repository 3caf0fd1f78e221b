package dev.ensemble.server.client;

import org.jspecify.annotations.Nullable;

/// Reason for which the server closes a client connection, for the log.
///
/// @param text may contain text that the client has sent
/// @param key configuration key whose limit was exceeded; null if there is none
/// @param limit value of that key
record CloseReason(String text, @Nullable String key, long limit) {
    static CloseReason of(String text) {
        return new CloseReason(text, null, 0);
    }

    static CloseReason tooManyHandshakes(int limit) {
        return new CloseReason(
                "too many concurrent TLS handshakes",
                "netty.server.outstandingHandshake.limit",
                limit);
    }
}
