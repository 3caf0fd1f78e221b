package dev.ensemble.server.member;

import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.TxnPreparer;
import dev.ensemble.server.zab.DiskOp;
import dev.ensemble.server.zab.Effect;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.Hello;
import dev.ensemble.server.zab.Message;
import dev.ensemble.server.zab.Peer;
import dev.ensemble.server.zab.PeerConfig;
import dev.ensemble.server.zab.RecentLog;
import dev.ensemble.server.zab.RecoveredPeer;
import dev.ensemble.server.zab.liveness.IdleLimit;
import dev.ensemble.server.zab.liveness.Liveness;

import org.jspecify.annotations.Nullable;

import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// One member of an ensemble, without clock, thread, socket or file: replication, sessions,
/// preparation of writes and the tree.
///
/// The write path: [Input.Write] goes to [ClientRequests], which sends it to the leader. There
/// [Proposer] prepares and proposes it, and [Peer] replicates it. When it commits, every member
/// applies it to its tree and emits [Output.Published], and the member that the client is connected
/// to replies.
///
/// Owned by the peer thread. The simulation runs many members in one thread.
public final class Member {
    private static final String INTERNAL_ERROR = "internal error; see the log of this member";

    private final MemberState state;
    private final RequestGuard guard;
    private final RequestBacklog backlog;
    private final Proposer proposer;
    private final ClientRequests clientRequests;
    private final DigestExchange digestExchange;
    private final SessionReports sessionReports;

    private final SnapshotInstaller snapshots;
    private LongSupplier clientBytes = () -> 0;
    private final IdleLimit idleLimit;
    private long processPauseNanos;

    /// @param disk what startup recovery found
    /// @param tree state as of the commit point in `disk`
    /// @param history empty, with its limits set
    /// @param tickNanos granularity of session expiry
    public Member(
            PeerConfig config,
            RecoveredPeer disk,
            Tree tree,
            RecentLog history,
            TxnPreparer preparation,
            Payload.Codec codec,
            MemberOptions options,
            long tickNanos,
            long nowNanos) {
        if (tree.zxid() > disk.committedZxid()) {
            throw new IllegalArgumentException("the tree is ahead of the commit point");
        }
        this.state =
                new MemberState(
                        new Peer(config, disk, history, nowNanos),
                        tree,
                        options.memory(),
                        nowNanos);
        this.guard = new RequestGuard(state);
        this.backlog = new RequestBacklog(state, options.memory());
        this.proposer =
                new Proposer(
                        state,
                        guard,
                        backlog,
                        preparation,
                        codec,
                        options,
                        tickNanos,
                        this::onLeaderAnswer);
        this.clientRequests =
                new ClientRequests(state, guard, backlog, proposer, options, tickNanos);
        this.digestExchange = new DigestExchange(state);
        this.sessionReports = new SessionReports(state);
        this.snapshots = new SnapshotInstaller(state, clientRequests);
        this.idleLimit = new IdleLimit(nowNanos);
    }

    /// Sets the supplier of the heap usage of this member's connections and watches. It is read at
    /// each tick.
    public void trackClientBytes(LongSupplier bytes) {
        clientBytes = bytes;
    }

    /// Handles one input.
    ///
    /// @param nowNanos monotonic time
    /// @param wallMillis wall clock, used only for the times that clients see in a Stat, and for
    ///   TTL
    /// @param out receives the outputs, in order
    public void step(Input input, long nowNanos, long wallMillis, Consumer<Output> out) {
        state.nowNanos = nowNanos;
        state.wallMillis = wallMillis;
        state.out = out;
        if (!occursWhileIdle(input)) {
            idleLimit.active(nowNanos);
        }
        switch (input) {
            case Input.PeerEvent(Event event) -> stepPeer(event);
            case Input.SnapshotLoaded(long fetchId, Tree snapshot) ->
                    snapshots.fetched(fetchId, snapshot.ensemble(), snapshot);
            case Input.SnapshotStored(long fetchId, QuorumConfig configuration) ->
                    snapshots.fetched(fetchId, configuration, null);
            case Input.InstalledSnapshotLoaded(Tree snapshot) -> {
                Event heldBack = snapshots.loaded(snapshot);
                if (heldBack != null) {
                    stepPeer(heldBack);
                }
            }
            case Input.Connect request -> clientRequests.connect(request);
            case Input.Resumed(long connection, long session) ->
                    clientRequests.resumed(connection, session);
            case Input.Write request -> clientRequests.write(request);
            case Input.Sync request -> clientRequests.sync(request);
            case Input.Disconnected(long connection) -> clientRequests.disconnected(connection);
            case Input.Touched(int reporter, long reportedNanos, long[] touched) -> {
                clientRequests.touch(touched);
                sessionReports.add(reporter, reportedNanos);
                noteTimeouts(touched);
            }
            case Input.Wake _ -> {}
            case Input.RequestError(String kind, Throwable cause) ->
                    state.out.accept(new Output.RequestError(kind, cause));
            case Input.TransferLeadership request ->
                    change(
                            request,
                            request.adminRequestId(),
                            () -> proposer.changes().transferLeadership(request));
            case Input.ChangeMembers request ->
                    change(
                            request,
                            request.adminRequestId(),
                            () -> proposer.changes().changeMembers(request));
            case Input.RaiseFeatureLevel(long id) ->
                    change(input, id, () -> proposer.changes().raiseFeatureLevel(id));
            case Input.EditZnodes request ->
                    change(request, request.adminRequestId(), () -> proposer.edit(request));
            case Input.ChangeTenant request ->
                    change(
                            request.change(),
                            request.adminRequestId(),
                            () -> proposer.changeTenant(request));
        }
        do {
            perform();
        } while (backlog.runDue());
    }

