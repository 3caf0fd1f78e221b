package dev.ensemble.server.loop;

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
/// Immutable. The peer thread makes a new one several times a second and whenever the role changes;
/// any thread may read the newest, from [StatusSource].
///
/// @param takenNanos monotonic time of that moment
/// @param inSyncNanos when the member was last in sync with a leader: equal to `takenNanos` if it
///   is now, and the time of its start if it never was
/// @param everInSync whether the member has been in sync since its start
/// @param roleEndReason why the member last lost its leader or its leadership; empty if neither has
///   happened
/// @param durableZxid the last zxid that is durable in this member's own log
/// @param voters state of each voter as the leader sees it; empty unless this member leads
/// @param learners state of each non-voting member as the leader sees it; empty unless this member
///   leads
/// @param reasonsNotToStop why stopping this member would endanger the ensemble; null if no leader
///   has said
/// @param pendingRequests number of requests of this member's clients without an answer
/// @param localSessions number of sessions that only this member knows
/// @param replicationBytes heap size of the recent log and of the requests in flight
/// @param warnings what the protocol code warned of in the last minutes
/// @param paused whether this member takes no more entries because its disk is full, while the
///   others form a quorum without it
/// @param refusesGrowth whether this member leads and refuses writes that need space, because no
///   quorum has space on its disks
/// @param health progress of this member's disk and links
/// @param leaderSinceNanos when this member's leadership began; 0 unless it leads
public record MemberStatus(
        long takenNanos,
        long inSyncNanos,
        boolean everInSync,
        Peer.RoleName role,
        int leader,
        String roleEndReason,
        long currentEpoch,
        long acceptedEpoch,
        boolean serving,
        long committedZxid,
        long loggedZxid,
        long durableZxid,
        MemberIdentity identity,
        QuorumConfig configuration,
        boolean configurationPending,
        List<Peer.VoterInfo> voters,
        List<Peer.LearnerInfo> learners,
        @Nullable List<String> reasonsNotToStop,
        int pendingRequests,
        int localSessions,
        Tree tree,
        TreeUsage treeUsage,
        long replicationBytes,
        List<String> warnings,
        boolean paused,
        boolean refusesGrowth,
        Health health,
        long leaderSinceNanos,
        Counts counts) {

    /// @param problem why the member makes too little progress to be ready; null if it does not
    /// @param unsyncedNanos age of the oldest write that is not on its disk
    /// @param roundTripNanos round trip to the most distant voter
    /// @param isLogDamaged whether its log awaits repair by other members
    /// @param electionObstacle why a majority that is connected elects no leader; null if nothing
    ///   prevents it
    /// @param cuts running members that cannot reach each other
    public record Health(
            @Nullable String problem,
            long unsyncedNanos,
            long roundTripNanos,
            boolean isLogDamaged,
            @Nullable String electionObstacle,
            List<Cut> cuts) {
        public List<String> cutTexts() {
            return cuts.stream().map(Cut::text).toList();
        }
    }

    /// Counters since the start of the process.
    ///
    /// @param leaderSearches how often this member began to look for a leader
    /// @param leaderSearchesByCause the same by cause, without the first search after the start
    /// @param earlyCommits transactions that this follower committed before the leader's `Commit`
    /// @param snapshotsPromised snapshots that this leader told learners to fetch (SNAP)
    /// @param diffsSent learners that this leader synchronised by DIFF
    /// @param expiredSessions sessions that this leader ended because their client was silent
    /// @param failedRequests requests that failed because of an error in this member
    /// @param longTurns see [SlowTurns]
    public record Counts(
            long leaderSearches,
            Map<LookingCause, Long> leaderSearchesByCause,
            long commits,
            long earlyCommits,
            long proposals,
            long snapshotsPromised,
            long diffsSent,
            long proposalsReceived,
            long commitsReceived,
            long expiredSessions,
            long failedRequests,
            long longTurns,
            int lastProposalBytes,
            int minProposalBytes,
            int maxProposalBytes) {}

    public boolean isLeader() {
        return role == Peer.RoleName.LEADER;
    }

    public boolean isInSync() {
        return inSyncNanos == takenNanos;
    }
}
