package dev.ensemble.server.store;

import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.zab.DiskOp;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/// The log thread: performs the disk operations that the peer thread requests, in order, and
/// reports when they are durable.
///
/// Each turn handles everything that has arrived, so the cost per transaction falls as the load
/// rises. A failed write or fsync is never retried: the state of the disk is then unknown until a
/// restart reads it.
///
/// The queue never blocks, because the peer thread must not wait for a disk: a silent member loses
/// its leader or its followers. Its memory is bounded at the sources. A leader sends a follower no
/// more than the follower's disk can handle, and a leader whose own disk is slow stops committing,
/// so its clients wait. Once [#isFull] is true, the sources send nothing more.
public final class LogWriter implements AutoCloseable {
    /// Receives reports on the thread that has performed the operations: the log thread, or the one
    /// that has the turn.
    public interface Listener {
        /// Called when all operations with ids up to this one are durable.
        void persisted(long operationId);

        /// Called if the disk failed or an operation was invalid. No further operation is
        /// confirmed, and the process must stop.
        void failed(Throwable cause);
    }

    private record Stop() {}

    private static final int TURN_JOBS = 4096;

    /// Up to this many appends are performed by the thread that has the turn.
    private static final int MAX_ON_CALLER = 16;

    /// Size of an operation in memory besides its payload, roughly.
    private static final int OP_BYTES = 1024;

    private final DiskOperations diskOperations;
    private final Listener listener;
    private final BlockingQueue<Object> queue = new LinkedBlockingQueue<>();
    private final int queueBytes;

    /// Size of all operations in the queue and in the current turn.
    private final AtomicLong waitingBytes = new AtomicLong();

    private final Thread thread;

    /// Held while disk operations are performed.
    private final ReentrantLock performing = new ReentrantLock();

    /// Operations of the current turn. Used by the thread that has the turn.
    private List<DiskOperations.MemberOp> ofTurn = new ArrayList<>();

    /// Whether writes must wait for memory, see `OldVersions#mustDelayWrites`.
    private final BooleanSupplier mustDelay;

    private volatile boolean closing;
    private volatile boolean ended;
    private volatile long turnSinceNanos;

    LogWriter(
            DiskOperations diskOperations,
            StoreOptions options,
            BooleanSupplier mustDelay,
            Listener listener) {
        this.mustDelay = mustDelay;
        this.diskOperations = diskOperations;
        this.listener = listener;
        this.queueBytes = options.queueBytes();
        this.thread = Thread.ofPlatform().name("ensemble-log").unstarted(this::run);
    }

    void start() {
        thread.start();
    }

    /// Adds a disk operation. Never waits.
    ///
    /// @param operationId must increase with each call
    public void submit(long operationId, DiskOp op) {
        put(new DiskOperations.MemberOp(operationId, op));
    }

    /// Adds a disk operation of the member's turn, to be performed at the end of the turn at the
    /// latest. Only the thread that has the turn calls this method and [#endTurn].
    ///
    /// @param operationId as in [#submit]
    public void submitInTurn(long operationId, DiskOp op) {
        if (diskOperations.isInMemory()) {
            ofTurn.add(new DiskOperations.MemberOp(operationId, op));
        } else {
            submit(operationId, op); // The sync begins while the turn continues.
        }
    }

    /// Ends a turn. The caller's thread performs a few appends itself if the log is in memory:
    /// waking the log thread would take longer. On a disk a sync may take seconds, and the caller
    /// must not wait for it.
    public void endTurn() {
        if (ofTurn.isEmpty()) {
            return;
        }
        List<DiskOperations.MemberOp> jobs = ofTurn;
        ofTurn = new ArrayList<>();
        if (!performNow(jobs)) {
            jobs.forEach(this::put);
        }
    }

    /// Returns false if the log thread must perform these operations.
    private boolean performNow(List<DiskOperations.MemberOp> jobs) {
        if (ended
                || jobs.size() > MAX_ON_CALLER
                || !areAppends(jobs)
                || mustDelay.getAsBoolean()
                || !performing.tryLock()) {
            return false;
        }
        long bytes = bytes(jobs);
        try {
            // Earlier operations are complete only if no bytes are waiting. The caller may be the
            // log thread itself, in the middle of a batch.
            if (!waitingBytes.compareAndSet(0, bytes)) {
                return false;
            }
            diskOperations.perform(jobs, listener::persisted);
            waitingBytes.addAndGet(-bytes);
        } catch (IOException | RuntimeException | Error e) {
            ended = true;
            queue.clear();
            queue.add(new Stop());
            listener.failed(e);
        } finally {
            performing.unlock();
        }
        return true;
    }

