package dev.ensemble.server.simulation;

import dev.ensemble.server.member.AdminAnswer;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.Member;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Declaration;
import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zab.DiskOp;
import dev.ensemble.server.zab.Effect;
import dev.ensemble.server.zab.Event;
import dev.ensemble.server.zab.FrameLimits;
import dev.ensemble.server.zab.Hello;
import dev.ensemble.server.zab.Message;
import dev.ensemble.server.zab.Peer;
import dev.ensemble.server.zab.RecoveredPeer;
import dev.ensemble.server.zab.liveness.FailureDetector;
import dev.ensemble.server.zab.liveness.IdleOffer;
import dev.ensemble.server.zab.liveness.Liveness;
import dev.ensemble.server.zab.liveness.StartCounters;
import dev.ensemble.server.zab.liveness.StartId;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;

/// One process of a member, from start to exit: the real [Member], and around it a small version of
/// what `node`, `loop`, `link` and `client` do.
final class SimulatedProcess {
    private static final long TICK_NANOS = 40 * Schedule.MILLIS;

    static final FailureDetector.Timing HEARTBEATS =
            new FailureDetector.Timing(
                    100 * Schedule.MILLIS,
                    400 * Schedule.MILLIS,
                    SimulatedClient.SHORTEST_TIMEOUT_MILLIS * 2 / 3 * Schedule.MILLIS,
                    6000 * Schedule.MILLIS);

    /// Heartbeat interval of links between two members of which neither leads the other.
    private static final long IDLE_HEARTBEAT_NANOS = Schedule.SECONDS;

    /// Delay until the start counter of another disk is on this member's disk (see
    /// `loop.Watchdog`).
    private static final long START_COUNTER_STORE_NANOS = 500 * Schedule.MILLIS;

    private static final long CONFIGURATION_FLUSH_NANOS = 5 * Schedule.MILLIS;
    private static final long TOUCH_NANOS = 250 * Schedule.MILLIS;

    private final SimulatedHost host;
    private final Simulation simulation;
    private final Member member;

    /// Start value of this process's monotonic clock. Random, since `System.nanoTime` may start
    /// anywhere.
    private final long clockBase;

    /// The highest feature level that this process's release supports.
    private final int releaseLevel;

    private StartCounters startCounters;

    /// Start counter of this member's own disk as last announced to its peers.
    private long announcedStarts;

    private final FailureDetector heartbeats;
    private final ArrayDeque<Input> inbox = new ArrayDeque<>();

    /// Input from links that arrived while this process was paused.
    private final ArrayDeque<Runnable> unreadFrames = new ArrayDeque<>();

    private boolean heartbeatMissed;

    /// Numbers of the timers in effect. A change of the idle interval replaces them.
    private long heartbeatTimer;

    private long tickTimer;
    private long idleLimitNanos;
    private long idleIntervalNanos;
    private boolean reportMissed;
    private long roleEpoch;
    private long turns;
    private boolean stepping;
    private boolean turning;
    private long turnNumber;
    private final ArrayDeque<Input> waitingRequests = new ArrayDeque<>();
    private final SimulatedConnections connections;
    private final ProposalInvariants proposals;
    private final ProgressInvariants progress;
    private final EarlyCommitChecks earlyCommits;
    private final SimulatedHeap heap;

    /// The fetched snapshot, if the member has not received its tree; null otherwise.
    private @Nullable Tree onlyOnDisk;

    private final Set<Long> touchedSessions = new HashSet<>();

    /// Trees since the start or the latest snapshot, by zxid in ascending order.
    private final List<Tree> committedTrees = new ArrayList<>();

    private Tree tree;
    private int historyPosition;
    private boolean dead;
    private boolean paused;
    private boolean serving;
    private boolean readOnly;
    private long servingSinceNanos;
    private long lastCancelledFetch;
    private long lastPauseNanos = -Schedule.SECONDS * 60;
    private Peer.RoleName role = Peer.RoleName.LOOKING;
    private boolean pausedByFullDisk;
    private boolean wasPausedByFullDisk;

