package dev.ensemble.server.it;

import static dev.ensemble.server.testkit.TestClients.connect;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Members start on damaged logs, or on an old copy of a disk. No acknowledged write is lost while
/// one good copy of it exists (safety rule 22).
@Timeout(1800)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class DamagedDataIT {
    private static final int ZNODES = 30;

    @TempDir Path directory;

    @Test
    void ensembleWithAGapInEveryLogRepairsItself() throws Exception {
        try (var members = startThree()) {
            write(members);
            members.awaitAllSynced();
            for (int id : members.ids()) {
                members.await("the last write", () -> offsetOf(members, id, ZNODES - 1) >= 0);
            }
            for (int id : members.ids()) {
                members.kill(id);
            }
            for (int id : members.ids()) {
                corrupt(members, id, id * ZNODES / 4);
            }
            members.startAll().awaitAllSynced();
            for (int id : members.ids()) {
                assertEquals(ZNODES, countZnodes(members, id));
                assertFalse(Files.exists(members.dataDir(id).resolve("data/suspect.log.1")));
                String status = members.get(id, "/v1/status").body();
                assertTrue(status.contains("has invalid data at byte"), status);
                String metrics = members.get(id, "/commands/monitor").body();
                assertTrue(metrics.contains("\"data_put_aside\" : 1"), metrics);
                assertTrue(metrics.contains("\"log_damaged\" : 0"), metrics);
            }
        }
    }

    @Test
    void damagedAndOutdatedMembersWaitForTheGoodCopy() throws Exception {
        try (var members = startThree()) {
            int good = members.awaitLeader();
            List<Integer> others = members.ids().stream().filter(id -> id != good).toList();
            int damaged = others.getFirst();
            int outdated = others.getLast();
            members.kill(outdated);
            write(members);
            members.kill(good);
            members.kill(damaged);
            corrupt(members, damaged, ZNODES - 1);

            members.start(damaged);
            members.start(outdated);
            members.await(
                    "the reason",
                    () ->
                            String.valueOf(members.status(outdated))
                                    .contains("Start the members [" + good + "]"));
            assertTrue(Files.exists(members.dataDir(damaged).resolve("data/suspect.log.1")));

            members.start(good);
            members.awaitAllSynced();
            assertEquals(ZNODES, countZnodes(members, damaged));
            assertEquals(ZNODES, countZnodes(members, outdated));
        }
    }

    private MemberProcesses startThree() throws Exception {
        var members = new MemberProcesses(directory, 3).startAll();
        members.awaitAllSynced();
        return members;
    }

    private static String path(int number) {
        return "/n%02d-end".formatted(number);
    }

    private static void write(MemberProcesses members) throws Exception {
        try (ZooKeeper client = connect(members.clientPort(members.awaitLeader()))) {
            for (int i = 0; i < ZNODES; i++) {
                client.create(path(i), null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            }
        }
    }

    private static int countZnodes(MemberProcesses members, int id) throws Exception {
        try (ZooKeeper client = connect(members.clientPort(id))) {
            return client.getChildren("/", false).size() - 1;
        }
    }

    /// The volume is restored to its state before the last start. The test fails if a rejected
    /// member keeps retrying, or if only the start counters are compared.
    @Test
    void aDiskThatWentBackInTimeBeginsAnew() throws Exception {
        byte[] data = "kept".getBytes(StandardCharsets.UTF_8);
        try (var members = new MemberProcesses(directory, 3).startAll()) {
            members.awaitAllSynced();
            int leader = members.awaitLeader();
            int back = members.ids().stream().filter(id -> id != leader).findFirst().orElseThrow();
            Map<?, ?> before = identity(members, back);
            members.kill(back);
            Path copy = directory.resolve("copy");
            copy(members.dataDir(back), copy);
            members.start(back);
            members.awaitAllSynced();
            try (ZooKeeper client = connect(members.clientPort(back))) {
                client.create("/acked", data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            }
            members.kill(back);
            members.deleteData(back);
            copy(copy, members.dataDir(back));

            members.start(back);
            members.exitCode(back);
            members.start(back);
            members.awaitAllSynced();
            Map<?, ?> after = identity(members, back);
            assertEquals("member", after.get("state"));
            assertNotEquals(before.get("incarnation"), after.get("incarnation"));
            String status = members.get(back, "/v1/status").body();
            assertTrue(status.contains("the disk was rolled back: this is start 2"), status);
            Path aside = members.dataDir(back).resolve("data/aside.log.1");
            assertTrue(Files.isDirectory(aside), "the old log is kept");
            try (ZooKeeper client = connect(members.clientPort(back))) {
                assertArrayEquals(data, client.getData("/acked", false, null));
            }
        }
    }

    private static void copy(Path from, Path to) throws Exception {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Path there = to.resolve(from.relativize(file));
                if (Files.isDirectory(file)) {
                    Files.createDirectories(there);
                } else {
                    Files.copy(file, there);
                }
            }
        }
    }

    private static Path segment(MemberProcesses members, int id) throws IOException {
        try (Stream<Path> files = Files.list(members.dataDir(id).resolve("data/log.1"))) {
            return files.filter(file -> file.toString().endsWith(".log")).findAny().orElseThrow();
        }
    }

    /// Returns the offset of a znode's path in the log; -1 if it is not there.
    private static int offsetOf(MemberProcesses members, int id, int znode) {
        try {
            return Files.readString(segment(members, id), StandardCharsets.ISO_8859_1)
                    .indexOf(path(znode));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Also removes the checkpoint, which on a slow machine might cover the entry by now.
    private void corrupt(MemberProcesses members, int id, int znode) throws IOException {
        Files.move(
                members.dataDir(id).resolve("data/state.1"), directory.resolve("checkpoint" + id));
        try (var content = new RandomAccessFile(segment(members, id).toFile(), "rw")) {
            content.seek(offsetOf(members, id, znode));
            content.write('!');
        }
    }

    private static Map<?, ?> identity(MemberProcesses members, int id) throws Exception {
        Map<String, Object> status = members.status(id);
        if (status == null || !(status.get("identity") instanceof Map<?, ?> identity)) {
            throw new AssertionError("no identity in " + status);
        }
        return identity;
    }
}
