package dev.ensemble.server.store.history;

import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.tree.Tree;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/// Accounts for the heap that only old versions of the tree refer to (safety rule 17).
///
/// | Holder | Under pressure |
/// | --- | --- |
/// | the last checkpoint, with the log since then | the next checkpoint begins sooner |
/// | a snapshot or backup being sent | it moves to a file, see [PinnedTree] |
/// | a client I/O thread that lags | it catches up by itself |
///
/// If that is too slow, the log waits ([#mustDelayWrites]). The member then looks like one with a
/// slow disk, and the flow control of replication slows the writes down.
///
/// Thread-safe.
public final class OldVersions {
    /// The versions that the checkpoint holds.
    public interface Checkpoint {
        /// Returns an upper bound for the heap that the next checkpoint would free, plus what it
        /// would take to replay the log instead.
        long retainedBytes(Tree newest);

        /// Returns whether a checkpoint is being written, so that waiting helps.
        boolean isRunning();
    }

    private final Disk disk;
    private final StoreOptions.Memory limits;
    private final Checkpoint checkpoint;
    private final List<PinnedTree> pins = new CopyOnWriteArrayList<>();
    private final AtomicLong spills = new AtomicLong();
    private volatile LongSupplier readerBytes = () -> 0;
    private volatile Tree newest;

    public OldVersions(Disk disk, StoreOptions.Memory limits, Checkpoint checkpoint, Tree newest) {
        this.disk = disk;
        this.limits = limits;
        this.checkpoint = checkpoint;
        this.newest = newest;
    }

    /// Sets the newest committed version. Called at the end of each turn of the member.
    @SuppressWarnings("ReferenceEquality")
    public void setNewest(Tree tree) {
        if (tree != newest) {
            newest = tree;
        }
    }

    /// Sets the supplier of the heap size of the versions that client I/O threads have yet to
    /// process.
    public void trackReaders(LongSupplier retainedBytes) {
        readerBytes = retainedBytes;
    }

    /// Keeps a version for a reader that may be slow. The caller must close the result, and must
    /// not keep a reference to the tree.
    ///
    /// @param purpose names the holder in the log
    public PinnedTree pin(Tree tree, String purpose) {
        var pin = new PinnedTree(this, tree, purpose);
        pins.add(pin);
        pin.startMonitor();
        return pin;
    }

    /// Accounts for a version that the caller writes to a local disk, and so releases soon.
    public PinnedTree pinWhileWriting(Tree tree) {
        var pin = new PinnedTree(this, tree, "local file");
        pins.add(pin);
        return pin;
    }

    /// Returns how much old versions may retain. That shrinks as the tree and the clients grow.
    public long limitBytes() {
        return limits.oldVersionBytes().applyAsLong(newest.heapBytes());
    }

    /// Returns an upper bound for what old versions retain.
    public long retainedBytes() {
        return checkpoint.retainedBytes(newest) + pinnedBytes() + readerBytes.getAsLong();
    }

    /// Returns the heap that is left for a second tree.
    public long freeBytes() {
        return limitBytes() - retainedBytes();
    }

    /// Returns whether a checkpoint should begin: the previous one retains half of the heap that it
    /// may. The other half is for the writes that arrive while the new one runs.
    public boolean isCheckpointDue() {
        long limit = limitBytes();
        return checkpoint.retainedBytes(newest) > Math.max(limit - pinnedBytes(), limit / 2) / 2;
    }

    /// Returns whether the log must wait: old versions exceed their limit, and some holder is about
    /// to release its part.
    public boolean mustDelayWrites() {
        long limit = limitBytes();
        return retainedBytes() > limit
                && (checkpoint.isRunning() || pinnedBytes() + readerBytes.getAsLong() > limit / 2);
    }

    /// Returns how many pinned versions were moved to a file.
    public long spills() {
        return spills.get();
    }

    long pinnedBytes() {
        long bytes = 0;
        if (!pins.isEmpty()) {
            for (PinnedTree pin : pins) {
                bytes += pin.retainedBytes(newest);
            }
        }
        return bytes;
    }

    /// Returns the newest committed version.
    public Tree newest() {
        return newest;
    }

    SpillFile newSpillFile() {
        return new SpillFile(disk, "spill." + spills.incrementAndGet() + ".tmp");
    }

    void unpin(PinnedTree pin) {
        pins.remove(pin);
    }
}