    SimulatedProcess(
            SimulatedHost host, Simulation simulation, Tree tree, RecoveredPeer recovered) {
        this.host = host;
        this.simulation = simulation;
        this.clockBase = simulation.random.nextLong() >> 2;
        this.connections = new SimulatedConnections(this, simulation);
        this.proposals = new ProposalInvariants(this, simulation);
        this.progress = new ProgressInvariants(this, simulation);
        this.heap = new SimulatedHeap(simulation, host.myid(), host.treeCapacityBytes());
        this.tree = tree;
        this.announcedStarts = recovered.identity().starts();
        this.startCounters =
                simulation.mutation == Mutation.STARTS_IN_MEMORY
                        ? StartCounters.NONE
                        : host.disk().startCounters();
        this.releaseLevel = simulation.membership.releaseLevel(host.myid());
        this.heartbeats = new FailureDetector(HEARTBEATS, nowNanos());
        committedTrees.add(tree);
        historyPosition = simulation.invariants.onTreeLoaded(host.myid(), tree);
        member =
                simulation.member(
                        host.myid(),
                        releaseLevel,
                        recovered,
                        tree,
                        heap.limits(),
                        clockBase + simulation.schedule.nowNanos());
        earlyCommits =
                new EarlyCommitChecks(
                        this, simulation, member.peer(), releaseLevel < Hello.PROTOCOL);
    }

    int myid() {
        return host.myid();
    }

    Hello hello() {
        MemberIdentity identity = member.peer().identity();
        return new Hello(
                releaseLevel,
                identity.ensembleId(),
                identity.myid(),
                identity.incarnation(),
                identity.starts(),
                identity.state(),
                simulation.bootstrapRecord(),
                releaseLevel < Hello.PROTOCOL ? 0 : FrameLimits.ACCEPTED_BYTES,
                releaseLevel < Hello.PROTOCOL ? Hello.Capacity.UNKNOWN : heap.capacity(),
                Declaration.UNKNOWN);
    }

    /// A peer connected with this disk, or increased its start counter.
    void onPeerStart(long incarnation, StartId start) {
        startCounters = startCounters.with(incarnation, start);
        simulation.schedule.after(
                START_COUNTER_STORE_NANOS,
                () -> {
                    if (!dead) {
                        host.disk().storeStartCounters(startCounters);
                    }
                });
    }

    /// Returns the current start counter of this member's disk.
    StartId start() {
        return new StartId(host.disk().identity().starts(), clockBase);
    }

    /// Returns whether the start counter of this member's disk has changed since the last call.
    boolean hasNewStartCount() {
        long starts = host.disk().identity().starts();
        boolean counted = starts != announcedStarts;
        announcedStarts = starts;
        return counted;
    }

    /// Returns the highest start that this member has seen of the other's disk, if it is later than
    /// the current one: that disk was rolled back to an older copy. 0 otherwise (see `link.Links`).
    long laterStartSeenOf(SimulatedProcess other) {
        StartId later = startCounters.laterStart(other.hello().incarnation(), other.start());
        return later == null || simulation.mutation == Mutation.STARTS_FORGOTTEN
                ? 0
                : later.number();
    }

    /// Returns the committed configuration that this member knows.
    QuorumConfig configuration() {
        return member.peer().configuration();
    }

    long epoch() {
        return member.peer().epoch();
    }

    boolean isDead() {
        return dead;
    }

    boolean isPaused() {
        return paused;
    }

    boolean isServing() {
        return serving && !dead;
    }

    /// Returns whether the member serves reads only, since it has no leader.
    boolean isReadOnly() {
        return readOnly && !dead;
    }

    /// Returns when the member last began to serve; meaningless while it does not.
    long servingSinceNanos() {
        return servingSinceNanos;
    }

    /// Returns when the last pause of this process ended.
    long lastPauseNanos() {
        return lastPauseNanos;
    }

    boolean leads() {
        return !dead && role == Peer.RoleName.LEADER;
    }

    Peer.RoleName role() {
        return role;
    }

    Tree tree() {
        return tree;
    }

    String describe() {
        return member.peer().role()
                + (serving ? " serving" : "")
                + " epoch "
                + member.peer().epoch()
                + " of leader "
                + member.peer().leader()
                + ", log end "
                + Long.toHexString(member.peer().history().lastZxid())
                + ", committed "
                + Long.toHexString(tree.zxid())
                + ", "
                + member.peer().identity().state();
    }

    long nowNanos() {
        return clockBase + simulation.schedule.nowNanos();
    }

    // Timers.

