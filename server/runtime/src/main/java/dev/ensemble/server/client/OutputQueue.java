package dev.ensemble.server.client;

import dev.ensemble.server.member.Output;
import dev.ensemble.server.model.SizeEstimates;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/// Outputs of the member on their way to one I/O thread.
///
/// The thread is woken only if an output concerns one of its clients. It handles the others before
/// the next request or connection, so no client sees the difference. [#add] is called by one thread
/// at a time, everything else by the I/O thread.
final class OutputQueue {
    /// Limits on the queue, beyond which the thread is woken regardless of the content. Each output
    /// may keep a version of the tree in memory.
    private static final int MAX_WAITING_OUTPUTS = 256;

    private static final long MAX_WAITING_BYTES = 1 << 20;

    private record Batch(List<Output> outputs, long changedBytes) {}

    private final Executor thread;
    private final Runnable catchUp;
    private final Predicate<Output> isUrgent;
    private final boolean audits;
    private final Queue<Batch> batches = new ConcurrentLinkedQueue<>();
    private final AtomicLong retainedBytes = new AtomicLong();
    private volatile boolean hasConnections;

    /// True while the thread must handle every transaction at once: it has watches, or something
    /// waits for a newer tree.
    private volatile boolean awaitsTransactions;

    // Used only by the thread that calls add.
    private int waitingOutputs;
    private long waitingBytes;

    /// @param audits whether this thread writes the audit log for closed sessions, which it does
    ///   immediately
    OutputQueue(Executor thread, Runnable catchUp, Predicate<Output> isUrgent, boolean audits) {
        this.thread = thread;
        this.catchUp = catchUp;
        this.isUrgent = isUrgent;
        this.audits = audits;
    }

    /// @param changedBytes approximate size of the data that the batch has written or deleted
    /// @throws RejectedExecutionException if the thread has terminated
    void add(List<Output> batch, long changedBytes) {
        // Enqueue first, then check the flags: the I/O thread does the reverse, so no wake-up is
        // lost.
        retainedBytes.addAndGet(changedBytes);
        batches.add(new Batch(batch, changedBytes));
        waitingOutputs += batch.size();
        waitingBytes += changedBytes;
        if (waitingOutputs > MAX_WAITING_OUTPUTS
                || waitingBytes > MAX_WAITING_BYTES
                || audits
                || (hasConnections && (awaitsTransactions || hasUrgent(batch)))) {
            waitingOutputs = 0;
            waitingBytes = 0;
            thread.execute(catchUp);
        }
    }

    /// Returns the approximate memory that a transaction retains while it is queued.
    static long changedBytes(Tree before, AppliedTxn applied) {
        long superseded = applied.tree().supersededBytes() - before.supersededBytes();
        return SizeEstimates.of(applied.txn()) + Math.max(0, superseded);
    }

    /// Returns the approximate memory that the queued outputs retain. Thread-safe.
    long retainedBytes() {
        return retainedBytes.get();
    }

    private boolean hasUrgent(List<Output> batch) {
        for (Output output : batch) {
            if (isUrgent.test(output)) {
                return true;
            }
        }
        return false;
    }

    @Nullable List<Output> poll() {
        Batch batch = batches.poll();
        if (batch == null) {
            return null;
        }
        retainedBytes.addAndGet(-batch.changedBytes());
        return batch.outputs();
    }

    /// Makes the thread handle outputs that were queued without a wake-up.
    void wakeIfNotEmpty() {
        if (!batches.isEmpty()) {
            thread.execute(catchUp);
        }
    }

    void setHasConnections(boolean has) {
        hasConnections = has;
    }

    void setAwaitsTransactions(boolean awaits) {
        awaitsTransactions = awaits;
        if (awaits) {
            wakeIfNotEmpty(); // The member may have read the old value.
        }
    }
}
