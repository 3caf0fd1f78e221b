package dev.ensemble.server.zab.liveness;

/// What a member tells all linked members about slowing down heartbeats. A link uses the shorter
/// `intervalNanos` of its two ends.
///
/// Example: a client writes at follower 1, so its limit becomes 0, and with it the intervals of
/// leader 2 and follower 3. Both followers then expect fast heartbeats, and detect a frozen leader
/// at the same time. Member 3's own limit is unchanged, so members cannot keep each other awake.
///
/// @param limitNanos the sender's own [IdleLimit]; 0 unless it is idle
/// @param intervalNanos the shortest limit of the sender and of the members linked to it
public record IdleOffer(long limitNanos, long intervalNanos) {
    /// The offer of a busy member, and of a release that never slows down.
    public static final IdleOffer NONE = new IdleOffer(0, 0);
}
