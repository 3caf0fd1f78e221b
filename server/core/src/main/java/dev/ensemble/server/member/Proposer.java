package dev.ensemble.server.member;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.SizeEstimates;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.session.SessionExpiry;
import dev.ensemble.server.session.StampedSessions;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.TxnPreparer;
import dev.ensemble.server.zab.FrameLimits;
import dev.ensemble.server.zab.Message;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/// The leader's work for clients: prepares writes, proposes the resulting transactions, tracks the
/// expiry of all global sessions and closes them.
///
/// Writes are prepared against the *outlook*: the tree as it will be once all outstanding proposals
/// are committed. The outlook is private to the leader. Nothing is served from it, and it is
/// dropped when the leadership ends (safety rule 1).
///
/// Owned by the peer thread, a part of [Member]; idle while this member is not the leader.
final class Proposer {
    /// How long upgraded sessions are remembered after their close; longer than a request of a
    /// connected member can be in flight.
    private static final int ENDED_SESSION_MILLIS = 60_000;

    /// Backoff after a failed leadership transfer before this leader starts another on its own. It
    /// doubles each time, up to the maximum below. A failed transfer delays writes, so attempts
    /// must be rare.
    private static final long FIRST_RETRY_NANOS = 5_000_000_000L;

    private static final long MAX_RETRY_NANOS = 60_000_000_000L;

    /// Maximum number of sessions that expire in one tick. Any number may be due at once, and
    /// closing them must not delay the leader's other work.
    static final int MAX_EXPIRED_PER_TICK = 500;

    /// No session expires while this many transactions are uncommitted, since the leader proposes
    /// closes faster than members store them. Other writes wait behind them.
    static final int MAX_UNCOMMITTED = 3000;

    /// Maximum number of session timeouts that a new leader starts in one tick.
    static final int MAX_TIMEOUTS_PER_TICK = 10_000;

    /// A reply that waits for a quorum check, since a deposed leader must not send it.
    ///
    /// @param to myid of the member that gets the reply
    /// @param zxid transaction that must be committed first
    /// @param heartbeat number of the heartbeat that must be confirmed first
    /// @param answer the rejection of a connect, or the reply to a sync
    /// @param rejected the rejected connect, if its session was unknown
    private record UnconfirmedAnswer(
            int to,
            long zxid,
            long heartbeat,
            Message answer,
            @Nullable RejectedConnect rejected) {}

    /// @param syncNumber the sender's sync number at the time of the request, see [SessionCloser]
    private record RejectedConnect(
            Origin origin, Message.ForwardConnect request, long syncNumber) {}

    private final MemberState state;
    private final RequestGuard guard;
    private final RequestBacklog backlog;
    private final AdminChanges changes;
    private final AdminWrites adminWrites;
    private final TxnPreparer preparation;
    private final Payload.Codec codec;
    private final ContainerReaper reaper;

    /// Receives replies for clients of this member.
    private final Consumer<Message> ownAnswers;

    private final ArrayDeque<AppliedTxn> proposed = new ArrayDeque<>();
    private final ArrayDeque<UnconfirmedAnswer> unconfirmed = new ArrayDeque<>();
    private final SessionExpiry sessions;
    private final SessionCloser sessionCloser;
    private final StampedSessions stamps = new StampedSessions();

    /// Upgraded local sessions that this leader has closed in the last minute. Their late writes
    /// must be rejected: without this record they would look like writes of a session that is still
    /// local.
    private final SessionExpiry endedUpgradedSessions;

    /// Sessions that existed when this leadership began and may have no timeout yet; null once all
    /// have one.
    private @Nullable Iterator<Session> sessionsWithoutTimeout;

    /// When this member became leader, moved forward by each process pause since.
    private long leadingSinceNanos;

    private @Nullable Tree outlook;

    /// Set while a `reconfig` runs that was queued during a failed leadership transfer. It must not
    /// start another transfer.
    private boolean transferTried;

    /// Earliest time at which this leader starts a transfer on its own, and the backoff after the
    /// next failure.
    private long transferAtNanos;

    private long transferRetryNanos;

    private long confirmedHeartbeat;
    private long expiredSessions;

