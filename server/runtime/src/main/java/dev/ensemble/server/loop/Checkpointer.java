package dev.ensemble.server.loop;

import dev.ensemble.server.metrics.Summary;
import dev.ensemble.server.metrics.SummarySnapshot;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.process.ThreadPriority;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.disk.NoSpaceException;
import dev.ensemble.server.store.disk.RepairPostponedException;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/// Periodically writes a committed version of the tree as the checkpoint, on a dedicated thread.
/// The log before that version is then no longer needed.
///
/// A new membership is checkpointed immediately. Otherwise the disk would show that the change is
/// committed only with the next transaction, and a member that restarts before then would need a
/// quorum that includes the removed voters.
///
/// So is a version whose predecessor on disk retains too much heap, see `OldVersions`.
///
/// All other checkpoints are scheduled with jitter. Otherwise all members would write them
/// together, and a client would wait for the slowest quorum.
///
/// A version is checkpointed only after this member's own log is durable up to it, because a member
/// may learn of a commit before its own disk has the entry. On a full disk the checkpoint waits for
/// space; the log can use its reserve meanwhile.
///
/// Owned by the peer thread, except for [#flushMicros], [#diskIsLow], [#isStoring] and
/// [#postponedReason].
public final class Checkpointer {
    private static final Logger LOG = LoggerFactory.getLogger(Checkpointer.class);

    /// Up to this much log can be checkpointed within a fraction of a second.
    private static final long MAX_BYTES_AT_STOP = 8 << 20;

    /// When disk space is low, checkpoints are this many times as frequent, so that the log can be
    /// trimmed earlier.
    private static final long LOW_SPACE_FACTOR = 16;

    /// Smallest fraction of the limits at which a checkpoint is written.
    private static final double LEAST_SHARE = 0.5;

    /// Time until the next attempt after one that was postponed.
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Store store;
    private final Consumer<Throwable> onFailure;
    private final long flushBytes;
    private final long flushNanos;
    private final RandomGenerator random;
    private final Summary flushMicros = new Summary();
    private final AtomicLong storedZxid;
    private final AtomicLong storedSeconds = new AtomicLong(-1);

    private volatile boolean flushing;
    private volatile boolean diskIsLow;
    private volatile @Nullable String postponedReason;
    private @Nullable Tree candidate;
    private long lastFlushNanos;

    /// Fraction of both limits at which the next checkpoint is written.
    private double share;

    /// @param bytes maximum size of the log between checkpoints
    /// @param seconds maximum time between checkpoints, if the log has any new entries
    /// @param failed receives an error after which the process must stop
    public Checkpointer(
            Store store,
            long bytes,
            int seconds,
            RandomGenerator random,
            long nowNanos,
            Consumer<Throwable> failed) {
        this.store = store;
        this.onFailure = failed;
        this.flushBytes = bytes;
        this.flushNanos = TimeUnit.SECONDS.toNanos(seconds);
        this.random = random;
        this.lastFlushNanos = nowNanos;
        this.share = random.nextDouble(LEAST_SHARE, 1);
        this.storedZxid = new AtomicLong(store.checkpointZxid());
    }

    /// Decides whether to write a checkpoint now. Called once per turn.
    ///
    /// @param synced the last zxid that is durable in this member's log
    void endTurn(Tree committed, long synced, long nowNanos) {
        store.oldVersions().setNewest(committed);
        boolean isRetry = postponedReason != null;
        if (flushing || (isRetry && nowNanos - lastFlushNanos < RETRY_NANOS)) {
            return;
        }
        Tree due = candidate;
        if (due == null) {
            long pending = store.bytesSinceFlush();
            double part = diskIsLow ? share / LOW_SPACE_FACTOR : share;
            boolean isOverdue = pending > 0 && nowNanos - lastFlushNanos >= flushNanos * part;
            if (hasNewMembership(committed)
                    || ((isRetry
                                    || pending >= flushBytes * part
                                    || isOverdue
                                    || store.oldVersions().isCheckpointDue())
                            && committed.zxid() > storedZxid.get())) {
                candidate = committed;
            }
        } else if (due.zxid() <= synced) {
            candidate = null;
            lastFlushNanos = nowNanos;
            share = random.nextDouble(LEAST_SHARE, 1);
            startFlush(due);
        }
    }

