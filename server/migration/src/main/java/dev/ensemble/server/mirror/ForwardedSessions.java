package dev.ensemble.server.mirror;

import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.mirror.ForwardedRequests.Leader;
import dev.ensemble.server.mirror.ForwardedRequests.Outgoing;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.zookeeper.files.ZooKeeperSessions;
import dev.ensemble.server.zookeeper.quorum.ObserverRequest;

import java.security.MessageDigest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// Creates, resumes and extends the sessions of a mirror's clients at ZooKeeper's leader. Not
/// thread-safe; a part of [ForwardedRequests].
final class ForwardedSessions {
    /// A query to the leader whether a session exists.
    private sealed interface Question {}

    private record Reconnect(Input.Connect input) implements Question {}

    /// Asks for a session that never exists. The response proves that the leader has received the
    /// preceding report.
    private record Report(Input.Touched input) implements Question {}

    private final int myid;
    private final PublishedTree tree;
    private final AttachedConnections attached;
    private final RandomGenerator random;
    private final Consumer<Outgoing> outgoing;

    /// Connections whose clients wait for a session.
    private final Set<Long> connecting = new HashSet<>();

    // Requests that the leader has not answered.
    private final Map<Long, Input.Connect> newSessions = new LinkedHashMap<>();
    private final Deque<Question> questions = new ArrayDeque<>();

    /// Epoch of the last leader.
    private long epoch;

    ForwardedSessions(
            int myid,
            PublishedTree tree,
            AttachedConnections attached,
            RandomGenerator random,
            Consumer<Outgoing> outgoing) {
        this.myid = myid;
        this.tree = tree;
        this.attached = attached;
        this.random = random;
        this.outgoing = outgoing;
    }

    /// Records a client that waits for a session. Its request may have to wait for a leader.
    void connecting(long connection) {
        connecting.add(connection);
    }

    boolean isConnecting(long connection) {
        return connecting.contains(connection);
    }

    void disconnected(long connection) {
        connecting.remove(connection);
    }

    /// Returns whether the leader has not yet committed the creation of some session.
    boolean isCreating() {
        return !newSessions.isEmpty();
    }

    /// Records the epoch of the leader, and returns whether the leader has changed.
    boolean enterEpoch(long leaderEpoch) {
        boolean isNew = leaderEpoch != epoch;
        epoch = leaderEpoch;
        return isNew;
    }

    void connect(Input.Connect connect, Leader to, List<Output> out) {
        long session = connect.session();
        if (session == 0) {
            long id = newSessionId();
            newSessions.put(id, connect);
            createSession(id, connect, to);
        } else if (MessageDigest.isEqual(connect.password(), ZooKeeperSessions.password(session))) {
            // From now on the leader accepts the session's writes from this mirror. An earlier
            // connection may still deliver some that are older than what the client has written
            // elsewhere.
            long earlier = attached.detachSession(session);
            if (earlier != 0) {
                out.add(new Output.Close(earlier, "its client has connected again"));
            }
            ask(new Reconnect(connect), to);
        } else {
            connecting.remove(connect.connection());
            out.add(new Output.ConnectRejected(connect.connection()));
        }
    }

    private void createSession(long id, Input.Connect connect, Leader to) {
        outgoing.accept(
                new Outgoing(to, ObserverRequest.createSession(id, connect.timeoutMillis())));
    }

    /// Returns an unused session id. Its epoch is that of the ZooKeeper ensemble, so that later ids
    /// of this ensemble differ, see [Session#id(int, long)].
    long newSessionId() {
        while (true) {
            long id = Session.id(myid, Zxid.of(epoch, random.nextInt() & 0xffff_ffffL));
            if (!tree.hasSession(id) && !newSessions.containsKey(id)) {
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

    void report(Input.Touched touched, Leader to) {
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

    /// Records a committed new session, and returns the connection that waited for it; 0 for none.
    long created(long session) {
        Input.Connect connect = newSessions.remove(session);
        if (connect == null || !connecting.remove(connect.connection())) {
            return 0;
        }
        attached.attach(connect.connection(), session, connect.timeoutMillis());
        return connect.connection();
    }

    /// Handles the leader's response to the oldest query, and returns the outputs for the clients.
    List<Output> revalidated(boolean exists) {
        return switch (questions.poll()) {
            case null -> List.of();
            case Report(Input.Touched input) ->
                    List.of(new Output.ReportConfirmed(input.reporter(), input.reportedNanos()));
            case Reconnect(Input.Connect input) ->
                    connecting.remove(input.connection())
                            ? List.of(reconnected(input, exists))
                            : List.of();
        };
    }

    /// @param exists whether the session exists
    private Output reconnected(Input.Connect input, boolean exists) {
        if (!exists) {
            return new Output.ConnectRejected(input.connection());
        }
        attached.attach(input.connection(), input.session(), input.timeoutMillis());
        return new Output.LocalSessionAttached(
                input.connection(),
                ZooKeeperSessions.session(input.session(), input.timeoutMillis(), myid));
    }

    /// Returns the clients that wait for the leader to confirm their session.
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

    /// Asks a new leader for the sessions that its predecessor has not created.
    void createAgain(Leader to) {
        newSessions.values().removeIf(each -> !connecting.contains(each.connection()));
        newSessions.forEach((id, connect) -> createSession(id, connect, to));
    }

    /// Abandons the sessions that are being created, and returns their connections.
    List<Long> abandonCreations() {
        List<Long> connections =
                newSessions.values().stream().map(Input.Connect::connection).toList();
        newSessions.clear();
        return connections;
    }

    /// Asks again, over a new link, for the sessions of clients that reconnect.
    void askAgain(Leader to) {
        List<Input.Connect> reconnects = reconnects();
        questions.clear();
        reconnects.forEach(each -> ask(new Reconnect(each), to));
    }

    /// Returns the requests that were sent to the leader and not answered.
    List<Input.Connect> unanswered() {
        return Stream.concat(newSessions.values().stream(), reconnects().stream()).toList();
    }

    void clear() {
        connecting.clear();
        newSessions.clear();
        questions.clear();
    }
}
