package dev.ensemble.server.store;

import static dev.ensemble.server.store.StoredMember.append;
import static dev.ensemble.server.store.StoredMember.perform;
import static dev.ensemble.server.store.StoredMember.tree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.codec.TxnCodec;
import dev.ensemble.server.model.LogDamage;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.KeyValueFile;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.log.LogFormat;
import dev.ensemble.server.store.log.LogMetrics;
import dev.ensemble.server.store.log.LogScan;
import dev.ensemble.server.store.log.LogSearch;
import dev.ensemble.server.store.log.Segment;
import dev.ensemble.server.store.log.TxnLog;
import dev.ensemble.server.store.state.CheckpointEngine;
import dev.ensemble.server.store.state.CheckpointStore;
import dev.ensemble.server.store.state.CurrentDirectories;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.zab.DiskOp;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.LongStream;

/// Starts on corrupt or missing files (safety rule 22). The member has written 40 transactions, has
/// a checkpoint at the 30th, and was killed.
final class DamageRecoveryTest {
    private final Random random = new Random(1);
    private final CheckpointEngine.Opener opener =
            directory -> FileCheckpointEngine.open(this.disk, directory);

    private CrashingDisk disk = new CrashingDisk();
    private StoreOptions options = TestStoreOptions.TINY;

    private Store open() throws IOException {
        return Store.open(disk, opener, 1, HashKey.KNOWN, options, random::nextLong);
    }

    private RecoveredData start() throws IOException {
        try (Store store = open()) {
            return store.recovered();
        }
    }

    private MemberIdentity killedMember(boolean trimsLog) throws IOException {
        return crashedMember(trimsLog, CrashingDisk.Loss.KEPT);
    }

    private MemberIdentity crashedMember(boolean trimsLog, CrashingDisk.Loss loss)
            throws IOException {
        MemberIdentity identity;
        CrashingDisk left;
        try (Store store = open()) {
            identity = StoredMember.write(store, trimsLog);
            left = disk.after(loss, random);
        }
        disk = left;
        return identity;
    }

    private static long zxid(long counter) {
        return Zxid.of(1, counter);
    }

    /// Flips a bit in the entry with this counter.
    private void corrupt(long counter) throws IOException {
        LogScan.readAll(
                disk,
                "log.1",
                Zxid.NONE,
                new LogScan.Visitor() {
                    @Override
                    public void entry(long zxid, byte[] payload) {}

                    @Override
                    public void batch(String segment, LogFormat.BatchHeader header)
                            throws IOException {
                        if (Zxid.counter(header.previous()) == counter - 1) {
                            int at = (int) header.offset() + LogFormat.BATCH_HEADER_BYTES + 20;
                            disk.flip("log.1/" + segment, at, 0);
                        }
                    }
                });
    }

    private String lastSegment() {
        return "log.1/" + disk.list("log.1").stream().filter(Segment::isName).toList().getLast();
    }

    private List<String> named(String prefix) {
        return disk.list(Disk.ROOT).stream().filter(name -> name.startsWith(prefix)).toList();
    }

    /// Returns the counters of the entries that the member can give to others from suspect files.
    private static List<Long> suspects(Store store) throws IOException {
        var counters = LongStream.builder();
        for (long counter = Zxid.counter(store.recovered().logEnd()) + 1;
                counter <= 40;
                counter++) {
            LogSearch.Run run = store.searchLogs(counter == 1 ? 0 : zxid(counter - 1), 1);
            if (run != null && run.entries().getFirst().zxid() == zxid(counter)) {
                counters.add(counter);
            }
        }
        return counters.build().boxed().toList();
    }

    private static List<Long> range(long first, long last) {
        return LongStream.rangeClosed(first, last).boxed().toList();
    }

    private static QuorumConfig.Server voter(int myid) {
        return new QuorumConfig.Server(
                myid, "h" + myid, 2888, 3888, QuorumConfig.Role.PARTICIPANT, null, myid);
    }

