package dev.ensemble.server.store;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.NoSpaceException;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.store.history.HistoryUnavailableException;
import dev.ensemble.server.store.history.HistoryView;
import dev.ensemble.server.store.history.OldVersions;
import dev.ensemble.server.store.history.UndoFiles;
import dev.ensemble.server.store.log.LogEntry;
import dev.ensemble.server.store.log.LogMetrics;
import dev.ensemble.server.store.log.LogReader;
import dev.ensemble.server.store.log.LogSearch;
import dev.ensemble.server.store.state.CheckpointEngine;
import dev.ensemble.server.store.state.CheckpointStore;
import dev.ensemble.server.store.state.SnapshotReceiver;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.liveness.StartCounters;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;

/// The open data directory of a member: the recovered data, the log with its thread, and the
/// checkpoint.
///
/// Only one process can open a directory. Each method documents which threads may call it. Disk
/// operations of the peer thread go through [#startLog].
public final class Store implements AutoCloseable {
    private static final long MAX_BORROWED_BATCH_BYTES = 32 << 20;

    private static final long SYNC_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /// Stores a committed version of the tree, through [#flush].
    public interface Checkpoints {
        void store(Tree committed) throws IOException;
    }

    private final SmallFiles disk;
    private final StoreOptions options;
    private final LogMetrics metrics;
    private final CheckpointStore checkpointStore;
    private final DiskOperations diskOperations;
    private final AtomicLong flushedBytes;
    private final OldVersions oldVersions;
    private final AtomicInteger runningFlushes = new AtomicInteger();

    private volatile @Nullable RecoveredData recovered;
    private volatile @Nullable LogWriter writer;

    /// Zxid of the checkpoint as it was last read back from disk (safety rule 2).
    private volatile long confirmedZxid;

    private volatile Runnable onSuspectedDamage = () -> {};

    private Store(
            SmallFiles disk,
            StoreOptions options,
            LogMetrics metrics,
            StartupRecovery.Opened opened,
            LongSupplier random)
            throws IOException {
        this.disk = disk;
        this.options = options;
        this.metrics = metrics;
        this.checkpointStore = opened.checkpointStore();
        this.confirmedZxid = checkpointStore.storedZxid();
        this.recovered = opened.recovered();
        this.oldVersions =
                new OldVersions(
                        disk,
                        options.memory(),
                        new CheckpointVersions(),
                        opened.recovered().tree());
        this.diskOperations =
                new DiskOperations(
                        disk,
                        options,
                        random,
                        checkpointStore,
                        new LearnerNeeds(oldVersions),
                        metrics,
                        opened.current(),
                        opened.log());
        // The recovered part of the log counts as not flushed yet.
        long found = 0;
        for (LogEntry entry : opened.recovered().log()) {
            found += entry.payload().bytes().length;
        }
        this.flushedBytes = new AtomicLong(-found);
        checkpointStore.enableRepairs(new StateRepairs());
        disk.rememberAll(Disk.ROOT);
        disk.rememberAll(opened.current().logDirectory());
    }

    private final class StateRepairs implements CheckpointStore.Repairs {
        @Override
        public long heapBytes() {
            // A snapshot may be received at the same time.
            return options.memory().snapshotBatchBytes() / 2;
        }

        @Override
        public long marginBytes() {
            return 4L * options.growBytes();
        }

        @Override
        public void switchTo(long stateNumber) throws IOException {
            diskOperations.switchState(stateNumber);
        }

        @Override
        public void foundByFlush() {
            requestScrub();
        }
    }

    /// The log since the checkpoint counts too: startup holds it in the heap during replay, and it
    /// bounds the keys that a flush sorts.
    private final class CheckpointVersions implements OldVersions.Checkpoint {
        @Override
        public long retainedBytes(Tree newest) {
            return newest.zxid() <= checkpointZxid()
                    ? 0
                    : checkpointStore.retainedBytes(newest) + bytesSinceFlush();
        }

