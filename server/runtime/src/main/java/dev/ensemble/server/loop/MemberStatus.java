package dev.ensemble.server.loop;

import dev.ensemble.server.client.stats.ServerInfo.ProposalSizes;
import dev.ensemble.server.member.TreeUsage;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.Cut;
import dev.ensemble.server.zab.LookingCause;
import dev.ensemble.server.zab.Peer;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;

/// Status of a member at one moment. The admin port, the four-letter words and the metrics read it.
///
/// Immutable. The peer thread creates a new one several times a second and whenever the role
/// changes; any thread may read the newest from [StatusSource].
///
/// @param takenNanos monotonic time of that moment
/// @param configuration the committed configuration
public record MemberStatus(
        long takenNanos,
        Peer.RoleName role,
        int leader,
        boolean serving,
        QuorumConfig configuration,
        Progress progress,
        Leadership leadership,
        Usage usage,
        Health health,
        Counts counts) {

    /// @param durableZxid the last zxid that is durable in this member's own log
    /// @param inSyncNanos when the member was last in sync with a leader: equal to `takenNanos` if
    ///   it is now, and the time of its start if it never was
    /// @param everInSync whether the member has been in sync since its start
    public record Progress(
            MemberIdentity identity,
            long currentEpoch,
            long acceptedEpoch,
            long committedZxid,
            long loggedZxid,
            long durableZxid,
            boolean configurationPending,
            long inSyncNanos,
            boolean everInSync) {}

    /// @param sinceNanos when this member's leadership began; 0 unless it leads
    /// @param endReason why the member last lost its leader or its leadership; empty if it has not
    /// @param voters as the leader sees them; empty unless this member leads
    /// @param learners the same for the members without a vote
    /// @param reasonsNotToStop why stopping this member would endanger the ensemble; null until a
    ///   leader has reported it
    public record Leadership(
            long sinceNanos,
            String endReason,
            List<Peer.VoterInfo> voters,
            List<Peer.LearnerInfo> learners,
            @Nullable List<String> reasonsNotToStop) {}

    /// @param localSessions number of sessions that only this member knows
    /// @param replicationBytes heap size of the recent log and of the requests in flight
    /// @param paused whether this member accepts no more entries because its disk is full, while
    ///   the others form a quorum without it
    /// @param rejectsGrowth whether this member leads and rejects writes that need space, because
    ///   no quorum has free disk space
    public record Usage(
            Tree tree,
            TreeUsage treeUsage,
            int localSessions,
            long replicationBytes,
            boolean paused,
            boolean rejectsGrowth) {}

    /// @param problem why the member makes too little progress to be ready; null if there is no
    ///   problem
    /// @param unsyncedNanos age of the oldest write that is not on its disk
    /// @param roundTripNanos round-trip time to the most distant voter
    /// @param isLogDamaged whether its log awaits repair by other members
    /// @param electionObstacle why a connected majority elects no leader; null if nothing prevents
    ///   it
    /// @param cuts running members that cannot reach each other
    /// @param warnings warnings from the protocol code in the last few minutes
    public record Health(
            @Nullable String problem,
            long unsyncedNanos,
            long roundTripNanos,
            boolean isLogDamaged,
            @Nullable String electionObstacle,
            List<Cut> cuts,
            List<String> warnings) {
        public List<String> cutTexts() {
            return cuts.stream().map(Cut::text).toList();
        }
    }

    /// Counters since the start of the process.
    ///
    /// @param leaderSearches how often this member began to look for a leader
    /// @param leaderSearchesByCause the same by cause, excluding the first search after startup
    /// @param expiredSessions sessions that this leader expired because their client was silent
    /// @param failedRequests requests that failed because of an internal error in this member
    /// @param longTurns see [SlowTurns]
    public record Counts(
            long leaderSearches,
            Map<LookingCause, Long> leaderSearchesByCause,
            Replication replication,
            long expiredSessions,
            long failedRequests,
            long longTurns) {}

    /// @param earlyCommits transactions that this follower committed before the leader's `Commit`
    /// @param snapshotsPromised snapshots that this leader told learners to fetch (SNAP)
    /// @param diffsSent learners that this leader synchronized by DIFF
    public record Replication(
            long commits,
            long earlyCommits,
            long proposals,
            long snapshotsPromised,
            long diffsSent,
            long proposalsReceived,
            long commitsReceived,
            ProposalSizes proposalSizes) {}

    public boolean isLeader() {
        return role == Peer.RoleName.LEADER;
    }

    public boolean isInSync() {
        return progress.inSyncNanos() == takenNanos;
    }
}