    void begin() {
        tick();
        heartbeat();
        simulation.schedule.after(TOUCH_NANOS, this::reportTouched);
    }

    private void tick() {
        if (dead) {
            return;
        }
        if (!paused && !turning) {
            stepTick();
        }
        long soonest = simulation.random.between(TICK_NANOS / 4, TICK_NANOS);
        long due = member.tickDueNanos() - nowNanos();
        long timer = ++tickTimer;
        simulation.schedule.after(
                Math.max(soonest, due),
                () -> {
                    if (timer == tickTimer) {
                        tick();
                    }
                });
    }

    private void stepTick() {
        step(new Input.PeerEvent(new Event.Tick(signs())));
        turns++;
        if (!dead) {
            progress.onTick(member.peer());
        }
        if (leads()) {
            simulation.faults.onLeaderTick(myid(), roleEpoch);
        }
    }

    private Liveness signs() {
        Liveness all = heartbeats.liveness(nowNanos());
        if (simulation.mutation == Mutation.PROGRESS_IGNORED) {
            return new Liveness(
                    all.atNanos(),
                    all.pausedNanos(),
                    all.silenceLimitNanos(),
                    all.maxSilenceLimitNanos(),
                    1000 * Schedule.SECONDS,
                    all.idleIntervalNanos(),
                    all.members());
        }
        if (simulation.mutation != Mutation.IMPATIENT) {
            return all;
        }
        var members = new TreeMap<Integer, Liveness.OfMember>();
        all.members()
                .forEach((other, sign) ->
                        members.put(
                                other,
                                new Liveness.OfMember(
                                        sign.silentNanos(), sign.stalledNanos(), 0, 0)));
        return new Liveness(
                all.atNanos(),
                all.pausedNanos(),
                HEARTBEATS.intervalNanos(),
                HEARTBEATS.intervalNanos(),
                HEARTBEATS.floorNanos(),
                members);
    }

    // Links and heartbeats (see `link.Links`). They run independently of the member's turns.

    private void heartbeat() {
        heartbeatMissed = paused;
        if (dead || paused) {
            return; // [#resume] starts the heartbeats again.
        }
        if (simulation.mutation != Mutation.ROUND_TRIPS_IGNORED) {
            for (SimulatedHost other : simulation.hosts()) {
                heartbeats.roundTripMeasured(other.myid(), simulation.network.roundTripNanos());
            }
        }
        heartbeats.turn(nowNanos());
        long wait =
                Math.min(
                        simulation.network.sendHeartbeats(this),
                        heartbeats.nanosToNextTurn(nowNanos()));
        long timer = ++heartbeatTimer;
        simulation.schedule.after(
                wait,
                () -> {
                    if (timer == heartbeatTimer) {
                        heartbeat();
                    }
                });
        long idleBefore = idleIntervalNanos;
        idleIntervalNanos = heartbeats.liveness(nowNanos()).idleIntervalNanos();
        if (idleIntervalNanos < idleBefore) {
            simulation.schedule.after(0, this::tick);
        }
    }

    /// Passes the member's idle limit to its links. The previous release has none.
    private void updateIdleLimit() {
        long limit = member.idleLimitNanos();
        boolean isIgnored = limit == 0 && simulation.mutation == Mutation.STAYS_IDLE;
        if (limit != idleLimitNanos && reportsProgress() && !isIgnored) {
            idleLimitNanos = limit;
            heartbeats.setIdleLimit(limit, nowNanos());
            heartbeat();
        }
    }

    FailureDetector detector() {
        return heartbeats;
    }

    /// Returns whether pings are slow because all members are idle.
    boolean isIdle() {
        return member.peer().isIdle();
    }

    /// Returns the interval of heartbeats to that member; short between a leader and its learners.
    long heartbeatIntervalNanos(int other) {
        int leader = member.peer().leader();
        return leader == other || leader == myid()
                ? HEARTBEATS.intervalNanos()
                : IDLE_HEARTBEAT_NANOS;
    }

    /// Returns whether heartbeats of this release carry the count of turns.
    boolean reportsProgress() {
        return releaseLevel == Hello.PROTOCOL;
    }

    long turns() {
        return turns;
    }

    /// A message from a member has arrived.
    void onFrame(int from) {
        runOrDefer(() -> {
            heartbeats.progressed(from, nowNanos());
            heartbeats.heard(from, nowNanos());
        });
    }

