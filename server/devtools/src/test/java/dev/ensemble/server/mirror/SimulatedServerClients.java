package dev.ensemble.server.mirror;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.zookeeper.quorum.LeaderPackets;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.LongStream;

/// The clients that are connected to one server of a [SimulatedZooKeeper].
final class SimulatedServerClients implements SimulatedClient.Port {
    private final SimulatedServer server;
    private final SimulatedWorld world;
    private final List<ServerConnection> connections = new ArrayList<>();
    private long lastSession;

    /// When a mirror last checked whether there are any clients.
    private long askedNanos;

    private final class ServerConnection implements SimulatedClient.Connection {
        private final SimulatedClient client;
        private final SimulatedLine toClient = world.line(() -> false);
        private final SimulatedLine toServer = world.line(server::isPaused);
        private long acceptedNanos;
        private final Set<Integer> unanswered = new HashSet<>();
        private long session;

        private ServerConnection(SimulatedClient client) {
            this.client = client;
        }

        @Override
        public void write(long number, Request.Create request) {
            toServer.send(() -> {
                unanswered.add((int) number);
                forward(
                        new LeaderPackets.Forwarded(
                                session,
                                (int) number,
                                LeaderPackets.CREATE,
                                Objects.requireNonNull(request.path()),
                                Objects.requireNonNull(request.data()),
                                request.flags(),
                                0));
            });
        }

        @Override
        public void close() {
            toClient.close();
            toServer.send(() -> connections.remove(this));
        }

        private void closeByServer() {
            connections.remove(this);
            toServer.close();
            toClient.send(() -> client.onClosed(this));
        }

        @Override
        public boolean answersPings() {
            return server.isActive();
        }

        @Override
        public boolean isServed() {
            return server.isServing();
        }

        /// Once a mirror has seen that there are no clients, none may connect.
        @Override
        public boolean mustBeKept() {
            return acceptedNanos <= askedNanos || !server.ensemble().isWithoutClients();
        }
    }

    SimulatedServerClients(SimulatedServer server, SimulatedWorld world) {
        this.server = server;
        this.world = world;
    }

    @Override
    public SimulatedClient.Connection connect(
            SimulatedClient client, long session, byte[] password, long seen, int timeout) {
        var connection = new ServerConnection(client);
        connection.toServer.send(() -> connect(connection, session, seen, timeout));
        return connection;
    }

    private void connect(ServerConnection connection, long session, long seen, int timeout) {
        if (!server.isServing() || seen > server.lastProcessed()) {
            connection.closeByServer();
            return;
        }
        // The last requests on an earlier connection of this session may never arrive.
        connections.stream()
                .filter(each -> session != 0 && each.session == session)
                .toList()
                .forEach(ServerConnection::closeByServer);
        connection.acceptedNanos = world.nowNanos();
        connections.add(connection);
        if (session == 0) {
            connection.session = ((long) server.id() << 56) | ++lastSession;
            forward(
                    new LeaderPackets.Forwarded(
                            connection.session,
                            0,
                            LeaderPackets.CREATE_SESSION,
                            "",
                            new byte[0],
                            0,
                            timeout));
        } else {
            server.askLeader(
                    leader -> leader.revalidate(server, session),
                    exists -> {
                        if (!connections.contains(connection)) {
                            return;
                        }
                        if (exists) {
                            attach(connection, session, timeout);
                        } else {
                            connections.remove(connection);
                            connection.toClient.send(() -> connection.client.onExpired(connection));
                        }
                    });
        }
    }

    private void attach(ServerConnection connection, long session, int timeout) {
        connection.session = session;
        byte[] password = LeaderPackets.session(session, timeout, 0).password();
        long zxid = server.applied().zxid();
        connection.toClient.send(
                () -> connection.client.onAttached(connection, session, password, zxid));
    }

    private void forward(LeaderPackets.Forwarded request) {
        server.askLeader(
                leader -> {
                    leader.request(server, request);
                    return true;
                },
                _ -> {});
    }

    /// The server has applied a transaction.
    void answer(SimulatedEntry entry) {
        long session = entry.applied().header().session();
        ServerConnection connection = of(session);
        if (connection == null) {
            return;
        }
        switch (entry.applied().txn()) {
            case Txn.CreateSession(int timeout, var _) -> attach(connection, session, timeout);
            case Txn.CloseSession _ -> connection.closeByServer();
            case Txn.Rejected(Code code) -> reply(connection, entry, code);
            default -> {
                world.meet(MirrorSituation.WRITES_BY_ZOOKEEPER);
                reply(connection, entry, Code.OK);
            }
        }
    }

    private @Nullable ServerConnection of(long session) {
        return connections.stream()
                .filter(each -> each.session == session)
                .reduce((_, later) -> later)
                .orElse(null);
    }

    /// Replies to a request of this connection. An earlier connection of the same session may have
    /// sent it.
    private static void reply(ServerConnection to, SimulatedEntry entry, Code code) {
        if (to.unanswered.remove(entry.cxid())) {
            to.toClient.send(() -> to.client.onReply(to, entry.cxid(), entry.zxid(), code));
        }
    }

    void closeAll() {
        List.copyOf(connections).forEach(ServerConnection::closeByServer);
    }

    LongStream sessions() {
        return connections.stream().mapToLong(each -> each.session).filter(each -> each != 0);
    }

    int count() {
        return connections.size();
    }

    /// A cutover has checked for clients.
    void asked() {
        askedNanos = world.nowNanos();
    }
}
