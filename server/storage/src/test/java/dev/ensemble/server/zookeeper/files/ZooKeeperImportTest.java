package dev.ensemble.server.zookeeper.files;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;

import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/// The import contains everything that a real ZooKeeper server returned before it was killed.
///
/// The README of the test data describes how it was created.
public final class ZooKeeperImportTest {
    private static final Path DIRECTORIES = Path.of("src/test/resources/zookeeper");

    @TempDir Path directory;

    static ZooKeeperImport read(Path server) throws IOException {
        return read(server, false);
    }

    private static ZooKeeperImport read(Path server, boolean acceptsMissing) throws IOException {
        return ZooKeeperImport.read(
                List.of(ZooKeeperDataDir.open(server, server)),
                HashKey.KNOWN,
                new ZooKeeperImport.Options(1, true, acceptsMissing),
                (_, _) -> {});
    }

    /// Returns the tree's only session.
    static Session session(Tree tree) {
        var sessions = new ArrayList<Session>();
        tree.forEachSession(sessions::add);
        assertEquals(1, sessions.size());
        return sessions.getFirst();
    }

    /// Returns what [ZooKeeperDataWriter#dump] gives for a server with this tree.
    public static SortedMap<String, String> dump(Tree tree) {
        var lines = new TreeMap<String, String>();
        var open = new ArrayDeque<String>(List.of("/"));
        while (!open.isEmpty()) {
            String path = open.pop();
            if (path.equals("/zookeeper/config")) {
                continue;
            }
            Objects.requireNonNull(tree.children(path))
                    .forEach(name -> open.push((path.equals("/") ? "" : path) + "/" + name));
            List<ACL> acl =
                    Objects.requireNonNull(tree.acl(path)).stream()
                            .map(ZooKeeperImportTest::acl)
                            .toList();
            lines.put(
                    path,
                    ZooKeeperDataWriter.line(
                            path, tree.data(path), acl.toString(), stat(tree, path)));
        }
        return lines;
    }

    private static ACL acl(Acl acl) {
        return new ACL(acl.perms(), new Id(acl.id().scheme(), acl.id().id()));
    }

    private static Stat stat(Tree tree, String path) {
        dev.ensemble.server.model.Stat stat = Objects.requireNonNull(tree.stat(path));
        return new Stat(
                stat.czxid(),
                stat.mzxid(),
                stat.ctime(),
                stat.mtime(),
                stat.version(),
                stat.cversion(),
                stat.aversion(),
                stat.ephemeralOwner(),
                stat.dataLength(),
                stat.numChildren(),
                stat.pzxid());
    }

