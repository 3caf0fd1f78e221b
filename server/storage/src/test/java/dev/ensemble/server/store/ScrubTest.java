package dev.ensemble.server.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.HistoryLimits;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.history.UndoFiles;
import dev.ensemble.server.store.log.LogEntry;
import dev.ensemble.server.store.log.LogFormat;
import dev.ensemble.server.store.log.LogReader;
import dev.ensemble.server.store.log.Segment;
import dev.ensemble.server.store.state.CurrentDirectories;
import dev.ensemble.server.testkit.TestEffort;
import dev.ensemble.server.zab.DiskOp;
import dev.ensemble.server.zab.liveness.StartCounters;
import dev.ensemble.server.zab.liveness.StartId;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/// Corrupts each kind of file of a running store on a [CrashingDisk]. [StoreModel] checks that the
/// next start has every confirmed operation.
final class ScrubTest {
    enum Target {
        IDENTITY,
        EPOCHS,
        CURRENT,
        STARTS,
        LOG_BASE,
        LOG_END,
        STATE,
        FIRST_SEGMENT,
        LAST_SEGMENT,
        UNDO_FILE
    }

    enum Fault {
        FLIPPED_BIT,
        TRUNCATED,
        DELETED,
        READ_ERROR
    }

    static LongStream seeds() {
        return LongStream.range(0, Long.getLong("ensemble.seeds", TestEffort.times(5)));
    }

    /// A store with several segments and undo files, and a log beyond its checkpoint.
    private static final class Member {
        final CrashingDisk disk = new CrashingDisk();
        final StoreModel model;
        final Store store;
        final Scrub scrub;
        final Random random;

        /// Its oldest segment is deleted, so that a start needs the checkpoint.
        Member(long seed) throws Exception {
            this(seed, false);
        }

        Member(long seed, boolean hasCompleteLog) throws Exception {
            random = new Random(seed);
            model = new StoreModel(seed);
            model.open(disk);
            store = model.store();
            store.setLogRetention(new StoreOptions.LogRetention(100, 0, 0));
            store.keep(new StartCounters(Map.of(7L, new StartId(1, 2))));
            for (int i = 0; i < 2 || segments().size() < 4; i++) {
                model.append();
                model.append();
                model.publishCommitted(true);
                model.flush();
            }
            if (!hasCompleteLog) {
                store.setLowOnSpace(true);
                long first = store.diskOperations().logContent().segments().getFirst().last();
                store.diskOperations().perform(List.of(new DiskOperations.TrimLog(first)), _ -> {});
                store.setLowOnSpace(false);
            }
            model.append();
            model.publishCommitted(true);
            scrub = store.scrub(store::flush, () -> {});
        }

        List<Finding> pass() throws IOException {
            scrub.run(_ -> {});
            return scrub.findings();
        }

        List<String> segments() throws IOException {
            return files(CurrentDirectories.read(disk).logDirectory(), Segment::isName);
        }

        List<String> undoFiles() throws IOException {
            String directory = CurrentDirectories.read(disk).stateDirectory();
            return files(directory, name -> name.endsWith(UndoFiles.SUFFIX));
        }

        private List<String> files(String directory, Predicate<String> wanted) {
            return disk.list(directory).stream()
                    .filter(wanted)
                    .map(n -> directory + "/" + n)
                    .toList();
        }

        String file(Target target) throws IOException {
            return switch (target) {
                case IDENTITY -> "identity";
                case EPOCHS -> "epochs";
                case CURRENT -> "CURRENT";
                case STARTS -> "starts";
                case LOG_BASE -> "log.1/base";
                case LOG_END -> "log.1/end";
                case STATE -> "state.1/all";
                case FIRST_SEGMENT -> segments().getFirst();
                case LAST_SEGMENT -> segments().getLast();
                case UNDO_FILE -> undoFiles().getLast();
            };
        }

