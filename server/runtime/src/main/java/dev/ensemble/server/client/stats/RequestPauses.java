package dev.ensemble.server.client.stats;

import java.util.concurrent.TimeUnit;

/// Recent pauses of one client: the times between a reply and the client's next request. A drain
/// uses them to close the connection at a moment when no request is likely to be lost.
///
/// When a client library notices a closed connection, it fails every request that it holds, sent or
/// not: kazoo in `KazooClient._notify_pending`, ZooKeeper's Java client in
/// `ClientCnxn.SendThread.cleanup`, which first waits for 100 ms and fails the requests made in
/// that time too. Later requests wait for the next connection.
///
/// Example: a client sends bursts of requests a few milliseconds apart, and pauses for a second
/// between bursts. After 20 ms without a request the client is between bursts, so the connection
/// can be closed. A client that sends a request every 200 ms is best disconnected right after a
/// reply.
///
/// Owned by the connection's I/O thread.
public final class RequestPauses {
    /// How much longer a pause must last for a close to lose no request: the Java client's 100 ms,
    /// plus network latency.
    private static final int NEEDED_MILLIS = 120;

    /// Shortest silence that counts as a pause, for a client that also makes short pauses or has
    /// little history.
    private static final int MIN_SILENCE_MILLIS = 20;

    /// Like [#NEEDED_MILLIS], for rebalancing, which can wait for a better moment and so uses a
    /// wider margin.
    private static final int IDLE_NEEDED_MILLIS = 300;

    /// Silence after which a client counts as idle even if it has made no long enough pause before.
    private static final int IDLE_SILENCE_MILLIS = 1000;

    private static final int REMEMBERED = 16;

    private final short[] pausesMillis = new short[REMEMBERED];
    private int count;
    private long repliedNanos;
    private boolean hasReplied;

    /// The connection was opened, or its session attached.
    public void opened(long nowNanos) {
        repliedNanos = nowNanos;
    }

    /// A reply was written. Replies to pings do not count, because no application waits for them.
    public void replied(long nowNanos) {
        repliedNanos = nowNanos;
        hasReplied = true;
    }

    /// A request other than a ping has arrived while none was pending.
    public void ended(long nowNanos) {
        pausesMillis[count % REMEMBERED] = (short) silenceMillis(nowNanos);
        count = count + 1 < 2 * REMEMBERED ? count + 1 : REMEMBERED;
    }

    /// Returns whether a reply was written since the last call.
    public boolean takeReplied() {
        boolean replied = hasReplied;
        hasReplied = false;
        return replied;
    }

    /// Returns whether the current pause will probably last another [#NEEDED_MILLIS]. That is
    /// assumed if no recent pause was about as long as the current one, or longer by less than that
    /// margin.
    public boolean isLongPause(long nowNanos) {
        return willLast(silenceMillis(nowNanos), NEEDED_MILLIS);
    }

    /// A stricter [#isLongPause]: the client has also been silent for a second, or is known to make
    /// pauses that are long enough.
    public boolean isIdle(long nowNanos) {
        int silence = silenceMillis(nowNanos);
        boolean isKnownPause = false;
        for (int i = 0; i < REMEMBERED && count >= REMEMBERED; i++) {
            isKnownPause |= pausesMillis[i] >= silence + IDLE_NEEDED_MILLIS;
        }
        return (isKnownPause || silence >= IDLE_SILENCE_MILLIS)
                && willLast(silence, IDLE_NEEDED_MILLIS);
    }

    private boolean willLast(int silence, int neededMillis) {
        boolean isShort = silence < MIN_SILENCE_MILLIS;
        if (isShort && count < REMEMBERED) {
            return false;
        }
        for (int i = 0; i < Math.min(count, REMEMBERED); i++) {
            int pause = pausesMillis[i];
            if ((isShort || 2 * pause >= silence) && pause < silence + neededMillis) {
                return false;
            }
        }
        return true;
    }

    /// Returns the time since the last reply, up to about half a minute.
    public int silenceMillis(long nowNanos) {
        long millis = TimeUnit.NANOSECONDS.toMillis(nowNanos - repliedNanos);
        return (int) Math.clamp(millis, 0L, Short.MAX_VALUE);
    }
}
