package dev.ensemble.server.store.disk;

import java.io.IOException;

/// Thrown when stored data is corrupt or lost.
public final class DamagedException extends IOException {
    private static final long serialVersionUID = 1;

    public DamagedException(String message) {
        super(message);
    }

    public DamagedException(String message, Throwable cause) {
        super(message, cause);
    }
}
