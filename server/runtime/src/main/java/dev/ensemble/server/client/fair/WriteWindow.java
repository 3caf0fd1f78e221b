package dev.ensemble.server.client.fair;

import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;

import java.util.concurrent.TimeUnit;

/// Congestion control for the writes of one I/O thread: how many writes each connection may have
/// pending.
///
/// All writes of an ensemble pass through one queue, so a deep pipeline delays every other writer.
/// The window compares the latency of writes with the **base latency**, that of a write without
/// queueing. It shrinks while writes take more than twice as long, and grows otherwise. So it
/// settles near the bandwidth-delay product, whatever the network and the disks. All connections
/// have the same window, which therefore throttles only those with the most pending writes. Each
/// member sees the queue in its own latencies, so clients of other members are protected too.
///
/// The window applies only while several sessions write, so a bulk import can use all of an
/// otherwise idle ensemble.
///
/// A queue that never empties would hide the base latency. So if pipelines are deep, a **probe**
/// lets the queue drain every five seconds, like ProbeRTT in TCP BBR. Probes are timed by the
/// timestamps of transactions, so that all threads and members drain together.
///
/// Owned by the I/O thread.
public final class WriteWindow {
    /// Smallest window, in the units of [#weight]: enough for one log sync to serve many writes.
    public static final int MIN_WINDOW = 64;

    static final int UNLIMITED = 1 << 24;

    /// A write of this size counts as one more write.
    private static final int BYTES_PER_UNIT = 4 << 10;

    /// Latency that is tolerated beyond twice the base latency, for scheduling noise.
    private static final long TOLERANCE_NANOS = TimeUnit.MILLISECONDS.toNanos(4);

    /// A round lasts until a write that was sent in it is answered, and at least this long.
    private static final long MIN_ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /// The queue drains in the first round of a probe, and the second one measures.
    private static final int PROBE_ROUNDS = 2;

    private static final long PERIOD_MILLIS = 5000;

    /// How long the window applies after a write of a second session.
    private static final long CONTENTION_MILLIS = 10_000;

    /// A longer time indicates an overloaded member, not a network round trip.
    private static final long MAX_TRANSIT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final long UNKNOWN = Long.MAX_VALUE;

    private int window = UNLIMITED;

    private long lastSession;
    private boolean isContended;
    private long contendedMillis;

    private long epoch;
    private long period;
    private long periodMinNanos = UNKNOWN;
    private long previousMinNanos = UNKNOWN;
    private boolean needsProbe;
    private int probeRounds;

    private long roundStartNanos;
    private long roundLatencyNanos;
    private int roundWrites;

    /// The highest pending weight of any one connection in this round.
    private int roundPeak;

    public WriteWindow(long nowNanos) {
        this.roundStartNanos = nowNanos;
    }

    /// Returns how much of a window a write takes: one unit for each operation and each 4 KiB.
    public static int weight(Request.Write write, int frameBytes) {
        int operations = write instanceof Request.Multi(var parts) ? Math.max(parts.size(), 1) : 1;
        return operations + frameBytes / BYTES_PER_UNIT;
    }

    /// Returns whether a connection whose pending writes have this weight may send more.
    public boolean admits(int pendingWeight) {
        return pendingWeight < window;
    }

    /// Returns whether the thread should keep no more than [#MIN_WINDOW] pending in total.
    public boolean isProbing() {
        return probeRounds > 0;
    }

    /// Returns how long a write is in transit without waiting in a queue; 0 if that is not known.
    public long transitNanos() {
        long base = baseNanos();
        return base == UNKNOWN ? 0 : Math.min(base, MAX_TRANSIT_NANOS);
    }

    private long baseNanos() {
        return Math.min(periodMinNanos, previousMinNanos);
    }

    /// Records a queued write.
    ///
    /// @param pendingWeight weight of all pending writes of its connection
    public void queued(int pendingWeight) {
        roundPeak = Math.max(roundPeak, pendingWeight);
        needsProbe |= pendingWeight > MIN_WINDOW;
    }

    /// The thread has reached its limit of pending requests.
    public void saturated() {
        needsProbe = true;
    }

    /// Observes every transaction of the ensemble, whichever member its client is connected to.
    public void applied(long zxid, TxnHeader header, long nowNanos) {
        long millis = header.timeMillis();
        if (header.session() != 0 && header.session() != lastSession) {
            isContended = lastSession != 0;
            contendedMillis = millis;
            lastSession = header.session();
        } else if (isContended && Math.abs(millis - contendedMillis) > CONTENTION_MILLIS) {
            isContended = false;
            window = UNLIMITED;
        }
        if (Zxid.epoch(zxid) != epoch) {
            // The new leader may be nearer or further away.
            epoch = Zxid.epoch(zxid);
            periodMinNanos = UNKNOWN;
            previousMinNanos = UNKNOWN;
        }
        if (millis / PERIOD_MILLIS != period) {
            period = millis / PERIOD_MILLIS;
            startPeriod(nowNanos);
        }
    }

    private void startPeriod(long nowNanos) {
        if (periodMinNanos != UNKNOWN) {
            previousMinNanos = periodMinNanos;
            periodMinNanos = UNKNOWN;
        }
        if (needsProbe) {
            needsProbe = false;
            probeRounds = PROBE_ROUNDS;
            startRound(nowNanos);
            if (window < UNLIMITED) {
                // After the probe a whole window is sent at once.
                window = Math.max(window / 2, MIN_WINDOW);
            }
        }
    }

    /// Records the reply to a write of this thread.
    public void answered(long sentNanos, long nowNanos) {
        long latencyNanos = nowNanos - sentNanos;
        periodMinNanos = Math.min(periodMinNanos, latencyNanos);
        if (sentNanos - roundStartNanos >= 0) {
            roundLatencyNanos += latencyNanos;
            roundWrites++;
            if (nowNanos - roundStartNanos >= MIN_ROUND_NANOS) {
                endRound(nowNanos);
            }
        }
    }

    private void endRound(long nowNanos) {
        long queuedNanos = roundLatencyNanos / roundWrites - baseNanos();
        long allowedNanos = baseNanos() + TOLERANCE_NANOS;
        boolean isCongested = queuedNanos > allowedNanos;
        if (probeRounds > 0) {
            probeRounds--;
        } else if (isCongested && isContended && roundPeak > MIN_WINDOW) {
            window = Math.max(Math.min(window, roundPeak) * 2 / 3, MIN_WINDOW);
        } else if (!isCongested && roundPeak >= window) {
            // A change shows in the latency two rounds later, so growth slows once there is a
            // queue.
            int growth = queuedNanos < allowedNanos / 4 ? window / 4 : window / 16;
            window = Math.min(window + growth, UNLIMITED);
        }
        startRound(nowNanos);
    }

    private void startRound(long nowNanos) {
        roundStartNanos = nowNanos;
        roundLatencyNanos = 0;
        roundWrites = 0;
        roundPeak = 0;
    }

    int window() {
        return window;
    }
}
