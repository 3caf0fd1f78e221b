package dev.ensemble.server.zab;

import dev.ensemble.server.model.ConfirmedMark;
import dev.ensemble.server.zab.commit.Acks;
import dev.ensemble.server.zab.liveness.Lag;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Everything that a leader keeps for one connected learner: how far it is, what it has been sent,
/// what it may be sent now, and whether its disk is full. It goes with the learner, so a learner
/// that connects again begins with nothing. Owned by [Leading].
///
/// The log on disk and the snapshots that learners need are kept by the layer above, for the
/// learners that [VoterStatus#laggingLearners] names.
final class Learner implements Acks.Ack {
    /// Progress of the learner, in this order: FOLLOWERINFO came, LEADERINFO sent, ACKEPOCH came,
    /// downloading a snapshot, DIFF or TRUNC and NEWLEADER sent, NEWLEADER acked.
    enum Stage {
        CONNECTED,
        INFORMED,
        PROMISED,
        FETCHING_SNAPSHOT,
        SYNCING,
        IN_SYNC
    }

    /// An ACKEPOCH with the epoch that it promises.
    record Promise(long epoch, Message.AckEpoch position) {}

    final int id;
    final long incarnation;
    final long acceptedEpoch;

    /// Number of the learner's attempt to follow, which LEADERINFO repeats.
    final long attempt;

    Stage stage = Stage.CONNECTED;
    Message.AckEpoch position;

    /// An ACKEPOCH that came before LEADERINFO was sent. It counts if it promises the epoch that
    /// the leader chooses.
    @Nullable Promise earlyPromise;

    long answeredHeartbeat;

    /// End of the learner's log on its disk. Counts for the commit point only while the learner is
    /// [Stage#IN_SYNC], see [#zxid].
    long ackedZxid;

    /// The last entry that this learner has been sent, or where its log and the leader's agree.
    long sentZxid;

    /// Progress of a learner that lacks entries; null if it has been sent all, or gets a snapshot.
    @Nullable LogFeed feed;

    /// Latest time of the learner's clock at which this leader still led, with everything that the
    /// learner had sent until then.
    final ConfirmedMark sentNanos =
            new ConfirmedMark(Message.Ping.NONE_CONFIRMED, ConfirmedMark.MANY);

    /// [#ackedZxid] behind the commit point, see [LeaderHealth].
    final Lag behindCommits = new Lag();

    /// [#ackedZxid] behind the leader's log end.
    final Lag behindProposals = new Lag();

    final SendWindow window;

    /// Number of the learner's latest synchronisation, counted over all learners of this leader; 0
    /// if there was none.
    long syncNumber;

    /// Commit point at the moment when the learner acked NEWLEADER. A learner that has acked this
    /// zxid has caught up. Comparing with the present log end would never succeed under load, since
    /// the faster voters commit ahead of it.
    long committedAtSync;

    /// The learner has reported that its disk is full.
    boolean isDiskFull;

    /// The learner is out of the broadcast until its disk has space, see [FullDisks].
    boolean isPaused;

    Learner(int id, long incarnation, Message.FollowerInfo info, long windowBytes) {
        this.id = id;
        this.incarnation = incarnation;
        this.acceptedEpoch = info.acceptedEpoch();
        this.attempt = info.attempt();
        this.window = new SendWindow(windowBytes);
        this.position = new Message.AckEpoch(false, 0, 0, List.of());
    }

    @Override
    public long incarnation() {
        return incarnation;
    }

    @Override
    public long zxid() {
        return stage == Stage.IN_SYNC ? ackedZxid : 0;
    }

    /// Returns whether the learner has acked NEWLEADER.
    boolean isInSync() {
        return stage == Stage.IN_SYNC;
    }

    boolean isInBroadcast() {
        return stage == Stage.SYNCING || stage == Stage.IN_SYNC;
    }

    /// Returns whether the log of this learner holds everything that was committed when it acked
    /// NEWLEADER. From then on [LeaderHealth] watches it.
    boolean isCaughtUp() {
        return stage == Stage.IN_SYNC && ackedZxid >= committedAtSync;
    }
}
