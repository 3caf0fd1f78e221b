package dev.ensemble.server.capacity;

import java.io.IOException;

/// The data is intact, but does not fit into this process's heap. The message names one that does.
public final class HeapTooSmallException extends IOException {
    private static final long serialVersionUID = 1L;

    HeapTooSmallException(String message) {
        super(message);
    }
}
