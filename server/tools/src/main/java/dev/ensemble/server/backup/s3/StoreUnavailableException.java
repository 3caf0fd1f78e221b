package dev.ensemble.server.backup.s3;

import java.io.IOException;

/// The store did not respond, or was temporarily unable to serve the request. A retry may succeed.
public final class StoreUnavailableException extends IOException {
    private static final long serialVersionUID = 1;

    StoreUnavailableException(String message, Throwable cause) {
        super(message, cause);
    }
}
