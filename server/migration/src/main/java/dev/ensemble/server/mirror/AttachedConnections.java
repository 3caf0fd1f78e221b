package dev.ensemble.server.mirror;

import dev.ensemble.server.member.Input;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.zookeeper.quorum.MirroredTxn;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/// The connections of a mirror's clients that have a session, with their pending writes. A session
/// has one connection here, the latest.
///
/// A detached connection can no longer write, and its pending writes are forgotten: the client
/// knows only that it has lost the connection.
///
/// Not thread-safe; a part of [ForwardedRequests].
final class AttachedConnections {
    /// @param cxid number under which the write was sent to the leader
    record PendingWrite(int cxid, Input.Write input) {}

    private static final class Attached {
        private final long connection;
        private final long session;
        private final int timeoutMillis;
        private final Deque<PendingWrite> pending = new ArrayDeque<>();

        /// Whether the last write of the session came through a ZooKeeper server. If so, the client
        /// may have abandoned this connection without the mirror noticing yet.
        private boolean isUsedElsewhere;

        private Attached(long connection, long session, int timeoutMillis) {
            this.connection = connection;
            this.session = session;
            this.timeoutMillis = timeoutMillis;
        }
    }

    private final Map<Long, Attached> byConnection = new LinkedHashMap<>();
    private final Map<Long, Attached> bySession = new HashMap<>();
    private final AtomicInteger pendingWrites = new AtomicInteger();

    /// Returns the number of pending writes. Any thread.
    int pendingWriteCount() {
        return pendingWrites.get();
    }

    void attach(long connection, long session, int timeoutMillis) {
        long _ = detachSession(session);
        var attached = new Attached(connection, session, timeoutMillis);
        byConnection.put(connection, attached);
        bySession.put(session, attached);
    }

    void detach(long connection) {
        Attached attached = byConnection.remove(connection);
        if (attached != null) {
            bySession.remove(attached.session);
            var _ = pendingWrites.addAndGet(-attached.pending.size());
        }
    }

    /// Returns the connection that had this session; 0 if there was none.
    long detachSession(long session) {
        Attached attached = bySession.get(session);
        if (attached == null) {
            return 0;
        }
        detach(attached.connection);
        return attached.connection;
    }

    /// Detaches and returns the connections that have pending writes.
    List<Long> detachWriting() {
        return detachAll(each -> !each.pending.isEmpty());
    }

    /// Detaches and returns the connections whose clients may have abandoned them.
    List<Long> detachUsedElsewhere() {
        return detachAll(each -> each.isUsedElsewhere);
    }

    private List<Long> detachAll(Predicate<Attached> condition) {
        List<Long> found =
                byConnection.values().stream()
                        .filter(condition)
                        .map(each -> each.connection)
                        .toList();
        found.forEach(this::detach);
        return found;
    }

    void clear() {
        byConnection.clear();
        bySession.clear();
        pendingWrites.set(0);
    }

    /// Returns the session of a connection; 0 if it has none.
    long session(long connection) {
        Attached attached = byConnection.get(connection);
        return attached == null ? 0 : attached.session;
    }

    /// Returns the session of each connection.
    Map<Long, Long> sessions() {
        var sessions = new LinkedHashMap<Long, Long>();
        byConnection.forEach((connection, attached) -> sessions.put(connection, attached.session));
        return sessions;
    }

    /// Returns the timeout that the client of a session negotiated last, in ms; null if it is not
    /// connected here.
    @Nullable Integer timeoutMillis(long session) {
        Attached attached = bySession.get(session);
        return attached == null ? null : attached.timeoutMillis;
    }

    /// Returns the timeouts of all sessions, in ms.
    Map<Long, Integer> timeouts() {
        var timeouts = new HashMap<Long, Integer>();
        bySession.forEach((session, each) -> timeouts.put(session, each.timeoutMillis));
        return timeouts;
    }

    /// Adds a write of an attached connection.
    void add(PendingWrite write) {
        Attached attached = byConnection.get(write.input().connection());
        if (attached == null) {
            throw new IllegalStateException("not attached: " + write.input().connection());
        }
        attached.pending.add(write);
        var _ = pendingWrites.incrementAndGet();
    }

    /// Returns all pending writes, those of each connection in order.
    List<PendingWrite> pending() {
        return byConnection.values().stream().flatMap(each -> each.pending.stream()).toList();
    }

    /// Records a committed transaction of a client.
    ///
    /// @return the pending write that has become this transaction; null if there is none
    Input.@Nullable Write committed(MirroredTxn txn) {
        Attached attached = bySession.get(txn.session());
        if (attached == null) {
            return null;
        }
        for (Iterator<PendingWrite> each = attached.pending.iterator(); each.hasNext(); ) {
            PendingWrite next = each.next();
            if (next.cxid() == txn.cxid()) {
                each.remove();
                var _ = pendingWrites.decrementAndGet();
                attached.isUsedElsewhere = false;
                if (txn.applied().result().equals(new TxnResult.Failed(Code.SESSION_MOVED))) {
                    detach(attached.connection);
                }
                return next.input();
            }
        }
        // Clients number their requests from 1. ZooKeeper's own transactions have the number 0.
        if (txn.cxid() > 0) {
            attached.isUsedElsewhere = true;
        }
        return null;
    }
}
