package dev.ensemble.server.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.testkit.EmbeddedZooKeeper;
import dev.ensemble.server.testkit.FreePorts;
import dev.ensemble.server.testkit.Repository;
import dev.ensemble.server.testkit.TestClients;
import dev.ensemble.server.zookeeper.files.ZooKeeperDataDir;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/// Mistakes with `ensemble import zookeeper` that would lose acknowledged writes.
final class ImportSlipsTest {
    private static final Path RECORDED =
            Repository.file("server/storage/src/test/resources/zookeeper");

    @TempDir Path directory;

    /// Copies the recorded files of a real server, with its logs in a directory of their own.
    private void copy(String version, Path data, Path logs) throws IOException {
        Files.createDirectories(data.resolve("version-2"));
        Files.createDirectories(logs.resolve("version-2"));
        try (Stream<Path> files = Files.list(RECORDED.resolve(version).resolve("data/version-2"))) {
            for (Path file : files.toList()) {
                String name = "" + file.getFileName();
                Files.copy(
                        file,
                        (name.startsWith("log.") ? logs : data).resolve("version-2").resolve(name));
            }
        }
    }

    private Path config(Path data, Path logs, int clientPort) throws IOException {
        return Files.writeString(
                directory.resolve("zoo.cfg"),
                "dataDir=%s\ndataLogDir=%s\nclientPort=%d\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n"
                        .formatted(data, logs, clientPort));
    }

    private Path config() throws IOException {
        return config(directory.resolve("member"), directory.resolve("member"), FreePorts.take());
    }

    private static CommandRun run(Path config, Object... arguments) {
        return CommandRun.of(
                Stream.concat(
                                Stream.of("import", "zookeeper", "--config", config),
                                Stream.of(arguments))
                        .map(String::valueOf)
                        .toArray(String[]::new));
    }

    private static void assertFails(CommandRun run, String expected) {
        assertNotEquals(0, run.code(), run::output);
        assertTrue(run.output().contains(expected), run::output);
    }

    @Test
    void rejectsADirectoryWithoutLogs() throws IOException {
        copy("3.8.4", directory.resolve("data"), directory.resolve("logs"));

        assertFails(run(config(), directory.resolve("data")), "DATADIR:DATALOGDIR");
        assertFalse(Files.exists(directory.resolve("member")));
    }

    @Test
    void takesTheLogDirectoryFromTheConfiguration() throws IOException {
        Path data = directory.resolve("data");
        Path logs = directory.resolve("logs");
        copy("3.8.4", data, logs);
        Path config = config(data, logs, FreePorts.take());

        CommandRun run = run(config, data);

        assertEquals(0, run.code(), run::output);
        assertTrue(
                run.output()
                        .contains(
                                "imported "
                                        + Zxid.text(ZooKeeperDataDir.open(data, logs).lastZxid())),
                run::output);
        assertFails(
                run(config, data),
                "move "
                        + data.resolve("data")
                        + " and "
                        + logs.resolve("data")
                        + " away: this loses");
    }

    @Test
    void rejectsOneServerTwiceAndServersOfTwoEnsembles() throws IOException {
        Path one = RECORDED.resolve("3.8.4/data");

        assertFails(run(config(), one, one.resolve("version-2")), "the same server");
        assertFails(run(config(), one, RECORDED.resolve("3.7.2/data")), "different ensembles");
    }

    @Test
    @SuppressWarnings("try") // ZooKeeper's close may be interrupted.
    void noticesAZooKeeperThatRunsDuringTheImport() throws Exception {
        Path data = Files.createDirectory(directory.resolve("data"));
        try (var server = EmbeddedZooKeeper.start(data, 2000)) {
            TestClients.connect(server.connectString()).close();
            Path config = config(data, data, Endpoint.parse(server.connectString()).port());
            assertFails(run(config, data), "ZooKeeper is running");
            assertEquals(0, run(config, data, "--dry-run").code());
        }
    }
}
