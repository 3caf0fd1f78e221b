package dev.ensemble.server.bench.load;

import dev.ensemble.server.bench.cluster.EnsembleCluster;
import dev.ensemble.server.bench.cluster.LocalCluster;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.shell.client.Client;
import dev.ensemble.server.shell.client.ConnectString;
import dev.ensemble.server.testkit.RawConnection;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// Times single requests of clients that are next to their servers: one at the leader, and one at
/// each of two followers. Each method returns milliseconds.
public final class LatencyProbe implements AutoCloseable {
    private static final String PATH = "/latency";
    private static final String LOCK = PATH + "/lock";
    private static final byte[] DATA = new byte[100];
    private static final int EPHEMERAL = 1;

    private final List<Client> clients = new ArrayList<>();
    private final Semaphore watchEvents = new Semaphore(0);
    private final boolean hasLinearizableReads;
    private final int followerPort;
    private final Client atLeader;
    private final Client atFollower;
    private final Client atOtherFollower;
    private final Client linearizable;

    private interface Step {
        void run() throws IOException;
    }

    public LatencyProbe(LocalCluster servers) throws IOException {
        int leader = servers.awaitLeader();
        List<Integer> followers = servers.ids().stream().filter(id -> id != leader).toList();
        hasLinearizableReads = servers instanceof EnsembleCluster;
        followerPort = servers.clientPort(followers.getFirst());
        atLeader = connect(servers.address(leader));
        atFollower = connect(servers.address(followers.getFirst()));
        atOtherFollower = connect(servers.address(followers.getLast()));
        linearizable = connect(servers.address(followers.getFirst()));
        if (hasLinearizableReads) {
            LoadGenerator.check(
                    linearizable.authenticate(
                            "reads", "linearizable".getBytes(StandardCharsets.US_ASCII)));
        }
        var _ = atFollower.call(LoadGenerator.createRequest(PATH, DATA)); // It may already exist.
    }

    private Client connect(String address) throws IOException {
        var listener =
                new Client.Listener() {
                    @Override
                    public void fired(int type, String path, long zxid) {
                        watchEvents.release();
                    }

                    @Override
                    public void changed(Client.State state) {}
                };
        Client client =
                Client.start(
                        ConnectString.parse(address),
                        LoadGenerator.SESSION_TIMEOUT_MILLIS,
                        listener);
        clients.add(client);
        client.awaitConnected(LoadGenerator.SESSION_TIMEOUT_MILLIS);
        return client;
    }

    public double writeAtLeader() throws IOException {
        return millis(() -> call(atLeader, new Request.SetData(PATH, DATA, -1)));
    }

    public double writeAtFollower() throws IOException {
        return millis(() -> call(atFollower, new Request.SetData(PATH, DATA, -1)));
    }

    public double newSessionAtFollower() throws IOException {
        try (var connection =
                new RawConnection(followerPort, LoadGenerator.SESSION_TIMEOUT_MILLIS)) {
            double millis =
                    millis(() ->
                            RawSessions.open(connection, LoadGenerator.SESSION_TIMEOUT_MILLIS));
            RawSessions.call(connection, new Request.CloseSession());
            return millis;
        }
    }

    public double syncAtFollower() throws IOException {
        return millis(() -> call(atFollower, new Request.Sync(PATH)));
    }

    /// ZooKeeper has no linearizable reads. Its clients send a `sync` in front of the read.
    public double linearizableReadAtFollower() throws IOException {
        return millis(() -> {
            if (!hasLinearizableReads) {
                var _ = linearizable.send(new Request.Sync(PATH));
            }
            call(linearizable, new Request.GetData(PATH, false));
        });
    }

    /// Follows ZooKeeper's lock recipe: the owner deletes its ephemeral, and the next client, which
    /// watches it, lists the contenders again.
    public double lockBetweenFollowers() throws IOException {
        call(
                atFollower,
                new Request.Create(Request.CreateOp.CREATE, LOCK, DATA, Acl.OPEN, EPHEMERAL, 0));
        call(atOtherFollower, new Request.Sync(LOCK));
        call(atOtherFollower, new Request.GetData(LOCK, true));
        long began = System.nanoTime();
        var released = atFollower.send(new Request.Delete(LOCK, -1));
        awaitWatchEvent();
        call(atOtherFollower, new Request.GetChildren(PATH, false, false));
        double millis = (System.nanoTime() - began) / 1e6;
        LoadGenerator.check(atFollower.await(released));
        return millis;
    }

    private void awaitWatchEvent() throws IOException {
        try {
            if (!watchEvents.tryAcquire(1, TimeUnit.MINUTES)) {
                throw new IOException("timed out waiting for a watch event");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    private static void call(Client client, Request request) throws IOException {
        LoadGenerator.check(client.call(request));
    }

    private static double millis(Step step) throws IOException {
        long began = System.nanoTime();
        step.run();
        return (System.nanoTime() - began) / 1e6;
    }

    @Override
    public void close() {
        clients.forEach(Client::close);
    }
}
