package dev.ensemble.server.member;

import dev.ensemble.server.model.Session;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// All unanswered requests of this member's clients, by sequence number.
///
/// Indexes by connection and by local session make closing either one cheap, however many requests
/// there are. Owned by the peer thread.
final class PendingRequests {
    private final TreeMap<Long, PendingRequest> bySequence = new TreeMap<>();
    private final Map<Long, NavigableSet<Long>> byConnection = new HashMap<>();

    /// Writes of each local session, and its upgrade.
    private final Map<Long, NavigableSet<Long>> byLocalSession = new HashMap<>();

    void put(long sequence, PendingRequest request) {
        bySequence.put(sequence, request);
        if (request.connection() != 0) {
            add(byConnection, request.connection(), sequence);
        }
        long session = localSession(request);
        if (session != 0) {
            add(byLocalSession, session, sequence);
        }
    }

    /// Returns the local session that a request writes in or upgrades; 0 if there is none.
    private static long localSession(PendingRequest request) {
        return switch (request) {
            case PendingRequest.PendingWrite(Input.Write write) ->
                    Session.isLocal(write.session()) ? write.session() : 0;
            case PendingRequest.PendingUpgrade(Session session) -> session.id();
            case PendingRequest.PendingConnect _, PendingRequest.PendingSync _ -> 0;
        };
    }

    @Nullable PendingRequest get(long sequence) {
        return bySequence.get(sequence);
    }

    boolean has(long sequence) {
        return bySequence.containsKey(sequence);
    }

    /// Returns the removed request; null if there was none.
    @Nullable PendingRequest remove(long sequence) {
        PendingRequest request = bySequence.remove(sequence);
        if (request != null) {
            remove(byConnection, request.connection(), sequence);
            remove(byLocalSession, localSession(request), sequence);
        }
        return request;
    }

    void removeConnection(long connection) {
        removeAll(byConnection.get(connection));
    }

    /// Removes all writes of a local session, whichever connections sent them, and its upgrade.
    void removeLocalSession(long session) {
        removeAll(byLocalSession.get(session));
    }

    /// Removes the writes of a local session that were sent after its close, and an upgrade for
    /// them.
    ///
    /// @param close sequence number of the close
    void removeAfterClose(long session, long close) {
        NavigableSet<Long> sequences = byLocalSession.get(session);
        if (sequences != null) {
            removeAll(sequences.tailSet(close, false));
        }
    }

    /// Returns whether the upgrade of a local session was requested before this request.
    boolean isUpgradedBefore(long session, long sequence) {
        NavigableSet<Long> sequences = byLocalSession.get(session);
        return sequences != null
                && sequences.headSet(sequence).stream()
                        .anyMatch(each ->
                                bySequence.get(each) instanceof PendingRequest.PendingUpgrade);
    }

    private void removeAll(@Nullable Set<Long> sequences) {
        if (sequences != null) {
            Set.copyOf(sequences).forEach(this::remove);
        }
    }

    /// Returns the first request after that sequence number; null if there is none.
    Map.@Nullable Entry<Long, PendingRequest> after(long sequence) {
        return bySequence.higherEntry(sequence);
    }

    void clear() {
        bySequence.clear();
        byConnection.clear();
        byLocalSession.clear();
    }

    int size() {
        return bySequence.size();
    }

    private static void add(Map<Long, NavigableSet<Long>> index, long key, long sequence) {
        index.computeIfAbsent(key, _ -> new TreeSet<>()).add(sequence);
    }

    private static void remove(Map<Long, NavigableSet<Long>> index, long key, long sequence) {
        NavigableSet<Long> sequences = index.get(key);
        if (sequences != null && sequences.remove(sequence) && sequences.isEmpty()) {
            index.remove(key);
        }
    }
}
