package dev.ensemble.server.client;

import org.jspecify.annotations.Nullable;

import java.util.Set;

/// Settings for client connections.
///
/// @param ioThreads number of I/O threads
/// @param fourLetterWords allowed four-letter commands
/// @param audit null: no audit log
/// @param linearizableReads whether reads are linearizable on every connection, not only where the
///   client asks for it
/// @param resumesWatches whether persistent watches get the events that they missed in a reconnect
public record ClientSettings(
        int ioThreads,
        int tickMillis,
        int minSessionTimeoutMillis,
        int maxSessionTimeoutMillis,
        PortLimits port,
        Set<String> fourLetterWords,
        ClientLimits limits,
        @Nullable AuditLog audit,
        boolean linearizableReads,
        boolean resumesWatches) {
    public ClientSettings {
        fourLetterWords = Set.copyOf(fourLetterWords);
    }

    /// Returns the interval at which timeouts are checked and the sessions of active clients are
    /// reported to the leader.
    ///
    /// The leader needs two reports per tick. `session.SessionLease` needs eight within the
    /// shortest timeout: a session that is reported late looks as if its client had been silent.
    int reportMillis() {
        return Math.max(Math.min(tickMillis / 2, minSessionTimeoutMillis / 8), 1);
    }
}
