package dev.ensemble.server.store.state;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;

/// A sorted key-value store on disk, for one checkpoint directory. An interface, so that tests can
/// use a small one on a disk that crashes; [RocksEngine] is the real one.
public interface CheckpointEngine extends Closeable {
    /// A key with its new value, or null to remove the key.
    interface Change {
        byte[] key();

        /// Returns the value, which each call encodes again.
        byte @Nullable [] value();
    }

    record EncodedChange(byte[] key, byte @Nullable [] value) implements Change {}

    /// Opens the checkpoint directories of a data directory.
    interface Opener {
        /// Opens a checkpoint directory, and creates it if needed.
        ///
        /// @throws CorruptDataException if the data is corrupt
        /// @throws NoSpaceException if opening needs space and the disk is full
        CheckpointEngine open(String directory) throws IOException;

        /// Opens an existing checkpoint directory read-only, which needs no space.
        default CheckpointEngine openReadOnly(String directory) throws IOException {
            return open(directory);
        }
    }

    interface Visitor {
        void accept(byte[] key, byte[] value) throws IOException;
    }

    /// Stores all changes atomically. They are durable when this returns.
    ///
    /// @param sorted changes in the order of their keys (as unsigned bytes), each key once
    /// @throws NoSpaceException if the disk is full. The changes may still have been stored; only
    ///   reopening the directory reveals that
    void ingest(List<Change> sorted) throws IOException;

    byte @Nullable [] get(byte[] key) throws IOException;

    /// Calls `visitor` with every key and value, in the order of keys.
    void forEach(Visitor visitor) throws IOException;

    /// Keeps the files that the engine no longer needs, so that another engine can read the
    /// directory. Each call with true must be paired with one with false.
    default void keepFiles(boolean keep) throws IOException {}

    @Override
    void close() throws IOException;
}
