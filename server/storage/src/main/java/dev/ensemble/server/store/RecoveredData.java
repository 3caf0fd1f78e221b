package dev.ensemble.server.store;

import dev.ensemble.server.model.LogDamage;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.log.LogEntry;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.liveness.StartCounters;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// A member's data as found on disk at startup.
///
/// @param identity with the start counter already raised and stored
/// @param tree tree at `committedZxid`
/// @param log all entries after the checkpoint, committed or not
/// @param committedZxid highest zxid known to be committed, from the checkpoint to the log end
/// @param damage what the log lacks until a leader has repaired it; null if it is intact
/// @param seenStarts highest start counter that this member has seen of each other disk
/// @param warnings messages for the administrator
public record RecoveredData(
        MemberIdentity identity,
        long acceptedEpoch,
        long currentEpoch,
        Checkpoint checkpoint,
        Tree tree,
        List<LogEntry> log,
        long committedZxid,
        @Nullable LogDamage damage,
        StartCounters seenStarts,
        List<String> warnings) {
    /// The zxid of the checkpoint, and the configuration in it.
    public record Checkpoint(long zxid, QuorumConfig ensemble) {}

    public RecoveredData {
        log = List.copyOf(log);
        warnings = List.copyOf(warnings);
    }

    /// Returns the zxid of the last log entry, or of the checkpoint if the log is empty.
    public long logEnd() {
        return log.isEmpty() ? checkpoint.zxid() : log.getLast().zxid();
    }

    /// Returns whether the member lost its data after it had joined an ensemble. It must rejoin as
    /// a learner and must never help to form a new ensemble, even if all other members are empty
    /// too.
    public boolean mustRejoin() {
        return identity.state() == MemberIdentity.State.BLANK && !identity.ensembleId().isEmpty();
    }

    /// Returns whether this startup found unusable data and moved it aside.
    public boolean hasMovedDataAside() {
        boolean lacksEntries = damage != null && damage.provenZxid() > logEnd();
        return (mustRejoin() || lacksEntries) && !warnings.isEmpty();
    }

    @Override
    public String toString() {
        return "member "
                + identity.myid()
                + " "
                + identity.state()
                + ", start "
                + identity.starts()
                + ", epochs "
                + acceptedEpoch
                + " and "
                + currentEpoch
                + ", state of "
                + Zxid.text(checkpoint.zxid())
                + ", committed "
                + Zxid.text(committedZxid)
                + ", log end "
                + Zxid.text(logEnd());
    }
}
