package dev.ensemble.server.store.state;

import dev.ensemble.server.codec.StateCodec;
import dev.ensemble.server.codec.StoredZnodeReader;
import dev.ensemble.server.memory.HeapCheck;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.CorruptDataException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.NoSpaceException;
import dev.ensemble.server.store.disk.RepairPostponedException;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.history.UndoFiles;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.SortedStateLoader;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.TreeSize;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.Predicate;

/// The checkpoint: the tree at some committed zxid, in the directory `state.N` that `CURRENT`
/// names. The log contains everything after it.
///
/// A flush writes the difference between the last stored version and a newer one. Any thread may
/// flush, another one may receive a snapshot, and the log thread installs it. They share one lock,
/// since these operations are rare and long. [#storedTree] and [#storedZxid] need no lock.
///
/// A corrupt directory is replaced by a new one with the stored tree, see [#repair].
public final class CheckpointStore implements Closeable {
    /// Space that a znode takes in a table besides its path and data, before compression.
    private static final int ZNODE_BYTES = 100;

    /// Keeps the arrays in which startup sorts the children of one znode below 4% of the heap.
    private static final int MAX_SORTED_CHILDREN =
            Integer.highestOneBit(Math.clamp(Runtime.getRuntime().maxMemory() / 512, 1, 1 << 30));

    public record Corruption(String directory, String problem) {}

    /// What a repair needs from the rest of the data directory.
    public interface Repairs {
        /// Returns how much heap a repair may use.
        long heapBytes();

        /// Returns how much disk space a repair must leave free.
        long marginBytes();

        /// Points `CURRENT` to another directory that holds the same checkpoint. Never called
        /// between [#takeForInstall] and [#install].
        ///
        /// @throws StoreException if it is unknown which one `CURRENT` names
        /// @throws IOException if it still names the old one
        void switchTo(long stateNumber) throws IOException;

        /// Reports that a flush has found corruption.
        void foundByFlush();
    }

    private final Disk disk;
    private final CheckpointEngine.Opener opener;
    private final HashKey key;

    private String directory;

    /// Null if the disk was too full to open it. The stored tree is in memory then, and the next
    /// flush tries again.
    private @Nullable CheckpointEngine engine;

    /// Null between the installation of a snapshot without a tree and [#loadInstalled].
    private volatile @Nullable Tree stored;

    private volatile long storedZxid;

    /// The version that is being stored; null if no flush is running.
    private volatile @Nullable Tree flushing;

    /// Version whose flush failed because the disk was full. It may have been stored nevertheless.
    private @Nullable Tree unconfirmed;

    private @Nullable SnapshotReceiver pendingSnapshot;
    private boolean closed;

    /// Whether the log thread is between [#takeForInstall] and [#install].
    private boolean installing;

    /// Null if the directory is not known to be corrupt.
    private volatile @Nullable Corruption corruption;

    /// Whether [#verify] has returned that corruption.
    private boolean reported;

    /// Why a flush could not repair that corruption although there was space; null if none failed.
    private @Nullable IOException failedRepair;

    /// Null for a store that fails on corruption.
    private @Nullable Repairs repairs;

    /// Set if it is unknown which directory `CURRENT` names. Nothing may be stored then.
    private @Nullable StoreException failure;

    private final List<Corruption> repairedByFlushes = new ArrayList<>();

    private CheckpointStore(
            Disk disk,
            CheckpointEngine.Opener opener,
            HashKey key,
            String directory,
            @Nullable CheckpointEngine engine,
            Tree stored) {
        this.disk = disk;
        this.opener = opener;
        this.key = key;
        this.directory = directory;
        this.engine = engine;
        setStored(stored);
    }

    private void setStored(Tree tree) {
        stored = tree;
        storedZxid = tree.zxid();
    }

    /// Creates an empty checkpoint directory. Durable when this returns.
    public static void create(Disk disk, CheckpointEngine.Opener opener, String directory)
            throws IOException {
        disk.delete(directory);
        disk.makeDirectory(directory);
        opener.open(directory).close();
        disk.syncDirectory(directory);
        disk.syncDirectory(Disk.ROOT);
    }

    /// Opens a checkpoint directory and loads its tree.
    ///
    /// @throws CorruptDataException if the directory is missing or corrupt
    public static CheckpointStore open(
            Disk disk, CheckpointEngine.Opener opener, String directory, HashKey key)
            throws IOException {
        return open(disk, opener, directory, key, null);
    }

