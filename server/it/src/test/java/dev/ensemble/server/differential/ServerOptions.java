package dev.ensemble.server.differential;

/// Configuration of both servers.
enum ServerOptions {
    /// Default configuration.
    PLAIN(false),
    /// With TTL nodes and enforced quotas.
    FULL(true);

    private final boolean full;

    ServerOptions(boolean full) {
        this.full = full;
    }

    boolean extendedTypes() {
        return full;
    }

    boolean enforceQuota() {
        return full;
    }
}
