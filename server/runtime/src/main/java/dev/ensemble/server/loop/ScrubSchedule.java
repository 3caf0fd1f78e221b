package dev.ensemble.server.loop;

import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/// Decides when the next scrubbing pass and the next retry of repairs are due. Passes are scheduled
/// with jitter, so that members that started together do not read their disks together.
///
/// Not thread-safe.
final class ScrubSchedule {
    /// The first pass comes early, so that a member that restarts often is scrubbed too. So does
    /// the one after a pass that did not complete.
    private static final long SOON_NANOS = TimeUnit.MINUTES.toNanos(10);

    private static final long FIRST_RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);

    /// A failed repair may have written a whole checkpoint, so retries back off to this interval.
    private static final long LAST_RETRY_NANOS = TimeUnit.MINUTES.toNanos(2);

    private final RandomGenerator random;
    private long intervalMillis;
    private long passEndedNanos;
    private boolean completed;

    /// Fraction of the interval after which the next pass is due.
    private double share;

    private long retriedNanos;

    /// 0 if nothing waits for a repair.
    private long retryDelayNanos;

    ScrubSchedule(long intervalMillis, RandomGenerator random, long nowNanos) {
        this.intervalMillis = intervalMillis;
        this.random = random;
        passEnded(false, false, nowNanos);
    }

    long intervalMillis() {
        return intervalMillis;
    }

    void setInterval(long millis) {
        intervalMillis = millis;
    }

    void passEnded(boolean isComplete, boolean hasUnrepaired, long nowNanos) {
        passEndedNanos = nowNanos;
        completed = isComplete;
        share = random.nextDouble(isComplete ? 0.9 : 0.5, 1);
        retriedNanos = nowNanos;
        retryDelayNanos = hasUnrepaired ? FIRST_RETRY_NANOS : 0;
    }

    void retried(boolean hasUnrepaired, long nowNanos) {
        retriedNanos = nowNanos;
        retryDelayNanos = hasUnrepaired ? Math.min(2 * retryDelayNanos, LAST_RETRY_NANOS) : 0;
    }

    /// Returns [Long#MAX_VALUE] if passes run only on request.
    long nanosUntilPass(long nowNanos) {
        if (intervalMillis == 0) {
            return Long.MAX_VALUE;
        }
        long wait = completed ? TimeUnit.MILLISECONDS.toNanos(intervalMillis) : SOON_NANOS;
        return (long) (wait * share) - (nowNanos - passEndedNanos);
    }

    /// Returns [Long#MAX_VALUE] if nothing waits for a repair.
    long nanosUntilRetry(long nowNanos) {
        return retryDelayNanos == 0 ? Long.MAX_VALUE : retryDelayNanos - (nowNanos - retriedNanos);
    }
}
