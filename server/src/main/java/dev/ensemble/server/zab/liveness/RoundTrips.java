package dev.ensemble.server.zab.liveness;

import java.util.Arrays;

/// The typical round trip to one member: the median of the latest measurements, so that a single
/// pause of either process does not count.
final class RoundTrips {
    private static final int SAMPLES = 5;

    private final long[] samplesNanos = new long[SAMPLES];
    private long count;
    private long typicalNanos;

    void add(long nanos) {
        samplesNanos[(int) (count++ % SAMPLES)] = nanos;
        long[] sorted = Arrays.copyOf(samplesNanos, (int) Math.min(count, SAMPLES));
        Arrays.sort(sorted);
        typicalNanos = sorted[(sorted.length - 1) / 2];
    }

    /// Returns 0 before the first measurement.
    long typicalNanos() {
        return typicalNanos;
    }
}
