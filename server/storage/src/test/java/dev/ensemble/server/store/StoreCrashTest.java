package dev.ensemble.server.store;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.state.CurrentDirectories;
import dev.ensemble.server.testkit.TestEffort;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;

/// Loses power before any disk operation. Everything that was confirmed must be there afterwards,
/// and nothing that was never written.
///
/// `-Densemble.seeds=N` on Maven's command line runs N seeds of the random tests instead of 10
/// times `ENSEMBLE_TEST_EFFORT`.
final class StoreCrashTest {
    static LongStream seeds() {
        return LongStream.range(0, Long.getLong("ensemble.seeds", TestEffort.times(10)));
    }

    /// Repeats the same work with a crash before each of its disk operations.
    @ParameterizedTest
    @EnumSource
    void crashBeforeEveryOperation(CrashingDisk.Loss loss) throws Exception {
        long operations = run(Long.MAX_VALUE, loss);
        assertTrue(operations > 150, "too little work: " + operations);
        CrashingDisk.crashBeforeEach(operations, loss, at -> run(at, loss));
    }

    /// Returns the number of disk operations.
    private static long run(long crashAfter, CrashingDisk.Loss loss) throws Exception {
        var model = new StoreModel(7);
        var disk = new CrashingDisk();
        if (crashAfter < Long.MAX_VALUE) {
            disk.crashAfter(crashAfter);
        }
        try {
            model.open(disk);
            model.work(25);
            model.store().close();
        } catch (CrashingDisk.Crash _) {
            CrashingDisk found = disk.after(loss, new Random(crashAfter));
            model.open(found);
            model.work(3);
        }
        return disk.operations();
    }

    /// The process stops before some operation, because of a kill or a failed operation, and the
    /// power is lost directly after the next start. Data that this start found must survive, since
    /// other members know of it by then. So startup must rewrite what may not be durable.
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void powerLossAfterTheNextStart(long seed) throws Exception {
        var random = new Random(seed);
        for (boolean fails : new boolean[] {false, true}) {
            long operations = runTwice(seed, Long.MAX_VALUE / 2, fails);
            for (long at = 0; at < operations; at += 1 + random.nextInt(8)) {
                try {
                    runTwice(seed, at, fails);
                } catch (AssertionError | Exception e) {
                    String end = fails ? "failure of" : "kill before";
                    throw new AssertionError(end + " operation " + at, e);
                }
            }
        }
    }

    /// Returns the number of disk operations before the second start.
    private static long runTwice(long seed, long endsAfter, boolean fails) throws Exception {
        var model = new StoreModel(seed);
        var disk = new CrashingDisk();
        if (fails) {
            disk.failAfter(endsAfter);
        } else {
            disk.crashAfter(endsAfter);
        }
        try {
            model.open(disk);
            model.work(25);
        } catch (CrashingDisk.Crash | IOException _) {
            // The files stay open, as after a kill.
        }
        long operations = disk.operations();
        disk.killProcess();
        model.open(disk);
        model.open(disk.after(CrashingDisk.Loss.DROPPED, new Random(endsAfter)));
        model.work(3);
        return operations;
    }

    /// Fills the disk at some point. With the reserve the member must continue, and keep everything
    /// that was confirmed, even if the power is lost during a start on the full disk.
    @ParameterizedTest
    @EnumSource
    void crashOnFullDisk(CrashingDisk.Loss loss) throws Exception {
        long operations = runFull(Long.MAX_VALUE, loss);
        assertTrue(operations > 40, "too little work: " + operations);
        CrashingDisk.crashBeforeEach(operations, loss, at -> runFull(at, loss));
    }

    /// Returns the number of disk operations on the full disk.
    private static long runFull(long crashAfter, CrashingDisk.Loss loss) throws Exception {
        var model = new StoreModel(11);
        var disk = new CrashingDisk();
        model.open(disk);
        model.work(12);
        model.refill();
        disk.setFreeBytes(new Random(crashAfter).nextInt(200));
        long before = disk.operations();
        if (crashAfter < Long.MAX_VALUE) {
            disk.crashAfter(crashAfter);
        }
        try {
            // No more than fits into the reserve, even if a crash restores deleted files.
            model.workOnFullDisk(11);
            model.store().close();
            model.open(disk);
            model.workOnFullDisk(2);
            model.store().close();
        } catch (CrashingDisk.Crash _) {
            model.open(disk.after(loss, new Random(crashAfter)));
        }
        return disk.operations() - before;
    }

