package dev.ensemble.server.store;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.StoreException;

/// The epochs that a member must remember across restarts, stored in the file `epochs`. See
/// `acceptedEpoch` and `currentEpoch` in ZooKeeper.
///
/// @param accepted latest epoch that the member accepted from a prospective leader; it must never
///   accept a lower one
/// @param current latest epoch whose initial history is completely on this disk
record Epochs(long accepted, long current) {
    /// Epochs of an empty disk.
    static final Epochs NONE = new Epochs(0, 0);

    /// {@return the epochs after a crash, for a log that ends at `logEnd`. Entries of a later epoch
    /// prove that its initial history is on disk, even if `current` was not stored any more}
    ///
    /// @throws StoreException if the log contains an epoch that the member never accepted
    Epochs withLogEnd(long logEnd) throws StoreException {
        long grown = Math.max(current, Zxid.epoch(logEnd));
        if (grown > accepted) {
            throw new StoreException(
                    "the file epochs has accepted epoch "
                            + accepted
                            + " and current epoch "
                            + current
                            + ", but the log ends at "
                            + Zxid.text(logEnd)
                            + ", in epoch "
                            + Zxid.epoch(logEnd)
                            + ". The accepted epoch is never lower than the others, so the"
                            + " files were copied at different times. Empty the data"
                            + " directory to rejoin as a new member");
        }
        return new Epochs(accepted, grown);
    }
}
