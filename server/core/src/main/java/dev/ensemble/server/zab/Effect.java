package dev.ensemble.server.zab;

import dev.ensemble.server.model.Payload;

/// An action that a [Peer] asks for. Effects are performed in the order in which they were emitted,
/// and none of them waits.
public sealed interface Effect {
    /// An effect on the tree, sessions or requests. `member.Member` handles it.
    sealed interface Internal extends Effect {}

    /// An effect on links, disk or process. The member loop performs it.
    sealed interface External extends Effect {}

    /// Send a message. It is dropped if there is no link: all state is exchanged again when the
    /// next link is up.
    ///
    /// @param urgent whether it may overtake queued messages that are not urgent. Only heartbeats,
    ///   acks and session reports are urgent, and only between members that are in sync:
    ///   synchronization depends on the order of all messages
    record Send(int to, long epoch, Message message, boolean urgent) implements External {}

    /// Submit a write to the log thread.
    ///
    /// @param diskOpId increases by one with each operation; [Event.Persisted] confirms it
    record Disk(long diskOpId, DiskOp op) implements External {}

    /// Apply the next committed transaction. Each one is delivered exactly once and in order,
    /// whether it came from the log on disk or from the leader.
    record Deliver(long zxid, Payload payload) implements Internal {}

    /// Download the leader's state as of `zxid` over a second connection.
    ///
    /// @param fetchId identifies this download; never used twice by one process
    record FetchSnapshot(long fetchId, int leader, long epoch, long zxid) implements External {}

    /// Abort a download and delete what it has received. Its later events are ignored.
    record CancelFetch(long fetchId) implements External {}

    /// Read the entries after `afterZxid` from this member's log on disk, to send them to a
    /// learner. The result arrives as [Event.LogRead].
    record ReadLog(int learner, long epoch, long afterZxid) implements External {}

    /// Search this member's log on disk and its suspect files for what follows `afterZxid`. Any
    /// entries found arrive as [Event.EntriesFound].
    ///
    /// @param forMember the member that needs the entries; may be this one
    /// @param bytes approximate size of the entries to read
    record SearchLogs(int forMember, long afterZxid, int bytes) implements External {}

    /// Replace the tree with the downloaded snapshot. The next [Deliver] is the first transaction
    /// after `zxid`.
    record ReplaceTree(long zxid) implements Internal {}

    /// Close the link to a member that violated the protocol, failed or must reconnect.
    record Disconnect(int peer, String reason) implements External {}

    /// The role or phase has changed; [Peer#role()] and the other accessors return the new one.
    record RoleChanged() implements External {}

    /// This member's log holds the leader's whole initial history, so clients may be served.
    ///
    /// @param bySnapshot true if a snapshot was installed: the individual changes before it are
    ///   unknown
    record InSync(boolean bySnapshot) implements Internal {}

    /// A quorum has answered the heartbeat with this number or a later one, which proves that this
    /// member still led when it sent that heartbeat.
    record QuorumConfirmed(long heartbeat) implements Internal {}

    /// The requested leadership transfer failed, and this member remains leader.
    record TransferFailed(int successor) implements Internal {}

    /// A message for the layer above (`member.Member`), from this member's leader or one of its
    /// learners. It belongs to the current epoch: stale messages have already been dropped.
    ///
    /// @param incarnation of the sender
    record ForMember(int from, long incarnation, Message message) implements Internal {}

    /// A warning for the log.
    record Warn(String text) implements External {}

    /// The data on this disk cannot be trusted, since it differs from that of a majority or is
    /// older than what this member has promised. Record that on disk, then stop the process. The
    /// next start takes a new incarnation and rejoins as a learner (safety rule 9).
    record DistrustDisk(String reason) implements External {}

    /// An invariant of this process is broken. Stop it: a restart is safe, continuing is not.
    record Halt(String reason) implements External {}
}
