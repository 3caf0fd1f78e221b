package dev.ensemble.server.memory;

import io.netty.util.internal.PlatformDependent;

import java.util.List;

/// Divides the heap and the direct memory of one member into shares. Created once at startup and
/// passed by constructor.
///
/// Whatever a client or a peer can make grow is charged to a share before it is allocated. Shares
/// are separate, so clients cannot take the memory that replication needs.
///
/// @param tree heap for the newest version of the tree
/// @param oldVersions heap that only older versions of the tree refer to: those kept for a
///   checkpoint or a snapshot
/// @param replication heap for the recent log and the queues to the disk and to other members
/// @param replicationDirect direct memory for the buffers of the log and of the links
/// @param clients heap for connections, pending requests, unsent replies, watches and reports
/// @param clientsDirect direct memory for the socket buffers of client connections
public record MemoryBudget(
        MemoryShare tree,
        MemoryShare oldVersions,
        MemoryShare replication,
        MemoryShare replicationDirect,
        MemoryShare clients,
        MemoryShare clientsDirect) {
    private static final long MIB = 1 << 20;

    /// Heap that an idle member needs. Another tenth of the heap is left to the garbage collector.
    private static final long IDLE_HEAP_BYTES = 16 * MIB;

    /// Longer queues would not make replication faster. The tree gets what this saves.
    private static final long MAX_REPLICATION_BYTES = 512 * MIB;

    /// {@return the budget for the limits of this JVM}
    public static MemoryBudget ofThisProcess() {
        return of(Runtime.getRuntime().maxMemory(), PlatformDependent.maxDirectMemory());
    }

    /// {@return the budget for a maximum heap size and a limit of direct memory}
    public static MemoryBudget of(long heapBytes, long directBytes) {
        long heap = Math.max(heapBytes - heapBytes / 10 - IDLE_HEAP_BYTES, heapBytes / 2);
        long oldVersions = heap / 100 * 15;
        long replication = Math.min(heap / 100 * 15, MAX_REPLICATION_BYTES);
        long clients = heap / 100 * 20;
        long tree = heap - oldVersions - replication - clients;
        // The JVM's default limit of direct memory equals the heap size, which is more than a
        // container has left beside the heap. Half of the limit stays free, because the pooled
        // allocator holds more than its buffers use.
        long direct = Math.min(directBytes / 2, heapBytes / 4);
        long replicationDirect = Math.min(direct / 2, MAX_REPLICATION_BYTES);
        return new MemoryBudget(
                new MemoryShare("tree", "heap for the tree", tree),
                new MemoryShare("old_versions", "heap for old versions of the tree", oldVersions),
                new MemoryShare("replication", "heap for replication", replication),
                new MemoryShare(
                        "replication_direct", "direct memory for replication", replicationDirect),
                new MemoryShare("clients", "heap for clients", clients),
                new MemoryShare(
                        "clients_direct", "direct memory for clients", direct - replicationDirect));
    }

    public List<MemoryShare> shares() {
        return List.of(tree, oldVersions, replication, replicationDirect, clients, clientsDirect);
    }
}
