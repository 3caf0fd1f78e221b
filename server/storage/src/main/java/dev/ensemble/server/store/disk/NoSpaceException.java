package dev.ensemble.server.store.disk;

import java.io.IOException;

/// Thrown when the disk is full. The failed operation had no effect and can be retried once there
/// is space.
public final class NoSpaceException extends IOException {
    private static final long serialVersionUID = 1;

    public NoSpaceException(String message) {
        super(message);
    }

    public NoSpaceException(String message, Throwable cause) {
        super(message, cause);
    }
}
