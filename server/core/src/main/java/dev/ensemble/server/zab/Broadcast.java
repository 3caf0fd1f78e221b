package dev.ensemble.server.zab;

import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Zxid;

import org.jspecify.annotations.Nullable;

import java.util.Map;

/// The broadcast of an established leader: it proposes transactions, and commits what a quorum has
/// acked. A part of [Leading].
final class Broadcast {
    private final PeerState state;
    private final Map<Integer, Learner> learners;
    private final Synchronization synchronization;
    private final long epoch;
    private Acks.Ack ownAck;

    /// The leadership transfer in progress; null if there is none. Nothing is proposed meanwhile.
    private @Nullable LeadershipTransfer transfer;

    /// @param learners a live view of the leader's learners
    Broadcast(
            PeerState state,
            Map<Integer, Learner> learners,
            Synchronization synchronization,
            long epoch) {
        this.state = state;
        this.learners = learners;
        this.synchronization = synchronization;
        this.epoch = epoch;
        this.ownAck = new Acks.Fixed(state.identity.incarnation(), Zxid.of(epoch, 0));
    }

    /// Returns whether the epoch has no zxid left, so that the next transaction needs a new one
    /// (C1).
    boolean isExhausted() {
        return state.history.lastZxid() == Zxid.of(epoch, Zxid.MAX_COUNTER);
    }

    /// Returns the zxid of the next proposal; 0 if nothing can be proposed now.
    long nextZxid() {
        if (transfer != null || isExhausted()) {
            return 0;
        }
        long last = state.history.lastZxid();
        return Zxid.epoch(last) == epoch ? last + 1 : Zxid.of(epoch, 1);
    }

    void propose(Payload payload) {
        long zxid = nextZxid();
        long previous = state.history.lastZxid();
        state.append(zxid, payload);
        // All learners get the same object, so that it is encoded once.
        var proposal = new Message.Proposal(zxid, payload);
        for (Learner learner : learners.values()) {
            if (learner.isInBroadcast()) {
                synchronization.propose(learner, previous, proposal);
            }
        }
    }

    void onPersisted() {
        long ackedBefore = ownAck.zxid();
        ownAck =
                new Acks.Fixed(
                        state.identity.incarnation(),
                        Math.max(Zxid.of(epoch, 0), state.durableZxid()));
        tryCommit();
        if (ownAck.zxid() > Math.max(ackedBefore, state.history.committedZxid())) {
            shareOwnAck();
        }
    }

    /// Tells the following voters how far this member's log is on disk, see [EarlyCommit].
    private void shareOwnAck() {
        if (!state.sharesAcks()) {
            return;
        }
        var ack = new Message.Ack(ownAck.zxid());
        for (Learner learner : learners.values()) {
            if (learner.isInSync() && state.isVoter(learner.id, learner.incarnation)) {
                state.send(learner.id, epoch, ack, true);
            }
        }
    }

    void tryCommit() {
        long before = state.history.committedZxid();
        if (before == state.history.lastZxid()) {
            return; // Everything is committed: most acks come after those of a quorum.
        }
        long quorum =
                Acks.quorumZxid(
                        state.configurationsInForce(),
                        id -> id == state.myid() ? ownAck : learners.get(id));
        if (state.isDiskBehind() && transfer == null) {
            // If this disk is far behind, commit only what it holds, although the other disks would
            // be a quorum. Clients get replies for committed writes only, so they slow down before
            // this member's memory fills up. A leadership transfer proposes nothing, and must not
            // wait for this disk.
            quorum = Math.min(quorum, Math.max(before, state.durableZxid()));
        }
        // Acks of earlier epochs commit nothing by themselves; establishing this leader committed
        // them all.
        if (quorum <= before || Zxid.epoch(quorum) != epoch) {
            return;
        }
        state.commit(quorum);
        long committed = state.history.committedZxid();
        if (committed == before) {
            return; // Only NEWLEADER has been acked, and there is no transaction of this epoch yet.
        }
        var commit = new Message.Commit(committed);
        for (Learner learner : learners.values()) {
            if (learner.isInBroadcast()) {
                state.send(learner.id, epoch, commit);
            }
        }
        // If the commit activated another configuration, its quorum may allow further commits.
        tryCommit();
    }

    @Nullable LeadershipTransfer transfer() {
        return transfer;
    }

    /// Begins a leadership transfer (safety rule 5), or clears a failed one if the argument is
    /// null.
    void setTransfer(@Nullable LeadershipTransfer next) {
        transfer = next;
        if (next != null) {
            tryCommit();
        }
    }
}