    private Salvage salvage(@Nullable String checkpoint) throws IOException {
        return Salvage.read(disk, opener, disk, HashKey.KNOWN, checkpoint, true);
    }

    @Test
    void damageThatTheCheckpointCoversCostsNothing() throws IOException {
        MemberIdentity identity = killedMember(false);
        CrashingDisk intact = disk;
        for (long counter = 1; counter <= 30; counter++) {
            disk = intact.after(CrashingDisk.Loss.KEPT, random);
            corrupt(counter);
            try (Store store = open()) {
                RecoveredData found = store.recovered();
                assertNull(found.damage(), "entry " + counter);
                assertEquals(identity.incarnation(), found.identity().incarnation());
                assertEquals(tree(39).digest(), found.tree().digest());
                perform(store, append(41, 40));
            }
            assertEquals(zxid(41), start().logEnd());
            assertEquals(List.of(), named("suspect"));
        }
    }

    @Test
    void orderlyStopMakesEvenACorruptEndHarmless() throws IOException {
        killedMember(true);
        try (Store store = open()) {
            store.flush(tree(40));
        }
        byte[] garbage = new byte[disk.read(lastSegment()).length];
        random.nextBytes(garbage);
        disk.open(lastSegment()).write(0, ByteBuffer.wrap(garbage));
        try (Store store = open()) {
            assertNull(store.recovered().damage());
            assertEquals(tree(40).digest(), store.recovered().tree().digest());
            perform(store, append(41, 40));
        }
        assertEquals(List.of(), start().warnings());
        assertEquals(zxid(41), start().logEnd());
    }

    @Test
    void logCanBeTruncatedToACheckpointWhoseEntryIsCorrupt() throws IOException {
        try (Store store = open()) {
            perform(store, new DiskOp.StoreEpochs(1, 1));
            for (long i = 1; i <= 4; i++) {
                perform(store, append(i, 0));
            }
            store.flush(tree(2));
        }
        corrupt(2);
        try (Store store = open()) {
            perform(store, new DiskOp.Truncate(zxid(2)), append(3, 2));
        }
        assertEquals(zxid(3), start().logEnd());
        assertNull(start().damage());
    }

    @Test
    void suspectFilesStayUntilTheRepair() throws IOException {
        MemberIdentity identity = killedMember(true);
        corrupt(33);
        for (int starts = 0; starts < 2; starts++) {
            try (Store store = open()) {
                RecoveredData found = store.recovered();
                assertEquals(new LogDamage(1, zxid(40), false), found.damage());
                assertEquals(zxid(32), found.logEnd());
                assertEquals(identity.incarnation(), found.identity().incarnation());
                assertEquals(range(34, 40), suspects(store));
            }
        }
        try (Store store = open()) {
            perform(store, new DiskOp.ForgetDamage());
        }
        assertNull(start().damage());
        assertEquals(List.of(), named("suspect"));
    }

    @Test
    void lostRecordOfTheDamageDoesNotMakeTheLogLookIntact() throws IOException {
        killedMember(true);
        corrupt(33);
        var _ = start();
        disk.delete("damage");
        assertEquals(LogDamage.unknown(1), start().damage());
    }

    /// @param loss a power loss may undo the last writes of the end marker
    @ParameterizedTest
    @ValueSource(strings = {"KEPT", "DROPPED"})
    void missingLastSegmentIsNoticed(CrashingDisk.Loss loss) throws IOException {
        crashedMember(false, loss);
        disk.delete(lastSegment());
        RecoveredData found = start();
        LogDamage damage = Objects.requireNonNull(found.damage());
        assertTrue(damage.provenZxid() > found.logEnd() && damage.isOpenEnded(), damage::toString);
    }

    @Test
    void initialHistoryIsProvenWithoutTheEndMarker() throws IOException {
        killedMember(true);
        try (Store store = open()) {
            perform(store, new DiskOp.StoreEpochs(2, 2));
        }
        disk.delete("log.1/end");
        corrupt(40);
        assertEquals(new LogDamage(2, zxid(40), true), start().damage());
    }

