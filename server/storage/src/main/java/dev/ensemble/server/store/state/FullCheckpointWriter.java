package dev.ensemble.server.store.state;

import dev.ensemble.server.codec.StateCodec;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.zip.CRC32C;

/// Writes a whole tree into an empty checkpoint directory. The calling thread walks the tree and
/// stores the chunks, while other threads sort and encode them.
public final class FullCheckpointWriter {
    /// Number of changes that are sorted and stored together.
    private static final int CHUNK_CHANGES = 64 << 10;

    private static final int ENCODERS = Math.min(Runtime.getRuntime().availableProcessors(), 4);

    /// Their size in bytes, including paths and ACLs. All chunks in progress take at most about a
    /// sixteenth of the heap, as changes and encoded, since the tree itself may take seven eighths.
    private static final long CHUNK_BYTES =
            Math.clamp(Runtime.getRuntime().maxMemory() / 32 / (ENCODERS + 1), 1 << 18, 32 << 20);

    private record Chunk(List<CheckpointEngine.Change> sorted, long checksum) {}

    private final CheckpointEngine engine;
    private final ExecutorService encoders;
    private final int encoderCount;
    private final long chunkBytes;
    private final Deque<Future<Chunk>> encoding = new ArrayDeque<>();
    private List<StateChange> changes = new ArrayList<>();
    private long bytes;
    private long checksum;

    private FullCheckpointWriter(
            CheckpointEngine engine, ExecutorService encoders, int encoderCount, long chunkBytes) {
        this.encoderCount = encoderCount;
        this.chunkBytes = chunkBytes;
        this.engine = engine;
        this.encoders = encoders;
    }

    /// Stores a tree. Returns the value that [#checksum] must return afterwards.
    public static long write(Tree tree, CheckpointEngine engine) throws IOException {
        return write(tree, engine, ENCODERS, CHUNK_BYTES);
    }

    /// Stores a tree like [#write], in a running member: with one encoder and about this much heap.
    static long writeWithin(long heapBytes, Tree tree, CheckpointEngine engine) throws IOException {
        // Two chunks are in the heap at a time, each as changes and encoded.
        return write(tree, engine, 1, heapBytes / 4);
    }

    private static long write(Tree tree, CheckpointEngine engine, int encoderCount, long chunkBytes)
            throws IOException {
        try (ExecutorService encoders =
                Executors.newFixedThreadPool(
                        encoderCount, Thread.ofPlatform().daemon().name("encode-", 0).factory())) {
            var state = new FullCheckpointWriter(engine, encoders, encoderCount, chunkBytes);
            try {
                tree.diff(null, state::add);
                state.endChunk();
                state.storeAllBut(0);
            } catch (UncheckedIOException e) {
                throw e.getCause();
            } finally {
                encoders.shutdownNow();
            }
            return state.checksum;
        }
    }

    private void add(StateChange change) {
        changes.add(change);
        bytes += change.heapBytes();
        if (changes.size() >= CHUNK_CHANGES || bytes >= chunkBytes) {
            endChunk();
            try {
                storeAllBut(encoderCount);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private void endChunk() {
        if (changes.isEmpty()) {
            return; // RocksDB rejects an empty file.
        }
        List<StateChange> chunk = changes;
        encoding.add(encoders.submit(() -> encode(chunk)));
        changes = new ArrayList<>();
        bytes = 0;
    }

    private static Chunk encode(List<StateChange> changes) {
        var encoded = new ArrayList<CheckpointEngine.Change>(changes.size());
        long sum = 0;
        for (StateChange change : changes) {
            byte[] key = StateCodec.key(change);
            byte[] value = StateCodec.value(change);
            if (value == null) {
                throw new IllegalStateException("a whole tree removes nothing: " + change);
            }
            encoded.add(new CheckpointEngine.EncodedChange(key, value));
            sum += checksum(key, value);
        }
        return new Chunk(CheckpointStore.sorted(encoded), sum);
    }

    /// @param left number of chunks that may remain in progress
    private void storeAllBut(int left) throws IOException {
        while (encoding.size() > left) {
            try {
                Chunk next = encoding.remove().get();
                engine.ingest(next.sorted());
                checksum += next.checksum();
            } catch (ExecutionException e) {
                throw new IllegalStateException(e.getCause());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted", e);
            }
        }
    }

    private static long checksum(byte[] key, byte[] value) {
        var sum = new CRC32C();
        sum.update(key.length);
        sum.update(key);
        sum.update(value);
        return sum.getValue();
    }

    /// Returns the sum of the checksums of all stored values, read from disk.
    public static long checksum(CheckpointEngine engine) throws IOException {
        long[] sum = new long[1];
        engine.forEach((key, value) -> sum[0] += checksum(key, value));
        return sum[0];
    }
}
