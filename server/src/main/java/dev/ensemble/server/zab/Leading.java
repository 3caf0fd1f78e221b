package dev.ensemble.server.zab;

import dev.ensemble.server.model.ConfirmedMark;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.zab.commit.Acks;
import dev.ensemble.server.zab.commit.EarlyCommit;
import dev.ensemble.server.zab.liveness.Liveness;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// The role of an elected leader: discovery, synchronisation and broadcast from the leader's side.
///
/// The phases are those of [Phase], in order. [VoterStatus] answers questions about the voters,
/// [Learner] is all that is kept for one learner, [Synchronisation] sends it what it lacks, [Acks]
/// gives the commit point. A leadership that fails in any phase ends in [Looking].
final class Leading implements Role {
    private enum Phase {
        /// Waiting for FOLLOWERINFO of a quorum, and until everything that the previous role wrote
        /// is on disk (safety rule 3).
        DISCOVERY,
        /// Waiting until a quorum has promised the new epoch. This member's own promise counts once
        /// it is on disk.
        PROMISING,
        /// Learners synchronise, and the new epoch becomes the current one on this disk. Clients
        /// are not served yet.
        SYNCING,
        ESTABLISHED,
        /// Waiting until the successor has every proposal. Nothing new is proposed.
        HANDING_OVER,
        /// The epoch has no zxid left. Once everything is committed a new election gives a new
        /// epoch.
        EPOCH_EXHAUSTED
    }

    private final PeerState state;
    private final Peer peer;
    private long establishDeadlineNanos;
    private final Map<Integer, Learner> learners = new TreeMap<>();
    private final FullDisks fullDisks = new FullDisks();
    private VoterStatus voterStatus;
    private final LeaderHealth health;
    private final boolean byHandOver;
    private Synchronisation synchronisation;
    private Phase phase = Phase.DISCOVERY;
    private long epoch;

    /// Disk operation that stores the ensemble id and the state MEMBER. No learner gets LEADERINFO
    /// before it is durable: a founder that forgot the id would found another ensemble.
    private long identityDiskOpId;

    /// Disk operation that this phase waits for on this member. Learners write at the same time;
    /// this member counts towards the quorum once its own write is durable.
    private long phaseDiskOpId;

    /// This member's own ack, counted once the new epoch is the current one on its disk.
    private Acks.Ack ownAck = new Acks.Fixed(0, 0);

    private long initialHistoryEnd;
    private long heartbeat;
    private long confirmedHeartbeat;

    /// When this leader sent the heartbeats that a quorum has answered.
    private final ConfirmedMark heartbeatSentNanos;

    private boolean quorumCheckWanted;
    private long nextPingNanos;
    private long quorumHeardNanos;

    /// The hand-over that is under way; null in all phases but [Phase#HANDING_OVER].
    private @Nullable LeadershipTransfer transfer;

    /// Whether this leader has tried a hand-over because of its disk. It tries only once.
    private boolean hasTriedToResign;

    private long syncCount;

    /// @param establishDeadlineNanos monotonic time by which a quorum must be in sync with this
    ///   leader
    Leading(Peer peer, boolean byHandOver, long establishDeadlineNanos) {
        this.peer = peer;
        this.state = peer.state;
        this.byHandOver = byHandOver;
        this.health = new LeaderHealth(state, learners);
        this.establishDeadlineNanos = establishDeadlineNanos;
        this.quorumHeardNanos = state.nowNanos;
        this.heartbeatSentNanos = new ConfirmedMark(state.confirmedNanos, ConfirmedMark.MANY);
        this.voterStatus = new VoterStatus(state, learners, health, this::isEstablished, epoch);
        this.synchronisation = new Synchronisation(state, epoch, this::ping);
    }

