package dev.ensemble.server.it;

import static dev.ensemble.server.testkit.TestClients.connect;
import static dev.ensemble.server.testkit.TestClients.retried;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.tool.CommandRun;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/// Starts copies of the disks of a running ensemble, as a restore drill does.
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
@Timeout(1800)
final class CopiedDisksIT {
    @TempDir Path directory;

    @Test
    void copiesLeaveTheOriginalAloneAndBecomeANewEnsemble() throws Exception {
        try (var originals = new MemberProcesses(directory.resolve("original"), 3).startAll();
                var copies = new MemberProcesses(directory.resolve("copy"), 3)) {
            originals.awaitAllSynced();
            try (ZooKeeper client = connect(originals.clientPort(3))) {
                create(client, "/lock", CreateMode.EPHEMERAL);
                for (int id : originals.ids()) {
                    long zxid = create(client, "/before" + id, CreateMode.PERSISTENT);
                    snapshot(originals, copies, id, zxid);
                }
                Object incarnation = identity(originals, 1).get("incarnation");

                // This copy dials the originals, since only its own address differs.
                Files.writeString(
                        copies.configFile(1),
                        Files.readString(copies.configFile(1))
                                .replace(copies.memberLine(2), originals.memberLine(2))
                                .replace(copies.memberLine(3), originals.memberLine(3)));
                copies.start(1);
                awaitLog(copies, 1, "this data directory is a copy");
                originals.kill(1);
                originals.start(1);
                originals.awaitAllSynced();
                assertEquals(incarnation, identity(originals, 1).get("incarnation"));
                copies.kill(1);

                // These list only each other, and start while an original is down.
                copies.configure(1, "");
                originals.kill(1);
                copies.start(1);
                copies.start(2);
                copies.await("a quorum of copies", () -> copies.isReady(1) && copies.isReady(2));
                originals.start(1);
                originals.awaitAllSynced();
                assertEquals(incarnation, identity(originals, 1).get("incarnation"));
                assertFalse(originals.logs().contains("rolled back"), originals::logs);
                copies.kill(1, 2);

                long lastZxid = create(client, "/after", CreateMode.PERSISTENT);
                assertCloneStarts(copies, lastZxid);
                assertNotNull(retried(() -> client.exists("/lock", false)));
                assertNotEquals(incarnation, identity(copies, 1).get("incarnation"));
            }
        }
    }

    private static void assertCloneStarts(MemberProcesses copies, long lastZxid) throws Exception {
        assertEquals(2, clone(copies, 3).code(), "there is no ensembleId");
        for (int id : copies.ids()) {
            copies.configure(id, "ensembleId=drill\n");
            CommandRun run = clone(copies, id);
            assertEquals(0, run.code(), run::output);
        }
        copies.startAll().awaitAllSynced();
        assertEquals(3, clone(copies, 3).code(), "the directory is in use");
        copies.kill(3);
        assertTrue(clone(copies, 3).output().startsWith("nothing to do"));
        try (ZooKeeper client = connect(copies.clientPort(1))) {
            assertTrue(create(client, "/new", CreateMode.PERSISTENT) > lastZxid);
            assertNotNull(client.exists("/before3", false));
            assertNull(client.exists("/after", false));
            assertNull(client.exists("/lock", false));
        }
    }

    private static CommandRun clone(MemberProcesses members, int id) {
        String file = members.configFile(id).toString();
        return CommandRun.of("clone", "--config", file, "--myid", "" + id, "--seed", "3");
    }

    private static long create(ZooKeeper client, String path, CreateMode mode) throws Exception {
        retried(() -> client.exists("/", false));
        client.create(path, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, mode);
        return Objects.requireNonNull(client.exists(path, false)).getCzxid();
    }

    /// Copies the files of a frozen member, once its disk has that zxid.
    private static void snapshot(MemberProcesses from, MemberProcesses to, int id, long zxid)
            throws Exception {
        from.await(
                "the write on disk",
                () -> Long.decode(String.valueOf(zxids(from, id).get("synced"))) >= zxid);
        from.signal(id, "STOP");
        try (Stream<Path> files = Files.walk(from.dataDir(id))) {
            List<Path> all = files.skip(1).toList();
            for (Path file : all) {
                if (!file.getFileName().toString().startsWith("reserve.")) {
                    Files.copy(file, to.dataDir(id).resolve(from.dataDir(id).relativize(file)));
                }
            }
        } finally {
            from.signal(id, "CONT");
        }
    }

    private static void awaitLog(MemberProcesses members, int id, String text)
            throws InterruptedException {
        members.await(
                text,
                () -> {
                    try {
                        return Files.readString(members.logFile(id)).contains(text);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                });
    }

    private static Map<?, ?> identity(MemberProcesses members, int id) throws InterruptedException {
        return part(members, id, "identity");
    }

    private static Map<?, ?> zxids(MemberProcesses members, int id) throws InterruptedException {
        return part(members, id, "zxid");
    }

    private static Map<?, ?> part(MemberProcesses members, int id, String key)
            throws InterruptedException {
        return (Map<?, ?>)
                Objects.requireNonNull(Objects.requireNonNull(members.status(id)).get(key));
    }
}
