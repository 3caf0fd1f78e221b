package dev.ensemble.server.client.budget;

import org.jspecify.annotations.Nullable;

import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/// The memory of the connections of one I/O thread: their accounts, and the queues of those that
/// are paused. [ClientMemory] describes the policy.
///
/// Owned by the I/O thread.
public final class LoopMemory {
    /// A consumer is disconnected once it has held its memory, and another connection has waited,
    /// for this long.
    public static final int GRACE_MILLIS = 2000;

    /// A connection that has waited this long is closed, since no larger consumer could make room.
    public static final int MAX_PAUSE_MILLIS = 10 * GRACE_MILLIS;

    /// The member is not ready while a connection within its fair portion has waited this long.
    public static final int STALLED_MILLIS = 5000;

    /// Other threads release memory without notifying this one, so paused connections poll.
    private static final int RETRY_MILLIS = 5;

    /// Usage of one pool on one thread.
    ///
    /// @param largest the open connection whose disconnection would release the most
    /// @param isOverdue whether it has held memory for longer than the grace period
    /// @param closingBytes memory that closed connections still hold
    /// @param submittedBytes memory of writes submitted to the member, released when they complete
    record Survey(
            @Nullable MemoryAccount largest,
            long largestBytes,
            boolean isOverdue,
            long closingBytes,
            long submittedBytes) {}

    private record Wait(long bytes, long sinceNanos) {}

    /// The connections that wait for one [Use], the longest-waiting first.
    private static final class WaitQueue {
        final SequencedMap<MemoryAccount, Wait> waits = new LinkedHashMap<>();
        long refreshedNanos;
    }

    private final ClientMemory all;
    private final ScheduledExecutorService thread;
    private final LongSupplier nanoClock;
    private final ThreadReserve heap;
    private final ThreadReserve direct;
    private final ThreadReserve kept;
    private final SharedArrays sharedArrays = new SharedArrays();
    private final Set<MemoryAccount> open = new LinkedHashSet<>();
    private final Map<Use, WaitQueue> queues = new EnumMap<>(Use.class);

    /// The connection that is being resumed, which may go ahead of those that still wait.
    private @Nullable MemoryAccount resuming;

    private boolean isRetryScheduled;
    private volatile boolean isStalled;

    /// @param threads number of all I/O threads
    public LoopMemory(
            ClientMemory all,
            ScheduledExecutorService thread,
            int threads,
            LongSupplier nanoClock) {
        this.all = all;
        this.thread = thread;
        this.nanoClock = nanoClock;
        this.heap = new ThreadReserve(all.share(Pool.HEAP), threads);
        this.direct = new ThreadReserve(all.share(Pool.DIRECT), threads);
        this.kept = new ThreadReserve(all.kept().share(), threads);
        for (Use use : Use.values()) {
            queues.put(use, new WaitQueue());
        }
        all.register(this);
    }

    /// Opens the account of a new connection.
    ///
    /// @param idleBytes heap that the connection needs while it is idle
    /// @return null if there is no room for another connection
    public @Nullable MemoryAccount tryOpen(long idleBytes) {
        if (!tryKeep(idleBytes, Priority.CONNECTION)) {
            return null;
        }
        all.addConnections(1);
        var account = new MemoryAccount(this, idleBytes);
        open.add(account);
        return account;
    }

    ClientMemory all() {
        return all;
    }

    ScheduledExecutorService thread() {
        return thread;
    }

    SharedArrays sharedArrays() {
        return sharedArrays;
    }

    long nowNanos() {
        return nanoClock.getAsLong();
    }

    void closed(MemoryAccount account) {
        open.remove(account);
        all.addConnections(-1);
        for (Use use : Use.values()) {
            stopWaiting(account, use);
        }
    }

    void addClosing(Pool pool, long change) {
        reserve(pool).addClosing(change);
    }

    boolean isStalled() {
        return isStalled;
    }

    // Long-term memory.

    boolean tryKeep(long bytes, Priority priority) {
        return kept.tryTake(bytes, all.kept().ceiling(priority));
    }

