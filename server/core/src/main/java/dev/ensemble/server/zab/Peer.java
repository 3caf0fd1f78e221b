package dev.ensemble.server.zab;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.zab.liveness.LaterStarts;
import dev.ensemble.server.zab.liveness.Liveness;
import dev.ensemble.server.zab.liveness.Progress;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/// Replication of one member as a state machine: ZooKeeper's `QuorumPeer` without clock, thread,
/// socket or file, so that one seed of the simulation reproduces any run.
///
/// Events go in through [#step], and effects come out. The current [Role] handles each event:
///
/// | From | To | When |
/// | --- | --- | --- |
/// | [Looking] | [Leading] | this member is elected |
/// | [Looking] | [Following] | another member is elected, or reports that it leads |
/// | [Following] | [Looking] | the link closes, the leader is silent or makes no progress, it no longer leads, it rejects this member, it violates the protocol, or this member is not in sync in time or falls behind |
/// | [Following] | [Leading] | the leader transfers leadership to this member |
/// | [Following] | [Following] | the leader transfers leadership to another member |
/// | [Leading] | [Looking] | no quorum follows or gets in sync in time, a learner has promised a later epoch, a voter has a newer log, the epoch has no zxid left, or this disk hangs and no transfer succeeds |
/// | [Leading] | [Following] | this leader has transferred leadership |
///
/// Owned by the peer thread.
public final class Peer {
    /// Role of a member as users see it.
    public enum RoleName {
        LOOKING,
        LEADER,
        FOLLOWER,
        OBSERVER,
        /// Not in sync yet, or in sync without being a committed voter or observer.
        LEARNER
    }

    /// State of a voter, as the leader sees it.
    ///
    /// @param inSync whether it is in sync with the leader
    /// @param lag transactions that it has not acked
    /// @param lagNanos age of the oldest proposal that it has not acked
    /// @param reasonsNotToStop empty if the voter may stop without endangering the quorum
    /// @param mayTakeOver whether a transfer of the leadership to it would be accepted
    public record VoterInfo(
            int myid,
            long incarnation,
            boolean connected,
            boolean inSync,
            long lag,
            long lagNanos,
            List<String> reasonsNotToStop,
            boolean mayTakeOver) {}

    /// A learner that is not a voter, as the leader sees it.
    ///
    /// @param caughtUp whether it has caught up, so that it can become a voter
    public record LearnerInfo(int myid, long incarnation, long lag, boolean caughtUp) {}

    /// How long a rejected member waits before the next election, in timeouts.
    private static final int REJECTED_TIMEOUTS = 2;

    final PeerState state;
    final EnsembleBootstrap bootstrap;
    final LeaderPlacement placement = new LeaderPlacement();
    private Role role;
    private @Nullable String haltReason;
    private long processPauseNanos;

    /// Why this member last began to look for a leader.
    private String lookingReason = "";

    private @Nullable LookingCause lookingCause;

    private final LaterStarts laterStarts;
    private long startCountedNanos;
    private long startCountedZxid;

    /// @param disk what startup recovery found
    /// @param history empty, with its limits set; the recovered log is added to it
    public Peer(PeerConfig config, RecoveredPeer disk, RecentLog history, long nowNanos) {
        state = new PeerState(config, disk, history, nowNanos);
        laterStarts = new LaterStarts(config.timing().startCountNanos());
        startCountedNanos = nowNanos;
        startCountedZxid = state.history.lastZxid();
        bootstrap = new EnsembleBootstrap(state);
        role = new Looking(this, nowNanos);
    }

