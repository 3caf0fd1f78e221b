package dev.ensemble.server.client;

import dev.ensemble.server.client.fair.ShareLimits;

/// Protection against too much load from clients. Only fair shares are on by default.
///
/// @param largeRequestBytes requests above this size share a budget; negative: no request is large
/// @param largeRequestsBytes the budget; a connection that exceeds it is closed
/// @param throttledOpMillis a request that waited longer than this to be executed is refused; 0:
///   none is
/// @param throttle limit for new connections
/// @param hasFairShares whether connections take turns and have a window for writes
/// @param perClient limits of each client that belongs to no tenant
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
    /// @param size number of tokens; 0: no limit
    /// @param fillMillis interval after which `fillCount` tokens are added
    /// @param freezeMillis interval after which the probability of refusal is adjusted; negative:
    ///   no random refusals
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
