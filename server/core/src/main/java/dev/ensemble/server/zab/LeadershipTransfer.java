package dev.ensemble.server.zab;

import dev.ensemble.server.model.Zxid;

import java.util.Map;

/// One leadership transfer, on the side of the outgoing leader (safety rule 5). [Leading] proposes
/// nothing while it exists.
///
/// Example: member 1 transfers leadership to member 2. It waits until all its proposals are
/// committed and member 2 has acked each of them. Then it sends `TransferLeadership` to members 2
/// and 3. Member 2 leads as if it had been elected, and members 1 and 3 follow it.
final class LeadershipTransfer {
    /// Base timeout for each step of a transfer, before round trips and sync times are added.
    static final long TIMEOUT_NANOS = 250_000_000;

    enum Outcome {
        WAITING,
        /// The successor is gone or too slow, so this member remains leader.
        FAILED,
        /// `TransferLeadership` is sent, and this leadership is over.
        DONE
    }

    final int successor;
    private final PeerState state;
    private final Map<Integer, Learner> learners;
    private final VoterStatus voterStatus;
    private final long epoch;
    private long beganNanos;
    private long progressNanos;

    /// The commit point plus the successor's acked zxid at [#progressNanos]; it grows with either.
    private long position;

    /// @param successor myid of a voter that is in sync
    LeadershipTransfer(
            PeerState state,
            Map<Integer, Learner> learners,
            VoterStatus voterStatus,
            long epoch,
            int successor) {
        this.state = state;
        this.learners = learners;
        this.voterStatus = voterStatus;
        this.epoch = epoch;
        this.successor = successor;
        this.beganNanos = state.nowNanos;
        this.progressNanos = state.nowNanos;
    }

    /// Announces the successor to all learners as soon as no proposal can be lost.
    Outcome advance() {
        Learner to = learners.get(successor);
        if (to == null || !voterStatus.isInSync(successor) || isOverdue(to)) {
            return Outcome.FAILED;
        }
        long last = state.history.lastZxid();
        if (state.history.committedZxid() != last
                || to.ackedZxid < Math.max(last, Zxid.of(epoch, 0))) {
            return Outcome.WAITING;
        }
        for (Learner learner : learners.values()) {
            if (learner.stage != Learner.Stage.CONNECTED) {
                state.send(learner.id, epoch, new Message.TransferLeadership(successor, last));
            }
        }
        return Outcome.DONE;
    }

    /// Returns whether the transfer has made no progress for longer than the successor usually
    /// needs for an ack, or has lasted for `syncLimit`.
    private boolean isOverdue(Learner to) {
        long reached = state.history.committedZxid() + to.ackedZxid;
        if (reached != position) {
            position = reached;
            progressNanos = state.nowNanos;
        }
        long ackNanos =
                Math.max(
                        to.behindProposals.recentStallNanos(),
                        state.progress.disk().recentStallNanos());
        return state.nowNanos - progressNanos
                        >= TIMEOUT_NANOS + state.measuredDelayNanos() + 2 * ackNanos
                || state.progress.exceedsSyncLimit(state.nowNanos - beganNanos);
    }

    /// Extends the deadlines by the length of a process pause.
    void extendDeadlines(long nanos) {
        beganNanos += nanos;
        progressNanos += nanos;
    }
}