    /// A heartbeat from a member has arrived.
    ///
    /// @param otherTurns turns that the sender has completed; 0: not reported
    /// @param intervalNanos heartbeat interval that the sender promises; 0: not reported
    void onFrame(int from, long otherTurns, long intervalNanos, IdleOffer offer) {
        runOrDefer(() -> {
            heartbeats.progressReported(from, otherTurns, intervalNanos, nowNanos());
            boolean hasIdleChanged = heartbeats.idleOffered(from, offer, nowNanos());
            heartbeats.heard(from, nowNanos());
            if (hasIdleChanged) {
                heartbeat();
            }
        });
    }

    private void runOrDefer(Runnable reading) {
        if (paused) {
            unreadFrames.add(reading);
        } else {
            reading.run();
        }
    }

    // Turns of the member.

    void submit(Event event) {
        switch (event) {
            case Event.LinkUp(int from, Hello _) ->
                    runOrDefer(() -> heartbeats.linkUp(from, IDLE_HEARTBEAT_NANOS, nowNanos()));
            case Event.LinkDown(int from) ->
                    runOrDefer(() -> heartbeats.linkDown(from, nowNanos()));
            case Event.Received received -> {
                earlyCommits
                        .incoming(asDecoded(received))
                        .forEach(each -> submit(new Input.PeerEvent(each)));
                return;
            }
            default -> {}
        }
        submit(new Input.PeerEvent(event));
    }

    /// Returns a message as this release decodes it. The previous release knows nothing of damaged
    /// logs or reachability reports.
    private Event.Received asDecoded(Event.Received received) {
        if (releaseLevel == Hello.PROTOCOL) {
            return received;
        }
        Message message =
                switch (received.message()) {
                    case Message.Notification vote -> vote.with(null, null);
                    case Message.AckEpoch ack when ack.damage() != null ->
                            new Message.AckEpoch(
                                    false, ack.currentEpoch(), ack.lastZxid(), ack.epochEnds());
                    case Message.RepairEntries _, Message.CopyRequest _, Message.CopiedEntries _ ->
                            throw new Violation("member " + myid() + " gets an unknown message");
                    default -> received.message();
                };
        return new Event.Received(
                received.from(), received.incarnation(), received.epoch(), message);
    }

    private Message asEncoded(Message message) {
        boolean reportsReach =
                releaseLevel == Hello.PROTOCOL && simulation.mutation != Mutation.REACH_UNREPORTED;
        return !reportsReach && message instanceof Message.Notification vote
                ? vote.with(vote.repair(), null)
                : message;
    }

    void submit(Input input) {
        if (dead) {
            return;
        }
        if (stepping) {
            // A client has reacted within this step. Its input follows after the step, as it would
            // between threads.
            simulation.schedule.after(0, () -> submit(input));
        } else if (paused || turning) {
            inbox.add(input);
        } else if (host.turnNanos() > 0) {
            inbox.add(input);
            beginTurn();
        } else {
            checkReleaseKnows(input);
            step(input);
        }
    }

    /// Begins a turn that takes time. Input that has arrived by now is processed at its end.
    private void beginTurn() {
        turning = true;
        long number = ++turnNumber;
        int taken = inbox.size();
        simulation.schedule.after(
                simulation.random.between(0, host.turnNanos()),
                () -> {
                    if (!paused && number == turnNumber) {
                        endTurn(taken);
                    }
                });
    }

    private void endTurn(int taken) {
        for (int i = 0; i < taken && !inbox.isEmpty() && !dead && !paused; i++) {
            step(inbox.remove());
        }
        if (dead || paused) {
            return;
        }
        stepTick();
        turning = false;
        if (!inbox.isEmpty()) {
            beginTurn();
        }
    }

    /// Checks that a member of the previous release gets no configuration that its release cannot
    /// read.
    private void checkReleaseKnows(Input input) {
        QuorumConfig found =
                switch (input) {
                    case Input.PeerEvent(
                                    Event.Received(
                                            int _,
                                            long _,
                                            long _,
                                            Message.Proposal(long _, Payload payload)))
                            when payload.txn() instanceof Txn.Configure(var is) ->
                            is;
                    case Input.SnapshotLoaded(long _, Tree snapshot) -> snapshot.ensemble();
                    case Input.SnapshotStored(long _, QuorumConfig stored) -> stored;
                    default -> null;
                };
        Violation.unless(
                found == null
                        || (found.featureLevel() <= releaseLevel
                                && (!found.groups().areDefined()
                                        || releaseLevel >= QuorumConfig.GROUPS_FEATURE_LEVEL)),
                "member %d supports feature level %d, but gets the configuration %s",
                myid(),
                releaseLevel,
                found);
    }

