package dev.ensemble.server.transport;

import io.netty.handler.ssl.NotSslRecordException;

/// Describes failed TLS handshakes for logs and warnings.
public final class HandshakeFailure {
    private HandshakeFailure() {}

    /// Returns the outermost and the innermost message. Those in between add little beyond the fact
    /// that the handshake failed.
    public static String describe(Throwable failure) {
        Throwable inner = failure;
        for (Throwable each = failure; each != null; each = each.getCause()) {
            inner = each;
        }
        if (inner instanceof NotSslRecordException) {
            // The exception's own message contains the bytes received.
            return "the other side sent plaintext to a TLS port";
        }
        String outer = String.valueOf(failure.getMessage());
        String text = inner.getMessage() == null ? inner.toString() : inner.getMessage();
        return outer.contains(text) ? outer : outer + ": " + text;
    }
}
