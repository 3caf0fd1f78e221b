package dev.ensemble.server.mirror;

import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.session.SessionLease;
import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/// The client connections of a simulated mirror, and of the member that it becomes. `client` does
/// the same for real ones.
final class SimulatedMirrorClients implements SimulatedClient.Port {
    private static final long REPORT_NANOS = 500 * Schedule.MILLIS;

    private final SimulatedWorld world;
    private final Consumer<List<Input>> inbox;
    private final TreeMap<Long, MirrorConnection> connections = new TreeMap<>();

    /// Session of each connection that has not been reported as closed.
    private final Map<Long, Long> sessionsByConnection = new HashMap<>();

    private Tree tree;
    private long lastConnection;
    private boolean isServing;
    private boolean hasServed;
    private boolean needsLeases;
    private boolean isDead;
    private long confirmedNanos;

    /// The mirror's end of one connection.
    private final class MirrorConnection implements SimulatedClient.Connection {
        private final long id = ++lastConnection;
        private final SimulatedClient client;
        private final SimulatedLine toClient = world.line(() -> false);
        private final SimulatedLine toServer = world.line(() -> false);
        private final SessionLease lease;
        private long session;
        private long attachZxid;

        private MirrorConnection(SimulatedClient client, int timeout) {
            this.client = client;
            this.lease = new SessionLease(timeout, world.nowNanos());
        }

        @Override
        public void write(long number, Request.Create request) {
            toServer.send(() -> {
                if (connections.containsKey(id)) {
                    submit(new Input.Write(id, number, session, attachZxid, request, List.of()));
                }
            });
        }

        @Override
        public void close() {
            toClient.close();
            toServer.send(() -> {
                if (connections.remove(id) != null) {
                    submit(new Input.Disconnected(id));
                }
            });
        }

        private void closeByServer() {
            if (connections.remove(id) != null) {
                toClient.send(() -> client.onClosed(this));
                world.schedule().after(0, () -> submit(new Input.Disconnected(id)));
            }
        }

        @Override
        public boolean answersPings() {
            return !isDead && connections.containsKey(id);
        }

        @Override
        public boolean isServed() {
            return isServing;
        }

        @Override
        public boolean mustBeKept() {
            return true;
        }
    }

    /// @param inbox receives the requests
    SimulatedMirrorClients(SimulatedWorld world, Tree tree, Consumer<List<Input>> inbox) {
        this.world = world;
        this.tree = tree;
        this.inbox = inbox;
        this.confirmedNanos = world.nowNanos();
        world.schedule().after(REPORT_NANOS, this::report);
    }

    private void submit(Input input) {
        if (!isDead) {
            if (input instanceof Input.Disconnected(long id)) {
                sessionsByConnection.remove(id);
            }
            inbox.accept(List.of(input));
        }
    }

    /// Returns whether a client has this session here, as far as the mirror knows.
    boolean hasClient(long session) {
        return sessionsByConnection.containsValue(session);
    }

    /// The process has died.
    void die() {
        isDead = true;
        for (MirrorConnection each : connections.values()) {
            each.toServer.close();
            each.toClient.send(() -> each.client.onClosed(each));
        }
        connections.clear();
    }

    @Override
    public SimulatedClient.Connection connect(
            SimulatedClient client, long session, byte[] password, long seen, int timeout) {
        var connection = new MirrorConnection(client, timeout);
        if (isDead) {
            connection.toClient.send(() -> client.onClosed(connection));
            return connection;
        }
        connections.put(connection.id, connection);
        connection.toServer.send(() -> {
            if (!hasServed || seen > tree.zxid()) {
                connection.closeByServer();
            } else {
                submit(new Input.Connect(connection.id, session, timeout, password));
            }
        });
        return connection;
    }

    /// Reports the sessions of all clients, since each pings often enough.
    private void report() {
        if (isDead) {
            return;
        }
        var sessions = new ArrayList<Long>();
        for (MirrorConnection each : List.copyOf(connections.values())) {
            if (each.session != 0) {
                each.lease.confirm(confirmedNanos);
                if (needsLeases && each.lease.isExpired(world.nowNanos())) {
                    each.closeByServer();
                } else {
                    each.lease.reported(world.nowNanos());
                    sessions.add(each.session);
                }
            }
        }
        if (!sessions.isEmpty()) {
            submit(
                    new Input.Touched(
                            0,
                            world.nowNanos(),
                            sessions.stream().mapToLong(Long::longValue).toArray()));
        }
        world.schedule().after(REPORT_NANOS, this::report);
    }

    // Results.

    void handle(List<Output> outputs) {
        if (!isDead) {
            outputs.forEach(this::handle);
        }
    }

    private void handle(Output output) {
        switch (output) {
            case Output.Published published -> published(published);
            case Output.TreeReplaced(Tree next) -> {
                List.copyOf(connections.values()).forEach(MirrorConnection::closeByServer);
                tree = next;
            }
            case Output.ConnectRejected(long id) -> {
                MirrorConnection rejected = connections.remove(id);
                if (rejected != null) {
                    rejected.toClient.send(() -> rejected.client.onExpired(rejected));
                }
            }
            case Output.LocalSessionAttached(long id, Session session) -> attach(id, session);
            case Output.Close(long id, String _) -> {
                MirrorConnection closed = connections.get(id);
                if (closed != null) {
                    closed.closeByServer();
                }
            }
            case Output.Serving(boolean now) -> {
                isServing = now;
                hasServed |= now;
            }
            case Output.LeasesNeeded(boolean needed) -> needsLeases = needed;
            case Output.ReportConfirmed(int _, long reportedNanos) ->
                    confirmedNanos = reportedNanos;
            default -> throw new Violation("unexpected: " + output);
        }
    }

    private void published(Output.Published published) {
        AppliedTxn applied = published.applied();
        Violation.unless(
                applied.zxid() >= tree.zxid(), "the clients go back to %s", applied.zxid());
        tree = applied.tree();
        switch (applied.result()) {
            case TxnResult.Attached(Session session) -> {
                if (session.isClosing()) {
                    closeOthers(session.id(), 0);
                } else {
                    attach(published.connection(), session);
                }
            }
            case TxnResult.SessionClosed(long session) -> closeOthers(session, 0);
            default -> reply(published);
        }
    }

    private void reply(Output.Published published) {
        MirrorConnection to = connections.get(published.connection());
        if (to != null && published.number() != 0) {
            AppliedTxn applied = published.applied();
            Code code = applied.txn() instanceof Txn.Rejected(Code rejection) ? rejection : Code.OK;
            to.toClient.send(() -> to.client.onReply(to, published.number(), applied.zxid(), code));
            if (code == Code.OK) {
                world.meet(MirrorSituation.WRITES_BY_THE_MIRROR);
            }
        }
    }

    private void attach(long id, Session session) {
        closeOthers(session.id(), id);
        MirrorConnection to = connections.get(id);
        if (to == null) {
            return;
        }
        to.lease.confirm(confirmedNanos);
        if (needsLeases && !to.lease.allowsStart(world.nowNanos())) {
            to.closeByServer();
            return;
        }
        to.session = session.id();
        sessionsByConnection.put(id, session.id());
        to.attachZxid = session.attachZxid();
        long zxid = tree.zxid();
        to.toClient.send(() -> to.client.onAttached(to, session.id(), session.password(), zxid));
    }

    private void closeOthers(long session, long id) {
        for (MirrorConnection each : List.copyOf(connections.values())) {
            if (each.session == session && each.id != id) {
                each.closeByServer();
            }
        }
    }
}