    /// @param tickNanos granularity of session expiry
    /// @param ownAnswers receives replies for clients of this member
    Proposer(
            MemberState state,
            RequestGuard guard,
            RequestBacklog backlog,
            TxnPreparer preparation,
            Payload.Codec codec,
            MemberOptions options,
            long tickNanos,
            Consumer<Message> ownAnswers) {
        this.state = state;
        this.guard = guard;
        this.backlog = backlog;
        this.changes = new AdminChanges(state, txn -> propose(Origin.SELF, 0, txn));
        this.adminWrites =
                new AdminWrites(
                        state,
                        preparation,
                        (txn, stamp) -> propose(Origin.SELF, 0, txn, stamp, List.of()));
        this.preparation = preparation;
        this.codec = codec;
        this.reaper = new ContainerReaper(options.containerReaper());
        this.sessions = new SessionExpiry(tickNanos);
        this.sessionCloser =
                new SessionCloser(
                        options.ephemeralsPerTxn(),
                        this::propose,
                        this::rejectConnect,
                        state.peer::syncNumberOf);
        this.endedUpgradedSessions = new SessionExpiry(tickNanos);
        this.ownAnswers = ownAnswers;
    }

    /// Returns the part that handles leadership transfers and membership changes.
    AdminChanges changes() {
        return changes;
    }

    /// Returns the part that handles writes from the admin port.
    AdminWrites adminWrites() {
        return adminWrites;
    }

    void changeTenant(Input.ChangeTenant request) {
        if (outlook == null) {
            adminWrites.notNow(request.adminRequestId(), "this member is not the leader");
        } else {
            adminWrites.change(request, outlook);
        }
    }

    void edit(Input.EditZnodes request) {
        if (outlook == null) {
            adminWrites.notNow(request.adminRequestId(), "this member is not the leader");
        } else {
            adminWrites.edit(request, outlook);
        }
    }

    // Start and end of the leadership.

    /// Starts the leader's work.
    void begin() {
        outlook = state.tree;
        proposed.clear();
        stamps.clear();
        unconfirmed.clear();
        confirmedHeartbeat = 0;
        transferAtNanos = state.nowNanos;
        transferRetryNanos = FIRST_RETRY_NANOS;
        sessions.clear();
        endedUpgradedSessions.clear();
        sessionCloser.clear();
        sessionsWithoutTimeout = state.tree.sessions();
        leadingSinceNanos = state.nowNanos;
        reaper.start(state.nowNanos);
        proposeConfiguration();
    }

    /// Delays the next transfer that this leader starts on its own, since writes wait during each
    /// one.
    void transferFailed() {
        transferAtNanos = state.nowNanos + transferRetryNanos;
        transferRetryNanos = Math.min(2 * transferRetryNanos, MAX_RETRY_NANOS);
    }

    /// Stops the leader's work and drops the outlook.
    void end() {
        outlook = null;
        proposed.clear();
        stamps.clear();
        unconfirmed.clear();
        backlog.clear();
        sessions.clear();
        sessionsWithoutTimeout = null;
        sessionCloser.clear();
        endedUpgradedSessions.clear();
        changes.leadershipLost();
        adminWrites.leadershipLost();
        state.treeLimit.leadershipLost();
    }

    // Requests of clients of all members.

    /// Handles a request that a member submits for one of its clients.
    ///
    /// @param message [Message.Forward], [Message.ForwardConnect] or [Message.SyncRequest]
    void request(int from, long incarnation, Message message) {
        guard.decide(
                message instanceof Message.Forward forward ? forward.request() : message,
                () -> decide(from, incarnation, message),
                () -> reject(from, incarnation, message));
    }

    private void decide(int from, long incarnation, Message message) {
        switch (message) {
            case Message.Forward forward ->
                    write(new Origin(from, incarnation, forward.sequence()), forward);
            case Message.ForwardConnect connect -> {
                var origin = new Origin(from, incarnation, connect.sequence());
                if (connect.isUpgrade()) {
                    upgrade(origin, connect);
                } else {
                    connect(origin, connect);
                }
            }
            case Message.SyncRequest(long sequence) -> sync(from, incarnation, sequence);
            default -> throw new IllegalStateException("no request for a leader: " + message);
        }
    }

