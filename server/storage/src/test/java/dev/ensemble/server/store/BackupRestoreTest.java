package dev.ensemble.server.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.state.CheckpointEngine;
import dev.ensemble.server.store.state.CheckpointStore;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/// Restores backups, with crashes at every point.
final class BackupRestoreTest {
    private static final StoreOptions SMALL = TestStoreOptions.TINY;
    private static final QuorumConfig.Server SELF = line(4);
    private static final long TIME = 1_800_000_000_000L;

    private static final long HOUR = 3_600_000;

    private final Random ids = new Random(1);

    private static QuorumConfig.Server line(int myid) {
        return new QuorumConfig.Server(
                myid, "m" + myid, 2888, 3888, QuorumConfig.Role.PARTICIPANT, null, 0);
    }

    /// Returns a tree of three members in epoch 6, with the znodes `/a/1` to `/a/N` and two
    /// sessions with one ephemeral znode each.
    static Tree tree(int znodes) {
        var all = QuorumConfig.declared("orders", List.of(line(1), line(2), line(3)));
        Tree tree = apply(Tree.initial(), 0, new Txn.Configure(all.withFeatureLevel(2)));
        tree = with(tree, "/a", new byte[0]);
        for (int i = 1; i <= znodes; i++) {
            tree = with(tree, "/a/" + i, new byte[i % 100]);
        }
        for (int i = 0; i < 2; i++) {
            tree = apply(tree, 0, new Txn.CreateSession(30_000, new byte[16]));
            long[] session = new long[1];
            tree.forEachSession(each -> session[0] = Math.max(session[0], each.id()));
            tree =
                    apply(
                            tree,
                            session[0],
                            new Txn.Create("/a/e" + i, new byte[1], Acl.OPEN, session[0]));
        }
        return tree;
    }

    static Tree with(Tree tree, String path, byte[] data) {
        return apply(tree, 0, new Txn.Create(path, data, Acl.OPEN, 0));
    }

    private static Tree apply(Tree tree, long session, Txn txn) {
        long zxid = tree.zxid() == 0 ? Zxid.of(6, 1) : tree.zxid() + 1;
        return tree.apply(zxid, new TxnHeader(session, 1, 1, 1, TIME), txn).tree();
    }

    private static BackupRestore.Target target(@Nullable String recovery) {
        return new BackupRestore.Target("copy", SELF, 9, recovery);
    }

    private BackupRestore restorer(CrashingDisk disk) {
        return new BackupRestore(disk, FileCheckpointEngine.on(disk), SMALL, ids::nextLong);
    }

    private Store open(CrashingDisk disk, @Nullable QuorumLossRecovery recovery)
            throws IOException {
        return TestStores.open(disk, 4, SMALL, recovery, ids);
    }

    private static void assertRestored(RecoveredData found, Tree backup) {
        MemberIdentity identity = found.identity();
        assertEquals(MemberIdentity.State.MEMBER, identity.state());
        assertEquals("copy", identity.ensembleId());
        Tree tree = found.tree();
        long epoch = Zxid.epoch(tree.zxid());
        assertTrue(epoch >= Zxid.clockEpoch(TIME), "above every epoch that clients may know");
        assertEquals(3, Zxid.counter(tree.zxid()));
        assertEquals(tree.zxid(), found.committedZxid());
        assertEquals(epoch, found.acceptedEpoch());
        assertEquals(epoch, found.currentEpoch());
        assertEquals(Set.of(4), tree.ensemble().voters());
        assertTrue(tree.ensemble().isVoter(4, identity.incarnation()));
        assertFalse(tree.ensemble().isVoter(4, identity.incarnation() + 1));
        assertEquals(2, tree.ensemble().featureLevel(), "the feature level is never lowered");
        assertEquals(0, tree.sessionCount());
        assertEquals(0, tree.ephemeralCount());
        assertEquals(backup.znodeCount() - 2, tree.znodeCount());
        assertNull(tree.stat("/a/e0"));
        assertEquals(backup.stat("/a/7"), tree.stat("/a/7"));
    }

    @Test
    void emptyDirectoryBecomesTheOnlyVoter() throws IOException {
        var disk = new CrashingDisk();
        Tree backup = tree(10);
        BackupRestore.Outcome restored = restorer(disk).restore(backup, target(null), TIME);
        assertTrue(restored.done());
        assertEquals(Zxid.of(Zxid.clockEpoch(TIME), 3), restored.zxid());
        assertEquals(2, restored.endedSessions());
        try (Store store = open(disk, null)) {
            assertRestored(store.recovered(), backup);
        }
    }

    /// Restores one member of an ensemble whose three members all start from the same data.
    private RecoveredData together(int myid, Tree backup, long time) throws IOException {
        var disk = new CrashingDisk();
        var all = QuorumConfig.declared("", List.of(line(1), line(2), line(3)));
        var target = new BackupRestore.Target("copy", line(myid), 9, null, true, all);
        restorer(disk).restore(backup, target, time);
        try (Store store = TestStores.open(disk, myid, SMALL, ids)) {
            return store.recovered();
        }
    }

