package dev.ensemble.server.zab.liveness;

import java.util.Arrays;

/// The typical round trip to one member: the median of the latest measurements, so that a single
/// pause of either process does not count.
final class RoundTrips {
    private static final int SAMPLES = 5;

    /// About a minute of measurements.
    private static final int SAMPLES_PER_PERIOD = 64;

    private final long[] samplesNanos = new long[SAMPLES];
    private long count;
    private long typicalNanos;
    private long shortestNanos = Long.MAX_VALUE;
    private long previousShortestNanos = Long.MAX_VALUE;

    void add(long nanos) {
        if (count % SAMPLES_PER_PERIOD == 0) {
            previousShortestNanos = shortestNanos;
            shortestNanos = nanos;
        }
        shortestNanos = Math.min(shortestNanos, nanos);
        samplesNanos[(int) (count++ % SAMPLES)] = nanos;
        long[] sorted = Arrays.copyOf(samplesNanos, (int) Math.min(count, SAMPLES));
        Arrays.sort(sorted);
        typicalNanos = sorted[(sorted.length - 1) / 2];
    }

    /// Returns 0 before the first measurement.
    long typicalNanos() {
        return typicalNanos;
    }

    /// Returns the shortest round trip of this period and the previous one, which shows the
    /// distance even if the hosts are busy; 0 before the first measurement.
    long shortestNanos() {
        return count == 0 ? 0 : Math.min(shortestNanos, previousShortestNanos);
    }
}
