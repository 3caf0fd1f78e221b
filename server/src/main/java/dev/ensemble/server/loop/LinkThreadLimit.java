package dev.ensemble.server.loop;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Keeps long turns away from the link thread: links and their heartbeats stand still during a
/// turn.
///
/// A turn is long if it needs much processor time. On a busy machine turns take longer by the
/// clock, also on another thread. Reading the processor time enters the kernel, which every write
/// would pay for several times. So it is read only for a while after a turn that was long by the
/// clock.
///
/// Used by the link thread, except [#isFree].
final class LinkThreadLimit {
    static final long LONG_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /// How long the link thread runs no turns after a long one.
    static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /// How long the processor time is read after a turn that was long by the clock.
    static final long MEASURED_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long NOT_MEASURED = -1;

    private final LongSupplier clock;
    private final LongSupplier processorTime;
    private long measuredUntilNanos;
    private volatile long pausedUntilNanos;

    /// @param clock monotonic, in ns
    /// @param processorTime of the calling thread, in ns
    LinkThreadLimit(LongSupplier clock, LongSupplier processorTime) {
        this.clock = clock;
        this.processorTime = processorTime;
        this.measuredUntilNanos = clock.getAsLong();
        this.pausedUntilNanos = measuredUntilNanos;
    }

    /// Returns whether the link thread may run turns. Any thread.
    boolean isFree(long nowNanos) {
        return nowNanos - pausedUntilNanos >= 0;
    }

    /// Returns the processor time at the begin of a turn, for [#turned].
    long begin(long nowNanos) {
        return nowNanos - measuredUntilNanos < 0 ? processorTime.getAsLong() : NOT_MEASURED;
    }

    /// The link thread has ended its turns.
    ///
    /// @param beganNanos time at which they began
    /// @param beganProcessorTime what [#begin] returned then
    void turned(long beganNanos, long beganProcessorTime) {
        long now = clock.getAsLong();
        if (now - beganNanos <= LONG_TURN_NANOS) {
            return;
        }
        measuredUntilNanos = now + MEASURED_NANOS;
        if (beganProcessorTime != NOT_MEASURED
                && processorTime.getAsLong() - beganProcessorTime > LONG_TURN_NANOS) {
            pausedUntilNanos = now + PAUSE_NANOS;
        }
    }
}
