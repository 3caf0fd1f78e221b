package dev.ensemble.server.zab;

import dev.ensemble.server.zab.liveness.Liveness;

import java.util.List;

/// An input to a [Peer]. Events of one link arrive in order: [LinkUp], then [Received], then
/// [LinkDown].
public sealed interface Event {
    /// A link is up and both sides have exchanged their [Hello]. If there was an older link to the
    /// same member, its [LinkDown] came before.
    record LinkUp(int from, Hello hello) implements Event {}

    record LinkDown(int from) implements Event {}

    /// A message from another member.
    ///
    /// @param incarnation of the sender
    /// @param epoch epoch of the leadership that the message belongs to; 0 for elections
    record Received(int from, long incarnation, long epoch, Message message) implements Event {}

    /// All disk operations up to this id are durable.
    record Persisted(long diskOpId) implements Event {}

    /// The download with this id is complete and on disk, beside the current data, and can be
    /// installed.
    record SnapshotFetched(long fetchId) implements Event {}

    record SnapshotFailed(long fetchId, String reason) implements Event {}

    /// Result of [Effect.ReadLog].
    ///
    /// @param entries contiguous, the first one directly after `afterZxid`; empty if the log does
    ///   not reach back that far, or if a snapshot is cheaper
    record LogRead(int learner, long epoch, long afterZxid, List<RecentLog.Entry> entries)
            implements Event {}

    /// Result of [Effect.SearchLogs].
    record EntriesFound(int forMember, Message.RepairEntries found) implements Event {}

    /// Another member has seen a later start of this incarnation, or another process with the same
    /// start number. So this disk is an old copy, and this member cannot prove what it acked
    /// (safety rule 9).
    record StaleDisk(int from, long laterStart) implements Event {}

    /// The disk has fallen below its reserve of free space, or has enough again.
    record DiskSpace(boolean full) implements Event {}

    /// This member is about to stop, so it should not be given the leadership.
    record Draining() implements Event {}

    /// Time has passed.
    ///
    /// @param liveness what the links know of the other members at this time
    record Tick(Liveness liveness) implements Event {
        /// A tick without any link.
        public Tick() {
            this(Liveness.NONE);
        }
    }
}