        @Override
        public boolean isRunning() {
            return runningFlushes.get() > 0;
        }
    }

    /// Opens the data directory of a member and recovers its data. An empty or missing directory is
    /// initialized for a new member.
    ///
    /// @param hashKey for the trees of this process
    /// @throws StoreException if the directory belongs to another member, is in use, or needs an
    ///   administrator's decision
    public static Store open(Path directory, int myid, HashKey hashKey, StoreOptions options)
            throws IOException {
        return open(directory, myid, hashKey, options, null);
    }

    /// Opens a data directory after a quorum-loss recovery.
    ///
    /// @param recovery the administrator's decision, carried out unless this directory already has;
    ///   null if there was none
    /// @throws StoreException also if this member was chosen to survive and its data is not what
    ///   the administrator saw
    public static Store open(
            Path directory,
            int myid,
            HashKey hashKey,
            StoreOptions options,
            @Nullable QuorumLossRecovery recovery)
            throws IOException {
        return open(directory, directory, myid, hashKey, options, recovery);
    }

    /// Opens a data directory whose log is on another volume.
    ///
    /// @param stateDirectory directory for the checkpoint
    /// @param logDirectory directory for everything else
    /// @param recovery see the method above
    /// @throws StoreException also if the directories belong to different members
    public static Store open(
            Path stateDirectory,
            Path logDirectory,
            int myid,
            HashKey hashKey,
            StoreOptions options,
            @Nullable QuorumLossRecovery recovery)
            throws IOException {
        return open(
                stateDirectory,
                logDirectory,
                myid,
                hashKey,
                options,
                recovery,
                null,
                UnaryOperator.identity());
    }

    /// Opens a data directory whose checkpoint this process has stored itself.
    ///
    /// @param known the tree of that checkpoint, which is not loaded again. Ignored if the
    ///   directory contains another one
    /// @param wrapper wraps the disk, so that tests can slow it down
    public static Store open(
            Path stateDirectory,
            Path logDirectory,
            int myid,
            HashKey hashKey,
            StoreOptions options,
            @Nullable QuorumLossRecovery recovery,
            @Nullable Tree known,
            UnaryOperator<Disk> wrapper)
            throws IOException {
        LockedVolumes volumes =
                LockedVolumes.lock(stateDirectory, logDirectory, options.trustEmptyLog());
        return open(
                wrapper.apply(volumes.disk()),
                volumes.stateOpener(),
                myid,
                hashKey,
                options,
                recovery,
                known,
                new SecureRandom()::nextLong);
    }

    public static Store open(
            Disk disk,
            CheckpointEngine.Opener opener,
            int myid,
            HashKey hashKey,
            StoreOptions options,
            LongSupplier random)
            throws IOException {
        return open(disk, opener, myid, hashKey, options, null, random);
    }

    static Store open(
            Disk disk,
            CheckpointEngine.Opener opener,
            int myid,
            HashKey hashKey,
            StoreOptions options,
            @Nullable QuorumLossRecovery recovery,
            LongSupplier random)
            throws IOException {
        return open(disk, opener, myid, hashKey, options, recovery, null, random);
    }

    private static Store open(
            Disk volumes,
            CheckpointEngine.Opener opener,
            int myid,
            HashKey hashKey,
            StoreOptions options,
            @Nullable QuorumLossRecovery recovery,
            @Nullable Tree known,
            LongSupplier random)
            throws IOException {
        var metrics = new LogMetrics();
        var disk = new SmallFiles(volumes, Map.of(IdentityFile.FILE.name(), TwoVolumes.COPY));
        try {
            var startup =
                    new StartupRecovery(
                            new DataRecovery.Context(
                                    disk, opener, options, hashKey, known, random, metrics),
                            myid,
                            recovery);
            return new Store(disk, options, metrics, startup.open(), random);
        } catch (IOException | RuntimeException e) {
            try (disk) {
                long free = disk.freeBytes(Disk.ROOT);
                if (!(e instanceof StoreException) && free < options.growBytes()) {
                    throw new NoSpaceException(
                            "the disk is full, "
                                    + free
                                    + " bytes are free. Delete other files or enlarge the volume. "
                                    + e,
                            e);
                }
            }
            throw e;
        }
    }

