package dev.ensemble.server.backup.s3;

import java.io.IOException;

/// The store did not answer, or could not serve the request at that time. Another attempt may
/// succeed.
public final class StoreUnavailableException extends IOException {
    private static final long serialVersionUID = 1;

    StoreUnavailableException(String message, Throwable cause) {
        super(message, cause);
    }
}
