package dev.ensemble.server.client.activity;

import dev.ensemble.server.metrics.RecentRecords;

import java.util.stream.Stream;

/// The recently closed connections of this member. Orderly closes are stored separately, so that
/// many short sessions do not evict the record of a failure. Thread-safe.
public final class ConnectionEnds {
    private final RecentRecords<ConnectionEnd> orderly;
    private final RecentRecords<ConnectionEnd> others;

    public ConnectionEnds(ActivityLimits limits) {
        orderly = new RecentRecords<>(limits.endsBytes(), ConnectionEnd::heapBytes);
        others = new RecentRecords<>(limits.endsBytes(), ConnectionEnd::heapBytes);
    }

    void add(ConnectionEnd end) {
        (end.kind() == ConnectionEnd.Kind.SESSION_CLOSED ? orderly : others).add(end);
    }

    public Stream<ConnectionEnd> stream() {
        return Stream.concat(others.list().stream(), orderly.list().stream());
    }
}