    /// Returns the data that was found at startup.
    ///
    /// @throws IllegalStateException after [#releaseRecovered]
    public RecoveredData recovered() {
        RecoveredData found = recovered;
        if (found == null) {
            throw new IllegalStateException("the recovered data was already released");
        }
        return found;
    }

    /// Drops the recovered data to free its memory. Otherwise every znode loaded at startup would
    /// stay in memory, even after it was deleted.
    public void releaseRecovered() {
        recovered = null;
    }

    /// Returns the id of the last quorum-loss recovery on this disk; empty if there was none.
    public String quorumLossRecoveryId() throws IOException {
        return QuorumLossRecovery.lastDone(disk);
    }

    /// Stores the start counters that this member has seen of other disks, for
    /// [RecoveredData#seenStarts] of the next process. Durable when this returns. One thread at a
    /// time.
    public void keep(StartCounters seen) throws IOException {
        StartsFile.write(disk, seen);
    }

    /// Returns what [#keepDeclaredAddresses] has stored; empty if nothing.
    public Set<String> declaredAddresses() throws IOException {
        return DeclaredAddresses.read(disk);
    }

    public void keepDeclaredAddresses(Set<String> addresses) throws IOException {
        DeclaredAddresses.write(disk, addresses);
    }

    /// Returns whether this member started alone, as a mirror or a clone, and the other members
    /// that its configuration declares have not all joined it.
    public boolean awaitsMembers() throws IOException {
        return disk.exists(MirrorStore.AWAITS_MEMBERS.name());
    }

    /// Records that all declared members have joined. A member that leaves later is not added
    /// again.
    public void membersJoined() throws IOException {
        disk.delete(MirrorStore.AWAITS_MEMBERS.name());
        disk.syncDirectory(Disk.ROOT);
    }

    /// Starts the log thread.
    ///
    /// @throws IllegalStateException if it was already started
    public synchronized LogWriter startLog(LogWriter.Listener listener) {
        if (writer != null) {
            throw new IllegalStateException("the log thread was already started");
        }
        var started =
                new LogWriter(diskOperations, options, oldVersions::mustDelayWrites, listener);
        writer = started;
        started.start();
        return started;
    }

    /// Sets whether the disk is nearly full. Then the log is not kept for learners, which get a
    /// snapshot instead. Any thread.
    public void setLowOnSpace(boolean now) {
        diskOperations.setLowOnSpace(now);
    }

    /// Sets how much of the log is kept for learners. Any thread.
    public void setLogRetention(StoreOptions.LogRetention now) {
        diskOperations.setLogRetention(now);
    }

    /// Returns whether the disk space reserved for the log was complete at the last check. Any
    /// thread.
    public boolean isReserveComplete() {
        return diskOperations.isReserveComplete();
    }

    /// Creates missing files of the reserve on the log thread. Any thread.
    public void fillReserve() {
        LogWriter log = writer;
        if (log != null) {
            log.fillReserve();
        }
    }

    /// For tests, which perform disk operations on their own thread.
    public DiskOperations diskOperations() {
        return diskOperations;
    }

    CheckpointStore checkpointStore() {
        return checkpointStore;
    }

    /// Returns the zxid up to which the log is on disk. Any thread.
    public long syncedZxid() {
        return diskOperations.syncedZxid();
    }