    /// Pauses the process, as SIGSTOP does. Input waits until [#resume].
    void pause() {
        paused = true;
    }

    /// Resumes the process. All input that has arrived is processed before the member looks at the
    /// clock, so that a pause of its own does not look like the silence of its peers.
    void resume() {
        if (dead || !paused) {
            return;
        }
        paused = false;
        lastPauseNanos = simulation.schedule.nowNanos();
        while (!unreadFrames.isEmpty()) {
            unreadFrames.remove().run();
        }
        if (heartbeatMissed) {
            heartbeat();
        }
        if (reportMissed) {
            reportTouched();
        }
        connections.flushAll();
        turnNumber++;
        endTurn(inbox.size());
    }

    void die() {
        if (leads()) {
            earlyCommits.onLeadershipEnded(roleEpoch);
        }
        dead = true;
        serving = false;
        connections.dropAll();
    }

    private void step(Input input) {
        simulation.trace.add(myid(), "<-", input);
        simulation.coverage.count(Coverage.Situation.EVENTS);
        stepping = true;
        try {
            member.step(
                    heap.onInput(input),
                    nowNanos(),
                    simulation.wallMillis() + host.wallSkewMillis(),
                    this::perform);
        } catch (Violation violation) {
            throw violation;
        } catch (RuntimeException failure) {
            throw new Violation("member " + myid() + " fails on " + input, failure);
        } finally {
            stepping = false;
        }
        trackRole();
        updateIdleLimit();
    }

    private void trackRole() {
        trackFullDiskPause();
        Peer.RoleName now = dead ? Peer.RoleName.LOOKING : member.peer().role();
        if (now != role) {
            if (!dead
                    && role != Peer.RoleName.LOOKING
                    && role != Peer.RoleName.LEARNER
                    && member.peer().fellBehindReason() != null) {
                simulation.coverage.count(
                        role == Peer.RoleName.LEADER
                                ? Coverage.Situation.LEADERS_THAT_FELL_BEHIND
                                : Coverage.Situation.LEARNERS_THAT_FELL_BEHIND);
            }
            if (role == Peer.RoleName.LEADER && !dead) {
                simulation.coverage.count(Coverage.Situation.LEADERSHIPS_LOST);
                earlyCommits.onLeadershipEnded(roleEpoch);
                simulation.faults.onLeadershipLost(
                        myid(), roleEpoch, member.peer().lookingReason());
            }
            role = now;
            roleEpoch = epoch();
            simulation.trace.add(myid(), "is", now + " in epoch " + member.peer().epoch());
            if (now == Peer.RoleName.LEADER) {
                proposals.onLeading();
                simulation.faults.onElected(myid(), roleEpoch);
                simulation.invariants.epochs.onEstablished(myid(), member.peer().epoch());
            }
        }
    }

    private void trackFullDiskPause() {
        boolean rests = !dead && member.peer().isPaused();
        if (rests != pausedByFullDisk) {
            pausedByFullDisk = rests;
            if (rests) {
                simulation.coverage.count(Coverage.Situation.MEMBERS_PAUSED_BY_FULL_DISK);
            }
        }
        if (wasPausedByFullDisk && serving) {
            wasPausedByFullDisk = false;
            simulation.coverage.count(Coverage.Situation.MEMBERS_RESUMED_WITH_SPACE);
        }
        wasPausedByFullDisk |= rests;
    }

    // Effects.

