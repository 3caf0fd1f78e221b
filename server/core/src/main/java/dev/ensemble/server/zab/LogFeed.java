package dev.ensemble.server.zab;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.List;

/// Progress of one learner that gets missing log entries in chunks, from memory or from the log on
/// disk. [Learner#sentZxid] is its position.
///
/// There are two cases. A learner that is not in the broadcast yet has two chunks in flight, so
/// that it always has one to work on. Each chunk is followed by a heartbeat, whose reply frees its
/// slot. That heartbeat goes to all learners, which is cheaper than a separate message. On a
/// high-latency link, two chunks per round trip leave most of the bandwidth unused. So one more
/// chunk is allowed in flight for each one that is confirmed within two round trips, which shows
/// that little is queued, and whenever the learner's lag has grown; up to the size of its
/// [SendWindow].
///
/// A learner that fell behind in the broadcast is limited by its [SendWindow] alone.
final class LogFeed {
    /// The learner must first truncate its log to [Learner#sentZxid].
    final boolean truncate;

    /// DIFF or TRUNC has been sent, or is not needed.
    boolean begun;

    /// A chunk that the learner has not confirmed.
    ///
    /// @param heartbeat number of the heartbeat that follows it
    /// @param lag distance from its end to the log end, when it was sent
    private record Chunk(long heartbeat, long bytes, long lag, long sentNanos) {}

    private final ArrayDeque<Chunk> unconfirmed = new ArrayDeque<>();
    private long unconfirmedBytes;
    private int maxUnconfirmed = 2;

    /// A read of the log on disk is under way.
    boolean reading;

    /// The next chunk, read from disk and not sent yet.
    @Nullable List<RecentLog.Entry> nextFromDisk;

    private LogFeed(boolean truncate, boolean begun) {
        this.truncate = truncate;
        this.begun = begun;
    }

    /// Returns progress of a learner that is not in the broadcast.
    static LogFeed beforeBroadcast(boolean truncate) {
        return new LogFeed(truncate, false);
    }

    /// Returns progress of a learner that fell behind in the broadcast.
    static LogFeed withinBroadcast() {
        return new LogFeed(false, true);
    }

    void sent(long heartbeat, long bytes, long lag, long nowNanos) {
        unconfirmed.addLast(new Chunk(heartbeat, bytes, lag, nowNanos));
        unconfirmedBytes += bytes;
    }

    /// Frees the chunks that the learner has confirmed, and returns whether another one may follow.
    ///
    /// @param lag distance from the last entry that was sent to the log end
    /// @param roundTripNanos shortest round trip to the learner; 0 if it was not measured
    boolean hasRoom(Learner learner, long lag, long nowNanos, long roundTripNanos) {
        while (!unconfirmed.isEmpty()
                && unconfirmed.getFirst().heartbeat() <= learner.answeredHeartbeat) {
            Chunk confirmed = unconfirmed.removeFirst();
            unconfirmedBytes -= confirmed.bytes();
            if (lag > confirmed.lag() || nowNanos - confirmed.sentNanos() < 2 * roundTripNanos) {
                maxUnconfirmed++;
            }
        }
        return unconfirmed.size() < maxUnconfirmed && unconfirmedBytes < learner.window.bytes();
    }
}
