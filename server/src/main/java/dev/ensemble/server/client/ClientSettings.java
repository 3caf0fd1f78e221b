package dev.ensemble.server.client;

import org.jspecify.annotations.Nullable;

import java.util.Set;

/// Settings for client connections.
///
/// @param ioThreads number of I/O threads
/// @param maxFrameBytes a longer frame closes the connection
/// @param backlog backlog of the listening socket; -1: default of the system
/// @param maxPerAddress connections from one address; 0: no limit
/// @param maxConnections connections in total; 0: no limit
/// @param handshakeTimeoutMillis time in which a connection must get a session
/// @param maxOutstanding pending requests of one I/O thread, from which on connections with a
///   pending request are not read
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
        int maxFrameBytes,
        int backlog,
        int maxPerAddress,
        int maxConnections,
        int handshakeTimeoutMillis,
        int maxOutstanding,
        Set<String> fourLetterWords,
        ClientLimits limits,
        @Nullable AuditLog audit,
        boolean linearizableReads,
        boolean resumesWatches) {
    public ClientSettings {
        fourLetterWords = Set.copyOf(fourLetterWords);
    }

    /// Settings without optional limits, audit log and linearizable reads.
    public ClientSettings(
            int loops,
            int tickMillis,
            int minSessionTimeoutMillis,
            int maxSessionTimeoutMillis,
            int maxFrameBytes,
            int backlog,
            int maxPerAddress,
            int maxConnections,
            int handshakeTimeoutMillis,
            int maxOutstanding,
            Set<String> fourLetterWords) {
        this(
                loops,
                tickMillis,
                minSessionTimeoutMillis,
                maxSessionTimeoutMillis,
                maxFrameBytes,
                backlog,
                maxPerAddress,
                maxConnections,
                handshakeTimeoutMillis,
                maxOutstanding,
                fourLetterWords,
                ClientLimits.DEFAULT,
                null,
                false,
                true);
    }

    /// {@return interval at which time-outs are checked and the sessions of active clients are
    /// reported to the leader}
    ///
    /// The leader needs two reports per tick. `session.SessionLease` needs eight within the
    /// shortest time-out: a session that is reported late looks as if its client had been silent.
    int reportMillis() {
        return Math.max(Math.min(tickMillis / 2, minSessionTimeoutMillis / 8), 1);
    }

    /// {@return these settings with an audit log}
    public ClientSettings with(AuditLog other) {
        return with(limits, other, linearizableReads);
    }

    /// {@return these settings with other limits}
    public ClientSettings with(ClientLimits other) {
        return with(other, audit, linearizableReads);
    }

    /// {@return these settings with linearizable reads on every connection}
    ClientSettings withLinearizableReads() {
        return with(limits, audit, true);
    }

    private ClientSettings with(
            ClientLimits otherLimits, @Nullable AuditLog otherAudit, boolean otherReads) {
        return new ClientSettings(
                ioThreads,
                tickMillis,
                minSessionTimeoutMillis,
                maxSessionTimeoutMillis,
                maxFrameBytes,
                backlog,
                maxPerAddress,
                maxConnections,
                handshakeTimeoutMillis,
                maxOutstanding,
                fourLetterWords,
                otherLimits,
                otherAudit,
                otherReads,
                resumesWatches);
    }
}