    /// Stores a version of the tree as the checkpoint, then deletes the part of the log that is no
    /// longer needed. Takes time in proportion to the changes since the last flush, so it must not
    /// be called on the peer thread or the log thread.
    ///
    /// @param committed a committed version of the tree
    /// @return the zxid of the checkpoint, read back from disk
    /// @throws IllegalArgumentException if the log on disk ends before this version (see
    ///   [LogWriter#syncedZxid()])
    /// @throws NoSpaceException if the disk is full. The flush can be retried, and the reserve is
    ///   asked to free space for it
    /// @throws dev.ensemble.server.store.disk.RepairPostponedException if the checkpoint is corrupt
    ///   and cannot be replaced yet. The flush can be retried
    public long flush(Tree committed) throws IOException {
        if (committed.zxid() > diskOperations.syncedZxid()) {
            throw new IllegalArgumentException(
                    "the tree at "
                            + Zxid.text(committed.zxid())
                            + " cannot be stored: the log on disk ends at "
                            + Zxid.text(diskOperations.syncedZxid()));
        }
        LogWriter log = writer;
        long bytes = metrics.bytes();
        // The log must never run out of space, since the member would stop. So the checkpoint
        // leaves some free.
        long needed = bytesSinceFlush() + 4L * options.growBytes();
        long stored;
        runningFlushes.incrementAndGet();
        try {
            if (committed.zxid() > checkpointStore.storedZxid()) {
                checkpointStore.requireSpace(needed);
            }
            stored =
                    checkpointStore.flush(
                            committed, from -> undoFiles().record(from, committed.zxid(), needed));
            confirmedZxid = stored;
            flushedBytes.set(bytes);
        } catch (NoSpaceException e) {
            if (log != null) {
                log.freeSpaceForState(
                        needed + 4L * options.growBytes()); // More, as the log keeps growing.
            }
            throw e;
        } finally {
            runningFlushes.decrementAndGet();
        }
        if (log != null) {
            log.trimLog(stored);
        }
        return stored;
    }

    /// Returns the files and limits of history, which is off until its limits are set.
    public UndoFiles undoFiles() {
        return diskOperations.undoFiles();
    }

    /// Deletes the history beyond its limits. Must not be called on the peer or the log thread.
    public void trimHistory() throws IOException {
        LogWriter log = writer;
        if (undoFiles().trim(diskOperations.logRetention().segments()) && log != null) {
            log.trimLog(confirmedZxid);
        }
    }

    /// Returns the history up to the newest committed tree. A member may learn of a commit before
    /// its own disk has the entry, so this can wait for the log thread.
    public HistoryView openHistory() throws IOException {
        Tree stored = checkpointStore.loadedTree();
        if (stored == null) {
            throw HistoryUnavailableException.temporary("this member is loading a snapshot");
        }
        Tree newest = oldVersions.newest();
        if (!awaitSynced(newest.zxid())) {
            throw HistoryUnavailableException.temporary(
                    "this member's disk has not stored the latest transactions yet");
        }
        return new HistoryView(
                disk,
                undoFiles(),
                oldVersions,
                stored,
                newest.zxid() > stored.zxid() ? newest : stored);
    }

    /// Waits a few seconds for the log to be on disk up to `zxid`, and returns whether it is.
    boolean awaitSynced(long zxid) {
        long began = System.nanoTime();
        while (syncedZxid() < zxid) {
            if (System.nanoTime() - began > SYNC_WAIT_NANOS) {
                return false;
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(2));
        }
        return true;
    }

    /// Returns the scrubber that verifies and repairs the files of this store.
    ///
    /// @param suspected requests a pass; called by any thread that encounters corruption
    public Scrub scrub(Checkpoints checkpoints, Runnable suspected) {
        onSuspectedDamage = suspected;
        return new Scrub(new StoredParts(this, disk, checkpoints).all());
    }

    /// Requests a scrubbing pass, because a file could not be read. Any thread.
    public void requestScrub() {
        onSuspectedDamage.run();
    }

    /// Replaces a corrupt checkpoint. This blocks flushes, so it counts as one for [OldVersions].
    void repairState() throws IOException {
        runningFlushes.incrementAndGet();
        try {
            checkpointStore.repair();
        } finally {
            runningFlushes.decrementAndGet();
        }
    }

