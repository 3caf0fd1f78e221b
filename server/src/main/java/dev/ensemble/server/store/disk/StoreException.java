package dev.ensemble.server.store.disk;

import java.io.IOException;

/// The data folder needs a decision of the operator. The message says what is wrong and what can be
/// done.
public class StoreException extends IOException {
    private static final long serialVersionUID = 1;

    public StoreException(String message) {
        super(message);
    }
}