    /// Rejects a request that hit an internal error. The rejection of a write is proposed like any
    /// transaction, which keeps its place in the session's order.
    private void reject(int from, long incarnation, Message message) {
        var rejected = new Txn.Rejected(Code.SYSTEM_ERROR);
        switch (message) {
            case Message.Forward forward ->
                    propose(
                            new Origin(from, incarnation, forward.sequence()),
                            forward.session(),
                            rejected);
            case Message.ForwardConnect connect -> {
                if (connect.isUpgrade()) {
                    var origin = new Origin(from, incarnation, connect.sequence());
                    propose(origin, connect.session(), rejected);
                } else if (outlook != null) {
                    answerAfterQuorumCheck(from, new Message.ConnectRejected(connect.sequence()));
                }
            }
            default -> {} // a sync has no content that could fail, and cannot be rejected
        }
    }

    private void write(Origin origin, Message.Forward forward) {
        Tree currentOutlook = outlook;
        if (currentOutlook == null) {
            return; // the sender keeps the request and resubmits it to the next leader
        }
        long session = forward.session();
        if (endedUpgradedSessions.has(session)) {
            propose(origin, session, new Txn.Rejected(Code.SESSION_EXPIRED));
            return;
        }
        if (Id.exceedLimits(forward.identities())) {
            // Members of the previous release do not check this themselves.
            state.warn("a write is rejected: its connection has too many identities");
            propose(origin, session, new Txn.Rejected(Code.MARSHALLING_ERROR));
            return;
        }
        if (Request.MalformedWrite.INTERNAL_ERROR.equals(forward.request())) {
            propose(origin, session, new Txn.Rejected(Code.SYSTEM_ERROR));
            return;
        }
        if (forward.request() instanceof Request.CloseSession) {
            close(origin, session, forward.attachZxid(), currentOutlook);
            return;
        }
        Txn txn = prepare(forward, currentOutlook);
        if (changes.endsLeadership(txn)) {
            // The change would make this member ineligible to lead. It transfers leadership first,
            // and its successor makes the change.
            Txn change = txn;
            if (!transferTried && guard.record(() -> changes.beginTransfer(change))) {
                backlog.add(
                        origin.myid(),
                        () -> {
                            transferTried = true;
                            request(origin.myid(), origin.incarnation(), forward);
                            transferTried = false;
                        });
                return;
            }
            txn = new Txn.Rejected(Code.NEW_CONFIG_NO_QUORUM);
        }
        if (state.peer.isOutOfSpace()) {
            txn = FullDiskPolicy.rejectIfGrowing(txn, currentOutlook);
        }
        txn = state.treeLimit.rejectIfGrowing(txn, session, currentOutlook);
        List<Id> identities = forward.identities();
        propose(origin, session, txn, stamps.stamp(session, identities), identities);
    }

    /// Closes a session. A close that was sent to the previous leader is resubmitted here, and is
    /// valid even if the session is no longer attached to any connection.
    private void close(Origin origin, long session, long attach, Tree currentOutlook) {
        Session known = currentOutlook.session(session);
        if (known != null && known.isClosing()) {
            sessionCloser.resume(session);
        }
        Code rejection =
                sessionCloser.isClosing(session)
                        ? null
                        : TxnPreparer.closeRejection(session, attach, currentOutlook);
        if (rejection == null) {
            sessionCloser.close(origin, session, currentOutlook);
        } else {
            propose(origin, session, new Txn.Rejected(rejection));
        }
    }

    private Txn prepare(Message.Forward forward, Tree currentOutlook) {
        // The expanded ACLs of a small request can be larger than the heap.
        long aclBytes = SizeEstimates.ofAuthEntries(forward.request(), forward.identities());
        if (aclBytes > FrameLimits.ALWAYS_FITS_BYTES && aclBytes > 2L * state.peer.maxTxnBytes()) {
            return rejectAsTooLarge(aclBytes);
        }
        return forward.request() instanceof Request.Reconfig reconfig
                ? preparation.prepareReconfig(
                        reconfig,
                        forward.session(),
                        forward.attachZxid(),
                        forward.identities(),
                        currentOutlook,
                        changes)
                : preparation.prepare(
                        forward.request(),
                        forward.session(),
                        forward.attachZxid(),
                        forward.identities(),
                        state.wallMillis,
                        currentOutlook);
    }

