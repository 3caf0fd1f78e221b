package dev.ensemble.server.zab;

import org.jspecify.annotations.Nullable;

/// Decides when a leader transfers its leadership to a voter that more members could follow.
///
/// That voter must have been better for as long as a cut needs to count as lasting. The wait
/// doubles with each such transfer by this process, so flapping links move the leadership less and
/// less often.
final class LeaderPlacement {
    /// The longest wait. Twice this time without a transfer resets the wait.
    private static final long MAX_WAIT_NANOS = 600_000_000_000L;

    private static final int MAX_DOUBLINGS = 10;

    /// The epoch in which a better voter has been seen since [#betterSinceNanos]; 0 if none is.
    private long betterInEpoch;

    private long betterSinceNanos;
    private int transfers;
    private long transferredNanos;

    /// Returns whether to transfer the leadership now.
    ///
    /// @param better see [Successors#better]
    /// @param firstWaitNanos see [Reachability#lastingNanos]
    boolean isDue(long epoch, @Nullable Integer better, long firstWaitNanos, long nowNanos) {
        if (better == null || betterInEpoch != epoch) {
            betterInEpoch = better == null ? 0 : epoch;
            betterSinceNanos = nowNanos;
            return false;
        }
        if (nowNanos - transferredNanos > 2 * MAX_WAIT_NANOS) {
            transfers = 0;
        }
        if (nowNanos - betterSinceNanos < Math.min(MAX_WAIT_NANOS, firstWaitNanos << transfers)) {
            return false;
        }
        transfers = Math.min(MAX_DOUBLINGS, transfers + 1);
        transferredNanos = nowNanos;
        betterInEpoch = 0;
        return true;
    }
}
