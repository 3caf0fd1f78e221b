package dev.ensemble.server.store.history;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.StateSource;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// A version of the tree that is kept for a slow reader: a learner that fetches a snapshot, or a
/// backup.
///
/// A monitor thread tracks how much heap the version retains while writes replace its znodes. When
/// that is too much, it copies the version to a file and releases the tree. Readers resume from the
/// file at the same position, so a transfer finishes under any write load. If the disk has no
/// space, the version is dropped and its readers fail.
///
/// Thread-safe.
public final class PinnedTree implements StateSource, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PinnedTree.class);
    private static final int CHECK_MILLIS = 20;

    /// The result of [Tree#measureRetainedBytes] when the newest version had this counter.
    private record Measurement(long retainedBytes, long supersededBytes) {}

    /// Aborts a tree walk after the tree was released.
    private static final class Released extends RuntimeException {
        private static final long serialVersionUID = 1;

        Released() {
            super(null, null, false, false);
        }
    }

    private final OldVersions owner;
    private final String purpose;
    private final long zxid;
    private final CountDownLatch closed = new CountDownLatch(1);

    /// Threads that walk through the tree, and so keep it in the heap. Guarded by this.
    private final Set<Thread> heapReaders = new HashSet<>();

    /// Null once no reader refers to the tree any more.
    private volatile @Nullable Tree tree;

    /// Whether readers must stop using the tree. They continue with the file if there is one.
    private volatile boolean released;

    private volatile @Nullable SpillFile file;
    private volatile @Nullable Measurement measurement;

    PinnedTree(OldVersions owner, Tree tree, String purpose) {
        this.owner = owner;
        this.tree = tree;
        this.purpose = purpose;
        this.zxid = tree.zxid();
    }

    @Override
    public long zxid() {
        return zxid;
    }

    @Override
    public void forEachChange(Consumer<StateChange> out) {
        long[] reported = {0};
        if (walkTree(
                change -> {
                    out.accept(change);
                    reported[0]++;
                })) {
            return;
        }
        SpillFile spilled = file;
        try {
            if (spilled == null) {
                throw new IOException("the tree at " + Zxid.text(zxid) + " is no longer available");
            }
            spilled.read(reported[0], out);
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }

    /// Returns whether the version has been released from the heap, or will be with its last
    /// reader.
    public boolean isReleased() {
        return released;
    }

    /// Returns false if the tree was released before the end of the walk.
    private boolean walkTree(Consumer<StateChange> out) {
        Tree walked;
        synchronized (this) {
            walked = tree;
            if (released || walked == null) {
                return false;
            }
            heapReaders.add(Thread.currentThread());
        }
        try {
            walked.diff(
                    null,
                    change -> {
                        if (released) {
                            throw new Released();
                        }
                        out.accept(change);
                    });
            return true;
        } catch (Released _) {
            return false;
        } finally {
            synchronized (this) {
                heapReaders.remove(Thread.currentThread());
            }
        }
    }

    /// Returns an upper bound for the heap that this version uses beyond the newest one.
    long retainedBytes(Tree newest) {
        Tree pinned = tree;
        if (pinned == null || pinned.zxid() == newest.zxid()) {
            return 0;
        }
        long bound = pinned.retainedBytesAtMost(newest);
        Measurement last = measurement;
        return last == null || !pinned.isAncestorOf(newest)
                ? bound
                : Math.min(
                        bound,
                        last.retainedBytes + newest.supersededBytes() - last.supersededBytes);
    }

    void startMonitor() {
        Thread.ofPlatform().name("pinned-tree").daemon().start(this::monitor);
    }

    private void monitor() {
        try {
            while (!closed.await(CHECK_MILLIS, TimeUnit.MILLISECONDS)) {
                if (retainsTooMuch()) {
                    spill();
                    evictReaders();
                    closed.await();
                }
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            SpillFile spilled = file;
            if (spilled != null) {
                spilled.delete();
            }
        }
    }

    /// The cheap bound counts a znode each time it is overwritten, so only a measurement decides.
    /// The gap between the two thresholds keeps measurements rare.
    private boolean retainsTooMuch() {
        Tree pinned = tree;
        Tree newest = owner.newest();
        long limit = owner.limitBytes();
        if (pinned == null || retainedBytes(newest) == 0 || owner.pinnedBytes() <= limit / 3) {
            return false;
        }
        measurement =
                new Measurement(pinned.measureRetainedBytes(newest), newest.supersededBytes());
        return owner.pinnedBytes() > limit / 4;
    }

    private void spill() {
        SpillFile spilled = owner.newSpillFile();
        try {
            spilled.write(this);
            file = spilled;
            LOG.atInfo()
                    .addKeyValue("zxid", Zxid.text(zxid))
                    .addKeyValue("for", purpose)
                    .log("moved an old version of the tree from the heap to a file");
        } catch (IOException | RuntimeException e) {
            spilled.delete();
            if (closed.getCount() > 0) {
                LOG.atWarn()
                        .addKeyValue("zxid", Zxid.text(zxid))
                        .addKeyValue("for", purpose)
                        .log(
                                "dropped an old version of the tree: it retains too much heap and"
                                        + " cannot be written to disk: {}",
                                e.toString());
            }
        }
        released = true;
    }

    /// Waits until no reader uses the tree. A reader that is blocked by its receiver is interrupted
    /// once the tree would delay writes.
    private void evictReaders() throws InterruptedException {
        do {
            synchronized (this) {
                if (heapReaders.isEmpty()) {
                    tree = null;
                    return;
                }
                if (owner.mustDelayWrites()) {
                    heapReaders.forEach(Thread::interrupt);
                }
            }
        } while (!closed.await(CHECK_MILLIS, TimeUnit.MILLISECONDS));
    }

    /// Releases the version. Readers that have not finished fail. Does not block.
    @Override
    public void close() {
        released = true;
        tree = null;
        owner.unpin(this);
        closed.countDown();
    }
}
