package dev.ensemble.server.mirror;

import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.model.WatchEvent;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.files.ZooKeeperSessions;
import dev.ensemble.server.zookeeper.quorum.MirroredTxn;
import dev.ensemble.server.zookeeper.quorum.ObserverRequest;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.security.MessageDigest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/// Decides what becomes of the requests of a mirror's clients: which of them the leader of the
/// ZooKeeper ensemble gets, and which result answers which client (`ObserverZooKeeperServer`).
/// Sessions are those of that ensemble. Reads never come here: the I/O threads answer them from the
/// mirrored tree.
///
/// Knows no clock, thread or socket, and is not thread-safe: see [MirrorRequests].
final class ForwardedRequests {
    /// The leader of the ZooKeeper ensemble, see
    /// [dev.ensemble.server.zookeeper.quorum.ObserverLink].
    interface Leader {
        /// {@return whether the leader runs ZooKeeper 3.4}
        boolean isBefore35();

        /// Sends requests, in order. May block.
        void send(List<ObserverRequest> requests) throws IOException;
    }

    /// A request with the leader that must get it.
    record Outgoing(Leader leader, ObserverRequest request) {}

    /// The leader's answer to something that a cut waits for.
    enum Answer {
        OUTSTANDING,
        RECEIVED,
        /// The link has ended, so no answer comes.
        LOST
    }

    /// A question to the leader whether a session exists.
    private sealed interface Question {}

    private record Reconnect(Input.Connect input) implements Question {}

    /// Asks for a session that never exists. The answer proves that the leader has got the report
    /// that was sent before.
    private record Report(Input.Touched input) implements Question {}

    /// Connection number in the syncs of [#barrier], which belong to no client.
    private static final long BARRIER = Long.MIN_VALUE;

    private final int myid;
    private final RandomGenerator random;
    private final Consumer<Outgoing> outgoing;
    private Consumer<List<Output>> clients = _ -> {};
    private Tree tree;
    private long epoch;

    /// Null while the mirror is not in sync.
    private @Nullable Leader leader;

    /// Whether requests wait although there is a leader.
    private boolean isHeld;

    /// Requests that wait for a leader, or for the end of [#hold].
    private final Deque<Input> waiting = new ArrayDeque<>();

    /// Connections whose clients wait for a session.
    private final Set<Long> connecting = new HashSet<>();

    private final AttachedConnections attached = new AttachedConnections();

    // Other requests that the leader has not answered.
    private final Map<Long, Input.Connect> newSessions = new LinkedHashMap<>();
    private final Deque<Question> questions = new ArrayDeque<>();
    private final Deque<Input.Sync> syncs = new ArrayDeque<>();

    /// Session of the request of [#commit]; 0 without one.
    private long unknownSession;

    /// Number of the last sync of [#barrier] that the leader has answered.
    private long passedBarrier;

    private long lastBarrier;

    /// Number of the last forwarded write. Negative, since clients number their own requests from 1
    /// on, and one of those may still be on its way from another server.
    private int lastCxid;

    /// Whether the new member answers the clients now.
    private boolean hasEnded;

    /// @param tree what is mirrored so far
    /// @param outgoing takes what the leader must get, in order
    ForwardedRequests(int myid, Tree tree, RandomGenerator random, Consumer<Outgoing> outgoing) {
        this.myid = myid;
        this.tree = tree;
        this.random = random;
        this.outgoing = outgoing;
        this.lastCxid = Integer.MIN_VALUE | random.nextInt(1 << 30);
    }

    /// @param outputs takes all results, in order
    void start(Consumer<List<Output>> outputs) {
        clients = outputs;
    }

