package dev.ensemble.server.client.fair;

/// The limits of one tenant on one member. A negative value means no limit.
///
/// @param bytesPerSecond of requests and replies together
/// @param watches watched paths, summed over the tenant's connections
public record ShareLimits(
        long requestsPerSecond, long bytesPerSecond, long watches, long connections) {
    public static final ShareLimits NONE = new ShareLimits(-1, -1, -1, -1);

    public boolean isUnlimited() {
        return requestsPerSecond < 0 && bytesPerSecond < 0 && watches < 0 && connections < 0;
    }
}
