package dev.ensemble.server.zab;

import dev.ensemble.server.zab.liveness.Lag;
import dev.ensemble.server.zab.liveness.Progress;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/// Compares the progress of a leader and its learners (safety rule 12).
///
/// Each member is measured against what a quorum has achieved, never against the clock alone. So a
/// slow disk or a narrow link that all members share makes none of them unhealthy. A part of
/// [Leading].
final class LeaderHealth {
    private final PeerState state;
    private final Progress progress;
    private final Map<Integer, Learner> learners;

    /// Lag of the leader's own disk behind a quorum of the other voters.
    private final Lag behindOthers = new Lag();

    /// The same before the leadership is established, in disk operations.
    private final Lag awaitedByOthers = new Lag();

    /// Lag of the commit point behind the log end.
    private final Lag uncommitted = new Lag();

    /// @param learners a live view of the leader's learners
    LeaderHealth(PeerState state, Map<Integer, Learner> learners) {
        this.state = state;
        this.progress = state.progress;
        this.learners = learners;
    }

    /// Measures an established leader and its learners.
    void tick() {
        long clock = progress.clockNanos();
        long last = state.history.lastZxid();
        long committed = state.history.committedZxid();
        for (Learner learner : learners.values()) {
            boolean acks = learner.stage == Learner.Stage.IN_SYNC;
            learner.behindCommits.update(clock, acks ? committed : 0, learner.ackedZxid);
            learner.behindProposals.update(clock, acks ? last : 0, learner.ackedZxid);
        }
        long ackedByOthers = Acks.quorumZxid(state.configurationsInForce(), learners::get);
        behindOthers.update(clock, Math.min(ackedByOthers, last), state.durableZxid());
        uncommitted.update(clock, last, committed);
        awaitedByOthers.update(clock, 0, 0);
    }

    /// Measures a leader that is not established yet.
    ///
    /// @param stage the stage that learners must reach for the leader's next phase
    /// @param diskOpId the operation that the leader's own disk must complete for that phase
    void tickBeforeEstablished(Learner.Stage stage, long diskOpId) {
        boolean othersWait = isQuorumOfOthers(learner -> learner.stage.compareTo(stage) >= 0);
        awaitedByOthers.update(
                progress.clockNanos(), othersWait ? diskOpId : 0, state.persistedDiskOpId());
    }

    /// Returns why another member should lead; null if this one should.
    ///
    /// Example: member 1 leads, and its sync has not returned for 3 s. If members 2 and 3 keep
    /// acking, its disk is at fault. If they are stalled too, no other leader would do better, and
    /// an election would only cost the clients their connections.
    @Nullable String reasonToResign() {
        boolean isStalled =
                progress.isStalled(behindOthers)
                        || progress.exceedsSyncLimit(progress.disk().stalledNanos());
        boolean isBehind = progress.exceedsSyncLimit(behindOthers.behindNanos());
        if (progress.isStalled(awaitedByOthers)) {
            return progress.describeDiskStall();
        }
        if (!(isStalled || isBehind) || !isQuorumOfOthers(this::keepsAcking)) {
            return null;
        }
        return isStalled
                ? progress.describeDiskStall()
                : "this member's disk is "
                        + Progress.seconds(behindOthers.behindNanos())
                        + " behind the other voters";
    }

    /// Returns whether a learner is too far behind to be a successor, or to count when deciding
    /// whether another member is safe to stop. It still serves its clients.
    boolean isLagging(Learner learner) {
        return progress.isStalled(learner.behindCommits)
                || progress.exceedsSyncLimit(2 * learner.behindCommits.behindNanos());
    }

    /// Returns why a learner must be disconnected; null if it need not be.
    ///
    /// A learner leaves by itself at `syncLimit`. This is for members of earlier releases.
    @Nullable String reasonToDrop(Learner learner) {
        long behindNanos = learner.behindCommits.behindNanos();
        return progress.exceedsSyncLimit(behindNanos - progress.stallLimitNanos())
                ? "member " + learner.id + " is " + Progress.seconds(behindNanos) + " behind"
                : null;
    }

    /// Returns whether commits or the leader's disk are stalled, so that no voter is safe to stop.
    boolean isStalled() {
        return progress.isStalled(uncommitted) || progress.isStalled(progress.disk());
    }

    /// Uses half of the limit, since a stall that all disks share reaches a learner a little later.
    private boolean keepsAcking(Learner learner) {
        return learner.behindProposals.stalledNanos() < progress.stallLimitNanos() / 2;
    }

    private boolean isQuorumOfOthers(Predicate<Learner> counts) {
        var others = new HashMap<Integer, Long>();
        for (Learner learner : learners.values()) {
            if (counts.test(learner)) {
                others.put(learner.id, learner.incarnation);
            }
        }
        return state.isQuorum(others);
    }
}
