package dev.ensemble.server.zookeeper.quorum;

/// Result of the last comparison between the digest of all znodes here and the one that ZooKeeper
/// sent with its last transaction.
public enum MirrorDigest {
    /// No transaction has come with a digest: ZooKeeper sends them from 3.6 on.
    UNKNOWN,
    EQUAL,
    DIFFERENT;

    /// Returns the name for messages and JSON.
    public String text() {
        return switch (this) {
            case UNKNOWN -> "unknown";
            case EQUAL -> "equal";
            case DIFFERENT -> "different";
        };
    }
}
