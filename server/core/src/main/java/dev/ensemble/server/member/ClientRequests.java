package dev.ensemble.server.member;

import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.SizeEstimates;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.request.TxnPreparer;
import dev.ensemble.server.zab.FrameLimits;
import dev.ensemble.server.zab.Message;
import dev.ensemble.server.zab.RecentLog;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Handles the requests of this member's own clients: sends them to the leader, resubmits them
/// after a leader change, and reports their results. Also decides whether clients are served at
/// all.
///
/// On the leader, [Proposer] gets the requests directly. Owned by the peer thread, a part of
/// [Member].
final class ClientRequests {
    private static final int SEQUENCE_COUNT_BITS = 40;

    /// This many sessions fit into a frame of any member.
    private static final int MAX_TOUCHED_PER_MESSAGE = 5000;

    private record AnsweredSync(long sequence, long zxid) {}

    private final MemberState state;
    private final RequestGuard guard;
    private final RequestBacklog backlog;
    private final Proposer proposer;
    private final MemberOptions options;
    private final LocalSessions localSessions;

    /// All unanswered requests. After a change of leader they are sent to the new one.
    private final PendingRequests pending = new PendingRequests();

    private final ConnectedSessions sessionsByConnection = new ConnectedSessions();

    /// Whether a report of all sessions to the leader needs several steps and is not confirmed yet.
    private boolean isReportingAll;

    private long reportedAllNanos;

    /// Syncs that the leader has answered, waiting until this member has applied the leader's zxid.
    private final ArrayDeque<AnsweredSync> answeredSyncs = new ArrayDeque<>();

    /// Start counter when this process started. It is part of each request's sequence number, so
    /// that no two processes use the same number. Later values of the counter are unsafe here: a
    /// request could be sent before the value is on disk.
    private final long startCount;

    private long sequenceCount;

    /// Whether requests from before the leader change still have to be resubmitted. Newer ones wait
    /// behind them, which preserves the order of each session.
    private boolean isResubmitting;

    /// Last sequence number that was resubmitted or found in the log.
    private long resubmittedSequence;

    /// Sequence numbers of requests that were in the log, but not committed, when this member got
    /// in sync.
    private Set<Long> loggedSequences = Set.of();

    private boolean serving;

    /// The clients have been told that there is no quorum.
    private boolean toldNoQuorum;

    private boolean readOnly;
    private boolean hasTree = true;
    private long lastInSyncNanos;

    /// @param tickNanos precision of the expiry of local sessions
    ClientRequests(
            MemberState state,
            RequestGuard guard,
            RequestBacklog backlog,
            Proposer proposer,
            MemberOptions options,
            long tickNanos) {
        this.state = state;
        this.guard = guard;
        this.backlog = backlog;
        this.proposer = proposer;
        this.options = options;
        this.startCount = state.peer.identity().starts();
        this.localSessions =
                new LocalSessions(
                        state.myid(), state.peer.identity().incarnation(), startCount, tickNanos);
        this.lastInSyncNanos = state.nowNanos;
    }

    // Requests.

    void connect(Input.Connect input) {
        if (input.session() == 0 && input.password().length != Session.PASSWORD_BYTES) {
            state.out.accept(new Output.ConnectRejected(input.connection()));
            return;
        }
        submit(new PendingRequest.PendingConnect(input));
    }

    void resumed(long connection, long session) {
        sessionsByConnection.put(connection, session);
    }

    void write(Input.Write input) {
        if (isOfEndedLocalSession(input)) {
            state.out.accept(new Output.Close(input.connection(), "its session is closed"));
            return;
        }
        guard.decide(
                input.request(),
                () -> {
                    upgradeIfNeeded(input);
                    submit(new PendingRequest.PendingWrite(input));
                },
                () -> state.out.accept(new Output.SystemError(input.connection(), input.number())));
    }

    void sync(Input.Sync input) {
        submit(new PendingRequest.PendingSync(input));
    }

    void disconnected(long connection) {
        sessionsByConnection.remove(connection);
        pending.removeConnection(connection);
    }

    /// Records activity of these sessions, seen here or at a learner, and reports it to the leader.
    void touch(long[] touched) {
        for (long session : touched) {
            localSessions.touch(session, state.nowNanos);
        }
        // A report never waits in the backlog: its lease may be confirmed meanwhile.
        if (state.mayPropose() || state.peer.isTransferring()) {
            proposer.touch(touched);
        } else if (state.peer.isInSync()) {
            for (int from = 0; from < touched.length; from += MAX_TOUCHED_PER_MESSAGE) {
                int to = Math.min(from + MAX_TOUCHED_PER_MESSAGE, touched.length);
                state.sendToLeader(new Message.Touched(Arrays.copyOfRange(touched, from, to)));
            }
        }
    }