    /// Opens a checkpoint directory.
    ///
    /// @param known the tree that this process has stored there last; null to load it
    public static CheckpointStore open(
            Disk disk,
            CheckpointEngine.Opener opener,
            String directory,
            HashKey key,
            @Nullable Tree known)
            throws IOException {
        requireExists(disk, directory);
        try {
            return open(disk, opener, directory, key, known, opener.open(directory));
        } catch (NoSpaceException _) {
            return new CheckpointStore(
                    disk, opener, key, directory, null, read(disk, opener, directory, key));
        }
    }

    private static CheckpointStore open(
            Disk disk,
            CheckpointEngine.Opener opener,
            String directory,
            HashKey key,
            @Nullable Tree known,
            CheckpointEngine engine)
            throws IOException {
        try {
            Tree stored =
                    known != null && known.zxid() == storedZxid(engine)
                            ? known
                            : load(engine, directory, key);
            return new CheckpointStore(disk, opener, key, directory, engine, stored);
        } catch (IOException | RuntimeException e) {
            engine.close();
            throw e;
        }
    }

    /// Loads the tree of a checkpoint directory without opening it for writing.
    ///
    /// @throws CorruptDataException if the directory is missing or corrupt
    public static Tree read(
            Disk disk, CheckpointEngine.Opener opener, String directory, HashKey key)
            throws IOException {
        requireExists(disk, directory);
        try (CheckpointEngine readOnly = opener.openReadOnly(directory)) {
            return load(readOnly, directory, key);
        }
    }

    /// Loads the tree for a command, which fails cleanly if its heap is too small. A member never
    /// rejects its own data because of its size.
    public static Tree read(
            Disk disk,
            CheckpointEngine.Opener opener,
            String directory,
            HashKey key,
            HeapCheck heap)
            throws IOException {
        requireExists(disk, directory);
        var size = new TreeSize();
        long maxBytes = heap.loadableBytes();
        try (CheckpointEngine readOnly = opener.openReadOnly(directory)) {
            Tree tree =
                    load(
                            readOnly,
                            directory,
                            key,
                            change -> {
                                size.add(change);
                                return size.bytes() <= maxBytes;
                            });
            heap.requireLoadable(size.bytes());
            return tree;
        }
    }

    private static void requireExists(Disk disk, String directory) throws IOException {
        if (!disk.exists(directory)) {
            throw new CorruptDataException(
                    "the checkpoint is lost: the directory " + directory + " is missing");
        }
    }

    private static Tree load(CheckpointEngine engine, String directory, HashKey key)
            throws IOException {
        return load(engine, directory, key, _ -> true);
    }

    /// Reads and decodes the checkpoint on this thread, and builds the tree on another one.
    private static Tree load(
            CheckpointEngine engine,
            String directory,
            HashKey hashKey,
            Predicate<StateChange> isLoaded)
            throws IOException {
        var reader = new StoredZnodeReader();
        try (var builder = new TreeBuilder(new SortedStateLoader(hashKey, MAX_SORTED_CHILDREN))) {
            engine.forEach((key, value) -> {
                StateChange change;
                try {
                    change = reader.read(key, value);
                } catch (IllegalArgumentException e) {
                    // RocksDB has checked its checksums, so a later release probably wrote this
                    // value.
                    throw new StoreException(
                            "the state in " + directory + " cannot be read: " + e.getMessage());
                }
                if (isLoaded.test(change)) {
                    builder.accept(change);
                }
            });
            return builder.finish();
        }
    }

    public Tree storedTree() {
        return Objects.requireNonNull(stored, "the installed snapshot is not loaded yet");
    }

    /// Returns the stored version of the tree; null while an installed snapshot is being loaded.
    public @Nullable Tree loadedTree() {
        return stored;
    }

    /// Returns an upper bound for the heap that the stored version and the one being stored use
    /// beyond `newest`. Needs no lock.
    public long retainedBytes(Tree newest) {
        Tree next = flushing;
        Tree last = stored;
        if (last == null || last.zxid() >= newest.zxid()) {
            return 0;
        }
        return next == null || next.zxid() <= last.zxid()
                ? last.retainedBytesAtMost(newest)
                : last.retainedBytesAtMost(next) + next.retainedBytesAtMost(newest);
    }

    public long storedZxid() {
        return storedZxid;
    }

