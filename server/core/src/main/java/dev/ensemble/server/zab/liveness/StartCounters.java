package dev.ensemble.server.zab.liveness;

import org.jspecify.annotations.Nullable;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/// The latest known start of each disk that this member has been linked with. A disk that reports
/// an earlier start is an old copy, and cannot prove what it acked (safety rule 9).
///
/// Immutable. Each member keeps this table on its own disk, since all processes that have seen a
/// start may have exited before the copy appears.
///
/// @param latest starts by incarnation, the most recently seen disk last
public record StartCounters(Map<Long, StartId> latest) {
    /// Limits the number of remembered disks. A member that always starts with an empty disk has a
    /// new incarnation each time.
    static final int MAX_DISKS = 1000;

    public static final StartCounters NONE = new StartCounters(Map.of());

    /// @param latest in any order
    public StartCounters {
        latest = Collections.unmodifiableMap(new LinkedHashMap<>(latest));
    }

    /// Returns the known start that proves that a disk is an old copy; null if there is none.
    public @Nullable StartId laterStart(long incarnation, StartId start) {
        StartId known = latest.get(incarnation);
        return known != null && start.isBehind(known) ? known : null;
    }

    /// Returns this table with another start; the same table if a later start of that disk is
    /// known.
    public StartCounters with(long incarnation, StartId start) {
        StartId known = latest.get(incarnation);
        if (known != null && start.number() <= known.number()) {
            return this;
        }
        var next = new LinkedHashMap<>(latest);
        next.remove(incarnation);
        next.put(incarnation, start);
        if (next.size() > MAX_DISKS) {
            next.pollFirstEntry();
        }
        return new StartCounters(next);
    }
}