    @Test
    void membersThatBeginTogetherKnowEachOther() throws IOException {
        Tree backup = tree(10);
        RecoveredData first = together(1, backup, TIME);
        RecoveredData second = together(2, backup, TIME + HOUR);
        assertEquals(Zxid.clockEpoch(TIME), first.acceptedEpoch(), "the leader takes a higher one");
        assertEquals(first.tree().zxid(), second.tree().zxid());
        assertEquals(first.tree().digest(), second.tree().digest());
        assertEquals(first.tree().ensemble(), second.tree().ensemble());
        assertEquals(Set.of(1, 2, 3), first.tree().ensemble().voters());
        assertTrue(first.tree().ensemble().isVoter(1, first.identity().incarnation()));
        assertTrue(first.tree().ensemble().isVoter(2, second.identity().incarnation()));

        RecoveredData other = together(2, with(backup, "/more", new byte[0]), TIME);
        assertFalse(
                first.tree().ensemble().isVoter(2, other.identity().incarnation()),
                "the vote of a member with other data must not count");
    }

    @Test
    void directoryWithDataIsRejected() throws IOException {
        var disk = new CrashingDisk();
        open(disk, null).close();
        IOException rejection =
                assertThrows(
                        StoreException.class,
                        () -> restorer(disk).restore(tree(1), target(null), TIME));
        assertTrue(
                String.valueOf(rejection.getMessage()).contains("identity"), rejection::toString);
        assertEquals(
                MemberIdentity.State.BLANK,
                open(disk, null).recovered().identity().state(),
                "untouched");
    }

    /// Crashes before each disk operation. The next start must reject the directory, find it empty
    /// or find everything, and the restore can be retried.
    @ParameterizedTest
    @EnumSource
    void crashBeforeEveryOperation(CrashingDisk.Loss loss) throws Exception {
        Tree backup = tree(10);
        long operations = run(backup, Long.MAX_VALUE, loss);
        assertTrue(operations > 30, "too little work: " + operations);
        CrashingDisk.crashBeforeEach(operations, loss, at -> run(backup, at, loss));
    }

    private long run(Tree backup, long crashAfter, CrashingDisk.Loss loss) throws Exception {
        var disk = new CrashingDisk();
        if (crashAfter < Long.MAX_VALUE) {
            disk.crashAfter(crashAfter);
        }
        try {
            restorer(disk).restore(backup, target(null), TIME);
        } catch (CrashingDisk.Crash _) {
            assertAllOrNothing(disk.after(loss, new Random(crashAfter)), backup);
            CrashingDisk found = disk.after(loss, new Random(crashAfter));
            if (!found.exists("identity")) {
                restorer(found).restore(backup, target(null), TIME);
            }
            assertRestored(open(found, null).recovered(), backup);
        }
        return disk.operations();
    }

    private void assertAllOrNothing(CrashingDisk found, Tree backup) throws IOException {
        try (Store store = open(found, null)) {
            if (store.recovered().identity().state() == MemberIdentity.State.BLANK) {
                assertEquals(Zxid.NONE, store.recovered().logEnd());
                assertFalse(store.recovered().mustRejoin());
            } else {
                assertRestored(store.recovered(), backup);
            }
        } catch (StoreException e) {
            assertTrue(
                    String.valueOf(e.getMessage()).contains("Run the same command again"),
                    e::toString);
        }
    }

    /// Restores over existing data, with a crash before each disk operation. The old data must be
    /// set aside, and a repeated restore with the same id must change nothing.
    @ParameterizedTest
    @EnumSource
    void crashWhileRestoringOverExistingData(CrashingDisk.Loss loss) throws Exception {
        Tree backup = tree(10);
        long operations = runInPlace(backup, Long.MAX_VALUE, loss);
        CrashingDisk.crashBeforeEach(operations, loss, at -> runInPlace(backup, at, loss));
    }

    private long runInPlace(Tree backup, long crashAfter, CrashingDisk.Loss loss) throws Exception {
        var disk = new CrashingDisk();
        Tree old = with(tree(2), "/old", new byte[3]);
        restorer(disk).restore(old, target(null), TIME - HOUR);
        long before = disk.operations();
        if (crashAfter < Long.MAX_VALUE) {
            disk.crashAfter(crashAfter);
        }
        var recovery = new QuorumLossRecovery("second", 4, 0);
        CrashingDisk found = disk;
        long count = 0;
        try {
            restorer(disk).restore(backup, target("second"), TIME);
            count = disk.operations() - before;
        } catch (CrashingDisk.Crash _) {
            assertOldOrNewOrNoStart(disk.after(loss, new Random(crashAfter)), backup);
            found = disk.after(loss, new Random(crashAfter));
            restorer(found).restore(backup, target("second"), TIME);
        }
        long incarnation;
        try (Store store = open(found, recovery)) {
            assertRestored(store.recovered(), backup);
            assertEquals("second", store.quorumLossRecoveryId());
            assertNull(store.recovered().tree().stat("/old"));
            incarnation = store.recovered().identity().incarnation();
        }
        assertTrue(
                found.list(Disk.ROOT).containsAll(List.of("aside.state.1", "aside.log.1")),
                "the old data is kept");
        CrashingDisk kept = found;
        assertNotNull(
                CheckpointStore.read(
                                kept,
                                directory -> FileCheckpointEngine.open(kept, directory),
                                "aside.state.1",
                                HashKey.KNOWN)
                        .stat("/old"));
        BackupRestore.Outcome again = restorer(kept).restore(backup, target("second"), TIME);
        assertFalse(again.done());
        try (Store store = open(kept, recovery)) {
            assertEquals(incarnation, store.recovered().identity().incarnation());
        }
        return count;
    }

