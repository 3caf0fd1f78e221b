package dev.ensemble.server.member;

import org.jspecify.annotations.Nullable;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/// The session of each client connection of this member.
///
/// Work on all of them is done as an incremental *sweep*, so that no turn takes time proportional
/// to their number (safety rule 12). Owned by the member loop, a part of [ClientRequests].
final class ConnectedSessions {
    /// Number of connections in one step of a sweep.
    static final int STEP = 10_000;

    private final NavigableMap<Long, Long> byConnection = new TreeMap<>();

    /// Receives each step of the current sweep: sessions by connection. Null if there is no sweep.
    private @Nullable Consumer<Map<Long, Long>> sweep;

    private long sweptConnection;

    void put(long connection, long session) {
        byConnection.put(connection, session);
    }

    void remove(long connection) {
        byConnection.remove(connection);
    }

    void clear() {
        byConnection.clear();
    }

    /// Begins a sweep, replacing the current one, and runs its first step. A connection that is
    /// added meanwhile may be skipped.
    void beginSweep(Consumer<Map<Long, Long>> step) {
        sweep = step;
        sweptConnection = Long.MIN_VALUE;
        continueSweep();
    }

    void continueSweep() {
        Consumer<Map<Long, Long>> step = sweep;
        if (step == null) {
            return;
        }
        var next = new LinkedHashMap<Long, Long>();
        var rest = byConnection.tailMap(sweptConnection, false).entrySet().iterator();
        while (rest.hasNext() && next.size() < STEP) {
            Map.Entry<Long, Long> entry = rest.next();
            sweptConnection = entry.getKey();
            next.put(entry.getKey(), entry.getValue());
        }
        if (!rest.hasNext()) {
            sweep = null;
        }
        if (!next.isEmpty()) {
            step.accept(next);
        }
    }

    void cancelSweep() {
        sweep = null;
    }

    boolean isSweeping() {
        return sweep != null;
    }
}
