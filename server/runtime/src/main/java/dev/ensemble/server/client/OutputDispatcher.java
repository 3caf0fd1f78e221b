package dev.ensemble.server.client;

import dev.ensemble.server.client.activity.ConnectionEnd;
import dev.ensemble.server.client.fair.WriteWindow;
import dev.ensemble.server.client.stats.ClientSummary;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.model.WatchEvent;
import dev.ensemble.server.session.Watches;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// Carries out the member's outputs on one I/O thread, one after the other.
///
/// For each transaction, first the watches fire, then the thread moves to the new tree, then the
/// write is answered and the reads behind it run. So a client gets the event before it can read the
/// change, and a read between two writes of one connection sees the first write and not the second
/// (safety rule 4). Owned by the I/O thread.
final class OutputDispatcher {
    private final Turn turn;
    private final LoopConnections connections;
    private final Watches<ClientConnection> watches;
    private final ReadHandler reads;
    private final ReadBarrier barrier;
    private final SessionReporter reports;
    private final WriteWindow window;
    private final @Nullable AuditLog audit;
    private final Map<Long, ClientConnection> sessions = new HashMap<>();
    private int firedWatches;

    OutputDispatcher(
            Turn turn,
            LoopConnections connections,
            Watches<ClientConnection> watches,
            ReadHandler reads,
            ReadBarrier barrier,
            SessionReporter reports,
            WriteWindow window,
            @Nullable AuditLog audit) {
        this.turn = turn;
        this.connections = connections;
        this.watches = watches;
        this.reads = reads;
        this.barrier = barrier;
        this.reports = reports;
        this.window = window;
        this.audit = audit;
    }

    void connectionClosed(ClientConnection connection) {
        sessions.remove(connection.session.id(), connection);
    }

    /// Returns whether the thread must be woken for this output. Thread-safe.
    boolean isUrgent(Output output) {
        return switch (output) {
            case Output.Published(AppliedTxn applied, long id, long _) ->
                    connections.isOwn(id)
                            || applied.result() instanceof TxnResult.Attached
                            || applied.result() instanceof TxnResult.SessionClosed;
            case Output.Synced(long id, long _) ->
                    connections.isOwn(id) || barrier.isQuorumCheck(id);
            case Output.ReportConfirmed(int reporter, long _) ->
                    reports.isOwn(reporter) && reports.isAwaited();
            default -> true;
        };
    }

    void handle(List<Output> batch) {
        turn.readClock();
        for (Output output : batch) {
            try {
                handle(output);
            } catch (RuntimeException | Error e) {
                connections.closeAllAfterError(e);
                if (output instanceof Output.Published published) {
                    setTree(published.applied().tree());
                }
            }
        }
        barrier.retryConnects();
        barrier.resumeReads();
    }

    private void handle(Output output) {
        switch (output) {
            case Output.Published published -> applyPublished(published);
            case Output.TreeReplaced(Tree replacement) -> {
                connections.closeAll(
                        "the tree was replaced by a snapshot, so watch events may be missing");
                reads.treeReplaced();
                setTree(replacement);
            }
            case Output.ConnectRejected(long id) -> runFor(id, c -> c.session.rejected());
            case Output.LocalSessionAttached(long id, var session) -> sessionAttached(session, id);
            case Output.LocalSessionClosed(long id, long number) ->
                    runFor(id, c -> c.requests.localSessionClosed(number));
            case Output.Synced(long id, long number) -> {
                if (barrier.isQuorumCheck(id)) {
                    barrier.checkConfirmed(number);
                }
                runFor(id, c -> c.requests.syncDone(number));
            }
            case Output.SystemError(long id, long number) -> {
                if (barrier.isQuorumCheck(id)) {
                    barrier.checkFailed(number);
                }
                runFor(id, c -> c.requests.requestFailed(number));
            }
            case Output.Close(long id, String reason) -> runFor(id, c -> c.close(reason));
            case Output.Serving(boolean now) -> {
                turn.setServing(now);
                if (now) {
                    connections.all().forEach(each -> each.run(ClientConnection::servingResumed));
                }
            }
            case Output.ReadOnly(boolean now) -> {
                turn.setReadOnly(now);
                connections.closeAll(
                        now
                                ? "this member has lost its leader and is read-only now"
                                : "this member has a leader again and is no longer read-only");
            }
            case Output.LeasesNeeded(boolean needed) -> reports.setLeasesNeeded(needed);
            case Output.ReportConfirmed(int reporter, long reportedNanos) -> {
                if (reports.isOwn(reporter)) {
                    reports.confirmed(reportedNanos);
                }
            }
            case Output.PeerEffect _, Output.AdminAnswered _, Output.RequestError _ ->
                    throw new IllegalArgumentException("not an output for clients: " + output);
        }
    }

