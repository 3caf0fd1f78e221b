package dev.ensemble.server.it.migration;

import static dev.ensemble.server.testkit.TestClients.abandon;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.it.MemberProcesses;
import dev.ensemble.server.it.SteadyWriters;
import dev.ensemble.server.it.ZooKeeperProcesses;
import dev.ensemble.server.testkit.SteadyWriter;
import dev.ensemble.server.testkit.TestClients;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooDefs.Perms;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// Clients of a mirror, while real ZooKeeper servers lead.
@Timeout(600)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class MirrorClientsIT {
    private static final int MIRROR = 1;

    /// Number of writes that a test waits for between two steps, divided among its clients.
    private static final int WRITES = 50;

    private static final int MAX_CUTS = 10;

    @TempDir Path directory;

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static ZooKeeper connect(String servers, BlockingQueue<WatchedEvent> events)
            throws Exception {
        return collecting(events, TestClients.connect(servers));
    }

    private static ZooKeeper resume(
            String servers, ZooKeeper earlier, BlockingQueue<WatchedEvent> events)
            throws Exception {
        return collecting(events, TestClients.resume(servers, earlier));
    }

    /// Returns the client, whose default watcher now adds the events of znodes to the queue.
    private static ZooKeeper collecting(BlockingQueue<WatchedEvent> events, ZooKeeper client) {
        client.register(event -> {
            if (event.getType() != EventType.None) {
                events.add(event);
            }
        });
        return client;
    }

    private static void awaitMirroring(MemberProcesses mirror) throws InterruptedException {
        mirror.await(
                "mirroring",
                () -> {
                    try {
                        return "mirroring"
                                .equals(
                                        JSON.std
                                                .mapFrom(mirror.get(MIRROR, "/v1/mirror").body())
                                                .get("state"));
                    } catch (IOException _) {
                        return false;
                    }
                });
    }

    @Test
    void sessionsMoveBetweenZooKeeperAndItsMirror() throws Exception {
        var events = new LinkedBlockingQueue<WatchedEvent>();
        try (var servers =
                        new ZooKeeperProcesses(Files.createDirectory(directory.resolve("old")), 3);
                var mirror =
                        new MemberProcesses(Files.createDirectory(directory.resolve("new")), 1)) {
            for (int id : servers.ids()) {
                servers.start(id);
            }
            servers.awaitAllSynced();
            ZooKeeper client = connect(servers.connectString(), events);
            client.create("/a", bytes("1"), Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            client.create("/mine", null, Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
            mirror.startMirror(MIRROR, servers.mirrorSources());
            awaitMirroring(mirror);

            ZooKeeper moved = resume(mirror.connectString(), client, events);
            assertEquals(client.getSessionId(), moved.getSessionId());
            abandon(client);
            assertEquals(moved.getSessionId(), moved.exists("/mine", false).getEphemeralOwner());
            try (var direct = connect(servers.connectString(), events);
                    var other = connect(mirror.connectString(), events)) {
                // Each side sees the writes of the other.
                assertArrayEquals(bytes("1"), other.getData("/a", true, null));
                Stat stat = moved.setData("/a", bytes("2"), 0);
                assertEquals(1, stat.getVersion());
                WatchedEvent event = events.poll(300, TimeUnit.SECONDS);
                assertNotNull(event);
                assertEquals(EventType.NodeDataChanged, event.getType());
                direct.sync("/a", (_, _, _) -> {}, null);
                assertEquals(stat, direct.exists("/a", false));
                direct.setData("/a", bytes("3"), 1);
                other.sync("/a", (_, _, _) -> {}, null);
                assertArrayEquals(bytes("3"), other.getData("/a", false, null));

                requests(other);
                rejections(other);

                // Closing a session deletes its ephemerals.
                moved.close();
                other.sync("/", (_, _, _) -> {}, null);
                assertNull(other.exists("/mine", false));
                direct.sync("/", (_, _, _) -> {}, null);
                assertNull(direct.exists("/mine", false));
            }

            // A new leader costs no client its connection.
            ZooKeeper last = connect(mirror.connectString(), events);
            last.create("/mine", null, Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
            servers.kill(servers.awaitLeader());
            last.setData("/a", bytes("4"), -1);
            assertEquals(ZooKeeper.States.CONNECTED, last.getState());

            // And back to a ZooKeeper server.
            ZooKeeper back = resume(servers.connectString(), last, events);
            assertEquals(back.getSessionId(), back.exists("/mine", false).getEphemeralOwner());
            back.close();
            abandon(last);
        }
    }

    /// Makes a request of each kind.
    private static void requests(ZooKeeper client) throws Exception {
        var stat = new Stat();
        assertEquals(
                "/a/s-0000000000",
                client.create(
                        "/a/s-",
                        new byte[0],
                        Ids.OPEN_ACL_UNSAFE,
                        CreateMode.PERSISTENT_SEQUENTIAL,
                        stat));
        assertEquals(stat, client.exists("/a/s-0000000000", false));
        client.create("/box", null, Ids.OPEN_ACL_UNSAFE, CreateMode.CONTAINER);
        client.addAuthInfo("digest", bytes("me:secret"));
        client.setACL("/box", Ids.CREATOR_ALL_ACL, 0);
        assertEquals("digest", client.getACL("/box", null).getFirst().getId().getScheme());
        client.multi(
                List.of(
                        Op.check("/a", -1),
                        Op.create("/a/m", bytes("m"), Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT),
                        Op.setData("/a/m", bytes("n"), 0),
                        Op.delete("/a/m", 1)));
        client.delete("/a/s-0000000000", 0);
        assertEquals(List.of(), client.getChildren("/a", false));
    }

    private static void rejections(ZooKeeper client) {
        assertThrows(
                KeeperException.NodeExistsException.class,
                () -> client.create("/a", null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT));
        assertThrows(KeeperException.BadVersionException.class, () -> client.delete("/a", 77));
        assertThrows(
                KeeperException.InvalidACLException.class,
                () ->
                        client.create(
                                "/b",
                                null,
                                Arrays.asList(new ACL(Perms.ALL, new Id("none", ""))),
                                CreateMode.PERSISTENT));
        var e =
                assertThrows(
                        KeeperException.NoNodeException.class,
                        () ->
                                client.multi(
                                        List.of(
                                                Op.setData("/a", null, -1),
                                                Op.delete("/missing", -1),
                                                Op.delete("/a", -1))));
        assertEquals(3, e.getResults().size());
    }

    private static ProcessBuilder cut(MemberProcesses mirror, String... more) {
        var command =
                new ArrayList<>(
                        List.of("mirror", "cut", "--config", mirror.configFile(MIRROR).toString()));
        command.addAll(List.of(more));
        return new ProcessBuilder(MemberProcesses.command(command.toArray(String[]::new)));
    }

    /// Waits until the cutover asks for a server to be stopped.
    private static void awaitNextStep(BufferedReader output) throws IOException {
        String line = output.readLine();
        assertTrue(line != null && line.startsWith("Stop "), line);
    }

    private static SteadyWriter writer(String servers, String path) throws Exception {
        return SteadyWriters.start(servers, path, SteadyWriter.SHORT_PAUSE_MILLIS);
    }

    private static void awaitWrites(MemberProcesses mirror, List<SteadyWriter> writers)
            throws InterruptedException {
        for (SteadyWriter writer : writers) {
            int enough = writer.count() + WRITES / writers.size();
            mirror.await("writes", () -> writer.count() > enough);
        }
    }

    @Test
    void theCutCostsNoClientItsConnection() throws Exception {
        try (var servers =
                        new ZooKeeperProcesses(Files.createDirectory(directory.resolve("old")), 3);
                var mirror =
                        new MemberProcesses(Files.createDirectory(directory.resolve("new")), 1)) {
            for (int id : servers.ids()) {
                servers.start(id);
            }
            servers.awaitAllSynced();
            mirror.startMirror(MIRROR, servers.mirrorSources());
            awaitMirroring(mirror);
            var disconnected = new AtomicInteger();
            try (var writer = writer(mirror.connectString(), "/written");
                    var recipes = new RecipesInUse(mirror.connectString())) {
                writer.client()
                        .register(event -> {
                            if (event.getState() != KeeperState.SyncConnected) {
                                var _ = disconnected.incrementAndGet();
                            }
                        });
                awaitWrites(mirror, List.of(writer));
                recipes.awaitTurns();
                assertEquals(0, cut(mirror).inheritIO().start().waitFor());
                mirror.awaitLeader();
                servers.kill(1, 2, 3);
                awaitWrites(mirror, List.of(writer));
                recipes.awaitTurns();
                assertNull(writer.check());
                recipes.check(false);
                assertEquals(0, disconnected.get());
            }
        }
    }

    /// Clients of ZooKeeper continue with the mirror once its servers stop, because their connect
    /// strings include it. Then the other members join it.
    @Test
    void takesOverWhenTheServersStop() throws Exception {
        var writers = new ArrayList<SteadyWriter>();
        try (var servers =
                        new ZooKeeperProcesses(Files.createDirectory(directory.resolve("old")), 3);
                var mirror =
                        new MemberProcesses(Files.createDirectory(directory.resolve("new")), 3)) {
            for (int id : servers.ids()) {
                servers.start(id);
            }
            servers.awaitAllSynced();
            mirror.startMirror(MIRROR, servers.mirrorSources());
            awaitMirroring(mirror);
            // Together the four write as often as the only client of the other tests.
            int pauseMillis = 4 * SteadyWriter.SHORT_PAUSE_MILLIS;
            writers.add(SteadyWriters.start(mirror.connectString(), "/mirror", pauseMillis));
            for (int id : servers.ids()) {
                String both = "127.0.0.1:" + servers.clientPort(id) + "," + mirror.connectString();
                writers.add(SteadyWriters.start(both, "/" + id, pauseMillis));
            }
            awaitWrites(mirror, writers);
            mirror.start(2);
            mirror.start(3);
            try (var recipes =
                    new RecipesInUse(servers.connectString() + "," + mirror.connectString())) {
                cutAndStop(servers, servers.ids(), mirror, writers);
                recipes.awaitTurns();
                recipes.check(true);
            }
            awaitWrites(mirror, writers);
            mirror.awaitAllSynced();
            mirror.kill(MIRROR);
            awaitWrites(mirror, writers);
            for (SteadyWriter writer : writers) {
                assertNull(writer.check());
            }
        } finally {
            for (SteadyWriter writer : writers) {
                writer.close();
            }
        }
    }

    /// The mirror runs beside a ZooKeeper server, whose clients know only the ZooKeeper servers.
    @Test
    void takesThePortOfAServerThatStops() throws Exception {
        try (var servers =
                        new ZooKeeperProcesses(Files.createDirectory(directory.resolve("old")), 3);
                var mirror =
                        new MemberProcesses(Files.createDirectory(directory.resolve("new")), 1)) {
            for (int id : servers.ids()) {
                servers.start(id);
            }
            servers.awaitAllSynced();
            Path file = mirror.configFile(MIRROR);
            Files.writeString(
                    file,
                    Files.readString(file)
                            .replace(
                                    "clientPort=" + mirror.clientPort(MIRROR),
                                    "clientPort=" + servers.clientPort(1)));
            mirror.startMirror(MIRROR, servers.mirrorSources());
            awaitMirroring(mirror);
            try (var writer = writer(servers.connectString(), "/written")) {
                awaitWrites(mirror, List.of(writer));
                servers.kill(1);
                mirror.await("port", () -> isReady(mirror));
                awaitWrites(mirror, List.of(writer));
                killWhileTheCutWaits(mirror);
                mirror.startMirror(MIRROR, servers.mirrorSources());
                awaitMirroring(mirror);
                awaitWrites(mirror, List.of(writer));
                cutAndStop(servers, List.of(2, 3), mirror, List.of(writer));
                awaitWrites(mirror, List.of(writer));
                assertNull(writer.check());
            }
        }
    }

    /// Stops the running servers, each when the cutover asks for it, the leader last.
    ///
    /// ZooKeeper's leader steps down within a second without its quorum, and on a busy machine that
    /// may be before the mirror has queried it. Then the servers are restarted and the cutover is
    /// retried, as the manual describes.
    private static void cutAndStop(
            ZooKeeperProcesses servers,
            List<Integer> running,
            MemberProcesses mirror,
            List<SteadyWriter> writers)
            throws Exception {
        for (int attempt = 1; ; attempt++) {
            int leader = servers.awaitLeader();
            List<Integer> followers = running.stream().filter(id -> id != leader).toList();
            Process cut = cut(mirror, "--when-stopped").redirectErrorStream(true).start();
            try (var output = cut.inputReader()) {
                String line = output.readLine();
                assertTrue(line.startsWith("Stop the ZooKeeper servers one by one"), line);
                assertTrue(line.contains(":" + servers.quorumPort(leader) + ","), line);
                for (int id : followers) {
                    awaitNextStep(output);
                    awaitWrites(mirror, writers);
                    servers.kill(id);
                }
                String rest = output.readAllAsString();
                if (cut.waitFor() == 0) {
                    servers.kill(leader);
                    return;
                }
                assertTrue(
                        attempt < MAX_CUTS
                                && rest.contains("stopped before it had sent everything"),
                        rest);
            }
            for (int id : followers) {
                servers.start(id);
            }
            for (int id : running) {
                servers.awaitServing(id);
            }
            awaitMirroring(mirror);
        }
    }

    private static void killWhileTheCutWaits(MemberProcesses mirror) throws Exception {
        Process cut = cut(mirror, "--when-stopped").redirectErrorStream(true).start();
        try (var output = cut.inputReader()) {
            assertNotNull(output.readLine());
            awaitNextStep(output);
            mirror.kill(MIRROR);
            String rest = output.readAllAsString();
            assertEquals(1, cut.waitFor(), rest);
            assertTrue(rest.contains("start it again with the same command"), rest);
        }
    }

    private static boolean isReady(MemberProcesses mirror) throws InterruptedException {
        try {
            return mirror.get(MIRROR, "/readyz").statusCode() == 200;
        } catch (IOException _) {
            return false;
        }
    }
}
