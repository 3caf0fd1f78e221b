package dev.ensemble.server.zookeeper.files;

import dev.ensemble.server.model.Zxid;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// The complete state of one ZooKeeper server, built from a snapshot and the log after it.
///
/// Missing data causes a [MissingDataException], or a note if the user accepts missing data.
final class ImportedHistory {
    private final FuzzySnapshotReplay replay;
    private final boolean acceptsMissing;
    private final List<String> notes = new ArrayList<>();
    private long last;
    private @Nullable Long digest;

    /// @param last the zxid up to which `replay` is complete
    /// @param acceptsMissing whether to continue if data is missing
    ImportedHistory(FuzzySnapshotReplay replay, long last, boolean acceptsMissing) {
        this.replay = replay;
        this.last = last;
        this.acceptsMissing = acceptsMissing;
    }

    FuzzySnapshotReplay replay() {
        return replay;
    }

    /// Returns the zxid of the last transaction.
    long last() {
        return last;
    }

    /// Returns the digest of the final tree as ZooKeeper logged it; null if it logged none.
    @Nullable Long digest() {
        return digest;
    }

    /// Returns notes for the user, one sentence each.
    List<String> notes() {
        return notes;
    }

    void reportMissing(String what) throws MissingDataException {
        if (!acceptsMissing) {
            throw new MissingDataException(what);
        }
        notes.add(what);
    }

    /// Applies the next transaction, unless the snapshot is known to contain it.
    void apply(String file, byte[] bytes, long offset) throws IOException {
        long zxid = ByteBuffer.wrap(bytes).getLong(ZooKeeperTxn.ZXID_AT);
        if (zxid <= last) {
            return;
        }
        if (!Zxid.follows(last, zxid)) {
            reportMissing(
                    file
                            + " continues with "
                            + Zxid.text(zxid)
                            + " at offset "
                            + offset
                            + ", but the transactions before it end with "
                            + Zxid.text(last)
                            + ": transactions are missing");
        }
        ZooKeeperTxn txn = ZooKeeperTxn.read(file, bytes, offset);
        try {
            replay.apply(txn);
        } catch (IllegalArgumentException e) {
            throw new CorruptFileException(file, offset, String.valueOf(e.getMessage()));
        }
        last = zxid;
        digest = txn.digest();
    }

    /// Checks, after the last transaction, that nothing is missing.
    ///
    /// @param snapshot path of the snapshot
    /// @param highest highest zxid of which the snapshot contains some change
    void finish(String snapshot, long highest) throws MissingDataException {
        if (last < highest) {
            reportMissing(
                    snapshot
                            + " was written while transactions up to "
                            + Zxid.text(highest)
                            + " were applied, but the log ends with "
                            + Zxid.text(last)
                            + ": it may contain only some of the later transactions");
        }
        Map<String, Long> strays = replay.orphans();
        if (!strays.isEmpty()) {
            reportMissing(
                    strays.size()
                            + " znodes were created below a missing parent, the first is "
                            + strays.keySet().iterator().next()
                            + ": transactions are missing");
        }
    }
}