    /// Handles one event.
    ///
    /// @param nowNanos monotonic time of the event
    /// @param out receives the effects, in order
    public void step(Event event, long nowNanos, Consumer<Effect> out) {
        state.out = out;
        state.nowNanos = nowNanos;
        if (haltReason != null) {
            return;
        }
        if (event instanceof Event.Tick(Liveness signs)) {
            state.tick(signs);
            noteProcessPause(signs.pausedNanos());
            advanceStartCounter();
            if (isInSync()) {
                laterStarts.inSync(nowNanos);
            }
        } else if (event instanceof Event.Received received) {
            laterStarts.acceptedBy(received.from());
        }
        updateState(event);
        if (haltReason != null) {
            return;
        }
        Role next = role.step(event);
        enterRole(next);
        if (role instanceof Leading leading) {
            leading.sendQuorumCheck();
        }
        if (state.reachability.takeChanged()) {
            announceReach();
        }
    }

    private void announceReach() {
        Message.Notification notification = role.notification();
        for (int member : state.links.keySet()) {
            // Includes members that have not reported yet: they may have received an outdated
            // report when their link came up.
            if (!state.reachability.isOfEarlierRelease(member)) {
                state.send(member, 0, notification);
            }
        }
    }

    /// Extends deadlines by the length of a process pause, during which no member could be heard
    /// (safety rule 12).
    ///
    /// @param allPausesNanos sum of all pauses since the start
    private void noteProcessPause(long allPausesNanos) {
        long pause = allPausesNanos - processPauseNanos;
        if (pause > 0) {
            processPauseNanos = allPausesNanos;
            switch (role) {
                case Leading leading -> leading.extendDeadlines(pause);
                case Following following -> following.extendDeadlines(pause);
                case Looking looking -> looking.extendDeadlines(pause);
            }
        }
    }

    /// Raises the start counter on disk while the log grows. Otherwise a copy of this disk, made
    /// now and started later, would look like the next start of this member, although its log is
    /// older.
    private void advanceStartCounter() {
        if (state.nowNanos - startCountedNanos >= state.config.timing().startCountNanos()
                && state.history.lastZxid() != startCountedZxid
                && state.identity.state() == MemberIdentity.State.MEMBER) {
            startCountedNanos = state.nowNanos;
            startCountedZxid = state.history.lastZxid();
            state.storeIdentity(state.identity.withNextStart());
        }
    }

    /// Another member rejects this one, because it has seen a later start of this disk.
    private void onLaterStart(int from, long laterStart) {
        MemberIdentity identity = state.identity;
        String facts =
                String.format(
                        "this is start %d of incarnation %x, and member %d has seen start %d",
                        identity.starts(), identity.incarnation(), from, laterStart);
        boolean isNew = laterStarts.report(from, laterStart, state.nowNanos);
        switch (laterStarts.decide(
                from,
                identity.starts(),
                state.confirmedNanos,
                state.configuration()::isQuorum,
                state.nowNanos)) {
            case ROLLED_BACK -> distrustDisk("the disk was rolled back: " + facts, state.out);
            case REPLACED ->
                    distrustDisk(
                            "a copy of this disk took the place of this member while it was"
                                    + " unreachable: "
                                    + facts,
                            state.out);
            case RAISE_COUNTER -> state.storeIdentity(identity.withStarts(laterStart + 1));
            case WAIT -> {
                if (isNew) {
                    state.out.accept(
                            new Effect.Warn(
                                    "a copy of this disk was started elsewhere: "
                                            + facts
                                            + ". Stop the copy. This member keeps its data, but"
                                            + " does not vote until it is in sync with a leader."
                                            + " If it is restarted before that, it rejoins as a"
                                            + " new member. If the other voters cannot elect a"
                                            + " leader, a quorum-loss recovery is needed"));
                }
            }
        }
    }

    /// See [LaterStarts#mayLackAckedWrites].
    boolean mustAbstain() {
        return laterStarts.mayLackAckedWrites(state.confirmedNanos);
    }

