package dev.ensemble.server.member;

import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.edit.EditBatch;
import dev.ensemble.server.tree.request.ClaimChange;
import dev.ensemble.server.zab.Event;

import java.util.List;

/// Something that happens to a [Member]. `connection` is the number of a client connection, never
/// used twice by one process. `number` counts the requests of one connection.
public sealed interface Input {
    /// An event of the replication.
    record PeerEvent(Event event) implements Input {}

    /// The state of a downloaded snapshot, loaded into memory. Comes directly before its
    /// [Event.SnapshotFetched].
    record SnapshotLoaded(long fetchId, Tree tree) implements Input {}

    /// Takes the place of [SnapshotLoaded] if the heap has no room for a second tree: the snapshot
    /// is only on disk. [InstalledSnapshotLoaded] follows its installation.
    record SnapshotStored(long fetchId, QuorumConfig configuration) implements Input {}

    /// The tree of a snapshot that was installed without one.
    record InstalledSnapshotLoaded(Tree tree) implements Input {}

    /// A client opens a session or reconnects to one. The I/O thread has checked the handshake as
    /// far as it can.
    ///
    /// @param session 0 for a new session
    /// @param timeoutMillis negotiated time-out
    /// @param password 16 random bytes for a new session, otherwise as the client sent it
    record Connect(long connection, long session, int timeoutMillis, byte[] password)
            implements Input {}

    /// A connection that had its session before this member began to run: the process was a mirror
    /// of another ensemble.
    record Resumed(long connection, long session) implements Input {}

    /// A write on a connection that has a session.
    ///
    /// @param attachZxid zxid of the transaction that gave the session to this connection, from its
    ///   [Output.Published]
    record Write(
            long connection,
            long number,
            long session,
            long attachZxid,
            Request.Write request,
            List<Id> identities)
            implements Input {}

    /// A client's sync.
    record Sync(long connection, long number) implements Input {}

    /// The connection has ended. Its session continues until it expires.
    record Disconnected(long connection) implements Input {}

    /// An operator asks for another leader.
    ///
    /// @param adminRequestId id of the request, which [Output.AdminAnswered] repeats
    /// @param to myid of the new leader; 0 for any other voter
    /// @param version version of the configuration that the request was made for; negative for any
    record HandOver(long adminRequestId, int to, long version) implements Input {}

    /// An operator asks for a membership change. `leaving` is applied before `joining`.
    record ChangeMembers(
            long adminRequestId,
            List<QuorumConfig.Server> joining,
            List<Integer> leaving,
            long version)
            implements Input {}

    /// An operator asks for the highest feature level of this release, which prevents a rollback.
    record RaiseFeatureLevel(long adminRequestId) implements Input {}

    /// An operator asks for a change of a claimed znode.
    record ChangeClaim(long adminRequestId, ClaimChange change) implements Input {}

    /// A caller of the admin port changes znodes.
    record EditZnodes(long adminRequestId, EditBatch batch) implements Input {}

    /// A client's write could not be sent to the leader, or not be read there, and is refused.
    ///
    /// @param kind kind of the request
    record RequestError(String kind, Throwable cause) implements Input {}

    /// Sessions whose clients were heard from since the last report.
    ///
    /// @param reporter number of the I/O thread that reports them
    /// @param reportedNanos monotonic time of the report, which [Output.ReportConfirmed] repeats
    record Touched(int reporter, long reportedNanos, long[] sessions) implements Input {}

    /// Somebody waits for the next ticks or heartbeats, so the member must not stay idle.
    record Wake() implements Input {}
}
