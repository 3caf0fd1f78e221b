package dev.ensemble.server.store;

import static dev.ensemble.server.store.StoredMember.append;
import static dev.ensemble.server.store.StoredMember.payload;
import static dev.ensemble.server.store.StoredMember.perform;
import static dev.ensemble.server.store.StoredMember.tree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.log.LogFormat;
import dev.ensemble.server.store.log.Segment;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.DiskOp;
import dev.ensemble.server.zab.liveness.StartCounters;
import dev.ensemble.server.zab.liveness.StartId;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Random;

/// Opens data directories after data loss and corruption, and checks what the member trusts.
final class StartupRecoveryTest {
    private static final StoreOptions SMALL = TestStoreOptions.TINY;

    private final Random ids = new Random(1);
    private final TxnCodec codec = new TxnCodec();

    private CrashingDisk disk = new CrashingDisk();
    private StoreOptions options = SMALL;

    private Store open(int myid) throws IOException {
        return TestStores.open(disk, myid, options, ids);
    }

    private int segments() {
        return (int) disk.list("log.1").stream().filter(Segment::isName).count();
    }

    private MemberIdentity member() throws IOException {
        try (Store store = open(1)) {
            return StoredMember.write(store, true);
        }
    }

    @Test
    void firstStartCreatesAnEmptyMember() throws Exception {
        MemberIdentity first;
        try (Store store = open(7)) {
            RecoveredData found = store.recovered();
            first = found.identity();
            assertEquals(MemberIdentity.State.BLANK, first.state());
            assertEquals(7, first.myid());
            assertEquals(1, first.starts());
            assertEquals("", first.ensembleId());
            assertEquals(0, found.acceptedEpoch());
            assertEquals(0, found.logEnd());
            assertFalse(found.mustRejoin());
            assertEquals(Tree.initial().digest(), found.tree().digest());
        }
        try (Store store = open(7)) {
            MemberIdentity again = store.recovered().identity();
            assertEquals(first.incarnation(), again.incarnation());
            assertEquals(2, again.starts());
        }
    }

    @Test
    void stateAndLogGiveTheCommittedTree() throws Exception {
        MemberIdentity identity = member();
        try (Store store = open(1)) {
            RecoveredData found = store.recovered();
            assertEquals(identity.incarnation(), found.identity().incarnation());
            assertEquals(Map.of(1, 5L), found.identity().voterIncarnations());
            assertEquals(Zxid.of(1, 30), found.checkpoint().zxid());
            assertEquals(10, found.log().size());
            assertEquals(Zxid.of(1, 40), found.logEnd());
            assertEquals(Zxid.of(1, 39), found.committedZxid());
            assertEquals(tree(39).digest(), found.tree().digest());
            assertEquals(List.of(), found.warnings());
            assertTrue(store.bytesSinceFlush() > 1000);
        }
    }

    /// @param committed the entry is the 41st, so it is either applied at startup or only read
    @ParameterizedTest
    @ValueSource(longs = {40, 41})
    void anEntryOfALaterReleaseStopsTheStart(long committed) throws Exception {
        member();
        long zxid = Zxid.of(1, 41);
        byte[] later = payload(zxid).bytes().clone();
        later[1] = 99; // the version
        try (Store store = open(1)) {
            perform(
                    store,
                    new DiskOp.Append(
                            zxid, Payload.undecoded(later, codec), Zxid.of(1, committed)));
        }
        String message =
                String.valueOf(assertThrows(StoreException.class, () -> open(1)).getMessage());
        assertTrue(message.startsWith("the transaction 0x100000029 in the log cannot"), message);
        assertFalse(disk.exists("aside.log.1"), "the data stays in use");
    }

    @Test
    void logThatTheStateCoversIsDeleted() throws Exception {
        member();
        int segments = segments();
        try (Store store = open(1)) {
            store.flush(tree(39));
            store.diskOperations()
                    .perform(List.of(new DiskOperations.TrimLog(store.checkpointZxid())), _ -> {});
        }
        assertTrue(segments > 1);
        assertEquals(1, segments());
        try (Store store = open(1)) {
            assertEquals(Zxid.of(1, 40), store.recovered().logEnd());
        }
    }

