package dev.ensemble.server.store.disk;

import java.io.IOException;

/// No checkpoint can be stored until scrubbing has replaced the corrupt one. The process must keep
/// running, since its memory may have the only good copy of the data (safety rule 22).
public final class RepairPostponedException extends IOException {
    private static final long serialVersionUID = 1;

    public RepairPostponedException(IOException cause) {
        super("the corrupt checkpoint is not repaired yet: " + cause.getMessage(), cause);
    }
}