    private void submit(PendingRequest request) {
        long sequence = startCount << SEQUENCE_COUNT_BITS | ++sequenceCount;
        pending.put(sequence, request);
        if ((serving || readOnly) && !isResubmitting) {
            attempt(sequence, request);
        }
    }

    private void attempt(long sequence, PendingRequest request) {
        guard.decide(
                request.input(),
                () -> {
                    if (!answerLocally(sequence, request) && serving) {
                        dispatch(sequence, request);
                    }
                },
                () -> reject(sequence, request));
    }

    /// Rejects a request after an internal error. Nothing has been proposed for it.
    private void reject(long sequence, PendingRequest request) {
        pending.remove(sequence);
        switch (request) {
            case PendingRequest.PendingConnect(Input.Connect connect) ->
                    state.out.accept(new Output.ConnectRejected(connect.connection()));
            case PendingRequest.PendingWrite(Input.Write write) ->
                    state.out.accept(new Output.SystemError(write.connection(), write.number()));
            case PendingRequest.PendingSync(Input.Sync sync) ->
                    state.out.accept(new Output.SystemError(sync.connection(), sync.number()));
            case PendingRequest.PendingUpgrade(Session session) ->
                    localSessions.endUpgrade(session.id());
        }
    }

    private void dispatch(long sequence, PendingRequest request) {
        if (backlog.mustWait()) {
            backlog.add(() -> {
                if (pending.has(sequence)) {
                    attempt(sequence, request);
                }
            });
            return;
        }
        Message message = request.toLeader(sequence);
        if (state.mayPropose()) {
            proposer.request(state.myid(), state.peer.identity().incarnation(), message);
        } else {
            state.sendToLeader(withinFrameLimit(message));
        }
    }

    /// Returns the message to send to the leader. A write that is too large for a frame is replaced
    /// by a request that the leader rejects, so that the rejection keeps its place in the session's
    /// order.
    private Message withinFrameLimit(Message message) {
        if (!(message instanceof Message.Forward forward)) {
            return message;
        }
        long bytes = SizeEstimates.of(forward.request()) + SizeEstimates.of(forward.identities());
        if (!(forward.request() instanceof Request.CloseSession)) {
            // The close of a session may share its transaction with that of another request.
            backlog.forwarded(forward.sequence(), bytes);
        }
        if (bytes <= FrameLimits.ALWAYS_FITS_BYTES || bytes <= state.peer.maxRequestBytes()) {
            return message;
        }
        state.warn(
                String.format(
                        "a write of %d bytes is rejected: the leader, member %d,"
                                + " accepts %d bytes at most; raise jute.maxbuffer there",
                        bytes, state.peer.leader(), state.peer.maxRequestBytes()));
        return new Message.Forward(
                forward.sequence(),
                forward.session(),
                forward.attachZxid(),
                new Request.MalformedWrite(0),
                List.of());
    }

    // Local sessions: only this member knows them.

    /// Answers a request without the leader, if it concerns a local session only.
    ///
    /// @return whether it did
    private boolean answerLocally(long sequence, PendingRequest request) {
        boolean done =
                switch (request) {
                    case PendingRequest.PendingConnect(Input.Connect connect) ->
                            connectLocally(connect);
                    case PendingRequest.PendingWrite(Input.Write write) ->
                            closeLocally(sequence, write);
                    case PendingRequest.PendingSync _, PendingRequest.PendingUpgrade _ -> false;
                };
        if (done) {
            pending.remove(sequence);
        }
        return done;
    }

    private boolean connectLocally(Input.Connect input) {
        Session session = null;
        if (localSessions.has(input.session())) {
            session =
                    localSessions.attach(
                            input.session(),
                            input.connection(),
                            input.timeoutMillis(),
                            input.password(),
                            state.nowNanos);
            if (session == null) {
                state.out.accept(new Output.ConnectRejected(input.connection()));
                return true;
            }
        } else if (input.session() == 0 && options.localSessions()) {
            session =
                    localSessions.create(
                            input.connection(),
                            input.timeoutMillis(),
                            input.password(),
                            state.nowNanos);
        } else if (readOnly) {
            state.out.accept(
                    new Output.Close(
                            input.connection(),
                            "this member is read-only, and a global session needs a leader"));
            return true;
        }
        if (session == null) {
            return false;
        }
        sessionsByConnection.put(input.connection(), session.id());
        state.out.accept(new Output.LocalSessionAttached(input.connection(), session));
        return true;
    }

    /// Returns whether the write comes from a local session that has expired or was closed. The
    /// leader must not see it: it knows nothing of that session, and would accept the write.
    private boolean isOfEndedLocalSession(Input.Write write) {
        return Session.isLocal(write.session())
                && write.attachZxid() == Session.LOCAL_ATTACH_ZXID
                && !localSessions.has(write.session())
                && state.tree.session(write.session()) == null;
    }

