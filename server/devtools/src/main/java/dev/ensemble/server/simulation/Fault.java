package dev.ensemble.server.simulation;

/// The kinds of faults that [FaultInjector] injects.
enum Fault {
    /// `kill -9`: written data stays, and links break at once.
    KILL,
    /// One machine loses power: unsynced writes are lost or torn, and its peers are not notified.
    POWER_LOSS,
    /// All machines lose power at once.
    POWER_LOSS_OF_ALL,
    /// SIGSTOP, and SIGCONT some time later.
    PAUSE,
    LINK_CUT,
    /// One member is separated from all other members.
    ISOLATE,
    /// The members are split into two sides that cannot reach each other.
    SPLIT,
    /// Random pairs of members cannot reach each other.
    RANDOM_PAIRS,
    /// One member is separated in one direction only: it sends or receives, not both.
    ONE_WAY,
    SLOW_LINK,
    /// All links have high latency, and lost packets stall those of one member for some round
    /// trips.
    HIGH_LATENCY,
    /// All links carry few frames per second, so that a backlog builds up, which urgent frames
    /// overtake.
    NARROW_LINKS,
    SLOW_DISK,
    /// A sync of one member, or of all, does not return for seconds.
    HUNG_DISK,
    /// The turns of one member are slow, while its links keep sending heartbeats.
    SLOW_TURNS,
    /// A process is paused repeatedly, each time a little longer, like one with a CPU limit.
    THROTTLED,
    DISK_LOST,
    CLOCK_JUMP,
    /// The disks of one member or of all members are full for a while.
    DISK_FULL,

    /// A member restarts with a heap that the tree soon outgrows, or with a large one again.
    SMALL_HEAP,
    /// The leader is asked to transfer leadership. Not a fault, but as hard to get right.
    HAND_OVER,
    /// A member is removed, added, promoted or demoted.
    CHANGE_MEMBERS,
    /// Any number of members stop, and their stored files are corrupted, see [StorageFaults]. With
    /// this fault a power loss also leaves an incomplete batch behind.
    DAMAGED_FILES
}
