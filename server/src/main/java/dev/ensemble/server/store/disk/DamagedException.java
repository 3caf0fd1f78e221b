package dev.ensemble.server.store.disk;

import java.io.IOException;

/// Stored data is damaged or lost. The member can no longer prove that it has everything that it
/// acknowledged, so it must rejoin the ensemble as an empty member with a new incarnation.
public final class DamagedException extends IOException {
    private static final long serialVersionUID = 1;

    public DamagedException(String message) {
        super(message);
    }

    public DamagedException(String message, Throwable cause) {
        super(message, cause);
    }
}