    /// Returns whether a corrupt checkpoint is being replaced. Any thread.
    public boolean isRepairingState() {
        return checkpointStore.isCorrupt() && runningFlushes.get() > 0;
    }

    /// Runs a task on the log thread; on the caller's if that was not started.
    <T> T onLogThread(DiskOperations.Task<T> task) throws IOException {
        LogWriter log = writer;
        return log == null ? task.run(diskOperations) : log.call(task);
    }

    /// Returns the zxid of the checkpoint. Any thread.
    public long checkpointZxid() {
        return checkpointStore.storedZxid();
    }

    /// Returns the number of bytes written to the log since the last flush. Any thread.
    public long bytesSinceFlush() {
        return metrics.bytes() - flushedBytes.get();
    }

    /// Starts receiving a snapshot beside the data in use; the disk operation `InstallSnapshot`
    /// makes it the current checkpoint. Deletes an earlier snapshot that was not installed.
    public SnapshotReceiver receiveSnapshot(long zxid) throws IOException {
        // Each batch costs several syncs, so batches grow when memory is free.
        long least = options.memory().snapshotBatchBytes();
        long borrowed =
                Math.clamp(
                        oldVersions.freeBytes() / 8,
                        0,
                        Math.min(3 * least, MAX_BORROWED_BATCH_BYTES));
        return checkpointStore.receive(
                zxid,
                new SnapshotReceiver.Limits(
                        least + borrowed, () -> oldVersions.freeBytes() - borrowed));
    }

    /// Loads the tree of a snapshot that was installed without one; null if the store is closed.
    public @Nullable Tree loadInstalledSnapshot() throws IOException {
        return checkpointStore.loadInstalled();
    }

    public OldVersions oldVersions() {
        return oldVersions;
    }

    /// Deletes a snapshot that is no longer needed, unless it is being installed. Waits for a
    /// running flush, so it must not be called on the peer thread.
    public void abandonSnapshot(SnapshotReceiver receiver) throws IOException {
        checkpointStore.abandon(receiver);
    }

    /// Returns a reader of the log, for use by one thread.
    public LogReader openLogReader() {
        return new LogReader(disk, diskOperations.logDirectory());
    }

    /// Returns transactions from the suspect files or from the log, see [LogSearch#after]. Any
    /// thread.
    public LogSearch.@Nullable Run searchLogs(long after, int bytes) throws IOException {
        var directories = new ArrayList<>(SuspectFiles.logs(disk));
        directories.add(diskOperations.logDirectory());
        for (String directory : directories) {
            LogSearch.Run run = LogSearch.after(disk, directory, after, bytes);
            if (run != null) {
                return run;
            }
        }
        return null;
    }

    /// Returns the data that is kept for lagging learners.
    public LearnerNeeds learnerNeeds() {
        return diskOperations.learnerNeeds();
    }

    /// Marks the data in this directory as untrusted. The next start sets it aside, and the member
    /// rejoins with a new incarnation. The process must stop. Any thread.
    public void distrust(String reason) throws IOException {
        StartupRecovery.distrust(disk, reason);
    }

    /// Returns the statistics of the log. Any thread.
    public LogMetrics metrics() {
        return metrics;
    }

    /// Returns the free space of the fullest volume in bytes. Any thread.
    public long freeBytes() throws IOException {
        return disk.freeBytes(Disk.ROOT);
    }

    /// Returns the size of that volume in bytes. Any thread.
    public long totalBytes() throws IOException {
        return disk.totalBytes();
    }

    /// Performs the remaining disk operations, stops the log thread and unlocks the directory.
    @Override
    public void close() throws IOException {
        LogWriter log = writer;
        if (log != null) {
            log.close();
        }
        try (disk;
                checkpointStore;
                diskOperations) {
            // Closed in reverse order: log, checkpoint, and finally the directory with its lock.
        }
    }
}
