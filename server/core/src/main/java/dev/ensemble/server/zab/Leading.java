package dev.ensemble.server.zab;

import dev.ensemble.server.model.Payload;
import dev.ensemble.server.zab.liveness.Liveness;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;

/// The role of an elected leader. It passes each event to one of its parts, sends the heartbeats,
/// and decides when the leadership ends.
///
/// [Establishment] runs discovery and synchronization, and [Broadcast] exists once they are
/// complete. [Learner] holds the state of one learner, [Synchronization] sends it what it lacks,
/// and [VoterStatus] answers questions about the voters.
final class Leading implements Role {
    private final PeerState state;
    private final Peer peer;
    private final boolean byTransfer;
    private final Map<Integer, Learner> learners = new TreeMap<>();
    private final FullDisks fullDisks = new FullDisks();
    private final LeaderHealth health;
    private final VoterStatus voterStatus;
    private final Synchronization synchronization;
    private final QuorumChecks quorumChecks;
    private final Establishment establishment;
    private @Nullable Broadcast broadcast;
    private long establishDeadlineNanos;
    private long nextPingNanos;
    private long quorumHeardNanos;

    /// Whether this leader has attempted a transfer because of its disk. It tries only once.
    private boolean hasTriedToResign;

    /// @param establishDeadlineNanos monotonic time by which a quorum must be in sync with this
    ///   leader
    Leading(Peer peer, boolean byTransfer, long establishDeadlineNanos) {
        this.peer = peer;
        this.state = peer.state;
        this.byTransfer = byTransfer;
        this.establishDeadlineNanos = establishDeadlineNanos;
        this.quorumHeardNanos = state.nowNanos;
        this.health = new LeaderHealth(state, learners);
        this.voterStatus =
                new VoterStatus(state, learners, health, this::isEstablished, this::epoch);
        this.synchronization = new Synchronization(state, this::epoch, this::ping);
        this.quorumChecks = new QuorumChecks(state, learners);
        this.establishment =
                new Establishment(
                        peer, learners, synchronization, byTransfer, this::beginBroadcast);
    }

    Role begin() {
        state.broadcast(notification());
        nextPingNanos = state.nowNanos + state.config.timing().heartbeatNanos();
        return unless(establishment.begin());
    }

    private Role unless(Establishment.@Nullable StepDown failure) {
        return failure == null ? this : peer.lookForLeader(failure.cause(), failure.reason());
    }

    private void beginBroadcast() {
        broadcast = new Broadcast(state, learners, synchronization, epoch());
        quorumHeardNanos = state.nowNanos;
        state.broadcast(notification());
    }

    @Override
    public Message.Notification notification() {
        return state.notification(
                isEstablished() ? Message.State.LEADING : Message.State.PREPARING,
                state.myid(),
                state.history.lastZxid(),
                isEstablished() ? epoch() : state.logEpoch());
    }

    long epoch() {
        return establishment.epoch();
    }

    /// Returns whether no quorum has free disk space, so that writes which grow the data must be
    /// rejected.
    boolean isOutOfSpace() {
        return fullDisks.isOutOfSpace();
    }

    boolean isEstablished() {
        return broadcast != null && !broadcast.isExhausted();
    }

    boolean isTransferring() {
        return transfer() != null;
    }

    private @Nullable LeadershipTransfer transfer() {
        return broadcast == null ? null : broadcast.transfer();
    }

    VoterStatus voterStatus() {
        return voterStatus;
    }

    /// Returns the zxid of the next proposal; 0 if nothing can be proposed now.
    long nextZxid() {
        return broadcast == null ? 0 : broadcast.nextZxid();
    }

    void propose(Payload payload) {
        Objects.requireNonNull(broadcast).propose(payload);
    }

    @Override
    public Role step(Event event) {
        Role next = stepAsLeader(event);
        return next == this ? tryFinishTransfer() : next;
    }