    private void updateState(Event event) {
        switch (event) {
            case Event.LinkUp(int from, Hello hello) -> {
                state.linkUp(from, hello);
                state.latestVotes.remove(from);
                state.earlyFollowers.remove(from);
                bootstrap.linkUp(from, hello);
            }
            case Event.LinkDown(int from) -> {
                state.linkDown(from);
                state.latestVotes.remove(from);
                state.earlyFollowers.remove(from);
                bootstrap.linkDown(from);
            }
            case Event.Received(
                            int from,
                            long incarnation,
                            long _,
                            Message.Notification notification) -> {
                bootstrap.onNotification(from, notification);
                state.reachability.onNotification(from, notification);
                boolean follows = notification.state() == Message.State.FOLLOWING;
                laterStarts.follows(from, follows ? notification.leader() : 0, state.nowNanos);
                if (notification.state() == Message.State.LOOKING) {
                    state.latestVotes.put(
                            from, new PeerState.ReceivedVote(incarnation, notification));
                    state.earlyFollowers.remove(from);
                } else {
                    state.latestVotes.remove(from);
                }
            }
            case Event.Received(int from, long _, long _, Message.FollowerInfo info) ->
                    state.earlyFollowers.put(from, new PeerState.EarlyFollower(info, null));
            case Event.Received(int from, long _, long epoch, Message.AckEpoch position) ->
                    state.earlyFollowers.computeIfPresent(
                            from,
                            (_, early) ->
                                    new PeerState.EarlyFollower(
                                            early.info(), new Learner.Promise(epoch, position)));
            case Event.Persisted(long upTo) -> state.onPersisted(upTo);
            case Event.DiskSpace(boolean full) -> state.diskFull = full;
            case Event.Draining _ -> state.reachability.beginDrain();
            case Event.StaleDisk(int from, long laterStart) -> onLaterStart(from, laterStart);
            case Event.Received _,
                    Event.SnapshotFetched _,
                    Event.SnapshotFailed _,
                    Event.LogRead _,
                    Event.EntriesFound _,
                    Event.Tick _ -> {}
        }
    }

    private void enterRole(Role next) {
        if (next != role) {
            role = next;
            state.cancelFetch();
            state.out.accept(new Effect.RoleChanged());
        }
    }

    // Role changes. The new role begins at once, and may end again in the same step.

    /// Ends the current role and starts an election.
    ///
    /// @param reason shown to users, in the log and in the status
    Role lookForLeader(LookingCause cause, String reason) {
        lookingCause = cause;
        lookingReason = reason;
        return lookForLeaderAt(state.nowNanos);
    }

    Role lookForLeaderLater(LookingCause cause, String reason) {
        lookingCause = cause;
        lookingReason = reason;
        return lookForLeaderAt(state.nowNanos + REJECTED_TIMEOUTS * state.silenceLimitNanos);
    }

    private Role lookForLeaderAt(long notBefore) {
        state.earlyFollowers.clear();
        var looking = new Looking(this, notBefore);
        if (role instanceof Leading && !state.isPersisted(state.lastDiskOpId())) {
            // The first vote waits for this disk, which may hang. The learners must not wait for
            // it.
            state.broadcast(looking.notification());
        }
        return looking.begin();
    }

    /// @param expectedEpoch see [Following#begin]
    Role follow(int leader, long expectedEpoch) {
        return new Following(
                        this,
                        leader,
                        Following.Origin.ELECTION,
                        state.nowNanos + state.config.timing().joinNanos())
                .begin(expectedEpoch);
    }

    Role lead() {
        return new Leading(this, false, state.nowNanos + state.config.timing().joinNanos()).begin();
    }

    /// Handles a leadership transfer as if an election had chosen the successor. If the successor
    /// is not established in time, there is an election.
    ///
    /// @param hasFinalLog whether this member has the whole log of the outgoing leader
    Role onTransfer(int successor, boolean hasFinalLog) {
        if (successor != state.myid()) {
            return followSuccessor(successor, hasFinalLog);
        }
        return state.mayLead()
                ? new Leading(this, true, transferDeadlineNanos()).begin()
                : lookForLeader(
                        LookingCause.HAND_OVER_FAILED,
                        "leadership was transferred to this member, which cannot lead");
    }

