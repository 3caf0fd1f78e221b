package dev.ensemble.server.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.zab.DiskOp;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

@Timeout(600)
final class TwoVolumesTest {
    @TempDir private Path directory = Path.of("");

    private final Random ids = new Random(1);

    private Store open(String state, String log, int myid) throws IOException {
        return open(state, log, myid, StoreOptions.DEFAULT);
    }

    private Store open(String state, String log, int myid, StoreOptions options)
            throws IOException {
        return Store.open(
                directory.resolve(state),
                directory.resolve(log),
                myid,
                HashKey.KNOWN,
                options,
                null);
    }

    /// Writes the data of a member with five transactions and a checkpoint at the third.
    private MemberIdentity write(String state, String log, int myid) throws Exception {
        try (Store store = open(state, log, myid)) {
            MemberIdentity blank = store.recovered().identity();
            var identity =
                    new MemberIdentity(
                            MemberIdentity.State.MEMBER,
                            "e",
                            myid,
                            blank.incarnation(),
                            blank.starts(),
                            Map.of());
            TestStores.writeZnodes(
                    store,
                    1,
                    5,
                    3,
                    new DiskOp.StoreIdentity(identity),
                    new DiskOp.StoreEpochs(1, 1));
            return identity;
        }
    }

    private List<String> names(String of) throws IOException {
        try (Stream<Path> names = Files.list(directory.resolve(of))) {
            return names.map(each -> each.getFileName() + "").sorted().toList();
        }
    }

    private static String rejection(Throwable rejected) {
        return rejected.getMessage() + "";
    }

    @Test
    @DisplayName("b347: the log is stored in dataLogDir and the state in dataDir")
    void logAndStateAreKeptOnTwoVolumes() throws Exception {
        MemberIdentity identity = write("s", "l", 1);
        assertEquals(List.of("lock", "state-identity", "state.1"), names("s"));
        assertTrue(names("l").containsAll(List.of("CURRENT", "epochs", "identity", "log.1")));
        assertFalse(names("l").toString().contains("state"), () -> "" + directory);
        try (Store store = open("s", "l", 1)) {
            RecoveredData found = store.recovered();
            assertEquals(List.of(), found.warnings());
            assertEquals(identity.incarnation(), found.identity().incarnation());
            assertEquals(Zxid.of(1, 3), found.checkpoint().zxid());
            assertEquals(Zxid.of(1, 5), found.logEnd());
            assertThrows(StoreException.class, () -> open("s", "l", 1), "it is in use");
        }
        assertThrows(StoreException.class, () -> open("s", "l", 2));
    }

    @Test
    @DisplayName("b347: dataDir and dataLogDir can be the same folder")
    void sameDirectoryForBothIsOneVolume() throws Exception {
        write("d", "d", 1);
        try (Store store = open("d", "d", 1)) {
            assertEquals(Zxid.of(1, 5), store.recovered().logEnd());
        }
        assertTrue(names("d").containsAll(List.of("CURRENT", "log.1", "state.1")));
    }

    @Test
    void volumesOfDifferentMembersAreRejected() throws Exception {
        write("s1", "l1", 1);
        write("s2", "l2", 2);
        write("s3", "l3", 1);
        for (String state : new String[] {"s2", "s3"}) {
            StoreException rejected =
                    assertThrows(StoreException.class, () -> open(state, "l1", 1));
            assertTrue(
                    rejection(rejected).contains("belong to different members"),
                    rejection(rejected));
        }
        StoreException noLog = assertThrows(StoreException.class, () -> open("s1", "new", 1));
        assertTrue(rejection(noLog).contains("whose log is not in dataLogDir"), rejection(noLog));
        // The rejected starts changed nothing, so the matching pairs still open.
        open("s1", "l1", 1).close();
        open("s2", "l2", 2).close();
    }