    private Role stepAsLeader(Event event) {
        return switch (event) {
            case Event.LinkUp(int from, Hello _) -> {
                state.send(from, 0, notification());
                yield this;
            }
            case Event.LinkDown(int from) -> {
                // A leader stays leader when it loses links. If it has lost its quorum, its
                // timeout ends the leadership.
                learners.remove(from);
                yield this;
            }
            case Event.Received(int from, long incarnation, long messageEpoch, Message message) ->
                    received(from, incarnation, messageEpoch, message);
            case Event.Persisted _ -> {
                if (broadcast == null) {
                    yield unless(establishment.onPersisted());
                }
                broadcast.onPersisted();
                yield this;
            }
            case Event.Tick(Liveness signs) -> tick(signs);
            case Event.LogRead(int learner, long messageEpoch, long after, var entries) -> {
                if (messageEpoch == epoch()) {
                    onLogRead(learner, after, entries);
                }
                yield this;
            }
            case Event.SnapshotFetched _,
                    Event.SnapshotFailed _,
                    Event.DiskSpace _,
                    Event.Draining _,
                    Event.EntriesFound _,
                    Event.StaleDisk _ ->
                    this;
        };
    }

    private Role received(int from, long incarnation, long messageEpoch, Message message) {
        if (message instanceof Message.Notification notification) {
            // Track the highest election round, so that all members begin the next election in the
            // same round.
            state.electionRound = Math.max(state.electionRound, notification.round());
            if (notification.state() == Message.State.LOOKING) {
                // The learner has left. Tell it at once that this leader is alive, so that it can
                // come back.
                learners.remove(from);
                state.send(from, 0, notification());
                establishment
                        .tryFinishPromising(); // The sender's disk may be the last one in doubt.
            }
            return this;
        }
        if (message instanceof Message.FollowerInfo info) {
            return unless(establishment.onFollowerInfo(from, incarnation, info, null));
        }
        Learner learner = learners.get(from);
        if (learner == null || learner.incarnation != incarnation) {
            return this; // from an earlier connection
        }
        if (learner.stage == Learner.Stage.CONNECTED
                && message instanceof Message.AckEpoch position) {
            learner.earlyPromise = new Learner.Promise(messageEpoch, position);
            return this;
        }
        return messageEpoch == epoch() ? receivedInEpoch(learner, message) : this;
    }

    private Role receivedInEpoch(Learner learner, Message message) {
        switch (message) {
            case Message.AckEpoch position -> {
                return unless(establishment.onAckEpoch(learner, position));
            }
            case Message.AckNewLeader _ when learner.stage == Learner.Stage.SYNCING ->
                    establishment.onAckNewLeader(learner);
            case Message.Ack(long zxid) when learner.isInSync() -> onAck(learner, zxid);
            case Message.Pong pong -> onPong(learner, pong);
            case Message.Forward _,
                    Message.ForwardConnect _,
                    Message.SyncRequest _,
                    Message.TreeDigest _,
                    Message.Touched _
                    when learner.isInSync() && isEstablished() ->
                    state.out.accept(
                            new Effect.ForMember(learner.id, learner.incarnation, message));
            // Messages of a stage that is over, or that a leader never gets, are ignored.
            case Message.Notification _,
                    Message.RepairEntries _,
                    Message.CopyRequest _,
                    Message.CopiedEntries _,
                    Message.FollowerInfo _,
                    Message.LeaderInfo _,
                    Message.Diff _,
                    Message.Trunc _,
                    Message.Snap _,
                    Message.Proposal _,
                    Message.Commit _,
                    Message.NewLeader _,
                    Message.AckNewLeader _,
                    Message.UpToDate _,
                    Message.Ack _,
                    Message.Ping _,
                    Message.TransferLeadership _,
                    Message.Rejected _,
                    Message.Forward _,
                    Message.ForwardConnect _,
                    Message.ConnectRejected _,
                    Message.SyncRequest _,
                    Message.SyncReply _,
                    Message.TreeDigest _,
                    Message.Touched _ -> {}
        }
        return this;
    }

