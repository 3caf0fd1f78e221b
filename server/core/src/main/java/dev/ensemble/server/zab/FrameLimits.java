package dev.ensemble.server.zab;

import org.jspecify.annotations.Nullable;

/// Size limits for frames between members, and therefore for transactions.
///
/// A member of this release accepts frames up to [#ACCEPTED_BYTES] and reports that in its [Hello],
/// whatever its `jute.maxbuffer`. So members may differ in that key, and it can be changed in a
/// rolling restart. Members of the previous release report no limit; theirs follows from their own
/// `jute.maxbuffer`.
///
/// @param maxSentBytes largest frame that this member builds for a client's request
/// @param maxUndeclaredBytes largest frame for a member that does not report its limit
/// @param sendWindowBytes how much may be in flight to the disk of one learner, or to this member's
///   own disk
/// @param allWindowsBytes limit for the windows of all learners together, since each link queues
///   its own copy
public record FrameLimits(
        int maxSentBytes, int maxUndeclaredBytes, long sendWindowBytes, long allWindowsBytes) {
    /// Largest frame that every member of this release accepts.
    public static final int ACCEPTED_BYTES = 1 << 28;

    /// Default of `jute.maxbuffer`, as in ZooKeeper.
    private static final int DEFAULT_JUTE_MAX_BUFFER = 0xfffff;

    /// Smallest valid `jute.maxbuffer`.
    private static final int MIN_JUTE_MAX_BUFFER = 1024;

    /// Upper bound for the part of a frame around its transaction or request.
    private static final int ENVELOPE_BYTES = 1024;

    /// A transaction or request up to this size fits into a frame of every member of every release.
    public static final int ALWAYS_FITS_BYTES = frameBytes(MIN_JUTE_MAX_BUFFER) - ENVELOPE_BYTES;

    public static final FrameLimits DEFAULT = of(DEFAULT_JUTE_MAX_BUFFER);

    public FrameLimits withSendWindows(long eachBytes, long allBytes) {
        return new FrameLimits(maxSentBytes, maxUndeclaredBytes, eachBytes, allBytes);
    }

    /// Returns the window for a learner, which may have a smaller heap than this member.
    ///
    /// @param learners number of members that this leader may have to send to
    long sendWindowBytesFor(@Nullable Hello learner, int learners) {
        long own = Math.min(sendWindowBytes, allWindowsBytes / Math.max(1, learners));
        long reported = learner == null ? 0 : learner.capacity().windowBytes();
        return reported == 0 ? own : Math.min(own, reported);
    }

    /// Returns the limits for a given largest client request.
    public static FrameLimits of(int juteMaxBuffer) {
        return new FrameLimits(
                frameBytes(juteMaxBuffer),
                frameBytes(Math.min(juteMaxBuffer, DEFAULT_JUTE_MAX_BUFFER)),
                SendWindow.DEFAULT_BYTES,
                Long.MAX_VALUE);
    }

    /// Four times the request: the leader may write the identities of a connection into each ACL of
    /// a multi.
    private static int frameBytes(int juteMaxBuffer) {
        return (int) Math.min(4L * juteMaxBuffer + (64 << 10), ACCEPTED_BYTES);
    }

    /// Returns the largest transaction or request that may be sent to a member.
    ///
    /// @param declaredBytes [Hello#maxFrameBytes()] of that member; 0 if not reported
    int maxContentBytesFor(int declaredBytes) {
        return Math.min(maxSentBytes, declaredBytes == 0 ? maxUndeclaredBytes : declaredBytes)
                - ENVELOPE_BYTES;
    }

    /// Returns the largest transaction or request that this member sends to any other.
    int maxContentBytes() {
        return maxSentBytes - ENVELOPE_BYTES;
    }
}
