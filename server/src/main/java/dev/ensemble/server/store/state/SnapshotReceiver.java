package dev.ensemble.server.store.state;

import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Receives a snapshot from the leader: stores it in a new state folder beside the one in use, and
/// builds its tree.
///
/// Used by one thread at a time; [#abandon] may be called by any thread.
public final class SnapshotReceiver {
    /// Number of changes that are sorted and stored together.
    private static final int CHUNK_CHANGES = 8192;

    /// Size of their data in bytes.
    private static final long CHUNK_BYTES = 8 << 20;

    private final Disk disk;
    private final long number;
    private final long zxid;
    private final StateEngine engine;
    private final Tree.Loader loader;
    private final List<StateEngine.Change> chunk = new ArrayList<>();

    private long chunkBytes;
    private @Nullable Tree tree;
    private boolean closed;
    private boolean installing;

    private SnapshotReceiver(
            Disk disk, long number, long zxid, StateEngine engine, Tree.Loader loader) {
        this.disk = disk;
        this.number = number;
        this.zxid = zxid;
        this.engine = engine;
        this.loader = loader;
    }

    static SnapshotReceiver begin(
            Disk disk, StateEngine.Opener opener, HashKey key, long number, long zxid)
            throws IOException {
        String folder = CurrentFolders.stateFolder(number);
        disk.delete(folder);
        disk.makeFolder(folder);
        return new SnapshotReceiver(disk, number, zxid, opener.open(folder), new Tree.Loader(key));
    }

    /// Receives the next change, in the order of [Tree#diff].
    ///
    /// @throws IllegalStateException if the snapshot is complete or was abandoned
    public synchronized void accept(StateChange change) throws IOException {
        if (closed) {
            throw new IllegalStateException("the snapshot is already complete or was abandoned");
        }
        if (change instanceof StateChange.SetZxid(long at) && at != zxid) {
            throw new IOException(
                    "the leader sent a snapshot at "
                            + Zxid.text(at)
                            + " instead of "
                            + Zxid.text(zxid));
        }
        loader.accept(change);
        chunk.add(new StateStore.LazyChange(change));
        chunkBytes += change instanceof StateChange.PutZnode node ? size(node.data()) : 0;
        if (chunk.size() >= CHUNK_CHANGES || chunkBytes >= CHUNK_BYTES) {
            storeChunk();
        }
    }

    private static int size(byte @Nullable [] data) {
        return data == null ? 0 : data.length;
    }

    private void storeChunk() throws IOException {
        engine.ingest(StateStore.sorted(chunk));
        chunk.clear();
        chunkBytes = 0;
    }

    /// Ends the snapshot. {@return its tree}
    ///
    /// Everything is on disk when this returns, ready to be installed.
    ///
    /// @throws IOException if the end of the snapshot is missing
    public synchronized Tree finish() throws IOException {
        if (closed) {
            throw new IllegalStateException("the snapshot is already complete or was abandoned");
        }
        if (!chunk.isEmpty()) {
            storeChunk();
        }
        long found = StateStore.storedZxid(engine);
        closed = true;
        engine.close();
        disk.syncFolder(CurrentFolders.stateFolder(number));
        disk.syncFolder(Disk.ROOT);
        if (found != zxid) {
            throw new IOException(
                    "the snapshot at " + Zxid.text(zxid) + " is incomplete: its end is missing");
        }
        Tree whole = loader.finish();
        tree = whole;
        return whole;
    }

    /// Marks the snapshot as being installed, so that [#abandon] no longer deletes it.
    ///
    /// @throws IllegalStateException if the snapshot is not complete or was abandoned
    synchronized void markInstalling() {
        if (tree == null) {
            throw new IllegalStateException(
                    "the snapshot at "
                            + Zxid.text(zxid)
                            + " cannot be installed: it is incomplete or was abandoned");
        }
        installing = true;
    }

    /// Deletes the snapshot, unless it is being installed.
    synchronized void abandon() throws IOException {
        if (installing) {
            return;
        }
        if (!closed) {
            closed = true;
            engine.close();
        }
        tree = null;
        disk.delete(CurrentFolders.stateFolder(number));
    }

    public long zxid() {
        return zxid;
    }

    public long number() {
        return number;
    }

    synchronized Tree tree() {
        if (tree == null) {
            throw new IllegalStateException("the snapshot is not complete");
        }
        return tree;
    }
}
