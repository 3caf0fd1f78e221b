package dev.ensemble.server.zab;

/// Categories of reasons why a member looks for a leader, for a metric. The human-readable text,
/// which names members and times, is [Peer#lookingReason()].
public enum LookingCause {
    /// There is no link to the leader.
    LINK_ENDED,
    /// The leader is silent, or makes no progress.
    LEADER_FAILED,
    /// The other member does not lead any more.
    LEADER_RESIGNED,
    /// The leader transferred leadership to this member, which cannot lead.
    HAND_OVER_FAILED,
    /// The leader rejects this member, for example because of its disk.
    REJECTED,
    /// This leader has no quorum.
    NO_QUORUM,
    /// This learner, or a quorum of this leader's learners, did not get in sync in time.
    NOT_IN_SYNC,
    /// A later epoch has been promised than this one.
    LATER_EPOCH,
    /// A voter has a newer log than this leader.
    NEWER_LOG,
    /// The epoch has no zxid left.
    NO_ZXID_LEFT,
    /// This member has fallen behind the others: its disk hangs, or its disk or link is too slow.
    FELL_BEHIND,
    SNAPSHOT_FAILED,
    PROTOCOL_VIOLATION
}
