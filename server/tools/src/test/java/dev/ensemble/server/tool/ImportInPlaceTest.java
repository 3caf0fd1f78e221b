package dev.ensemble.server.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.container.ImageConfig;
import dev.ensemble.server.container.Variables;
import dev.ensemble.server.node.ServerNode;
import dev.ensemble.server.node.ZooKeeperDataGuard;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.testkit.EmbeddedZooKeeper;
import dev.ensemble.server.testkit.FreePorts;
import dev.ensemble.server.testkit.TestClients;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.server.ZKDatabase;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.Stream;

/// After an import into ZooKeeper's own directories, ZooKeeper starts neither on its old data nor
/// empty, until a rollback (safety rule 22).
@Timeout(600)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class ImportInPlaceTest {
    @TempDir Path directory;
    private Path data = Path.of("");
    private Path file = Path.of("");

    @BeforeEach
    void runZooKeeper() throws Exception {
        data = Files.createDirectory(directory.resolve("zookeeper"));
        try (var server = EmbeddedZooKeeper.start(data, 2000)) {
            create(server.port(), "/before");
        }
        configure("");
    }

    private void configure(String more) throws IOException {
        file =
                Files.writeString(
                        directory.resolve("zoo.cfg"),
                        "dataDir=%s\nclientPort=%d\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n%s"
                                .formatted(data, FreePorts.take(), more));
    }

    private Config config() throws Exception {
        return Config.load(file, OptionalInt.empty());
    }

    private static void create(int port, String path) throws Exception {
        try (ZooKeeper client = TestClients.connect(port)) {
            client.create(path, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        }
    }

    private static void run(Object... arguments) {
        CommandRun run =
                CommandRun.of(Stream.of(arguments).map(String::valueOf).toArray(String[]::new));
        assertEquals(0, run.code(), run::output);
    }

    private void importAndWrite() throws Exception {
        run("import", "zookeeper", data, "--config", file);
        assertBlocked();
        try (ServerNode member = ServerNode.start(config())) {
            create(member.ports().client(), "/after");
        }
    }

    /// Loads the data as every ZooKeeper server does at its start.
    private ZKDatabase load(Path logs) throws IOException {
        var database = new ZKDatabase(new FileTxnSnapLog(logs.toFile(), data.toFile()));
        try {
            database.loadDataBase();
            return database;
        } finally {
            database.close();
        }
    }

    private void assertBlocked() {
        assertThrows(IOException.class, () -> load(data));
        assertThrows(IOException.class, () -> load(directory.resolve("empty-log-volume")));
    }

    private String rejection() {
        return ""
                + assertThrows(StartFailure.class, () -> ServerNode.start(config()).close())
                        .getMessage();
    }

    @Test
    void zooKeeperStartsAgainOnlyWithAllWrites() throws Exception {
        importAndWrite();

        run("migrate", file, "--back");

        assertNotNull(load(data).getNode("/before"));
        assertNotNull(load(data).getNode("/after"));
    }

    @Test
    void theOldFilesStayUsable() throws Exception {
        importAndWrite();
        Files.move(data.resolve("data"), directory.resolve("discarded"));
        assertTrue(rejection().contains("loses every write since the migration"));
        assertEquals(1, CommandRun.of("migrate", file.toString(), "--back").code());
        assertBlocked();

        Files.delete(data.resolve("migration"));
        run("migrate", file, "--back");

        assertNotNull(load(data).getNode("/before"));
        assertNull(load(data).getNode("/after"));
    }

    @Test
    void aMemberBlocksZooKeeperAgainAtItsStart() throws Exception {
        importAndWrite();
        Files.move(data.resolve("version-2"), directory.resolve("discarded"));

        ServerNode.start(config()).close();

        assertBlocked();
    }

    @Test
    void anImportIntoOtherDirectoriesLetsZooKeeperStartAgain() throws Exception {
        Path trial = directory.resolve("trial.cfg");
        Files.writeString(
                trial, Files.readString(file).replace(data.toString(), directory + "/trial"));

        run("import", "zookeeper", data, "--config", trial);
        ServerNode.start(Config.load(trial, OptionalInt.empty())).close();

        assertNotNull(load(data).getNode("/before"));
    }

    @Test
    void anImportThatCannotBlockZooKeeperWarns() throws Exception {
        // Permissions do not restrict root, but nobody can create a directory in place of a link.
        Path logs = Files.createDirectory(directory.resolve("logs"));
        Files.createSymbolicLink(logs.resolve("version-2"), directory.resolve("unmounted"));
        configure("dataLogDir=" + logs);

        CommandRun run = CommandRun.of("import", "zookeeper", "" + data, "--config", "" + file);

        assertEquals(0, run.code(), run::output);
        assertTrue(run.output().contains("ZooKeeper is not blocked"), run::output);
        ServerNode.start(config()).close();
    }

    @Test
    void theImageNeverRepeatsAFinishedImport() throws Exception {
        var image =
                new ImageConfig(
                        new Variables(
                                Map.of("ZOO_DATA_DIR", "" + data, "ZOO_CONF_DIR", "" + directory)),
                        directory);
        assertEquals(0, ContainerStart.importIfNeeded(image, config(), true));
        assertBlocked();
        Files.move(data.resolve("data"), directory.resolve("lost"));

        assertEquals(0, ContainerStart.importIfNeeded(image, config(), true));

        assertTrue(rejection().contains("loses every write since the migration"));
    }

    /// Earlier releases did not block ZooKeeper.
    @Test
    void neitherOfTwoHistoriesIsChosenWithoutTheUser() throws Exception {
        importAndWrite();
        ZooKeeperDataGuard.blocker(config()).unblock();
        try (var server = EmbeddedZooKeeper.start(data, 2000)) {
            create(server.port(), "/diverged");
        }

        String rejection = rejection();
        CommandRun back = CommandRun.of("migrate", file.toString(), "--back");

        assertTrue(rejection.contains("loses ZooKeeper's writes after"), rejection);
        assertTrue(rejection.contains("loses every write that Ensemble has accepted"), rejection);
        assertTrue(back.code() == 1 && back.output().contains(rejection), back::output);
        assertNotNull(load(data).getNode("/diverged"));
    }

    @Test
    void aHostThatOnlyJoinsBlocksZooKeeperAndFormsNoEnsemble() throws Exception {
        Files.writeString(data.resolve("myid"), "1");
        int[] ports = FreePorts.take(4);
        configure(
                "initLimit=5\nsyncLimit=2\nserver.1=127.0.0.1:%d:%d\nserver.2=127.0.0.1:%d:%d\n"
                        .formatted(ports[0], ports[1], ports[2], ports[3]));
        assertTrue(rejection().contains("--join"));

        run("import", "zookeeper", "--join", "--config", file);

        assertBlocked();
        assertEquals(Config.Bootstrap.BOOTSTRAPPED, config().membership().bootstrap());
        ServerNode.start(config()).close();
    }
}