    @Test
    void lostStateVolumeIsRebuiltFromACompleteLog() throws Exception {
        MemberIdentity before = write("s", "l", 1);
        long logEnd;
        try (Store store = open("s", "l", 1)) {
            logEnd = store.recovered().logEnd();
        }
        try (Store store = open("new", "l", 1)) {
            RecoveredData found = store.recovered();
            assertEquals(before.incarnation(), found.identity().incarnation());
            assertEquals(logEnd, found.logEnd());
            assertEquals(1, found.warnings().size());
        }
        open("new", "l", 1).close();
    }

    /// Only with `trustEmptyLog`, since the volume might just not be mounted.
    @Test
    void lostLogChangesTheIncarnationIfTrusted() throws Exception {
        MemberIdentity before = write("s", "l", 1);
        StoreOptions trusting = StoreOptions.DEFAULT.withTrustEmptyLog(true);
        Files.createDirectories(directory.resolve("new"));
        Files.writeString(directory.resolve("new/identity.tmp"), "half writ");
        try (Store store = open("s", "new", 1, trusting)) {
            RecoveredData found = store.recovered();
            assertEquals(MemberIdentity.State.BLANK, found.identity().state());
            assertEquals("e", found.identity().ensembleId());
            assertNotEquals(before.incarnation(), found.identity().incarnation());
            assertEquals(Zxid.NONE, found.logEnd());
            assertEquals(1, found.warnings().size());
        }
        assertTrue(names("s").contains("aside.state.1"), names("s").toString());
        open("s", "new", 1).close();
        StoreException rejected =
                assertThrows(StoreException.class, () -> open("s", "l", 1, trusting));
        assertTrue(rejection(rejected).contains("incarnation"), rejection(rejected));
    }

    /// Crashes before each disk operation, on either volume.
    @ParameterizedTest
    @EnumSource
    void crashWhileHandlingALostLog(CrashingDisk.Loss loss) throws IOException {
        for (boolean ofLog : new boolean[] {true, false}) {
            long at = 0;
            while (loseLog(loss, ofLog, at)) {
                at++;
            }
            assertTrue(at > 3, "too little work: " + at);
        }
    }

    /// Returns whether the crash happened.
    private boolean loseLog(CrashingDisk.Loss loss, boolean ofLog, long crashAfter)
            throws IOException {
        var log = new CrashingDisk();
        var state = new CrashingDisk();
        restore(log, state, null);
        long before = IdentityFile.read(log).incarnation();
        var empty = new CrashingDisk();
        (ofLog ? empty : state).crashAfter(crashAfter);
        boolean crashed = false;
        RecoveredData found;
        try (Store store = open(empty, state)) {
            found = store.recovered();
        } catch (CrashingDisk.Crash _) {
            crashed = true;
            CrashingDisk log2 = empty.after(loss, new Random(crashAfter));
            CrashingDisk state2 = state.after(loss, new Random(crashAfter));
            try (Store store = open(log2, state2)) {
                found = store.recovered();
            }
        }
        String where = "crash before operation " + crashAfter + " of " + (ofLog ? "log" : "state");
        assertEquals(MemberIdentity.State.BLANK, found.identity().state(), where);
        assertEquals("e", found.identity().ensembleId(), where);
        assertNotEquals(before, found.identity().incarnation(), where);
        assertEquals(Zxid.NONE, found.logEnd(), where);
        return crashed;
    }

    private Store open(CrashingDisk log, CrashingDisk state) throws IOException {
        return Store.open(
                TwoVolumes.of(log, state, true),
                name -> FileCheckpointEngine.open(state, name),
                1,
                HashKey.KNOWN,
                StoreOptions.DEFAULT,
                ids::nextLong);
    }

    /// Interrupts a restore over existing data before each disk operation, on either volume. The
    /// next restore must complete it.
    @ParameterizedTest
    @EnumSource
    void interruptedRestoreIsCompletedByTheNextOne(CrashingDisk.Loss loss) throws IOException {
        for (boolean ofLog : new boolean[] {true, false}) {
            long at = 0;
            while (restoreTwice(loss, ofLog, at)) {
                at++;
            }
            assertTrue(at > 3, "too little work: " + at);
        }
    }

