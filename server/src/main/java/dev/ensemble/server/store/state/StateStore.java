package dev.ensemble.server.store.state;

import dev.ensemble.server.codec.StateCodec;
import dev.ensemble.server.codec.StoredZnodeReader;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.DamagedException;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.store.disk.NoSpaceException;
import dev.ensemble.server.store.disk.StoreException;
import dev.ensemble.server.store.history.UndoFiles;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.SortedStateLoader;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.LongFunction;

/// The stored state: the tree at some committed zxid, in the folder `state.N` that `CURRENT` names.
/// The log contains everything after it.
///
/// A flush writes the difference between the last stored version and a newer one. Any thread may
/// flush, another one may receive a snapshot, and the log thread installs it. They share one lock,
/// since these operations are rare and long. [#storedTree] and [#storedZxid] need no lock.
public final class StateStore implements Closeable {
    private final Disk disk;
    private final StateEngine.Opener opener;
    private final HashKey key;

    private String folder;

    /// Null if the disk was too full to open it. The stored tree is in memory then, and the next
    /// flush tries again.
    private @Nullable StateEngine engine;

    /// Null between the installation of a snapshot without a tree and [#loadInstalled].
    private volatile @Nullable Tree stored;

    private volatile long storedZxid;

    /// The version that is being stored; null if no flush is running.
    private volatile @Nullable Tree flushing;

    /// Version whose flush failed because the disk was full. It may have been stored nevertheless.
    private @Nullable Tree unconfirmed;

    private @Nullable SnapshotReceiver pendingSnapshot;
    private boolean closed;

    private StateStore(
            Disk disk,
            StateEngine.Opener opener,
            HashKey key,
            String folder,
            @Nullable StateEngine engine,
            Tree stored) {
        this.disk = disk;
        this.opener = opener;
        this.key = key;
        this.folder = folder;
        this.engine = engine;
        setStored(stored);
    }

    private void setStored(Tree tree) {
        stored = tree;
        storedZxid = tree.zxid();
    }

    /// Creates an empty state folder. Durable when this returns.
    public static void create(Disk disk, StateEngine.Opener opener, String folder)
            throws IOException {
        disk.delete(folder);
        disk.makeFolder(folder);
        opener.open(folder).close();
        disk.syncFolder(folder);
        disk.syncFolder(Disk.ROOT);
    }

    /// Opens a state folder and loads its tree.
    ///
    /// @throws DamagedException if the folder is missing or damaged
    public static StateStore open(Disk disk, StateEngine.Opener opener, String folder, HashKey key)
            throws IOException {
        return open(disk, opener, folder, key, null);
    }

    /// Opens a state folder.
    ///
    /// @param known the tree that this process has stored there last; null to load it
    public static StateStore open(
            Disk disk, StateEngine.Opener opener, String folder, HashKey key, @Nullable Tree known)
            throws IOException {
        requireExists(disk, folder);
        try {
            return open(disk, opener, folder, key, known, opener.open(folder));
        } catch (NoSpaceException _) {
            return new StateStore(disk, opener, key, folder, null, read(disk, opener, folder, key));
        }
    }

    private static StateStore open(
            Disk disk,
            StateEngine.Opener opener,
            String folder,
            HashKey key,
            @Nullable Tree known,
            StateEngine engine)
            throws IOException {
        try {
            Tree stored =
                    known != null && known.zxid() == storedZxid(engine)
                            ? known
                            : load(engine, folder, key);
            return new StateStore(disk, opener, key, folder, engine, stored);
        } catch (IOException | RuntimeException e) {
            engine.close();
            throw e;
        }
    }

    /// Loads the tree of a state directory without opening it for writing.
    ///
    /// @throws DamagedException if the directory is missing or corrupt
    public static Tree read(Disk disk, StateEngine.Opener opener, String folder, HashKey key)
            throws IOException {
        requireExists(disk, folder);
        try (StateEngine readOnly = opener.openReadOnly(folder)) {
            return load(readOnly, folder, key);
        }
    }

    private static void requireExists(Disk disk, String folder) throws IOException {
        if (!disk.exists(folder)) {
            throw new DamagedException(
                    "the checkpoint is lost: the directory " + folder + " is missing");
        }
    }

    /// Reads and decodes the state on this thread, and builds the tree on another one.
    private static Tree load(StateEngine engine, String folder, HashKey hashKey)
            throws IOException {
        var reader = new StoredZnodeReader();
        try (var builder = new TreeBuilder(new SortedStateLoader(hashKey))) {
            engine.forEach((key, value) -> {
                StateChange change;
                try {
                    change = reader.read(key, value);
                } catch (IllegalArgumentException e) {
                    // RocksDB has checked its checksums, so a later release probably wrote this
                    // value.
                    throw new StoreException(
                            "the state in " + folder + " cannot be read: " + e.getMessage());
                }
                builder.accept(change);
            });
            return builder.finish();
        }
    }

    /// {@return the stored version of the tree}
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

    /// {@return the zxid of the stored state}
    public long storedZxid() {
        return storedZxid;
    }