    ThreadReserve kept() {
        return kept;
    }

    /// Thread-safe.
    CompletableFuture<ConnectionMemory.Holders> holdersLater() {
        return CompletableFuture.supplyAsync(this::holders, thread);
    }

    private ConnectionMemory.Holders holders() {
        return new ConnectionMemory.Holders(
                open.stream()
                        .map(each -> new ConnectionMemory.Holder(each, each.longTermBytes()))
                        .toList(),
                kept.closingBytes());
    }

    // Transient memory.

    private ThreadReserve reserve(Pool pool) {
        return pool == Pool.HEAP ? heap : direct;
    }

    /// Takes memory, or puts the connection into the queue for it.
    boolean takeOrWait(MemoryAccount account, Use use, long bytes) {
        ThreadReserve from = reserve(use.pool);
        if (from.tryTakeSpare(bytes)) {
            return true;
        }
        boolean isNext = !all.hasWaiters(use) || account.equals(resuming);
        if ((isNext && from.tryTake(bytes, all.level(use.pool, use.pausePercent)))
                || (isFair(account, use, bytes) && from.tryTake(bytes, pauseAllLevel(use)))) {
            return true;
        }
        if (queue(use).waits.put(account, new Wait(bytes, nowNanos())) == null) {
            all.addWaiters(use, 1);
        }
        account.setWaiting(use, true);
        if (!account.equals(resuming)) {
            account.owner().pausedForMemory();
        }
        scheduleRetry();
        return false;
    }

    private boolean isFair(MemoryAccount account, Use use, long bytes) {
        return account.bytes(use.pool) + bytes <= all.fairBytes(use);
    }

    private long pauseAllLevel(Use use) {
        return all.level(use.pool, ClientMemory.PAUSE_ALL_PERCENT);
    }

    /// Takes memory for an allocation that cannot wait. If the share is full, the largest consumers
    /// of this thread are disconnected first, which may include this connection.
    void take(MemoryAccount account, Pool pool, long bytes) {
        ThreadReserve from = reserve(pool);
        if (from.tryTakeSpare(bytes)
                || from.tryTake(bytes, all.level(pool, ClientMemory.DISCONNECT_PERCENT))) {
            return;
        }
        long limit = all.share(pool).limitBytes();
        while (account.isOpen() && !from.fits(bytes, limit + from.closingBytes())) {
            Survey survey = survey(pool);
            MemoryAccount largest = survey.largest();
            long returning = from.closingBytes() + survey.submittedBytes();
            if (survey.largestBytes() + bytes <= ClientMemory.SMALL_BYTES
                    && from.fits(bytes, limit + returning)) {
                break; // The limit shrank below the writes in flight; no client is at fault.
            }
            if (largest != null && survey.largestBytes() > account.bytes(pool) + bytes) {
                largest.evict();
            } else {
                account.evict();
            }
        }
        all.share(pool).reserve(bytes);
        if (account.isOpen()) {
            all.evictIfNearlyFull(pool);
        }
    }

    void giveBack(Pool pool, long bytes) {
        giveBack(reserve(pool), bytes);
    }

    void giveBack(ThreadReserve to, long bytes) {
        to.giveBack(bytes);
        if (open.isEmpty()) {
            to.releaseSpare();
        }
    }

    // Paused connections.

    private WaitQueue queue(Use use) {
        return Objects.requireNonNull(queues.get(use));
    }

    void stopWaiting(MemoryAccount account, Use use) {
        if (account.isWaiting(use)) {
            account.setWaiting(use, false);
            queue(use).waits.remove(account);
            all.addWaiters(use, -1);
        }
    }

