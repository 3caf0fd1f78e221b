package dev.ensemble.server.it.migration;

import static dev.ensemble.server.testkit.TestClients.abandon;
import static dev.ensemble.server.testkit.TestClients.connect;
import static dev.ensemble.server.testkit.TestClients.resume;
import static dev.ensemble.server.testkit.TestClients.retried;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.it.MemberProcesses;
import dev.ensemble.server.it.ZooKeeperProcesses;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.testkit.Pause;
import dev.ensemble.server.testkit.SteadyWriter;
import dev.ensemble.server.testkit.TestEffort;
import dev.ensemble.server.tool.CommandRun;
import dev.ensemble.server.zookeeper.files.ZooKeeperDataWriter;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// A mirror of a real ZooKeeper ensemble stays equal to it under load while servers and mirror are
/// killed, and then replaces it.
@Timeout(1800)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class MirrorIT {
    private static final int MIRROR = 1;

    /// Short, since the test waits for sessions that the load has lost to expire.
    private static final int LOAD_SESSION_MILLIS = 30_000;

    /// Number of znodes under which the load writes.
    private static final int PARENTS = 20;

    @TempDir Path directory;

    /// Writes until it is told to stop, whatever happens to the servers.
    private static final class Load implements AutoCloseable {
        private final AtomicBoolean stopped = new AtomicBoolean();
        private final Thread thread;
        private final AtomicInteger writes = new AtomicInteger();

        Load(String servers, long seed) {
            thread = Thread.ofPlatform().name("load").start(() -> run(servers, new Random(seed)));
        }

        private void run(String servers, Random random) {
            while (!stopped.get()) {
                try (var client = connect(servers, LOAD_SESSION_MILLIS)) {
                    while (!stopped.get()) {
                        write(client, random);
                        var _ = writes.incrementAndGet();
                        Pause.millis(SteadyWriter.SHORT_PAUSE_MILLIS);
                    }
                } catch (KeeperException e) {
                    // The next client continues.
                } catch (Exception e) {
                    throw new AssertionError(e);
                }
            }
        }

        private static void write(ZooKeeper client, Random random) throws Exception {
            String path = "/load-" + random.nextInt(PARENTS);
            byte[] data = new byte[random.nextInt(100)];
            var open = ZooDefs.Ids.OPEN_ACL_UNSAFE;
            try {
                switch (random.nextInt(7)) {
                    case 0, 1 -> client.create(path, data, open, CreateMode.PERSISTENT);
                    case 2 -> client.create(path + "/e", data, open, CreateMode.EPHEMERAL);
                    case 3 ->
                            client.create(
                                    path + "/s", data, open, CreateMode.PERSISTENT_SEQUENTIAL);
                    case 4 -> client.setData(path, data, -1);
                    case 5 -> client.delete(path, -1);
                    default ->
                            client.multi(
                                    List.of(
                                            Op.setData(path, data, -1),
                                            Op.create(
                                                    path + "/m", data, open, CreateMode.PERSISTENT),
                                            Op.delete(path + "/m", -1)));
                }
            } catch (KeeperException.NoNodeException
                    | KeeperException.NodeExistsException
                    | KeeperException.NotEmptyException _) {
                // A rejected write is a transaction too.
            }
        }

        @Override
        public void close() throws Exception {
            stopped.set(true);
            thread.join();
        }
    }

    /// Returns whether no session of the load is left: one whose client lost its server expires
    /// late.
    private static boolean hasNoEphemerals(ZooKeeper client) throws InterruptedException {
        try {
            for (int i = 0; i < PARENTS; i++) {
                String path = "/load-" + i + "/e";
                if (retried(() -> client.exists(path, false)) != null) {
                    return false;
                }
            }
            return true;
        } catch (KeeperException e) {
            throw new AssertionError(e);
        }
    }

    private static Map<String, Object> mirrorStatus(MemberProcesses mirror)
            throws InterruptedException {
        try {
            return JSON.std.mapFrom(mirror.get(MIRROR, "/v1/mirror").body());
        } catch (IOException _) {
            return Map.of();
        }
    }

    /// Waits until the mirror has compared its tree with ZooKeeper's, at a write that is made now.
    /// Right after a snapshot there is no digest to compare with yet.
    private static void awaitEqual(ZooKeeperProcesses servers, MemberProcesses mirror)
            throws Exception {
        Object digest;
        do {
            awaitWrite(servers, mirror);
            digest = mirrorStatus(mirror).get("digest");
        } while ("unknown".equals(digest));
        assertEquals("equal", digest);
    }

    /// Waits until the mirror has a write that is made now.
    private static void awaitWrite(ZooKeeperProcesses servers, MemberProcesses mirror)
            throws Exception {
        long expected;
        try (var client = connect(servers.connectString())) {
            expected = retried(() -> client.setData("/last", new byte[0], -1)).getMzxid();
        }
        mirror.await(
                "mirror with " + Long.toHexString(expected),
                () -> {
                    Map<String, Object> status = mirrorStatus(mirror);
                    return "mirroring".equals(status.get("state"))
                            && Long.decode("" + status.get("zxid")) >= expected;
                });
    }

    private static CommandRun run(MemberProcesses mirror, String... command) {
        List<String> all = new ArrayList<>(List.of(command));
        all.addAll(List.of("--config", mirror.configFile(MIRROR).toString()));
        return CommandRun.of(all.toArray(String[]::new));
    }

    @Test
    void isEqualUnderLoadAndTakesThePlace() throws Exception {
        try (var servers =
                        new ZooKeeperProcesses(Files.createDirectory(directory.resolve("old")), 3);
                var mirror =
                        new MemberProcesses(Files.createDirectory(directory.resolve("new")), 1)) {
            for (int id : servers.ids()) {
                servers.start(id);
            }
            servers.awaitAllSynced();
            String[] sources = servers.mirrorSources();
            ZooKeeper client = connect(servers.connectString());
            client.create("/last", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            client.create("/mine", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);

            mirror.startMirror(MIRROR, sources);
            for (int round = 0; round < TestEffort.times(1); round++) {
                try (var load = new Load(servers.connectString(), round)) {
                    mirror.await("first write of the load", () -> load.writes.get() > 0);
                    awaitEqual(servers, mirror);
                    int leader = servers.awaitLeader();
                    servers.kill(leader);
                    servers.awaitLeader();
                    mirror.kill(MIRROR);
                    servers.start(leader);
                    mirror.startMirror(MIRROR, sources);
                    int before = load.writes.get();
                    mirror.await("write after the kills", () -> load.writes.get() > before);
                    awaitEqual(servers, mirror);
                }
                awaitEqual(servers, mirror);
            }

            // A warm copy: backups can be taken from it.
            Path backup = directory.resolve("backup");
            CommandRun copied = run(mirror, "backup", backup.toString());
            assertEquals(0, copied.code(), copied::output);
            assertTrue(Files.size(backup) > 0);

            mirror.await("end of the load's lost sessions", () -> hasNoEphemerals(client));

            // ZooKeeper still has a client.
            CommandRun rejected = run(mirror, "mirror", "cut");
            assertEquals(1, rejected.code(), rejected::output);
            assertTrue(rejected.output().contains("still has clients"), rejected::output);
            CommandRun status = run(mirror, "mirror", "status");
            assertEquals(0, status.code(), status::output);

            SortedMap<String, String> expected = ZooKeeperDataWriter.dump(client);
            abandon(client);
            mirror.await("cut", () -> run(mirror, "mirror", "cut").code() == 0);
            mirror.awaitLeader();
            ZooKeeper resumed = resume(mirror.connectString(), client);
            assertEquals(client.getSessionId(), resumed.getSessionId());
            assertEquals(
                    String.join("\n", expected.values()),
                    String.join("\n", ZooKeeperDataWriter.dump(resumed).values()));
            resumed.setData("/last", "here".getBytes(StandardCharsets.UTF_8), -1);

            // The mirror is an ordinary member now, also after a restart with the command of the
            // mirror.
            mirror.kill(MIRROR);
            mirror.startMirror(MIRROR, sources);
            mirror.awaitLeader();
            assertArrayEquals(
                    "here".getBytes(StandardCharsets.UTF_8),
                    retried(() -> resumed.getData("/last", false, null)));
            assertNotNull(resumed.exists("/mine", false));
            resumed.close();
            try (var other = connect(mirror.connectString())) {
                assertFalse(other.getChildren("/", false).contains("mine"));
            }

            // It was only a rehearsal: ZooKeeper keeps running, and its writes must not be ignored.
            mirror.await(
                    "warning about ZooKeeper",
                    () -> {
                        try {
                            return mirror.get(MIRROR, "/v1/status")
                                    .body()
                                    .contains("still has a leader");
                        } catch (IOException _) {
                            return false;
                        }
                    });
            try (var late = connect(servers.connectString())) {
                late.setData("/last", new byte[0], -1);
            }
            mirror.kill(MIRROR);
            mirror.startMirror(MIRROR, sources);
            assertEquals(ExitCode.DATA_DIR_INACCESSIBLE.number(), mirror.exitCode(MIRROR));
        }
    }
}