    /// {@return the number of writes without an answer. Any thread}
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
                        report(touched, to);
                    }
                }
                // Noted at once, also without a leader: the client may go on at another server, and
                // what it has sent here must not follow that.
                case Input.Disconnected(long connection) -> {
                    connecting.remove(connection);
                    attached.detach(connection);
                }
                default -> {
                    if (input instanceof Input.Connect connect) {
                        connecting.add(connect.connection());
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
                if (connecting.contains(connect.connection())) {
                    connect(connect, to, out);
                }
            }
            case Input.Write write -> write(write, to, out);
            case Input.Sync sync -> sync(sync, to);
            default -> throw new IllegalArgumentException("not from a client: " + input);
        }
    }

    private void connect(Input.Connect connect, Leader to, List<Output> out) {
        long session = connect.session();
        if (session == 0) {
            long id = newSessionId();
            newSessions.put(id, connect);
            createSession(id, connect, to);
        } else if (MessageDigest.isEqual(connect.password(), ZooKeeperSessions.password(session))) {
            // From now on the leader accepts the session's writes from here. An earlier connection
            // may still bring some that are older than what the client has written elsewhere.
            long earlier = attached.detachSession(session);
            if (earlier != 0) {
                out.add(new Output.Close(earlier, "its client has connected again"));
            }
            ask(new Reconnect(connect), to);
        } else {
            connecting.remove(connect.connection());
            out.add(new Output.ConnectRefused(connect.connection()));
        }
    }

    private void createSession(long id, Input.Connect connect, Leader to) {
        outgoing.accept(
                new Outgoing(to, ObserverRequest.createSession(id, connect.timeoutMillis())));
    }

    /// {@return an id that no session has} Its epoch is that of the ZooKeeper ensemble, so that
    /// later ids of this ensemble differ, see [Session#id(int, long)].
    private long newSessionId() {
        while (true) {
            long id = Session.id(myid, Zxid.of(epoch, random.nextInt() & 0xffff_ffffL));
            if (tree.session(id) == null && !newSessions.containsKey(id)) {
                return id;
            }
        }
    }

    private void ask(Question question, Leader to) {
        questions.add(question);
        outgoing.accept(
                new Outgoing(
                        to,
                        switch (question) {
                            case Reconnect(Input.Connect input) ->
                                    ObserverRequest.revalidate(
                                            input.session(), input.timeoutMillis());
                            case Report _ -> ObserverRequest.revalidate(0, 0);
                        }));
    }

    private void write(Input.Write write, Leader to, List<Output> out) {
        if (attached.session(write.connection()) != write.session()) {
            out.add(
                    new Output.Close(
                            write.connection(), "the session has moved to another connection"));
            return;
        }
        Code refusal = ObserverRequest.refusal(write.request(), to.isBefore35());
        if (refusal != null) {
            var refused =
                    new AppliedTxn(
                            tree.zxid(),
                            new TxnHeader(write.session(), myid, 0, 0, 0),
                            new Txn.Refused(refusal),
                            tree,
                            List.of(),
                            new TxnResult.Failed(refusal));
            out.add(new Output.Published(refused, write.connection(), write.number()));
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

    private void sync(Input.Sync sync, Leader to) {
        syncs.add(sync);
        outgoing.accept(
                new Outgoing(to, ObserverRequest.sync(attached.session(sync.connection()), 0)));
    }

    private void report(Input.Touched touched, Leader to) {
        var timeouts = new LinkedHashMap<Long, Integer>();
        for (long session : touched.sessions()) {
            Integer timeoutMillis = attached.timeoutMillis(session);
            if (timeoutMillis != null) {
                timeouts.put(session, timeoutMillis);
            }
        }
        outgoing.accept(new Outgoing(to, ObserverRequest.touch(timeouts)));
        ask(new Report(touched), to);
    }

    // Events of the link.

    /// The mirror is in sync with a leader.
    ///
    /// @param leaderEpoch epoch of that leader
    /// @param now the tree with everything that is committed
    /// @param missed transactions since the last one that came here; null if they are unknown
    void inSync(Leader next, long leaderEpoch, Tree now, @Nullable List<MirroredTxn> missed) {
        if (hasEnded) {
            return;
        }
        var out = new ArrayList<Output>();
        if (missed == null) {
            forgetAll();
            tree = now;
            out.add(new Output.TreeReplaced(now));
        } else {
            missed.forEach(txn -> out.add(result(txn)));
        }
        raiseTo(Zxid.of(leaderEpoch, 0), out);
        boolean isNewLeader = leaderEpoch != epoch;
        epoch = leaderEpoch;
        leader = next;
        repeatPending(isNewLeader, next, out);
        out.add(new Output.LeasesNeeded(true));
        out.add(new Output.Serving(true));
        publish(out);
        handleWaiting();
    }

    private void forgetAll() {
        waiting.clear();
        connecting.clear();
        attached.clear();
        newSessions.clear();
        questions.clear();
        syncs.clear();
    }

    /// Clients of a new leader have seen the zxid with which its epoch begins, although no
    /// transaction has it.
    private void raiseTo(long begin, List<Output> out) {
        if (tree.zxid() >= begin) {
            return;
        }
        var raised = new Tree.Loader(tree);
        raised.accept(new StateChange.SetZxid(begin));
        out.add(moveTo(raised.finish(), List.of()));
    }

    /// Moves the clients to another version of the tree, without a transaction.
    private Output moveTo(Tree next, List<WatchEvent> events) {
        tree = next;
        return new Output.Published(
                new AppliedTxn(
                        next.zxid(),
                        new TxnHeader(0, myid, 0, 0, 0),
                        new Txn.Refused(Code.OK),
                        next,
                        events,
                        new TxnResult.Failed(Code.OK)),
                0,
                0);
    }

    private static WatchEvent configurationChanged(Tree now) {
        return new WatchEvent(
                WatchEvent.Type.NODE_DATA_CHANGED,
                Paths.CONFIG,
                Objects.requireNonNull(now.acl(Paths.CONFIG)));
    }

    /// Repeats what an earlier leader has not answered, in order.
    ///
    /// A new leader has the whole history of its epoch, so a write that is not there never happens
    /// by itself. The same leader may still execute what it got over the earlier link.
    private void repeatPending(boolean isNewLeader, Leader to, List<Output> out) {
        if (isNewLeader) {
            closeUsedElsewhere(out);
            attached.pending().forEach(each -> forward(each, to));
            newSessions.values().removeIf(each -> !connecting.contains(each.connection()));
            newSessions.forEach((id, connect) -> createSession(id, connect, to));
        } else {
            String reason = "the link to ZooKeeper's leader ended with a request on its way";
            attached.detachWriting().forEach(each -> out.add(new Output.Close(each, reason)));
            newSessions
                    .values()
                    .forEach(each -> out.add(new Output.Close(each.connection(), reason)));
            newSessions.clear();
        }
        List<Input.Connect> reconnects = reconnects();
        questions.clear();
        reconnects.forEach(each -> ask(new Reconnect(each), to));
        List<Input.Sync> open = List.copyOf(syncs);
        syncs.clear();
        open.forEach(each -> sync(each, to));
    }

    /// Closes connections whose clients may have left without a sign, for example since the network
    /// failed. A leader refuses the writes that such a connection still brings, but its successor
    /// does not know which server has the session.
    private void closeUsedElsewhere(List<Output> out) {
        attached.detachUsedElsewhere()
                .forEach(each ->
                        out.add(
                                new Output.Close(
                                        each, "its session was used at a ZooKeeper server")));
    }

    /// {@return the clients that wait for the leader's answer about their session}
    private List<Input.Connect> reconnects() {
        var open = new ArrayList<Input.Connect>();
        for (Question question : questions) {
            if (question instanceof Reconnect(Input.Connect input)
                    && connecting.contains(input.connection())) {
                open.add(input);
            }
        }
        return open;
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

    /// The link has ended. Requests wait for the next one.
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
        tree = applied.tree();
        switch (applied.result()) {
            case TxnResult.Attached(Session session) -> {
                Input.Connect connect = newSessions.remove(session.id());
                if (connect != null && connecting.remove(connect.connection())) {
                    attached.attach(connect.connection(), session.id(), connect.timeoutMillis());
                    return new Output.Published(applied, connect.connection(), 0);
                }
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
        Question question = questions.poll();
        if (hasEnded || question == null) {
            return;
        }
        switch (question) {
            case Report(Input.Touched input) ->
                    publish(
                            List.of(
                                    new Output.ReportConfirmed(
                                            input.reporter(), input.reportedNanos())));
            case Reconnect(Input.Connect input) -> {
                if (connecting.remove(input.connection())) {
                    publish(List.of(reconnected(input, exists)));
                }
            }
        }
    }

    /// @param exists whether the session does
    private Output reconnected(Input.Connect input, boolean exists) {
        if (!exists) {
            return new Output.ConnectRefused(input.connection());
        }
        attached.attach(input.connection(), input.session(), input.timeoutMillis());
        return new Output.LocalSessionAttached(
                input.connection(),
                ZooKeeperSessions.session(input.session(), input.timeoutMillis(), myid));
    }

    void synced() {
        Input.Sync sync = syncs.poll();
        if (hasEnded || sync == null) {
            return;
        }
        if (sync.connection() == BARRIER) {
            passedBarrier = sync.number();
        } else {
            publish(List.of(new Output.Synced(sync.connection(), sync.number())));
        }
    }

    // The cut.

    /// Holds back all further requests, until [#release] or [#end]. Reads go on.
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

    /// {@return a check whether the leader has answered every request, and has sent everything that
    /// it had proposed by then}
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
                if (number == 0 && attached.pendingWriteCount() == 0 && newSessions.isEmpty()) {
                    number = ++lastBarrier;
                    sync(new Input.Sync(BARRIER, number), to);
                }
                return number != 0 && passedBarrier >= number
                        ? Answer.RECEIVED
                        : Answer.OUTSTANDING;
            }
        };
    }

    /// Lets the leader commit a transaction, which closes a session that does not exist.
    ///
    /// A leader that was replaced without knowing it still answers syncs, but commits nothing.
    ///
    /// @return a check whether it has done so
    Supplier<Answer> commit() {
        Leader asked = leader;
        if (asked == null) {
            return () -> Answer.LOST;
        }
        unknownSession = newSessionId();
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

    /// {@return the time-outs of the connected sessions, in ms} They may differ from those with
    /// which the sessions began.
    Map<Long, Integer> timeouts() {
        return attached.timeouts();
    }

    /// Ends the work with the leader.
    ///
    /// @param sealed the tree with which the new member begins
    /// @return what the new member must handle: all requests without an answer
    List<Input> end(Tree sealed) {
        var out = new ArrayList<Output>();
        closeUsedElsewhere(out);
        var all = new ArrayList<Input>();
        attached.sessions()
                .forEach((connection, session) -> all.add(new Input.Resumed(connection, session)));
        attached.pending().forEach(each -> all.add(each.input()));
        all.addAll(newSessions.values());
        all.addAll(reconnects());
        syncs.stream().filter(each -> each.connection() != BARRIER).forEach(all::add);
        all.addAll(waiting);
        all.removeIf(this::isOfEndedConnection);
        out.add(moveTo(sealed, List.of(configurationChanged(sealed))));
        out.add(new Output.LeasesNeeded(false));
        publish(out);
        hasEnded = true;
        forgetAll();
        return all;
    }

    private boolean isOfEndedConnection(Input input) {
        return switch (input) {
            case Input.Connect connect -> !connecting.contains(connect.connection());
            case Input.Write write -> attached.session(write.connection()) != write.session();
            default -> false;
        };
    }
}
