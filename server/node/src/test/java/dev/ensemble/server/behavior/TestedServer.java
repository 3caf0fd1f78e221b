package dev.ensemble.server.behavior;

import dev.ensemble.server.client.RawClient;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.node.ServerNode;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.EmbeddedZooKeeper;

import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicInteger;

/// The single server that the behavior tests run against, in this process.
///
/// With `-Densemble.original=true` that server is ZooKeeper. The same tests must pass there, which
/// shows that their expectations are right.
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class TestedServer implements AutoCloseable {
    private static final AtomicInteger COUNT = new AtomicInteger();

    /// Configuration that all tests need. ZooKeeper takes it as system properties.
    private static final List<String> LINES =
            List.of(
                    "extendedTypesEnabled=true",
                    "enforceQuota=true",
                    "znode.container.checkIntervalMs=100",
                    "DigestAuthenticationProvider.superDigest=super:" + TestAcls.SUPER_DIGEST);

    private final Path directory;
    private final List<String> lines;
    private final Deque<ZooKeeper> clients = new ArrayDeque<>();
    private final Deque<RawClient> raws = new ArrayDeque<>();
    private @Nullable ServerNode ours;
    private @Nullable EmbeddedZooKeeper original;

    private TestedServer(Path directory, List<String> lines) {
        this.directory = directory;
        this.lines = lines;
    }

    static boolean isOriginal() {
        return Boolean.getBoolean("ensemble.original");
    }

    /// @param lines additional lines of the configuration
    static TestedServer start(Path directory, String... lines) throws Exception {
        var all = new ArrayList<>(LINES);
        all.addAll(List.of(lines));
        var subject = new TestedServer(directory, all);
        subject.start();
        return subject;
    }

    private void start() throws Exception {
        if (isOriginal()) {
            for (String line : lines) {
                int equals = line.indexOf('=');
                System.setProperty(
                        "zookeeper." + line.substring(0, equals), line.substring(equals + 1));
            }
            original = EmbeddedZooKeeper.start(directory);
            return;
        }
        Path file = directory.resolve("zoo.cfg");
        Files.writeString(
                file,
                "dataDir="
                        + directory.resolve("d")
                        + "\n"
                        + "clientPort=0\n"
                        + "clientPortAddress=127.0.0.1\n"
                        + "tickTime=500\n"
                        + "maxClientCnxns=1000\n"
                        + "admin.enableServer=false\n"
                        + "4lw.commands.whitelist=*\n"
                        + String.join("\n", lines)
                        + "\n");
        ours = ServerNode.start(Config.load(file, OptionalInt.empty()));
        Await.until("it serves", this::isServing);
    }

    private boolean isServing() throws IOException {
        try (RawClient raw = new RawClient(address())) {
            raw.send(TestAcls.bytes("isro"));
            return raw.rest().equals("rw");
        }
    }

    /// Restarts the server with the same data on another port.
    void restart() throws Exception {
        closeClients();
        stop();
        start();
    }

    InetSocketAddress address() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), port());
    }

    private int port() {
        if (ours != null) {
            return ours.ports().client();
        }
        if (original == null) {
            throw new IllegalStateException("not started");
        }
        String text = original.connectString();
        return Integer.parseInt(text.substring(text.indexOf(':') + 1));
    }

    String connectString() {
        return "127.0.0.1:" + port();
    }

    /// Returns a connected client, which is closed with the server at the latest.
    ZooKeeper client() throws Exception {
        return client(new Events());
    }

    ZooKeeper client(Events events) throws Exception {
        return client(events, 10_000);
    }

    ZooKeeper client(Events events, int timeoutMillis) throws Exception {
        ZooKeeper client = ZooKeeperClients.connect(connectString(), timeoutMillis, events);
        clients.push(client);
        return client;
    }

    /// Returns a connection without a session, which is closed with the server at the latest.
    RawClient raw() throws IOException {
        var raw = new RawClient(address());
        raws.push(raw);
        return raw;
    }

    /// Returns a connection with a session.
    RawClient connected() throws IOException {
        RawClient raw = raw();
        var _ = raw.connect();
        return raw;
    }

    /// Returns the path of a new znode that no other test uses.
    static String fresh(ZooKeeper client) throws Exception {
        return ZooKeeperClients.make(client, "/t" + COUNT.incrementAndGet());
    }

    static String freshPath() {
        return "/t" + COUNT.incrementAndGet();
    }

    void closeClients() throws Exception {
        while (!raws.isEmpty()) {
            raws.pop().close();
        }
        while (!clients.isEmpty()) {
            clients.pop().close(5_000);
        }
    }

    private void stop() {
        if (ours != null) {
            ours.close();
            ours = null;
        }
        if (original != null) {
            original.close();
            original = null;
        }
    }

    @Override
    public void close() throws Exception {
        closeClients();
        stop();
    }
}
