package dev.ensemble.server.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.jr.ob.JSON;
import com.sun.net.httpserver.HttpServer;

import dev.ensemble.server.backup.s3.Bucket;
import dev.ensemble.server.backup.s3.S3Server;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.BackupFile;
import dev.ensemble.server.store.MirrorStore;
import dev.ensemble.server.tree.Tree;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import picocli.CommandLine;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/// Backups in a bucket: upload, verification by reading back, restore, and deletion of old ones.
@Timeout(600)
final class BucketBackupTest {
    private static final long TIME = 1_700_000_000_000L;
    private static final long HOUR_MILLIS = 3_600_000;
    private static final int ZNODES = 12;

    /// Large enough for an upload in several parts.
    private static final int LARGE_BYTES = 1_000_000;

    @TempDir private Path directory = Path.of("");

    @SuppressWarnings("NullAway.Init") // Set before each test.
    private S3Server store;

    @SuppressWarnings("NullAway.Init")
    private HttpServer member;

    private byte[] backup = new byte[0];
    private Path report = Path.of("");
    private Path secret = Path.of("");
    private Path credentials = Path.of("");

    @BeforeEach
    void start() throws Exception {
        store = new S3Server();
        credentials = S3Server.credentials(Files.createDirectory(directory.resolve("credentials")));
        secret = Files.writeString(directory.resolve("secret"), "open, sesame");
        report = directory.resolve("report");
        member = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        member.createContext(
                "/v1/backup",
                exchange -> {
                    exchange.sendResponseHeaders(200, backup.length);
                    try (OutputStream body = exchange.getResponseBody()) {
                        body.write(backup);
                    }
                });
        member.start();
        setMemberBackup("orders", TIME);
    }

    @AfterEach
    void stop() throws Exception {
        member.stop(0);
        store.stop();
    }

    private void setMemberBackup(String ensemble, long timeMillis) throws IOException {
        setMemberBackup(ensemble, timeMillis, 1000);
    }

    /// Sets the member's backup, with random data that cannot be compressed.
    private void setMemberBackup(String ensemble, long timeMillis, int znodeBytes)
            throws IOException {
        var self =
                new QuorumConfig.Server(
                        1, "m1", 2888, 3888, QuorumConfig.Role.PARTICIPANT, null, 0);
        Tree tree = Tree.initial();
        tree =
                apply(
                        tree,
                        new Txn.Configure(
                                QuorumConfig.declared(ensemble, List.of(self))
                                        .withFeatureLevel(2)));
        var random = new Random(1);
        for (int i = 0; i < ZNODES; i++) {
            byte[] data = new byte[znodeBytes];
            random.nextBytes(data);
            tree = apply(tree, new Txn.Create("/" + i, data, Acl.OPEN, 0));
        }
        var out = new ByteArrayOutputStream();
        BackupFile.write(tree, 1, timeMillis, out);
        backup = out.toByteArray();
    }

    private static Tree apply(Tree tree, Txn txn) {
        long zxid = tree.zxid() == 0 ? Zxid.of(6, 1) : tree.zxid() + 1;
        return tree.apply(zxid, new TxnHeader(0, 1, 1, 1, TIME), txn).tree();
    }

    private List<String> s3() {
        return List.of(
                "--s3-endpoint", store.endpoint().toString(), "--s3-credentials", "" + credentials);
    }

    private int backup(String place, String... more) throws IOException {
        Files.deleteIfExists(report);
        var arguments =
                new ArrayList<>(
                        List.of(
                                "backup",
                                place,
                                "--from",
                                "http://127.0.0.1:" + member.getAddress().getPort(),
                                "--secret-file",
                                secret.toString(),
                                "--patience",
                                "0",
                                "--scratch",
                                directory.resolve("scratch").toString(),
                                "--report",
                                report.toString()));
        arguments.addAll(s3());
        arguments.addAll(List.of(more));
        return EnsembleCommand.commandLine().execute(arguments.toArray(String[]::new));
    }

    private String reportText() throws IOException {
        return Files.readString(report);
    }

    private List<String> kept(String inDirectory) throws IOException {
        var access = new Bucket.Access(store.endpoint(), "us-east-1", true, credentials);
        try (Bucket bucket = Bucket.of(S3Server.BUCKET, access)) {
            return bucket.names(inDirectory).stream().sorted().toList();
        }
    }

    /// Returns the command's output on both streams.
    private String run(int code, String... arguments) {
        var out = new StringWriter();
        CommandLine line = EnsembleCommand.commandLine();
        line.setOut(new PrintWriter(out)).setErr(new PrintWriter(out));
        var all = new ArrayList<>(List.of(arguments));
        all.addAll(s3());
        assertEquals(code, line.execute(all.toArray(String[]::new)), out::toString);
        return out.toString();
    }

    private Path configuration(String name) throws IOException {
        return Files.writeString(
                directory.resolve(name + ".cfg"),
                """
                dataDir=%s
                clientPort=0
                ensembleId=again
                server.1=127.0.0.1:2888:3888
                """
                        .formatted(directory.resolve(name)));
    }

