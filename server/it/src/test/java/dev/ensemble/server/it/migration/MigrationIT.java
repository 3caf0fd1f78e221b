package dev.ensemble.server.it.migration;

import static dev.ensemble.server.testkit.TestClients.LASTING_SESSION_MILLIS;
import static dev.ensemble.server.testkit.TestClients.abandon;
import static dev.ensemble.server.testkit.TestClients.connect;
import static dev.ensemble.server.testkit.TestClients.resume;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import dev.ensemble.server.it.MemberProcesses;
import dev.ensemble.server.testkit.EmbeddedZooKeeper;
import dev.ensemble.server.tool.CommandRun;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// A client keeps its session while its data moves from a ZooKeeper server to this server and back
/// to ZooKeeper.
@Timeout(1800)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class MigrationIT {
    /// ZooKeeper limits a session to 20 ticks, and the session has to outlive the start of members.
    private static final int TICK_MILLIS = LASTING_SESSION_MILLIS / 20;

    @TempDir Path directory;

    /// The session id and password that a client keeps when it loses its server.
    private record SavedSession(long session, byte[] password) {}

    /// Reconnects to a session, as a client that has lost its server does, and leaves the session
    /// open.
    private static SavedSession visit(String server, SavedSession saved, String sequential)
            throws Exception {
        ZooKeeper client =
                saved.session() == 0
                        ? connect(server)
                        : resume(server, saved.session(), saved.password());
        if (saved.session() == 0) {
            create(client, "/mine", CreateMode.EPHEMERAL);
        }
        Stat mine = client.exists("/mine", false);
        assertNotNull(mine);
        assertEquals(client.getSessionId(), mine.getEphemeralOwner());
        assertEquals(sequential, create(client, "/s-", CreateMode.PERSISTENT_SEQUENTIAL));
        var next = new SavedSession(client.getSessionId(), client.getSessionPasswd());
        abandon(client);
        return next;
    }

    private static String create(ZooKeeper client, String path, CreateMode mode) throws Exception {
        return client.create(path, new byte[] {1}, ZooDefs.Ids.OPEN_ACL_UNSAFE, mode);
    }

    private static void run(String... arguments) {
        CommandRun run = CommandRun.of(arguments);
        assertEquals(0, run.code(), run::output);
    }

    @Test
    void aSessionOutlivesMigrationBothWays() throws Exception {
        Path old = Files.createDirectory(directory.resolve("old"));
        SavedSession saved = new SavedSession(0, new byte[0]);
        try (var server = EmbeddedZooKeeper.start(old, TICK_MILLIS)) {
            saved = visit(server.connectString(), saved, "/s-0000000001");
        }
        Path back = directory.resolve("back");
        try (var members =
                new MemberProcesses(
                        Files.createDirectory(directory.resolve("ours")), 1, 1, List.of())) {
            String config = members.configFile(1).toString();
            run("import", "zookeeper", old.toString(), "--config", config, "--myid", "1");
            members.start(1);
            members.awaitLeader();
            saved = visit("127.0.0.1:" + members.clientPort(1), saved, "/s-0000000002");
            run("export", "zookeeper", back.toString(), "--config", config);
        }
        try (var server = EmbeddedZooKeeper.start(back, TICK_MILLIS)) {
            var _ = visit(server.connectString(), saved, "/s-0000000003");
        }
    }

    /// Two of three members are created from the same files. They form a quorum, and the third one
    /// copies the data and gets its vote back by itself.
    @Test
    void allMembersBeginTogether() throws Exception {
        Path old = Files.createDirectory(directory.resolve("old"));
        SavedSession saved;
        try (var server = EmbeddedZooKeeper.start(old, TICK_MILLIS)) {
            saved =
                    visit(
                            server.connectString(),
                            new SavedSession(0, new byte[0]),
                            "/s-0000000001");
        }
        try (var members = new MemberProcesses(directory, 3)) {
            for (int id = 1; id <= 2; id++) {
                run(
                        "import",
                        "zookeeper",
                        old.toString(),
                        "--config",
                        members.configFile(id).toString(),
                        "--myid",
                        "" + id,
                        "--all-members");
            }
            members.startAll();
            members.awaitAllSynced();
            var _ = visit("127.0.0.1:" + members.clientPort(3), saved, "/s-0000000002");
        }
    }
}