        void damage(String name, Fault fault) throws IOException {
            switch (fault) {
                case FLIPPED_BIT -> disk.flip(name, usedByte(name), random.nextInt(8));
                case TRUNCATED -> {
                    try (Disk.File file = disk.open(name)) {
                        file.truncate(usedByte(name));
                    }
                }
                case DELETED -> disk.delete(name);
                case READ_ERROR -> disk.failReads(name);
            }
        }

        /// Returns a position that is neither padding nor unused space, which are zeroes.
        private int usedByte(String name) throws IOException {
            byte[] content = disk.read(name);
            while (true) {
                int at = random.nextInt(content.length);
                if (content[at] != 0) {
                    return at;
                }
            }
        }

        void restartAfterPowerLoss() throws IOException {
            model.open(disk.after(CrashingDisk.Loss.DROPPED, random));
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void everyFaultOfEveryFileIsRepaired(long seed) throws Exception {
        for (Target target : Target.values()) {
            for (Fault fault : Fault.values()) {
                String what = fault + " in " + target;
                var member = new Member(seed);
                assertEquals(List.of(), member.pass());
                String file = member.file(target);
                member.damage(file, fault);

                List<Finding> found = member.pass();
                assertEquals(1, found.size(), what + ": " + found);
                assertTrue(file.startsWith(found.getFirst().file()), what + ": " + found);
                assertTrue(found.getFirst().isRepaired(), what + ": " + found);
                assertEquals(List.of(), member.pass(), what);
                assertEquals(1, member.scrub.findingCount(), what);

                member.model.work(member.random.nextBoolean() ? 0 : 10);
                member.restartAfterPowerLoss();
            }
        }
    }

    @Test
    void allFilesDamagedAtOnceAreRepaired() throws Exception {
        var member = new Member(1);
        List<String> files = new ArrayList<>();
        for (Target target : Target.values()) {
            files.add(member.file(target));
        }
        for (String file : files) {
            member.damage(file, Fault.FLIPPED_BIT);
        }
        assertTrue(member.pass().size() >= files.size() - 2, member.scrub.findings().toString());
        assertFalse(member.scrub.hasUnrepaired());
        assertEquals(List.of(), member.pass());
        member.restartAfterPowerLoss();
    }

    /// The flipped bit is restored after the crash, if its file is still there. So the start fails
    /// only if the repair has destroyed something.
    @ParameterizedTest
    @EnumSource
    void crashBeforeEveryOperationOfARepair(Target target) throws Exception {
        boolean crashed = true;
        for (int at = 0; crashed; at++) {
            var member = new Member(3);
            String file = member.file(target);
            byte[] intact = member.disk.read(file);
            member.damage(file, Fault.FLIPPED_BIT);
            byte[] damaged = member.disk.read(file);
            member.disk.crashAfter(at);
            try {
                assertTrue(member.pass().getFirst().isRepaired());
                assertTrue(at > 0);
                crashed = false;
            } catch (CrashingDisk.Crash _) {
                // The loop ends with a crash after the last operation.
            }
            for (CrashingDisk.Loss loss : CrashingDisk.Loss.values()) {
                CrashingDisk found = member.disk.after(loss, new Random(at));
                restore(found, file, damaged, intact);
                try {
                    member.model.fork().open(found);
                } catch (AssertionError | IOException e) {
                    throw new AssertionError("crash before operation " + at + ", " + loss, e);
                }
            }
        }
    }

    private static void restore(Disk disk, String name, byte[] damaged, byte[] intact)
            throws IOException {
        if (disk.exists(name) && Arrays.equals(disk.read(name), damaged)) {
            try (Disk.File file = disk.open(name)) {
                file.write(0, ByteBuffer.wrap(intact));
                file.force();
            }
        }
    }

    /// A failed operation either postpones the repair or stops the process.
    @ParameterizedTest
    @EnumSource(names = {"IDENTITY", "STATE"})
    void failedOperationOfARepairLosesNothing(Target target) throws Exception {
        int postponed = 0;
        for (int at = 0; at < 25; at++) {
            var member = new Member(3);
            String file = member.file(target);
            byte[] intact = member.disk.read(file);
            member.damage(file, Fault.FLIPPED_BIT);
            byte[] damaged = member.disk.read(file);
            long before = member.disk.operations();
            member.disk.failAfter(at);
            try {
                postponed += member.pass().getFirst().isRepaired() ? 0 : 1;
                if (member.disk.operations() <= before + at) {
                    break;
                }
                member.scrub.retryRepairs();
                assertFalse(member.scrub.hasUnrepaired());
                member.model.work(10);
            } catch (StoreException _) {
                // The process stops.
            }
            CrashingDisk found = member.disk.after(CrashingDisk.Loss.TORN, new Random(at));
            restore(found, file, damaged, intact);
            member.model.open(found);
        }
        assertTrue(postponed > 0);
    }

    @ParameterizedTest
    @EnumSource(names = "UNDO_FILE", mode = EnumSource.Mode.EXCLUDE)
    void fullDiskPostponesTheRepair(Target target) throws Exception {
        var member = new Member(4);
        String file = member.file(target);
        member.damage(file, Fault.FLIPPED_BIT);
        if (target == Target.FIRST_SEGMENT) {
            member.damage(member.file(Target.STATE), Fault.FLIPPED_BIT);
        }
        member.disk.setFreeBytes(0);

        int found = member.pass().size();
        assertTrue(member.pass().stream().noneMatch(Finding::isRepaired));
        assertTrue(member.scrub.hasUnrepaired());
        assertEquals(found, member.scrub.findingCount(), "the same damage counts once");
        assertTrue(member.disk.exists(file), "nothing is deleted without a replacement");

        member.disk.setFreeBytes(1 << 20);
        member.scrub.retryRepairs();
        assertFalse(member.scrub.hasUnrepaired());
        assertEquals(List.of(), member.pass());
        member.restartAfterPowerLoss();
    }

    @Test
    void segmentWithUncommittedEntriesStaysUntilTheyAreCommitted() throws Exception {
        var member = new Member(5);
        member.model.append();
        member.model.publishCommitted(false);
        String file = member.file(Target.LAST_SEGMENT);
        member.damage(file, Fault.FLIPPED_BIT);
        assertFalse(member.pass().getFirst().isRepaired());
        assertTrue(member.disk.exists(file));

        member.model.append();
        assertNotEquals(file, member.file(Target.LAST_SEGMENT), "new entries avoid that file");
        member.model.publishCommitted(true);
        member.scrub.retryRepairs();
        assertFalse(member.scrub.hasUnrepaired());
        assertFalse(member.disk.exists(file));
        member.restartAfterPowerLoss();
    }

    @Test
    void completeLogStaysWhileTheStateIsCorrupt() throws Exception {
        var member = new Member(6, true);
        String first = member.file(Target.FIRST_SEGMENT);
        member.damage(member.file(Target.STATE), Fault.FLIPPED_BIT);
        member.disk.setFreeBytes(0);
        assertFalse(member.pass().getFirst().isRepaired());
        member.store.setLowOnSpace(true);
        var trim = List.of(new DiskOperations.TrimLog(member.store.checkpointZxid()));
        member.store.diskOperations().perform(trim, _ -> {});
        assertTrue(member.disk.exists(first));

        member.disk.setFreeBytes(1 << 20);
        member.scrub.retryRepairs();
        member.store.diskOperations().perform(trim, _ -> {});
        assertFalse(member.disk.exists(first));
    }

    /// Only a running repair justifies a blocked log thread; a postponed one does not.
    @Test
    void postponedRepairIsNotRunning() throws Exception {
        var member = new Member(7);
        member.damage(member.file(Target.STATE), Fault.FLIPPED_BIT);
        member.disk.setFreeBytes(0);
        assertFalse(member.pass().getFirst().isRepaired());
        assertFalse(member.store.isRepairingState());

        member.disk.setFreeBytes(1 << 20);
        member.disk.onNextOperation(() -> assertTrue(member.store.isRepairingState()));
        member.scrub.retryRepairs();
        assertFalse(member.store.isRepairingState());
    }

    @Test
    void historySurvivesTheRepairOfTheState() throws Exception {
        var member = new Member(7);
        long begin = member.store.openHistory().begin();
        int files = member.undoFiles().size();
        member.damage(member.file(Target.STATE), Fault.FLIPPED_BIT);
        assertTrue(member.pass().getFirst().isRepaired());
        assertEquals(files, member.undoFiles().size());
        assertEquals(begin, member.store.openHistory().begin());
    }

    /// Between any two reads of a pass, the member appends, truncates, stores checkpoints, deletes
    /// old files and installs snapshots.
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void concurrentWorkIsNotDamage(long seed) throws Exception {
        var member = new Member(seed);
        member.store.setLogRetention(StoreOptions.LogRetention.NONE);
        for (int pass = 0; pass < 15; pass++) {
            int[] left = {8};
            member.scrub.run(_ -> {
                try {
                    if (member.random.nextInt(4) == 0 && left[0]-- > 0) {
                        member.model.work(member.random.nextInt(6));
                    }
                } catch (IOException | InterruptedException e) {
                    throw new AssertionError(e);
                }
            });
            assertEquals(List.of(), member.scrub.findings());
        }
    }

    enum Change {
        TRUNCATION,
        TRIM,
        SNAPSHOT
    }

    /// Removes entries or files that the pass expects, after each of its reads in turn.
    @ParameterizedTest
    @EnumSource
    void removalDuringAPassIsNotDamage(Change change) throws Exception {
        int[] reads = {Integer.MAX_VALUE};
        for (int at = 0; at < reads[0]; at++) {
            var member = new Member(9);
            for (int i = 0; i < 3; i++) {
                member.model.append();
            }
            int changeAt = at;
            reads[0] = 0;
            member.scrub.run(_ -> {
                if (reads[0]++ == changeAt) {
                    perform(member, change);
                }
            });
            assertEquals(List.of(), member.scrub.findings(), "after read " + at);
        }
    }

    private static void perform(Member member, Change change) {
        try {
            switch (change) {
                case TRUNCATION -> {
                    var cut = new DiskOp.Truncate(member.model.latest().committed());
                    member.store
                            .diskOperations()
                            .perform(List.of(new DiskOperations.MemberOp(0, cut)), _ -> {});
                }
                case TRIM -> {
                    member.store.setLowOnSpace(true);
                    member.store.undoFiles().setLimits(HistoryLimits.OFF);
                    member.model.flush();
                }
                case SNAPSHOT -> member.model.install();
            }
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /// The reader returns what precedes the corruption and then nothing, so the learner gets a
    /// snapshot.
    @ParameterizedTest
    @EnumSource(names = "READ_ERROR", mode = EnumSource.Mode.EXCLUDE)
    void learnerIsNeverServedAcrossDamage(Fault fault) throws Exception {
        var member = new Member(8, true);
        String file = member.segments().get(1);
        if (fault == Fault.FLIPPED_BIT) {
            member.disk.flip(
                    file, LogFormat.SEGMENT_HEADER_BYTES + LogFormat.BATCH_HEADER_BYTES + 20, 0);
        } else {
            member.damage(file, fault);
        }
        var history = member.model.latest().history();
        long after = Zxid.NONE;
        for (var read = readAfter(member.store, after);
                !read.isEmpty();
                read = readAfter(member.store, after)) {
            for (LogEntry entry : read) {
                var expected = history.higherEntry(after);
                assertEquals(expected.getKey(), entry.zxid());
                StoreModel.assertSame(expected.getValue(), entry.payload());
                after = entry.zxid();
            }
        }
        assertTrue(after > Zxid.NONE && after < history.lastKey());
    }

    private static List<LogEntry> readAfter(Store store, long after) throws IOException {
        try (LogReader reader = store.openLogReader()) {
            return reader.read(after, 1 << 20);
        }
    }
}