    @Test
    void lostCheckpointIsRebuiltFromACompleteLog() throws IOException {
        killedMember(false);
        disk.delete("state.1");
        RecoveredData found = start();
        assertNull(found.damage());
        assertEquals(zxid(39), found.checkpoint().zxid());
        assertEquals(zxid(40), found.logEnd());
        assertEquals(tree(39).digest(), start().tree().digest());
    }

    @Test
    void logAfterAnEmptiedCheckpointIsNotHeldInTheHeap() throws IOException {
        killedMember(false);
        CheckpointStore.create(disk, opener, "state.1");
        options = options.withMemory(new StoreOptions.Memory(_ -> 2000, 1000), 1000);
        for (int starts = 0; starts < 2; starts++) {
            try (Store store = open()) {
                RecoveredData found = store.recovered();
                assertNull(found.damage());
                assertEquals(zxid(39), store.checkpointZxid());
                assertEquals(1, found.log().size());
                assertEquals(tree(39).digest(), found.tree().digest());
            }
        }
    }

    /// An earlier release leaves the end marker as it is, and stores no `synced` with the epochs.
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void truncationByAnEarlierReleaseIsNoDamage(boolean wasRolledBack) throws IOException {
        killedMember(true);
        byte[] marker = disk.read("log.1/end");
        try (Store store = open()) {
            perform(store, new DiskOp.Truncate(zxid(39)), new DiskOp.StoreEpochs(2, 2));
        }
        disk.open("log.1/end").write(0, ByteBuffer.wrap(marker));
        if (wasRolledBack) {
            byte[] slot =
                    KeyValueFile.bytes(
                            2, Map.of("sequence", "100", "accepted", "2", "current", "2"));
            disk.open("epochs").write(0, ByteBuffer.allocate(8192).put(0, slot));
        }
        for (int starts = 0; starts < 2; starts++) {
            RecoveredData found = start();
            assertEquals(zxid(39), found.logEnd());
            assertEquals(wasRolledBack ? null : new LogDamage(2, zxid(40), true), found.damage());
        }
    }

    @Test
    void suspectFilesTellHowFarTheyWereCommitted() throws IOException {
        killedMember(true);
        corrupt(33);
        try (Store store = open()) {
            LogSearch.Run run = Objects.requireNonNull(store.searchLogs(zxid(35), 1));
            assertEquals(zxid(35), run.committed());
        }
    }

    @Test
    void logWithoutItsCheckpointStillServesOthers() throws IOException {
        killedMember(true);
        disk.delete("state.1");
        try (Store store = open()) {
            assertEquals(new LogDamage(1, zxid(40), false), store.recovered().damage());
            assertEquals(Zxid.NONE, store.recovered().logEnd());
            assertTrue(suspects(store).containsAll(range(31, 40)));
        }
    }

    @Test
    void lostLogDirectoryLeavesItsExtentUnknown() throws IOException {
        killedMember(true);
        disk.delete("log.1");
        RecoveredData found = start();
        assertEquals(LogDamage.unknown(1), found.damage());
        assertEquals(tree(30).digest(), found.tree().digest());
    }

    @ParameterizedTest
    @ValueSource(strings = {"CURRENT", "log.1/base", "log.1/end"})
    void fileThatTheOthersMakeUpForCostsNothing(String name) throws IOException {
        MemberIdentity identity = killedMember(true);
        CrashingDisk intact = disk;
        for (int at = -1; at < intact.read(name).length; at++) {
            disk = intact.after(CrashingDisk.Loss.KEPT, random);
            if (at < 0) {
                disk.delete(name);
            } else {
                disk.flip(name, at, random.nextInt(8));
            }
            RecoveredData found = start();
            assertNull(found.damage(), "byte " + at);
            assertEquals(identity.incarnation(), found.identity().incarnation());
            assertEquals(tree(39).digest(), found.tree().digest());
            assertEquals(List.of(), start().warnings(), "the file is written again");
        }
    }