    private void perform(Output output) {
        if (dead) {
            return;
        }
        simulation.trace.add(myid(), "->", output);
        switch (output) {
            case Output.PeerEffect(Effect.External effect) -> perform(effect);
            case Output.Published published -> publish(published);
            case Output.TreeReplaced(Tree next) -> replaceTree(next);
            case Output.ConnectRejected(long connection) -> connections.reject(connection);
            case Output.Synced(long connection, long number) ->
                    connections.tell(connection, client -> client.onSynced(this, number));
            case Output.Close(long connection, String _) -> connections.close(connection);
            case Output.Serving(boolean next) -> setServing(next);
            case Output.LeasesNeeded(boolean needed) -> connections.setLeasesNeeded(needed);
            case Output.ReportConfirmed(int _, long reportedNanos) ->
                    connections.confirmReports(reportedNanos);
            case Output.LocalSessionAttached(long connection, Session session) ->
                    connections.attach(
                            connection, session, client -> client.onLocallyAttached(this, session));
            case Output.LocalSessionClosed(long connection, long number) ->
                    connections.tell(connection, client -> client.onLocallyClosed(this, number));
            case Output.SystemError(long connection, long number) ->
                    connections.tell(connection, client -> client.onFailed(this, number));
            case Output.RequestError(String kind, Throwable cause) -> {
                if (cause instanceof Violation violation) {
                    throw violation;
                }
                if (!InjectedErrors.isInjected(cause)) {
                    throw new Violation("member " + myid() + " fails on a " + kind, cause);
                }
                simulation.coverage.count(Coverage.Situation.REQUESTS_THAT_FAILED);
            }
            case Output.ReadOnly(boolean next) -> setReadOnly(next);
            case Output.AdminAnswered(long requestId, AdminAnswer answer) ->
                    countAnswer(requestId, answer);
        }
    }

    private void countAnswer(long requestId, AdminAnswer answer) {
        boolean transfer = (requestId & 1) == 0;
        switch (answer) {
            case AdminAnswer.Rejected _ ->
                    simulation.coverage.count(
                            transfer
                                    ? Coverage.Situation.HAND_OVERS_REFUSED
                                    : Coverage.Situation.MEMBERSHIP_REFUSED);
            // A leader that is to be removed first transfers leadership, which may fail as well.
            case AdminAnswer.TransferFailed _ ->
                    simulation.coverage.count(
                            transfer
                                    ? Coverage.Situation.HAND_OVERS_FAILED
                                    : Coverage.Situation.MEMBERSHIP_REFUSED);
            case AdminAnswer.NotLeader _ -> {
                if (!transfer) {
                    simulation.coverage.count(Coverage.Situation.MEMBERSHIP_CHANGES_WITHOUT_LEADER);
                }
            }
            case AdminAnswer.Transferred _,
                    AdminAnswer.MembershipChanged _,
                    AdminAnswer.Edited _,
                    AdminAnswer.TenantChanged _ -> {}
        }
    }

    private void perform(Effect.External effect) {
        switch (effect) {
            case Effect.Send(int to, long epoch, Message message, boolean urgent) -> {
                // Before the message is sent, so that a crash here either prevents the message or
                // follows it.
                if (simulation.faults.crashesOnSend(this, message)) {
                    return;
                }
                simulation.invariants.epochs.onSend(this, to, epoch, message);
                Message sent = earlyCommits.outgoing(to, asEncoded(message));
                if (sent != null) {
                    simulation.network.send(this, to, epoch, sent, urgent);
                }
            }
            case Effect.Disk(long operationId, var op) -> {
                // A leader appends only new proposals. Messages may repeat older ones for a learner
                // that missed them.
                if (op instanceof DiskOp.Append append) {
                    proposals.checkFullDiskPolicy(append.payload().txn());
                    if (member.peer().leader() == myid()) {
                        heap.onProposed(append.zxid(), configuration());
                    }
                    if (SessionInvariants.endsSession(append.payload())) {
                        simulation.onSessionEnding(append.zxid());
                    }
                    if (leads()
                            && append.payload().txn() instanceof Txn.Configure(QuorumConfig next)) {
                        proposals.checkConfiguration(next);
                        simulation.faults.onConfigurationProposed();
                    }
                }
                if (op instanceof DiskOp.InstallSnapshot) {
                    loadAfterInstallation();
                }
                host.disk().submit(operationId, op);
            }
            case Effect.FetchSnapshot(long number, int leader, long _, long zxid) ->
                    fetch(number, leader, zxid);
            case Effect.CancelFetch(long number) -> cancelFetch(number);
            case Effect.ReadLog(int learner, long at, long after) ->
                    simulation.schedule.after(
                            simulation.random.around(5 * Schedule.MILLIS),
                            () -> {
                                var read = host.disk().readAfter(after);
                                simulation.coverage.count(
                                        read.isEmpty()
                                                ? Coverage.Situation.LOGS_TOO_SHORT
                                                : Coverage.Situation.LOG_READS);
                                submit(new Event.LogRead(learner, at, after, read));
                            });
            case Effect.SearchLogs(int forMember, long after, int bytes) ->
                    simulation.schedule.after(
                            simulation.random.around(5 * Schedule.MILLIS),
                            () -> {
                                // Short runs, so that a repair takes several steps.
                                var found = host.disk().searchLogs(after, Math.min(bytes, 2000));
                                if (found == null) {
                                    simulation.coverage.count(
                                            Coverage.Situation.LOG_SEARCHES_FAILED);
                                } else {
                                    simulation.coverage.count(
                                            host.disk().damage() == null
                                                    ? Coverage.Situation.LOGS_COPIED_FROM_DISK
                                                    : Coverage.Situation.SUSPECT_FILES_READ);
                                    submit(new Event.EntriesFound(forMember, found));
                                }
                            });
            case Effect.Disconnect(int peer, String _) -> simulation.network.disconnect(this, peer);
            case Effect.DistrustDisk(String reason) -> {
                Violation.unless(
                        host.disk().isRolledBack(),
                        "member %d gives up its disk, which was not rolled back: %s",
                        myid(),
                        reason);
                simulation.faults.restartWithEmptyDisk(host, this);
            }
            case Effect.Halt(String reason) ->
                    throw new Violation("member " + myid() + " stops: " + reason);
            case Effect.RoleChanged _, Effect.Warn _ -> {}
        }
    }

