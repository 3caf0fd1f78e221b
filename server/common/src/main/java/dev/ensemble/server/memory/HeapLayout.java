package dev.ensemble.server.memory;

/// Divides a heap of a given size into reserves and the space for the tree and for clients. Every
/// capacity check uses this arithmetic, so that it agrees with the member that gets the data.
///
/// @param heapBytes the maximum heap size, as in `-Xmx`
public record HeapLayout(long heapBytes) {
    private static final long MIB = 1 << 20;

    /// Heap of an idle connection, with its channel and its entries in the member.
    public static final int CONNECTION_BYTES = 2944;

    /// Heap of a TLS engine after its handshake.
    public static final int TLS_BYTES = 5 << 10;

    /// Heap of a watch with a path of 60 characters that no other client watches.
    private static final int TYPICAL_WATCH_BYTES = 152;

    /// Heap of a watch whose path other clients watch too.
    private static final int SHARED_WATCH_BYTES = 40;

    /// Heap of an idle member.
    private static final long IDLE_BYTES = 7 * MIB;

    /// The resources that the clients of one member hold while they are connected.
    public record Clients(long watches, long plaintextConnections, long tlsConnections) {
        public static final Clients NONE = new Clients(0, 0, 0);

        public long bytes() {
            return watches * TYPICAL_WATCH_BYTES
                    + (plaintextConnections + tlsConnections) * CONNECTION_BYTES
                    + tlsConnections * TLS_BYTES;
        }

        /// Returns an equivalent of these clients in the best case: they all watch the same paths,
        /// and none uses TLS.
        public Clients bestCase() {
            return new Clients(
                    watches * SHARED_WATCH_BYTES / TYPICAL_WATCH_BYTES,
                    plaintextConnections + tlsConnections,
                    0);
        }
    }

    public static HeapLayout ofThisProcess() {
        return new HeapLayout(Runtime.getRuntime().maxMemory());
    }

    /// Returns the smallest heap, in whole MiB, whose [#treeCapacity(Clients)] reaches `treeBytes`.
    /// The tree is full in that heap, so callers add room for growth to `treeBytes`.
    public static long heapNeeded(long treeBytes, Clients clients) {
        long needed = treeBytes + withFailover(clients.bytes());
        long tooSmall = 0;
        long enough = 2 * (needed / MIB) + 128;
        while (enough - tooSmall > 1) {
            long middle = (tooSmall + enough) / 2;
            if (new HeapLayout(middle * MIB).treeCapacity() >= needed) {
                enough = middle;
            } else {
                tooSmall = middle;
            }
        }
        return enough * MIB;
    }

    /// Returns the size of the largest tree that fits beside these clients and those that fail over
    /// when another member restarts. Negative if the clients alone do not fit.
    public long treeCapacity(Clients clients) {
        return treeCapacity() - withFailover(clients.bytes());
    }

    /// Returns the size of the largest tree, on a member with few clients.
    public long treeCapacity() {
        return poolBytes() - workingBytes() - minConnectionsBytes();
    }

    /// When one of three members restarts, each of the others gets half of its clients. Watches are
    /// admitted up to 90% of their share.
    private static long withFailover(long clientBytes) {
        return clientBytes / 3 * 5;
    }

    /// Returns the heap for the tree, its old versions and everything that clients need. The
    /// garbage collector needs a sixteenth of the heap to copy objects into.
    public long poolBytes() {
        long jvmBytes = heapBytes / 16 + atMost(IDLE_BYTES, 5);
        return heapBytes - jvmBytes - diagnosisBytes() - replicationBytes();
    }

    /// Returns the heap for the replication queues. They need room for a few transactions of the
    /// maximum size, and more than 64 MiB does not improve throughput.
    long replicationBytes() {
        return atMost(Math.clamp(heapBytes / 32, 8 * MIB, 64 * MIB), 8);
    }

    /// Returns the part of the pool that znodes, watches and connections leave free, so that
    /// requests, replies and checkpoints always make progress.
    long workingBytes() {
        return atMost(Math.clamp(heapBytes / 32, 10 * MIB, 128 * MIB), 4);
    }

    long minConnectionsBytes() {
        return heapBytes / 256;
    }

    /// A small heap keeps fewer records.
    long diagnosisBytes() {
        return Math.min(heapBytes / 128, 16 * MIB);
    }

    /// Keeps a fixed reserve from using up a tiny heap.
    private long atMost(long bytes, int heapDivisor) {
        return Math.min(bytes, heapBytes / heapDivisor);
    }
}
