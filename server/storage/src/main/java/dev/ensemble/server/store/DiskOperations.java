package dev.ensemble.server.store;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.history.UndoFiles;
import dev.ensemble.server.store.log.LogMetrics;
import dev.ensemble.server.store.log.SegmentCheck;
import dev.ensemble.server.store.log.TxnLog;
import dev.ensemble.server.store.state.CheckpointStore;
import dev.ensemble.server.store.state.CurrentDirectories;
import dev.ensemble.server.store.state.SnapshotReceiver;
import dev.ensemble.server.zab.DiskOp;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// Performs the disk operations of a member in order. Consecutive appends to the log share one
/// fsync.
///
/// Used by one thread at a time (see [LogWriter]), unless a method is documented otherwise.
public final class DiskOperations implements Closeable {
    /// A job for the log thread.
    sealed interface Job {}

    public record MemberOp(long operationId, DiskOp op) implements Job {}

    /// Deletes the part of the log that is no longer needed. The checkpoint was read back and
    /// contains everything up to `zxid`.
    public record TrimLog(long zxid) implements Job {}

    /// Creates missing files of the reserve.
    public record FillReserve() implements Job {}

    /// Frees reserved space for a checkpoint that ran out of space, if enough remains for the log.
    record FreeSpaceForState(long bytes) implements Job {}

    /// Work of another thread that needs the log or the file `epochs`.
    interface Task<T> {
        /// @throws IOException if the disk failed, so that the process must stop
        T run(DiskOperations operations) throws IOException;
    }

    record Call<T>(Task<T> task, CompletableFuture<T> result) implements Job {
        private void run(DiskOperations operations) throws IOException {
            result.complete(task.run(operations));
        }
    }

    /// What the log must contain at one moment.
    ///
    /// @param truncations how often this process has truncated a log
    record LogContent(String directory, long truncations, List<SegmentCheck.Expected> segments) {
        /// Returns the current version of a segment of `earlier`; null if it was deleted.
        SegmentCheck.@Nullable Expected find(LogContent earlier, SegmentCheck.Expected segment) {
            return segments.stream()
                    .filter(each -> directory.equals(earlier.directory))
                    .filter(each -> each.name().equals(segment.name()) && each.id() == segment.id())
                    .findAny()
                    .orElse(null);
        }
    }

    private final Disk disk;
    private final StoreOptions options;
    private final LongSupplier randomIds;
    private final EpochsFile.Writer epochs;
    private final CheckpointStore checkpointStore;
    private final LogMetrics metrics;
    private final List<DiskOp.Append> batch = new ArrayList<>();

    private final boolean inMemory;
    private final LearnerNeeds learnerNeeds;
    private final UndoFiles undoFiles;

    private volatile CurrentDirectories current;
    private TxnLog log;
    private long batchBytes;
    private long batchOperationId;
    private long truncations;
    private volatile long syncedZxid;
    private volatile boolean lowOnSpace;
    private volatile StoreOptions.LogRetention retention;
    private volatile boolean reserveComplete;

    DiskOperations(
            Disk disk,
            StoreOptions options,
            LongSupplier randomIds,
            CheckpointStore checkpointStore,
            LearnerNeeds learnerNeeds,
            LogMetrics metrics,
            CurrentDirectories current,
            TxnLog log)
            throws IOException {
        this.disk = disk;
        this.epochs = EpochsFile.Writer.open(disk);
        this.options = options;
        this.randomIds = randomIds;
        this.checkpointStore = checkpointStore;
        this.learnerNeeds = learnerNeeds;
        this.undoFiles =
                new UndoFiles(
                        disk,
                        current.stateDirectory(),
                        current.logDirectory(),
                        checkpointStore::storedZxid);
        this.metrics = metrics;
        this.current = current;
        this.log = log;
        this.inMemory = disk.isInMemory();
        this.syncedZxid = log.end();
        this.retention = options.retention();
    }

    /// Returns the zxid up to which the log is on disk. Any thread.
    long syncedZxid() {
        return syncedZxid;
    }