    /// Checks how much of the log is kept.
    ///
    /// @param kept number of full segments that must be kept
    @ParameterizedTest(name = "retention of {0} segments, {1} bytes, {2} ms keeps {3}")
    @CsvSource({
        "0, 0, 0, 0",
        "2, 0, 0, 2",
        "0, 9000, 0, 2",
        "0, 0, 40000, 3",
        "1, 9000, 0, 2",
        "3, 9000, 0, 3",
        "0, 9000, 40000, 3",
        "100, 0, 0, 100",
        "0, 0, 1000000, 100"
    })
    void logIsKeptAccordingToItsRetention(int segments, long bytes, long millis, int kept)
            throws Exception {
        try (Store store = open(1)) {
            perform(store, new DiskOp.StoreEpochs(1, 1));
            for (int i = 1; i <= 100; i++) {
                disk.advanceTime(1000);
                perform(store, append(i, i - 1));
            }
        }
        int full = segments() - 1;
        assertTrue(full > 4, () -> "only " + full);
        options = SMALL.withRetention(new StoreOptions.LogRetention(segments, bytes, millis));
        try (Store store = open(1)) {
            store.flush(tree(100));
            store.diskOperations()
                    .perform(List.of(new DiskOperations.TrimLog(store.checkpointZxid())), _ -> {});
        }
        assertEquals(Math.min(kept, full), segments() - 1);
    }

    /// A crash interrupts the first write to a new segment, while the checkpoint contains
    /// everything before it. The next transaction must go into a new segment, whether or not the
    /// one before is full: otherwise the log would have a gap.
    @Test
    void goesOnBehindATornSegment() throws Exception {
        int torn = 0;
        for (int first = 1; first < 30; first++) {
            disk = new CrashingDisk();
            try (Store store = open(1)) {
                perform(store, new DiskOp.StoreEpochs(1, 1));
                for (long i = 1; i <= first; i++) {
                    perform(store, append(i, i));
                }
                store.flush(tree(first));
                int before = segments();
                perform(
                        store,
                        append(first + 1, first),
                        append(first + 2, first),
                        append(first + 3, first),
                        append(first + 4, first));
                if (segments() == before) {
                    continue;
                }
            }
            torn++;
            String last = "log.1/" + Segment.name(Zxid.of(1, first + 1));
            disk.delete("log.1/end");
            disk.flip(last, LogFormat.SEGMENT_HEADER_BYTES + LogFormat.BATCH_HEADER_BYTES, 0);
            try (Store store = open(1)) {
                assertEquals(Zxid.of(1, first), store.recovered().logEnd());
                perform(store, append(first + 1, first));
            }
            try (Store store = open(1)) {
                assertEquals(List.of(), store.recovered().warnings());
                assertEquals(Zxid.of(1, first + 1), store.recovered().logEnd());
            }
        }
        assertTrue(torn > 1, "segments begun: " + torn);
    }

    @Test
    void treeAheadOfTheLogIsNotStored() throws Exception {
        member();
        try (Store store = open(1)) {
            var e = assertThrows(IllegalArgumentException.class, () -> store.flush(tree(41)));
            assertEquals(
                    "the tree at 0x100000029 cannot be stored: the log on disk ends at 0x100000028",
                    e.getMessage());
        }
    }

    @Test
    void truncationBelowTheStateIsRejected() throws Exception {
        member();
        try (Store store = open(1)) {
            assertThrows(
                    IllegalStateException.class,
                    () -> perform(store, new DiskOp.Truncate(Zxid.of(1, 29))));
        }
        try (Store store = open(1)) {
            assertEquals(Zxid.of(1, 40), store.recovered().logEnd());
            assertThrows(
                    IllegalStateException.class,
                    () -> perform(store, new DiskOp.Truncate(Zxid.of(1, 38))),
                    "what is committed");
        }
    }

