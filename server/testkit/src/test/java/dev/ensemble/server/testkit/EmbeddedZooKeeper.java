package dev.ensemble.server.testkit;

import org.apache.zookeeper.server.ServerCnxn;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;

/// A standalone ZooKeeper server in this JVM, on a free port of the loopback address.
public final class EmbeddedZooKeeper implements AutoCloseable {
    private final ZooKeeperServer server;
    private final ServerCnxnFactory connections;

    private EmbeddedZooKeeper(ZooKeeperServer server, ServerCnxnFactory connections) {
        this.server = server;
        this.connections = connections;
    }

    /// @param dir an empty directory for its data
    public static EmbeddedZooKeeper start(Path dir) throws IOException, InterruptedException {
        return start(dir, 500);
    }

    public static EmbeddedZooKeeper start(Path dir, int tickMillis)
            throws IOException, InterruptedException {
        System.setProperty("zookeeper.4lw.commands.whitelist", "*");
        var server = new ZooKeeperServer(dir.toFile(), dir.toFile(), tickMillis);
        var connections =
                ServerCnxnFactory.createFactory(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 1000);
        connections.startup(server);
        return new EmbeddedZooKeeper(server, connections);
    }

    public String connectString() {
        return "127.0.0.1:" + connections.getLocalPort();
    }

    public int port() {
        return connections.getLocalPort();
    }

    /// Returns the server itself, for internals that clients cannot see.
    public ZooKeeperServer server() {
        return server;
    }

    /// Closes all connections. The sessions stay.
    public void dropConnections() {
        connections.closeAll(ServerCnxn.DisconnectReason.CLOSE_ALL_CONNECTIONS_FORCED);
    }

    public void endSession(long session) {
        server.closeSession(session);
    }

    @Override
    public void close() {
        connections.shutdown();
    }
}
