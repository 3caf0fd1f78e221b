package dev.ensemble.server.mirror;

import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.quorum.MirroredTxn;
import dev.ensemble.server.zookeeper.quorum.ObserverRequest;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/// Routes the requests of a mirror's clients: decides which of them go to the leader of the
/// ZooKeeper ensemble, and which result answers which client (`ObserverZooKeeperServer`). Sessions
/// are those of that ensemble. Reads never come here: the I/O threads answer them from the mirrored
/// tree.
///
/// Uses no clock, thread or socket, and is not thread-safe: see [MirrorRequests].
final class ForwardedRequests {
    /// The leader of the ZooKeeper ensemble, see
    /// [dev.ensemble.server.zookeeper.quorum.ObserverLink].
    interface Leader {
        /// Returns whether the leader runs ZooKeeper 3.4.
        boolean isBefore35();

        /// Sends requests, in order. May block.
        void send(List<ObserverRequest> requests) throws IOException;
    }

    /// A request and the leader to send it to.
    record Outgoing(Leader leader, ObserverRequest request) {}

    /// The leader's response to something that a cutover waits for.
    enum Answer {
        OUTSTANDING,
        RECEIVED,
        /// The link is closed, so no response will come.
        LOST
    }

    private final Consumer<Outgoing> outgoing;
    private Consumer<List<Output>> clients = _ -> {};

    /// Null while the mirror is not in sync.
    private @Nullable Leader leader;

    /// Whether requests wait although there is a leader.
    private boolean isHeld;

    /// Requests that wait for a leader, or for the end of [#hold].
    private final Deque<Input> waiting = new ArrayDeque<>();

    private final AttachedConnections attached = new AttachedConnections();

    private final PublishedTree tree;
    private final ForwardedSessions sessions;
    private final PendingSyncs syncs;

    /// Session of the request of [#commit]; 0 without one.
    private long unknownSession;

    /// Number of the last forwarded write. Negative, since clients number their own requests from
    /// 1, and one of those may still be in flight from another server.
    private int lastCxid;

    /// Whether the new member has taken over the clients.
    private boolean hasEnded;

    /// @param tree the tree mirrored so far
    /// @param outgoing receives the requests for the leader, in order
    ForwardedRequests(int myid, Tree tree, RandomGenerator random, Consumer<Outgoing> outgoing) {
        this.tree = new PublishedTree(myid, tree);
        this.sessions = new ForwardedSessions(myid, this.tree, attached, random, outgoing);
        this.syncs = new PendingSyncs(attached, outgoing);
        this.outgoing = outgoing;
        this.lastCxid = Integer.MIN_VALUE | random.nextInt(1 << 30);
    }

    /// @param outputs receives all results, in order
    void start(Consumer<List<Output>> outputs) {
        clients = outputs;
    }

    /// Returns the number of pending writes. Any thread.
    int pendingWriteCount() {
        return attached.pendingWriteCount();
    }

    // Requests of clients.

    void submit(List<Input> batch) {
        var out = new ArrayList<Output>();
        for (Input input : batch) {
            Leader to = leader;
            switch (input) {
                case Input.Touched touched -> {
                    if (to != null) {
                        sessions.report(touched, to);
                    }
                }
                case Input.Wake _ -> {} // A mirror is never idle.
                // Handled at once, even without a leader: the client may continue at another
                // server, and what it has sent here must not be executed after that.
                case Input.Disconnected(long connection) -> {
                    sessions.disconnected(connection);
                    attached.detach(connection);
                }
                default -> {
                    if (input instanceof Input.Connect connect) {
                        sessions.connecting(connect.connection());
                    }
                    if (to == null || isHeld) {
                        waiting.add(input);
                    } else {
                        handle(input, to, out);
                    }
                }
            }
        }
        publish(out);
    }

    private void publish(List<Output> out) {
        if (!out.isEmpty()) {
            clients.accept(out);
        }
    }

