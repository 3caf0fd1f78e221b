package dev.ensemble.server.client;

import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.session.SessionLease;
import dev.ensemble.server.wire.Handshake;

import org.jspecify.annotations.Nullable;

import java.security.SecureRandom;
import java.util.List;

/// The session of one connection: the handshake that opens it, and the lease under which it is
/// served.
///
/// Owned by the connection's I/O thread.
final class ClientSession {
    private static final SecureRandom RANDOM = new SecureRandom();

    private final ClientConnection connection;
    private final Turn turn;
    private final ReadBarrier barrier;
    private final SessionReporter reports;
    private final ConnectionThrottle throttle;

    private long id;
    private long attachZxid;
    private int timeoutMillis;
    private boolean isResumed;
    private boolean clientKnowsReadOnly;
    private boolean isKnownToMember;
    private boolean isTouched;
    private long connectSubmittedNanos;

    /// How long this session may be served without hearing from the leader; null before there is a
    /// session.
    private @Nullable SessionLease lease;

    private Handshake.@Nullable ConnectRequest waitingConnect;

    ClientSession(
            ClientConnection connection,
            Turn turn,
            ReadBarrier barrier,
            SessionReporter reports,
            ConnectionThrottle throttle) {
        this.connection = connection;
        this.turn = turn;
        this.barrier = barrier;
        this.reports = reports;
        this.throttle = throttle;
    }

    /// Returns the session id, 0 before the session is attached.
    long id() {
        return id;
    }

    long attachZxid() {
        return attachZxid;
    }

    boolean isResumed() {
        return isResumed;
    }

    int timeoutMillis() {
        return timeoutMillis;
    }

    /// Returns whether the peer thread knows this connection and must be notified when it closes.
    boolean isKnownToMember() {
        return isKnownToMember;
    }

    Input writeInput(long number, Request.Write write, List<Id> requestIdentities) {
        return new Input.Write(connection.id(), number, id, attachZxid, write, requestIdentities);
    }

    // Handshake.

    void connect(Handshake.ConnectRequest request) {
        connection.account.chargeUntilClosed(request.password().length);
        if (connection.isClosing()) {
            return;
        }
        connection.activity.connecting(request.session());
        turn.metrics().count(ClientCounter.CONNECTION_REQUEST_COUNT, 1);
        if (request.session() != 0) {
            turn.metrics().count(ClientCounter.CONNECTION_REVALIDATE_COUNT, 1);
        }
        if (!throttle.admits(request.session() != 0)) {
            turn.metrics().count(ClientCounter.CONNECTION_REJECTED, 1);
            connection.close(
                    new CloseReason(
                            "too many clients connect at the same time",
                            "connection_throttle_tokens",
                            turn.settings().limits().throttle().size()));
        } else if (!turn.isAnswering()) {
            turn.metrics().count(ClientCounter.CNXN_CLOSED_WITHOUT_ZK_SERVER_RUNNING, 1);
            connection.close("this member is not serving clients");
        } else if (turn.isReadOnly() && !request.readOnly()) {
            connection.close(
                    "this member has no leader, and the client does not accept a read-only server");
        } else if (isTurnedAway(request.session())) {
            turn.metrics().count(ClientCounter.CONNECTION_REJECTED, 1);
            connection.close("no memory is left for the watches of this session");
        } else if (request.lastZxidSeen() <= turn.tree().zxid()) {
            submitConnect(request);
        } else if (request.lastZxidSeen() <= turn.publishedZxid()) {
            // The member has the transaction, but this I/O thread has not applied it yet.
            connection.startConnecting();
            waitingConnect = request;
            barrier.retryConnectLater(connection);
        } else {
            connection.close(
                    "the client has seen transaction "
                            + Zxid.text(request.lastZxidSeen())
                            + ", and this member is at "
                            + Zxid.text(turn.publishedZxid())
                            + ": the member lags, or was restored from an older backup");
        }
    }

