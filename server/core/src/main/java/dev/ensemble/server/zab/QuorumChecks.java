package dev.ensemble.server.zab;

import dev.ensemble.server.model.ConfirmedMark;

import java.util.Map;

/// Numbers a leader's heartbeats and counts their replies. A heartbeat that a quorum has answered
/// proves that this member still led when it sent it (safety rule 6). A part of [Leading].
final class QuorumChecks {
    private final PeerState state;
    private final Map<Integer, Learner> learners;

    /// When this leader sent the heartbeats that a quorum has answered.
    private final ConfirmedMark sentNanos;

    private long heartbeat;
    private long confirmedHeartbeat;
    private boolean isWanted;

    /// @param learners a live view of the leader's learners
    QuorumChecks(PeerState state, Map<Integer, Learner> learners) {
        this.state = state;
        this.learners = learners;
        this.sentNanos = new ConfirmedMark(state.confirmedNanos, ConfirmedMark.MANY);
    }

    /// Returns the number of the latest heartbeat.
    long heartbeat() {
        return heartbeat;
    }

    /// Requests a check.
    ///
    /// @return number of the heartbeat to wait for. [Effect.QuorumConfirmed] with this number or a
    ///   later one means that a quorum has answered a heartbeat sent after this call
    long request() {
        isWanted = true;
        return heartbeat + 1;
    }

    /// Returns whether a requested check can begin. Requests that arrive while one is under way
    /// share the next.
    boolean isDue() {
        return isWanted && confirmedHeartbeat == heartbeat;
    }

    /// Returns the number of a heartbeat that is sent now.
    long begin() {
        isWanted = false;
        sentNanos.add(++heartbeat, state.nowNanos);
        return heartbeat;
    }

    /// Confirms the latest heartbeat that a quorum has answered.
    ///
    /// @return whether that is a later one than before
    boolean tryConfirm() {
        for (long latest = heartbeat; latest > confirmedHeartbeat; latest--) {
            long candidate = latest;
            if (state.isQuorumWith(
                    learners.values(),
                    each -> each.isInSync() && each.answeredHeartbeat >= candidate)) {
                confirmedHeartbeat = candidate;
                if (sentNanos.confirm(candidate)) {
                    state.confirmedNanos = sentNanos.confirmed();
                }
                learners.values().forEach(learner -> learner.sentNanos.confirm(candidate));
                state.out.accept(new Effect.QuorumConfirmed(candidate));
                return true;
            }
        }
        return false;
    }
}
