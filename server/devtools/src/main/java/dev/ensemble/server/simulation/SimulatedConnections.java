package dev.ensemble.server.simulation;

import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.session.SessionLease;
import dev.ensemble.server.tree.AppliedTxn;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/// The client connections of a simulated member: which client is at the other end, which session it
/// has, and how long that may be served. `client.ClientLoop` does the same for a real member.
final class SimulatedConnections {
    private final SimulatedProcess process;
    private final Simulation simulation;
    private final TreeMap<Long, Connection> connections = new TreeMap<>();
    private long lastConnection;
    private boolean leasesNeeded;
    private long confirmedReportNanos;

    private static final class Connection {
        private final ClientCallbacks client;
        private final long openedNanos;

        /// 0 before it has a session.
        private long session;

        private @Nullable SessionLease lease;

        /// Output that waits for a confirmed report, in order.
        private final ArrayDeque<Consumer<ClientCallbacks>> unsent = new ArrayDeque<>();

        private Connection(ClientCallbacks client, long openedNanos) {
            this.client = client;
            this.openedNanos = openedNanos;
        }
    }

    SimulatedConnections(SimulatedProcess process, Simulation simulation) {
        this.process = process;
        this.simulation = simulation;
        this.confirmedReportNanos = process.nowNanos();
    }

    /// Returns the number of a new connection.
    long open(ClientCallbacks client) {
        long connection = ++lastConnection;
        connections.put(connection, new Connection(client, process.nowNanos()));
        return connection;
    }

    /// The client has closed its connection.
    void disconnect(long connection) {
        if (connections.remove(connection) != null) {
            process.submit(new Input.Disconnected(connection));
        }
    }

    /// Sends a message to a client, if it is still connected, as soon as the lease of its session
    /// allows it.
    void tell(long connection, Consumer<ClientCallbacks> message) {
        Connection to = connections.get(connection);
        if (to != null) {
            to.unsent.add(message);
            flush(to);
            if (!to.unsent.isEmpty() && process.isIdle()) {
                process.submit(new Input.Wake());
            }
        }
    }

    /// Sends what waited for a confirmed report, or for the end of a pause.
    void flushAll() {
        List.copyOf(connections.values()).forEach(this::flush);
    }

    private void flush(Connection to) {
        while (!to.unsent.isEmpty() && maySend(to)) {
            to.unsent.remove().accept(to.client);
        }
    }

    /// Returns whether the client of this connection would get a reply now.
    boolean answersAtOnce(long connection) {
        Connection to = connections.get(connection);
        return to != null && to.unsent.isEmpty() && maySend(to);
    }

    private boolean maySend(Connection to) {
        if (process.isPaused()) {
            return false;
        }
        SessionLease lease = lease(to);
        return lease == null
                || process.isReadOnly()
                || lease.allowsOutput(process.nowNanos(), process.isTouched(to.session));
    }

    /// Closes a connection whose session the member rejects.
    void reject(long connection) {
        Connection rejected = connections.remove(connection);
        if (rejected != null) {
            rejected.client.onRejected(process);
        }
    }

    /// Attaches a session to a connection, and closes the session's previous connection. Closes
    /// this one too if the session may have expired since the client requested it.
    void attach(long connection, Session session, Consumer<ClientCallbacks> message) {
        closeOthers(session.id(), connection);
        Connection to = connections.get(connection);
        if (to == null) {
            return;
        }
        to.session = session.id();
        to.lease = new SessionLease(session.timeoutMillis(), to.openedNanos);
        SessionLease lease = lease(to);
        if (lease != null && !lease.allowsStart(process.nowNanos())) {
            close(connection);
        } else {
            tell(connection, message);
        }
    }

    /// Replies to the client of a transaction, and closes connections whose session it closes or
    /// moves.
    void onPublished(Output.Published published) {
        AppliedTxn applied = published.applied();
        long connection = published.connection();
        switch (applied.result()) {
            case TxnResult.Attached(var session) when session.isClosing() -> {
                simulation.onSessionClosed(process, session.id(), applied);
                closeUnlessClosingSession(session.id());
            }
            case TxnResult.Attached(var session) ->
                    attach(
                            connection,
                            session,
                            client -> client.onAttached(process, session, applied.zxid()));
            case TxnResult.SessionClosed(long session) -> {
                reply(published);
                if (!simulation.invariants.sessions.isClosedInSteps(session)) {
                    simulation.onSessionClosed(process, session, applied);
                }
                closeOthers(session, 0);
            }
            default -> reply(published);
        }
    }

    private void reply(Output.Published published) {
        tell(
                published.connection(),
                client -> client.onReply(process, published.number(), published.applied()));
    }

    /// Closes the connections of a session, except one whose client has sent closeSession: that one
    /// gets a reply first.
    private void closeUnlessClosingSession(long session) {
        for (var each : List.copyOf(connections.entrySet())) {
            Connection connection = each.getValue();
            if (connection.session == session && !connection.client.isClosingSession()) {
                close(each.getKey());
            }
        }
    }

    private void closeOthers(long session, long but) {
        for (var each : List.copyOf(connections.entrySet())) {
            if (each.getValue().session == session && each.getKey() != but) {
                close(each.getKey());
            }
        }
    }

    void close(long connection) {
        Connection closed = connections.remove(connection);
        if (closed != null) {
            // The connection closes right after its last output.
            closed.unsent.forEach(message -> message.accept(closed.client));
            closed.client.onClosed(process);
            simulation.schedule.after(0, () -> process.submit(new Input.Disconnected(connection)));
        }
    }

    void closeAll() {
        for (long connection : List.copyOf(connections.keySet())) {
            close(connection);
        }
    }

    /// The process has died: its clients notice that their connections are closed.
    void dropAll() {
        for (Connection connection : List.copyOf(connections.values())) {
            connection.client.onClosed(process);
        }
        connections.clear();
    }

    // Pings and leases (see `client.ClientSession`).

    void ping(long connection) {
        tell(connection, client -> client.onPingAnswered(process));
    }

    void setLeasesNeeded(boolean needed) {
        leasesNeeded = needed;
    }

    /// The leader is known to have all reports up to the one sent at this time.
    void confirmReports(long reportedNanos) {
        confirmedReportNanos = reportedNanos;
        flushAll();
    }

    /// The member reports to the leader that it has heard from the clients of these sessions.
    void onReported(Set<Long> sessions) {
        for (Connection connection : connections.values()) {
            if (connection.lease != null && sessions.contains(connection.session)) {
                connection.lease.reported(process.nowNanos());
            }
        }
    }

    /// Closes the connections whose session this member may not serve any longer.
    void checkLeases() {
        for (var each : List.copyOf(connections.entrySet())) {
            SessionLease lease = lease(each.getValue());
            if (lease != null && lease.isExpired(process.nowNanos())) {
                simulation.coverage.count(Coverage.Situation.LEASES_OVER);
                close(each.getKey());
            }
        }
    }

    /// Returns the lease of this connection; null if it needs none.
    private @Nullable SessionLease lease(Connection connection) {
        SessionLease lease = connection.lease;
        long session = connection.session;
        if (lease == null
                || !leasesNeeded
                || simulation.mutation == Mutation.LEASES_IGNORED
                || (Session.isLocal(session) && process.tree().session(session) == null)) {
            return null;
        }
        lease.confirm(confirmedReportNanos);
        return lease;
    }
}