    /// Corruption of this file does not affect the member's own data.
    @Test
    void seenStartsOfOtherMembersAreStored() throws IOException {
        var seen =
                StartCounters.NONE
                        .with(-7, new StartId(3, Long.MIN_VALUE))
                        .with(8, new StartId(1, 0));
        try (Store store = open(1)) {
            assertEquals(StartCounters.NONE, store.recovered().seenStarts());
            store.keep(seen);
        }
        disk = disk.after(CrashingDisk.Loss.DROPPED, new Random(1));
        try (Store store = open(1)) {
            assertEquals(seen, store.recovered().seenStarts());
        }
        disk.open("starts").write(20, ByteBuffer.wrap(new byte[] {'x'}));
        try (Store store = open(1)) {
            assertEquals(StartCounters.NONE, store.recovered().seenStarts());
            assertEquals(List.of(), store.recovered().warnings());
        }
    }

    @Test
    void anotherMembersDirectoryIsRejected() throws Exception {
        member();
        var e = assertThrows(StoreException.class, () -> open(2));
        assertEquals(
                "the data directory belongs to the member with myid 1, but"
                        + " this one has myid 2",
                e.getMessage());
    }

    @Test
    void dataWithoutIdentityIsRejected() throws Exception {
        member();
        disk.delete("identity");
        String message =
                String.valueOf(assertThrows(StoreException.class, () -> open(1)).getMessage());
        assertTrue(message.contains("but no file identity"), message);
        assertFalse(disk.exists("identity"), "no new identity may adopt the data");
    }

    @Test
    void everyFlippedBitInTheIdentityIsDetected() throws Exception {
        member();
        CrashingDisk good = disk;
        var random = new Random(2);
        for (int i = 0; i < good.read("identity").length; i++) {
            disk = good.after(CrashingDisk.Loss.KEPT, random);
            disk.flip("identity", i, random.nextInt(8));
            assertThrows(StoreException.class, () -> open(1));
        }
    }

    /// Entries of an epoch prove that its initial history is on disk.
    @Test
    void currentEpochFollowsTheLog() throws Exception {
        member();
        EpochsFile.write(disk, new Epochs(5, 0));
        try (Store store = open(1)) {
            assertEquals(5, store.recovered().acceptedEpoch());
            assertEquals(1, store.recovered().currentEpoch());
        }
    }

    @Test
    void filesArePlainText() throws Exception {
        member();
        String identity = new String(disk.read("identity"), StandardCharsets.UTF_8);
        assertTrue(
                identity.startsWith("version 1\nstate member\nensemble the-ensemble\nmyid 1\n"),
                identity);
        String epochs = new String(disk.read("epochs"), StandardCharsets.UTF_8);
        assertTrue(epochs.contains("\naccepted 1\ncurrent 1\nsynced 0\ncrc32c "), epochs);
    }

    /// After a digest mismatch the member is reset even though its files look intact. A crash at
    /// any point must lead to the same result, with the old data kept.
    @Test
    void distrustedDataIsSetAside() throws Exception {
        MemberIdentity was = member();
        try (Store store = open(1)) {
            store.distrust("it differs");
        }
        CrashingDisk before = disk.after(CrashingDisk.Loss.DROPPED, ids);
        List<CrashingDisk.Loss> losses = List.of(CrashingDisk.Loss.values());
        long operations = Long.MAX_VALUE;
        for (long crash = 0; crash < operations; crash++) {
            disk = before.after(CrashingDisk.Loss.KEPT, ids);
            disk.crashAfter(crash);
            try {
                open(1).close();
                operations = crash;
                disk.crashAfter(Long.MAX_VALUE / 2);
            } catch (CrashingDisk.Crash _) {
                disk = disk.after(losses.get((int) (crash % losses.size())), ids);
            }
            try (Store store = open(1)) {
                assertEquals(MemberIdentity.State.BLANK, store.recovered().identity().state());
                assertNotEquals(was.incarnation(), store.recovered().identity().incarnation());
                assertTrue(store.recovered().mustRejoin());
                assertTrue(disk.exists("aside.log.1"), "the old data is kept");
            }
        }
        assertTrue(operations > 10, "too few: " + operations);
    }
}
