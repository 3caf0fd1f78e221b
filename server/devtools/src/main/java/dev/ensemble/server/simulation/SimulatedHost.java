package dev.ensemble.server.simulation;

import org.jspecify.annotations.Nullable;

/// The machine that a member runs on: its disk, its wall clock, and its process while one runs.
final class SimulatedHost {
    private final int myid;
    private final SimulatedDisk disk;
    private @Nullable SimulatedProcess process;
    private long wallSkewMillis;
    private long turnNanos;
    private long treeCapacityBytes;

    SimulatedHost(int myid, SimulatedDisk disk) {
        this.myid = myid;
        this.disk = disk;
    }

    int myid() {
        return myid;
    }

    SimulatedDisk disk() {
        return disk;
    }

    @Nullable SimulatedProcess process() {
        return process;
    }

    void setProcess(@Nullable SimulatedProcess next) {
        process = next;
    }

    /// Returns how long one turn of the member takes at most, in ns; 0: turns take no time.
    long turnNanos() {
        return turnNanos;
    }

    void setTurnNanos(long nanos) {
        turnNanos = nanos;
    }

    /// Returns the skew of this host's wall clock, in ms.
    long wallSkewMillis() {
        return wallSkewMillis;
    }

    void shiftWallClock(long millis) {
        wallSkewMillis += millis;
    }

    /// Returns the size of the tree that the next process can hold; 0 for a large heap.
    long treeCapacityBytes() {
        return treeCapacityBytes;
    }

    void setTreeCapacityBytes(long bytes) {
        treeCapacityBytes = bytes;
    }
}
