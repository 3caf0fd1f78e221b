package dev.ensemble.server.zab.liveness;

import java.util.Arrays;

/// The scheduling delays of the last minute that keep recurring.
///
/// A delay recurs if at least four delays were as long. One long pause does not predict the next,
/// while a machine that is short of CPU delays every thread again and again.
final class RecurringDelays {
    private static final int MIN_RECURRENCES = 4;
    private static final int SLICES = 6;
    private static final long SLICE_NANOS = 10_000_000_000L;

    /// The longest delays of each time slice, in ns, ascending.
    private final long[][] longestNanos = new long[SLICES][MIN_RECURRENCES];

    private long currentSlice = Long.MIN_VALUE;

    /// @param nowNanos monotonic time
    void add(long nowNanos, long delayNanos) {
        advanceTo(nowNanos);
        long[] present = longestNanos[index(currentSlice)];
        if (delayNanos > present[0]) {
            present[0] = delayNanos;
            Arrays.sort(present);
        }
    }

    /// Returns the longest delay that has recurred within the last minute, in ns; 0 if there is
    /// none.
    long recurringNanos(long nowNanos) {
        advanceTo(nowNanos);
        // No stream: idle members run this code interpreted, several times a second.
        long[] all = new long[SLICES * MIN_RECURRENCES];
        for (int i = 0; i < SLICES; i++) {
            System.arraycopy(longestNanos[i], 0, all, i * MIN_RECURRENCES, MIN_RECURRENCES);
        }
        Arrays.sort(all);
        return all[all.length - MIN_RECURRENCES];
    }

    private void advanceTo(long nowNanos) {
        long nowSlice = Math.floorDiv(nowNanos, SLICE_NANOS);
        long from = Math.max(currentSlice, nowSlice - SLICES);
        for (long each = from + 1; each <= nowSlice; each++) {
            Arrays.fill(longestNanos[index(each)], 0);
        }
        currentSlice = Math.max(currentSlice, nowSlice);
    }

    private static int index(long slice) {
        return (int) Math.floorMod(slice, (long) SLICES);
    }
}