    /// Sets whether the disk is nearly full. Then the log is not kept for learners, which get a
    /// snapshot instead. Any thread.
    void setLowOnSpace(boolean now) {
        lowOnSpace = now;
    }

    /// Sets how much of the log is kept for learners. Any thread.
    void setLogRetention(StoreOptions.LogRetention now) {
        retention = now;
    }

    StoreOptions.LogRetention logRetention() {
        return retention;
    }

    UndoFiles undoFiles() {
        return undoFiles;
    }

    LearnerNeeds learnerNeeds() {
        return learnerNeeds;
    }

    /// Returns the log directory in use. Any thread.
    String logDirectory() {
        return current.logDirectory();
    }

    /// Returns whether the reserve was complete after the last job. Any thread.
    boolean isReserveComplete() {
        return reserveComplete;
    }

    /// Returns whether the log is in memory, so that writing it never waits for a disk. Any thread.
    boolean isInMemory() {
        return inMemory;
    }

    /// Performs jobs in order.
    ///
    /// @param persisted gets the id of an operation when it and all earlier ones are on disk
    /// @throws IOException if the disk failed; no further job may be performed then
    public void perform(List<? extends Job> jobs, LongConsumer persisted) throws IOException {
        for (Job job : jobs) {
            switch (job) {
                case MemberOp(long operationId, DiskOp.Append append) -> {
                    int bytes = TxnLog.entryBytes(append);
                    if (batchBytes + bytes > options.batchBytes()) {
                        writeBatch(persisted);
                    }
                    batch.add(append);
                    batchBytes += bytes;
                    batchOperationId = operationId;
                }
                case MemberOp(long operationId, DiskOp op) -> {
                    writeBatch(persisted);
                    perform(op);
                    persisted.accept(operationId);
                }
                case TrimLog(long zxid) -> {
                    writeBatch(persisted);
                    if (checkpointStore.isCorrupt() && log.isComplete()) {
                        continue; // The log is the only good copy on this disk (safety rule 22).
                    }
                    long needed = Math.min(learnerNeeds.lowestLogAfter(), undoFiles.keepLogAfter());
                    log.deleteUpTo(
                            lowOnSpace ? zxid : Math.min(zxid, needed),
                            lowOnSpace ? StoreOptions.LogRetention.NONE : retention);
                }
                case FillReserve _ -> {
                    writeBatch(persisted);
                    log.fillReserve();
                }
                case FreeSpaceForState(long bytes) -> {
                    writeBatch(persisted);
                    log.freeSpaceForState(bytes);
                }
                case Call<?> call -> {
                    writeBatch(persisted);
                    call.run(this);
                }
            }
        }
        writeBatch(persisted);
        reserveComplete = log.isReserveComplete();
    }

    private void writeBatch(LongConsumer persisted) throws IOException {
        if (batch.isEmpty()) {
            return;
        }
        log.append(batch);
        metrics.recordBatch(batch.size());
        syncedZxid = log.end();
        batch.clear();
        batchBytes = 0;
        persisted.accept(batchOperationId);
    }

    private void perform(DiskOp op) throws IOException {
        switch (op) {
            case DiskOp.Append _ -> throw new AssertionError("appends are written in batches");
            case DiskOp.Truncate(long zxid) -> {
                // Truncation first writes a record with the last batch that remains.
                log.freeSpace(4L * options.growBytes() + options.batchBytes());
                truncate(zxid);
            }
            // The epochs file already has its space, so this cannot fail on a full disk.
            case DiskOp.StoreEpochs(long accepted, long epoch) ->
                    epochs.write(new Epochs(accepted, epoch, log.end()));
            case DiskOp.StoreIdentity(var identity) -> {
                log.freeSpace(options.growBytes());
                IdentityFile.write(disk, identity);
            }
            case DiskOp.InstallSnapshot(long zxid) -> {
                log.freeSpace(options.growBytes());
                install(zxid);
            }
            case DiskOp.ForgetDamage _ -> SuspectFiles.delete(disk);
        }
    }