    /// Transfers a snapshot on a separate connection. The member is notified of its completion even
    /// after it canceled the transfer, since the event may already be queued.
    private void fetch(long number, int from, long zxid) {
        SimulatedProcess leader = simulation.host(from).process();
        simulation.schedule.after(
                simulation.random.around(30 * Schedule.MILLIS),
                () -> {
                    if (dead) {
                        return;
                    }
                    Tree found = leader == null || leader.dead ? null : leader.snapshot(zxid);
                    boolean broken = simulation.faults.failsSnapshot();
                    if (found == null || broken || !simulation.network.reaches(myid(), from)) {
                        simulation.coverage.count(Coverage.Situation.SNAPSHOTS_FAILED);
                        submit(new Event.SnapshotFailed(number, "the connection broke"));
                        return;
                    }
                    if (number > lastCancelledFetch) {
                        host.disk().fetched(zxid, found);
                        onlyOnDisk = heap.isSmall() ? found : null;
                    } else {
                        simulation.coverage.count(Coverage.Situation.SNAPSHOTS_UNWANTED);
                    }
                    submit(
                            heap.isSmall()
                                    ? new Input.SnapshotStored(number, found.ensemble())
                                    : new Input.SnapshotLoaded(number, found));
                    submit(new Event.SnapshotFetched(number));
                });
    }

    /// The tree may arrive before or after the member learns that the installation is on disk.
    private void loadAfterInstallation() {
        Tree snapshot = onlyOnDisk;
        onlyOnDisk = null;
        if (snapshot != null) {
            simulation.coverage.count(Coverage.Situation.SNAPSHOTS_LOADED_FROM_DISK);
            simulation.schedule.after(
                    simulation.random.around(300 * Schedule.MILLIS),
                    () -> submit(new Input.InstalledSnapshotLoaded(snapshot)));
        }
    }

    /// Cancels a transfer and deletes what has arrived.
    private void cancelFetch(long number) {
        lastCancelledFetch = number;
        host.disk().forgetFetched();
    }

    private @Nullable Tree snapshot(long zxid) {
        if (simulation.mutation == Mutation.SNAPSHOT_TOO_OLD) {
            return newestTree(zxid - 1);
        }
        Tree found = newestTree(zxid);
        return found == null || found.zxid() != zxid ? null : found;
    }

    /// Returns the newest tree up to that zxid; null if there is none.
    private @Nullable Tree newestTree(long zxid) {
        int low = 0;
        int high = committedTrees.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (committedTrees.get(middle).zxid() <= zxid) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low == 0 ? null : committedTrees.get(low - 1);
    }

