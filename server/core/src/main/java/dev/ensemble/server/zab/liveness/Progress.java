package dev.ensemble.server.zab.liveness;

import java.util.Locale;

/// Measures the progress of this member's disk, and sets the limits for all lags (safety rule 12).
///
/// A member that is *behind* the others is given `syncLimit`. One that is *stalled*, which means
/// that it does not move at all while the others do, is given a quarter of that, or more where
/// syncs and round trips are slow.
///
/// Owned by the member loop.
public final class Progress {
    /// A member loop with work ticks at least every 250 ms. After a longer gap the process was
    /// paused or a turn was long, and confirmations may be waiting unread.
    private static final long MAX_STEP_NANOS = 300_000_000;

    private final Lag disk = new Lag();
    private long clockNanos;
    private long tickNanos;
    private long limitNanos;
    private long silenceLimitNanos;

    public Progress(long nowNanos, long silenceLimitNanos) {
        this.tickNanos = nowNanos;
        this.silenceLimitNanos = silenceLimitNanos;
    }

    /// @param syncLimitNanos 0 for no limits, as on a standalone server
    /// @param voterSilenceNanos how long the most distant voter may be silent
    public void tick(long nowNanos, long syncLimitNanos, long voterSilenceNanos) {
        clockNanos += Math.min(nowNanos - tickNanos, MAX_STEP_NANOS);
        tickNanos = nowNanos;
        limitNanos = syncLimitNanos;
        silenceLimitNanos = voterSilenceNanos;
    }

    /// Returns the time in which the member loop has been responsive. Lags count only that time.
    public long clockNanos() {
        return clockNanos;
    }

    /// Returns the lag of durable disk operations behind submitted ones.
    public Lag disk() {
        return disk;
    }

    /// Returns how long a member may be stalled while the others make progress.
    public long stallLimitNanos() {
        long wanted = Math.max(limitNanos / 4, silenceLimitNanos) + 2 * disk.recentStallNanos();
        return Math.max(silenceLimitNanos, Math.min(wanted, limitNanos));
    }

    public long syncLimitNanos() {
        return limitNanos;
    }

    public boolean isStalled(Lag lag) {
        return limitNanos > 0 && lag.stalledNanos() > stallLimitNanos();
    }

    public boolean exceedsSyncLimit(long nanos) {
        return limitNanos > 0 && nanos > limitNanos;
    }

    public String describeDiskStall() {
        return "this member's disk has completed no write for " + seconds(disk.stalledNanos());
    }

    /// Formats a duration for a message, as in `2.5 s`.
    public static String seconds(long nanos) {
        return String.format(Locale.ROOT, "%.1f s", nanos / 1e9);
    }
}
