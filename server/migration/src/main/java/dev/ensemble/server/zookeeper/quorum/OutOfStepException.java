package dev.ensemble.server.zookeeper.quorum;

import java.io.IOException;

/// The transactions from a leader do not match the mirrored tree. The next connection requests them
/// again. If that fails at the same position, the mirror needs a new full copy.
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
