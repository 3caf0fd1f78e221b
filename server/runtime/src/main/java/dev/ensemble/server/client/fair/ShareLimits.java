package dev.ensemble.server.client.fair;

import dev.ensemble.server.tree.TenantLimits;

/// The limits of one tenant on one member. -1 means no limit.
///
/// @param bytesPerSecond requests and replies combined
/// @param watches watched paths, summed over the tenant's connections
public record ShareLimits(
        long requestsPerSecond, long bytesPerSecond, long watches, long connections) {
    public static final ShareLimits NONE = new ShareLimits(-1, -1, -1, -1);

    static ShareLimits of(TenantLimits limits) {
        return new ShareLimits(
                limits.requestsPerSecond(),
                limits.bytesPerSecond(),
                limits.watches(),
                limits.connections());
    }
}
