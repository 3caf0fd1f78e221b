package dev.ensemble.server.member;

/// Settings for the removal of containers and TTL nodes (`znode.container.*`).
///
/// @param maxPerMinute maximum number of removals per minute
/// @param maxNeverUsedMillis age at which a container that never had a child is removed; 0 for
///   never
public record ContainerReaperOptions(
        int checkIntervalMillis, int maxPerMinute, long maxNeverUsedMillis) {
    /// ZooKeeper's defaults.
    public static final ContainerReaperOptions DEFAULT =
            new ContainerReaperOptions(60_000, 10_000, 0);
}