    /// Stores a version of the tree. Does nothing if it is not newer than the stored one.
    ///
    /// @param newer a committed version whose transactions are in the log on this disk
    /// @return the zxid of the state, read back from disk
    /// @throws NoSpaceException if the disk is full; the flush can be repeated later
    public long flush(Tree newer) throws IOException {
        return flush(newer, _ -> null);
    }

    /// Stores a version of the tree, and before that what it replaces.
    ///
    /// @param undo begins the undo file from the given zxid on, or returns null
    public synchronized long flush(Tree newer, LongFunction<UndoFiles.@Nullable Recording> undo)
            throws IOException {
        checkOpen();
        StateEngine open = engine == null ? reopen() : engine;
        if (newer.zxid() > storedZxid) {
            try {
                flushing = newer;
                open.ingest(changes(storedTree(), newer, undo.apply(storedZxid)));
                setStored(newer);
            } catch (NoSpaceException e) {
                // RocksDB may refuse every operation after it ran out of space. Whether the changes
                // were stored is only known after the folder was opened again.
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

    /// Refuses a flush before the disk is completely full, so that the log can still be written.
    ///
    /// @throws NoSpaceException if less space is free
    public void requireSpace(long bytes) throws IOException {
        long free = disk.freeBytes(CurrentFolders.stateFolder(1));
        if (free < bytes) {
            throw new NoSpaceException(
                    "the checkpoint needs " + bytes + " bytes, and only " + free + " are free");
        }
    }

    private StateEngine reopen() throws IOException {
        StateEngine open = opener.open(folder);
        engine = open;
        if (unconfirmed != null && storedZxid(open) == unconfirmed.zxid()) {
            setStored(unconfirmed);
        }
        unconfirmed = null;
        checkStoredZxid(open);
        return open;
    }

    private long checkStoredZxid(StateEngine open) throws IOException {
        long found = storedZxid(open);
        if (found != storedZxid) {
            throw new IOException(
                    "the state in "
                            + folder
                            + " was stored at "
                            + Zxid.text(storedZxid)
                            + ", but reading it back gives "
                            + Zxid.text(found));
        }
        return found;
    }

    private static List<StateEngine.Change> changes(
            Tree older, Tree newer, UndoFiles.@Nullable Recording undo) {
        var changes = new ArrayList<StateEngine.Change>();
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

    /// {@return the changes sorted by key}
    static List<StateEngine.Change> sorted(List<StateEngine.Change> changes) {
        changes.sort(Comparator.comparing(StateEngine.Change::key, Arrays::compareUnsigned));
        return changes;
    }

    private record OtherChange(byte[] key, StateChange change) implements StateEngine.Change {
        @Override
        public byte @Nullable [] value() {
            return StateCodec.value(change);
        }
    }

    /// A znode that is read from the tree only when it is written, so that a flush holds keys but
    /// no copy of the data.
    private record ChangedZnode(byte[] key, Tree tree) implements StateEngine.Change {
        @Override
        public byte @Nullable [] value() {
            return StateCodec.value(tree.storedZnode(StateCodec.path(key)));
        }
    }

    /// {@return the zxid that an engine contains; 0 if it is empty}
    public static long storedZxid(StateEngine engine) throws IOException {
        byte[] value = engine.get(StateCodec.zxidKey());
        if (value == null) {
            return Zxid.NONE;
        }
        return StateCodec.change(StateCodec.zxidKey(), value)
                        instanceof StateChange.SetZxid(long zxid)
                ? zxid
                : Zxid.NONE;
    }

    /// Begins to receive a snapshot in a new state folder. Deletes an earlier snapshot that was not
    /// installed.
    public synchronized SnapshotReceiver receive(long zxid, SnapshotReceiver.Limits limits)
            throws IOException {
        checkOpen();
        if (pendingSnapshot != null) {
            pendingSnapshot.abandon();
        }
        long number = 1;
        for (String name : disk.list(Disk.ROOT)) {
            number = Math.max(number, CurrentFolders.stateNumber(name) + 1);
        }
        pendingSnapshot = SnapshotReceiver.begin(disk, opener, key, number, zxid, limits);
        return pendingSnapshot;
    }

    /// Deletes a snapshot that is no longer needed, unless it is being installed.
    public synchronized void abandon(SnapshotReceiver receiver) throws IOException {
        if (pendingSnapshot == receiver) {
            pendingSnapshot = null;
        }
        receiver.abandon();
    }

    /// {@return the received snapshot, to be installed. From here on [#abandon] and [#receive] do
    /// not delete its folder, since `CURRENT` may name it at any time}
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
        pendingSnapshot = null;
        return received;
    }

    /// Switches to an installed snapshot, which `CURRENT` already names, and deletes the old state.
    public synchronized void install(SnapshotReceiver received) throws IOException {
        if (engine != null) {
            engine.close();
            engine = null;
        }
        unconfirmed = null;
        disk.delete(folder);
        folder = CurrentFolders.stateFolder(received.number());
        storedZxid = received.zxid();
        stored = received.installed();
        try {
            engine = opener.open(folder);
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
            setStored(load(engine, folder, key));
        } else {
            try (StateEngine readOnly = opener.openReadOnly(folder)) {
                setStored(load(readOnly, folder, key));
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
