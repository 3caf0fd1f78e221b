package dev.ensemble.server.memory;

import io.netty.util.internal.PlatformDependent;

import java.util.List;

/// The heap and the direct memory of one member. Created once at startup and passed by constructor.
///
/// Any memory that a client or a peer can cause to grow is charged to a share before it is
/// allocated. Replication has its own shares, so neither clients nor the tree can starve it.
///
/// @param pool heap for the tree and for clients
/// @param diagnosisBytes heap for diagnostic records
/// @param replication heap for the recent log and the queues to the disk and to other members
/// @param replicationDirect direct memory for the buffers of the log and of the links
/// @param clientsDirect direct memory for the socket buffers of client connections
public record MemoryBudget(
        HeapPool pool,
        long diagnosisBytes,
        MemoryShare replication,
        MemoryShare replicationDirect,
        MemoryShare clientsDirect) {
    private static final long MAX_REPLICATION_DIRECT_BYTES = 512 << 20;

    /// Returns the budget for the limits of this JVM.
    public static MemoryBudget ofThisProcess() {
        return of(Runtime.getRuntime().maxMemory(), PlatformDependent.maxDirectMemory());
    }

    public static MemoryBudget of(long heapBytes, long directBytes) {
        var heap = new HeapLayout(heapBytes);
        // The JVM's default limit of direct memory equals the heap size, which is more than a
        // container has left beside the heap. Half of the limit stays free, because the pooled
        // allocator holds more than its buffers use.
        long direct = Math.min(directBytes / 2, heapBytes / 4);
        long replicationDirect = Math.min(direct / 2, MAX_REPLICATION_DIRECT_BYTES);
        return new MemoryBudget(
                new HeapPool(heap.poolBytes(), heap.workingBytes(), heap.minConnectionsBytes()),
                heap.diagnosisBytes(),
                new MemoryShare("replication", "heap for replication", heap.replicationBytes()),
                new MemoryShare(
                        "replication_direct", "direct memory for replication", replicationDirect),
                new MemoryShare(
                        "clients_direct", "direct memory for clients", direct - replicationDirect));
    }

    /// Returns the shares that the metrics report.
    public List<MemoryShare> shares() {
        return List.of(
                pool.tree(),
                pool.oldVersions(),
                replication,
                replicationDirect,
                pool.clientsTotal(),
                pool.connections(),
                pool.requests(),
                clientsDirect);
    }
}
