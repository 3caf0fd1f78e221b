package dev.ensemble.server.session;

import dev.ensemble.server.model.ConfirmedMark;

/// Limits how long a member may serve the session of a connection without hearing from the leader,
/// so that two clients never both believe that they own an ephemeral.
///
/// The leader expires a session one timeout after the last report of it that it received. A client
/// considers its session valid until it has heard nothing for two thirds of the timeout, or its
/// connection closes (ZooKeeper's `ClientCnxn`). So this member
///
/// - sends output to the client only within a third of the timeout after the last confirmed report;
///   later output waits for the next confirmation, and
/// - closes the connection two thirds of the timeout after that report.
///
/// A report is confirmed once the leader has received it and a quorum has supported that leader
/// since (see `zab.Peer#confirmedNanos`). Owned by the connection's I/O thread.
public final class SessionLease {
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final ConfirmedMark reports;
    private final long timeoutNanos;

    /// @param startNanos when this member asked the leader for the session; the leader started the
    ///   timeout after that
    public SessionLease(int timeoutMillis, long startNanos) {
        this.timeoutNanos = timeoutMillis * NANOS_PER_MILLI;
        this.reports = new ConfirmedMark(startNanos, 3);
    }

    /// Returns whether the client may still be told that it has the session.
    ///
    /// A leader without a quorum may propose an attach, and the expiry of the same session one
    /// timeout later. Both commit together when the quorum is back.
    public boolean allowsStart(long nowNanos) {
        return nowNanos - reports.confirmed() <= timeoutNanos / 2;
    }

    /// Records that the session is included in the report that this member is sending.
    public void reported(long nowNanos) {
        reports.add(nowNanos, nowNanos);
    }

    /// Confirms all reports made up to this time.
    public void confirm(long reportedNanos) {
        reports.confirm(reportedNanos);
    }

    /// Returns whether output can be sent without making the client consider its session valid for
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
    /// A long silence of the client does not indicate a lost leader: its next report has a sixth of
    /// the timeout to be confirmed.
    public boolean isExpired(long nowNanos) {
        return reports.isWaiting()
                && nowNanos - reports.confirmed() > timeoutNanos * 2 / 3
                && nowNanos - reports.oldestWaiting() > timeoutNanos / 6;
    }
}
