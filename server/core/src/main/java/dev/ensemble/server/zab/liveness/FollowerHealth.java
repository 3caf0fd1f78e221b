package dev.ensemble.server.zab.liveness;

import org.jspecify.annotations.Nullable;

/// Decides when a learner in sync has fallen so far behind its leader that it must stop serving
/// clients (safety rule 12).
///
/// Both lags are measured against the leader's commit point, which shows what a quorum has achieved
/// without this member. Owned by the member loop.
public final class FollowerHealth {
    private final Progress progress;
    private final Lag tree = new Lag();
    private final Lag log = new Lag();

    public FollowerHealth(Progress progress) {
        this.progress = progress;
    }

    /// Measures the lags at a tick.
    ///
    /// @param leaderCommitted the commit point in the leader's latest heartbeat
    /// @return why this member must stop serving; null if it may continue
    public @Nullable String tick(long leaderCommitted, long appliedZxid, long durableZxid) {
        long committed = Math.max(leaderCommitted, appliedZxid);
        tree.update(progress.clockNanos(), committed, appliedZxid);
        log.update(progress.clockNanos(), committed, durableZxid);
        // A stalled disk alone does no harm yet: commits are applied from memory until the leader's
        // send window is full.
        boolean isOverdue = progress.exceedsSyncLimit(log.behindNanos());
        if (progress.isStalled(progress.disk()) && (isOverdue || progress.isStalled(tree))) {
            return progress.describeDiskStall();
        }
        return isOverdue
                ? "this member is "
                        + Progress.seconds(log.behindNanos())
                        + " behind its leader: its disk or its link is too slow for the load"
                : null;
    }
}
