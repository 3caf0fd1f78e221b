package dev.ensemble.server.store.disk;

import java.io.IOException;

/// Thrown when stored data is corrupt or lost.
public final class CorruptDataException extends IOException {
    private static final long serialVersionUID = 1;

    public CorruptDataException(String message) {
        super(message);
    }

    public CorruptDataException(String message, Throwable cause) {
        super(message, cause);
    }
}
