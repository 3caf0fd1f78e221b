package dev.ensemble.server.node;

import dev.ensemble.server.client.AuditLog;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.memory.MemoryBudget;
import dev.ensemble.server.store.QuorumLossRecovery;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.util.Deque;
import java.util.function.Consumer;

/// What all stages of a member's startup share.
///
/// @param recovery a quorum-loss recovery to perform during this startup; null for none
/// @param earlierClients the clients that this process has served as a mirror; null for none
/// @param audit null if auditing is off
/// @param closeables what must be closed when the member stops, the newest first
/// @param fatal stops the process after an unrecoverable error
record NodeContext(
        Config config,
        MemoryBudget memory,
        @Nullable QuorumLossRecovery recovery,
        @Nullable InheritedClientPorts earlierClients,
        Machine machine,
        @Nullable AuditLog audit,
        Deque<AutoCloseable> closeables,
        Consumer<Throwable> fatal) {
    /// Registers a part to be closed before all that were registered earlier.
    void closeAtStop(AutoCloseable part) {
        closeables.push(part);
    }

    Path dataDirectory() {
        return config.dataDir().resolve("data");
    }

    Path logDirectory() {
        return config.dataLogDir().resolve("data");
    }
}
