package dev.ensemble.server.zab;

import dev.ensemble.server.model.LogDamage;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// State of a peer that startup recovery has read from disk.
///
/// @param checkpointZxid zxid of the checkpoint, which the entries of `log` follow
/// @param ensemble configuration in the checkpoint; version 0 without members if none was ever
///   committed
/// @param log all entries after the checkpoint, committed or not
/// @param committedZxid highest zxid known to be committed, at least that of the checkpoint
/// @param damage what the log lacks until a leader has repaired it; null if it is intact
public record RecoveredPeer(
        MemberIdentity identity,
        long acceptedEpoch,
        long currentEpoch,
        long checkpointZxid,
        QuorumConfig ensemble,
        List<RecentLog.Entry> log,
        long committedZxid,
        @Nullable LogDamage damage) {
    /// A peer whose log is intact.
    public RecoveredPeer(
            MemberIdentity identity,
            long acceptedEpoch,
            long currentEpoch,
            long checkpointZxid,
            QuorumConfig ensemble,
            List<RecentLog.Entry> log,
            long committedZxid) {
        this(
                identity,
                acceptedEpoch,
                currentEpoch,
                checkpointZxid,
                ensemble,
                log,
                committedZxid,
                null);
    }

    public RecoveredPeer {
        if (currentEpoch > acceptedEpoch) {
            throw new IllegalArgumentException(
                    "current epoch " + currentEpoch + " is above accepted epoch " + acceptedEpoch);
        }
    }
}