    /// Returns the deadline for the successor to be established, which takes three round trips and
    /// two syncs. It can be generous: a successor that dies, is silent or has a hanging disk is
    /// detected earlier.
    private long transferDeadlineNanos() {
        Progress progress = state.progress;
        long forSyncs = Math.min(progress.syncLimitNanos(), 2 * progress.stallLimitNanos());
        return state.nowNanos
                + LeadershipTransfer.TIMEOUT_NANOS
                + state.measuredDelayNanos()
                + forSyncs;
    }

    Role followSuccessor(int successor, boolean hasFinalLog) {
        var origin =
                hasFinalLog ? Following.Origin.TRANSFER_WITH_FINAL_LOG : Following.Origin.TRANSFER;
        return new Following(this, successor, origin, transferDeadlineNanos())
                .begin(state.acceptedEpoch + 1);
    }

    /// Stops this peer permanently, since its data cannot be trusted (see [Effect.DistrustDisk]).
    public void distrustDisk(String reason, Consumer<Effect> out) {
        haltReason = reason;
        out.accept(new Effect.DistrustDisk(reason));
    }

    void halt(String reason) {
        haltReason = reason;
        state.out.accept(new Effect.Halt(reason));
    }

    // Calls from the layer above, `member`.

    /// Returns the zxid of the next proposal; 0 if this member is not an established leader or can
    /// propose nothing now.
    public long nextZxid() {
        return role instanceof Leading leading ? leading.nextZxid() : 0;
    }

    /// Proposes a transaction, which gets the zxid [#nextZxid()].
    ///
    /// @throws IllegalStateException if that is 0
    public void propose(Payload payload, Consumer<Effect> out) {
        state.out = out;
        if (role instanceof Leading leading && leading.nextZxid() != 0) {
            leading.propose(payload);
        } else {
            throw new IllegalStateException("this member does not lead and cannot propose");
        }
    }

    /// Returns the largest transaction that fits into a frame of every member, in bytes.
    public int maxTxnBytes() {
        return state.maxTxnBytes();
    }

    /// Returns the largest client request that the current leader accepts, in bytes.
    public int maxRequestBytes() {
        return state.maxRequestBytes(leader());
    }

    /// Starts a quorum check, which proves that this member still leads.
    ///
    /// @return number of the heartbeat to wait for, see [Effect.QuorumConfirmed]
    public long requestQuorumCheck(Consumer<Effect> out) {
        state.out = out;
        if (role instanceof Leading leading) {
            long heartbeat = leading.requestQuorumCheck();
            leading.sendQuorumCheck();
            return heartbeat;
        }
        throw new IllegalStateException(
                "this member does not lead and cannot start a quorum check");
    }

    /// Begins a leadership transfer; from here on nothing is proposed. It ends with a role change
    /// or with [Effect.TransferFailed].
    ///
    /// @param to myid of the successor; 0 for the [best][Successors#best] one
    /// @param among possible successors, if `to` is 0
    /// @return null if the transfer has begun, otherwise the reason why it cannot
    public @Nullable String beginTransfer(int to, Set<Integer> among, Consumer<Effect> out) {
        state.out = out;
        if (!(role instanceof Leading leading) || leading.nextZxid() == 0) {
            return "this member is not the leader, or is already transferring leadership";
        }
        if (state.isConfigurationPending() || configuration().version() == 0) {
            return "a membership change is in progress";
        }
        Successors successors = leading.voterStatus().successors();
        String obstacle = to == 0 ? null : successors.obstacle(to);
        if (obstacle != null) {
            return obstacle;
        }
        Integer successor = successors.best(to == 0 ? among : Set.of(to));
        if (successor == null) {
            return "no other voter is in sync with the leader and reaches a quorum";
        }
        leading.beginTransfer(successor);
        enterRole(leading.tryFinishTransfer());
        return null;
    }

