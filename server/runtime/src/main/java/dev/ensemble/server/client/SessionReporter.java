package dev.ensemble.server.client;

import dev.ensemble.server.member.Input;
import dev.ensemble.server.model.Session;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/// Reports the sessions that one I/O thread has heard from, so that the leader extends them, and
/// tracks the connections whose output waits until such a report is confirmed.
///
/// `session.SessionLease` explains why output has to wait. Clients ping before a third of their
/// timeout has passed, so this is rare while there is a leader. Owned by the I/O thread.
final class SessionReporter {
    private final Turn turn;
    private final int index;

    /// Connections that were heard from since the last report.
    private List<ClientConnection> heard = new ArrayList<>();

    private final Set<ClientConnection> waiting = new LinkedHashSet<>();

    /// Whether any connection waits. Read by the thread that delivers outputs.
    private volatile boolean isAwaited;

    /// Whether another member could expire the sessions of these connections.
    private boolean leasesNeeded;

    private long confirmedNanos;

    /// @param index number of the I/O thread, by which confirmations are addressed
    SessionReporter(Turn turn, int index) {
        this.turn = turn;
        this.index = index;
        this.confirmedNanos = turn.nowNanos();
    }

    boolean isOwn(int reporter) {
        return reporter == index;
    }

    void setLeasesNeeded(boolean needed) {
        leasesNeeded = needed;
        flushWaiting();
    }

    /// Returns whether another member could expire this session. No other member knows a local
    /// session.
    boolean needsLease(long session) {
        return leasesNeeded && (!Session.isLocal(session) || turn.tree().session(session) != null);
    }

    /// Adds the session of this connection to the next report.
    void add(ClientConnection connection) {
        heard.add(connection);
    }

    /// Sends the report, if there is anything to report.
    void submit() {
        if (heard.isEmpty()) {
            return;
        }
        List<ClientConnection> reported = heard;
        heard = new ArrayList<>();
        turn.submit(
                new Input.Touched(
                        index,
                        turn.nowNanos(),
                        reported.stream().mapToLong(each -> each.session.report()).toArray()));
    }

    /// Flushes this connection again once a report is confirmed. If its session has yet to be
    /// reported, sends the report immediately.
    void awaitConfirmation(ClientConnection connection) {
        waiting.add(connection);
        if (!isAwaited) {
            isAwaited = true;
            turn.submit(new Input.Wake()); // Idle members would take seconds to confirm.
        }
        if (connection.session.isTouched()) {
            submit();
        }
    }

    /// Returns whether the thread must be woken for a confirmation.
    boolean isAwaited() {
        return isAwaited;
    }

    /// The leader is known to have received all reports up to the one sent at this time.
    void confirmed(long reportedNanos) {
        confirmedNanos = reportedNanos;
        flushWaiting();
    }

    /// Returns the time of the latest report that the leader is known to have received.
    long confirmedNanos() {
        return confirmedNanos;
    }

    private void flushWaiting() {
        if (isAwaited) {
            List<ClientConnection> ready = List.copyOf(waiting);
            waiting.clear();
            isAwaited = false;
            ready.forEach(turn::markDirty);
        }
    }

    /// Forgets a closed connection.
    void remove(ClientConnection connection) {
        waiting.remove(connection);
    }
}
