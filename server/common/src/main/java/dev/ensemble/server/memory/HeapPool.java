package dev.ensemble.server.memory;

import java.util.concurrent.atomic.AtomicLong;

/// The heap that the tree and the clients of one member share (safety rule 17).
///
/// Memory that **stays** is admitted until only the working reserve is left: znodes by the leader,
/// connections and watches by this member. Memory that **drains** gets the rest, under
/// back-pressure: half for old versions of the tree, half for requests and replies. The limits of
/// the shares are therefore dynamic, and all of them are computed here.
///
/// Thread-safe. The counters change once per batch of transactions or per chunk of memory, never
/// per request.
public final class HeapPool {
    /// About 80,000 events.
    private static final long MAX_RECENT_EVENTS_BYTES = 8 << 20;

    private final long sizeBytes;
    private final long workingBytes;
    private final long minConnectionsBytes;
    private final MemoryShare tree;
    private final MemoryShare oldVersions;
    private final MemoryShare connections;
    private final MemoryShare requests;
    private final AtomicLong recentEventsBytes = new AtomicLong();

    /// @param workingBytes what is always left for memory that drains
    /// @param minConnectionsBytes what connections may use however large the tree is, so that a
    ///   client can still connect and delete znodes
    public HeapPool(long sizeBytes, long workingBytes, long minConnectionsBytes) {
        this.sizeBytes = sizeBytes;
        this.workingBytes = workingBytes;
        this.minConnectionsBytes = minConnectionsBytes;
        this.tree =
                new MemoryShare(
                        "tree",
                        "heap for the tree",
                        sizeBytes - workingBytes - minConnectionsBytes);
        this.oldVersions =
                new MemoryShare(
                        "old_versions",
                        "heap for old versions of the tree",
                        () -> oldVersionsLimit(tree.usedBytes()));
        this.connections =
                new MemoryShare(
                        "connections",
                        "heap for connections and their watches",
                        this::connectionsLimit);
        this.requests =
                new MemoryShare(
                        "requests", "heap for requests, replies and reports", this::requestsLimit);
    }

    /// The newest version of the tree. Its limit is the capacity of a member with few clients.
    public MemoryShare tree() {
        return tree;
    }

    /// Heap that only older versions of the tree refer to: those kept for a checkpoint or a
    /// snapshot.
    public MemoryShare oldVersions() {
        return oldVersions;
    }

    /// Connections with their TLS state, identities and watches.
    public MemoryShare connections() {
        return connections;
    }

    /// Pending requests, unsent replies and events, and reports.
    public MemoryShare requests() {
        return requests;
    }

    /// Returns the current usage and limit of all client memory, for the metrics.
    MemoryShare clientsTotal() {
        var total =
                new MemoryShare(
                        "clients",
                        "heap for clients",
                        connectionsLimit() + recentEventsBytes.get() + workingBytes / 2);
        total.setUsedBytes(
                connections.usedBytes() + requests.usedBytes() + recentEventsBytes.get());
        return total;
    }

    /// Returns how much old versions may retain beside a tree of this size.
    public long oldVersionsLimit(long treeBytes) {
        return drainingBytes(treeBytes) / 2;
    }

    /// Longer queues of requests and replies would help no client, and a single request must stay
    /// small enough for the other members to accept it.
    private long requestsLimit() {
        long most = Math.max(sizeBytes / 5, workingBytes / 2);
        return Math.min(drainingBytes(tree.usedBytes()) / 2, most);
    }

    private long drainingBytes(long treeBytes) {
        long free = sizeBytes - treeBytes - connections.usedBytes() - recentEventsBytes.get();
        return Math.max(free, workingBytes);
    }

    private long connectionsLimit() {
        long free = sizeBytes - workingBytes - tree.usedBytes() - recentEventsBytes.get();
        return Math.max(free, minConnectionsBytes);
    }

    /// Returns the limit of [#connections], minus the part that old versions still occupy.
    public long admissionLimit() {
        long borrowed = Math.max(0, oldVersions.usedBytes() - workingBytes / 2);
        return Math.max(connectionsLimit() - borrowed, minConnectionsBytes);
    }

    /// Returns how much [#connections] must release because the tree has grown into their memory,
    /// or 0. The tree may exceed its limit by one write, which closes no connection.
    public long connectionsExcess() {
        long excess = connections.usedBytes() - connectionsLimit();
        return excess > workingBytes / 4 ? excess : 0;
    }

    /// Returns how much the recent events for persistent watches may use. They are a cache, which
    /// shrinks as the pool fills.
    public long recentEventsLimit() {
        return Math.min(requestsLimit() / 16, MAX_RECENT_EVENTS_BYTES);
    }

    public void addRecentEventsBytes(long change) {
        recentEventsBytes.addAndGet(change);
    }
}