    /// Closes a session that is still local. An upgrade that was requested after the close is
    /// ignored: both may have been waiting for a new leader.
    private boolean closeLocally(long sequence, Input.Write write) {
        if (!(write.request() instanceof Request.CloseSession)
                || !localSessions.has(write.session())
                || pending.isUpgradedBefore(write.session(), sequence)) {
            return false;
        }
        var _ = localSessions.remove(write.session());
        pending.removeAfterClose(write.session(), sequence);
        state.out.accept(new Output.LocalSessionClosed(write.connection(), write.number()));
        return true;
    }

    /// Makes a local session global before it creates an ephemeral, as ZooKeeper does
    /// (`localSessionsUpgradingEnabled`).
    private void upgradeIfNeeded(Input.Write write) {
        if (!options.upgradesSessions() || !TxnPreparer.isEphemeral(write.request())) {
            return;
        }
        Session session = localSessions.beginUpgrade(write.session());
        if (session != null) {
            submit(new PendingRequest.PendingUpgrade(session));
        }
    }

    // Results.

    /// Publishes a committed and applied transaction, and replies to the client that requested it.
    void publish(AppliedTxn applied) {
        TxnHeader header = applied.header();
        PendingRequest request = state.isOwn(header) ? pending.remove(header.sequence()) : null;
        long connection = 0;
        long number = 0;
        if (applied.result() instanceof TxnResult.Attached(Session session)
                && localSessions.has(session.id())) {
            connection = localSessions.remove(session.id());
        }
        switch (request) {
            case PendingRequest.PendingWrite(Input.Write write) -> {
                connection = write.connection();
                number = write.number();
            }
            case PendingRequest.PendingConnect(Input.Connect connect) -> {
                connection = connect.connection();
                if (applied.result() instanceof TxnResult.Attached(Session session)) {
                    sessionsByConnection.put(connection, session.id());
                }
            }
            case PendingRequest.PendingSync _ ->
                    throw new IllegalStateException("a sync was proposed");
            case PendingRequest.PendingUpgrade(Session session) -> {
                if (applied.result() instanceof TxnResult.Failed) {
                    localSessions.endUpgrade(session.id());
                }
            }
            case null -> {}
        }
        if (applied.result() instanceof TxnResult.SessionClosed(long session)
                && Session.isLocal(session)) {
            // Drop this session's requests that are not in the log. A new leader does not know that
            // the session was global and is closed, so it would accept them as writes of a local
            // session. The session may still be local here, if its upgrade was rejected before the
            // close.
            var _ = localSessions.remove(session);
            pending.removeLocalSession(session);
        }
        state.out.accept(new Output.Published(applied, connection, number));
    }

    /// Handles a reply from the leader that is not a transaction.
    ///
    /// @param answer [Message.ConnectRejected] or [Message.SyncReply]
    void onLeaderAnswer(Message answer) {
        switch (answer) {
            case Message.ConnectRejected(long sequence) -> {
                if (pending.get(sequence)
                        instanceof PendingRequest.PendingConnect(Input.Connect connect)) {
                    pending.remove(sequence);
                    state.out.accept(new Output.ConnectRejected(connect.connection()));
                }
            }
            case Message.SyncReply(long sequence, long zxid) -> {
                if (zxid <= state.tree.zxid()) {
                    answerSync(sequence);
                } else {
                    answeredSyncs.addLast(new AnsweredSync(sequence, zxid));
                }
            }
            default -> throw new IllegalStateException("no response from a leader: " + answer);
        }
    }

    /// Answers syncs that waited for this transaction.
    void onCommitted(long zxid) {
        while (!answeredSyncs.isEmpty() && answeredSyncs.peekFirst().zxid() <= zxid) {
            answerSync(answeredSyncs.removeFirst().sequence());
        }
    }

    private void answerSync(long sequence) {
        if (pending.get(sequence) instanceof PendingRequest.PendingSync(Input.Sync sync)) {
            pending.remove(sequence);
            state.out.accept(new Output.Synced(sync.connection(), sync.number()));
        }
    }

    /// Stops answering reads, since the tree is released until a snapshot has been loaded.
    void treeReleased() {
        hasTree = false;
        setReadOnly(false);
    }

    /// Drops all requests after a snapshot was installed. It is unknown which of them were
    /// executed, and watches may have missed events, so all clients must reconnect.
    void treeReplaced() {
        hasTree = true;
        pending.clear();
        sessionsByConnection.clear();
        answeredSyncs.clear();
        localSessions.onTreeReplaced(state.tree);
    }

    // Serving.

    /// Starts serving clients once this member is in sync or leads.
    void serve() {
        lastInSyncNanos = state.nowNanos;
        toldNoQuorum = false;
        setReadOnly(false);
        serve(true);
        sessionsByConnection.beginSweep(this::report);
        isReportingAll = sessionsByConnection.isSweeping();
        beginResubmission();
    }

