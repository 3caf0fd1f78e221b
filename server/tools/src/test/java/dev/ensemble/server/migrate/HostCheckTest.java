package dev.ensemble.server.migrate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.node.MigrationState;
import dev.ensemble.server.node.ServerNode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.testkit.FreePorts;
import dev.ensemble.server.tool.CommandRun;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;

/// What `ensemble migrate` takes from ZooKeeper's process, and what it rejects.
final class HostCheckTest {
    @TempDir Path directory;

    private Path config() throws IOException {
        return Files.writeString(
                directory.resolve("zoo.cfg"),
                "dataDir="
                        + directory
                        + "\nclientPort="
                        + FreePorts.take()
                        + "\nmaxClientCnxns=7\n");
    }

    @Test
    void laterStartsHaveZooKeepersFlagsUnlessTheFileSetsThem() throws Exception {
        Path file = config();
        Map<String, String> flags =
                ZooKeeperProcess.settings(
                        ZooKeeperProcess.words(
                                "-Xmx1g -Dzookeeper.log.dir='/a b' -Dzookeeper.skipACL=\"yes\""
                                    + " -Djute.maxbuffer=4000000 -Dzookeeper.maxClientCnxns=9"));

        new HostCheck(Config.load(file, OptionalInt.empty()), flags).saveFlags();

        Config later = Config.load(file, OptionalInt.empty());
        assertEquals(
                Set.of("zookeeper.skipACL", "jute.maxbuffer", "zookeeper.maxClientCnxns"),
                flags.keySet());
        assertTrue(later.auth().skipAcl());
        assertEquals(4_000_000, later.clients().port().maxFrameBytes());
        assertEquals(7, later.clients().port().maxPerAddress());
    }

    @Test
    void changesNothingWithoutARunningZooKeeper() throws IOException {
        CommandRun run = CommandRun.of("migrate", config().toString(), "--check");

        assertEquals(1, run.code());
        assertTrue(run.output().contains("no ZooKeeper server runs"), run::output);
        try (Stream<Path> files = Files.list(directory)) {
            assertEquals(1, files.count());
        }
    }

    /// The migration would delete them with the data of its mirror.
    @Test
    void rejectsForeignFilesInItsDataDirectory() throws IOException {
        Files.createDirectories(directory.resolve("data/log.1"));

        CommandRun run = CommandRun.of("migrate", config().toString(), "--check");

        assertEquals(3, run.code());
        assertTrue(run.output().contains("contains log.1"), run::output);
    }

    @Test
    void goingBackKeepsTheCopyIfZooKeepersFilesAreGone() throws Exception {
        Config config = Config.load(config(), OptionalInt.empty());
        new MigrationState(MigrationState.Phase.STOPPING, 5).write(config);
        Files.createDirectories(directory.resolve("data/state.1"));

        Rollback.run(config, null, null);

        assertTrue(Files.exists(directory.resolve("data.before-return/state.1")));
    }

    /// A host that reported only its snapshots could let an older log win.
    @Test
    void rejectsFilesThatHaveLostTheirLogSinceTheVerification() throws Exception {
        Path snapshots = Files.createDirectory(directory.resolve("version-2"));
        Files.createFile(snapshots.resolve("snapshot.100000009"));
        var host = new Host(Config.load(config(), OptionalInt.empty()), System.out);
        host.enter(MigrationState.Phase.STOPPED, 0x100000005L);

        IOException failure = assertThrows(IOException.class, host::zooKeeperFiles);

        assertTrue(("" + failure.getMessage()).contains("missing or shorter"), failure::getMessage);
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"NONE", "MEMBER", "IMPORTED"})
    void noMemberStartsDuringAMigration(MigrationState.Phase phase) throws Exception {
        Config config =
                Config.load(
                        config(),
                        OptionalInt.empty(),
                        Map.of("zookeeper.admin.enableServer", "false"));
        new MigrationState(phase, 0).write(config);

        StartFailure failure = assertThrows(StartFailure.class, () -> ServerNode.start(config));

        assertTrue(("" + failure.getMessage()).contains("ensemble migrate"), failure::getMessage);
    }
}
