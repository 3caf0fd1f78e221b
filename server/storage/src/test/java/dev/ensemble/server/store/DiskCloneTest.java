package dev.ensemble.server.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.DiskClone.Outcome;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.FileSystemDisk;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.state.RocksEngine;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.DiskOp;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

@Timeout(600)
final class DiskCloneTest {
    private static final long ACCEPTED_EPOCH = 90_000;
    private static final StoreOptions OPTIONS = TestStoreOptions.TINY;
    private static final QuorumConfig DECLARED =
            QuorumConfig.declared(
                    "new", IntStream.rangeClosed(1, 3).mapToObj(DiskCloneTest::line).toList());

    @TempDir private Path directory = Path.of("");

    private final List<String> warnings = new ArrayList<>();

    private static QuorumConfig.Server line(int myid) {
        return new QuorumConfig.Server(
                myid, "clone" + myid, 2888, 3888, QuorumConfig.Role.PARTICIPANT, null, 0);
    }

    private DiskCopy volumes(String name, boolean two) {
        return new DiskCopy(directory.resolve(name), directory.resolve(two ? name + "-log" : name));
    }

    private static Store open(DiskCopy at, int myid) throws IOException {
        return Store.open(
                at.stateDirectory(), at.logDirectory(), myid, HashKey.KNOWN, OPTIONS, null);
    }

    /// Appends znodes to the data of member 2. The last one is not known to be committed.
    ///
    /// @param checkpoint number of znodes in the checkpoint; 0 to leave it unchanged
    private static DiskCopy write(DiskCopy at, String ensemble, int znodes, int checkpoint)
            throws IOException, InterruptedException {
        try (Store store = open(at, 2)) {
            MemberIdentity identity =
                    store.recovered()
                            .identity()
                            .withState(MemberIdentity.State.MEMBER, ensemble, Map.of());
            TestStores.writeZnodes(
                    store,
                    1,
                    znodes,
                    checkpoint,
                    new DiskOp.StoreIdentity(identity),
                    new DiskOp.StoreEpochs(ACCEPTED_EPOCH, 1));
        }
        return at;
    }

    private static DiskClone.Request request(
            int myid, boolean allowsIncomplete, DiskCopy... copies) {
        return new DiskClone.Request(
                DECLARED, line(myid), myid == 1, List.of(copies), allowsIncomplete, 0);
    }

    private Outcome clone(DiskCopy own, int myid, DiskCopy... copies) throws IOException {
        return DiskClone.run(own, request(myid, false, copies), warnings::add, 0);
    }

    private static void assertSeed(DiskCopy at, int znodes) throws IOException {
        try (Store store = open(at, 1)) {
            RecoveredData found = store.recovered();
            assertEquals(List.of(), found.warnings());
            assertEquals("new", found.identity().ensembleId());
            assertEquals(Tree.initial().znodeCount() + znodes, found.tree().znodeCount());
            assertEquals(
                    Map.of(1, line(1).withIncarnation(found.identity().incarnation())),
                    found.tree().ensemble().members());
            assertTrue(Zxid.epoch(found.tree().zxid()) > ACCEPTED_EPOCH);
            assertTrue(store.awaitsMembers());
        }
    }

