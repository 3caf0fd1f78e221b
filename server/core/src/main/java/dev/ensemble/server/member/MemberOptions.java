package dev.ensemble.server.member;

/// Settings for how a member serves its clients.
///
/// @param containerReaper removal of containers and TTL nodes
/// @param localSessions whether new sessions are local (`localSessionsEnabled`)
/// @param upgradesSessions whether a local session becomes global when it creates an ephemeral
///   (`localSessionsUpgradingEnabled`)
/// @param readOnlyMode whether this member serves read-only clients while it has no leader
///   (`readonlymode.enabled`)
/// @param readOnlyAfterNanos how long it has no leader before it does so
/// @param ephemeralsPerTxn how many ephemerals one transaction deletes when a session closes
/// @param resubmittedPerTick how many waiting requests are sent to a new leader in one step
/// @param memory heap limits
public record MemberOptions(
        ContainerReaperOptions containerReaper,
        boolean localSessions,
        boolean upgradesSessions,
        boolean readOnlyMode,
        long readOnlyAfterNanos,
        int ephemeralsPerTxn,
        int resubmittedPerTick,
        MemoryLimits memory) {
    /// ZooKeeper's defaults.
    public static final MemberOptions DEFAULT =
            new MemberOptions(
                    ContainerReaperOptions.DEFAULT,
                    false,
                    false,
                    false,
                    2_000_000_000L,
                    1000,
                    2000,
                    MemoryLimits.NONE);

    /// Uses the defaults for the settings that only tests change, and for the heap limits.
    public MemberOptions(
            ContainerReaperOptions containerReaper,
            boolean localSessions,
            boolean upgradesSessions,
            boolean readOnlyMode,
            long readOnlyAfterNanos) {
        this(
                containerReaper,
                localSessions,
                upgradesSessions,
                readOnlyMode,
                readOnlyAfterNanos,
                DEFAULT.ephemeralsPerTxn,
                DEFAULT.resubmittedPerTick,
                DEFAULT.memory);
    }

    public MemberOptions withMemory(MemoryLimits limits) {
        return new MemberOptions(
                containerReaper,
                localSessions,
                upgradesSessions,
                readOnlyMode,
                readOnlyAfterNanos,
                ephemeralsPerTxn,
                resubmittedPerTick,
                limits);
    }
}