    private void report(Map<Long, Long> sessions) {
        touch(sessions.values().stream().mapToLong(Long::longValue).toArray());
        reportedAllNanos = state.nowNanos;
    }

    /// Returns whether all sessions had been reported to the current leader before this time. Until
    /// then no lease may be renewed, since reports to the previous leader may have been lost.
    boolean hasReportedAllBy(long nanos) {
        if (isReportingAll
                && serving
                && !sessionsByConnection.isSweeping()
                && nanos - reportedAllNanos > 0) {
            isReportingAll = false;
        }
        return !isReportingAll;
    }

    /// Stops serving clients when this member is no longer in sync.
    void stopServing() {
        answeredSyncs.clear();
        isResubmitting = false;
        if (serving) {
            sessionsByConnection.cancelSweep();
        }
        serve(false);
    }

    /// Closes all connections that have a global session, so that their clients know at once that
    /// they may lose it. A local session would be lost with its connection, and owns no ephemerals.
    private void closeGlobalSessionConnections() {
        if (toldNoQuorum || sessionsByConnection.isSweeping() || !state.peer.isStranded()) {
            return;
        }
        toldNoQuorum = true;
        sessionsByConnection.beginSweep(sessions ->
                sessions.forEach((connection, session) -> {
                    if (!localSessions.has(session)) {
                        state.out.accept(
                                new Output.Close(
                                        connection,
                                        "this member reaches no leader and no quorum to elect"
                                                + " one"));
                    }
                }));
    }

    void closeAll(String reason) {
        sessionsByConnection.beginSweep(sessions ->
                sessions.keySet()
                        .forEach(connection ->
                                state.out.accept(new Output.Close(connection, reason))));
    }

    /// Sends all unanswered requests to the new leader, except those in this member's log. The log
    /// is part of the new leader's initial history, so those are answered when it commits. A
    /// request that is not in the log can never commit unless it is resubmitted.
    ///
    /// A large backlog takes several ticks. Requests of connections that close meanwhile are
    /// skipped.
    private void beginResubmission() {
        var logged = new HashSet<Long>();
        for (RecentLog.Entry entry : state.peer.history().uncommitted()) {
            TxnHeader header = entry.payload().header();
            if (state.isOwn(header)) {
                logged.add(header.sequence());
            }
        }
        loggedSequences = logged;
        resubmittedSequence = Long.MIN_VALUE;
        isResubmitting = true;
        resubmitSome();
    }

    private void resubmitSome() {
        for (int i = 0; i < options.resubmittedPerTick(); i++) {
            var next = pending.after(resubmittedSequence);
            if (next == null) {
                break;
            }
            resubmittedSequence = next.getKey();
            if (!loggedSequences.contains(resubmittedSequence)) {
                attempt(resubmittedSequence, next.getValue());
            }
        }
        if (pending.after(resubmittedSequence) == null) {
            isResubmitting = false;
            loggedSequences = Set.of();
        }
    }

    private void serve(boolean next) {
        if (serving != next) {
            serving = next;
            state.out.accept(new Output.Serving(next));
        }
    }

    private void setReadOnly(boolean next) {
        if (readOnly != next) {
            readOnly = next;
            state.out.accept(new Output.ReadOnly(next));
        }
    }

    // Time.

    /// Extends all deadlines by the length of a process pause, during which no client could be
    /// heard.
    void addProcessPause(long nanos) {
        localSessions.addProcessPause(nanos);
        lastInSyncNanos += nanos;
    }

    void tick() {
        sessionsByConnection.continueSweep();
        if (isResubmitting) {
            resubmitSome();
        }
        for (long connection : localSessions.expire(state.nowNanos)) {
            state.out.accept(new Output.Close(connection, "its session has expired"));
        }
        closeGlobalSessionConnections();
        if (state.peer.isInSync()) {
            lastInSyncNanos = state.nowNanos;
        } else if (options.readOnlyMode()
                && hasTree
                && !state.peer.lacksEntries()
                && state.nowNanos - lastInSyncNanos > options.readOnlyAfterNanos()) {
            setReadOnly(true);
        }
    }

    /// Returns whether more requests wait for the new leader, or more local sessions have expired,
    /// than one tick handles.
    boolean hasMoreDue() {
        return isResubmitting
                || sessionsByConnection.isSweeping()
                || localSessions.hasExpired(state.nowNanos);
    }

    /// Returns when the first local session expires, or `latestNanos` if that is earlier.
    long firstSessionDeadline(long latestNanos) {
        return localSessions.firstDeadline(latestNanos);
    }

    boolean isServing() {
        return serving;
    }

    int pendingCount() {
        return pending.size();
    }

    int localSessionCount() {
        return localSessions.count();
    }
}