    private void connect(Origin origin, Message.ForwardConnect connect) {
        Tree currentOutlook = outlook;
        if (currentOutlook == null) {
            return;
        }
        if (connect.session() == 0 && connect.password().length == Session.PASSWORD_BYTES) {
            skipSessionIdsInUse(origin);
            propose(origin, 0, new Txn.CreateSession(connect.timeoutMillis(), connect.password()));
            return;
        }
        Session known = currentOutlook.session(connect.session());
        if (known == null || !known.hasPassword(connect.password())) {
            // Only a quorum check makes this certain: another leader may have created the session,
            // or its close may never commit.
            answerAfterQuorumCheck(
                    origin.myid(),
                    new Message.ConnectRejected(origin.sequence()),
                    known == null
                            ? new RejectedConnect(
                                    origin, connect, state.peer.syncNumberOf(origin.myid()))
                            : null);
        } else if (known.isClosing()) {
            sessionCloser.resume(known.id());
            sessionCloser.connect(origin, connect.session());
        } else {
            propose(origin, connect.session(), new Txn.AttachSession(connect.timeoutMillis()));
        }
    }

    /// A session id holds only 23 bits of the epoch. After a recovery that took its epoch from the
    /// clock, the next zxid can therefore yield the id of a surviving session. An empty transaction
    /// uses up that zxid.
    private void skipSessionIdsInUse(Origin origin) {
        while (outlook != null
                && outlook.session(Session.id(origin.myid(), state.peer.nextZxid())) != null) {
            if (propose(Origin.SELF, 0, new Txn.Rejected(Code.NODE_EXISTS)) == 0) {
                return;
            }
        }
    }

    private void rejectConnect(Origin origin) {
        answerAfterQuorumCheck(origin.myid(), new Message.ConnectRejected(origin.sequence()));
    }

    private void upgrade(Origin origin, Message.ForwardConnect connect) {
        Tree currentOutlook = outlook;
        if (currentOutlook != null && currentOutlook.session(connect.session()) == null) {
            propose(
                    origin,
                    connect.session(),
                    new Txn.CreateSession(connect.timeoutMillis(), connect.password()));
        }
    }

    /// Restarts the timeouts of sessions whose clients were heard from.
    void touch(long[] touched) {
        for (long id : touched) {
            Session untracked =
                    sessionsWithoutTimeout == null || sessions.has(id) ? null : session(id);
            if (untracked == null) {
                sessions.touch(id, state.nowNanos);
            } else {
                startTimeout(untracked);
            }
        }
    }

    // Proposals.

    /// Proposes a transaction and applies it to the outlook.
    ///
    /// @return its zxid; 0 if nothing can be proposed now
    private long propose(Origin origin, long session, Txn txn) {
        return propose(origin, session, txn, "", List.of());
    }

    /// @param stamp for the header; empty for none
    /// @param identities the identities that the stamp was built from
    private long propose(Origin origin, long session, Txn txn, String stamp, List<Id> identities) {
        long zxid = state.peer.nextZxid();
        Tree currentOutlook = outlook;
        if (zxid == 0 || currentOutlook == null) {
            return 0;
        }
        TxnHeader header =
                new TxnHeader(
                        session,
                        origin.myid(),
                        origin.incarnation(),
                        origin.sequence(),
                        state.wallMillis,
                        stamp);
        Payload payload = fittingPayload(header, txn);
        AppliedTxn applied = currentOutlook.apply(zxid, header, payload.txn());
        return guard.record(() -> {
            outlook = applied.tree();
            proposed.addLast(applied);
            stamps.proposed(payload, identities);
            backlog.proposed(currentOutlook, applied, payload);
            updateTimeouts(applied.result());
            state.peer.propose(payload, state.effects::add);
            return zxid;
        });
    }

    /// Returns the encoded transaction, or its rejection if it exceeds the frame limit of any
    /// member. Once logged, such a transaction could never reach that member.
    private Payload fittingPayload(TxnHeader header, Txn txn) {
        long atMost = SizeEstimates.of(txn);
        if (atMost <= FrameLimits.ALWAYS_FITS_BYTES) {
            return codec.encode(header, txn);
        }
        int limit = state.peer.maxTxnBytes();
        long bytes = atMost;
        if (atMost
                <= 2L * limit) { // otherwise do not even encode it: it may be as large as the heap
            Payload payload = codec.encode(header, txn);
            bytes = payload.bytes().length;
            if (bytes <= limit) {
                return payload;
            }
        }
        return codec.encode(header, rejectAsTooLarge(bytes));
    }

