package dev.ensemble.server.client.budget;

import dev.ensemble.server.memory.HeapPool;
import dev.ensemble.server.memory.MemoryBudget;
import dev.ensemble.server.memory.MemoryShare;

import org.jspecify.annotations.Nullable;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// Back-pressure for transient memory: the heap for requests and replies, and socket buffers.
/// Memory that clients hold long-term does not count here, see [ConnectionMemory].
///
/// | Usage | What happens |
/// | --- | --- |
/// | 70 to 80 % | connections above their fair portion are paused, see [Use] |
/// | 88 % | every connection is paused, except for pings |
/// | 92 % | the largest consumer is disconnected immediately |
/// | 100 % | an I/O thread disconnects its own largest consumers before it allocates |
///
/// The headroom above 88 % is for output that cannot wait: watch events and the replies to writes.
/// If a pause persists, [LoopMemory] has the largest consumer of all threads disconnected.
///
/// Thread-safe. Each I/O thread works through its [LoopMemory], each connection through its
/// [MemoryAccount].
public final class ClientMemory {
    static final int PAUSE_ALL_PERCENT = 88;
    static final int DISCONNECT_PERCENT = 92;

    /// Usage up to which a connection is within its fair portion, however many connections there
    /// are.
    static final long SMALL_BYTES = 32 << 10;

    /// The length of a frame is an `int`.
    private static final int MAX_FRAME_BYTES = 1 << 30;

    private static final int MAX_READ_AHEAD_BYTES = 8 << 20;

    private static final int MIN_WINDOW_BYTES = 4 << 10;
    private static final int MAX_WINDOW_BYTES = 1 << 20;

    private final HeapPool heapPool;
    private final MemoryShare heap;
    private final MemoryShare direct;
    private final ConnectionMemory kept;
    private final AtomicInteger connections = new AtomicInteger();
    private final Map<Use, AtomicInteger> waiters = new EnumMap<>(Use.class);
    private final List<LoopMemory> loops = new CopyOnWriteArrayList<>();
    private final AtomicBoolean isEvicting = new AtomicBoolean();

    public ClientMemory(MemoryBudget budget) {
        heapPool = budget.pool();
        heap = heapPool.requests();
        kept = new ConnectionMemory(heapPool, loops);
        direct = budget.clientsDirect();
        for (Use use : Use.values()) {
            waiters.put(use, new AtomicInteger());
        }
    }

    public ConnectionMemory kept() {
        return kept;
    }

    /// Records the size of the newest tree, and reclaims from clients the memory that it has grown
    /// into.
    public void treeResized(long treeBytes) {
        heapPool.tree().setUsedBytes(treeBytes);
        kept.shedExcess();
        evictIfNearlyFull(Pool.HEAP);
    }

    /// Returns the maximum memory that a single request, reply or report may need.
    public long maxSingleBytes(Pool pool) {
        return Math.min(share(pool).limitBytes() / 2, MAX_FRAME_BYTES);
    }

    /// Returns whether a request or reply needs more heap than [#maxSingleBytes].
    public boolean isTooLarge(long heapBytes) {
        return heapBytes > SMALL_BYTES && heapBytes > maxSingleBytes(Pool.HEAP);
    }

    /// Returns how much direct memory a connection may use for one read or one flush.
    ///
    /// The window shrinks as the share fills, so that thousands of slow clients fit into it.
    public int windowBytes() {
        long free = level(Pool.DIRECT, Use.SEND.pausePercent) - direct.usedBytes();
        return Math.clamp(free >> 8, MIN_WINDOW_BYTES, MAX_WINDOW_BYTES);
    }

    /// Returns whether a throttled connection may be read further to find its pings. A long backlog
    /// may only use memory while there is plenty.
    public boolean mayReadAhead(int unreadBytes) {
        // The buffer doubles when it grows.
        long afterBytes = direct.usedBytes() + 2L * unreadBytes;
        int percent = unreadBytes < SMALL_BYTES ? 60 : 30;
        return unreadBytes < MAX_READ_AHEAD_BYTES && afterBytes < level(Pool.DIRECT, percent);
    }