    private void handle(Input input, Leader to, List<Output> out) {
        switch (input) {
            case Input.Connect connect -> {
                if (sessions.isConnecting(connect.connection())) {
                    sessions.connect(connect, to, out);
                }
            }
            case Input.Write write -> write(write, to, out);
            case Input.Sync sync -> syncs.send(sync, to);
            default -> throw new IllegalArgumentException("not from a client: " + input);
        }
    }

    private void write(Input.Write write, Leader to, List<Output> out) {
        if (attached.session(write.connection()) != write.session()) {
            out.add(
                    new Output.Close(
                            write.connection(), "the session has moved to another connection"));
            return;
        }
        Code rejection = ObserverRequest.rejection(write.request(), to.isBefore35());
        if (rejection != null) {
            out.add(tree.rejected(write, rejection));
            return;
        }
        lastCxid = lastCxid == -1 ? Integer.MIN_VALUE : lastCxid + 1;
        var pending = new AttachedConnections.PendingWrite(lastCxid, write);
        attached.add(pending);
        forward(pending, to);
    }

    private void forward(AttachedConnections.PendingWrite pending, Leader to) {
        Input.Write write = pending.input();
        outgoing.accept(
                new Outgoing(
                        to,
                        ObserverRequest.write(
                                write.session(),
                                pending.cxid(),
                                write.request(),
                                write.identities(),
                                to.isBefore35())));
    }

    // Events of the link.

    /// The mirror is in sync with a leader.
    ///
    /// @param now the tree with everything that is committed
    /// @param missed transactions since the last one reported here; null if they are unknown
    void inSync(Leader next, long leaderEpoch, Tree now, @Nullable List<MirroredTxn> missed) {
        if (hasEnded) {
            return;
        }
        var out = new ArrayList<Output>();
        if (missed == null) {
            forgetAll();
            tree.set(now);
            out.add(new Output.TreeReplaced(now));
        } else {
            missed.forEach(txn -> out.add(result(txn)));
        }
        tree.raiseTo(Zxid.of(leaderEpoch, 0), out);
        boolean isNewLeader = sessions.enterEpoch(leaderEpoch);
        leader = next;
        resendPending(isNewLeader, next, out);
        out.add(new Output.LeasesNeeded(true));
        out.add(new Output.Serving(true));
        publish(out);
        handleWaiting();
    }

    private void forgetAll() {
        waiting.clear();
        attached.clear();
        sessions.clear();
        syncs.clear();
    }

    /// Resends what an earlier leader has not answered, in order.
    ///
    /// A new leader has the whole history of its epoch, so a write that is missing from it never
    /// takes effect unless it is resent. The same leader may still execute what it received over
    /// the earlier link.
    private void resendPending(boolean isNewLeader, Leader to, List<Output> out) {
        if (isNewLeader) {
            closeUsedElsewhere(out);
            attached.pending().forEach(each -> forward(each, to));
            sessions.createAgain(to);
        } else {
            String reason = "the link to ZooKeeper's leader was closed with a request in flight";
            attached.detachWriting().forEach(each -> out.add(new Output.Close(each, reason)));
            sessions.abandonCreations().forEach(each -> out.add(new Output.Close(each, reason)));
        }
        sessions.askAgain(to);
        syncs.resend(to);
    }

    /// Closes connections whose clients may have left silently, for example after a network
    /// failure. A leader rejects the writes that still arrive on such a connection, but its
    /// successor does not know which server has the session.
    private void closeUsedElsewhere(List<Output> out) {
        attached.detachUsedElsewhere()
                .forEach(each ->
                        out.add(
                                new Output.Close(
                                        each, "its session was used at a ZooKeeper server")));
    }

    private void handleWaiting() {
        Leader to = leader;
        if (to == null || isHeld) {
            return;
        }
        var out = new ArrayList<Output>();
        for (Input next = waiting.poll(); next != null; next = waiting.poll()) {
            handle(next, to, out);
        }
        publish(out);
    }

    /// The link is closed. Requests wait for the next one.
    void lost() {
        if (leader != null && !hasEnded) {
            leader = null;
            if (!isHeld) {
                publish(List.of(new Output.Serving(false)));
            }
        }
    }

    /// The leader has committed a transaction.
    void committed(MirroredTxn txn) {
        if (!hasEnded) {
            publish(List.of(result(txn)));
        }
    }

