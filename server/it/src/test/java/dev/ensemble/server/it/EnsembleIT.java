package dev.ensemble.server.it;

import static dev.ensemble.server.testkit.TestClients.connect;
import static dev.ensemble.server.testkit.TestClients.retried;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.testkit.Processes;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// Three real processes with ZooKeeper clients, while processes are killed.
@Timeout(1800)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class EnsembleIT {
    @TempDir Path directory;

    @Test
    void acknowledgedWritesOutliveAKillOfAllMembers() throws Exception {
        try (var members = new MemberProcesses(directory, 3).startAll();
                ExecutorService threads = Executors.newCachedThreadPool()) {
            members.awaitLeader();
            Set<String> acknowledged = new ConcurrentSkipListSet<>();
            var connected = new CountDownLatch(3);
            var some = new CountDownLatch(500);
            List<Future<?>> writers = new ArrayList<>();
            for (int writer = 0; writer < 3; writer++) {
                String prefix = "/w" + writer + "-";
                String server = "127.0.0.1:" + members.clientPort(writer + 1);
                writers.add(
                        threads.submit(() -> write(server, prefix, connected, acknowledged, some)));
            }
            // Two members may have completed enough writes before the third has started.
            assertTrue(connected.await(300, TimeUnit.SECONDS), "not all writers are connected");
            some.await();
            members.kill(1, 2, 3);
            for (Future<?> writer : writers) {
                writer.get();
            }
            members.startAll();
            members.awaitAllSynced();
            for (int id : members.ids()) {
                try (ZooKeeper client = connect(members.clientPort(id))) {
                    Set<String> found = new ConcurrentSkipListSet<>(client.getChildren("/", false));
                    List<String> lost =
                            acknowledged.stream()
                                    .filter(path -> !found.contains(path.substring(1)))
                                    .toList();
                    assertEquals(List.of(), lost, "on member " + id);
                }
            }
        }
    }

    /// Writes until the connection is lost.
    private static void write(
            String server,
            String prefix,
            CountDownLatch connected,
            Set<String> acknowledged,
            CountDownLatch some) {
        try (ZooKeeper client = connect(server)) {
            connected.countDown();
            for (int i = 0; ; i++) {
                String path = prefix + i;
                client.create(
                        path, new byte[100], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
                acknowledged.add(path);
                some.countDown();
            }
        } catch (KeeperException.ConnectionLossException _) {
            // The kill closed the connection.
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    /// The member rejoins first from the leader's log, which reaches back to the beginning, and
    /// then by a snapshot, since a restarted leader has no log before its checkpoint.
    @Test
    void aMemberThatLostItsDiskRejoinsByItself() throws Exception {
        try (var members = new MemberProcesses(directory, 3).startAll()) {
            members.awaitAllSynced();
            byte[] data = "before".getBytes(StandardCharsets.UTF_8);
            try (ZooKeeper client = connect(members.connectString())) {
                client.create("/kept", data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            }
            loseDisk(members, 0);
            for (int id : members.ids()) {
                assertEquals(0, members.terminate(id));
            }
            members.startAll().awaitAllSynced();
            int lost = loseDisk(members, 1);
            // The member is in sync and counts as a voter again, so one of the others may stop.
            int leader = members.awaitLeader();
            members.kill(leader);
            members.awaitLeader();
            try (ZooKeeper client = connect(members.clientPort(lost))) {
                assertArrayEquals(data, client.getData("/kept", false, null));
                client.create("/new", data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            }
        }
    }

    /// Deletes the data of a follower, and waits until it has copied it again.
    ///
    /// @param snapshots number of snapshots that the leader has sent by then
    /// @return the follower
    private static int loseDisk(MemberProcesses members, int snapshots) throws Exception {
        int leader = members.awaitLeader();
        int lost = members.ids().stream().filter(id -> id != leader).findFirst().orElseThrow();
        Object before = incarnation(members, lost);
        members.kill(lost);
        members.deleteData(lost);
        members.start(lost);
        members.awaitStatus(lost, "follows", status -> "follower".equals(status.get("role")));
        members.awaitAllSynced();
        Object after = incarnation(members, lost);
        assertFalse(after.equals(before), "a lost disk comes back as another: " + after);
        HttpResponse<String> mntr = members.get(members.awaitLeader(), "/commands/mntr");
        assertTrue(mntr.body().contains("\"snap_count\" : " + snapshots), mntr.body());
        return lost;
    }

    private static Object incarnation(MemberProcesses members, int id) throws Exception {
        Map<String, Object> status = members.status(id);
        if (status == null || !(status.get("identity") instanceof Map<?, ?> identity)) {
            throw new AssertionError("no identity in " + status);
        }
        return String.valueOf(identity.get("incarnation"));
    }

    @Test
    void aDrainEndsServiceAndATermEndsTheProcess() throws Exception {
        try (var members = new MemberProcesses(directory, 3).startAll()) {
            members.awaitAllSynced();
            int id = members.awaitLeader();
            assertEquals(200, members.get(id, "/readyz").statusCode());
            assertEquals(200, members.get(id, "/livez").statusCode());
            assertEquals(200, members.get(id, "/startupz").statusCode());
            assertEquals(404, members.get(id, "/nothing").statusCode());
            var post = HttpRequest.newBuilder().POST(HttpRequest.BodyPublishers.noBody());
            assertEquals(405, members.send(id, "/v1/status", post).statusCode());
            assertEquals(405, members.get(id, "/v1/drain").statusCode());
            assertEquals(401, members.send(id, "/v1/drain", post).statusCode());
            HttpResponse<String> mntr = members.get(id, "/commands/monitor");
            assertTrue(mntr.body().contains("\"znode_count\" : 5"), mntr.body());

            try (ZooKeeper client = connect(members.connectString())) {
                client.create("/a", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
                drain(members, id);
                assertEquals(503, members.get(id, "/readyz").statusCode());
                assertEquals(0, members.terminate(id));
                members.awaitLeader();
                assertNotNull(
                        retried(() -> client.exists("/a", false)),
                        "its session lives on elsewhere");
            }
            members.start(id);
            members.awaitAllSynced();
        }
    }

    private static void drain(MemberProcesses members, int id) throws Exception {
        Processes.run(
                0, MemberProcesses.command("drain", "--config", members.configFile(id).toString()));
    }

    @Test
    void aWrongConfigurationIsOneLineAndExitCodeTwo() throws Exception {
        Path file = directory.resolve("wrong.cfg");
        Files.writeString(file, "dataDir=" + directory + "\nclientPort=no\n");
        String said = Processes.run(2, MemberProcesses.command("serve", file.toString()));
        assertEquals(1, said.lines().count(), said);
        assertTrue(said.contains("clientPort=no"), said);
    }
}