    /// Reserves heap for a report about connections, watches or sessions.
    ///
    /// @return an action that releases the reservation; null if there is not enough memory now
    public @Nullable Runnable tryReserveReport(long bytes) {
        boolean fits =
                bytes <= maxSingleBytes(Pool.HEAP)
                        && heap.tryReserve(bytes, level(Pool.HEAP, PAUSE_ALL_PERCENT));
        return fits ? () -> heap.release(bytes) : null;
    }

    MemoryShare share(Pool pool) {
        return pool == Pool.HEAP ? heap : direct;
    }

    long level(Pool pool, int percent) {
        return share(pool).limitBytes() / 100 * percent;
    }

    /// Returns the usage above which a connection is paused before the others.
    long fairBytes(Use use) {
        long average = level(use.pool, use.pausePercent) / Math.max(1, connections.get());
        return Math.max(average, SMALL_BYTES);
    }

    void addConnections(int change) {
        connections.addAndGet(change);
    }

    /// Returns whether even small requests have been waiting for memory for a long time.
    public boolean isStalled() {
        return loops.stream().anyMatch(LoopMemory::isStalled);
    }

    boolean hasWaiters(Use use) {
        return Objects.requireNonNull(waiters.get(use)).get() > 0;
    }

    void addWaiters(Use use, int change) {
        Objects.requireNonNull(waiters.get(use)).addAndGet(change);
    }

    void register(LoopMemory loop) {
        loops.add(loop);
    }

    /// Disconnects the largest consumer of all I/O threads for a connection that has waited too
    /// long, unless `neededBytes` are about to be released anyway.
    void evictFor(Pool pool, long neededBytes) {
        evictLargest(pool, neededBytes, false);
    }

    /// Disconnects the largest consumers of all I/O threads while the share is nearly full.
    void evictIfNearlyFull(Pool pool) {
        long excess = share(pool).usedBytes() - level(pool, DISCONNECT_PERCENT);
        if (excess > 0) {
            evictLargest(pool, excess, true);
        }
    }

    private void evictLargest(Pool pool, long neededBytes, boolean isUrgent) {
        if (isEvicting.get() || !isEvicting.compareAndSet(false, true)) {
            return;
        }
        try {
            List<CompletableFuture<LoopMemory.Survey>> surveys =
                    loops.stream().map(loop -> loop.surveyLater(pool)).toList();
            var _ =
                    CompletableFuture.allOf(surveys.toArray(CompletableFuture[]::new))
                            .thenCompose(_ -> evictOne(surveys, neededBytes, isUrgent))
                            .whenComplete((hasEvicted, _) -> {
                                isEvicting.set(false);
                                if (Boolean.TRUE.equals(hasEvicted)) {
                                    evictIfNearlyFull(pool);
                                }
                            });
        } catch (RejectedExecutionException _) {
            // The server is closing all connections.
        }
    }

    private static CompletableFuture<Boolean> evictOne(
            List<CompletableFuture<LoopMemory.Survey>> surveys,
            long neededBytes,
            boolean isUrgent) {
        LoopMemory.Survey largest = surveys.getFirst().join();
        long returningBytes = 0;
        long submittedBytes = 0;
        for (CompletableFuture<LoopMemory.Survey> each : surveys) {
            LoopMemory.Survey survey = each.join();
            returningBytes += survey.closingBytes();
            submittedBytes += survey.submittedBytes();
            largest = survey.largestBytes() > largest.largestBytes() ? survey : largest;
        }
        returningBytes += isUrgent && largest.largestBytes() > SMALL_BYTES ? 0 : submittedBytes;
        MemoryAccount victim = largest.largest();
        return victim == null || returningBytes >= neededBytes || !(isUrgent || largest.isOverdue())
                ? CompletableFuture.completedFuture(false)
                : victim.evictLater();
    }
}
