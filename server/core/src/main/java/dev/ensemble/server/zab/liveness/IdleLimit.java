package dev.ensemble.server.zab.liveness;

/// Decides how slow heartbeats may be, as far as this member's own work and clients are concerned
/// (safety rule 12). [FailureDetector] combines the limits of all linked members.
///
/// Owned by the member loop.
public final class IdleLimit {
    /// The longest interval, which is also ZooKeeper's with its usual `tickTime`.
    public static final long MAX_NANOS = 1_000_000_000L;

    /// Time without activity after which a member is idle.
    private static final long IDLE_AFTER_NANOS = 1_000_000_000L;

    /// A report of a session must be confirmed before the client's next ping, a third of the
    /// timeout later. That takes three heartbeats, two more to detect a frozen leader, and an
    /// election.
    private static final int HEARTBEATS_PER_SESSION_TIMEOUT = 32;

    private long activeNanos;
    private boolean isIdle;

    /// Shortest timeout among the recently reported sessions, and when such a session was last
    /// reported.
    private long sessionTimeoutNanos = Long.MAX_VALUE;

    private long sessionReportedNanos;

    public IdleLimit(long nowNanos) {
        this.activeNanos = nowNanos;
    }

    /// Records work, or that something is waiting for the leader.
    public void active(long nowNanos) {
        activeNanos = nowNanos;
        isIdle = false;
    }

    /// Records the report of a session whose lease depends on heartbeats.
    public void sessionReported(int timeoutMillis, long nowNanos) {
        long timeoutNanos = timeoutMillis * 1_000_000L;
        if (timeoutNanos <= sessionTimeoutNanos) {
            sessionTimeoutNanos = timeoutNanos;
            sessionReportedNanos = nowNanos;
        }
    }

    /// @param confirmedNanos latest time at which the leader certainly had a quorum. Until that is
    ///   after the last activity, the leader may be frozen, and the member does not become idle
    public void tick(long confirmedNanos, long nowNanos) {
        isIdle = nowNanos - activeNanos >= IDLE_AFTER_NANOS && confirmedNanos - activeNanos > 0;
        if (nowNanos - sessionReportedNanos > sessionTimeoutNanos) {
            sessionTimeoutNanos = Long.MAX_VALUE; // Other sessions count from their next report.
        }
    }

    /// Returns the longest acceptable interval between heartbeats; 0 unless the member is idle.
    public long nanos() {
        return isIdle
                ? Math.min(MAX_NANOS, sessionTimeoutNanos / HEARTBEATS_PER_SESSION_TIMEOUT)
                : 0;
    }
}
