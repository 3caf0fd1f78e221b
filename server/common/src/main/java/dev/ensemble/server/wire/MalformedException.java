package dev.ensemble.server.wire;

/// Thrown for bytes that violate the client protocol. At worst, the connection is closed.
public final class MalformedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public MalformedException(String message) {
        // No stack trace: a client can cause as many of these as it likes.
        super(message, null, false, false);
    }
}