    /// Returns whether the crash happened.
    private boolean restoreTwice(CrashingDisk.Loss loss, boolean ofLog, long crashAfter)
            throws IOException {
        var log = new CrashingDisk();
        var state = new CrashingDisk();
        restore(log, state, null);
        (ofLog ? log : state).crashAfter(crashAfter);
        boolean crashed = false;
        try {
            restore(log, state, "again");
        } catch (CrashingDisk.Crash _) {
            crashed = true;
            log = log.after(loss, new Random(crashAfter));
            state = state.after(loss, new Random(crashAfter));
            restore(log, state, "again");
        }
        String where = "crash before operation " + crashAfter + " of " + (ofLog ? "log" : "state");
        var random = new Random(crashAfter);
        try (Store store = open(log.after(loss, random), state.after(loss, random))) {
            RecoveredData found = store.recovered();
            assertEquals(MemberIdentity.State.MEMBER, found.identity().state(), where);
            assertEquals(List.of(), found.warnings(), where);
            assertEquals("again", store.quorumLossRecoveryId(), where);
        }
        return crashed;
    }

    private void restore(CrashingDisk log, CrashingDisk state, @Nullable String recovery)
            throws IOException {
        var self =
                new QuorumConfig.Server(
                        1, "m1", 2888, 3888, QuorumConfig.Role.PARTICIPANT, null, 0);
        new BackupRestore(
                        TwoVolumes.of(log, state, true),
                        name -> FileCheckpointEngine.open(state, name),
                        StoreOptions.DEFAULT,
                        ids::nextLong)
                .restore(
                        BackupRestoreTest.tree(3),
                        new BackupRestore.Target("e", self, 0, recovery),
                        1000);
    }

    /// The member has not voted yet, so it may still help to form an ensemble.
    @Test
    void emptyMemberThatLosesItsLogStaysEmpty() throws Exception {
        open("s", "l", 1).close();
        try (Store store = open("s", "new", 1, StoreOptions.DEFAULT.withTrustEmptyLog(true))) {
            assertEquals(MemberIdentity.State.BLANK, store.recovered().identity().state());
            assertEquals("", store.recovered().identity().ensembleId());
            assertEquals(List.of(), store.recovered().warnings());
        }
    }

    /// A log directory that still has files is not a lost volume.
    @Test
    void damagedLogIsNotTreatedAsLostVolume() throws Exception {
        write("s", "l", 1);
        Files.delete(directory.resolve("l/identity"));
        StoreException rejected =
                assertThrows(
                        StoreException.class,
                        () -> open("s", "l", 1, StoreOptions.DEFAULT.withTrustEmptyLog(true)));
        assertTrue(
                rejection(rejected).contains("whose log is not in dataLogDir"),
                rejection(rejected));
    }

    @Test
    void dataIsMovedToTwoVolumesAsTheErrorSays() throws Exception {
        MemberIdentity identity = write("d", "d", 1);
        StoreException rejected = assertThrows(StoreException.class, () -> open("d", "l", 1));
        assertTrue(
                rejection(rejected).contains("copy the file identity back"), rejection(rejected));
        for (String name : names("d")) {
            if (!name.startsWith("state.")) {
                Files.move(
                        directory.resolve("d/" + name),
                        directory.resolve("l/" + name),
                        StandardCopyOption.REPLACE_EXISTING);
            }
        }
        Files.copy(directory.resolve("l/identity"), directory.resolve("d/state-identity"));
        try (Store store = open("d", "l", 1)) {
            assertEquals(identity.incarnation(), store.recovered().identity().incarnation());
            assertEquals(Zxid.of(1, 5), store.recovered().logEnd());
        }
        assertThrows(StoreException.class, () -> open("d", "d", 1));
    }
}
