package dev.ensemble.server.zab;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;

/// A write that the log thread performs for a peer. Operations run strictly in the order of their
/// ids, and each is confirmed after its fsync.
public sealed interface DiskOp {
    /// @param committed the highest zxid known to be committed at this time. The header of the log
    ///   batch stores it, so that startup recovery knows how much of the log belongs in the tree
    record Append(long zxid, Payload payload, long committed) implements DiskOp {}

    /// Removes everything after `zxid` from the log. The space is zeroed and synced before the next
    /// append, so that a crash cannot bring old entries back.
    record Truncate(long zxid) implements DiskOp {}

    /// Replaces the file with the accepted and the current epoch, atomically.
    record StoreEpochs(long accepted, long current) implements DiskOp {}

    /// Replaces the identity file, atomically.
    record StoreIdentity(MemberIdentity identity) implements DiskOp {}

    /// Makes the downloaded snapshot the current state, with an empty log after it, atomically.
    record InstallSnapshot(long zxid) implements DiskOp {}

    /// Deletes the record of the log's damage, and the suspect files. At this point the log holds
    /// the whole history of a leader, which includes every acknowledged write (safety rule 22).
    record ForgetDamage() implements DiskOp {}
}
