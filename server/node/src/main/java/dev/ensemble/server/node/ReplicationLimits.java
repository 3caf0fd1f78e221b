package dev.ensemble.server.node;

import dev.ensemble.server.member.MemoryLimits;
import dev.ensemble.server.memory.MemoryBudget;
import dev.ensemble.server.store.disk.StoreOptions;
import dev.ensemble.server.zab.Hello;

/// Divides replication's share of the heap among its queues (safety rule 17). The upper bounds are
/// the sizes beyond which a queue makes replication no faster.
///
/// The queues hold the same transactions, so their limits overlap. A leader uses half of the share
/// for proposals in flight and a quarter for the recent log. A learner holds its window, which
/// replaces the recent log while its disk is behind, and a decoded copy of what is not committed;
/// or else one batch of a snapshot.
record ReplicationLimits(MemoryBudget memory) {
    private static final int MIB = 1 << 20;

    /// Heap overhead of an entry in the recent log.
    private static final int ENTRY_BYTES = 96;

    /// Returns how many committed entries stay in memory for learners that are behind.
    int recentLogEntries() {
        return part(8 * ENTRY_BYTES, 100_000);
    }

    int recentLogBytes() {
        return part(4, 32 * MIB);
    }

    /// Returns how much may be in flight to one member's disk.
    int windowBytes() {
        return Math.min(3 * part(4, 32 * MIB), 32 * MIB);
    }

    /// Returns how much all links may queue in direct memory. The rest is for receiving and the
    /// log.
    long allWindowsBytes() {
        return memory.replicationDirect().limitBytes() / 4 * 3;
    }

    MemoryLimits member() {
        return new MemoryLimits(
                memory.pool().tree().limitBytes(),
                part(2, Integer.MAX_VALUE),
                part(8, Integer.MAX_VALUE));
    }

    Hello.Capacity capacity() {
        return new Hello.Capacity(memory.pool().tree().limitBytes(), windowBytes());
    }

    StoreOptions applyTo(StoreOptions options) {
        int half = part(2, 64 * MIB);
        return options.withMemory(
                new StoreOptions.Memory(memory.pool()::oldVersionsLimit, half), 2 * windowBytes());
    }

    private int part(int divisor, int max) {
        return Math.clamp(memory.replication().limitBytes() / divisor, 1, max);
    }
}