    private void publish(Output.Published published) {
        AppliedTxn applied = published.applied();
        earlyCommits.onPublished(applied);
        simulation.invariants.onPublished(myid(), historyPosition, applied);
        historyPosition++;
        heap.onPublished(tree, applied);
        tree = applied.tree();
        committedTrees.add(tree);
        if (applied.result() instanceof TxnResult.Failed(Code code)
                && code == Code.QUOTA_EXCEEDED) {
            simulation.coverage.count(Coverage.Situation.WRITES_REFUSED_FOR_SPACE);
        }
        if (applied.txn() instanceof Txn.Configure) {
            simulation.schedule.after(
                    CONFIGURATION_FLUSH_NANOS, () -> flushConfiguration(applied.zxid()));
        }
        if (applied.result() instanceof TxnResult.Configured) {
            proposals.onConfigured();
        }
        connections.onPublished(published);
    }

    private void replaceTree(Tree next) {
        connections.closeAll(); // First, since queued replies belong to the old tree.
        historyPosition = simulation.invariants.onTreeLoaded(myid(), next);
        tree = next;
        committedTrees.clear();
        committedTrees.add(next);
    }

    private void setServing(boolean next) {
        if (next && !serving) {
            servingSinceNanos = simulation.schedule.nowNanos();
        }
        serving = next;
        if (next) {
            simulation.schedule.after(0, this::submitWaitingRequests);
        }
    }

    /// Enters or leaves read-only mode. Either way all connections close, and requests that wait to
    /// be read are dropped.
    private void setReadOnly(boolean next) {
        Violation.unless(
                simulation.options.readOnlyMode() && !serving,
                "member %d sets read-only to %s while it serves: %s",
                myid(),
                next,
                serving);
        readOnly = next;
        waitingRequests.clear();
        if (next) {
            simulation.coverage.count(Coverage.Situation.READ_ONLY_MEMBERS);
        }
        connections.closeAll();
    }

    private void submitWaitingRequests() {
        while (serving && !paused && !waitingRequests.isEmpty()) {
            submit(waitingRequests.remove());
        }
    }

    /// Flushes the newest tree that is committed and whose log is on disk.
    void flush() {
        Tree stored = newestTree(Math.min(tree.zxid(), host.disk().durableEnd()));
        if (!dead && stored != null) {
            host.disk().flush(stored.zxid(), stored);
        }
    }

    /// Flushes a committed configuration as soon as its log entry is on disk, as
    /// `loop.Checkpointer` does.
    private void flushConfiguration(long zxid) {
        if (host.disk().durableEnd() >= zxid) {
            flush();
        } else if (!dead && zxid <= tree.zxid()) {
            simulation.schedule.after(CONFIGURATION_FLUSH_NANOS, () -> flushConfiguration(zxid));
        }
    }

    // Clients.

    long connect(ClientCallbacks client) {
        return connections.open(client);
    }

    /// The client has closed its connection.
    void disconnect(long connection) {
        connections.disconnect(connection);
    }

    /// Accepts a client's request. Members read requests only while they serve; otherwise the
    /// request waits.
    void request(Input request) {
        if (serving || readOnly) {
            submit(request);
        } else {
            waitingRequests.add(request);
        }
    }

    void touch(long session) {
        touchedSessions.add(session);
    }

    /// Returns whether a client was heard from since the last report.
    boolean isTouched(long session) {
        return touchedSessions.contains(session);
    }

    /// Returns whether the client of this connection would get a reply now.
    boolean answersAtOnce(long connection) {
        return connections.answersAtOnce(connection);
    }

    /// A client sends a ping. The reply may come now, later or never.
    void ping(long connection, long session) {
        touch(session);
        connections.ping(connection);
    }

    /// Checks leases and reports touched sessions, as the timer of an I/O thread does.
    private void reportTouched() {
        reportMissed = paused;
        if (dead || paused) {
            return; // [#resume] restarts the timer.
        }
        connections.checkLeases();
        if (!touchedSessions.isEmpty()) {
            connections.onReported(touchedSessions);
            long[] sessions =
                    touchedSessions.stream().mapToLong(Long::longValue).sorted().toArray();
            touchedSessions.clear();
            submit(new Input.Touched(0, nowNanos(), sessions));
        }
        simulation.schedule.after(TOUCH_NANOS, this::reportTouched);
    }
}
