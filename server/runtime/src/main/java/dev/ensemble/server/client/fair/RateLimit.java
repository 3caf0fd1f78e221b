package dev.ensemble.server.client.fair;

import java.util.concurrent.TimeUnit;

/// A token bucket that is charged after the work is done, and returns how long the caller has to
/// wait before it does more. So a request of any size passes, and callers that share the bucket
/// take turns in the order in which they were charged.
///
/// Not thread-safe.
public final class RateLimit {
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    /// The bucket's capacity, as the time that it takes to fill.
    private static final long BURST_NANOS = SECOND_NANOS;

    /// Debt beyond this time is forgiven, so that a tenant recovers soon after its flood has ended.
    private static final long MAX_DEBT_NANOS = TimeUnit.SECONDS.toNanos(20);

    private final double nanosPerToken;

    /// The time at which the bucket will be full again.
    private long fullNanos;

    /// @param perSecond negative for no limit
    public RateLimit(long perSecond, long nowNanos) {
        this.nanosPerToken = perSecond < 0 ? 0 : (double) SECOND_NANOS / Math.max(perSecond, 1);
        this.fullNanos = nowNanos;
    }

    /// Takes tokens, and returns the nanoseconds until the bucket is out of debt.
    public long charge(long tokens, long nowNanos) {
        if (tokens == 0 || nanosPerToken == 0) {
            return 0;
        }
        double missing = Math.max(fullNanos - nowNanos, 0) + tokens * nanosPerToken;
        long refillNanos = (long) Math.min(missing, (double) (BURST_NANOS + MAX_DEBT_NANOS));
        fullNanos = nowNanos + refillNanos;
        return Math.max(refillNanos - BURST_NANOS, 0);
    }

    boolean isFull(long nowNanos) {
        return fullNanos - nowNanos <= 0;
    }
}