    /// A learner may ack before a quorum has acked NEWLEADER.
    private void onAck(Learner learner, long zxid) {
        if (zxid > learner.ackedZxid) {
            learner.ackedZxid = zxid;
            if (broadcast != null) {
                broadcast.tryCommit();
            }
            synchronization.onAck(learner, zxid);
        }
    }

    private void onPong(Learner learner, Message.Pong pong) {
        learner.isDiskFull = pong.diskFull();
        learner.answeredHeartbeat = Math.max(learner.answeredHeartbeat, pong.heartbeat());
        synchronization.sendMore(learner);
        tryConfirmQuorum();
        if (pong.sentNanos() != 0 && learner.isInSync() && isEstablished()) {
            learner.sentNanos.add(quorumChecks.heartbeat() + 1, pong.sentNanos());
        }
    }

    private void onLogRead(int id, long after, List<RecentLog.Entry> entries) {
        Learner learner = learners.get(id);
        if (learner != null && !synchronization.onLogRead(learner, after, entries)) {
            // The learner connects again, and gets a snapshot or a later part of the log.
            learners.remove(id);
            state.out.accept(
                    new Effect.Disconnect(
                            id, "the log that was being sent has been deleted; connect again"));
        }
    }

    /// Begins a leadership transfer (safety rule 5): from here on nothing is proposed.
    ///
    /// @param to myid of the successor, a voter that is in sync
    void beginTransfer(int to) {
        Objects.requireNonNull(broadcast)
                .setTransfer(new LeadershipTransfer(state, learners, voterStatus, epoch(), to));
    }

    /// Ends this leadership in favor of the successor once the transfer is complete.
    ///
    /// @return the next role
    Role tryFinishTransfer() {
        LeadershipTransfer current = transfer();
        if (current == null) {
            return this;
        }
        return switch (current.advance()) {
            case WAITING -> this;
            case DONE -> peer.followSuccessor(current.successor, true);
            case FAILED -> {
                Objects.requireNonNull(broadcast).setTransfer(null);
                state.out.accept(new Effect.TransferFailed(current.successor));
                yield this;
            }
        };
    }

    /// See [QuorumChecks#request].
    long requestQuorumCheck() {
        return quorumChecks.request();
    }

    void sendQuorumCheck() {
        if (quorumChecks.isDue()) {
            ping();
        }
    }

    /// Sends a heartbeat to all learners.
    ///
    /// @return its number
    private long ping() {
        long heartbeat = quorumChecks.begin();
        nextPingNanos = state.nowNanos + state.config.timing().heartbeatNanos();
        for (Learner learner : learners.values()) {
            if (learner.stage != Learner.Stage.CONNECTED) {
                List<String> reasons = voterStatus.reasonsNotToStop(learner.id);
                state.send(
                        learner.id,
                        epoch(),
                        new Message.Ping(
                                heartbeat,
                                state.history.committedZxid(),
                                reasons.isEmpty(),
                                reasons,
                                learner.isPaused,
                                learner.sentNanos.confirmed()),
                        learner.isInSync());
            } else {
                state.send(learner.id, 0, notification());
            }
        }
        tryConfirmQuorum();
        return quorumChecks.heartbeat();
    }

    private void tryConfirmQuorum() {
        if (isEstablished() && quorumChecks.tryConfirm()) {
            sendQuorumCheck();
        }
    }

    /// Returns whether this member is a quorum by itself, so that nobody else can be elected.
    boolean isQuorumAlone() {
        return state.isQuorumWith(List.of(), _ -> true);
    }

    /// Returns whether this established leader and one of its learners are a quorum.
    boolean isQuorumWith(int learner, long incarnation) {
        return isEstablished()
                && state.isQuorum(
                        Map.of(state.myid(), state.identity.incarnation(), learner, incarnation));
    }

    long syncNumberOf(int id) {
        Learner learner = learners.get(id);
        return learner == null ? 0 : learner.syncNumber;
    }

    /// See [Peer#tickDueNanos].
    long tickDueNanos() {
        return nextZxid() != 0 ? pingDueNanos() : state.nowNanos;
    }

    private long pingDueNanos() {
        return nextPingNanos + state.idleExtensionNanos();
    }