    Role begin() {
        phaseDiskOpId = state.lastDiskOpId();
        state.broadcast(notification());
        nextPingNanos = state.nowNanos + state.config.heartbeatNanos();
        for (var follower : new TreeMap<>(state.earlyFollowers).entrySet()) {
            Hello hello = state.links.get(follower.getKey());
            if (hello != null) {
                PeerState.EarlyFollower early = follower.getValue();
                Role next =
                        onFollowerInfo(
                                follower.getKey(),
                                hello.incarnation(),
                                early.info(),
                                early.promise());
                if (next != this) {
                    return next;
                }
            }
        }
        return tryFinishDiscovery();
    }

    @Override
    public Message.Notification notification() {
        return state.notification(
                isEstablished() ? Message.State.LEADING : Message.State.PREPARING,
                state.myid(),
                state.history.lastZxid(),
                isEstablished() ? epoch : state.logEpoch());
    }

    long epoch() {
        return epoch;
    }

    /// {@return whether no quorum has free disk space, so that writes which make data grow must be
    /// refused}
    boolean isOutOfSpace() {
        return fullDisks.isOutOfSpace();
    }

    boolean isEstablished() {
        return phase == Phase.ESTABLISHED || phase == Phase.HANDING_OVER;
    }

    boolean isHandingOver() {
        return phase == Phase.HANDING_OVER;
    }

    VoterStatus voterStatus() {
        return voterStatus;
    }

    /// {@return whether proposals may commit in this phase}
    private boolean mayCommit() {
        return isEstablished() || phase == Phase.EPOCH_EXHAUSTED;
    }

    @Override
    public Role step(Event event) {
        Role next = stepAsLeader(event);
        return next == this ? tryFinishHandOver() : next;
    }

