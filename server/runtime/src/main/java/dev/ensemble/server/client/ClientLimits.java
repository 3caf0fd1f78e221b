package dev.ensemble.server.client;

import dev.ensemble.server.client.fair.ShareLimits;

/// Limits that protect against overload by clients. Only fair shares are enabled by default.
///
/// @param largeRequestBytes requests above this size share a budget; negative: no request is large
/// @param largeRequestsBytes the budget; a connection that exceeds it is closed
/// @param throttledOpMillis a request that has waited longer than this to be executed is rejected;
///   0 for no limit
/// @param throttle rate limit for new connections
/// @param hasFairShares whether connections take turns and have a write window
/// @param perClient limits for each client that belongs to no tenant
public record ClientLimits(
        int largeRequestBytes,
        long largeRequestsBytes,
        int throttledOpMillis,
        Throttle throttle,
        boolean hasFairShares,
        ShareLimits perClient) {
    public static final ClientLimits DEFAULT =
            new ClientLimits(-1, 100L << 20, 0, Throttle.OFF, true, ShareLimits.NONE);

    /// Token bucket for new connections (`connection_throttle_*`).
    ///
    /// @param size number of tokens; 0 for no limit
    /// @param fillMillis interval at which `fillCount` tokens are added
    /// @param freezeMillis interval at which the drop probability is adjusted; negative disables
    ///   random drops
    /// @param dropIncrease added to the probability if the bucket is empty
    /// @param dropDecrease subtracted from it if the bucket holds more than `decreaseRatio` of its
    ///   size
    /// @param newSession tokens for a new session
    /// @param renewal tokens for resuming a session
    public record Throttle(
            int size,
            int fillMillis,
            int fillCount,
            int freezeMillis,
            double dropIncrease,
            double dropDecrease,
            double decreaseRatio,
            int newSession,
            int renewal) {
        static final Throttle OFF = new Throttle(0, 1, 1, -1, 0.02, 0.002, 0, 1, 1);
    }
}
