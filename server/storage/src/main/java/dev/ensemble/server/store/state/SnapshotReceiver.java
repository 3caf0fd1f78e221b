package dev.ensemble.server.store.state;

import dev.ensemble.server.codec.StateCodec;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.store.disk.Disk;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.LongSupplier;

/// Receives a snapshot from the leader: stores it in a new checkpoint directory beside the one in
/// use, and builds its tree as long as the heap has room for both trees. Otherwise the tree is
/// loaded from disk after the installation, once the old one is released
/// ([CheckpointStore#loadInstalled]).
///
/// Used by one thread at a time; [#abandon] may be called by any thread.
public final class SnapshotReceiver {
    /// Heap that a change uses in a batch besides its key and value.
    private static final int CHANGE_BYTES = 64;

    /// Limits of a receiver.
    ///
    /// @param batchBytes how much is sorted and ingested at once. Each ingest costs several syncs
    /// @param roomBytes how large the new tree may become beside the old one
    public record Limits(long batchBytes, LongSupplier roomBytes) {}

    private final Disk disk;
    private final long number;
    private final long zxid;
    private final CheckpointEngine engine;
    private final Limits limits;

    /// Null once the tree has outgrown its heap limit, or is complete.
    private Tree.@Nullable Loader loader;

    private List<CheckpointEngine.Change> chunk = new ArrayList<>();

    private long chunkBytes;
    private @Nullable Tree tree;
    private boolean closed;
    private boolean installing;
    private boolean complete;
    private @Nullable QuorumConfig configuration;

    /// Released when the snapshot has been installed or abandoned.
    private final CountDownLatch settled = new CountDownLatch(1);

    private SnapshotReceiver(
            Disk disk,
            long number,
            long zxid,
            CheckpointEngine engine,
            Tree.Loader loader,
            Limits limits) {
        this.limits = limits;
        this.disk = disk;
        this.number = number;
        this.zxid = zxid;
        this.engine = engine;
        this.loader = loader;
    }

    static SnapshotReceiver begin(
            Disk disk,
            CheckpointEngine.Opener opener,
            HashKey key,
            long number,
            long zxid,
            Limits limits)
            throws IOException {
        String directory = CurrentDirectories.stateDirectory(number);
        disk.delete(directory);
        disk.makeDirectory(directory);
        return new SnapshotReceiver(
                disk, number, zxid, opener.open(directory), new Tree.Loader(key), limits);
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
        if (change instanceof StateChange.PutEnsemble(QuorumConfig received)) {
            configuration = received;
        }
        if (loader != null) {
            loader.accept(change);
            if (loader.heapBytes() > limits.roomBytes().getAsLong()) {
                loader = null;
            }
        }
        byte[] key = StateCodec.key(change);
        byte[] value = StateCodec.value(change);
        chunk.add(new CheckpointEngine.EncodedChange(key, value));
        chunkBytes += CHANGE_BYTES + key.length + (value == null ? 0 : value.length);
        if (chunkBytes >= limits.batchBytes()) {
            storeChunk();
        }
    }

    private void storeChunk() throws IOException {
        engine.ingest(CheckpointStore.sorted(chunk));
        chunk = new ArrayList<>();
        chunkBytes = 0;
    }

    /// Completes the snapshot, and returns its tree; null if the heap had no room for it.
    ///
    /// Everything is on disk when this returns, ready to be installed.
    ///
    /// @throws IOException if the end of the snapshot is missing
    public synchronized @Nullable Tree finish() throws IOException {
        if (closed) {
            throw new IllegalStateException("the snapshot is already complete or was abandoned");
        }
        if (!chunk.isEmpty()) {
            storeChunk();
        }
        long found = CheckpointStore.storedZxid(engine);
        closed = true;
        engine.close();
        disk.syncDirectory(CurrentDirectories.stateDirectory(number));
        disk.syncDirectory(Disk.ROOT);
        if (found != zxid) {
            throw new IOException(
                    "the snapshot at " + Zxid.text(zxid) + " is incomplete: its end is missing");
        }
        tree = loader == null ? null : loader.finish();
        loader = null;
        complete = true;
        return tree;
    }

    /// Returns the configuration in the snapshot.
    ///
    /// @throws IOException if the leader sent none
    public synchronized QuorumConfig configuration() throws IOException {
        if (configuration == null) {
            throw new IOException("the snapshot at " + Zxid.text(zxid) + " has no configuration");
        }
        return configuration;
    }

    /// Waits until the snapshot is in use or was abandoned, and returns whether it is in use.
    public boolean awaitInstalled() throws InterruptedException {
        settled.await();
        synchronized (this) {
            return installing;
        }
    }

    /// Marks the snapshot as being installed, so that [#abandon] no longer deletes it.
    ///
    /// @throws IllegalStateException if the snapshot is not complete or was abandoned
    synchronized void markInstalling() {
        if (!complete) {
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
        loader = null;
        complete = false;
        settled.countDown();
        disk.delete(CurrentDirectories.stateDirectory(number));
    }

    public long zxid() {
        return zxid;
    }

    public long number() {
        return number;
    }

    /// Completes the installation. Returns the tree and forgets it, so that this object does not
    /// keep an old version alive; null if the tree must be loaded from disk.
    synchronized @Nullable Tree installed() {
        Tree built = tree;
        tree = null;
        settled.countDown();
        return built;
    }
}