    private static boolean occursWhileIdle(Input input) {
        return switch (input) {
            case Input.PeerEvent(Event.Received received) ->
                    received.message() instanceof Message.Ping
                            || received.message() instanceof Message.Pong
                            || received.message() instanceof Message.Touched;
            case Input.PeerEvent(Event.Tick _), Input.Touched _ -> true;
            default -> false;
        };
    }

    /// Limits the idle interval by the sessions that need a lease: global ones, unless this member
    /// is a quorum alone.
    private void noteTimeouts(long[] sessions) {
        if (peer().isQuorumAlone()) {
            return;
        }
        for (long id : sessions) {
            Session session = state.tree.session(id);
            if (session != null) {
                idleLimit.sessionReported(session.timeoutMillis(), state.nowNanos);
            }
        }
    }

    private void stepPeer(Event event) {
        if (snapshots.holdsBack(event)) {
            return;
        }
        if (event instanceof Event.Tick(Liveness signs)) {
            noteProcessPause(signs.pausedNanos());
        } else if (event instanceof Event.LinkUp(int from, Hello hello)) {
            state.treeLimit.linkUp(from, hello);
        } else if (event instanceof Event.LinkDown(int from)) {
            state.treeLimit.linkDown(from, state.nowNanos);
        }
        peer().step(event, state.nowNanos, state.effects::add);
        perform();
        proposer.changes().answerFinishedTransfer();
        if (clientRequests.hasReportedAllBy(peer().confirmedNanos())) {
            sessionReports.confirm();
        }
        if (event instanceof Event.Tick) {
            clientRequests.tick();
            proposer.tick();
            state.treeLimit.tick(state.nowNanos);
            if (state.treeLimit.updateOwnClients(clientBytes.getAsLong())) {
                reportClients();
            }
            if (!peer().isSettled() || clientRequests.pendingCount() > 0 || hasMoreDue()) {
                idleLimit.active(state.nowNanos);
            }
            idleLimit.tick(peer().confirmedNanos(), state.nowNanos);
        }
    }

    private void change(Object request, long adminRequestId, Runnable decision) {
        guard.decide(
                request, decision, () -> proposer.changes().reject(adminRequestId, INTERNAL_ERROR));
    }

    private void perform() {
        for (Effect effect = state.effects.poll(); effect != null; effect = state.effects.poll()) {
            switch (effect) {
                case Effect.Deliver(long zxid, Payload payload) -> deliver(zxid, payload);
                case Effect.ReplaceTree(long zxid) -> snapshots.replaceTree(zxid);
                case Effect.ForMember(int from, long incarnation, Message message) ->
                        received(from, incarnation, message);
                case Effect.QuorumConfirmed(long heartbeat) ->
                        proposer.onQuorumConfirmed(heartbeat);
                case Effect.InSync _ -> inSync();
                case Effect.TransferFailed(int successor) -> {
                    proposer.changes().transferFailed(successor);
                    proposer.transferFailed();
                    backlog.runDue();
                }
                case Effect.RoleChanged changed -> {
                    roleChanged();
                    state.out.accept(new Output.PeerEffect(changed));
                }
                case Effect.Disk disk when disk.op() instanceof DiskOp.InstallSnapshot -> {
                    snapshots.installationSubmitted(disk.diskOpId());
                    state.out.accept(new Output.PeerEffect(disk));
                }
                case Effect.CancelFetch cancel -> {
                    snapshots.cancelled();
                    state.out.accept(new Output.PeerEffect(cancel));
                }
                case Effect.External external -> state.out.accept(new Output.PeerEffect(external));
            }
        }
    }

    // Committed transactions.

    private void deliver(long zxid, Payload payload) {
        if (snapshots.isTreeReleased()) {
            return; // An entry of the old log, which the snapshot replaces.
        }
        AppliedTxn applied = proposer.takeProposed(zxid);
        if (applied == null) {
            applied = state.tree.apply(zxid, payload.header(), payload.txn());
        }
        payload.dropDecoded();
        state.tree = applied.tree();
        backlog.committed(applied);
        clientRequests.publish(applied);
        if (applied.result() instanceof TxnResult.Configured(QuorumConfig ensemble, var _)) {
            proposer.changes().committed(ensemble);
        }
        proposer.adminWrites().committed(applied);
        digestExchange.onCommitted(zxid);
        proposer.answerConfirmed();
        proposer.continueClosing();
        clientRequests.onCommitted(zxid);
    }

