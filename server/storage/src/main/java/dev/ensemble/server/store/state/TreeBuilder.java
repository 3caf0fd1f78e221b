package dev.ensemble.server.store.state;

import dev.ensemble.server.tree.SortedStateLoader;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// Builds a tree from a checkpoint on a separate thread, while the caller reads and decodes the
/// rest. A small tree is built on the caller's thread.
final class TreeBuilder implements AutoCloseable {
    private static final int BATCH = 4096;

    /// A batch is complete at this size, including paths and ACLs.
    private static final int BATCH_BYTES = 1 << 20;

    /// Maximum number of batches that wait in memory for the builder thread.
    private static final int MAX_WAITING = 8;

    private final SortedStateLoader loader;
    private final Queue<Future<?>> waiting = new ArrayDeque<>();
    private final ExecutorService thread =
            Executors.newSingleThreadExecutor(Thread.ofPlatform().name("load").daemon().factory());
    private List<StateChange> batch = new ArrayList<>(BATCH);
    private long batchBytes;

    /// @param loader not to be used by the caller until [#finish] returns
    TreeBuilder(SortedStateLoader loader) {
        this.loader = loader;
    }

    /// Adds the next change, in key order.
    ///
    /// @throws IllegalArgumentException if an earlier change could not be applied to the tree
    void accept(StateChange change) {
        batch.add(change);
        batchBytes += change.heapBytes();
        if (batch.size() == BATCH || batchBytes >= BATCH_BYTES) {
            List<StateChange> full = batch;
            batch = new ArrayList<>(BATCH);
            batchBytes = 0;
            if (waiting.size() == MAX_WAITING) {
                await(waiting.remove());
            }
            waiting.add(thread.submit(() -> full.forEach(loader::accept)));
        }
    }

    /// Returns the tree with all changes.
    ///
    /// @throws IllegalArgumentException if a change could not be applied to the tree
    Tree finish() {
        while (!waiting.isEmpty()) {
            await(waiting.remove());
        }
        batch.forEach(loader::accept);
        return loader.finish();
    }

    private static void await(Future<?> part) {
        boolean interrupted = false;
        try {
            while (true) {
                try {
                    part.get();
                    return;
                } catch (InterruptedException _) {
                    interrupted = true;
                }
            }
        } catch (ExecutionException e) {
            switch (e.getCause()) {
                case RuntimeException cause -> throw cause;
                case Error cause -> throw cause;
                case null, default -> throw new IllegalStateException(e);
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /// Stops the thread.
    @Override
    public void close() {
        thread.shutdownNow();
    }
}