    private static SortedMap<String, String> expected(String version) throws IOException {
        var lines = new TreeMap<String, String>();
        for (String line :
                Files.readAllLines(DIRECTORIES.resolve(version).resolve("expected.txt"))) {
            lines.put(line.substring(0, line.indexOf('\t')), line);
        }
        return lines;
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.4.14", "3.5.10", "3.6.4", "3.7.2", "3.8.4", "3.9.5"})
    void everyFieldOfEveryZnodeIsImported(String version) throws IOException {
        ZooKeeperImport read = read(DIRECTORIES.resolve(version).resolve("data"));
        SortedMap<String, String> expected = expected(version);
        SortedMap<String, String> found = dump(read.tree());
        if (version.startsWith("3.4")) {
            // Servers of 3.4 have no /zookeeper/config, which the import adds.
            expected.remove("/zookeeper");
            found.remove("/zookeeper");
        }
        assertTrue(expected.size() > 100);
        assertEquals(String.join("\n", expected.values()), String.join("\n", found.values()));
        assertEquals(1, read.tree().sessionCount());
    }

    /// Returns a copy of the files of 3.9.5, which a test may corrupt.
    private Path copy() throws IOException {
        Path files = Files.createDirectories(directory.resolve("version-2"));
        try (Stream<Path> all = Files.list(DIRECTORIES.resolve("3.9.5/data/version-2"))) {
            for (Path each : all.toList()) {
                Files.copy(
                        each,
                        files.resolve(Objects.requireNonNull(each.getFileName()).toString()),
                        StandardCopyOption.REPLACE_EXISTING);
            }
        }
        return files;
    }

    private static Path newest(Path files, String kind) throws IOException {
        try (Stream<Path> all = Files.list(files)) {
            return all.filter(each -> String.valueOf(each.getFileName()).startsWith(kind))
                    .max(Comparator.comparingLong(ZooKeeperImportTest::zxid))
                    .orElseThrow();
        }
    }

    private static long zxid(Path file) {
        return Long.parseLong(String.valueOf(file.getFileName()).split("\\.", -1)[1], 16);
    }

    /// Checks that a corrupt file either causes an error or a note, or loses nothing.
    ///
    /// @param what the corruption, for messages
    /// @param isCut whether the file was truncated, since a truncation between two transactions
    ///   looks like the end of the log
    private void check(ZooKeeperImport whole, String what, boolean isCut) {
        ZooKeeperImport read;
        try {
            read = read(directory);
        } catch (IOException e) {
            assertTrue(
                    String.valueOf(e.getMessage()).contains(directory.toString()), () -> what + e);
            return;
        }
        if (read.tree().zxid() == whole.tree().zxid()) {
            assertEquals(whole.tree().digest(), read.tree().digest(), what);
        } else {
            assertTrue(read.tree().zxid() < whole.tree().zxid(), what);
            assertTrue(isCut || read.notes().toString().contains("incomplete write"), what);
        }
    }

    /// Corrupts and truncates the newest file of each kind at many offsets.
    @ParameterizedTest
    @ValueSource(strings = {"snapshot", "log"})
    void damageIsAlwaysReported(String kind) throws IOException {
        Path file = newest(copy(), kind);
        ZooKeeperImport whole = read(directory);
        byte[] good = Files.readAllBytes(file);
        int end = good.length;
        while (good[end - 1] == 0) {
            end--;
        }
        for (int i = 0; i < end; i += 53) {
            byte[] bad = good.clone();
            bad[i] ^= (byte) (1 << i % 8);
            Files.write(file, bad);
            check(whole, "a bit of byte " + i, false);
            Files.write(file, Arrays.copyOf(good, i));
            check(whole, "cut at " + i, true);
        }
    }

    @Test
    void missingTransactionsAreReported() throws IOException {
        Path files = copy();
        long last = read(directory).tree().zxid();
        // The newest snapshot is corrupt, and the log before it is missing.
        Path snapshot = newest(files, "snapshot");
        Files.write(snapshot, Arrays.copyOf(Files.readAllBytes(snapshot), 1000));
        assertEquals(last, read(directory).tree().zxid());
        Path log = newest(files, "log");
        Path kept = Files.move(log, directory.resolve("kept"));
        Files.delete(newest(files, "log"));
        Files.move(kept, log);
        var e = assertThrows(MissingDataException.class, () -> read(directory));
        assertTrue(
                String.valueOf(e.getMessage()).contains("transactions are missing"), e::toString);
        ZooKeeperImport rest = read(directory, true);
        assertEquals(last, rest.tree().zxid());
        assertTrue(rest.notes().toString().contains("transactions are missing"));
    }

    /// A user who names only the `dataLogDir` must get an error and not a part of the data.
    @Test
    void aLogWithoutItsSnapshotIsRejected() throws IOException {
        Path files = copy();
        try (Stream<Path> all = Files.list(files)) {
            for (Path each : all.toList()) {
                String name = String.valueOf(each.getFileName());
                if (name.startsWith("snapshot") || name.equals("log.1")) {
                    Files.delete(each);
                }
            }
        }
        var e = assertThrows(MissingDataException.class, () -> read(directory));
        assertTrue(String.valueOf(e.getMessage()).contains("dataLogDir"), e::toString);
    }

    @Test
    void usesTheServerThatZooKeeperWouldElect() throws IOException {
        Path old = DIRECTORIES.resolve("3.4.14/data");
        Files.writeString(copy().resolve("currentEpoch"), "1");
        Files.writeString(directory.resolve("version-2/acceptedEpoch"), "4");
        ZooKeeperImport read =
                ZooKeeperImport.read(
                        List.of(
                                ZooKeeperDataDir.open(directory, directory),
                                ZooKeeperDataDir.open(old, old)),
                        HashKey.KNOWN,
                        new ZooKeeperImport.Options(1, false, false),
                        (_, _) -> {});
        assertEquals(directory.toString(), read.from().directory().toString());
        assertEquals(4, read.afterEpoch());
        assertNotNull(read.tree().stat("/data"));
    }

    private static String rejection(Path dataDir, Path dataLogDir) {
        var e =
                assertThrows(
                        FileNotFoundException.class,
                        () -> ZooKeeperDataDir.open(dataDir, dataLogDir));
        return String.valueOf(e.getMessage());
    }

    /// Without its log a server lacks all that clients wrote after the last snapshot.
    @Test
    void wrongDirectoriesAreAnsweredWithWhatIsThere() throws IOException {
        copy();
        Files.createDirectory(directory.resolve("logs"));
        String missing = rejection(directory.resolve("dta/zk"), directory.resolve("dta/zk"));
        assertTrue(missing.startsWith(directory + "/dta/zk contains no ZooKeeper data"), missing);
        assertTrue(missing.endsWith("and " + directory + " contains logs, version-2"), missing);
        String noLog = rejection(directory, directory.resolve("logs"));
        assertTrue(noLog.startsWith(directory + "/logs contains no log of ZooKeeper"), noLog);
    }
}