    // Messages from other members.

    private void received(int from, long incarnation, Message message) {
        if (!(message instanceof Message.Touched)
                && backlog.mustWait()
                && peer().leader() == state.myid()) {
            backlog.add(from, () -> received(from, incarnation, message));
            return;
        }
        switch (message) {
            case Message.Forward _, Message.ForwardConnect _, Message.SyncRequest _ ->
                    proposer.request(from, incarnation, message);
            case Message.Touched(long[] touched, long clientBytes) -> {
                clientRequests.touch(touched);
                state.treeLimit.clientsReported(from, clientBytes);
            }
            case Message.TreeDigest digest -> digestExchange.onDigest(from, incarnation, digest);
            case Message.ConnectRejected _, Message.SyncReply _ -> onLeaderAnswer(message);
            default -> throw new IllegalStateException("relayed: " + message);
        }
    }

    private void onLeaderAnswer(Message answer) {
        clientRequests.onLeaderAnswer(answer);
    }

    // Role changes.

    private void roleChanged() {
        if (!state.mayPropose()) {
            proposer.end();
            digestExchange.leadershipLost();
        }
        state.treeLimit.roleChanged(peer().leader() == state.myid(), state.nowNanos);
        if (!peer().isInSync()) {
            clientRequests.stopServing();
        }
        if (peer().isPaused()) {
            clientRequests.closeAll("the disk of this member is full");
        }
        String fellBehind = peer().fellBehindReason();
        if (fellBehind != null) {
            clientRequests.closeAll(fellBehind); // Other members can serve them now.
        }
    }

    private void inSync() {
        if (!peer().isInSync()) {
            return; // The peer has left the role again in the same step.
        }
        if (state.mayPropose()) {
            proposer.begin();
        }
        sessionReports.updateLeases();
        clientRequests.serve();
        reportClients();
    }

    private void reportClients() {
        long bytes = state.treeLimit.ownClientBytes();
        if (bytes > 0 && peer().isInSync()) {
            state.sendToLeader(new Message.Touched(new long[0], bytes));
        }
    }

    /// Extends all session deadlines by the length of a process pause, during which no client could
    /// be heard.
    ///
    /// @param allPausesNanos sum of all pauses since the start
    private void noteProcessPause(long allPausesNanos) {
        long pause = allPausesNanos - processPauseNanos;
        if (pause > 0) {
            processPauseNanos = allPausesNanos;
            proposer.addProcessPause(pause);
            clientRequests.addProcessPause(pause);
        }
    }

    // State for the status and the metrics.

    /// Returns this member's replication state machine, for reading only.
    public Peer peer() {
        return state.peer;
    }

    /// Returns the tree with all committed transactions applied.
    public Tree tree() {
        return state.tree;
    }

    /// Returns the longest heartbeat interval that this member accepts, see [IdleLimit#nanos].
    public long idleLimitNanos() {
        return idleLimit.nanos();
    }

    /// Returns the monotonic time at which the next tick is needed if no input comes before.
    public long tickDueNanos() {
        long due = peer().tickDueNanos();
        return peer().isIdle()
                ? clientRequests.firstSessionDeadline(proposer.firstDeadline(due))
                : due;
    }

    public TreeUsage treeUsage() {
        return state.treeLimit.usage(state.tree);
    }

    /// Returns the estimated heap size of the log in memory and of the requests in flight.
    public long replicationBytes() {
        return peer().history().bytes() + backlog.inFlightBytes();
    }

    /// Returns whether more work is due than one tick handles, so that the next tick should come
    /// soon.
    public boolean hasMoreDue() {
        return proposer.hasMoreDue() || clientRequests.hasMoreDue();
    }

    /// Returns whether even a small input may start long work: a commit may apply large proposals,
    /// and the end of an election or a leadership transfer submits all waiting requests.
    public boolean hasLongWorkPending() {
        return !peer().isInSync()
                || peer().isTransferring()
                || hasMoreDue()
                || (!state.mayPropose()
                        && peer().history().uncommittedBytes() > InputCost.SHORT_WORK_BYTES);
    }

    public boolean isServing() {
        return clientRequests.isServing();
    }

    /// Returns how many sessions this member has expired as leader since its start.
    public long expiredSessions() {
        return proposer.expiredSessions();
    }

    /// Returns whether this member leads and may propose.
    boolean isProposing() {
        return state.mayPropose();
    }

    /// Returns the monotonic time at which a session expires if its client stays silent; null if
    /// this member does not lead or does not know the session.
    @Nullable Long sessionDeadline(long session) {
        return state.mayPropose() ? proposer.sessionDeadline(session) : null;
    }

    /// Returns the number of unanswered requests of this member's clients.
    public int pendingRequestCount() {
        return clientRequests.pendingCount();
    }

    public int localSessionCount() {
        return clientRequests.localSessionCount();
    }
}
