package dev.ensemble.server.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.TestStores;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.testkit.Repository;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.zab.DiskOp;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

final class InspectTest {
    @TempDir Path parent;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private Path data = Path.of("");

    /// `ensemble inspect` with the data of a member: five transactions, and a checkpoint as of the
    /// third.
    @BeforeEach
    void write() throws Exception {
        data = parent.resolve("data");
        try (Store store = Store.open(data, 4, HashKey.KNOWN, StoreOptions.DEFAULT)) {
            TestStores.writeZnodes(store, 4, 5, 3, new DiskOp.StoreEpochs(1, 1));
        }
    }

    private int inspect(String... arguments) {
        var line = EnsembleCommand.commandLine();
        line.setOut(new PrintWriter(out));
        line.setErr(new PrintWriter(err));
        var all = new ArrayList<>(List.of("inspect"));
        all.addAll(List.of(arguments));
        return line.execute(all.toArray(String[]::new));
    }

    private void assertShows(String text) {
        assertTrue(out.toString().contains(text), out + "" + err);
    }

    @Test
    void showsTheIdentity() {
        assertEquals(0, inspect("identity", data.toString()));
        assertShows("  state blank\n");
        assertShows("  myid 4\n");
        assertShows("slot 0 copy 1: sequence 2, accepted 1, current 1\n");
        assertShows("  accepted 1\n  current 1\n");
    }

    @Test
    void showsTheLog() {
        assertEquals(0, inspect("log", data.toString()));
        assertShows("log.1:\n  begins behind 0x0\n  0000000100000001.log at 64: ");
        assertShows("  ends at 0x100000005, known to be committed 0x100000004\n");
        assertEquals(0, inspect("log", "--entries", data.toString()));
        assertShows(" session 0x0 from 4 at 1970-01-01T00:00:01Z create /z5\n");
    }

    /// The files of 3.9.5 in the test resources end with this transaction.
    @Test
    void showsHowNewTheDataOfZooKeeperAre() throws IOException {
        String directory =
                Repository.file("server/storage/src/test/resources/zookeeper/3.9.5/data")
                        .toString();
        Path report = parent.resolve("report");
        assertEquals(0, inspect("zookeeper", directory, "--report", report.toString()));
        assertShows("current epoch 0, accepted epoch 0, last transaction 0x");
        String last = out.toString().strip().replaceAll(".* ", "");
        assertEquals(
                "{\"currentEpoch\": 0, \"acceptedEpoch\": 0, \"lastZxid\": \"%s\"}%n"
                        .formatted(last),
                Files.readString(report));
        assertEquals(1, inspect("zookeeper", parent.toString()));
        assertTrue(err.toString().contains("the directory contains data, report"), err.toString());
    }

    /// Clients may have seen a later epoch from a server whose data is not given.
    @Test
    void importBeginsAfterTheGivenEpoch() throws IOException {
        Path config = parent.resolve("zoo.cfg");
        Path member = parent.resolve("member");
        Files.writeString(config, "dataDir=" + member + "\nclientPort=1\nserver.1=127.0.0.1:2:3\n");
        int code =
                EnsembleCommand.commandLine()
                        .execute(
                                "import",
                                "zookeeper",
                                Repository.file(
                                                "server/storage/src/test/resources/zookeeper/3.9.5/data")
                                        .toString(),
                                "--config",
                                config.toString(),
                                "--myid",
                                "1",
                                "--after-epoch",
                                "2000000000");
        assertEquals(0, code);
        assertEquals(0, inspect("identity", member.resolve("data").toString()));
        assertShows("  accepted " + (2_000_000_000 + 65_537) + "\n");
    }

    @Test
    void showsTheState() {
        assertEquals(0, inspect("state", "--znodes", data.toString()));
        assertShows("  /z3 czxid 0x100000003 mzxid 0x100000003 version 0 3 bytes\n");
        assertShows("  of 0x100000003\n");
    }

    @Test
    void worksWhileTheMemberRuns() throws Exception {
        try (Store store = Store.open(data, 4, HashKey.KNOWN, StoreOptions.DEFAULT)) {
            assertEquals(0, inspect("log", data.toString()));
            assertEquals(0, inspect("state", data.toString()));
            assertEquals(Zxid.of(1, 5), store.recovered().logEnd());
        }
    }

    @Test
    void showsDamageAndChangesNothing() throws Exception {
        Path segment = data.resolve("log.1/0000000100000001.log");
        byte[] content = Files.readAllBytes(segment);
        content[70] ^= 1; // The first batch. A corrupt last one would look like a torn tail.
        content[20] ^= 1; // The header of the segment.
        Files.write(segment, content);
        Files.write(data.resolve("epochs"), new byte[] {'x'});
        Files.delete(data.resolve("CURRENT"));
        assertEquals(1, inspect("identity", data.toString()));
        assertShows("epochs:\n  x\n  BAD: the file epochs is corrupt: checksum mismatch\n");
        assertShows("CURRENT:\n  missing\n");
        inspect("log", data.toString());
        assertShows("so everything is shown");
        assertEquals(0, inspect("state", data.toString()));
        assertEquals(-1, Arrays.mismatch(content, Files.readAllBytes(segment)));
    }

    @Test
    void wrongArgumentsAreExplained() {
        assertEquals(2, inspect());
        assertTrue(err.toString().contains("Missing subcommand: log, state, identity"));
        assertEquals(0, inspect("log", parent.toString()), "the dataDir is accepted too");
        assertEquals(1, inspect("log", parent.resolve("data/log.1").toString()));
        assertTrue(err.toString().contains("is not a member's data directory"), err.toString());
        assertTrue(!err.toString().contains("Exception"), err.toString());
    }
}
