package dev.ensemble.server.client.budget;

import dev.ensemble.server.memory.HeapPool;
import dev.ensemble.server.memory.MemoryShare;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/// Admission control for the memory that clients hold long-term: connections, identities and
/// watches. Waiting would free none of it, so what does not fit is rejected, in the order of
/// [Priority].
///
/// In two cases there is no request that could fail: client libraries ignore an error from
/// `setWatches`, and the tree may grow into memory that was admitted earlier. Then the connection
/// is closed and its session is **turned away**: this member rejects its handshakes until its
/// watches fit. The client finds another member or its session expires. Either way it never relies
/// on a watch that does not exist, and never reconnects only to be disconnected again.
///
/// Thread-safe.
public final class ConnectionMemory {
    /// Above this usage there is no room for the clients that move here when one of three members
    /// restarts.
    private static final int WARNING_PERCENT = 60;

    /// A session is turned away for long enough to expire after it has tried every member.
    private static final int TURNED_AWAY_TIMEOUTS = 4;

    private static final int MAX_TURNED_AWAY = 10_000;

    /// Approximate heap for one batch of restored watches, which has 128 kB of paths.
    private static final long BATCH_BYTES = 1 << 20;

    /// Larger than any heap.
    public static final long NEVER_FITS = 1L << 60;

    /// The long-term memory of one connection.
    record Holder(MemoryAccount account, long bytes) {}

    /// @param closingBytes what closed connections of the thread have yet to release
    record Holders(List<Holder> open, long closingBytes) {}

    private record TurnedAway(long neededBytes, long untilNanos) {}

    private final HeapPool pool;
    private final List<LoopMemory> loops;
    private final AtomicBoolean isShedding = new AtomicBoolean();

    /// By session id, the oldest first. Guarded by this.
    private final SequencedMap<Long, TurnedAway> turnedAway = new LinkedHashMap<>();

    ConnectionMemory(HeapPool pool, List<LoopMemory> loops) {
        this.pool = pool;
        this.loops = loops;
    }

    MemoryShare share() {
        return pool.connections();
    }

    long ceiling(Priority priority) {
        return pool.admissionLimit() / 100 * priority.percent;
    }

    /// Returns whether a client that has begun to restore its watches may be turned away soon.
    public boolean isShort() {
        return share().usedBytes() + BATCH_BYTES > pool.admissionLimit() / 100 * WARNING_PERCENT;
    }

    /// Returns a warning for administrators; null if there is enough room.
    public @Nullable String warning() {
        long limit = share().limitBytes();
        long percent = share().usedBytes() * 100 / limit;
        if (percent < WARNING_PERCENT) {
            return null;
        }
        return String.format(
                "connections and watches use %d%% of the %d MiB that the tree leaves them: %s;"
                        + " raise the heap or add observers",
                percent,
                limit >> 20,
                percent < Priority.MORE_WATCHES.percent - 1
                        ? "the clients of a member that restarts may not fit here"
                        : "new watches are rejected with QuotaExceeded, and then new connections");
    }

    // Sessions that are turned away.

    /// @param neededBytes lower bound for the memory that the session's connection and watches need
    public synchronized void turnAway(
            long session, int timeoutMillis, long neededBytes, long nowNanos) {
        // The size of the client's remaining watches is unknown. Doubling limits the number of
        // attempts.
        TurnedAway before = turnedAway.remove(session);
        long needed = Math.max(neededBytes, before == null ? 0 : 2 * before.neededBytes);
        while (!turnedAway.isEmpty()
                && (turnedAway.size() >= MAX_TURNED_AWAY
                        || nowNanos - turnedAway.firstEntry().getValue().untilNanos >= 0)) {
            turnedAway.pollFirstEntry();
        }
        long nanos = TURNED_AWAY_TIMEOUTS * TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        turnedAway.put(session, new TurnedAway(Math.min(needed, NEVER_FITS), nowNanos + nanos));
    }

    /// Returns whether the session was turned away and still would not fit.
    public synchronized boolean isTurnedAway(long session, long nowNanos) {
        TurnedAway entry = turnedAway.get(session);
        return entry != null
                && nowNanos - entry.untilNanos < 0
                && share().usedBytes() + entry.neededBytes > ceiling(Priority.RESTORED_WATCHES);
    }

    // Growth of the tree.

    /// Closes the connections that hold the most memory, until the tree has the room that it needs.
    void shedExcess() {
        if (pool.connectionsExcess() == 0 || !isShedding.compareAndSet(false, true)) {
            return;
        }
        try {
            List<CompletableFuture<Holders>> surveys =
                    loops.stream().map(LoopMemory::holdersLater).toList();
            var _ =
                    CompletableFuture.allOf(surveys.toArray(CompletableFuture[]::new))
                            .thenCompose(_ -> shedLargest(surveys))
                            .whenComplete((hasClosed, _) -> {
                                isShedding.set(false);
                                if (Boolean.TRUE.equals(hasClosed)) {
                                    shedExcess();
                                }
                            });
        } catch (RejectedExecutionException _) {
            // The server is closing all connections.
        }
    }

    private CompletableFuture<Boolean> shedLargest(List<CompletableFuture<Holders>> surveys) {
        long excess = pool.connectionsExcess();
        List<Holder> holders = new ArrayList<>();
        for (CompletableFuture<Holders> survey : surveys) {
            holders.addAll(survey.join().open);
            excess -= survey.join().closingBytes;
        }
        holders.sort(Comparator.comparingLong(Holder::bytes).reversed());
        List<CompletableFuture<?>> closed = new ArrayList<>();
        for (int i = 0; i < holders.size() && excess > 0; i++) {
            closed.add(holders.get(i).account.shedLater());
            excess -= holders.get(i).bytes;
        }
        return CompletableFuture.allOf(closed.toArray(CompletableFuture[]::new))
                .thenApply(_ -> !closed.isEmpty());
    }
}