    private void scheduleRetry() {
        if (!isRetryScheduled) {
            isRetryScheduled = true;
            var _ = thread.schedule(this::retry, RETRY_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void retry() {
        isRetryScheduled = false;
        // Output first, since it releases memory.
        for (Use use : List.of(Use.values()).reversed()) {
            resumeWaiting(use);
            Map.Entry<MemoryAccount, Wait> first = queue(use).waits.firstEntry();
            if (first != null) {
                scheduleRetry();
                escalate(use, first.getKey(), first.getValue());
            }
        }
        isStalled = Stream.of(Use.values()).anyMatch(this::isStalled);
    }

    private boolean isStalled(Use use) {
        long now = nowNanos();
        return queue(use).waits.entrySet().stream()
                .anyMatch(each ->
                        isOlder(each.getValue().sinceNanos, now, STALLED_MILLIS)
                                && isFair(each.getKey(), use, each.getValue().bytes));
    }

    /// Resumes the connections whose allocation fits now: those above their fair portion in arrival
    /// order, the others in any order.
    private void resumeWaiting(Use use) {
        ThreadReserve from = reserve(use.pool);
        boolean isNext = true;
        for (MemoryAccount account : List.copyOf(queue(use).waits.keySet())) {
            Wait wait = queue(use).waits.get(account);
            if (wait == null) {
                continue;
            }
            isNext &= from.fits(wait.bytes, all.level(use.pool, use.pausePercent));
            if (isNext
                    || (isFair(account, use, wait.bytes)
                            && from.fits(wait.bytes, pauseAllLevel(use)))) {
                resume(account, use);
            }
        }
    }

    private void resume(MemoryAccount account, Use use) {
        stopWaiting(account, use);
        resuming = account;
        try {
            account.owner().memoryAvailable();
        } finally {
            resuming = null;
        }
    }

    private void escalate(Use use, MemoryAccount first, Wait wait) {
        long now = nowNanos();
        if (!isOlder(wait.sinceNanos, now, GRACE_MILLIS)) {
            return;
        }
        WaitQueue queue = queue(use);
        if (queue.refreshedNanos - wait.sinceNanos <= 0
                || isOlder(queue.refreshedNanos, now, GRACE_MILLIS)) {
            queue.refreshedNanos = now;
            refresh(use);
        } else if (isOlder(wait.sinceNanos, now, MAX_PAUSE_MILLIS)) {
            first.evict();
        } else {
            long ceiling = all.level(use.pool, use.pausePercent);
            long used = all.share(use.pool).usedBytes();
            all.evictFor(use.pool, Math.max(1, used + wait.bytes - ceiling));
        }
    }

    /// Lets every waiting connection retry before another is disconnected on its behalf. It may
    /// need less than it asked for, for example if another connection has built the same child
    /// list.
    private void refresh(Use use) {
        SequencedMap<MemoryAccount, Wait> waits = queue(use).waits;
        new LinkedHashMap<>(waits)
                .forEach((account, before) -> {
                    if (account.isWaiting(use)) {
                        resume(account, use);
                        waits.computeIfPresent(
                                account, (_, now) -> now.bytes == before.bytes ? before : now);
                    }
                });
    }

    private static boolean isOlder(long thenNanos, long nowNanos, int millis) {
        return nowNanos - thenNanos > TimeUnit.MILLISECONDS.toNanos(millis);
    }

    // Finding the largest consumer.

    /// Thread-safe.
    CompletableFuture<Survey> surveyLater(Pool pool) {
        return CompletableFuture.supplyAsync(() -> survey(pool), thread);
    }

    private Survey survey(Pool pool) {
        MemoryAccount largest = null;
        long largestBytes = 0;
        long submittedBytes = 0;
        for (MemoryAccount each : open) {
            // The member keeps a write until it is committed, with or without its connection.
            long submitted = pool == Pool.HEAP ? each.owner().submittedBytes() : 0;
            submittedBytes += submitted;
            if (each.bytes(pool) - submitted > largestBytes) {
                largest = each;
                largestBytes = each.bytes(pool) - submitted;
            }
        }
        boolean isOverdue =
                largest != null
                        && largest.isLarge()
                        && isOlder(largest.largeSinceNanos(), nowNanos(), GRACE_MILLIS);
        return new Survey(
                largest, largestBytes, isOverdue, reserve(pool).closingBytes(), submittedBytes);
    }
}