    @Test
    void storedBackupCanBeRestored() throws Exception {
        setMemberBackup("orders", TIME, LARGE_BYTES);
        assertEquals(0, backup("s3://vault/daily/first.ensemble"), this::reported);
        assertEquals(1L * backup.length, ((Number) reported("bytes")).longValue());
        assertEquals("0x60000000d", reported("zxid"));
        try (Stream<Path> left = Files.list(directory.resolve("scratch"))) {
            assertEquals(List.of(), left.toList());
        }
        assertEquals(2, backup("s3://vault/daily/first.ensemble"), this::reported);
        assertTrue(
                reportText().contains("s3://vault/daily/first.ensemble already exists"),
                reportText());

        String shown = run(0, "inspect", "backup", "s3://vault/daily/first.ensemble");
        assertTrue(shown.contains("ensemble orders"), shown);
        assertTrue(shown.contains("of 0x60000000d"), shown);
        String config = configuration("again").toString();
        String[] restore = {
            "restore", "s3://vault/daily/first.ensemble", "--config", config, "--myid", "1"
        };
        run(0, restore);
        assertTrue(Files.exists(directory.resolve("again/data/identity")));
        run(3, restore);
        run(
                1,
                "restore",
                "s3://vault/daily/second.ensemble",
                "--config",
                configuration("never").toString(),
                "--myid",
                "1");
        assertFalse(Files.exists(directory.resolve("never/data/identity")));
    }

    @Test
    void restoreOnAllMembersStoresTheDataOnTheFirstVoterOnly() throws Exception {
        String file = directory.resolve("first.ensemble").toString();
        assertEquals(0, backup(file), this::reported);
        for (int myid = 2; myid >= 1; myid--) {
            Path config = configuration("m" + myid);
            Files.writeString(
                    config,
                    Files.readString(config)
                            + "initLimit=10\nsyncLimit=5\nserver.2=127.0.0.1:2889:3889\n");
            run(0, "restore", file, "--config", "" + config, "--myid", "" + myid, "--all-members");
        }
        assertTrue(MirrorStore.awaitsMembers(directory.resolve("m1/data")));
        assertFalse(Files.exists(directory.resolve("m2/data")));
        String used = directory.resolve("m1.cfg").toString();
        run(3, "restore", file, "--config", used, "--myid", "2", "--all-members");
    }

    private String reported() {
        try {
            return reportText();
        } catch (IOException e) {
            return e.toString();
        }
    }

    private Object reported(String key) throws IOException {
        return String.valueOf(JSON.std.mapFrom(reportText()).get(key)).matches("[0-9]+")
                ? Long.valueOf(String.valueOf(JSON.std.mapFrom(reportText()).get(key)))
                : String.valueOf(JSON.std.mapFrom(reportText()).get(key));
    }

    /// The store checks the uploaded parts. Only reading back reveals corruption in what it
    /// returns.
    @Test
    void backupIsDeletedIfTheStoreReturnsOtherContent() throws Exception {
        setMemberBackup("orders", TIME, LARGE_BYTES);
        store.relay().flipDownloads(1_000_000);
        assertEquals(1, backup("s3://vault/daily/first.ensemble"), this::reported);
        assertTrue(
                reportText().contains("returns different content than was uploaded"), reportText());
        store.relay().flipDownloads(0);
        assertEquals(List.of(), kept("daily/"));
    }

    @Test
    void uploadSurvivesResets() throws Exception {
        setMemberBackup("orders", TIME, LARGE_BYTES);
        store.relay().cut(2, 1_000_000);
        assertEquals(0, backup("s3://vault/daily/first.ensemble"), this::reported);
        assertEquals(List.of("first.ensemble"), kept("daily/"));
    }

    @Test
    void oldestBackupsAreDeletedInTheSameDirectory() throws Exception {
        assertEquals(0, backup("s3://vault/other/old.ensemble"));
        assertEquals(0, backup("s3://vault/daily/1.ensemble"));
        setMemberBackup("orders", TIME + HOUR_MILLIS);
        assertEquals(0, backup("s3://vault/daily/2.ensemble"));
        setMemberBackup("bills", TIME);
        assertEquals(0, backup("s3://vault/daily/bills.ensemble"));
        setMemberBackup("orders", TIME + 2 * HOUR_MILLIS);
        assertEquals(0, backup("s3://vault/daily/3.ensemble", "--keep", "2"), this::reported);
        assertEquals("[1.ensemble]", reported("deleted"));
        assertEquals(List.of("2.ensemble", "3.ensemble", "bills.ensemble"), kept("daily/"));
        assertEquals(List.of("old.ensemble"), kept("other/"));
        setMemberBackup("orders", TIME + 26 * HOUR_MILLIS);
        assertEquals(0, backup("s3://vault/daily/4.ensemble", "--keep-hours", "24"));
        assertEquals(List.of("3.ensemble", "4.ensemble", "bills.ensemble"), kept("daily/"));
    }

    @Test
    void oldestLocalBackupsAreDeleted() throws Exception {
        Path files = directory.resolve("files");
        for (int i = 1; i <= 3; i++) {
            setMemberBackup("orders", TIME + i * HOUR_MILLIS);
            assertEquals(0, backup(files + "/" + i + ".ensemble", "--keep", "2"), this::reported);
        }
        try (Stream<Path> left = Files.list(files)) {
            assertEquals(
                    List.of("2.ensemble", "3.ensemble"),
                    left.map(each -> String.valueOf(each.getFileName())).sorted().toList());
        }
    }

    @Test
    void malformedAddressesAndMissingCredentialsAreRejected() throws Exception {
        assertEquals(2, backup("s3://vault"));
        assertTrue(reportText().contains("'s3://vault' names no object"), reportText());
        assertEquals(2, backup("s3://vault/a//b"));
        assertEquals(2, backup("s3://vault/a", "--s3-path-style", "maybe"));
        assertEquals(
                2,
                EnsembleCommand.commandLine()
                        .execute(
                                "restore",
                                "s3://vault/a",
                                "--config",
                                configuration("x").toString(),
                                "--myid",
                                "1"),
                "no credentials");
        Files.delete(credentials.resolve(Bucket.SECRET_KEY));
        assertEquals(1, backup("s3://vault/a"));
        assertTrue(
                reportText().contains("AWS_SECRET_ACCESS_KEY is missing or empty"), reportText());
    }
}