    private static boolean areAppends(List<DiskOperations.MemberOp> jobs) {
        for (DiskOperations.MemberOp job : jobs) {
            if (!(job.op() instanceof DiskOp.Append)) {
                return false;
            }
        }
        return true;
    }

    /// Returns whether so much data is waiting for the disk that sources should pause.
    public boolean isFull() {
        return waitingBytes.get() >= queueBytes;
    }

    /// Returns whether the queue is empty.
    public boolean isIdle() {
        return queue.isEmpty();
    }

    /// Returns the duration of the current turn; 0 if the thread is waiting for work.
    public long busyNanos(long nowNanos) {
        long since = turnSinceNanos;
        return since == 0 ? 0 : nowNanos - since;
    }

    /// Returns the zxid up to which the log is on disk.
    public long syncedZxid() {
        return diskOperations.syncedZxid();
    }

    /// Deletes the part of the log that is no longer needed.
    ///
    /// @param zxid of the checkpoint, as read back from disk
    void trimLog(long zxid) {
        put(new DiskOperations.TrimLog(zxid));
    }

    /// Creates missing files of the reserve.
    void fillReserve() {
        put(new DiskOperations.FillReserve());
    }

    /// Frees reserved space for the checkpoint.
    void freeSpaceForState(long bytes) {
        put(new DiskOperations.FreeSpaceForState(bytes));
    }

    /// Runs a task on the log thread, after all earlier operations, and waits for its result.
    ///
    /// @throws CancellationException if the log thread has exited
    <T> T call(DiskOperations.Task<T> task) {
        var call = new DiskOperations.Call<>(task, new CompletableFuture<>());
        put(call);
        CompletableFuture<T> result = call.result();
        while (true) {
            try {
                return result.get(100, TimeUnit.MILLISECONDS);
            } catch (TimeoutException _) {
                if (ended) {
                    throw new CancellationException("the log thread has ended");
                }
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
                throw new CancellationException("interrupted");
            } catch (ExecutionException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    private void put(Object job) {
        if (!ended) {
            waitingBytes.addAndGet(bytesOf(job));
            queue.add(job);
        }
    }

    private static long bytes(List<?> jobs) {
        long sum = 0;
        for (Object job : jobs) {
            sum += bytesOf(job);
        }
        return sum;
    }

    private static long bytesOf(Object job) {
        return job instanceof DiskOperations.MemberOp(long _, DiskOp.Append append)
                ? OP_BYTES + append.payload().bytes().length
                : OP_BYTES;
    }

    private void run() {
        try {
            while (turn()) {}
        } catch (IOException | RuntimeException | Error e) {
            ended = true;
            queue.clear();
            listener.failed(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            listener.failed(e);
        } finally {
            ended = true;
        }
    }

    /// Returns whether the thread should continue.
    private boolean turn() throws IOException, InterruptedException {
        var taken = new ArrayList<Object>();
        turnSinceNanos = 0;
        taken.add(queue.take());
        turnSinceNanos = System.nanoTime() | 1;
        while (!closing && mustDelay.getAsBoolean()) {
            Thread.sleep(1);
        }
        queue.drainTo(taken, TURN_JOBS);
        List<DiskOperations.Job> jobs = new ArrayList<>(taken.size());
        boolean more = true;
        for (Object each : taken) {
            if (each instanceof DiskOperations.Job job) {
                jobs.add(job);
            } else {
                more = false;
            }
        }
        performing.lock();
        try {
            if (ended) {
                return false; // An operation has failed on a caller's thread.
            }
            diskOperations.perform(jobs, listener::persisted);
        } finally {
            performing.unlock();
        }
        waitingBytes.addAndGet(-bytes(taken));
        return more;
    }

    /// Performs all remaining operations, then stops the thread.
    @Override
    public void close() {
        closing = true;
        boolean interrupted = false;
        // Files must not be closed while the log thread uses them, so an interrupt only takes
        // effect after the thread has exited.
        while (true) {
            try {
                put(new Stop());
                thread.join();
                break;
            } catch (InterruptedException _) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
