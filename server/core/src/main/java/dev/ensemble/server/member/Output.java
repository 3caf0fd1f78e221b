package dev.ensemble.server.member;

import dev.ensemble.server.model.Session;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.Effect;

/// An action that a [Member] requests. Outputs are performed in the order in which they were
/// emitted.
public sealed interface Output {
    /// A replication effect on links, disk or process.
    record PeerEffect(Effect.External effect) implements Output {}

    /// A transaction is committed and applied. Every I/O thread gets it, and first fires watches,
    /// then moves to the new tree, then sends the reply.
    ///
    /// @param connection the connection of this member that asked; 0 if another member's client
    ///   did. After an attach ([TxnResult.Attached]) this connection has the session
    /// @param number number of the request
    record Published(AppliedTxn applied, long connection, long number) implements Output {}

    /// The tree was replaced by a snapshot. The changes in between are unknown, so all client
    /// connections have been closed.
    record TreeReplaced(Tree tree) implements Output {}

    /// The session does not exist, or the password is wrong. The client gets a connect response
    /// with zeros, and the connection is closed.
    record ConnectRejected(long connection) implements Output {}

    /// A local session was attached to the connection.
    record LocalSessionAttached(long connection, Session session) implements Output {}

    /// A local session was closed at its client's request.
    record LocalSessionClosed(long connection, long number) implements Output {}

    /// This write or sync was not executed because of an internal error. The client gets
    /// SYSTEMERROR, in the order of its requests.
    record SystemError(long connection, long number) implements Output {}

    /// An internal error to log. It failed one request from a client of this or another member.
    record RequestError(String kind, Throwable cause) implements Output {}

    /// Everything that was committed when the leader got this sync has been published here.
    record Synced(long connection, long number) implements Output {}

    /// Answer to an admin request, such as [Input.TransferLeadership].
    record AdminAnswered(long adminRequestId, AdminAnswer answer) implements Output {}

    /// Close a client connection.
    ///
    /// @param reason shown in the log
    record Close(long connection, String reason) implements Output {}

    /// Whether another member could expire the sessions of this member's clients. If so, each
    /// session needs a lease (`session.SessionLease`). False until the first output.
    record LeasesNeeded(boolean needed) implements Output {}

    /// The leader has received all reports that this I/O thread made up to this time, and was still
    /// leader then.
    ///
    /// @param reporter the I/O thread, as in [Input.Touched]
    record ReportConfirmed(int reporter, long reportedNanos) implements Output {}

    /// Start or stop serving clients. Their requests wait while they are not served.
    record Serving(boolean serving) implements Output {}

    /// Start or stop serving read-only clients without a leader. A change closes all connections.
    record ReadOnly(boolean readOnly) implements Output {}
}