    // Checks of a planned configuration. They need an established leader.

    /// Returns the configuration with the incarnations of its members, see
    /// [VoterStatus#withIncarnations].
    public QuorumConfig withIncarnations(QuorumConfig next) {
        return role instanceof Leading leading
                ? leading.voterStatus().withIncarnations(next)
                : next;
    }

    /// Replaces this member's provisional host by the one that the other members' files have.
    public QuorumConfig withOwnHost(QuorumConfig next) {
        return state.withOwnHost(next);
    }

    /// Returns whether a quorum of that configuration is in sync with this leader.
    public boolean hasQuorum(QuorumConfig next) {
        return role instanceof Leading leading && leading.voterStatus().hasQuorum(next);
    }

    /// Returns whether a member has caught up with this leader, so that it can become a voter.
    public boolean isCaughtUp(int myid) {
        return role instanceof Leading leading && leading.voterStatus().isCaughtUp(myid);
    }

    /// Returns whether a leadership transfer is in progress, so that requests must wait.
    public boolean isTransferring() {
        return role instanceof Leading leading && leading.isTransferring();
    }

    /// Returns the learners that this leader is still synchronizing, so that log entries and
    /// snapshots must be kept for them; empty if this member does not lead.
    public Set<Integer> laggingLearners() {
        return role instanceof Leading leading ? leading.voterStatus().laggingLearners() : Set.of();
    }

    /// Returns a number that changes with each synchronization of the learner; 0 while it is not
    /// connected.
    ///
    /// After a synchronization the learner resubmits all requests that it does not find in its log.
    /// A request from before must no longer be handled, or it would be executed twice.
    public long syncNumberOf(int learner) {
        return role instanceof Leading leading ? leading.syncNumberOf(learner) : 0;
    }

    /// Sends a message of the layer above in the current epoch.
    public void send(int to, Message message, Consumer<Effect> out) {
        // A Pong vouches for all reports sent before it, so reports must be as urgent as it is.
        out.accept(new Effect.Send(to, epoch(), message, message instanceof Message.Touched));
    }

    /// Returns whether this member still waits for that snapshot download.
    public boolean isFetching(long fetchId) {
        return state.isFetching(fetchId);
    }

    /// Sets the configuration in the snapshot that is installed next.
    public void setFetchedConfiguration(QuorumConfig ensemble) {
        state.fetchedConfiguration = ensemble;
    }

    /// Returns the configuration that this leader should propose now; null if there is none, see
    /// [VoterStatus#configurationToPropose].
    public @Nullable QuorumConfig configurationToPropose() {
        return role instanceof Leading leading
                ? leading.voterStatus().configurationToPropose()
                : null;
    }

    /// Returns what a leader knows about the feature levels of the members; null in other roles.
    public @Nullable FeatureLevels featureLevels() {
        return role instanceof Leading leading ? leading.voterStatus().featureLevels() : null;
    }

    // State for the status and the metrics.

    /// Returns the role as users see it.
    public RoleName role() {
        return switch (role) {
            case Looking _ -> RoleName.LOOKING;
            case Leading leading -> leading.isEstablished() ? RoleName.LEADER : RoleName.LOOKING;
            case Following following -> followerName(following);
        };
    }

    private RoleName followerName(Following following) {
        QuorumConfig.Server self = state.configuration().members().get(state.myid());
        if (!following.isInSync() || self == null) {
            return RoleName.LEARNER;
        }
        if (self.role() == QuorumConfig.Role.OBSERVER) {
            return RoleName.OBSERVER;
        }
        return state.isVoter(state.myid(), state.identity.incarnation())
                ? RoleName.FOLLOWER
                : RoleName.LEARNER;
    }

    /// Returns why this member last began to look for a leader; empty if it has had no leader since
    /// it started.
    public String lookingReason() {
        return lookingReason;
    }