    private static void assertJoins(DiskCopy at, int myid) throws IOException {
        try (Store store = open(at, myid)) {
            RecoveredData found = store.recovered();
            assertTrue(found.mustRejoin(), "it must never form an ensemble");
            assertEquals("new", found.identity().ensembleId());
            assertEquals(Zxid.NONE, found.logEnd());
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }

    /// Returns a disk that simulates a kill before a change, once the shared count is used up.
    private static Disk killedAfter(Disk disk, AtomicInteger changes) {
        Set<String> changing = Set.of("makeDirectory", "rename");
        return (Disk)
                Proxy.newProxyInstance(
                        Disk.class.getClassLoader(),
                        new Class<?>[] {Disk.class},
                        (_, method, arguments) -> {
                            if (changing.contains(method.getName())
                                    && changes.getAndDecrement() <= 0) {
                                throw new CrashingDisk.Crash();
                            }
                            try {
                                return method.invoke(disk, arguments);
                            } catch (InvocationTargetException e) {
                                throw e.getCause();
                            }
                        });
    }

    /// Returns whether the clone was interrupted.
    private boolean cloneUntilKilled(DiskCopy own, int myid, int changes) throws IOException {
        var left = new AtomicInteger(changes);
        try (var state = FileSystemDisk.lock(own.stateDirectory());
                var logVolume =
                        own.hasTwoVolumes() ? FileSystemDisk.lock(own.logDirectory()) : state) {
            Disk log = killedAfter(logVolume, left);
            new DiskClone(
                            own,
                            own.hasTwoVolumes() ? killedAfter(state, left) : log,
                            log,
                            RocksEngine.opener(state),
                            request(myid, false),
                            warnings::add)
                    .run(0);
            return false;
        } catch (CrashingDisk.Crash _) {
            return true;
        }
    }

    @ParameterizedTest
    @CsvSource({"1, false", "1, true", "3, true"})
    void interruptedCloneInPlaceIsCompletedAndKeepsTheCopy(int myid, boolean two) throws Exception {
        DiskCopy original = write(volumes("original", two), "old", 5, 3);
        boolean wasKilled = true;
        for (int changes = 0; wasKilled; changes++) {
            DiskCopy own = volumes("own" + changes, two);
            copy(original.stateDirectory(), own.stateDirectory());
            if (two) {
                copy(original.logDirectory(), own.logDirectory());
            }
            wasKilled = cloneUntilKilled(own, myid, changes);
            if (!Files.exists(own.logDirectory().resolve("identity"))) {
                assertThrows(StoreException.class, () -> open(own, myid).close());
            }

            Outcome repeated = clone(own, myid);
            assertTrue(wasKilled || repeated instanceof Outcome.AlreadyDone);
            if (myid == 1) {
                assertSeed(own, 5);
            } else {
                assertJoins(own, myid);
            }
            var kept =
                    new DiskCopy(
                            own.stateDirectory().resolve(DiskClone.SOURCE),
                            own.logDirectory().resolve(DiskClone.SOURCE));
            assertEquals(Zxid.of(1, 5), kept.read().tree().zxid());
        }
        assertEquals(List.of(), warnings);
    }

    @Test
    void seedTakesTheNewestCopyAndOthersIgnoreTheirs() throws Exception {
        DiskCopy[] copies = {
            write(volumes("a", false), "old", 4, 0),
            write(volumes("b", true), "old", 6, 2),
            volumes("missing", false),
            write(volumes("c", false), "old", 5, 5)
        };
        var seeded =
                assertInstanceOf(Outcome.Seeded.class, clone(volumes("one", false), 1, copies));
        assertEquals(Zxid.of(1, 6), seeded.originalZxid());
        assertSeed(volumes("one", false), 6);
        assertEquals(1, warnings.size(), warnings::toString);

        assertInstanceOf(Outcome.Joins.class, clone(volumes("two", false), 2, copies));
        assertJoins(volumes("two", false), 2);
    }

    @Test
    void stateThatWasCopiedAfterTheLogIsComplete() throws Exception {
        DiskCopy running = write(volumes("running", true), "old", 3, 2);
        var snapshots = new DiskCopy(running.stateDirectory(), directory.resolve("earlier-log"));
        copy(running.logDirectory(), snapshots.logDirectory());
        write(running, "old", 7, 6);

        assertInstanceOf(Outcome.Seeded.class, clone(volumes("one", false), 1, snapshots));
        assertSeed(volumes("one", false), 6);
    }

    /// A snapshot may have caught half of a write that was never acked.
    @Test
    void interruptedWriteAtTheEndOfTheLogIsOnlyAWarning() throws Exception {
        DiskCopy own = write(volumes("own", false), "old", 3, 2);
        Path segment = lastSegment(own);
        int end = new String(Files.readAllBytes(segment), ISO_8859_1).indexOf("/z3") + 64;
        try (var file = new RandomAccessFile(segment.toFile(), "rw")) {
            file.seek(end);
            file.writeBytes("the second half of a batch");
        }
        Files.delete(segment.resolveSibling("end")); // It marks the log as closed.
        assertInstanceOf(Outcome.Seeded.class, clone(own, 1));
        assertSeed(own, 3);
        assertTrue(
                warnings.toString().contains("unreadable after 0x100000003"), warnings::toString);
    }

    @ParameterizedTest
    @CsvSource({"1, false", "1, true", "3, true"})
    void evidenceOfDamageIsKeptButNotInherited(int myid, boolean two) throws Exception {
        DiskCopy own = write(volumes("own", two), "old", 3, 3);
        write(own, "old", 6, 0);
        Path segment = lastSegment(own);
        int at = new String(Files.readAllBytes(segment), ISO_8859_1).indexOf("/z6");
        try (var file = new RandomAccessFile(segment.toFile(), "rw")) {
            file.seek(at);
            file.write(0);
        }
        open(own, 2).close();

        DiskClone.run(own, request(myid, true), warnings::add, 0);
        for (String name : List.of("damage", "suspect.log.1")) {
            assertFalse(Files.exists(own.logDirectory().resolve(name)), name);
            assertTrue(
                    Files.exists(own.logDirectory().resolve(DiskClone.SOURCE).resolve(name)), name);
        }
    }

    private static Path lastSegment(DiskCopy at) throws IOException {
        try (Stream<Path> files = Files.list(at.logDirectory().resolve("log.1"))) {
            return files.filter(file -> file.toString().endsWith(".log"))
                    .sorted()
                    .toList()
                    .getLast();
        }
    }

    @Test
    void corruptCopyIsUsedOnlyOnRequest() throws Exception {
        DiskCopy own = write(volumes("own", false), "old", 3, 3);
        write(own, "old", 5, 0);
        Path segment = lastSegment(own);
        int at = new String(Files.readAllBytes(segment), ISO_8859_1).indexOf("/z4");
        write(own, "old", 6, 0);
        try (var file = new RandomAccessFile(segment.toFile(), "rw")) {
            file.seek(at);
            file.write(0);
        }

        var rejected = assertInstanceOf(Outcome.Unusable.class, clone(own, 1));
        assertTrue(rejected.reason().contains("--allow-incomplete"), rejected::reason);
        assertFalse(Files.exists(own.logDirectory().resolve(DiskClone.SOURCE)));

        DiskClone.run(own, request(1, true), warnings::add, 0);
        assertSeed(own, 3);
        assertNotEquals(List.of(), warnings);
    }

    @Test
    void directoriesInUseOrWithOtherContentAreRejected() throws Exception {
        DiskCopy copy = write(volumes("copy", false), "old", 2, 0);
        DiskCopy empty = volumes("empty", false);
        try (var _ = open(copy, 2)) {
            assertThrows(StoreException.class, () -> clone(copy, 1));
            assertThrows(StoreException.class, () -> clone(empty, 1, copy));
        }
        assertInstanceOf(Outcome.Unusable.class, clone(empty, 1));

        DiskCopy other = write(volumes("other", true), "other", 2, 1);
        assertThrows(StoreException.class, () -> clone(other, 1, copy));
        assertInstanceOf(Outcome.Unusable.class, clone(empty, 1, copy, other));
        var withoutLog = new DiskCopy(other.stateDirectory(), directory.resolve("unmounted"));
        assertThrows(StoreException.class, () -> clone(withoutLog, 2));
        DiskCopy third = write(volumes("third", true), "other", 2, 1);
        var mixed = new DiskCopy(other.stateDirectory(), third.logDirectory());
        assertInstanceOf(Outcome.Unusable.class, clone(empty, 1, mixed));
    }

    @Test
    void originalsEnsembleIdIsRejected() throws Exception {
        DiskCopy copy = write(volumes("copy", false), "new", 2, 0);
        try (Store store = open(copy, 2)) {
            store.keepDeclaredAddresses(Set.of("production1:2888"));
        }
        assertInstanceOf(Outcome.SameEnsembleId.class, clone(copy, 1));
        assertInstanceOf(Outcome.Unusable.class, clone(volumes("empty", false), 1, copy));
    }
}
