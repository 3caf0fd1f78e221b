package dev.ensemble.server.store.disk;

import java.io.IOException;
import java.nio.file.Path;

/// Thrown when the device cannot read a file. Unlike a [CorruptDataException], this may be
/// temporary, so startup discards nothing because of it.
public final class UnreadableException extends IOException {
    private static final long serialVersionUID = 1;

    UnreadableException(Path file, long position, IOException cause) {
        super("cannot read " + file + " at byte " + position + ": " + cause.getMessage(), cause);
    }

    public UnreadableException(String message, Throwable cause) {
        super(message, cause);
    }
}