    /// Returns the kind of [#lookingReason()]; null if that is empty.
    public @Nullable LookingCause lookingCause() {
        return lookingCause;
    }

    /// Returns the monotonic time at which the next tick is needed if no event comes before. A time
    /// in the past asks for ticks as often as possible.
    ///
    /// Lets an idle member sleep. Only an established leader and a follower in sync can wait for
    /// their next heartbeat.
    public long tickDueNanos() {
        return switch (role) {
            case Looking _ -> state.nowNanos;
            case Leading leading -> leading.tickDueNanos();
            case Following following -> following.tickDueNanos();
        };
    }

    /// Returns whether this member is in sync, and its whole log is committed and on disk.
    public boolean isSettled() {
        return isInSync()
                && !isTransferring()
                && state.history.committedZxid() == state.history.lastZxid()
                && state.isPersisted(state.lastDiskOpId());
    }

    /// Returns whether pings are slow because all members are idle.
    public boolean isIdle() {
        return state.idleExtensionNanos() > 0;
    }

    /// Returns whether this member is an established leader, or in sync with one.
    public boolean isInSync() {
        return switch (role) {
            case Looking _ -> false;
            case Leading leading -> leading.isEstablished();
            case Following following -> following.isInSync();
        };
    }

    /// Returns the latest time on this member's monotonic clock at which its leader was certainly
    /// still leader and had received everything that this member had sent until then.
    ///
    /// No other leader was established before that time, and each new leader restarts all session
    /// timeouts. So no session that this member had reported by then expires earlier than one
    /// timeout after it.
    public long confirmedNanos() {
        return state.confirmedNanos;
    }

    /// Returns whether this member leads and is a quorum by itself, so that nobody else can be
    /// elected.
    public boolean isQuorumAlone() {
        return role instanceof Leading leading
                && leading.isEstablished()
                && leading.isQuorumAlone();
    }

    /// Returns whether this member leads and is a quorum together with that learner. A request of
    /// the learner in this epoch then proves what a quorum check would (safety rule 6).
    public boolean isQuorumWith(int learner, long incarnation) {
        return role instanceof Leading leading && leading.isQuorumWith(learner, incarnation);
    }

    /// Returns whether this member looks for a leader and cannot expect one, so that its clients
    /// should go elsewhere.
    public boolean isStranded() {
        return role instanceof Looking looking && looking.isStranded();
    }

    /// Returns the pairs of running members that have not reached each other for some seconds.
    public List<Cut> cuts() {
        return state.reachability.lastingCuts();
    }

    /// Returns whether this member's leader, which may be this member, is known to be established.
    public boolean hasEstablishedLeader() {
        return isInSync()
                || (role instanceof Following following
                        && following.isLeaderEstablishedWithoutThis());
    }

    /// Returns why this member has left its role for being too slow; null if it has not, or is in
    /// sync again.
    public @Nullable String fellBehindReason() {
        return isInSync() ? null : state.fellBehindReason;
    }

    /// Returns why this member makes too little progress to be ready for clients; null if it does
    /// not.
    public @Nullable String reasonUnhealthy() {
        Progress progress = state.progress;
        return progress.exceedsSyncLimit(progress.disk().stalledNanos())
                ? progress.describeDiskStall()
                : fellBehindReason();
    }

    /// Returns the age of the oldest write that is not on this member's disk; 0 if there is none.
    public long unsyncedNanos() {
        return state.progress.disk().behindNanos();
    }

    /// Returns the round trip to the most distant voter; 0 if none was measured.
    public long roundTripNanos() {
        return state.roundTripNanos;
    }

    /// Returns how many transactions this process has committed before the leader's `Commit`.
    public long earlyCommits() {
        return state.earlyCommits;
    }

    /// Returns whether this member accepts no entries, since its disk is full and a quorum has
    /// space without it.
    public boolean isPaused() {
        return role instanceof Following following && following.isPaused();
    }

