package dev.ensemble.server.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.DiskOp;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

/// Scrubs real files on two volumes, with RocksDB.
@Timeout(600)
final class ScrubRocksTest {
    @TempDir Path state;
    @TempDir Path log;

    private final Random random = new Random(1);
    private Tree tree = Tree.initial();
    private Store store;
    private Scrub scrub;
    private int suspicions;

    @BeforeEach
    void startMember() throws IOException {
        store = open();
        scrub = store.scrub(store::flush, () -> suspicions++);
        perform(List.of(new DiskOp.StoreIdentity(identity()), new DiskOp.StoreEpochs(1, 1)));
        writeAndFlush(200);
    }

    @AfterEach
    void stopMember() throws IOException {
        store.close();
    }

    private Store open() throws IOException {
        return Store.open(state, log, 1, HashKey.KNOWN, TestStoreOptions.TINY, null);
    }

    private MemberIdentity identity() {
        return store.recovered().identity().withState(MemberIdentity.State.MEMBER, "e", Map.of());
    }

    private void perform(List<DiskOp> operations) throws IOException {
        store.diskOperations()
                .perform(
                        operations.stream().map(op -> new DiskOperations.MemberOp(0, op)).toList(),
                        _ -> {});
    }

    private void writeAndFlush(int znodes) throws IOException {
        var appends = new ArrayList<DiskOp>();
        for (int i = 0; i < znodes; i++) {
            long zxid = Math.max(tree.zxid() + 1, Zxid.of(1, 1));
            byte[] data = new byte[50];
            random.nextBytes(data);
            var header = new TxnHeader(0, 1, 1, zxid, 1);
            var txn = new Txn.Create("/" + random.nextLong(), data, Acl.OPEN, 0);
            appends.add(new DiskOp.Append(zxid, new TxnCodec().encode(header, txn), zxid));
            tree = tree.apply(zxid, header, txn).tree();
        }
        perform(appends);
        store.oldVersions().setNewest(tree);
        long stored = store.flush(tree);
        store.diskOperations().perform(List.of(new DiskOperations.TrimLog(stored)), _ -> {});
    }

    private List<Finding> pass() throws IOException {
        scrub.run(_ -> {});
        return scrub.findings();
    }

    private Path stateFile(String pattern) throws IOException {
        try (Stream<Path> files = Files.walk(state)) {
            return files.filter(each -> each.getFileName().toString().matches(pattern))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private static void flip(Path file) throws IOException {
        byte[] content = Files.readAllBytes(file);
        content[content.length / 2] ^= 4;
        Files.write(file, content);
    }

    private void assertRestartHasEverything() throws IOException {
        store.close();
        store = open();
        assertEquals(List.of(), store.recovered().warnings());
        assertEquals(tree.digest(), store.recovered().tree().digest());
    }

    @ParameterizedTest
    @CsvSource({
        ".*[.]sst, flip",
        ".*[.]sst, delete",
        "MANIFEST-.*, flip",
        "MANIFEST-.*, truncate",
        "MANIFEST-.*, delete",
        "CURRENT, flip",
        "CURRENT, delete",
        "state-identity, flip",
        "state-identity, delete"
    })
    void damageOnTheStateVolumeIsRepaired(String pattern, String fault) throws IOException {
        assertEquals(List.of(), pass());
        Path file = stateFile(pattern);
        switch (fault) {
            case "flip" -> flip(file);
            case "delete" -> Files.delete(file);
            default ->
                    Files.write(
                            file,
                            Arrays.copyOf(Files.readAllBytes(file), (int) Files.size(file) - 9));
        }
        List<Finding> found = pass();
        assertEquals(1, found.size(), found.toString());
        assertTrue(found.getFirst().isRepaired(), found.toString());
        assertEquals(List.of(), pass());
        writeAndFlush(1);
        assertRestartHasEverything();
    }

    /// The member stores its identity once a minute while its log grows.
    @Test
    void corruptCopyOfTheIdentityDoesNotStopTheMember() throws IOException {
        flip(stateFile("state-identity"));
        perform(List.of(new DiskOp.StoreIdentity(identity().withNextStart())));
        assertEquals(List.of(), pass());
        assertRestartHasEverything();
    }

    /// An ingest or a compaction reads the table, and RocksDB then rejects every further ingest.
    @Test
    void corruptionThatRocksDbFindsIsRepairedByTheFlush() throws IOException {
        flip(stateFile(".*[.]sst"));
        while (suspicions == 0) {
            writeAndFlush(1);
        }
        assertFalse(Files.exists(state.resolve("state.1")));
        List<Finding> found = pass();
        assertEquals(List.of("state.1"), found.stream().map(Finding::file).toList());
        assertTrue(found.getFirst().isRepaired());
        assertRestartHasEverything();
    }

    /// The leader may name a zxid that no entry of this log has. The log then ends before it.
    @Test
    void truncationBetweenTwoEpochsIsNotDamage() throws IOException {
        long zxid = Zxid.of(2, 1);
        var header = new TxnHeader(0, 1, 1, zxid, 1);
        var payload = new TxnCodec().encode(header, new Txn.Create("/a", new byte[0], Acl.OPEN, 0));
        perform(
                List.of(
                        new DiskOp.Append(zxid, payload, tree.zxid()),
                        new DiskOp.Truncate(tree.zxid() + 1)));
        assertEquals(List.of(), pass());
    }

    @Test
    void flushesAndCompactionsDuringAPassAreNotDamage() throws IOException {
        int[] reads = {0};
        for (int i = 0; i < 3; i++) {
            scrub.run(_ -> {
                try {
                    if (reads[0]++ % 25 == 0) {
                        writeAndFlush(1);
                    }
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
            assertEquals(List.of(), scrub.findings());
        }
        assertTrue(Files.exists(state.resolve("state.1")));
    }
}