    /// Stores a version of the tree. Does nothing if it is not newer than the stored one.
    ///
    /// @param newer a committed version whose transactions are in the log on this disk
    /// @return the zxid of the checkpoint, read back from disk
    /// @throws NoSpaceException if the disk is full; the flush can be retried later
    /// @throws RepairPostponedException if the directory is corrupt and cannot be replaced yet; the
    ///   flush can be retried later
    public long flush(Tree newer) throws IOException {
        return flush(newer, _ -> null);
    }

    /// Writes an undo file with the znodes that a version of the tree replaces, then stores that
    /// version.
    ///
    /// @param undo starts the undo file at the given zxid, or returns null
    public synchronized long flush(Tree newer, LongFunction<UndoFiles.@Nullable Recording> undo)
            throws IOException {
        checkOpen();
        if (failure != null) {
            throw failure;
        }
        if (engine != null || corruption == null) {
            try {
                return ingest(newer, undo);
            } catch (NoSpaceException | StoreException e) {
                throw e;
            } catch (IOException e) {
                // After a failed write or sync the process stops, as it does for the log.
                if (repairs == null || !(e instanceof CorruptDataException || !isReadable())) {
                    throw e;
                }
                corruption = new Corruption(directory, String.valueOf(e.getMessage()));
                closeEngine();
                repairs.foundByFlush();
            }
        }
        if (installing) {
            return storedZxid; // The snapshot is about to replace the directory.
        }
        Corruption found = reported ? null : corruption;
        repairForFlush();
        if (found != null) {
            repairedByFlushes.add(found);
        }
        return ingest(newer, undo);
    }

    /// An attempt may write the whole tree, so after a failed one the retries are left to
    /// scrubbing, which backs off.
    private void repairForFlush() throws IOException {
        if (failedRepair != null) {
            throw new RepairPostponedException(failedRepair);
        }
        try {
            repair();
        } catch (NoSpaceException | StoreException e) {
            throw e;
        } catch (IOException e) {
            failedRepair = e;
            throw new RepairPostponedException(e);
        }
    }

    private long ingest(Tree newer, LongFunction<UndoFiles.@Nullable Recording> undo)
            throws IOException {
        CheckpointEngine open = engine == null ? reopen() : engine;
        if (newer.zxid() > storedZxid) {
            try {
                flushing = newer;
                open.ingest(changes(storedTree(), newer, undo.apply(storedZxid)));
                setStored(newer);
            } catch (NoSpaceException e) {
                // RocksDB may reject every operation after it ran out of space. Whether the changes
                // were stored is only known after the directory is reopened.
                unconfirmed = newer;
                engine = null;
                open.close();
                throw e;
            } finally {
                flushing = null;
            }
        }
        return checkStoredZxid(open);
    }

