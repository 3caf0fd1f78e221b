package dev.ensemble.server.store.disk;

import java.io.IOException;

/// Thrown when the data directory needs an administrator's decision. The message describes the
/// problem and the possible remedies.
public class StoreException extends IOException {
    private static final long serialVersionUID = 1;

    public StoreException(String message) {
        super(message);
    }
}
