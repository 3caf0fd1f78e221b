package dev.ensemble.server.zookeeper.quorum;

import java.io.IOException;

/// The transactions from a leader do not fit the mirrored tree. The next connection asks for them
/// again. If that fails at the same place, the mirror needs a new copy of everything.
public final class OutOfStepException extends IOException {
    private static final long serialVersionUID = 1;

    private final long last;

    /// @param last the last transaction before the problem
    OutOfStepException(long last, String message) {
        super(message);
        this.last = last;
    }

    public long last() {
        return last;
    }
}
