package dev.ensemble.server.memory;

import java.io.IOException;

/// Thrown when the data is intact but does not fit into this process's heap. The message gives a
/// sufficient heap size.
public final class HeapTooSmallException extends IOException {
    private static final long serialVersionUID = 1L;

    HeapTooSmallException(String message) {
        super(message);
    }
}