    private Output result(MirroredTxn txn) {
        AppliedTxn applied = txn.applied();
        tree.set(applied.tree());
        switch (applied.result()) {
            case TxnResult.Attached(Session session) -> {
                return new Output.Published(applied, sessions.created(session.id()), 0);
            }
            case TxnResult.SessionClosed(long session) -> {
                if (session == unknownSession) {
                    unknownSession = 0;
                }
                Input.Write write = attached.committed(txn);
                long _ = attached.detachSession(session);
                if (write != null) {
                    return new Output.Published(applied, write.connection(), write.number());
                }
            }
            default -> {
                Input.Write write = attached.committed(txn);
                if (write != null) {
                    return new Output.Published(applied, write.connection(), write.number());
                }
            }
        }
        return new Output.Published(applied, 0, 0);
    }

    void revalidated(boolean exists) {
        if (!hasEnded) {
            publish(sessions.revalidated(exists));
        }
    }

    void synced() {
        if (!hasEnded) {
            publish(syncs.answered());
        }
    }

    // The cutover.

    /// Holds back all further requests, until [#release] or [#end]. Reads continue.
    void hold() {
        isHeld = true;
    }

    void release() {
        isHeld = false;
        if (leader == null) {
            publish(List.of(new Output.Serving(false)));
        }
        handleWaiting();
    }

    /// Returns a check whether the leader has answered every request, and has sent everything that
    /// it had proposed by then.
    Supplier<Answer> barrier() {
        return new Supplier<>() {
            // Number of the sync that follows all other requests; 0 while there are any.
            private long number;

            @Override
            public Answer get() {
                Leader to = leader;
                if (to == null) {
                    return Answer.LOST;
                }
                if (number == 0 && attached.pendingWriteCount() == 0 && !sessions.isCreating()) {
                    number = syncs.sendBarrier(to);
                }
                return number != 0 && syncs.hasPassed(number)
                        ? Answer.RECEIVED
                        : Answer.OUTSTANDING;
            }
        };
    }

    /// Makes the leader commit a transaction, by closing a session that does not exist.
    ///
    /// A leader that was replaced without knowing it still answers syncs, but commits nothing.
    ///
    /// @return a check whether it has committed
    Supplier<Answer> commit() {
        Leader asked = leader;
        if (asked == null) {
            return () -> Answer.LOST;
        }
        unknownSession = sessions.newSessionId();
        outgoing.accept(
                new Outgoing(
                        asked,
                        ObserverRequest.write(
                                unknownSession,
                                0,
                                new Request.CloseSession(),
                                List.of(),
                                asked.isBefore35())));
        return () -> {
            if (unknownSession == 0) {
                return Answer.RECEIVED;
            }
            return asked.equals(leader) ? Answer.OUTSTANDING : Answer.LOST;
        };
    }

    /// Returns the timeouts of the connected sessions, in ms. They may differ from those with which
    /// the sessions were created.
    Map<Long, Integer> timeouts() {
        return attached.timeouts();
    }

    /// Stops forwarding to the leader.
    ///
    /// @param sealed the tree with which the new member begins
    /// @return all pending requests, which the new member must handle
    List<Input> end(Tree sealed) {
        var out = new ArrayList<Output>();
        closeUsedElsewhere(out);
        var all = new ArrayList<Input>();
        attached.sessions()
                .forEach((connection, session) -> all.add(new Input.Resumed(connection, session)));
        attached.pending().forEach(each -> all.add(each.input()));
        all.addAll(sessions.unanswered());
        all.addAll(syncs.ofClients());
        all.addAll(waiting);
        all.removeIf(this::isOfEndedConnection);
        out.add(tree.moveToSealed(sealed));
        out.add(new Output.LeasesNeeded(false));
        publish(out);
        hasEnded = true;
        forgetAll();
        return all;
    }

    private boolean isOfEndedConnection(Input input) {
        return switch (input) {
            case Input.Connect connect -> !sessions.isConnecting(connect.connection());
            case Input.Write write -> attached.session(write.connection()) != write.session();
            default -> false;
        };
    }
}
