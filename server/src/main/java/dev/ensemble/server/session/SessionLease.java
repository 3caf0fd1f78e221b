package dev.ensemble.server.session;

import dev.ensemble.server.model.ConfirmedMark;

/// Says how long a member may serve the session of a connection without news from the leader, so
/// that an ephemeral never has two owners that both believe it.
///
/// The leader expires a session one time-out after the last report that it has got of it. A client
/// believes in its session until it has heard nothing for two thirds of the time-out, or its
/// connection ends (ZooKeeper's `ClientCnxn`). So this member
///
/// - sends the client anything only within a third of the time-out after the last confirmed report;
///   later output waits for the next confirmation, and
/// - closes the connection two thirds of the time-out after that report.
///
/// A report is confirmed once the leader has got it and a quorum has supported that leader since
/// (see `zab.Peer#confirmedNanos`). Owned by the connection's I/O thread.
public final class SessionLease {
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final ConfirmedMark reports;
    private final long timeoutNanos;

    /// @param startNanos when this member asked the leader for the session: the leader has started
    ///   the time-out later
    public SessionLease(int timeoutMillis, long startNanos) {
        this.timeoutNanos = timeoutMillis * NANOS_PER_MILLI;
        this.reports = new ConfirmedMark(startNanos, 3);
    }

    /// Returns whether the client may still be told that it has the session.
    ///
    /// A leader without a quorum may propose an attach, and the end of the same session one
    /// time-out later. Both commit together when the quorum is back.
    public boolean allowsStart(long nowNanos) {
        return nowNanos - reports.confirmed() <= timeoutNanos / 2;
    }

    /// The session is part of the report that this member makes now.
    public void reported(long nowNanos) {
        reports.add(nowNanos, nowNanos);
    }

    /// All reports up to that of this time are confirmed.
    public void confirm(long reportedNanos) {
        reports.confirm(reportedNanos);
    }

    /// Returns whether output that the client gets now cannot make it believe in the session for
    /// longer than the leader keeps it.
    ///
    /// A client that this member has not heard from since the last confirmed report has nothing
    /// that could be confirmed. It gets its watch events at once.
    ///
    /// @param isHeard whether this member has heard from the client since its last report
    public boolean allowsOutput(long nowNanos, boolean isHeard) {
        return nowNanos - reports.confirmed() <= timeoutNanos / 3
                || !(isHeard || reports.isWaiting());
    }

    /// Returns whether the connection must be closed.
    ///
    /// A client that was silent for long is no sign of a lost leader: its next report has a sixth
    /// of the time-out to be confirmed.
    public boolean isOver(long nowNanos) {
        return reports.isWaiting()
                && nowNanos - reports.confirmed() > timeoutNanos * 2 / 3
                && nowNanos - reports.oldestWaiting() > timeoutNanos / 6;
    }
}
