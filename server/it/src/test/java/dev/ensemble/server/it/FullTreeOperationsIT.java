package dev.ensemble.server.it;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.testkit.Processes;
import dev.ensemble.server.testkit.TestClients;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Whatever members accept can be restarted, copied, backed up, restored, exported and undone in
/// the same heap (safety rule 17).
@Timeout(1800)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class FullTreeOperationsIT {
    private static final String HEAP = "-Xmx96m";
    private static final String SMALLER_HEAP = "-Xmx48m";
    private static final String MAIN = "dev.ensemble.server.tool.Main";

    @TempDir Path directory;

    @Test
    void everyOperationWorksAtTheLimit() throws Exception {
        Path backup = directory.resolve("full.ensemble");
        int znodes;
        try (var members = new MemberProcesses(directory.resolve("original"), 3, List.of(HEAP))) {
            for (int id : members.ids()) {
                members.configure(id, "admin.tokenMayWrite=true\n");
            }
            members.startAll().awaitAllSynced();
            try (ZooKeeper client = TestClients.connect(members.connectString())) {
                fill(client);
                znodes = client.getAllChildrenNumber("/");
                undoDeletes(members, client);
                assertEquals(znodes, client.getAllChildrenNumber("/"));
                client.create("/lock", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
            }
            int follower = members.awaitLeader() % 3 + 1;
            run(0, HEAP, "backup", backup, "--config", members.configFile(follower));

            members.kill(follower);
            members.deleteData(follower);
            members.start(follower);
            members.awaitAllSynced();
            members.ids().forEach(id -> assertTrue(members.process(id).isAlive(), "member " + id));

            // One member stores a checkpoint, and the others replay their logs.
            assertEquals(0, members.terminate(follower));
            members.kill(follower % 3 + 1, (follower + 1) % 3 + 1);
            members.startAll().awaitAllSynced();
            assertEquals(znodes, count(members));
        }
        try (var members = new MemberProcesses(directory.resolve("restored"), 1, List.of(HEAP))) {
            members.configure(1, "");
            List<Object> restore =
                    List.of("restore", backup, "--config", members.configFile(1), "--myid", 1);
            find("not enough memory", run(1, SMALLER_HEAP, restore.toArray()));
            assertFalse(Files.exists(members.dataDir(1).resolve("data")));
            find("WARNING: the znodes need", run(0, HEAP, restore.toArray()));
            members.startAll().awaitAllSynced();
            assertEquals(znodes, count(members));
        }
        exportAndImport(backup);
    }

    /// Has every shape for which a walk or a sort could need memory in proportion to the tree.
    private static void fill(ZooKeeper client) throws Exception {
        for (String path : List.of("/large", "/parents", "/flat", "/undone")) {
            client.multi(List.of(create(path, 0)));
        }
        write(client, 2000, i -> create("/undone/" + i, 1000));
        for (int i = 0; i < 50; i++) {
            client.multi(List.of(create("/large/" + i, 100_000)));
        }
        write(client, 200_000, i -> create("/parents/" + i / 2 + (i % 2 == 0 ? "" : "/child"), 0));
        try {
            write(client, 2_000_000, i -> create("/flat/" + i, 20));
            throw new AssertionError("no write was rejected");
        } catch (KeeperException.QuotaExceededException _) {
            // The tree is full.
        }
    }

    private static void undoDeletes(MemberProcesses members, ZooKeeper client) throws Exception {
        String before = "0x" + Long.toHexString(client.exists("/flat", false).getPzxid());
        write(client, 2000, i -> Op.delete("/undone/" + i, -1));
        Path config = members.configFile(members.awaitLeader());
        String plan = run(0, HEAP, "undo", "/undone", "--to", before, "--config", config);
        run(
                0,
                HEAP,
                "undo",
                "/undone",
                "--approve",
                find("--approve (\\S+)", plan),
                "--config",
                config);
    }

    /// An import needs room to grow, so it rejects the full tree, and names a heap that works.
    private void exportAndImport(Path backup) throws Exception {
        Path exported = directory.resolve("zookeeper");
        run(0, HEAP, "export", "zookeeper", exported, "--backup", backup);
        try (var members = new MemberProcesses(directory.resolve("imported"), 1, List.of())) {
            members.configure(1, "");
            List<Object> command =
                    List.of(
                            "import",
                            "zookeeper",
                            exported,
                            "--config",
                            members.configFile(1),
                            "--myid",
                            1);
            Object[] dryRun = Stream.concat(command.stream(), Stream.of("--dry-run")).toArray();
            String advice = find("(-Xmx[0-9]+m)", run(1, SMALLER_HEAP, dryRun));
            find("not enough memory", run(1, HEAP, command.toArray()));
            run(0, advice, command.toArray());
        }
    }

    private static Op create(String path, int bytes) {
        return Op.create(path, new byte[bytes], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    }

    private static void write(ZooKeeper client, int count, IntFunction<Op> op) throws Exception {
        for (int first = 0; first < count; first += 500) {
            client.multi(IntStream.range(first, first + 500).mapToObj(op).toList());
        }
    }

    private static int count(MemberProcesses members) throws Exception {
        try (ZooKeeper client = TestClients.connect(members.connectString())) {
            return TestClients.retried(() -> client.getAllChildrenNumber("/"));
        }
    }

    private static String find(String pattern, String text) {
        Matcher found = Pattern.compile(pattern).matcher(text);
        assertTrue(found.find(), text);
        return found.group(found.groupCount());
    }

    /// Runs a command in a JVM of its own, and returns its output.
    private static String run(int expectedCode, String heap, Object... arguments) throws Exception {
        String[] words = Stream.of(arguments).map(String::valueOf).toArray(String[]::new);
        return Processes.run(expectedCode, ServerJvm.command(List.of(heap), MAIN, words));
    }
}