    /// The member must never mistake an interrupted restore for corruption and start empty.
    private void assertOldOrNewOrNoStart(CrashingDisk found, Tree backup) throws IOException {
        try (Store store = open(found, null)) {
            if (store.recovered().tree().stat("/old") == null) {
                assertRestored(store.recovered(), backup);
            }
        } catch (StoreException e) {
            assertTrue(String.valueOf(e.getMessage()).contains("Run the same"), e::toString);
        }
    }

    private CrashingDisk diskWithOldData(long timeMillis) throws IOException {
        var disk = new CrashingDisk();
        restorer(disk).restore(with(tree(2), "/old", new byte[3]), target(null), timeMillis);
        return disk;
    }

    private void assertUntouched(CrashingDisk disk, List<String> files) throws IOException {
        assertEquals(files, disk.list(Disk.ROOT));
        try (Store store = open(disk, null)) {
            assertNotNull(store.recovered().tree().stat("/old"));
        }
    }

    @Test
    void existingDataStaysInUseIfTheDiskFills() throws IOException {
        CrashingDisk disk = diskWithOldData(TIME);
        List<String> files = disk.list(Disk.ROOT);
        disk.setFreeBytes(2000);
        assertThrows(
                IOException.class, () -> restorer(disk).restore(tree(200), target("second"), TIME));
        disk.setFreeBytes(1 << 30);
        assertUntouched(disk, files);
    }

    @Test
    void existingDataStaysInUseIfTheDiskLosesTheRestoredData() throws IOException {
        CrashingDisk disk = diskWithOldData(TIME);
        List<String> files = disk.list(Disk.ROOT);
        var opens = new AtomicInteger();
        CheckpointEngine.Opener losing =
                directory -> {
                    if (opens.incrementAndGet() == 2) {
                        disk.delete(directory);
                        disk.makeDirectory(directory);
                    }
                    return FileCheckpointEngine.open(disk, directory);
                };
        var restore = new BackupRestore(disk, losing, SMALL, ids::nextLong);
        assertThrows(
                CorruptDataException.class,
                () -> restore.restore(tree(10), target("second"), TIME));
        assertUntouched(disk, files);
    }

    @Test
    void noEmptyMemberStartsAfterAFailedRestore() {
        var disk = new CrashingDisk();
        disk.setFreeBytes(2000);
        assertThrows(
                IOException.class, () -> restorer(disk).restore(tree(200), target(null), TIME));
        disk.setFreeBytes(1 << 30);
        assertThrows(StoreException.class, () -> open(disk, null));
    }

    @Test
    void restoreInPlaceIsAboveTheReplacedDataEvenIfTheClockWentBack() throws IOException {
        CrashingDisk disk = diskWithOldData(TIME + 1000 * HOUR);
        long zxid = restorer(disk).restore(tree(10), target("second"), TIME).zxid();
        assertTrue(Zxid.epoch(zxid) > Zxid.clockEpoch(TIME + 1000 * HOUR));
    }

    @Test
    void restoreInPlaceReplacesCorruptIdentityAndEpochs() throws IOException {
        CrashingDisk disk = diskWithOldData(TIME);
        for (String name : List.of("identity", "epochs")) {
            try (Disk.File file = disk.create(name)) {
                file.write(0, ByteBuffer.wrap(new byte[] {1, 2, 3}));
            }
        }
        Tree backup = tree(10);
        restorer(disk).restore(backup, target("second"), TIME);
        assertRestored(open(disk, null).recovered(), backup);
    }

    @Test
    void dataOfAnotherMemberIsNotReplaced() throws IOException {
        var disk = new CrashingDisk();
        restorer(disk).restore(tree(1), target(null), TIME);
        var other = new BackupRestore.Target("copy", line(5), 0, "first");
        IOException rejection =
                assertThrows(
                        StoreException.class, () -> restorer(disk).restore(tree(1), other, TIME));
        assertTrue(String.valueOf(rejection.getMessage()).contains("myid 4"), rejection::toString);
        assertNotNull(open(disk, null).recovered().tree().stat("/a/1"));
    }
}