    private boolean isReadable() {
        try (CheckpointEngine copy = CheckpointVerifier.open(disk, opener, directory, storedZxid)) {
            copy.forEach((_, _) -> {});
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    /// Lets this store replace a corrupt directory.
    public synchronized void enableRepairs(Repairs how) {
        repairs = how;
    }

    /// Reads the whole directory from the device, as startup would. Flushes continue meanwhile.
    ///
    /// @param pace called with the size of each key and value in bytes
    /// @return null if it is intact
    public @Nullable Corruption verify(LongConsumer pace) throws IOException {
        // A failure counts if it happens twice with the same engine. An engine that was closed
        // meanwhile may have deleted its obsolete files.
        for (Reading failed = null; corruption == null; ) {
            Reading reading = new Reading();
            try {
                reading.run(pace);
                return null;
            } catch (IOException e) {
                // Throws if the process is out of file descriptors, which is not corruption.
                var _ = disk.list(Disk.ROOT);
                synchronized (this) {
                    if (failed != null && failed.isCurrent()) {
                        corruption = new Corruption(directory, String.valueOf(e.getMessage()));
                    }
                }
                failed = reading;
            }
        }
        synchronized (this) {
            reported = corruption != null;
            return corruption;
        }
    }

    /// One read of the whole directory by a second engine.
    private final class Reading {
        private @Nullable CheckpointEngine keeping;
        private String read = "";

        void run(LongConsumer pace) throws IOException {
            try (CheckpointEngine copy = open()) {
                copy.forEach((key, value) -> pace.accept(key.length + value.length));
            } finally {
                synchronized (CheckpointStore.this) {
                    if (keeping != null && isCurrent()) {
                        keeping.keepFiles(false);
                    }
                }
            }
        }

        /// Holds the lock, so that the manifest has the stored zxid.
        private CheckpointEngine open() throws IOException {
            synchronized (CheckpointStore.this) {
                checkOpen();
                read = directory;
                keeping = engine;
                if (keeping != null) {
                    keeping.keepFiles(true);
                }
                CheckpointVerifier.evict(disk, directory);
                return CheckpointVerifier.open(disk, opener, directory, storedZxid);
            }
        }

        @SuppressWarnings("ReferenceEquality")
        boolean isCurrent() {
            return !closed && keeping == engine && read.equals(directory);
        }
    }

    /// Returns whether the directory is known to be corrupt. Needs no lock.
    public boolean isCorrupt() {
        return corruption != null;
    }

    /// Returns and forgets the corruption that flushes have found and repaired.
    public synchronized List<Corruption> takeRepairedByFlushes() {
        List<Corruption> taken = List.copyOf(repairedByFlushes);
        repairedByFlushes.clear();
        return taken;
    }

    /// Replaces a corrupt directory: writes the stored tree into a new one, reads it back, switches
    /// `CURRENT`, and only then deletes the old one. Does nothing if the directory is not corrupt.
    ///
    /// @throws StoreException if the process must stop
    /// @throws IOException if nothing has changed, and the repair can be retried
    public synchronized void repair() throws IOException {
        checkOpen();
        if (failure != null) {
            throw failure;
        }
        if (corruption == null) {
            return;
        }
        Repairs how = Objects.requireNonNull(repairs);
        Tree tree = stored;
        if (installing || tree == null) {
            throw new IOException("a snapshot is being installed");
        }
        requireSpace(
                tree.approximateDataSize()
                        + (long) ZNODE_BYTES * tree.znodeCount()
                        + how.marginBytes());
        long number = nextNumber();
        String next = CurrentDirectories.stateDirectory(number);
        try {
            writeVerified(tree, next, how.heapBytes());
            how.switchTo(number);
        } catch (StoreException e) {
            failure = e;
            throw e;
        } catch (IOException e) {
            disk.delete(next);
            throw e;
        }
        String old = directory;
        directory = next;
        forgetCorruption();
        unconfirmed = null;
        closeEngine(); // The next flush opens the new directory.
        try {
            disk.delete(old);
        } catch (IOException _) {
            // The next start deletes it.
        }
    }

    private void forgetCorruption() {
        corruption = null;
        reported = false;
        failedRepair = null;
    }

    private void writeVerified(Tree tree, String into, long heapBytes) throws IOException {
        disk.makeDirectory(into);
        long checksum;
        try (CheckpointEngine fresh = opener.open(into)) {
            checksum = FullCheckpointWriter.writeWithin(heapBytes, tree, fresh);
        }
        disk.syncDirectory(into);
        disk.syncDirectory(Disk.ROOT);
        CheckpointVerifier.evict(disk, into);
        try (CheckpointEngine written = CheckpointVerifier.open(disk, opener, into, tree.zxid())) {
            if (FullCheckpointWriter.checksum(written) != checksum) {
                throw new CorruptDataException(
                        "reading back the new checkpoint differs from what was written");
            }
        }
    }

    private void closeEngine() throws IOException {
        CheckpointEngine open = engine;
        engine = null;
        if (open != null) {
            open.close();
        }
    }

    /// Rejects a flush before the disk is completely full, so that the log can still be written.
    ///
    /// @throws NoSpaceException if less space is free
    public void requireSpace(long bytes) throws IOException {
        long free = disk.freeBytes(CurrentDirectories.stateDirectory(1));
        if (free < bytes) {
            throw new NoSpaceException(
                    "the checkpoint needs " + bytes + " bytes, and only " + free + " are free");
        }
    }

    private CheckpointEngine reopen() throws IOException {
        CheckpointEngine open = opener.open(directory);
        engine = open;
        if (unconfirmed != null && storedZxid(open) == unconfirmed.zxid()) {
            setStored(unconfirmed);
        }
        unconfirmed = null;
        checkStoredZxid(open);
        return open;
    }

    private long checkStoredZxid(CheckpointEngine open) throws IOException {
        long found = storedZxid(open);
        if (found != storedZxid) {
            throw new IOException(
                    "the state in "
                            + directory
                            + " was stored at "
                            + Zxid.text(storedZxid)
                            + ", but reading it back gives "
                            + Zxid.text(found));
        }
        return found;
    }

    private static List<CheckpointEngine.Change> changes(
            Tree older, Tree newer, UndoFiles.@Nullable Recording undo) {
        var changes = new ArrayList<CheckpointEngine.Change>();
        newer.diffPaths(
                older,
                path -> changes.add(new ChangedZnode(StateCodec.znodeKey(path), newer)),
                change -> changes.add(new OtherChange(StateCodec.key(change), change)),
                undo);
        if (undo != null) {
            undo.finish();
        }
        return sorted(changes);
    }

    /// Returns the changes sorted by key.
    static List<CheckpointEngine.Change> sorted(List<CheckpointEngine.Change> changes) {
        changes.sort(Comparator.comparing(CheckpointEngine.Change::key, Arrays::compareUnsigned));
        return changes;
    }

    private record OtherChange(byte[] key, StateChange change) implements CheckpointEngine.Change {
        @Override
        public byte @Nullable [] value() {
            return StateCodec.value(change);
        }
    }

    /// A znode that is read from the tree only when it is written, so that a flush holds keys but
    /// no copy of the data.
    private record ChangedZnode(byte[] key, Tree tree) implements CheckpointEngine.Change {
        @Override
        public byte @Nullable [] value() {
            return StateCodec.value(tree.storedZnode(StateCodec.path(key)));
        }
    }

    /// Returns the zxid that an engine contains; 0 if it is empty.
    public static long storedZxid(CheckpointEngine engine) throws IOException {
        byte[] value = engine.get(StateCodec.zxidKey());
        if (value == null) {
            return Zxid.NONE;
        }
        return StateCodec.change(StateCodec.zxidKey(), value)
                        instanceof StateChange.SetZxid(long zxid)
                ? zxid
                : Zxid.NONE;
    }

    /// Starts receiving a snapshot in a new checkpoint directory. Deletes an earlier snapshot that
    /// was not installed.
    public synchronized SnapshotReceiver receive(long zxid, SnapshotReceiver.Limits limits)
            throws IOException {
        checkOpen();
        if (pendingSnapshot != null) {
            pendingSnapshot.abandon();
        }
        pendingSnapshot = SnapshotReceiver.begin(disk, opener, key, nextNumber(), zxid, limits);
        return pendingSnapshot;
    }

    /// Never reuses the number of the directory in use, even if that directory has been lost.
    private long nextNumber() throws IOException {
        return Math.max(
                CurrentDirectories.stateNumber(directory) + 1,
                CurrentDirectories.nextStateNumber(disk));
    }

    /// Deletes a snapshot that is no longer needed, unless it is being installed.
    public synchronized void abandon(SnapshotReceiver receiver) throws IOException {
        if (pendingSnapshot == receiver) {
            pendingSnapshot = null;
        }
        receiver.abandon();
    }

    /// Returns the received snapshot, to be installed. From here on [#abandon] and [#receive] do
    /// not delete its directory, since `CURRENT` may name it at any time.
    ///
    /// @throws IllegalStateException if no complete snapshot of `zxid` was received
    public synchronized SnapshotReceiver takeForInstall(long zxid) {
        SnapshotReceiver received = pendingSnapshot;
        if (received == null || received.zxid() != zxid) {
            throw new IllegalStateException(
                    "the snapshot at "
                            + Zxid.text(zxid)
                            + " cannot be installed: it was not received");
        }
        received.markInstalling();
        installing = true;
        pendingSnapshot = null;
        return received;
    }

    /// Switches to an installed snapshot, which `CURRENT` already names, and deletes the old
    /// checkpoint.
    public synchronized void install(SnapshotReceiver received) throws IOException {
        closeEngine();
        unconfirmed = null;
        forgetCorruption();
        installing = false;
        disk.delete(directory);
        directory = CurrentDirectories.stateDirectory(received.number());
        storedZxid = received.zxid();
        stored = received.installed();
        try {
            engine = opener.open(directory);
        } catch (NoSpaceException _) {
            // The next flush opens it.
        }
    }

    /// Loads the tree of a snapshot that was installed without one.
    ///
    /// @return null if the store has been closed
    public synchronized @Nullable Tree loadInstalled() throws IOException {
        if (closed) {
            return null;
        }
        if (engine != null) {
            setStored(load(engine, directory, key));
        } else {
            try (CheckpointEngine readOnly = opener.openReadOnly(directory)) {
                setStored(load(readOnly, directory, key));
            }
        }
        return stored;
    }

    private void checkOpen() {
        if (closed) {
            throw new IllegalStateException("the store is closed");
        }
    }

    @Override
    public synchronized void close() throws IOException {
        if (closed) {
            return;
        }
        closed = true;
        if (pendingSnapshot != null) {
            pendingSnapshot.abandon();
            pendingSnapshot = null;
        }
        if (engine != null) {
            engine.close();
        }
    }
}
