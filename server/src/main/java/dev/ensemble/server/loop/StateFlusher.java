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

/// Stores a committed version of the tree as the state on disk, from time to time, on a thread of
/// its own. The log before that version is then no longer needed.
///
/// A new membership is stored at once. Without that, the disk would show that the change is
/// committed only with the next transaction, and a member that restarts earlier would need a quorum
/// that includes the removed voters.
///
/// So is a version whose predecessor on disk retains too much heap, see `OldVersions`.
///
/// All other times have a random part. Otherwise all members would store their state together, and
/// a client would wait for the slowest quorum.
///
/// A version is stored only after this member's own log is durable up to it, because a member may
/// learn of a commit before its own disk has the entry. On a full disk the state waits for space;
/// the log can use its reserve meanwhile.
///
/// Owned by the peer thread, except for [#flushMicros], [#diskIsLow], [#isStoring] and
/// [#postponedReason].
public final class StateFlusher {
    private static final Logger LOG = LoggerFactory.getLogger(StateFlusher.class);

    /// Up to this much log is turned into stored state within a fraction of a second.
    private static final long MAX_BYTES_AT_STOP = 8 << 20;

    /// On a disk with little space the state is stored this many times as often, so that log can be
    /// deleted earlier.
    private static final long LOW_SPACE_FACTOR = 16;

    /// Least share of the limits at which the state is stored.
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

    /// Share of both limits at which the state is stored next.
    private double share;

    /// @param bytes of log after which the state is stored at the latest
    /// @param seconds after which the state is stored at the latest if there is any new log at all
    /// @param failed takes an error after which the process must stop
    public StateFlusher(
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
        this.storedZxid = new AtomicLong(store.stateZxid());
    }

    /// Decides whether to store the state now. Called once a turn.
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

    /// Returns whether somebody waits until this version is stored: an operator for the answer to a
    /// change of the membership, or clients for space on the disk or in the heap. Otherwise
    /// requests come first.
    boolean isAwaited(Tree tree) {
        return hasNewMembership(tree) || diskIsLow || store.oldVersions().isCheckpointDue();
    }

    /// Takes whether the disk is low on space. Any thread.
    void diskIsLow(boolean now) {
        diskIsLow = now;
    }

    /// Takes note that a fetched snapshot has replaced the tree, in memory and on disk. A version
    /// that was waiting to be stored belongs to the replaced history.
    void replaced(Tree tree) {
        candidate = null;
        storedZxid.set(tree.zxid());
    }

    /// Stores the committed tree before an orderly stop, while the member still serves, so that
    /// [#storeAtStop] has little left to do. For any thread except the peer and the log thread.
    public void storeNow(Tree committed) throws IOException {
        if (committed.zxid() > storedZxid.get() && committed.zxid() <= store.syncedZxid()) {
            storedZxid.set(store.flush(committed));
        }
    }

    /// Stores the committed tree at an orderly stop if that is quick, so that the next start has no
    /// log to replay. To be called after the peer thread has ended.
    public void storeAtStop(Tree committed) throws IOException {
        if (store.bytesSinceFlush() <= MAX_BYTES_AT_STOP) {
            storeNow(committed);
        }
    }

    /// Returns how long storing the state took each time, in microseconds.
    public SummarySnapshot flushMicros() {
        return flushMicros.snapshot();
    }

    /// Returns when the state on disk was stored, in seconds of the wall clock; -1 if an earlier
    /// process has stored it.
    public long storedSeconds() {
        return storedSeconds.get();
    }

    /// Returns why the state cannot be stored now; null if it can.
    public @Nullable String postponedReason() {
        return postponedReason;
    }

    /// Returns whether the state is being stored now.
    boolean isStoring() {
        return flushing;
    }

    /// Returns the zxid of the state on disk.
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