    /// A session that has expired meanwhile is let through, so that its client learns of the
    /// expiry.
    private boolean isTurnedAway(long session) {
        return session != 0
                && (Session.isLocal(session) || turn.tree().session(session) != null)
                && connection.account.limits().kept().isTurnedAway(session, turn.nowNanos());
    }

    /// Continues a handshake that waited for this I/O thread to apply a transaction.
    void retryConnect() {
        Handshake.ConnectRequest request = waitingConnect;
        if (request == null || connection.phase() != ClientConnection.Phase.CONNECTING) {
            return;
        }
        if (request.lastZxidSeen() > turn.tree().zxid()) {
            barrier.retryConnectLater(connection);
        } else {
            waitingConnect = null;
            submitConnect(request);
        }
    }

    private void submitConnect(Handshake.ConnectRequest request) {
        connection.startConnecting();
        connectSubmittedNanos = turn.nowNanos();
        isKnownToMember = true;
        isResumed = request.session() != 0;
        clientKnowsReadOnly = request.hasReadOnly();
        byte[] password = request.password();
        if (request.session() == 0) {
            password = new byte[Session.PASSWORD_BYTES];
            RANDOM.nextBytes(password);
        }
        ClientSettings settings = turn.settings();
        // A requested timeout of 0 or less becomes one tick, because 0 in the response means an
        // expired session.
        int requested = request.timeoutMillis();
        timeoutMillis =
                Math.clamp(
                        requested > 0 ? requested : settings.tickMillis(),
                        settings.minSessionTimeoutMillis(),
                        settings.maxSessionTimeoutMillis());
        turn.submit(new Input.Connect(connection.id(), request.session(), timeoutMillis, password));
        turn.markDirty(connection);
    }

    /// Called when the peer thread has created the session or moved it to this connection.
    ///
    /// @return whether the connection is still open
    boolean attached(Session attached) {
        if (connection.phase() != ClientConnection.Phase.CONNECTING) {
            return false;
        }
        var started = new SessionLease(attached.timeoutMillis(), connectSubmittedNanos);
        if (reports.needsLease(attached.id()) && !started.allowsStart(turn.nowNanos())) {
            connection.close("opening the session took more than half of its timeout");
            return false;
        }
        connection.sessionOpened();
        id = attached.id();
        attachZxid = attached.attachZxid();
        timeoutMillis = attached.timeoutMillis();
        lease = started;
        touch();
        respond(
                new Handshake.ConnectResponse(
                        timeoutMillis, id, attached.password(), turn.isReadOnly()));
        return true;
    }

    /// The session is unknown or the password is wrong. As in ZooKeeper, the client is not told
    /// which.
    void rejected() {
        if (connection.phase() == ClientConnection.Phase.CONNECTING) {
            respond(Handshake.ConnectResponse.REJECTED);
            connection.closeAfterFlush("the session has expired, or its password is wrong");
        }
    }

    private void respond(Handshake.ConnectResponse response) {
        connection.replies.connectResponse(response, clientKnowsReadOnly);
    }

    // The lease.

    /// Extends the session: its id goes to the leader with the next report.
    void touch() {
        if (!isTouched) {
            isTouched = true;
            reports.add(connection);
        }
    }

    boolean isTouched() {
        return isTouched;
    }

    /// Returns the session id for the report that the I/O thread is building.
    long report() {
        isTouched = false;
        if (lease != null) {
            lease.reported(turn.nowNanos());
        }
        return id;
    }

    /// Returns whether output may be flushed. If not, it must wait until the leader is known to
    /// have received a report of this session.
    boolean mayFlush() {
        SessionLease own = currentLease();
        return own == null || turn.isReadOnly() || own.allowsOutput(turn.nowNanos(), isTouched);
    }

    /// Returns whether the leader may soon expire this session without this member hearing of it.
    boolean isLeaseOver(long nowNanos) {
        SessionLease own = currentLease();
        return own != null && own.isExpired(nowNanos);
    }

    private @Nullable SessionLease currentLease() {
        SessionLease own = lease;
        if (own == null || !reports.needsLease(id)) {
            return null;
        }
        own.confirm(reports.confirmedNanos());
        return own;
    }
}