    private Txn rejectAsTooLarge(long bytes) {
        state.warn(
                String.format(
                        "a write is rejected: its transaction has %d bytes, and only"
                                + " %d fit into a frame of every member; raise jute.maxbuffer"
                                + " on all members for more",
                        bytes, state.peer.maxTxnBytes()));
        return new Txn.Rejected(Code.MARSHALLING_ERROR);
    }

    private void updateTimeouts(TxnResult result) {
        switch (result) {
            case TxnResult.Attached(Session session) -> startTimeout(session);
            case TxnResult.SessionClosed(long session) -> {
                sessions.remove(session);
                if (Session.isLocal(session)) {
                    endedUpgradedSessions.startTimeout(
                            session, ENDED_SESSION_MILLIS, state.nowNanos);
                }
            }
            default -> {}
        }
    }

    private @Nullable Session session(long id) {
        return outlook == null ? null : outlook.session(id);
    }

    private void startTimeout(Session session) {
        startTimeout(session, state.nowNanos);
    }

    private void startTimeout(Session session, long fromNanos) {
        if (session.isClosing()) {
            sessions.remove(session.id());
        } else {
            sessions.startTimeout(session.id(), session.timeoutMillis(), fromNanos);
        }
    }

    /// Starts timeouts for the sessions that this leader found in the tree, counted from the start
    /// of its leadership. With millions of sessions this takes several ticks, but no session
    /// expires early because of that.
    private void startTimeouts() {
        Iterator<Session> found = sessionsWithoutTimeout;
        for (int i = 0; found != null && i < MAX_TIMEOUTS_PER_TICK; i++) {
            if (!found.hasNext()) {
                sessionsWithoutTimeout = null;
                return;
            }
            long id = found.next().id();
            Session currentOutlook = session(id);
            if (currentOutlook != null && currentOutlook.isClosing()) {
                sessionCloser.resume(id);
            } else if (currentOutlook != null && !sessions.has(id)) {
                startTimeout(currentOutlook, leadingSinceNanos);
            }
        }
    }

    /// Returns whether more sessions have expired, or need a timeout, than one tick handles.
    boolean hasMoreDue() {
        return outlook != null
                && (sessionsWithoutTimeout != null || sessions.hasExpired(state.nowNanos));
    }

    /// Returns when a session expires or containers must be checked, or `latestNanos` if that is
    /// earlier.
    long firstDeadline(long latestNanos) {
        return outlook == null
                ? latestNanos
                : sessions.firstDeadline(Math.min(latestNanos, reaper.dueNanos()));
    }

    /// Returns the result of a committed transaction that this leader proposed; null for any other.
    @Nullable AppliedTxn takeProposed(long zxid) {
        AppliedTxn next = proposed.peekFirst();
        return next != null && next.zxid() == zxid ? proposed.removeFirst() : null;
    }

    private void proposeConfiguration() {
        QuorumConfig wanted = state.peer.configurationToPropose();
        if (wanted != null) {
            propose(Origin.SELF, 0, new Txn.Configure(wanted));
        }
    }

    /// Takes the next step of sessions that close in several transactions.
    void continueClosing() {
        guard.decide(
                "CloseSession",
                () -> sessionCloser.continueClosing(state.tree.zxid(), outlook),
                () -> sessionCloser.postpone(state.peer.history().lastZxid()));
    }

    // Answers that are not transactions.

    /// Answers a sync with the log end. The commit point would not do: a follower may be ahead of
    /// it, and may have answered its clients already (safety rule 19).
    ///
    /// Example: member 2 asks leader 1 of three voters. Member 2 had promised no later epoch when
    /// it asked, and member 1 still has not. So no other leader existed when the sync began, and no
    /// quorum check is needed.
    private void sync(int from, long incarnation, long sequence) {
        if (outlook == null) {
            return;
        }
        var reply = new Message.SyncReply(sequence, state.peer.history().lastZxid());
        if (from != state.myid() && state.peer.isQuorumWith(from, incarnation)) {
            state.send(from, reply);
        } else {
            answerAfterQuorumCheck(from, reply);
        }
    }

