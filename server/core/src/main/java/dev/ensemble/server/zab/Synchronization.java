package dev.ensemble.server.zab;

import dev.ensemble.server.model.Zxid;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/// Brings the logs of learners in sync with that of the leader, from memory, from disk or by a
/// snapshot, and then keeps sending them proposals. A slow learner limits only what is sent to
/// itself, see [LogFeed] and [SendWindow].
///
/// A part of [Leading].
final class Synchronization {
    /// Size of a chunk from memory. Two chunks are small compared with what a link may queue.
    private static final long CHUNK_BYTES = 2 << 20;

    private final PeerState state;
    private final LongSupplier epoch;
    private final LongSupplier sendHeartbeat;

    /// @param sendHeartbeat sends a heartbeat to all learners and returns its number
    Synchronization(PeerState state, LongSupplier epoch, LongSupplier sendHeartbeat) {
        this.state = state;
        this.epoch = epoch;
        this.sendHeartbeat = sendHeartbeat;
    }

    /// Begins to synchronize a learner that has sent ACKEPOCH.
    void begin(Learner learner) {
        switch (state.history.catchUp(learner.position.epochEnds(), learner.position.lastZxid())) {
            case CatchUp.Diff(long common) -> begin(learner, common, false);
            case CatchUp.Trunc(long common) -> begin(learner, common, true);
            case CatchUp.FromDisk(long common, boolean truncate) ->
                    begin(learner, common, truncate);
            case CatchUp.Snap _ -> beginSnapshot(learner);
        }
    }

    private void begin(Learner learner, long common, boolean truncate) {
        learner.sentZxid = common;
        learner.feed = LogFeed.beforeBroadcast(truncate);
        sendMore(learner);
    }

    private void beginSnapshot(Learner learner) {
        learner.stage = Learner.Stage.FETCHING_SNAPSHOT;
        send(learner, new Message.Snap(state.history.committedZxid()));
    }

    /// Handles entries that were read from the log on disk.
    ///
    /// @param entries empty if the log no longer reaches back that far
    /// @return false if the learner must reconnect, since it has already received some of the
    ///   entries
    boolean onLogRead(Learner learner, long after, List<RecentLog.Entry> entries) {
        LogFeed feed = learner.feed;
        if (feed == null || learner.sentZxid != after || !feed.reading) {
            return true; // requested by an earlier synchronization
        }
        feed.reading = false;
        if (!entries.isEmpty()) {
            feed.nextFromDisk = entries;
            sendMore(learner);
        } else if (feed.begun) {
            return false;
        } else {
            learner.feed = null;
            beginSnapshot(learner);
        }
        return true;
    }

    /// Sends as many chunks as the learner may have at once.
    void sendMore(Learner learner) {
        LogFeed feed = learner.feed;
        while (feed != null && maySendMore(learner, feed)) {
            List<RecentLog.Entry> chunk = nextChunk(learner, feed);
            if (chunk == null) {
                return; // the chunk is being read from disk
            }
            if (!feed.begun) {
                feed.begun = true;
                send(
                        learner,
                        feed.truncate ? new Message.Trunc(learner.sentZxid) : new Message.Diff());
            }
            send(learner, chunk);
            if (learner.sentZxid == state.history.lastZxid()) {
                learner.feed = null;
                joinBroadcast(learner);
                return;
            }
            send(
                    learner,
                    new Message.Commit(Math.min(learner.sentZxid, state.history.committedZxid())));
            if (learner.sentZxid < state.history.baseZxid()) {
                readFromDisk(learner, feed);
            }
            if (!learner.isInBroadcast()) {
                long bytes = chunk.stream().mapToLong(SendWindow::costBytes).sum();
                feed.sent(sendHeartbeat.getAsLong(), bytes, lag(learner), state.nowNanos);
            }
        }
    }

    private boolean maySendMore(Learner learner, LogFeed feed) {
        return learner.isInBroadcast()
                ? !learner.window.isFull()
                : feed.hasRoom(
                        learner,
                        lag(learner),
                        state.nowNanos,
                        state.shortestRoundTripNanos(learner.id));
    }

    private long lag(Learner learner) {
        return state.history.lastZxid() - learner.sentZxid;
    }

    /// Returns the next chunk; null if it must be read from disk first.
    private @Nullable List<RecentLog.Entry> nextChunk(Learner learner, LogFeed feed) {
        var chunk = new ArrayList<RecentLog.Entry>();
        long end = learner.sentZxid;
        if (feed.nextFromDisk != null) {
            chunk.addAll(feed.nextFromDisk);
            end = chunk.getLast().zxid();
            feed.nextFromDisk = null;
        } else if (end < state.history.baseZxid()) {
            readFromDisk(learner, feed);
            return null;
        }
        if (end >= state.history.baseZxid()) {
            long bytes = 0;
            for (RecentLog.Entry entry : state.history.entriesAfter(end)) {
                if (bytes >= Math.min(CHUNK_BYTES, learner.window.bytes() / 2)) {
                    break;
                }
                chunk.add(entry);
                bytes += SendWindow.costBytes(entry);
            }
        }
        return chunk;
    }

    private void readFromDisk(Learner learner, LogFeed feed) {
        if (!feed.reading) {
            feed.reading = true;
            state.out.accept(new Effect.ReadLog(learner.id, epoch.getAsLong(), learner.sentZxid));
        }
    }

    private void send(Learner learner, Message message) {
        state.send(learner.id, epoch.getAsLong(), message);
    }

    private void send(Learner learner, List<RecentLog.Entry> chunk) {
        for (RecentLog.Entry entry : chunk) {
            if (!Zxid.follows(learner.sentZxid, entry.zxid())) {
                throw new IllegalStateException(
                        "read "
                                + Zxid.text(entry.zxid())
                                + " after "
                                + Zxid.text(learner.sentZxid)
                                + " from the log");
            }
            send(learner, new Message.Proposal(entry.zxid(), entry.payload()));
            learner.sentZxid = entry.zxid();
            if (learner.isInBroadcast()) {
                learner.window.sent(entry);
            }
        }
    }

    /// Adds a learner that has been sent the whole log to the broadcast. This happens in the same
    /// step as sending the last entries, so that no proposal can fall between (C12, C25).
    private void joinBroadcast(Learner learner) {
        send(learner, new Message.Commit(state.history.committedZxid()));
        if (!learner.isInBroadcast()) {
            send(learner, new Message.NewLeader(state.history.lastZxid()));
            learner.stage = Learner.Stage.SYNCING;
            learner.window.clear();
        }
    }

    /// Sends a new proposal to a learner in the broadcast. A learner that has fallen behind gets it
    /// later, with the other entries that it lacks.
    ///
    /// @param previous log end before this proposal
    void propose(Learner learner, long previous, Message.Proposal proposal) {
        if (learner.sentZxid == previous && !learner.window.isFull()) {
            send(learner, proposal);
            learner.sentZxid = proposal.zxid();
            learner.window.sent(new RecentLog.Entry(proposal.zxid(), proposal.payload()));
        }
    }

    /// Records an ack from a learner in the broadcast, and sends what its window has room for.
    void onAck(Learner learner, long zxid) {
        learner.window.acked(zxid);
        if (learner.sentZxid < state.history.lastZxid() && learner.feed == null) {
            learner.feed = LogFeed.withinBroadcast();
        }
        sendMore(learner);
    }
}
