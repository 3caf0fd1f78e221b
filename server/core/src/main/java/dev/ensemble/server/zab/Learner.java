package dev.ensemble.server.zab;

import dev.ensemble.server.model.ConfirmedMark;
import dev.ensemble.server.zab.liveness.Lag;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// A leader's state for one connected learner: its progress, what it has been sent, what it may be
/// sent next, and whether its disk is full. The state is discarded when the learner leaves, so a
/// learner that reconnects starts from scratch. Owned by [Leading].
///
/// The layer above retains the log on disk and the snapshots for the learners that
/// [VoterStatus#laggingLearners] returns.
final class Learner implements Acks.Ack {
    /// Progress of the learner, in this order: FOLLOWERINFO received, LEADERINFO sent, ACKEPOCH
    /// received, downloading a snapshot, DIFF or TRUNC and NEWLEADER sent, NEWLEADER acked.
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

    /// Number of the learner's attempt to follow, which LEADERINFO echoes.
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

    /// Latest time on the learner's clock at which this member was still leader and had received
    /// everything that the learner had sent until then.
    final ConfirmedMark sentNanos =
            new ConfirmedMark(Message.Ping.NONE_CONFIRMED, ConfirmedMark.MANY);

    /// Lag of [#ackedZxid] behind the commit point, see [LeaderHealth].
    final Lag behindCommits = new Lag();

    /// Lag of [#ackedZxid] behind the leader's log end.
    final Lag behindProposals = new Lag();

    final SendWindow window;

    /// Number of the learner's latest synchronization, counted over all learners of this leader; 0
    /// if there was none.
    long syncNumber;

    /// Commit point at the moment when the learner acked NEWLEADER. A learner that has acked this
    /// zxid has caught up. Comparing with the current log end would never succeed under load, since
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
