package dev.ensemble.server.member;

import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.EditBatch;
import dev.ensemble.server.tree.request.TenantChange;
import dev.ensemble.server.zab.Event;

import java.util.List;

/// An input to a [Member]. `connection` is the number of a client connection, never reused by one
/// process. `number` counts the requests of one connection.
public sealed interface Input {
    /// A replication event.
    record PeerEvent(Event event) implements Input {}

    /// The tree of a downloaded snapshot, loaded into memory. Comes directly before its
    /// [Event.SnapshotFetched].
    record SnapshotLoaded(long fetchId, Tree tree) implements Input {}

    /// Takes the place of [SnapshotLoaded] if the heap has no room for a second tree: the snapshot
    /// is only on disk. [InstalledSnapshotLoaded] follows its installation.
    record SnapshotStored(long fetchId, QuorumConfig configuration) implements Input {}

    /// The tree of a snapshot that was installed before it was loaded into memory.
    record InstalledSnapshotLoaded(Tree tree) implements Input {}

    /// A client opens a session or reconnects to one. The I/O thread has checked the handshake as
    /// far as it can.
    ///
    /// @param session 0 for a new session
    /// @param timeoutMillis negotiated timeout
    /// @param password 16 random bytes for a new session, otherwise as the client sent it
    record Connect(long connection, long session, int timeoutMillis, byte[] password)
            implements Input {}

    /// A connection that already had its session when this member started, because the process was
    /// a mirror of another ensemble until then.
    record Resumed(long connection, long session) implements Input {}

    /// A write on a connection that has a session.
    ///
    /// @param attachZxid zxid of the transaction that attached the session to this connection, from
    ///   its [Output.Published]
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

    /// The connection was closed. Its session remains until it expires.
    record Disconnected(long connection) implements Input {}

    /// An operator requests a leadership transfer.
    ///
    /// @param adminRequestId id of the request, which [Output.AdminAnswered] echoes
    /// @param to myid of the new leader; 0 for any other voter
    /// @param version version of the configuration that the request was made for; negative for any
    record TransferLeadership(long adminRequestId, int to, long version) implements Input {}

    /// An operator asks for a membership change. `leaving` is applied before `joining`.
    record ChangeMembers(
            long adminRequestId,
            List<QuorumConfig.Server> joining,
            List<Integer> leaving,
            long version)
            implements Input {}

    /// An operator asks for the highest feature level of this release, which prevents a rollback.
    record RaiseFeatureLevel(long adminRequestId) implements Input {}

    /// An operator requests a change to a tenant.
    record ChangeTenant(long adminRequestId, TenantChange change) implements Input {}

    /// A caller of the admin port changes znodes.
    record EditZnodes(long adminRequestId, EditBatch batch) implements Input {}

    /// A client's write is rejected because it could not be sent to the leader or decoded there.
    record RequestError(String kind, Throwable cause) implements Input {}

    /// Sessions whose clients were heard from since the last report.
    ///
    /// @param reporter number of the I/O thread that reports them
    /// @param reportedNanos monotonic time of the report, which [Output.ReportConfirmed] echoes
    record Touched(int reporter, long reportedNanos, long[] sessions) implements Input {}

    /// Something is waiting for the next ticks or heartbeats, so the member must not stay idle.
    record Wake() implements Input {}
}
