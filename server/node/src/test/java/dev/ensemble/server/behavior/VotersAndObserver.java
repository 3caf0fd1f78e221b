package dev.ensemble.server.behavior;

import dev.ensemble.server.client.RawClient;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.node.ServerNode;
import dev.ensemble.server.testkit.FreePorts;

import org.apache.zookeeper.ZooKeeper;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;

/// Three voters and an observer in this process, for behaviors that need several members.
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class VotersAndObserver implements AutoCloseable {
    static final int OBSERVER = 4;

    private final Path directory;
    private final String lines;
    private final int[] ports = FreePorts.take(2 * OBSERVER);
    private final Map<Integer, ServerNode> running = new HashMap<>();
    private final Deque<AutoCloseable> clients = new ArrayDeque<>();

    private VotersAndObserver(Path directory, String lines) {
        this.directory = directory;
        this.lines = lines;
    }

    /// @param lines additional configuration lines of every member, in which `{id}` is its myid
    static VotersAndObserver start(Path directory, String... lines) throws Exception {
        var trio = new VotersAndObserver(directory, String.join("\n", lines));
        try {
            for (int id = 1; id <= OBSERVER; id++) {
                trio.start(id);
            }
            for (int id = 1; id <= OBSERVER; id++) {
                trio.awaitServing(id);
            }
            return trio;
        } catch (Exception | Error e) {
            trio.close();
            throw e;
        }
    }

    void start(int id) throws Exception {
        var text = new StringBuilder();
        text.append("dataDir=").append(directory.resolve("d" + id)).append('\n');
        text.append("tickTime=500\ninitLimit=20\nsyncLimit=10\nheartbeatTimeoutMillis=2000\n");
        text.append("failoverWarmup=false\n");
        text.append("clientPort=").append(clientPort(id)).append('\n');
        text.append("clientPortAddress=127.0.0.1\n");
        text.append("admin.enableServer=").append(lines.contains("admin.")).append('\n');
        text.append("4lw.commands.whitelist=*\n");
        for (int other = 1; other <= OBSERVER; other++) {
            text.append(
                    String.format(
                            "server.%d=127.0.0.1:%d:1:%s%n",
                            other,
                            ports[OBSERVER + other - 1],
                            other == OBSERVER ? "observer" : "participant"));
        }
        Path file = directory.resolve("zoo" + id + ".cfg");
        Files.writeString(file, text + lines.replace("{id}", "" + id) + "\n");
        running.put(id, ServerNode.start(Config.load(file, OptionalInt.of(id))));
    }

    private void awaitServing(int id) throws Exception {
        ZooKeeperClients.connect(connectString(id), 10_000, new Events()).close(5_000);
    }

    void stop(int id) {
        ServerNode node = running.remove(id);
        if (node != null) {
            node.close();
        }
    }

    private int clientPort(int id) {
        return ports[id - 1];
    }

    int adminPort(int id) {
        return Objects.requireNonNull(running.get(id)).ports().admin();
    }

    InetSocketAddress address(int id) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), clientPort(id));
    }

    String connectString(int id) {
        return "127.0.0.1:" + clientPort(id);
    }

    /// Returns a connected client of that member, which is closed with the ensemble at the latest.
    ZooKeeper client(int id) throws Exception {
        return client(id, new Events(), false);
    }

    ZooKeeper client(int id, Events events, boolean readOnly) throws Exception {
        ZooKeeper client = ZooKeeperClients.connect(connectString(id), 10_000, events, readOnly);
        clients.push(() -> client.close(5_000));
        return client;
    }

    RawClient raw(int id) throws IOException {
        var raw = new RawClient(address(id));
        clients.push(raw);
        return raw;
    }

    /// Returns a member's reply to a four-letter word.
    String ask(int id, String word) throws IOException {
        try (var raw = new RawClient(address(id))) {
            raw.send(TestAcls.bytes(word));
            return raw.rest();
        }
    }

    /// Returns the myid of the leader; 0 if there is none.
    int leader() throws IOException {
        for (int id = 1; id < OBSERVER; id++) {
            if (running.containsKey(id) && ask(id, "srvr").contains("Mode: leader")) {
                return id;
            }
        }
        return 0;
    }

    @Override
    public void close() throws Exception {
        while (!clients.isEmpty()) {
            clients.pop().close();
        }
        for (int id = 1; id <= OBSERVER; id++) {
            stop(id);
        }
    }
}
