package dev.ensemble.server.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.backup.BucketDirectory;
import dev.ensemble.server.backup.s3.Bucket;
import dev.ensemble.server.backup.s3.S3Server;
import dev.ensemble.server.testkit.Repository;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.files.ZooKeeperDataDir;
import dev.ensemble.server.zookeeper.files.ZooKeeperImport;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// The directories of ZooKeeper servers are read from a bucket as from a disk, and every problem is
/// reported.
@Timeout(600)
final class ZooKeeperInBucketTest {
    private static final Path SERVER =
            Repository.file("server/storage/src/test/resources/zookeeper/3.9.5/data");

    @TempDir private Path directory = Path.of("");

    @SuppressWarnings("NullAway.Init") // Set before each test.
    private S3Server store;

    @SuppressWarnings("NullAway.Init")
    private Bucket bucket;

    private Path credentials = Path.of("");

    @BeforeEach
    void copyServer() throws Exception {
        store = new S3Server();
        credentials = S3Server.credentials(Files.createDirectory(directory.resolve("credentials")));
        bucket =
                Bucket.of(
                        S3Server.BUCKET,
                        new Bucket.Access(store.endpoint(), "us-east-1", true, credentials));
        try (Stream<Path> files = Files.list(SERVER.resolve("version-2"))) {
            for (Path each : files.toList()) {
                bucket.upload(each, "old/zk-1/version-2/" + each.getFileName());
            }
        }
        bucket.upload(Files.writeString(directory.resolve("myid"), "1"), "old/zk-1/myid");
    }

    @AfterEach
    void stop() throws Exception {
        bucket.close();
        store.stop();
    }

    private static Tree tree(ZooKeeperDataDir server) throws IOException {
        return ZooKeeperImport.read(
                        List.of(server),
                        HashKey.KNOWN,
                        new ZooKeeperImport.Options(1, true, false),
                        (_, _) -> {})
                .tree();
    }

    /// Returns all output of a command.
    private String run(int code, String... arguments) {
        var all = new ArrayList<>(List.of(arguments));
        all.addAll(
                List.of(
                        "--s3-endpoint",
                        store.endpoint().toString(),
                        "--s3-credentials",
                        credentials.toString()));
        CommandRun run = CommandRun.of(all.toArray(String[]::new));
        assertEquals(code, run.code(), () -> all + ": " + run.output());
        return run.output();
    }

    private String config() throws IOException {
        return Files.writeString(
                        directory.resolve("zoo.cfg"),
                        "dataDir=%s%nclientPort=1%nserver.1=127.0.0.1:2:3%n"
                                .formatted(directory.resolve("member")))
                .toString();
    }

    /// Returns all output of an import.
    private String importFrom(int code, String place) throws IOException {
        return run(code, "import", "zookeeper", place, "--config", config(), "--myid", "1");
    }

    private static void assertSays(String part, String text) {
        assertTrue(text.contains(part), text);
        assertFalse(text.contains("Exception"), text);
    }

    @Test
    void dataAreThoseOnTheDisk() throws IOException {
        var copy = new BucketDirectory(bucket, "old/zk-1/");
        store.relay().cutDownloads(3, 10_000);
        assertEquals(
                tree(ZooKeeperDataDir.open(SERVER, SERVER)).digest(),
                tree(ZooKeeperDataDir.open(copy, copy)).digest());
        assertEquals(0, store.relay().cutsLeft(), "all connections were cut");
    }

    @Test
    void commandsTakeAddressesOfDirectories() throws IOException {
        Path report = directory.resolve("report");
        run(0, "inspect", "zookeeper", "s3://vault/old/zk-1/", "--report", report.toString());
        assertSays("\"currentEpoch\": 0", Files.readString(report));
        assertSays("sessions continue", importFrom(0, "s3://vault/old/zk-1"));
        assertTrue(Files.exists(directory.resolve("member/data/identity")));
    }

    /// Without its log a server lacks what was written after the last snapshot.
    @Test
    void snapshotsAndLogsMayBeInTwoDirectories() throws IOException {
        for (String each : bucket.names("old/zk-1/version-2/")) {
            if (each.startsWith("log.")) {
                Path file = SERVER.resolve("version-2").resolve(each);
                bucket.upload(file, "old/logs/version-2/" + each);
                bucket.delete("old/zk-1/version-2/" + each);
            }
        }
        assertSays(
                "s3://vault/old/log contains no log of ZooKeeper: no log.* in s3://vault/old/log;"
                        + " there is nothing, and s3://vault/old contains logs, zk-1",
                importFrom(1, "s3://vault/old/zk-1:s3://vault/old/log"));
        importFrom(0, "s3://vault/old/zk-1:s3://vault/old/logs");
    }

    @Test
    void wrongPlacesAndKeysAreNamed() throws IOException {
        assertSays(
                "s3://vault/old contains no ZooKeeper data: no snapshot.* and"
                        + " no log.* in s3://vault/old; the directory contains zk-1",
                importFrom(1, "s3://vault/old"));
        assertSays(
                "there is nothing, and s3://vault contains old",
                importFrom(1, "s3://vault/new/zk-1"));
        assertSays("names no directory", importFrom(2, "s3://vault//zk-1"));
        Files.writeString(credentials.resolve(Bucket.SECRET_KEY), "wrong");
        assertSays("SignatureDoesNotMatch", importFrom(1, "s3://vault/old/zk-1"));
        assertFalse(Files.exists(directory.resolve("member/data/identity")));
    }

    @Test
    void damagedAndMissingObjectsAreNamed() throws IOException {
        String log = "old/zk-1/version-2/log.d2";
        byte[] bytes = Files.readAllBytes(SERVER.resolve("version-2/log.d2"));
        bytes[100] ^= 1;
        bucket.upload(Files.write(directory.resolve("log"), bytes), log);
        assertSays(
                "s3://vault/" + log + ": corrupt at offset", importFrom(1, "s3://vault/old/zk-1"));
        bucket.delete("old/zk-1/version-2/snapshot.d1");
        bucket.delete("old/zk-1/version-2/log.88");
        bucket.upload(SERVER.resolve("version-2/log.d2"), log);
        assertSays("transactions are missing", importFrom(1, "s3://vault/old/zk-1"));
    }

    /// The operator reruns a Job that exits with this code.
    @Test
    void aStoreThatDoesNotAnswerHasAnExitCodeOfItsOwn() throws Exception {
        store.stop();
        assertSays("s3://vault: cannot be listed", importFrom(75, "s3://vault/old/zk-1"));
        run(75, "inspect", "zookeeper", "s3://vault/old/zk-1");
        store = new S3Server();
    }
}