    private Role stepAsLeader(Event event) {
        return switch (event) {
            case Event.LinkUp(int from, Hello _) -> {
                state.send(from, 0, notification());
                yield this;
            }
            case Event.LinkDown(int from) -> {
                // A leader stays leader when it loses links. If it has lost its quorum, its
                // time-out ends the leadership.
                learners.remove(from);
                yield this;
            }
            case Event.Received(int from, long incarnation, long messageEpoch, Message message) ->
                    received(from, incarnation, messageEpoch, message);
            case Event.Persisted _ -> onPersisted();
            case Event.Tick(Liveness signs) -> tick(signs);
            case Event.LogRead(int learner, long messageEpoch, long after, var entries) -> {
                if (messageEpoch == epoch) {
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
            // Keep up with the highest election round, so that all members begin the next election
            // in one round.
            state.electionRound = Math.max(state.electionRound, notification.round());
            if (notification.state() == Message.State.LOOKING) {
                // The learner has left. Tell it at once that this leader is alive, so that it can
                // come back.
                learners.remove(from);
                state.send(from, 0, notification());
                return tryFinishPromising(); // The sender's disk may be the last one in doubt.
            }
            return this;
        }
        if (message instanceof Message.FollowerInfo info) {
            return onFollowerInfo(from, incarnation, info, null);
        }
        Learner learner = learners.get(from);
        if (learner == null || learner.incarnation != incarnation) {
            return this; // of an earlier connection
        }
        if (learner.stage == Learner.Stage.CONNECTED
                && message instanceof Message.AckEpoch position) {
            learner.earlyPromise = new Learner.Promise(messageEpoch, position);
            return this;
        }
        return messageEpoch == epoch ? receivedInEpoch(learner, message) : this;
    }

    private Role onFollowerInfo(
            int from,
            long incarnation,
            Message.FollowerInfo info,
            Learner.@Nullable Promise earlyPromise) {
        learners.remove(from);
        Hello hello = state.links.get(from);
        int level = state.featureLevel();
        if (hello != null && hello.protocol() < level) {
            String reason =
                    "its release supports feature level "
                            + hello.protocol()
                            + ", and this ensemble uses feature level "
                            + level;
            state.warn("member " + from + " cannot join: " + reason);
            state.send(from, epoch, new Message.Rejected(reason));
            return this;
        }
        int others = Math.max(state.links.size(), state.configuration().members().size() - 1);
        long windowBytes = state.config.frames().sendWindowBytesFor(hello, others);
        Learner learner = new Learner(from, incarnation, info, windowBytes);
        learner.earlyPromise = earlyPromise;
        learners.put(from, learner);
        if (phase == Phase.DISCOVERY) {
            return tryFinishDiscovery();
        }
        if (learner.acceptedEpoch > epoch) {
            // Example with five members: member 4 has promised epoch 8 to a candidate that failed,
            // and members 1, 2 and 3 have agreed on epoch 7 without knowing that. Member 4 can
            // never accept 7. After another election member 1 knows of the promise and takes epoch
            // 9.
            return peer.lookForLeader(
                    LookingCause.LATER_EPOCH,
                    "member " + from + " has promised a later epoch than " + epoch);
        }
        return sendLeaderInfo(learner);
    }

    private Role sendLeaderInfo(Learner learner) {
        if (!state.isPersisted(identityDiskOpId)) {
            return this; // onPersisted() informs all learners then.
        }
        learner.stage = Learner.Stage.INFORMED;
        state.send(
                learner.id,
                epoch,
                new Message.LeaderInfo(state.identity.ensembleId(), learner.attempt));
        Learner.Promise early = learner.earlyPromise;
        return early != null && early.epoch() == epoch
                ? onAckEpoch(learner, early.position())
                : this;
    }

    private Role tryFinishDiscovery() {
        if (phase != Phase.DISCOVERY || !state.isPersisted(phaseDiskOpId)) {
            return this;
        }
        var connected = selfOnly();
        long highest = state.acceptedEpoch;
        for (Learner learner : learners.values()) {
            connected.put(learner.id, learner.incarnation);
            // Observers count here, too: a learner that has promised a later epoch could never join
            // this one.
            highest = Math.max(highest, learner.acceptedEpoch);
        }
        if (!state.isQuorum(connected)) {
            return this;
        }
        epoch = highest + 1;
        voterStatus = new VoterStatus(state, learners, health, this::isEstablished, epoch);
        synchronisation = new Synchronisation(state, epoch, this::ping);
        phase = Phase.PROMISING;
        state.promisedTo = state.myid();
        state.becomeMember(peer.bootstrap.newEnsembleId(), Map.of());
        identityDiskOpId = state.lastDiskOpId();
        phaseDiskOpId = state.storeAcceptedEpoch(epoch);
        return onPersisted();
    }

    private Map<Integer, Long> selfOnly() {
        var self = new HashMap<Integer, Long>();
        self.put(state.myid(), state.identity.incarnation());
        return self;
    }

    private Role onPersisted() {
        if (phase == Phase.DISCOVERY) {
            return tryFinishDiscovery();
        }
        if (phase == Phase.PROMISING) {
            for (Learner learner : learners.values()) {
                Role next =
                        learner.stage == Learner.Stage.CONNECTED ? sendLeaderInfo(learner) : this;
                if (next != this) {
                    return next;
                }
            }
            return tryFinishPromising();
        }
        if (phase == Phase.SYNCING && state.isPersisted(phaseDiskOpId)) {
            ownAck = new Acks.Fixed(state.identity.incarnation(), Zxid.of(epoch, 0));
            return tryEstablish();
        }
        if (mayCommit()) {
            long ackedBefore = ownAck.zxid();
            ownAck =
                    new Acks.Fixed(
                            state.identity.incarnation(),
                            Math.max(Zxid.of(epoch, 0), state.durableZxid()));
            tryCommit();
            if (ownAck.zxid() > Math.max(ackedBefore, state.history.committedZxid())) {
                shareOwnAck();
            }
        }
        return this;
    }

    /// Tells the following voters how far this member's disk is, see [EarlyCommit].
    private void shareOwnAck() {
        if (!state.sharesAcks()) {
            return;
        }
        var ack = new Message.Ack(ownAck.zxid());
        for (Learner learner : learners.values()) {
            if (learner.stage == Learner.Stage.IN_SYNC
                    && state.isVoter(learner.id, learner.incarnation)) {
                state.send(learner.id, epoch, ack, true);
            }
        }
    }

    private Role tryFinishPromising() {
        if (phase != Phase.PROMISING || !state.isPersisted(phaseDiskOpId)) {
            return this;
        }
        var promised = new ElectionQuorum(state, state.ownLog());
        for (Learner learner : learners.values()) {
            // A newer log is left here only from a member that may not lead, and has no weight.
            if (learner.stage == Learner.Stage.PROMISED
                    && learner.position.promised()
                    && !hasNewerLog(learner)) {
                promised.addSupporter(learner.id, learner.incarnation, learner.position.damage());
            }
        }
        if (!promised.isReached()) {
            return this;
        }
        if (promised.passesOverUnreadableEnds()) {
            state.warn(
                    "the end of some log is unreadable, and no voter has anything after "
                            + Zxid.text(state.history.lastZxid())
                            + ". That is normal after a power loss; the ensemble continues there");
        }
        phase = Phase.SYNCING;
        initialHistoryEnd = state.history.lastZxid();
        phaseDiskOpId = state.storeCurrentEpoch(epoch);
        for (Learner learner : learners.values()) {
            if (learner.stage == Learner.Stage.PROMISED) {
                beginInitialSync(learner);
            }
        }
        return onPersisted();
    }

    /// Synchronises a learner of a leader that is not established yet. If the learner has nothing
    /// to store, its ACKEPOCH counts as the ack of NEWLEADER too.
    private void beginInitialSync(Learner learner) {
        synchronisation.begin(learner);
        if (learner.stage == Learner.Stage.SYNCING && hasInitialHistory(learner)) {
            markInSync(learner);
        }
    }

    /// Returns whether a learner has promised this epoch, and has it as its current one with
    /// exactly this log on disk. A learner does that after a hand-over, see
    /// [Following#promiseEarly].
    private boolean hasInitialHistory(Learner learner) {
        return byHandOver
                && learner.position.promised()
                && learner.position.currentEpoch() == epoch
                && learner.position.lastZxid() == state.history.lastZxid()
                && state.overlapsPhasesWith(learner.id);
    }

    private void markInSync(Learner learner) {
        learner.stage = Learner.Stage.IN_SYNC;
        learner.ackedZxid = Zxid.of(epoch, 0);
        learner.committedAtSync = state.history.committedZxid();
    }

    private Role receivedInEpoch(Learner learner, Message message) {
        switch (message) {
            case Message.AckEpoch position -> {
                return onAckEpoch(learner, position);
            }
            case Message.AckNewLeader _ when learner.stage == Learner.Stage.SYNCING -> {
                markInSync(learner);
                if (phase == Phase.SYNCING) {
                    return tryEstablish();
                }
                sendUpToDate(learner);
            }
            case Message.Ack(long zxid) when learner.stage == Learner.Stage.IN_SYNC -> {
                if (zxid > learner.ackedZxid) {
                    learner.ackedZxid = zxid;
                    tryCommit();
                    synchronisation.onAck(learner, zxid);
                }
            }
            case Message.Pong(long answered, boolean full, long sentNanos) -> {
                learner.isDiskFull = full;
                learner.answeredHeartbeat = Math.max(learner.answeredHeartbeat, answered);
                synchronisation.sendMore(learner);
                tryConfirmQuorum();
                if (sentNanos != 0 && learner.stage == Learner.Stage.IN_SYNC && isEstablished()) {
                    learner.sentNanos.add(heartbeat + 1, sentNanos);
                }
            }
            case Message.Forward _,
                    Message.ForwardConnect _,
                    Message.SyncRequest _,
                    Message.TreeDigest _,
                    Message.Touched _
                    when learner.stage == Learner.Stage.IN_SYNC && isEstablished() ->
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
                    Message.HandOver _,
                    Message.Rejected _,
                    Message.Forward _,
                    Message.ForwardConnect _,
                    Message.ConnectRefused _,
                    Message.SyncRequest _,
                    Message.SyncReply _,
                    Message.TreeDigest _,
                    Message.Touched _ -> {}
        }
        return this;
    }

    private Role onAckEpoch(Learner learner, Message.AckEpoch position) {
        if ((learner.stage != Learner.Stage.INFORMED
                        && learner.stage != Learner.Stage.FETCHING_SNAPSHOT)
                || learner.isPaused) {
            return this;
        }
        boolean again = learner.stage == Learner.Stage.FETCHING_SNAPSHOT;
        learner.position = position;
        learner.stage = Learner.Stage.PROMISED;
        learner.syncNumber = ++syncCount;
        if (phase == Phase.PROMISING) {
            if (state.mayLead(learner.id, learner.incarnation) && hasNewerLog(learner)) {
                // Example: members 1 and 2 elected member 1, whose log ends at (1, 2). The log of
                // member 3 ends at (1, 3), which may be committed. Member 1 must not overwrite it,
                // so there is another election.
                return peer.lookForLeader(
                        LookingCause.NEWER_LOG, "member " + learner.id + " has a newer log");
            }
            return tryFinishPromising();
        }
        if (phase == Phase.SYNCING) {
            beginInitialSync(learner);
            return tryEstablish();
        }
        if (isEstablished() || again) {
            synchronisation.begin(learner);
        }
        return this;
    }

    private boolean hasNewerLog(Learner learner) {
        var log = new Vote(0, learner.position.lastZxid(), learner.position.currentEpoch());
        return log.hasNewerLogThan(state.ownLog()) && !hasInitialHistory(learner);
    }

    private void onLogRead(int id, long after, List<RecentLog.Entry> entries) {
        Learner learner = learners.get(id);
        if (learner != null && !synchronisation.onLogRead(learner, after, entries)) {
            // The learner connects again, and gets a snapshot or a later part of the log.
            learners.remove(id);
            state.out.accept(
                    new Effect.Disconnect(
                            id, "the log that was being sent has been deleted; connect again"));
        }
    }

    /// Becomes the established leader once a quorum has acked NEWLEADER: its whole initial history
    /// is committed by that, and clients can be served.
    private Role tryEstablish() {
        if (!state.isPersisted(phaseDiskOpId) || !state.isQuorum(inSyncMembers())) {
            return this;
        }
        phase = Phase.ESTABLISHED;
        state.ledEpoch = epoch;
        state.fellBehindReason = null;
        quorumHeardNanos = state.nowNanos;
        state.commit(initialHistoryEnd);
        state.broadcast(notification());
        for (Learner learner : learners.values()) {
            if (learner.stage == Learner.Stage.IN_SYNC) {
                sendUpToDate(learner);
            } else if (learner.stage == Learner.Stage.SYNCING) {
                state.send(learner.id, epoch, new Message.Commit(initialHistoryEnd));
            }
        }
        state.out.accept(new Effect.RoleChanged());
        state.out.accept(new Effect.InSync(state.takeSnapshotInstalled()));
        return this;
    }

    /// {@return this member and the learners that have acked NEWLEADER, with their incarnations}
    private Map<Integer, Long> inSyncMembers() {
        var members = selfOnly();
        for (Learner learner : learners.values()) {
            if (learner.stage == Learner.Stage.IN_SYNC) {
                members.put(learner.id, learner.incarnation);
            }
        }
        return members;
    }

    private void sendUpToDate(Learner learner) {
        state.send(learner.id, epoch, new Message.UpToDate(state.history.committedZxid()));
    }

    private void tryCommit() {
        if (!mayCommit()) {
            return;
        }
        long before = state.history.committedZxid();
        if (before == state.history.lastZxid()) {
            return; // Everything is committed: most acks come after those of a quorum.
        }
        long quorum =
                Acks.quorumZxid(
                        state.configurationsInForce(),
                        id -> id == state.myid() ? ownAck : learners.get(id));
        if (state.isDiskBehind() && phase != Phase.HANDING_OVER) {
            // If this disk is far behind, commit only what it holds, although the other disks would
            // be a quorum. Clients get answers for committed writes only, so they slow down before
            // this member's memory fills up. A hand-over proposes nothing, and must not wait for
            // this disk.
            quorum = Math.min(quorum, Math.max(before, state.durableZxid()));
        }
        // Acks of earlier epochs commit nothing by themselves; establishing this leader committed
        // them all.
        if (quorum <= before || Zxid.epoch(quorum) != epoch) {
            return;
        }
        state.commit(quorum);
        long committed = state.history.committedZxid();
        if (committed == before) {
            return; // Only NEWLEADER has been acked, and there is no transaction of this epoch yet.
        }
        var commit = new Message.Commit(committed);
        for (Learner learner : learners.values()) {
            if (learner.isInBroadcast()) {
                state.send(learner.id, epoch, commit);
            }
        }
        // If the commit activated another configuration, that one may have a quorum for more.
        tryCommit();
    }

    /// {@return the zxid of the next proposal; 0 if nothing can be proposed now}
    long nextZxid() {
        if (phase != Phase.ESTABLISHED) {
            return 0;
        }
        long last = state.history.lastZxid();
        return Zxid.epoch(last) == epoch ? last + 1 : Zxid.of(epoch, 1);
    }

    void propose(Payload payload) {
        long zxid = nextZxid();
        long previous = state.history.lastZxid();
        state.append(zxid, payload);
        var proposal =
                new Message.Proposal(zxid, payload); // one object for all learners, encoded once
        for (Learner learner : learners.values()) {
            if (learner.isInBroadcast()) {
                synchronisation.propose(learner, previous, proposal);
            }
        }
        if (Zxid.counter(zxid) == Zxid.MAX_COUNTER) {
            phase = Phase.EPOCH_EXHAUSTED; // the next transaction needs a new epoch (C1)
        }
    }

    /// Begins a hand-over (safety rule 5): from here on nothing is proposed.
    ///
    /// @param to myid of the successor, a voter that is in sync
    void beginHandOver(int to) {
        phase = Phase.HANDING_OVER;
        transfer = new LeadershipTransfer(state, learners, voterStatus, epoch, to);
        tryCommit();
    }

    /// Ends this leadership in favour of the successor once the hand-over is done.
    ///
    /// @return the role to be in afterwards
    Role tryFinishHandOver() {
        LeadershipTransfer current = transfer;
        if (current == null) {
            return this;
        }
        return switch (current.advance()) {
            case WAITING -> this;
            case DONE -> peer.followSuccessor(current.successor, true);
            case FAILED -> {
                phase = Phase.ESTABLISHED;
                transfer = null;
                state.out.accept(new Effect.HandOverFailed(current.successor));
                yield this;
            }
        };
    }

    /// Asks for a quorum check, which proves that this member still leads.
    ///
    /// @return number of the heartbeat to wait for. [Effect.QuorumConfirmed] with this number or a
    ///   later one says that a quorum has answered a heartbeat sent after this call
    long requestQuorumCheck() {
        quorumCheckWanted = true;
        return heartbeat + 1;
    }

    /// Starts the requested quorum check, unless one is under way. All requests that come meanwhile
    /// share the next one.
    void sendQuorumCheck() {
        if (quorumCheckWanted && confirmedHeartbeat == heartbeat) {
            ping();
        }
    }

    /// Sends a heartbeat to all learners.
    ///
    /// @return its number
    private long ping() {
        heartbeat++;
        heartbeatSentNanos.add(heartbeat, state.nowNanos);
        quorumCheckWanted = false;
        nextPingNanos = state.nowNanos + state.config.heartbeatNanos();
        for (Learner learner : learners.values()) {
            if (learner.stage != Learner.Stage.CONNECTED) {
                List<String> reasons = voterStatus.reasonsNotToStop(learner.id);
                state.send(
                        learner.id,
                        epoch,
                        new Message.Ping(
                                heartbeat,
                                state.history.committedZxid(),
                                reasons.isEmpty(),
                                reasons,
                                learner.isPaused,
                                learner.sentNanos.confirmed()),
                        learner.stage == Learner.Stage.IN_SYNC);
            } else {
                state.send(learner.id, 0, notification());
            }
        }
        tryConfirmQuorum();
        return heartbeat;
    }

    /// {@return whether this member is a quorum by itself, so that nobody else can be elected}
    boolean isQuorumAlone() {
        return state.isQuorum(selfOnly());
    }

    /// Returns whether this established leader and one of its learners are a quorum.
    boolean isQuorumWith(int learner, long incarnation) {
        var both = selfOnly();
        both.put(learner, incarnation);
        return isEstablished() && state.isQuorum(both);
    }

    private void tryConfirmQuorum() {
        if (!isEstablished() || confirmedHeartbeat == heartbeat) {
            return;
        }
        for (long candidate = heartbeat; candidate > confirmedHeartbeat; candidate--) {
            var answered = selfOnly();
            for (Learner learner : learners.values()) {
                if (learner.answeredHeartbeat >= candidate
                        && learner.stage == Learner.Stage.IN_SYNC) {
                    answered.put(learner.id, learner.incarnation);
                }
            }
            if (state.isQuorum(answered)) {
                confirmedHeartbeat = candidate;
                if (heartbeatSentNanos.confirm(candidate)) {
                    state.confirmedNanos = heartbeatSentNanos.confirmed();
                }
                for (Learner learner : learners.values()) {
                    learner.sentNanos.confirm(candidate);
                }
                state.out.accept(new Effect.QuorumConfirmed(candidate));
                sendQuorumCheck();
                return;
            }
        }
    }

    /// Pauses learners whose disk is full, and resumes those that have space again or are needed
    /// for a quorum (see [FullDisks]).
    private void updateFullDisks() {
        if (!isEstablished()) {
            return;
        }
        var withSpace = state.diskFull ? new HashMap<Integer, Long>() : selfOnly();
        var connected = selfOnly();
        for (Learner learner : learners.values()) {
            boolean full = learner.isDiskFull;
            if (full || learner.stage == Learner.Stage.IN_SYNC) {
                connected.put(learner.id, learner.incarnation);
            }
            if (!full && learner.stage == Learner.Stage.IN_SYNC) {
                withSpace.put(learner.id, learner.incarnation);
            }
        }
        fullDisks.updateQuorum(state.isQuorum(withSpace), state.isQuorum(connected));
        boolean changed = false;
        for (Learner learner : learners.values()) {
            boolean needed =
                    fullDisks.isOutOfSpace() && state.isVoter(learner.id, learner.incarnation);
            if (learner.isDiskFull && !needed) {
                changed |= pauseLearner(learner);
            } else {
                changed |= learner.isPaused;
                learner.isPaused = false;
            }
        }
        if (changed) {
            ping(); // at once and in order: a learner must notice each pause, since it misses
            // proposals then
        }
    }

    /// Takes a learner out of the broadcast until it sends ACKEPOCH again.
    ///
    /// @return whether it was not paused before
    private boolean pauseLearner(Learner learner) {
        if (learner.stage == Learner.Stage.CONNECTED || learner.stage == Learner.Stage.INFORMED) {
            return false;
        }
        learner.stage = Learner.Stage.INFORMED;
        learner.feed = null;
        boolean changed = !learner.isPaused;
        learner.isPaused = true;
        return changed;
    }

    long syncNumberOf(int id) {
        Learner learner = learners.get(id);
        return learner == null ? 0 : learner.syncNumber;
    }

    /// {@return when the next tick is due, see [Peer#tickDueNanos]}
    long tickDueNanos() {
        return phase == Phase.ESTABLISHED ? pingDueNanos() : state.nowNanos;
    }

    private long pingDueNanos() {
        return nextPingNanos + state.idleExtensionNanos();
    }

    /// Extends all deadlines by a time in which this process did not run.
    void extendDeadlines(long nanos) {
        establishDeadlineNanos += nanos;
        quorumHeardNanos += nanos;
        if (transfer != null) {
            transfer.extendDeadlines(nanos);
        }
    }

    private Role tick(Liveness signs) {
        if (phase == Phase.EPOCH_EXHAUSTED
                && state.history.committedZxid() == state.history.lastZxid()) {
            return peer.lookForLeader(
                    LookingCause.NO_ZXID_LEFT, "epoch " + epoch + " has no zxid left");
        }
        measureProgress();
        dropFailed(signs);
        String tooSlow = health.reasonToResign();
        if (tooSlow == null) {
            hasTriedToResign = false;
            state.fellBehindReason = mayCommit() ? null : state.fellBehindReason;
        } else if (!tryToResign(tooSlow)) {
            return peer.lookForLeader(LookingCause.FELL_BEHIND, tooSlow);
        }
        updateFullDisks();
        moveToBetterLeader();
        var connected = selfOnly();
        for (Learner learner : learners.values()) {
            connected.put(learner.id, learner.incarnation);
        }
        if (state.isQuorum(connected)) {
            quorumHeardNanos = state.nowNanos;
        }
        // After a hand-over each learner first finishes its writes of the previous epoch.
        long quorumLimitNanos =
                byHandOver && !mayCommit()
                        ? state.progress.stallLimitNanos()
                        : state.silenceLimitNanos;
        if (state.nowNanos - quorumHeardNanos > quorumLimitNanos) {
            return peer.lookForLeader(
                    LookingCause.NO_QUORUM,
                    "no quorum follows this leader, only members " + connected.keySet());
        }
        if (!mayCommit() && state.nowNanos > establishDeadlineNanos) {
            return peer.lookForLeader(
                    LookingCause.NOT_IN_SYNC, "no quorum got in sync with this leader in time");
        }
        if (state.nowNanos >= pingDueNanos()) {
            ping();
        }
        return this;
    }

    private void measureProgress() {
        switch (phase) {
            case DISCOVERY -> health.tickBeforeEstablished(Learner.Stage.CONNECTED, phaseDiskOpId);
            case PROMISING -> health.tickBeforeEstablished(Learner.Stage.PROMISED, phaseDiskOpId);
            case SYNCING -> health.tickBeforeEstablished(Learner.Stage.IN_SYNC, phaseDiskOpId);
            case ESTABLISHED, HANDING_OVER, EPOCH_EXHAUSTED -> health.tick();
        }
    }

    /// Hands over because this member's disk is too slow, which is faster than an election.
    ///
    /// @return false if no hand-over is under way, so that this leader must step down
    private boolean tryToResign(String reason) {
        state.fellBehindReason = reason;
        if (mayHandOver() && !hasTriedToResign) {
            hasTriedToResign = true;
            Integer to = voterStatus.successors().best(state.configuration().voters());
            if (to != null) {
                state.warn("transferring leadership to member " + to + ": " + reason);
                beginHandOver(to);
            }
        }
        return phase == Phase.HANDING_OVER;
    }

    private boolean mayHandOver() {
        return phase == Phase.ESTABLISHED
                && !state.isConfigurationPending()
                && state.configuration().version() != 0;
    }

    /// Hands over if more members could follow another voter (safety rule 23).
    private void moveToBetterLeader() {
        Integer better = mayHandOver() ? voterStatus.successors().better() : null;
        long waitNanos = state.reachability.lastingNanos();
        if (peer.placement.isDue(epoch, better, waitNanos, state.runNanos()) && better != null) {
            state.warn(
                    "transferring leadership to member "
                            + better
                            + ", which reaches more members than this one");
            beginHandOver(better);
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
