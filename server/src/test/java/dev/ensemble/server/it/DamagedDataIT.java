package dev.ensemble.server.it;

import static dev.ensemble.server.TestClients.connect;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// A member whose log is damaged, or whose disk is an old copy, cannot prove what it has
/// acknowledged. It trusts none of its data: it keeps the files, reports them, and fetches
/// everything from the others.
@Timeout(1800)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class DamagedDataIT {
    /// Offset after the headers of the first segment and of its first batch.
    private static final int IN_FIRST_ENTRY = 140;

    @TempDir Path folder;

    @Test
    void aDamagedLogIsPutAsideAndFetchedAgain() throws Exception {
        byte[] data = "kept".getBytes(StandardCharsets.UTF_8);
        try (var members = new MemberProcesses(folder, 3).startAll()) {
            members.awaitAllSynced();
            int leader = members.awaitLeader();
            int damaged =
                    members.ids().stream().filter(id -> id != leader).findFirst().orElseThrow();
            try (ZooKeeper client = connect(members.clientPort(leader))) {
                for (int i = 0; i < 20; i++) {
                    client.create(
                            "/" + i, data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
                }
            }
            Map<?, ?> before = identity(members, damaged);
            members.kill(damaged);
            Path data0 = members.dataDir(damaged).resolve("data");
            flip(firstSegment(data0.resolve("log.1")));

            members.start(damaged);
            members.awaitAllSynced();
            Map<?, ?> after = identity(members, damaged);
            assertEquals("member", after.get("state"));
            assertNotEquals(before.get("incarnation"), after.get("incarnation"));
            assertTrue(Files.isDirectory(data0.resolve("aside.log.1")), "the bad file is kept");
            String status = members.get(damaged, "/v1/status").body();
            assertTrue(status.contains("the log is corrupt: log.1/"), status);
            String metrics = members.get(damaged, "/commands/monitor").body();
            assertTrue(metrics.contains("\"data_put_aside\" : 1"), metrics);
            String well = members.get(leader, "/commands/monitor").body();
            assertTrue(well.contains("\"data_put_aside\" : 0"), well);

            // The member is in sync and counts as a voter again, so one of the others may stop.
            members.kill(leader);
            try (ZooKeeper client = connect(members.clientPort(damaged))) {
                assertArrayEquals(data, client.getData("/19", false, null));
                client.setData("/19", data, 0);
            }
        }
    }

    /// The volume is restored to its state before the last start. The test fails if a refused
    /// member goes on asking, or if only the numbers of starts are compared.
    @Test
    void aDiskThatWentBackInTimeBeginsAnew() throws Exception {
        byte[] data = "kept".getBytes(StandardCharsets.UTF_8);
        try (var members = new MemberProcesses(folder, 3).startAll()) {
            members.awaitAllSynced();
            int leader = members.awaitLeader();
            int back = members.ids().stream().filter(id -> id != leader).findFirst().orElseThrow();
            Map<?, ?> before = identity(members, back);
            members.kill(back);
            Path copy = folder.resolve("copy");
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

    private static Path firstSegment(Path log) throws Exception {
        try (Stream<Path> files = Files.list(log)) {
            List<Path> segments =
                    files.filter(file -> file.toString().endsWith(".log")).sorted().toList();
            return segments.getFirst();
        }
    }

    private static void flip(Path file) throws Exception {
        try (var content = new RandomAccessFile(file.toFile(), "rw")) {
            content.seek(IN_FIRST_ENTRY);
            int was = content.read();
            content.seek(IN_FIRST_ENTRY);
            content.write(was ^ 1);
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
