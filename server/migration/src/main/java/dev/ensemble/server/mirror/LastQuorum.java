package dev.ensemble.server.mirror;

import dev.ensemble.server.config.Endpoint;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Remembers that the only quorum that ZooKeeper can still form contains the leader that the mirror
/// follows, and that no other leader had replaced it before.
///
/// Both hold once so many servers have stopped that all others are needed to commit, and the
/// followed leader has committed a transaction after that:
///
/// - If servers had accepted a later epoch, at least one of them would still be running. It acks
///   nothing for the earlier leader, so that leader could not have committed.
/// - From then on no epoch can begin without the followed leader.
///
/// A server that restarts invalidates this. One that starts, takes part in an election and stops
/// again between two checks would not be noticed.
///
/// Used by one cutover at a time.
final class LastQuorum {
    /// Longest time between two checks. A cutover may consist of several requests.
    private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final LongSupplier nanoTime;
    private List<Endpoint> servers = List.of();
    private long confirmedNanos;

    /// @param nanoTime monotonic clock
    LastQuorum(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /// Records that exactly these servers are running.
    void confirm(List<Endpoint> running) {
        servers = running;
        confirmedNanos = nanoTime.getAsLong();
    }

    void forget() {
        servers = List.of();
    }

    /// Returns the servers of the quorum; empty if it is unknown or outdated.
    List<Endpoint> servers() {
        return nanoTime.getAsLong() - confirmedNanos < MAX_AGE_NANOS ? servers : List.of();
    }
}
