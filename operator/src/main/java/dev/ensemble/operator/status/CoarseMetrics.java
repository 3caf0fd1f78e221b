package dev.ensemble.operator.status;

import dev.ensemble.operator.api.EnsembleStatus.Metrics;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.time.Instant;

/// Rounds metrics for the status and limits how often they change: two significant digits, at most
/// once a minute, and only when a value has changed by 10%. Otherwise a busy ensemble would write
/// to the API server constantly.
public final class CoarseMetrics {
    private static final Duration MIN_INTERVAL = Duration.ofMinutes(1);
    private static final double MIN_CHANGE = 0.1;

    /// Smallest change of the 99th percentile that counts. From 1 ms to 2 ms is more than 10%, but
    /// only noise.
    private static final long MIN_P99_CHANGE_MILLIS = 5;

    private CoarseMetrics() {}

    /// Returns the metrics to put into the status: the previous ones if nothing has changed enough.
    ///
    /// @param before metrics in the current status
    /// @param now metrics that the members report
    public static Metrics update(@Nullable Metrics before, Metrics now) {
        Metrics coarse =
                new Metrics(
                        twoDigits(now.znodes()),
                        twoDigits(now.connections()),
                        twoDigits(now.sessions()),
                        twoDigits(now.writesPerSecond()),
                        twoDigits(now.p99Millis()),
                        now.at());
        if (before == null) {
            return coarse;
        }
        boolean early =
                Instant.parse(now.at()).isBefore(Instant.parse(before.at()).plus(MIN_INTERVAL));
        boolean changed =
                differsEnough(before.znodes(), coarse.znodes())
                        || differsEnough(before.connections(), coarse.connections())
                        || differsEnough(before.sessions(), coarse.sessions())
                        || differsEnough(before.writesPerSecond(), coarse.writesPerSecond())
                        || (Math.abs(before.p99Millis() - coarse.p99Millis())
                                        >= MIN_P99_CHANGE_MILLIS
                                && differsEnough(before.p99Millis(), coarse.p99Millis()));
        return early || !changed ? before : coarse;
    }

    private static boolean differsEnough(long before, long now) {
        return Math.abs(now - before) > MIN_CHANGE * Math.max(before, now);
    }

    /// Returns the value rounded to two significant digits: 12345 becomes 12000.
    static long twoDigits(long value) {
        long unit = 1;
        while (value / unit >= 100) {
            unit *= 10;
        }
        return (value + unit / 2) / unit * unit;
    }
}
