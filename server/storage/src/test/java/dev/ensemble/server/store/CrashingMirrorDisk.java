package dev.ensemble.server.store;

import dev.ensemble.server.store.disk.StoreOptions;

import java.io.IOException;
import java.util.Random;

/// The disk of a simulated mirror, which can lose power before any operation.
public final class CrashingMirrorDisk {
    private static final StoreOptions SMALL = TestStoreOptions.TINY;

    private final Random random;
    private CrashingDisk disk = new CrashingDisk();

    public CrashingMirrorDisk(long seed) {
        this.random = new Random(seed);
    }

    /// Returns whether this was thrown because the disk has lost power.
    public static boolean isCrash(Throwable thrown) {
        return thrown instanceof CrashingDisk.Crash;
    }

    /// Loses power after `count` more operations.
    public void crashAfter(long count) {
        disk.crashAfter(count);
    }

    /// Simulates a restart. Unsynced data is kept, lost, or partly kept.
    public void restart() {
        CrashingDisk.Loss[] losses = CrashingDisk.Loss.values();
        disk = disk.after(losses[random.nextInt(losses.length)], random);
    }

    /// Returns whether the data is that of a member.
    public boolean isMember() throws IOException {
        return disk.exists(IdentityFile.FILE.name());
    }

    public MirrorStore openMirror() throws IOException {
        return TestStores.openMirror(disk, SMALL, random);
    }

    /// Returns the data with which a member starts.
    public RecoveredData openMember(int myid) throws IOException {
        try (Store store = TestStores.open(disk, myid, SMALL, random)) {
            return store.recovered();
        }
    }
}
