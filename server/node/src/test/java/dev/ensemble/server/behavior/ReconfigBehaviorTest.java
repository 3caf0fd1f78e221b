package dev.ensemble.server.behavior;

import static dev.ensemble.server.testkit.TestClients.LASTING_SESSION_MILLIS;

import static org.apache.zookeeper.CreateMode.PERSISTENT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.node.ServerNode;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.FreePorts;
import dev.ensemble.server.testkit.Reconfigs;

import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.admin.ZooKeeperAdmin;
import org.apache.zookeeper.server.util.ConfigUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Membership changes: members join, leave and move to other ports, and clients follow.
@Timeout(600)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class ReconfigBehaviorTest {
    private static final int MEMBERS = 3;

    @TempDir Path directory;
    private final Map<Integer, ServerNode> running = new HashMap<>();
    private final Deque<AutoCloseable> clients = new ArrayDeque<>();

    /// Member N has the ports 2N - 2 (for members) and 2N - 1 (for clients). The last ones are
    /// spare, for members that move.
    private final int[] ports = FreePorts.take(2 * MEMBERS + 4);

    @AfterEach
    void stop() throws Exception {
        while (!clients.isEmpty()) {
            clients.pop().close();
        }
        running.values().forEach(ServerNode::close);
    }

    private int clientPort(int id) {
        return ports[2 * id - 1];
    }

    /// Returns the configuration line of a member, with its port indexes shifted by `moved`.
    private String line(int id, int moved, String clientHost) {
        return String.format(
                "server.%d=127.0.0.1:%d:%d:participant;%s%d",
                id,
                ports[2 * id - 2 + moved],
                10 * id + moved,
                clientHost,
                ports[2 * id - 1 + moved]);
    }

    private String line(int id) {
        return line(id, 0, "127.0.0.1:");
    }

    /// @param more additional lines of its configuration file
    private void start(int id, String... more) throws Exception {
        Path file = directory.resolve("zoo" + id + ".cfg");
        Files.writeString(
                file,
                "dataDir="
                        + directory.resolve("d" + id)
                        + "\n"
                        + "tickTime=500\n"
                        + "initLimit=20\n"
                        + "syncLimit=10\n"
                        + "maxSessionTimeout=600000\n"
                        + "heartbeatTimeoutMillis=2000\n"
                        + "failoverWarmup=false\n"
                        + "admin.enableServer=false\n"
                        + "reconfigEnabled=true\n"
                        + "skipACL=yes\n"
                        + "standaloneEnabled=false\n"
                        + String.join("\n", more)
                        + "\n");
        running.put(id, ServerNode.start(Config.load(file, OptionalInt.of(id))));
    }

    private void stop(int id) {
        ServerNode node = running.remove(id);
        if (node != null) {
            node.close();
        }
    }

    private ZooKeeperAdmin admin(int port) throws Exception {
        var events = new Events();
        var admin = new ZooKeeperAdmin("127.0.0.1:" + port, LASTING_SESSION_MILLIS, events);
        clients.push(() -> admin.close(5_000));
        events.awaitConnected();
        return admin;
    }

    private static String text(byte[] data) {
        return new String(data, StandardCharsets.UTF_8);
    }

    private static boolean listens(String host, int port) {
        try (var socket = new Socket()) {
            socket.connect(new InetSocketAddress(host, port), 5_000);
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    private static String members(String text) {
        return text.substring(0, text.lastIndexOf('\n'));
    }

    @Test
    @DisplayName(
            "b240, b251, b256, b259: an ensemble grows from one member to three and back, and"
                    + " clients follow")
    void growsAndShrinks() throws Exception {
        start(1, line(1));
        ZooKeeperAdmin admin = admin(clientPort(1));
        start(2, line(1), line(2));
        start(3, line(1), line(3));
        Await.until(
                "an asynchronous change",
                () -> {
                    var answer = new CompletableFuture<String>();
                    admin.reconfigure(
                            line(2) + "," + line(3),
                            null,
                            null,
                            -1,
                            (code, _, _, data, stat) ->
                                    answer.complete(
                                            code == 0
                                                    ? text(data) + stat.getMzxid()
                                                    : "" + Code.get(code)),
                            null);
                    String text = answer.get(300, TimeUnit.SECONDS);
                    if (text.equals(Code.NEWCONFIGNOQUORUM + "")) {
                        return false;
                    }
                    assertEquals(line(1) + "\n" + line(2) + "\n" + line(3), members(text));
                    return true;
                });

        var follower = new Follower("127.0.0.1:" + clientPort(3));
        ZooKeeper zk = follower.client();
        String path = ZooKeeperClients.make(zk, "/a");
        assertEquals(line(1) + "\n" + line(2), members(Reconfigs.change(admin, null, "3")));
        Await.until("the client of who left goes elsewhere", () -> follower.isAt(1, 2));
        assertEquals("/a", path);
        stop(3);
        write(zk, "/a2");

        // The committed configuration wins over a file that differs.
        stop(2);
        start(2, line(1), line(2), line(3));
        ZooKeeperAdmin second = admin(clientPort(2));
        assertEquals(line(1) + "\n" + line(2), members(text(second.getConfig(false, null))));

        assertEquals(line(1), members(Reconfigs.change(admin, null, "2")));
        stop(2);
        Await.until("the client is at the last one", () -> follower.isAt(1));
        write(zk, "/b");
        assertEquals(
                Code.BADARGUMENTS,
                ZooKeeperClients.code(() -> admin.reconfigure((String) null, "1", null, -1, null)));
    }

    /// Retries a write after a connection loss, which can recur while the client moves to another
    /// member.
    private static void write(ZooKeeper zk, String path) throws Exception {
        Await.until(
                "a write of " + path,
                () -> {
                    Code code =
                            ZooKeeperClients.code(
                                    () -> zk.create(path, null, TestAcls.OPEN, PERSISTENT));
                    return code == Code.OK || code == Code.NODEEXISTS;
                });
    }

    /// A client that follows the members in the committed configuration.
    private final class Follower implements Watcher {
        private final CompletableFuture<ZooKeeper> client = new CompletableFuture<>();
        private final Events events = new Events();

        Follower(String servers) throws Exception {
            ZooKeeper made = ZooKeeperClients.connect(servers, LASTING_SESSION_MILLIS, events);
            clients.push(() -> made.close(5_000));
            client.complete(made);
            made.getConfig(this, null);
        }

        ZooKeeper client() throws Exception {
            return client.get();
        }

        @Override
        public void process(WatchedEvent event) {
            if (event.getType() == Event.EventType.NodeDataChanged) {
                client.join().getConfig(this, (_, _, _, data, _) -> follow(text(data)), null);
            }
        }

        private void follow(String config) {
            // The text holds the version, and host and port of each member.
            String servers = ConfigUtils.getClientConfigStr(config).split(" ", -1)[1];
            try {
                client.join().updateServerList(servers);
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        }

        /// Returns whether the client is connected to one of these members.
        boolean isAt(int... ids) throws Exception {
            String shown = client() + "";
            for (int id : ids) {
                if (shown.contains("remoteserver:localhost/127.0.0.1:" + clientPort(id))
                        || shown.matches("(?s).*remoteserver:[^ ]*:" + clientPort(id) + " .*")) {
                    return client().getState() == ZooKeeper.States.CONNECTED;
                }
            }
            return false;
        }
    }

    @Test
    @DisplayName("b242, b243: a running member moves to other ports, and stays if they are in use")
    void otherPorts() throws Exception {
        for (int id = 1; id <= MEMBERS; id++) {
            start(id, line(1), line(2), line(3));
        }
        ZooKeeperAdmin admin = admin(clientPort(1));
        ZooKeeper old = admin(clientPort(3));
        // Without a client host the member listens on every address.
        String moved = Reconfigs.change(admin, line(3, 2, ""), null);
        assertTrue(moved.contains(line(3, 2, "0.0.0.0:") + "\n"), moved);
        // Only Linux has a second loopback address.
        String anyAddress = OS.LINUX.isCurrentOs() ? "127.0.0.2" : "127.0.0.1";
        Await.until("other ports", () -> listens(anyAddress, ports[7]));
        Await.until("other ports", () -> listens("127.0.0.1", ports[6]));
        Await.until("not the old one", () -> !listens("127.0.0.1", ports[5]));
        Await.until("not the old one", () -> !listens("127.0.0.1", ports[4]));
        assertEquals("/a", ZooKeeperClients.make(old, "/a"));
        assertEquals("/b", ZooKeeperClients.make(admin(ports[7]), "/b"));

        // A restarted member listens on the committed port, regardless of its own file.
        stop(3);
        stop(2);
        start(2, line(1), line(2), line(3));
        start(3, line(1), line(2), line(3));
        assertEquals("/c", ZooKeeperClients.make(admin(ports[7]), "/c"));
        assertTrue(listens("127.0.0.1", ports[6]));
        assertFalse(listens("127.0.0.1", ports[5]));

        try (var taken = new ServerSocket(ports[9], 1, InetAddress.getLoopbackAddress())) {
            Reconfigs.change(admin, line(3, 4, "127.0.0.1:"), null);
            Await.until("the free one of the two", () -> listens("127.0.0.1", ports[8]));
            assertEquals("/d", ZooKeeperClients.make(admin(ports[7]), "/d"));
            assertEquals(ports[9], taken.getLocalPort());
        }
        Reconfigs.change(admin, line(3, 0, "127.0.0.1:"), null);
        Await.until("the first port again", () -> listens("127.0.0.1", clientPort(3)));
        assertEquals("/e", ZooKeeperClients.make(admin(clientPort(3)), "/e"));
    }
}