    /// Extends all deadlines by the length of a process pause.
    void extendDeadlines(long nanos) {
        establishDeadlineNanos += nanos;
        quorumHeardNanos += nanos;
        LeadershipTransfer transfer = transfer();
        if (transfer != null) {
            transfer.extendDeadlines(nanos);
        }
    }

    private Role tick(Liveness signs) {
        if (broadcast == null) {
            establishment.measure(health);
        } else if (broadcast.isExhausted()
                && state.history.committedZxid() == state.history.lastZxid()) {
            return peer.lookForLeader(
                    LookingCause.NO_ZXID_LEFT, "epoch " + epoch() + " has no zxid left");
        } else {
            health.tick();
        }
        dropFailed(signs);
        String tooSlow = health.reasonToResign();
        if (tooSlow == null) {
            hasTriedToResign = false;
            state.fellBehindReason = broadcast != null ? null : state.fellBehindReason;
        } else if (!tryToResign(tooSlow)) {
            return peer.lookForLeader(LookingCause.FELL_BEHIND, tooSlow);
        }
        if (isEstablished() && fullDisks.update(state, learners.values())) {
            ping(); // A learner must notice each pause at once, since it misses proposals then.
        }
        moveToBetterLeader();
        if (hasLostQuorum()) {
            var connected = new TreeSet<>(learners.keySet());
            connected.add(state.myid());
            return peer.lookForLeader(
                    LookingCause.NO_QUORUM,
                    "no quorum follows this leader, only members " + connected);
        }
        if (broadcast == null && state.nowNanos > establishDeadlineNanos) {
            return peer.lookForLeader(
                    LookingCause.NOT_IN_SYNC, "no quorum got in sync with this leader in time");
        }
        if (state.nowNanos >= pingDueNanos()) {
            ping();
        }
        return this;
    }

    private boolean hasLostQuorum() {
        if (state.isQuorumWith(learners.values(), _ -> true)) {
            quorumHeardNanos = state.nowNanos;
        }
        // After a transfer each learner first finishes its writes of the previous epoch.
        long limitNanos =
                byTransfer && broadcast == null
                        ? state.progress.stallLimitNanos()
                        : state.silenceLimitNanos;
        return state.nowNanos - quorumHeardNanos > limitNanos;
    }

    /// Transfers leadership because this member's disk is too slow. A transfer is faster than an
    /// election.
    ///
    /// @return false if no transfer is in progress, so that this leader must step down
    private boolean tryToResign(String reason) {
        state.fellBehindReason = reason;
        if (mayTransfer() && !hasTriedToResign) {
            hasTriedToResign = true;
            Integer to = voterStatus.successors().best(state.configuration().voters());
            if (to != null) {
                state.warn("transferring leadership to member " + to + ": " + reason);
                beginTransfer(to);
            }
        }
        return isTransferring();
    }

    private boolean mayTransfer() {
        return nextZxid() != 0
                && !state.isConfigurationPending()
                && state.configuration().version() != 0;
    }

    /// Transfers leadership if more members could follow another voter (safety rule 23).
    private void moveToBetterLeader() {
        Integer better = mayTransfer() ? voterStatus.successors().better() : null;
        long waitNanos = state.reachability.lastingNanos();
        if (peer.placement.isDue(epoch(), better, waitNanos, state.runNanos()) && better != null) {
            state.warn(
                    "transferring leadership to member "
                            + better
                            + ", which reaches more members than this one");
            beginTransfer(better);
        }
    }

    /// Drops learners that are silent or far behind. Such a learner may still hear this leader, and
    /// would keep its clients although their writes get lost and their sessions expire.
    private void dropFailed(Liveness signs) {
        for (Learner learner : List.copyOf(learners.values())) {
            int id = learner.id;
            String silence = signs.failure(id);
            String failure = silence != null ? silence : health.reasonToDrop(learner);
            if (failure != null) {
                learners.remove(id);
                state.out.accept(new Effect.Disconnect(id, failure));
            }
        }
    }
}