    private boolean hasNewMembership(Tree tree) {
        return tree.ensemble().version() > storedZxid.get();
    }

    /// Returns whether anything is waiting for this version to be checkpointed: the reply to a
    /// membership change, or clients that need disk space or heap. Otherwise requests take
    /// priority.
    boolean isAwaited(Tree tree) {
        return hasNewMembership(tree) || diskIsLow || store.oldVersions().isCheckpointDue();
    }

    /// Sets whether the disk is low on space. Any thread.
    void diskIsLow(boolean now) {
        diskIsLow = now;
    }

    /// Records that a fetched snapshot has replaced the tree, in memory and on disk. A version that
    /// was waiting to be checkpointed belongs to the replaced history.
    void replaced(Tree tree) {
        candidate = null;
        storedZxid.set(tree.zxid());
    }

    /// Checkpoints the committed tree before a graceful shutdown, while the member still serves, so
    /// that [#storeAtStop] has little left to do. Must not be called on the peer or log thread.
    public void storeNow(Tree committed) throws IOException {
        if (committed.zxid() > storedZxid.get() && committed.zxid() <= store.syncedZxid()) {
            storedZxid.set(store.flush(committed));
        }
    }

    /// Checkpoints the committed tree during a graceful shutdown if that is quick, so that the next
    /// startup has no log to replay. Must be called after the peer thread has exited.
    public void storeAtStop(Tree committed) throws IOException {
        if (store.bytesSinceFlush() <= MAX_BYTES_AT_STOP) {
            storeNow(committed);
        }
    }

    /// Returns the durations of checkpoints, in microseconds.
    public SummarySnapshot flushMicros() {
        return flushMicros.snapshot();
    }

    /// Returns when the checkpoint was written, in wall-clock seconds; -1 if an earlier process
    /// wrote it.
    public long storedSeconds() {
        return storedSeconds.get();
    }

    /// Returns why a checkpoint cannot be written now; null if it can.
    public @Nullable String postponedReason() {
        return postponedReason;
    }

    /// Returns whether a checkpoint is being written.
    boolean isStoring() {
        return flushing;
    }

    /// Returns the zxid of the checkpoint.
    public long storedZxid() {
        return storedZxid.get();
    }

    private void startFlush(Tree tree) {
        flushing = true;
        Thread.ofPlatform().name("flush").daemon().start(() -> flush(tree));
    }

    private void flush(Tree tree) {
        if (!isAwaited(tree)) {
            ThreadPriority.lower();
        }
        long began = System.nanoTime();
        try {
            storedZxid.set(store.flush(tree));
            storedSeconds.set(System.currentTimeMillis() / 1000);
            long took = System.nanoTime() - began;
            flushMicros.add(TimeUnit.NANOSECONDS.toMicros(took));
            LOG.atInfo()
                    .addKeyValue("zxid", Zxid.text(tree.zxid()))
                    .addKeyValue("millis", TimeUnit.NANOSECONDS.toMillis(took))
                    .log("checkpoint written");
            postponedReason = null;
            flushing = false;
        } catch (NoSpaceException | RepairPostponedException e) {
            if (postponedReason == null) {
                LOG.atWarn()
                        .log(
                                "cannot write a checkpoint{}: {}",
                                e instanceof NoSpaceException ? " until the disk has space" : "",
                                e.getMessage());
            }
            postponedReason = String.valueOf(e.getMessage());
            flushing = false;
        } catch (IOException | RuntimeException | Error e) {
            onFailure.accept(e);
        }
    }
}
