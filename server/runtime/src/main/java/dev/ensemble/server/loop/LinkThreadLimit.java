package dev.ensemble.server.loop;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Keeps long turns off the link thread, because links and their heartbeats stall during a turn.
///
/// A turn counts as long by its CPU time: on a busy machine, elapsed time would be long on any
/// other thread too. Reading the CPU time is a system call, which every write would pay for several
/// times. So it is read only for a while after a turn with a long elapsed time.
///
/// Used by the link thread, except [#isFree].
final class LinkThreadLimit {
    static final long LONG_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /// How long the link thread runs no turns after a long one.
    static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /// How long CPU time is measured after a turn with a long elapsed time.
    static final long MEASURED_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long NOT_MEASURED = -1;

    private final LongSupplier clock;
    private final LongSupplier processorTime;
    private long measuredUntilNanos;
    private volatile long pausedUntilNanos;

    /// @param clock monotonic, in ns
    /// @param processorTime CPU time of the calling thread, in ns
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

    /// Returns the CPU time at the start of a turn, for [#recordTurn].
    long begin(long nowNanos) {
        return nowNanos - measuredUntilNanos < 0 ? processorTime.getAsLong() : NOT_MEASURED;
    }

    /// Called when the link thread has finished its turns.
    ///
    /// @param beganNanos time at which they began
    /// @param beganProcessorTime what [#begin] returned then
    void recordTurn(long beganNanos, long beganProcessorTime) {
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