    @Test
    void outdatedCurrentDoesNotDeleteTheData() throws IOException {
        killedMember(true);
        disk.rename("state.1", "state.2");
        disk.rename("log.1", "log.2");
        assertEquals(zxid(40), start().logEnd());
        assertEquals(new CurrentDirectories(2, 2), CurrentDirectories.read(disk));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void lostPromisesCostTheVoteButNotTheData(boolean isRolledBack) throws IOException {
        MemberIdentity identity = killedMember(true);
        if (isRolledBack) {
            EpochsFile.write(disk, Epochs.NONE);
        } else {
            disk.delete("epochs");
        }
        RecoveredData found = start();
        assertNotEquals(identity.incarnation(), found.identity().incarnation());
        assertEquals(zxid(40), found.logEnd());
        assertEquals(1, found.acceptedEpoch());
        assertEquals(found.identity().incarnation(), start().identity().incarnation());
    }

    /// Wherever a crash interrupts startup, the next start loses neither data nor the record of the
    /// damage.
    @ParameterizedTest
    @ValueSource(strings = {"entry", "checkpoint", "checkpoint and entry", "epochs and entry"})
    void crashDuringRecoveryLosesNothing(String lost) throws IOException {
        MemberIdentity identity = killedMember(lost.equals("checkpoint"));
        if (lost.contains("entry")) {
            corrupt(31);
        }
        disk.delete(
                lost.contains("checkpoint")
                        ? "state.1"
                        : lost.contains("epochs") ? "epochs" : "none");
        CrashingDisk damaged = disk.after(CrashingDisk.Loss.KEPT, random);
        long logEnd = start().logEnd();
        for (CrashingDisk.Loss loss : CrashingDisk.Loss.values()) {
            for (int at = 0; ; at++) {
                disk = damaged.after(CrashingDisk.Loss.KEPT, random);
                disk.crashAfter(at);
                try {
                    open().close();
                    assertTrue(at > 20, "crashes");
                    break;
                } catch (CrashingDisk.Crash _) {
                    disk = disk.after(loss, random);
                }
                try (Store store = open()) {
                    RecoveredData found = store.recovered();
                    String where = loss + " after " + at + " operations";
                    assertEquals(logEnd, found.logEnd(), where);
                    assertEquals(
                            zxid(40),
                            Objects.requireNonNull(found.damage(), where).provenZxid(),
                            where);
                    assertTrue(suspects(store).containsAll(range(32, 40)), where);
                    assertEquals(
                            lost.contains("epochs"),
                            identity.incarnation() != found.identity().incarnation(),
                            where);
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"entry", "last entry", "last segment", "log", "checkpoint"})
    void loneServerKeepsEverythingAndStops(String lost) throws IOException {
        options = options.withAlone(true);
        killedMember(true);
        switch (lost) {
            case "entry" -> corrupt(33);
            case "last entry" -> corrupt(40);
            case "last segment" -> disk.delete(lastSegment());
            case "log" -> disk.delete("log.1");
            default -> disk.delete("state.1");
        }
        List<String> files =
                List.of(disk.list(Disk.ROOT).toString(), disk.list("log.1").toString());
        for (int starts = 0; starts < 2; starts++) {
            var e = assertThrows(StoreException.class, this::open);
            assertTrue(String.valueOf(e.getMessage()).contains("which loses"), e::getMessage);
        }
        assertEquals(
                files, List.of(disk.list(Disk.ROOT).toString(), disk.list("log.1").toString()));
        assertNotNull(salvage(null).loss());
    }

    /// After a power loss the end marker may not include the last write.
    @Test
    void loneServerReportsAndKeepsAnUnreadableEnd() throws IOException {
        options = options.withAlone(true);
        crashedMember(true, CrashingDisk.Loss.DROPPED);
        corrupt(40);
        RecoveredData found = start();
        assertEquals(zxid(39), found.logEnd());
        assertNull(found.damage());
        assertTrue(
                found.warnings().getFirst().endsWith("are in aside.log.1"),
                found.warnings()::toString);
        assertFalse(disk.list("aside.log.1").isEmpty());
        assertEquals(List.of(), start().warnings());
    }

    /// `reconfig` has added a voter that the member's file does not declare.
    @ParameterizedTest
    @ValueSource(longs = {40, 41})
    void memberOfAGrownEnsembleIsNotALoneServer(long committed) throws IOException {
        options = options.withAlone(true);
        MemberIdentity identity = killedMember(true);
        try (Store store = open()) {
            Payload grow =
                    new TxnCodec()
                            .encode(
                                    new TxnHeader(0, 0, 0, 0, 1),
                                    new Txn.Configure(
                                            QuorumConfig.declared(
                                                    "e", List.of(voter(1), voter(2)))));
            perform(store, new DiskOp.Append(zxid(41), grow, zxid(40)));
            perform(store, append(42, committed), append(43, committed));
            perform(store, append(44, committed));
        }
        corrupt(44);
        disk.delete("epochs");
        RecoveredData found = start();
        assertEquals(new LogDamage(1, zxid(44), false), found.damage());
        assertNotEquals(identity.incarnation(), found.identity().incarnation());
    }

    @Test
    void salvageReportsAGapInALogThatIsAsideWithoutACheckpoint() throws IOException {
        killedMember(false);
        corrupt(33);
        disk.delete("state.1");
        StartupRecovery.distrust(disk, "it differs");
        var _ = start();
        Salvage found = salvage(null);
        assertEquals(zxid(32), found.tree().zxid());
        assertTrue(String.valueOf(found.loss()).contains("aside.log.1 lacks"), found::loss);
    }

    @Test
    void salvageReportsTheGapButNotWhatARemainderNeverHad() throws IOException {
        killedMember(true);
        corrupt(33);
        var _ = start();
        StartupRecovery.distrust(disk, "it differs");
        var _ = start();
        assertEquals(
                "aside.log.1.2 lacks the transactions after 0x100000020 up to 0x100000021",
                salvage(null).loss());
    }

    @Test
    void salvageOfOldDataReportsThatTheLogInUseHasLaterWrites() throws IOException {
        killedMember(true);
        StartupRecovery.distrust(disk, "it differs");
        var _ = start();
        disk.delete("log.1");
        TxnLog.create(disk, "log.1", Zxid.of(2, 9), options, random::nextLong, new LogMetrics())
                .close();
        Salvage found = salvage(null);
        assertEquals(zxid(40), found.tree().zxid());
        assertNotNull(found.loss());
    }

    @Test
    void secondResetKeepsWhatTheFirstMovedAside() throws IOException {
        killedMember(true);
        for (int resets = 0; resets < 2; resets++) {
            StartupRecovery.distrust(disk, "it differs");
            assertEquals(Zxid.NONE, start().logEnd());
        }
        Salvage found = salvage(null);
        assertEquals("aside.state.1", found.source().checkpoint());
        assertEquals(tree(40).digest(), found.tree().digest());
        assertNull(found.loss());
    }

    @Test
    void salvageJoinsTheLogWithItsSuspectFiles() throws IOException {
        killedMember(false);
        corrupt(33);
        try (Store store = open()) {
            Salvage before = salvage(null);
            assertEquals(zxid(32), before.tree().zxid());
            assertTrue(
                    String.valueOf(before.loss()).contains("once reached 0x100000028"),
                    before::loss);
            perform(store, append(33, 32));
        }
        assertEquals(tree(40).digest(), salvage(null).tree().digest());
        assertNull(salvage(null).loss());
        assertEquals(tree(40).digest(), salvage(Salvage.NO_CHECKPOINT).tree().digest());
        assertThrows(StoreException.class, () -> salvage("state.9"));
    }
}