    /// Replies after a quorum check, which proves that no other leader has been elected, and after
    /// everything that the reply is based on is committed (safety rule 6).
    private void answerAfterQuorumCheck(int to, Message answer) {
        answerAfterQuorumCheck(to, answer, null);
    }

    private void answerAfterQuorumCheck(
            int to, Message answer, @Nullable RejectedConnect rejected) {
        long heartbeat = state.peer.requestQuorumCheck(state.effects::add);
        unconfirmed.addLast(
                new UnconfirmedAnswer(
                        to, state.peer.history().lastZxid(), heartbeat, answer, rejected));
        answerConfirmed();
    }

    /// Records a successful quorum check.
    void onQuorumConfirmed(long heartbeat) {
        confirmedHeartbeat = Math.max(confirmedHeartbeat, heartbeat);
        answerConfirmed();
    }

    /// Sends all replies whose quorum check has succeeded and whose transactions are committed.
    void answerConfirmed() {
        while (!unconfirmed.isEmpty()) {
            UnconfirmedAnswer next = unconfirmed.peekFirst();
            if (next.heartbeat() > confirmedHeartbeat || next.zxid() > state.tree.zxid()) {
                return;
            }
            unconfirmed.removeFirst();
            RejectedConnect rejected = next.rejected();
            if (rejected != null && !isStillPending(rejected)) {
                continue;
            }
            if (rejected != null && session(rejected.request().session()) != null) {
                // The client had a local session at another member, which has become global
                // meanwhile: that member requested the upgrade before the client left.
                Origin origin = rejected.origin();
                request(origin.myid(), origin.incarnation(), rejected.request());
            } else if (next.to() == state.myid()) {
                ownAnswers.accept(next.answer());
            } else {
                state.send(next.to(), next.answer());
            }
        }
    }

    /// Returns false if the sender has resynchronized since. It has then resubmitted the connect,
    /// which must not be executed twice.
    private boolean isStillPending(RejectedConnect rejected) {
        return state.peer.syncNumberOf(rejected.origin().myid()) == rejected.syncNumber();
    }

    // Time.

    /// Extends all deadlines by the length of a process pause, during which no client could be
    /// heard.
    void addProcessPause(long nanos) {
        sessions.addProcessPause(nanos);
        leadingSinceNanos += nanos;
    }

    void tick() {
        if (outlook == null || !state.mayPropose()) {
            return;
        }
        guard.decide("Configure", this::proposeConfiguration, () -> {});
        if (state.nowNanos >= transferAtNanos && state.peer.shouldTransfer()) {
            state.peer.beginTransfer(0, state.peer.configuration().voters(), state.effects::add);
        }
        var _ = endedUpgradedSessions.expire(state.nowNanos, MAX_EXPIRED_PER_TICK);
        startTimeouts();
        for (long session : sessions.expire(state.nowNanos, maxExpired())) {
            Session known = outlook == null ? null : outlook.session(session);
            if (known != null) {
                // If a session cannot be closed, the close is retried after another timeout.
                guard.decide("CloseSession", () -> expire(session), () -> startTimeout(known));
            }
        }
        continueClosing();
        reaper.tick(
                state.nowNanos,
                state.wallMillis,
                () -> Objects.requireNonNull(outlook),
                path ->
                        guard.decide(
                                "Delete",
                                () -> propose(Origin.SELF, 0, new Txn.Delete(path)),
                                () -> {}));
    }

    /// Returns how many sessions may expire at this tick; the others remain due.
    private int maxExpired() {
        return state.mayPropose()
                ? Math.clamp(MAX_UNCOMMITTED - proposed.size(), 0, MAX_EXPIRED_PER_TICK)
                : 0;
    }

    private void expire(long session) {
        sessionCloser.close(Origin.SELF, session, Objects.requireNonNull(outlook));
        expiredSessions++;
    }

    /// Returns how many sessions this member has expired as leader since its start.
    long expiredSessions() {
        return expiredSessions;
    }

    /// Returns the monotonic time at which a session expires if its client stays silent; null if
    /// the session is unknown.
    @Nullable Long sessionDeadline(long session) {
        return sessions.deadline(session);
    }
}
