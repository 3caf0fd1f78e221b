package dev.ensemble.server.zookeeper.quorum;

import java.io.IOException;

/// The ensemble at the other end is not the one that was mirrored before, or has lost confirmed
/// transactions. An administrator must decide which data is correct.
public final class LostHistoryException extends IOException {
    private static final long serialVersionUID = 1;

    private final boolean isEarlierLeader;

    LostHistoryException(String message) {
        this(message, false);
    }

    LostHistoryException(String message, boolean isEarlierLeader) {
        super(message);
        this.isEarlierLeader = isEarlierLeader;
    }

    /// Returns whether the other end may be a leader of the same ensemble that was replaced, and
    /// does not know it yet.
    public boolean isEarlierLeader() {
        return isEarlierLeader;
    }
}