    /// Returns whether this member leads while no quorum has free disk space, so that writes which
    /// grow the data must be rejected (safety rule 13).
    public boolean isOutOfSpace() {
        return role instanceof Leading leading && leading.isOutOfSpace();
    }

    /// Returns the myid of the current leader, which may be this member; 0 for none.
    public int leader() {
        return switch (role) {
            case Looking _ -> 0;
            case Leading _ -> state.myid();
            case Following following -> following.leader();
        };
    }

    /// Returns the epoch of the current leadership; 0 for none.
    public long epoch() {
        return switch (role) {
            case Looking _ -> 0;
            case Leading leading -> leading.epoch();
            case Following following -> following.epoch();
        };
    }

    /// Returns the latest epoch whose whole initial history the log holds.
    public long currentEpoch() {
        return state.logEpoch();
    }

    /// Returns whether the log may lack writes that this member has acknowledged (safety rule 22).
    public boolean isLogDamaged() {
        return state.damage != null;
    }

    /// Returns whether the log is known to lack entries that it once had.
    public boolean lacksEntries() {
        return state.lacksEntries();
    }

    /// Returns why a damaged log or a copy of a disk keeps a majority from electing a leader; null
    /// if nothing does.
    public @Nullable String electionObstacle() {
        return role instanceof Looking looking ? looking.electionObstacle() : null;
    }

    public long acceptedEpoch() {
        return state.acceptedEpoch;
    }

    public MemberIdentity identity() {
        return state.identity;
    }

    public RecentLog history() {
        return state.history;
    }

    /// Returns the end of the log on disk.
    public long durableZxid() {
        return state.durableZxid();
    }

    /// Returns the committed configuration. Version 0 stands for the declared members, before any
    /// configuration is committed.
    public QuorumConfig configuration() {
        return state.configuration();
    }

    /// Returns whether this leader should transfer leadership on its own: it may not lead in the
    /// committed configuration, or its disk is full while a quorum has space.
    public boolean shouldTransfer() {
        QuorumConfig committed = state.configuration();
        boolean votes =
                committed.isVoter(state.myid(), state.identity.incarnation())
                        && committed.mayLead(state.myid());
        return role instanceof Leading leading
                && leading.nextZxid() != 0
                && (!votes || (state.diskFull && !leading.isOutOfSpace()));
    }

    public boolean isConfigurationPending() {
        return state.isConfigurationPending();
    }

    /// Returns the state of all voters, this member included; empty if this member does not lead.
    public List<VoterInfo> voters() {
        if (!(role instanceof Leading leading) || !leading.isEstablished()) {
            return List.of();
        }
        VoterStatus status = leading.voterStatus();
        return state.configuration().members().values().stream()
                .filter(member -> member.role() == QuorumConfig.Role.PARTICIPANT)
                .map(member ->
                        new VoterInfo(
                                member.myid(),
                                member.incarnation(),
                                status.isConnected(member.myid()),
                                status.isInSync(member.myid()),
                                status.lag(member.myid()),
                                status.lagNanos(member.myid()),
                                status.reasonsNotToStop(member.myid()),
                                status.successors().obstacle(member.myid()) == null))
                .toList();
    }

    /// Returns all learners that are not voters; empty if this member does not lead.
    public List<LearnerInfo> learners() {
        return role instanceof Leading leading
                ? leading.voterStatus().nonVotingLearners()
                : List.of();
    }

    /// Returns why this member should not stop now, as the leader last reported; null if this
    /// member is not in sync with a leader.
    public @Nullable List<String> reasonsNotToStop() {
        return switch (role) {
            case Looking _ -> null;
            case Leading leading ->
                    leading.isEstablished()
                            ? leading.voterStatus().reasonsNotToStop(state.myid())
                            : null;
            case Following following -> following.isInSync() ? following.reasonsNotToStop() : null;
        };
    }
}