    private void setTree(Tree next) {
        reads.treeChanged(turn.tree(), next);
        turn.setTree(next);
    }

    /// Runs a step for a connection, if this thread has it.
    private void runFor(long id, Consumer<ClientConnection> step) {
        ClientConnection connection = connections.find(id);
        if (connection != null) {
            connection.run(step);
            turn.markDirty(connection);
        }
    }

    private void applyPublished(Output.Published published) {
        barrier.resumeReads();
        AppliedTxn applied = published.applied();
        window.applied(applied.zxid(), applied.header(), turn.nowNanos());
        ClientConnection connection = connections.find(published.connection());
        if (connection != null) {
            connection.run(c -> c.requests.answerReadsBeforeWrite());
        }
        if (watches.watcherCount() > 0) {
            for (WatchEvent event : applied.events()) {
                fireWatches(applied.zxid(), event);
            }
        }
        setTree(applied.tree());
        switch (applied.result()) {
            case TxnResult.Attached(var session) when session.isClosing() ->
                    sessionClosing(session.id());
            case TxnResult.Attached(var session) ->
                    sessionAttached(session, published.connection());
            case TxnResult.Deleted _, TxnResult.Multi _ when isOfClosingSession(applied) ->
                    auditSessionEnd(applied.header().session(), applied);
            case TxnResult.SessionClosed(long session) -> {
                auditSessionEnd(session, applied);
                detachOther(session, published.connection(), OutputDispatcher::sessionEnded);
                answerWrite(connection, published);
            }
            default -> answerWrite(connection, published);
        }
    }

    /// Called when the leader has begun to close a session. If its client requested that, the
    /// connection stays open until the reply is sent.
    private void sessionClosing(long session) {
        ClientConnection current = sessions.get(session);
        if (current != null && !current.isCloseRequested()) {
            detachOther(session, 0, OutputDispatcher::sessionEnded);
        }
    }

    /// Returns whether the leader deleted ephemeral znodes of a session that has too many for one
    /// transaction.
    private static boolean isOfClosingSession(AppliedTxn applied) {
        return applied.header().origin() == 0 && applied.header().session() != 0;
    }

    private void auditSessionEnd(long session, AppliedTxn applied) {
        if (audit != null) {
            audit.sessionEnded(session, applied.events());
        }
    }

    private void sessionAttached(Session session, long id) {
        detachOther(session.id(), id, ClientConnection::sessionMoved);
        runFor(
                id,
                connection -> {
                    if (connection.session.attached(session)) {
                        sessions.put(session.id(), connection);
                    }
                });
    }

    private void answerWrite(@Nullable ClientConnection connection, Output.Published published) {
        if (connection != null) {
            connection.run(c -> c.requests.writeApplied(published.number(), published.applied()));
        }
    }

    private void fireWatches(long zxid, WatchEvent event) {
        firedWatches = 0;
        watches.fire(
                event,
                (connection, acl) ->
                        turn.mayWatch(event.path(), acl, connection.identities.identities()),
                connection -> {
                    firedWatches++;
                    connection.run(c -> c.replies.event(zxid, event.type(), event.path()));
                });
        if (firedWatches > 0) {
            turn.metrics()
                    .record(
                            switch (event.type()) {
                                case NODE_CREATED -> ClientSummary.NODE_CREATED_WATCH_COUNT;
                                case NODE_DELETED -> ClientSummary.NODE_DELETED_WATCH_COUNT;
                                case NODE_DATA_CHANGED -> ClientSummary.NODE_CHANGED_WATCH_COUNT;
                                case NODE_CHILDREN_CHANGED ->
                                        ClientSummary.NODE_CHILDREN_WATCH_COUNT;
                            },
                            firedWatches);
        }
    }

    /// Detaches a session from its connection on this thread, unless that is `connection`.
    private void detachOther(long session, long connection, Consumer<ClientConnection> notify) {
        ClientConnection current = sessions.get(session);
        if (current != null && current.id() != connection) {
            sessions.remove(session);
            current.run(notify);
        }
    }

    private static void sessionEnded(ClientConnection connection) {
        connection.close(ConnectionEnd.Kind.SESSION_ENDED, "the session has expired or was closed");
    }
}
