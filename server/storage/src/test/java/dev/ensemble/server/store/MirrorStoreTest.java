package dev.ensemble.server.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.tree.Tree;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.Set;

/// A mirror stores its tree and becomes a member, with crashes at every point.
final class MirrorStoreTest {
    private static final StoreOptions SMALL = TestStoreOptions.TINY;
    private static final QuorumConfig.Server SELF =
            new QuorumConfig.Server(4, "m4", 2888, 3888, QuorumConfig.Role.PARTICIPANT, null, 0);
    private static final BackupRestore.Target TARGET =
            new BackupRestore.Target("moved", SELF, 9, null, true);

    private final Random ids = new Random(1);

    private MirrorStore open(CrashingDisk disk) throws IOException {
        return TestStores.openMirror(disk, SMALL, ids);
    }

    private Store openMember(CrashingDisk disk) throws IOException {
        return TestStores.open(disk, 4, SMALL, null, ids);
    }

    /// Completes the remaining steps, from any state in which a crash may have left the directory.
    private void mirrorAndCut(CrashingDisk disk, Tree first, Tree last) throws IOException {
        if (disk.exists(IdentityFile.FILE.name())) {
            return;
        }
        try (MirrorStore store = open(disk)) {
            if (!store.isSealed()) {
                // The other ensemble may never commit what only the last tree has.
                assertTrue(Set.of(Zxid.NONE, first.zxid()).contains(store.tree().zxid()));
                store.flush(first);
                store.seal(last);
            }
            long _ = store.finish(store.tree(), TARGET, 1000);
        }
    }

    private void assertMember(CrashingDisk disk, Tree last) throws IOException {
        try (Store store = openMember(disk)) {
            RecoveredData found = store.recovered();
            MemberIdentity identity = found.identity();
            assertEquals(MemberIdentity.State.MEMBER, identity.state());
            assertEquals("moved", identity.ensembleId());
            Tree tree = found.tree();
            assertEquals(Zxid.of(Zxid.epochAfterDataLoss(9), 1), tree.zxid());
            assertEquals(tree.zxid(), found.committedZxid());
            assertTrue(tree.ensemble().isVoter(4, identity.incarnation()));
            assertEquals(Set.of(4), tree.ensemble().voters());
            assertEquals(last.znodeCount(), tree.znodeCount());
            assertEquals(2, tree.sessionCount());
            assertNotNull(tree.stat("/a/e0"));
            assertEquals(last.stat("/after"), tree.stat("/after"));
        }
    }

    @ParameterizedTest
    @EnumSource
    void crashBeforeEveryOperation(CrashingDisk.Loss loss) throws Exception {
        Tree first = BackupRestoreTest.tree(10);
        Tree last = BackupRestoreTest.with(first, "/after", new byte[3]);
        var whole = new CrashingDisk();
        mirrorAndCut(whole, first, last);
        long operations = whole.operations();
        assertMember(whole, last);
        assertTrue(operations > 30, "too little work: " + operations);
        for (long at = 0; at < operations; at++) {
            var disk = new CrashingDisk();
            disk.crashAfter(at);
            try {
                mirrorAndCut(disk, first, last);
            } catch (CrashingDisk.Crash _) {
                disk = disk.after(loss, new Random(at));
            }
            try {
                mirrorAndCut(disk, first, last);
                assertMember(disk, last);
            } catch (AssertionError | Exception e) {
                throw new AssertionError("crash before operation " + at + ", " + loss, e);
            }
        }
    }

    @Test
    void noMemberStartsInAMirrorAndNoMirrorInOtherData() throws IOException {
        var disk = new CrashingDisk();
        open(disk).close();
        var e = assertThrows(StoreException.class, () -> openMember(disk));
        assertTrue(String.valueOf(e.getMessage()).contains("ensemble mirror start"), e::toString);

        var member = new CrashingDisk();
        openMember(member).close();
        assertThrows(StoreException.class, () -> open(member));

        var other = new CrashingDisk();
        other.makeDirectory("state.7");
        e = assertThrows(StoreException.class, () -> open(other));
        assertTrue(String.valueOf(e.getMessage()).contains("state.7"), e::toString);
        assertEquals(List.of("state.7"), other.list(Disk.ROOT));
    }
}
