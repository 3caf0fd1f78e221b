package dev.ensemble.server.session;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.WatchEvent;

import java.util.ArrayDeque;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// The latest watch events of a member, in a limited amount of memory. [MissedEvents] searches them
/// when a client restores its persistent watches.
///
/// Thread-safe: the thread that publishes transactions adds events, and the I/O threads search a
/// [Snapshot] without holding the lock.
public final class RecentEvents {
    /// The event clock stops after this long without a transaction. Sessions survive any period
    /// without a leader, so such a period must not make earlier events look old.
    private static final long MAX_STEP_MILLIS = 1000;

    /// Heap for the objects of one ACL entry.
    private static final int ACL_ENTRY_BYTES = 128;

    /// @param chunks oldest first
    /// @param lastSize number of events in the last chunk, which may still grow
    /// @param millis the event clock
    /// @param droppedZxid no event after this transaction is missing
    /// @param droppedMillis no event after this time is missing
    record Snapshot(
            List<EventChunk> chunks,
            int lastSize,
            long millis,
            long droppedZxid,
            long droppedMillis) {}

    private final LongSupplier limitBytes;
    private final LongConsumer meter;
    private final ArrayDeque<EventChunk> chunks = new ArrayDeque<>();
    private long bytes;
    private long clockMillis;
    private long lastTimeMillis;
    private long droppedZxid;
    private long droppedMillis;

    /// @param zxid the last transaction before the first one that will be added
    /// @param meter receives each change in the events' heap usage, before they grow
    public RecentEvents(long zxid, LongSupplier limitBytes, LongConsumer meter) {
        this.droppedZxid = zxid;
        this.limitBytes = limitBytes;
        this.meter = meter;
    }

    /// Adds the events of the next transaction, and drops the oldest ones if memory is short.
    ///
    /// @param timeMillis timestamp of the transaction
    public synchronized void add(long zxid, long timeMillis, List<WatchEvent> events) {
        clockMillis += Math.clamp(timeMillis - lastTimeMillis, 0, MAX_STEP_MILLIS);
        lastTimeMillis = timeMillis;
        for (WatchEvent event : events) {
            add(zxid, event);
        }
    }

    private void add(long zxid, WatchEvent event) {
        EventChunk last = chunks.peekLast();
        EventChunk chunk = last != null && last.hasRoomFor(event.path()) ? last : null;
        long needed = chunk != null && chunk.hasJustSeen(event.acl()) ? 0 : heapBytes(event.acl());
        if (chunk != null && needed == 0) {
            chunk.add(zxid, clockMillis, event);
            return;
        }
        long maxBytes = limitBytes.getAsLong();
        // Large ACLs would let one chunk evict all others.
        if (chunk == null || chunk.chargedBytes + needed > maxBytes / 2) {
            chunk = null;
            needed = heapBytes(event.acl()) + EventChunk.heapBytes(event.path());
        }
        if (needed > maxBytes) {
            clear(zxid);
            return;
        }
        while (bytes + needed > maxBytes) {
            dropOldest();
        }
        charge(needed);
        if (chunk == null) {
            chunk = new EventChunk(event.path());
            chunks.addLast(chunk);
        }
        chunk.chargedBytes += needed;
        chunk.add(zxid, clockMillis, event);
    }

    /// The tree shares its ACLs, but one may outlive its last znode here.
    private static long heapBytes(List<Acl> acl) {
        long sum = 0;
        if (!acl.equals(Acl.OPEN)) {
            for (Acl entry : acl) {
                sum += ACL_ENTRY_BYTES + 2L * entry.id().id().length();
            }
        }
        return sum;
    }

    private void dropOldest() {
        EventChunk oldest = chunks.removeFirst();
        droppedZxid = oldest.zxid(oldest.size() - 1);
        droppedMillis = oldest.millis(oldest.size() - 1);
        charge(-oldest.chargedBytes);
    }

    private void charge(long change) {
        bytes += change;
        meter.accept(change);
    }

    /// Drops all events, because some up to this transaction are unknown.
    public synchronized void clear(long zxid) {
        chunks.clear();
        charge(-bytes);
        droppedZxid = zxid;
        droppedMillis = clockMillis;
    }

    synchronized Snapshot snapshot() {
        EventChunk last = chunks.peekLast();
        return new Snapshot(
                List.copyOf(chunks),
                last == null ? 0 : last.size(),
                clockMillis,
                droppedZxid,
                droppedMillis);
    }
}
