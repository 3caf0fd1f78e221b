package dev.ensemble.server.client;

import dev.ensemble.server.client.activity.ConnectionEnd;
import dev.ensemble.server.client.io.OutputBuffer;
import dev.ensemble.server.client.stats.ClientCounter;

/// The timeouts of one connection: for its handshake, for a silent client, for a client that does
/// not read, and for a member without a leader.
///
/// Owned by the connection's I/O thread.
final class ConnectionTimeouts {
    /// Number of session timeouts after which a client that sends but does not read is
    /// disconnected. Network buffers drain in steps, so a slow reader on a fast network can appear
    /// stalled for a while.
    private static final long MAX_UNREAD_TIMEOUTS = 10;

    private final ClientConnection connection;
    private final Turn turn;
    private final OutputBuffer output;

    private long heardNanos;

    /// Start of the current phase. Not used while the session is open.
    private long phaseSinceNanos;

    /// Last time the client read some of the pending output. Valid only while [#isOutputBlocked].
    private long outputProgressNanos;

    private boolean isOutputBlocked;

    ConnectionTimeouts(ClientConnection connection, Turn turn, OutputBuffer output) {
        this.connection = connection;
        this.turn = turn;
        this.output = output;
        this.heardNanos = turn.readClock();
        this.phaseSinceNanos = heardNanos;
    }

    void heard() {
        heardNanos = turn.nowNanos();
    }

    void phaseStarted() {
        phaseSinceNanos = turn.nowNanos();
    }

    boolean isOutputBlocked() {
        return isOutputBlocked;
    }

    /// Records, after a flush, whether output is waiting for the client.
    void flushed() {
        boolean blocked = !output.isWritable();
        if (blocked && !isOutputBlocked) {
            outputProgressNanos = turn.nowNanos();
            output.hasProgressed();
        }
        isOutputBlocked = blocked;
    }

    /// Closes the connection if a timeout has expired.
    void check(long nowNanos) {
        if (connection.phase() == ClientConnection.Phase.OPEN) {
            checkOpen(nowNanos);
        } else {
            checkNotOpen(nowNanos);
        }
    }

    private void checkNotOpen(long nowNanos) {
        int timeoutMillis = connection.session.timeoutMillis();
        if (connection.phase() == ClientConnection.Phase.CLOSING && output.hasProgressed()) {
            phaseSinceNanos = nowNanos;
        }
        int limit = turn.settings().port().handshakeTimeoutMillis();
        if (isOlder(phaseSinceNanos, nowNanos, limit)) {
            turn.metrics().count(ClientCounter.SESSIONLESS_CONNECTIONS_EXPIRED, 1);
            connection.close(
                    new CloseReason(
                            "the client did not open a session in time",
                            "nio.sessionlessCnxnTimeout",
                            limit));
        } else if (connection.phase() == ClientConnection.Phase.CONNECTING
                && !turn.isAnswering()
                && isOlder(phaseSinceNanos, nowNanos, timeoutMillis / 3)
                && isOlder(turn.notServingSinceNanos(), nowNanos, timeoutMillis / 3)) {
            // An election is shorter than this, so another member may well have a leader.
            connection.close("this member has stopped serving clients during the handshake");
        }
    }

    private void checkOpen(long nowNanos) {
        int timeoutMillis = connection.session.timeoutMillis();
        if (isOutputBlocked && output.hasProgressed()) {
            // A client that reads a long reply is alive, even if its library sends no ping
            // meanwhile.
            outputProgressNanos = nowNanos;
            heardNanos = nowNanos;
            connection.session.touch();
        }
        if (!isOutputBlocked && connection.admission.delay() != null) {
            // The client's pings wait behind the requests that this member is throttling.
            heardNanos = nowNanos;
            connection.session.touch();
        }
        boolean silent = isOlder(heardNanos, nowNanos, timeoutMillis);
        if (isOutputBlocked
                && (silent
                        || isOlder(
                                outputProgressNanos,
                                nowNanos,
                                MAX_UNREAD_TIMEOUTS * timeoutMillis))) {
            connection.close(
                    ConnectionEnd.Kind.NOT_READING, "the client has stopped reading its output");
        } else if (silent && connection.gate.isReading()) {
            connection.close(
                    ConnectionEnd.Kind.SILENT,
                    "nothing received from the client for " + timeoutMillis + " ms");
        } else if (connection.session.isLeaseOver(nowNanos)) {
            connection.close("no leader has confirmed the session for two thirds of its timeout");
        } else if (!turn.isAnswering()
                && isOlder(turn.notServingSinceNanos(), nowNanos, timeoutMillis)) {
            connection.close("this member has not served for " + timeoutMillis + " ms");
        }
    }

    private static boolean isOlder(long thenNanos, long nowNanos, long millis) {
        return nowNanos - thenNanos > millis * 1_000_000L;
    }

    /// Extends all deadlines after a pause of the process, in which no client could be heard.
    void extend(long nanos) {
        heardNanos += nanos;
        phaseSinceNanos += nanos;
        outputProgressNanos += nanos;
    }

    /// Returns the monotonic time at which the connection will be closed if it stays silent.
    long deadlineNanos() {
        return connection.phase() == ClientConnection.Phase.OPEN
                ? heardNanos + connection.session.timeoutMillis() * 1_000_000L
                : phaseSinceNanos + turn.settings().port().handshakeTimeoutMillis() * 1_000_000L;
    }
}
