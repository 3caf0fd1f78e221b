package dev.ensemble.server.store;

import dev.ensemble.server.model.Zxid;

/// The epochs that a member must remember across restarts, stored in the file `epochs`. See
/// `acceptedEpoch` and `currentEpoch` in ZooKeeper.
///
/// @param accepted latest epoch that the member accepted from a prospective leader; it must never
///   accept a lower one
/// @param current latest epoch whose initial history is completely on this disk
/// @param syncedZxid the log was durable up to here when the epochs were stored, and has not been
///   truncated below it. This lets startup detect that part of that initial history is missing
record Epochs(long accepted, long current, long syncedZxid) {
    /// Epochs of an empty disk.
    static final Epochs NONE = new Epochs(0, 0);

    Epochs(long accepted, long current) {
        this(accepted, current, Zxid.NONE);
    }

    /// Returns the epochs for a log that is about to end at `zxid`.
    Epochs withSyncedAtMost(long zxid) {
        return new Epochs(accepted, current, Math.min(syncedZxid, zxid));
    }
}