    /// Shows that [#crashOnFullDisk] fails without a reserve.
    @Test
    void fullDiskWithoutReserveFails() throws Exception {
        var model = new StoreModel(11);
        var disk = new CrashingDisk();
        model.open(disk);
        model.work(12);
        for (String log :
                disk.list(Disk.ROOT).stream().filter(CurrentDirectories::isLog).toList()) {
            disk.delete(log + "/reserve.0");
            disk.delete(log + "/reserve.1");
        }
        disk.setFreeBytes(0);
        assertThrows(IOException.class, () -> model.workOnFullDisk(12));
    }

    /// The reserve is created again once there is space.
    @Test
    void reserveComesBack() throws Exception {
        var model = new StoreModel(11);
        var disk = new CrashingDisk();
        model.open(disk);
        model.work(12);
        model.refill();
        assertTrue(model.store().isReserveComplete());
        disk.setFreeBytes(0);
        model.workOnFullDisk(12);
        assertFalse(model.store().isReserveComplete(), "something of it was used");
        model.refill();
        assertFalse(model.store().isReserveComplete());
        disk.setFreeBytes(1 << 20);
        model.refill();
        assertTrue(model.store().isReserveComplete());
    }

    /// A flush on a full disk changes nothing, and succeeds once there is space.
    @Test
    void flushSucceedsOnceThereIsSpace() throws Exception {
        int rejected = 0;
        for (long seed = 0; seed < 20; seed++) {
            var model = new StoreModel(seed);
            var disk = new CrashingDisk();
            model.open(disk);
            model.work(12);
            model.refill();
            disk.setFreeBytes(0);
            rejected += model.workOnFullDisk(8);
            disk.setFreeBytes(1 << 20);
            model.work(10);
            model.store().close();
            model.open(disk);
        }
        assertTrue(rejected > 5, "only " + rejected + " flushes found no space");
    }

    /// If checking whether a file exists fails, startup must fail and not treat the file as lost.
    /// The next start finds everything.
    @Test
    void failedLookUpIsNotTreatedAsLoss() throws Exception {
        var model = new StoreModel(7);
        var disk = new CrashingDisk();
        model.open(disk);
        model.work(25);
        model.store().close();
        int failed = 0;
        for (String name :
                List.of("CURRENT", "epochs", "identity", "distrusted", "truncation", "base")) {
            disk.hide(name);
            assertThrows(IOException.class, () -> model.open(disk), name);
            disk.hide("");
            model.open(disk);
            model.store().close();
            failed++;
        }
        for (String directory :
                disk.list(Disk.ROOT).stream().filter(CurrentDirectories::isData).toList()) {
            disk.hide(directory);
            try {
                model.open(disk);
            } catch (IOException _) {
                failed++;
            }
            disk.hide("");
            model.open(disk);
            model.store().close();
        }
        assertTrue(failed > 6, "no start needed a folder");
    }

    /// Crashes many times on one disk, also during recovery, with different losses.
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void repeatedCrashes(long seed) throws Exception {
        var random = new Random(seed);
        var model = new StoreModel(random.nextLong());
        var disk = new CrashingDisk();
        for (int i = 0; i < 40; i++) {
            boolean crashes = random.nextInt(4) > 0;
            if (crashes) {
                disk.crashAfter(random.nextInt(random.nextBoolean() ? 20 : 300));
            }
            try {
                model.open(disk);
                model.work(random.nextInt(30));
                model.store().close();
                disk.crashAfter(Long.MAX_VALUE / 2);
            } catch (CrashingDisk.Crash _) {
                var losses = CrashingDisk.Loss.values();
                disk = disk.after(losses[random.nextInt(losses.length)], random);
            }
        }
        model.open(disk);
    }

    /// Shows that the tests above have undo files to check.
    @Test
    void undoFilesSurviveAPowerLoss() throws Exception {
        var model = new StoreModel(7);
        var disk = new CrashingDisk();
        for (int i = 0; i < 5; i++) {
            model.open(disk);
            model.work(25);
            disk = disk.after(CrashingDisk.Loss.DROPPED, new Random(i));
        }
        assertTrue(model.undoFilesChecked > 0);
    }

    /// Shows that these tests detect missing syncs.
    @Test
    void missingSyncsAreDetected() throws Exception {
        boolean found = false;
        for (long seed = 0; seed < 20 && !found; seed++) {
            var model = new StoreModel(seed);
            var disk = new CrashingDisk();
            model.open(disk);
            model.work(10);
            disk.ignoreForce();
            model.work(10);
            try {
                model.open(disk.after(CrashingDisk.Loss.DROPPED, new Random(seed)));
            } catch (AssertionError e) {
                found = true;
            }
        }
        assertTrue(found);
    }
}