    private void truncate(long zxid) throws IOException {
        if (zxid < checkpointStore.storedZxid()) {
            throw new IllegalStateException(
                    "cannot truncate the log to "
                            + Zxid.text(zxid)
                            + ": the checkpoint is already at "
                            + Zxid.text(checkpointStore.storedZxid())
                            + ", so the data of this or another member is corrupt");
        }
        syncedZxid = Math.min(syncedZxid, zxid);
        truncations++;
        epochs.limitSynced(zxid);
        log.truncate(zxid, checkpointStore.storedZxid());
    }

    private void install(long zxid) throws IOException {
        SnapshotReceiver received = checkpointStore.takeForInstall(zxid);
        CurrentDirectories next = new CurrentDirectories(received.number(), current.log() + 1);
        TxnLog empty = TxnLog.create(disk, next.logDirectory(), zxid, options, randomIds, metrics);
        epochs.limitSynced(zxid);
        next.write(disk);
        // The snapshot is in use from here on. After a crash during the cleanup below, the next
        // start finishes it.
        log.close();
        disk.delete(current.logDirectory());
        log = empty;
        current = next;
        syncedZxid = zxid;
        undoFiles.moveTo(next.stateDirectory(), next.logDirectory());
        checkpointStore.install(received);
    }

    long epochsSequence() {
        return epochs.sequence();
    }

    /// Rewrites the file `epochs`. If that must be postponed, returns the cause, and the old file
    /// stays in use.
    Optional<IOException> rewriteEpochs() throws IOException {
        try {
            epochs.rewrite();
        } catch (IOException e) {
            return Optional.of(e);
        }
        epochs.useRewritten();
        return Optional.empty();
    }

    /// Rewrites the log's file `end`, like [#rewriteEpochs].
    Optional<IOException> rewriteEndMarker() throws IOException {
        return log.rewriteEndMarker();
    }

    /// Returns the zxid of the log's last entry. It is below [#syncedZxid] after a truncation to a
    /// zxid between two epochs.
    long logEnd() {
        return log.end();
    }

    LogContent logContent() {
        return new LogContent(current.logDirectory(), truncations, log.expectedSegments());
    }

    /// Stops appending to a corrupt segment, unless the disk has no space for another one.
    LogContent rollAfter(LogContent earlier, SegmentCheck.Expected damaged) throws IOException {
        LogContent now = logContent();
        SegmentCheck.Expected found = now.find(earlier, damaged);
        if (found != null && found.last() == log.end() && hasSpaceForSegment()) {
            log.roll();
        }
        return now;
    }

    /// Deletes the oldest segment if a corrupt one still exists and a verified checkpoint covers
    /// it. Deletes only one per call, since writes wait meanwhile. Returns whether it did.
    boolean discardOldest(LogContent earlier, SegmentCheck.Expected damaged, long verifiedZxid)
            throws IOException {
        LogContent now = logContent();
        SegmentCheck.Expected found = now.find(earlier, damaged);
        if (found == null
                || found.last() > verifiedZxid
                || (found.last() == log.end() && !hasSpaceForSegment())) {
            return false;
        }
        log.discardUpTo(now.segments().getFirst().last());
        return true;
    }

    /// Any thread.
    boolean hasSpaceForSegment() throws IOException {
        return disk.freeBytes(current.logDirectory())
                >= 4L * options.growBytes() + options.batchBytes();
    }

    /// See [CheckpointStore.Repairs#switchTo]. The log thread changes `CURRENT` only while it
    /// installs a snapshot, so any thread may call this.
    void switchState(long number) throws IOException {
        var next = new CurrentDirectories(number, current.log());
        try {
            next.write(disk);
        } catch (IOException e) {
            if (!isStillCurrent()) {
                throw new StoreException("the file CURRENT cannot be replaced: " + e.getMessage());
            }
            throw e;
        }
        current = next;
        undoFiles.relocate(next.stateDirectory());
    }

    private boolean isStillCurrent() {
        try {
            return CurrentDirectories.read(disk).equals(current);
        } catch (IOException _) {
            return false;
        }
    }

    @Override
    public void close() throws IOException {
        try (epochs) {
            log.close();
        }
    }
}
