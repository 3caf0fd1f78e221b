package dev.ensemble.server.client.activity;

import dev.ensemble.server.metrics.RecentRecords;

import java.util.stream.Stream;

/// The connections that have ended recently on this member. Orderly ends are kept apart, so that
/// many short sessions do not displace the record of a failure. Thread-safe.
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
