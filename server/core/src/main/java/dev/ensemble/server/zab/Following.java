package dev.ensemble.server.zab;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.Payload;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.zab.liveness.FollowerHealth;
import dev.ensemble.server.zab.liveness.Liveness;

import java.util.List;

/// The role of a member that has chosen a leader: discovery, synchronization and broadcast from the
/// learner's side.
///
/// Observers, and members that are not voters yet, go through the same phases; the leader does not
/// count their acks. The phases are those of [Phase], in order. Any failure leads back to
/// [Looking].
final class Following implements Role {
    private enum Phase {
        /// Waiting until everything that the previous role wrote is on disk, so that no write of
        /// that role is acked in this one (safety rule 3).
        AWAITING_DISK,
        /// FOLLOWERINFO is sent; waiting for LEADERINFO.
        CONNECTING,
        /// Like [#CONNECTING], and writing the [early promise][#promiseEarly].
        PROMISING_EARLY,
        /// Like [#CONNECTING], and the early promise is sent.
        PROMISED_EARLY,
        /// Writing the new epoch to disk, which makes it a promise.
        PROMISING,
        /// ACKEPOCH is sent; waiting for DIFF, TRUNC or SNAP.
        PROMISED,
        /// DIFF was received, and the leader is sending what this log lacks.
        APPENDING,
        /// The same after TRUNC.
        REPLACING,
        /// Downloading or installing a snapshot.
        FETCHING_SNAPSHOT,
        /// NEWLEADER was received; waiting until the data and the new epoch are on disk.
        STORING,
        /// NEWLEADER is acked; waiting for UPTODATE.
        AWAITING_UPTODATE,
        BROADCAST,
        /// This disk is full, and a quorum has space without this member: it accepts no more
        /// entries until the leader resumes it.
        PAUSED
    }

    /// How this member chose its leader.
    enum Origin {
        ELECTION,
        /// The previous leader named it as successor. The successor may not know that yet, so it
        /// may still report that it follows the previous leader.
        TRANSFER,
        /// The same, and this log holds the whole previous epoch, which is committed and closed.
        TRANSFER_WITH_FINAL_LOG
    }

    private final PeerState state;
    private final Peer peer;
    private final int leader;
    private long syncDeadlineNanos;

    private final Origin origin;
    private Phase phase = Phase.AWAITING_DISK;
    private long epoch;

    /// The epoch that this member promises without waiting for LEADERINFO; 0 for none. See
    /// [#promiseEarly].
    private long earlyEpoch;

    private long awaitedDiskOpId;
    private long snapshotZxid;
    private long ackedZxid;

    /// Number of the last heartbeat that was answered with its own number. During synchronization
    /// such a reply asks the leader for the next chunk (see [LogFeed]). A member whose disk is
    /// behind repeats the previous number, and the leader waits.
    private long answeredHeartbeat;

    private long leaderHeardNanos;

    /// When this member last answered a heartbeat while in sync; 0 if never.
    private long pongSentNanos;

    /// The commit point in the leader's latest heartbeat.
    private long leaderCommittedZxid;

    /// The state that the leader last reported for itself.
    private Message.State leaderState = Message.State.LOOKING;

    private FollowerHealth health;

    /// Acks since this member last got in sync. Used in [Phase#BROADCAST] only.
    private EarlyCommit earlyCommit;

    private List<String> reasonsNotToStop = List.of("the leader has not reported yet");

    /// @param syncDeadlineNanos monotonic time by which this member must be in sync
    Following(Peer peer, int leader, Origin origin, long syncDeadlineNanos) {
        this.peer = peer;
        this.state = peer.state;
        this.leader = leader;
        this.origin = origin;
        this.health = new FollowerHealth(state.progress);
        this.earlyCommit = new EarlyCommit(leader, epoch);
        this.leaderHeardNanos = state.nowNanos;
        this.syncDeadlineNanos = syncDeadlineNanos;
    }

    /// @param expectedEpoch the lowest epoch that a leader which is not established yet can choose;
    ///   0 if the leader may be established, or that epoch is unknown
    Role begin(long expectedEpoch) {
        earlyEpoch = expectedEpoch;
        if (!state.links.containsKey(leader)) {
            return peer.lookForLeader(
                    LookingCause.LINK_ENDED, "there is no link to leader " + leader);
        }
        state.broadcast(notification());
        awaitedDiskOpId = state.lastDiskOpId();
        return onPersisted();
    }

    @Override
    public Message.Notification notification() {
        return state.notification(Message.State.FOLLOWING, leader, state.history.lastZxid(), epoch);
    }

    int leader() {
        return leader;
    }

    long epoch() {
        return epoch;
    }

    boolean isInSync() {
        return phase == Phase.BROADCAST;
    }

    /// Returns whether the leader is established while this member's own disk keeps it from
    /// joining.
    boolean isLeaderEstablishedWithoutThis() {
        return leaderState == Message.State.LEADING
                && (isPaused() || state.progress.disk().stalledNanos() > 0);
    }

    boolean isPaused() {
        return phase == Phase.PAUSED;
    }

    List<String> reasonsNotToStop() {
        return reasonsNotToStop;
    }

    /// Returns when the next tick is due, see [Peer#tickDueNanos]: a quarter of an interval after
    /// the next heartbeat is expected.
    long tickDueNanos() {
        return phase == Phase.BROADCAST
                ? leaderHeardNanos
                        + state.idleExtensionNanos()
                        + state.config.timing().heartbeatNanos() * 5 / 4
                : state.nowNanos;
    }

    /// Extends the deadline by the length of a process pause.
    void extendDeadlines(long nanos) {
        syncDeadlineNanos += nanos;
    }

    @Override
    public Role step(Event event) {
        return switch (event) {
            case Event.LinkDown(int from) when from == leader ->
                    peer.lookForLeader(
                            LookingCause.LINK_ENDED,
                            "the link to leader " + leader + " was closed");
            case Event.Received(int from, long incarnation, long messageEpoch, Message message)
                    when from == leader ->
                    received(incarnation, messageEpoch, message);
            case Event.Received(int from, long _, long _, Message.Notification notification) -> {
                answerVote(from, notification);
                yield this;
            }
            case Event.Received(int from, long incarnation, long messageEpoch, Message.Ack ack) -> {
                if (messageEpoch == epoch) {
                    countAck(from, incarnation, ack.zxid());
                }
                yield this;
            }
            case Event.LinkUp(int from, Hello _) -> {
                state.send(from, 0, notification());
                yield this;
            }
            case Event.Persisted _ -> onPersisted();
            case Event.SnapshotFetched(long fetchId) -> {
                if (state.isFetching(fetchId)) {
                    awaitedDiskOpId = state.installSnapshot(snapshotZxid);
                }
                yield this;
            }
            case Event.SnapshotFailed(long fetchId, String reason) -> {
                if (state.isFetching(fetchId)) {
                    state.warn("fetching the snapshot failed: " + reason);
                    yield peer.lookForLeader(
                            LookingCause.SNAPSHOT_FAILED,
                            "fetching the snapshot of leader " + leader + " failed");
                }
                yield this;
            }
            case Event.Tick(Liveness signs) -> tick(signs);
            case Event.LinkDown _,
                    Event.Received _,
                    Event.DiskSpace _,
                    Event.Draining _,
                    Event.LogRead _,
                    Event.EntriesFound _,
                    Event.StaleDisk _ ->
                    this;
        };
    }

    private Role tick(Liveness signs) {
        String failure = signs.failure(leader);
        if (failure != null) {
            return peer.lookForLeader(LookingCause.LEADER_FAILED, failure);
        }
        if (!isPromised() && !state.reachability.reaches(leader)) {
            // A leader closes the link to a silent learner, but may not know of this one.
            return peer.lookForLeader(
                    LookingCause.LEADER_FAILED, "leader " + leader + " does not hear this member");
        }
        String behind =
                isInSync()
                        ? health.tick(
                                leaderCommittedZxid,
                                state.history.committedZxid(),
                                state.durableZxid())
                        : null;
        if (behind != null) {
            state.fellBehindReason = behind;
            // Closing the link discards the proposals that the leader has queued for this member.
            state.out.accept(new Effect.Disconnect(leader, behind));
            return peer.lookForLeader(LookingCause.FELL_BEHIND, behind);
        }
        boolean late =
                state.nowNanos > syncDeadlineNanos
                        && phase != Phase.BROADCAST
                        && phase != Phase.FETCHING_SNAPSHOT
                        && phase != Phase.PAUSED;
        return late
                ? peer.lookForLeader(
                        LookingCause.NOT_IN_SYNC, "not in sync with leader " + leader + " in time")
                : this;
    }

    private void answerVote(int from, Message.Notification notification) {
        if (notification.state() == Message.State.LOOKING) {
            state.send(from, 0, notification());
        }
    }

    private Role received(long incarnation, long messageEpoch, Message message) {
        leaderHeardNanos = state.nowNanos;
        if (message instanceof Message.Notification notification) {
            return onLeaderNotification(notification);
        }
        if (message instanceof Message.Rejected(String reason)) {
            state.warn("leader " + leader + " rejects this member: " + reason);
            return peer.lookForLeaderLater(
                    LookingCause.REJECTED, "leader " + leader + " rejects this member: " + reason);
        }
        if (message instanceof Message.LeaderInfo(String ensembleId, long attempt)) {
            boolean isAnswer = attempt == state.followAttempts || attempt == 0;
            return phase != Phase.AWAITING_DISK && !isPromised() && isAnswer
                    ? promiseEpoch(messageEpoch, ensembleId)
                    : this;
        }
        if (!isPromised() || messageEpoch != epoch) {
            return this; // It belongs to an earlier leadership.
        }
        return receivedInEpoch(incarnation, message);
    }

    private Role onLeaderNotification(Message.Notification notification) {
        answerVote(leader, notification);
        leaderState = notification.state();
        if (notification.state() != Message.State.LOOKING) {
            state.electionRound =
                    Math.max(
                            state.electionRound,
                            notification.round()); // so that all start in the same round
        }
        boolean leads =
                switch (notification.state()) {
                    case LEADING, PREPARING -> true;
                    case FOLLOWING -> origin != Origin.ELECTION && !isPromised();
                    // Until the leader notices that it is elected, it may resend the vote by which
                    // this member chose it.
                    case LOOKING ->
                            !isPromised()
                                    && notification.leader() == leader
                                    && notification.round() == state.electionRound;
                };
        return leads
                ? this
                : peer.lookForLeader(
                        LookingCause.LEADER_RESIGNED, "member " + leader + " is no longer leader");
    }

    private boolean isPromised() {
        return phase.compareTo(Phase.PROMISING) >= 0;
    }

    /// Returns whether the promise of this epoch went to this leader, and not to another one.
    private boolean promiseCounts() {
        return state.promisedTo == leader;
    }

    private boolean awaitsNewLeader() {
        return phase == Phase.APPENDING || phase == Phase.REPLACING;
    }

    /// Returns whether this log is a prefix of the leader's, so that its proposals and commits
    /// apply.
    private boolean takesEntries() {
        return awaitsNewLeader() || (phase.compareTo(Phase.STORING) >= 0 && !isPaused());
    }

    private Role promiseEpoch(long newEpoch, String ensembleId) {
        if (newEpoch < state.acceptedEpoch) {
            return peer.lookForLeader(
                    LookingCause.LATER_EPOCH,
                    "leader "
                            + leader
                            + " proposes an epoch below the promised "
                            + state.acceptedEpoch);
        }
        epoch = newEpoch;
        if (newEpoch > state.acceptedEpoch) {
            state.promisedTo = leader;
        }
        state.becomeMember(ensembleId, peer.bootstrap.foundersKnownTo(leader));
        if (newEpoch > state.acceptedEpoch) {
            state.storeAcceptedEpoch(newEpoch);
        }
        if (phase == Phase.PROMISED_EARLY && newEpoch == earlyEpoch) {
            phase = Phase.PROMISED; // The leader treats the early promise as the reply.
            return this;
        }
        phase = Phase.PROMISING;
        awaitedDiskOpId = state.lastDiskOpId();
        return onPersisted();
    }

    /// Promises the expected epoch without waiting for LEADERINFO, which saves a round trip (safety
    /// rule 10). It is a promise like any other: to one leader only, and on disk before it is sent.
    /// If the leader chooses a later epoch, it ignores this promise and asks for another.
    ///
    /// After a leadership transfer every possible leader of the next epoch begins with the same
    /// log. A member that has it is already synchronized, and makes that epoch current in the same
    /// write.
    private void promiseEarly() {
        if (earlyEpoch <= state.acceptedEpoch
                || state.identity.state() != MemberIdentity.State.MEMBER
                || !state.overlapsPhasesWith(leader)) {
            return;
        }
        // A member with a full or slow disk must not look newer than the others in an election.
        boolean isSynchronized =
                origin == Origin.TRANSFER_WITH_FINAL_LOG
                        && !state.diskFull
                        && state.fellBehindReason == null;
        phase = Phase.PROMISING_EARLY;
        state.promisedTo = leader;
        awaitedDiskOpId =
                isSynchronized
                        ? state.storeEpochs(earlyEpoch, earlyEpoch)
                        : state.storeAcceptedEpoch(earlyEpoch);
    }

    private Message.AckEpoch ackEpoch(boolean promised) {
        return new Message.AckEpoch(
                promised,
                state.logEpoch(),
                state.history.lastZxid(),
                state.history.epochEnds(),
                state.damage);
    }

    private void sendAckEpoch() {
        state.send(leader, epoch, ackEpoch(promiseCounts()));
        phase = Phase.PROMISED;
    }

    /// Continues with the step that waited for the disk. The order keeps data safe: the promised
    /// epoch is on disk before ACKEPOCH; data, and after it the current epoch, before the ack of
    /// NEWLEADER (C7, C8); and no proposal is acked before NEWLEADER (C9).
    private Role onPersisted() {
        switch (phase) {
            case AWAITING_DISK -> {
                if (state.isPersisted(awaitedDiskOpId)) {
                    phase = Phase.CONNECTING;
                    state.followAttempts++;
                    state.send(
                            leader,
                            0,
                            new Message.FollowerInfo(state.acceptedEpoch, state.followAttempts));
                    promiseEarly();
                }
            }
            case PROMISING_EARLY -> {
                if (state.isPersisted(awaitedDiskOpId)) {
                    phase = Phase.PROMISED_EARLY;
                    state.send(leader, earlyEpoch, ackEpoch(true));
                }
            }
            case PROMISING -> {
                if (state.isPersisted(awaitedDiskOpId)) {
                    sendAckEpoch();
                }
            }
            case FETCHING_SNAPSHOT -> {
                if (awaitedDiskOpId != 0 && state.isPersisted(awaitedDiskOpId)) {
                    // The snapshot may have taken longer than the whole time limit.
                    syncDeadlineNanos = state.nowNanos + state.config.timing().joinNanos();
                    sendAckEpoch();
                }
            }
            case STORING -> {
                if (state.isPersisted(awaitedDiskOpId)) {
                    phase = Phase.AWAITING_UPTODATE;
                    if (state.diskFull) {
                        // Tell the leader of the full disk before it counts this member as one with
                        // space.
                        state.send(leader, epoch, new Message.Pong(0, true, 0));
                    }
                    state.send(leader, epoch, new Message.AckNewLeader());
                    ackDurable();
                }
            }
            case AWAITING_UPTODATE, BROADCAST -> ackDurable();
            case CONNECTING, PROMISED_EARLY, PROMISED, APPENDING, REPLACING, PAUSED -> {}
        }
        return this;
    }

    private void ackDurable() {
        if (state.durableZxid() > ackedZxid) {
            ackedZxid = state.durableZxid();
            var ack = new Message.Ack(ackedZxid);
            state.send(leader, epoch, ack, isInSync());
            shareAck(ack);
            countAck(state.myid(), state.identity.incarnation(), ackedZxid);
        }
    }

    /// Sends an ack to the followers that need it for an [EarlyCommit].
    private void shareAck(Message.Ack ack) {
        if (!isInSync() || !state.sharesAcks()) {
            return;
        }
        for (int other : state.links.keySet()) {
            if (EarlyCommit.needsAcksOfFollowers(state.configuration(), leader, other)) {
                state.send(other, epoch, ack, true);
            }
        }
    }

    /// Counts an ack of this epoch, and commits what a quorum is now known to have on disk.
    private void countAck(int from, long incarnation, long zxid) {
        if (isInSync()) {
            earlyCommit.onAck(from, incarnation, zxid);
            long provenZxid = earlyCommit.committedZxid(state.configurationsInForce());
            state.earlyCommits += state.commit(provenZxid);
        }
    }

    private Role receivedInEpoch(long incarnation, Message message) {
        switch (message) {
            case Message.Diff _ when phase == Phase.PROMISED -> phase = Phase.APPENDING;
            case Message.Trunc(long zxid) when phase == Phase.PROMISED || awaitsNewLeader() -> {
                return truncate(zxid);
            }
            case Message.Snap(long zxid) when phase == Phase.PROMISED -> {
                phase = Phase.FETCHING_SNAPSHOT;
                snapshotZxid = zxid;
                awaitedDiskOpId = 0;
                state.fetchSnapshot(leader, epoch, zxid);
            }
            case Message.Proposal(long zxid, Payload payload) when takesEntries() -> {
                return append(zxid, payload);
            }
            case Message.Commit(long zxid) when takesEntries() -> state.commit(zxid);
            case Message.Ack(long zxid) -> countAck(leader, incarnation, zxid);
            case Message.NewLeader(long zxid) when awaitsNewLeader() -> {
                return onNewLeader(zxid);
            }
            case Message.UpToDate(long committed) when phase == Phase.AWAITING_UPTODATE ->
                    beginBroadcast(committed);
            case Message.Ping ping -> {
                return onPing(ping);
            }
            case Message.TransferLeadership(int successor, long lastZxid) -> {
                return peer.onTransfer(
                        successor,
                        isInSync() && lastZxid != 0 && lastZxid == state.history.lastZxid());
            }
            case Message.ConnectRejected _, Message.SyncReply _, Message.TreeDigest _
                    when isInSync() ->
                    state.out.accept(new Effect.ForMember(leader, incarnation, message));
            // Messages of a phase that is over, or that a learner never gets, are ignored.
            case Message.Notification _,
                    Message.RepairEntries _,
                    Message.CopyRequest _,
                    Message.CopiedEntries _,
                    Message.FollowerInfo _,
                    Message.LeaderInfo _,
                    Message.AckEpoch _,
                    Message.Diff _,
                    Message.Trunc _,
                    Message.Snap _,
                    Message.Proposal _,
                    Message.Commit _,
                    Message.NewLeader _,
                    Message.AckNewLeader _,
                    Message.UpToDate _,
                    Message.Pong _,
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

    private Role truncate(long zxid) {
        if (zxid < state.history.committedZxid()) {
            // Committed entries are never wrong, so either this disk or the leader's data is
            // corrupt.
            peer.halt(
                    "leader "
                            + leader
                            + " asks to truncate the log to "
                            + Zxid.text(zxid)
                            + ", below the commit point "
                            + Zxid.text(state.history.committedZxid())
                            + ". This member has committed writes that the leader lacks,"
                            + " and keeps them. Deleting its data would lose them; save"
                            + " them first (ensemble salvage)");
            return peer.lookForLeader(
                    LookingCause.PROTOCOL_VIOLATION,
                    "leader " + leader + " asks to truncate committed entries");
        }
        state.truncate(zxid);
        phase = Phase.REPLACING;
        return this;
    }

    private Role append(long zxid, Payload payload) {
        if (!Zxid.follows(state.history.lastZxid(), zxid)) {
            return protocolViolation(
                    "proposal "
                            + Zxid.text(zxid)
                            + " does not follow "
                            + Zxid.text(state.history.lastZxid()));
        }
        state.append(zxid, payload);
        if (awaitsNewLeader()) {
            // A learner that is far behind may take long, as long as data keeps arriving.
            syncDeadlineNanos = state.nowNanos + state.config.timing().joinNanos();
        }
        return this;
    }

    private Role onNewLeader(long zxid) {
        if (zxid != state.history.lastZxid()) {
            return protocolViolation(
                    "NEWLEADER at "
                            + Zxid.text(zxid)
                            + ", log end "
                            + Zxid.text(state.history.lastZxid()));
        }
        // The leader does not wait for the ack of a member that has nothing to store, so
        // UPTODATE may follow at once. After a restart no promise counts, and the current
        // epoch may only have been derived from the log (safety rule 10).
        boolean isStored =
                promiseCounts()
                        && state.currentEpoch == epoch
                        && state.durableZxid() == zxid
                        && phase == Phase.APPENDING
                        && state.damage == null;
        phase = Phase.STORING;
        awaitedDiskOpId = isStored ? 0 : state.storeCurrentEpoch(epoch);
        return onPersisted();
    }

    private void beginBroadcast(long committed) {
        phase = Phase.BROADCAST;
        health = new FollowerHealth(state.progress);
        earlyCommit = new EarlyCommit(leader, epoch);
        state.fellBehindReason = null;
        state.commit(committed);
        state.out.accept(new Effect.RoleChanged());
        state.out.accept(new Effect.InSync(state.takeSnapshotInstalled()));
    }

    private Role onPing(Message.Ping ping) {
        if (!((phase == Phase.PROMISED || awaitsNewLeader()) && state.isDiskBehind())) {
            answeredHeartbeat = ping.heartbeat();
        }
        noteConfirmed(ping.confirmedSentNanos());
        state.send(
                leader,
                epoch,
                new Message.Pong(answeredHeartbeat, state.diskFull, pongSentNanos),
                isInSync());
        leaderCommittedZxid = Math.max(leaderCommittedZxid, ping.committed());
        reasonsNotToStop = ping.safeToStop() ? List.of() : ping.reasonsNotToStop();
        if (ping.pause() != isPaused()) {
            return ping.pause() ? pauseForFullDisk() : resume();
        }
        if (takesEntries()) {
            state.commit(ping.committed());
        }
        return this;
    }

    /// Records the latest time at which the leader is known to have led.
    ///
    /// A leader of the previous release does not report it. The time of the previous Pong is used
    /// instead, which is correct unless that leader has been deposed without knowing it.
    private void noteConfirmed(long confirmedSentNanos) {
        if (phase != Phase.BROADCAST) {
            pongSentNanos = 0;
            return;
        }
        long confirmed = confirmedSentNanos == 0 ? pongSentNanos : confirmedSentNanos;
        if (confirmed != 0 && confirmed != Message.Ping.NONE_CONFIRMED) {
            state.confirmedNanos = confirmed;
        }
        pongSentNanos = state.nowNanos;
    }

    private Role pauseForFullDisk() {
        phase = Phase.PAUSED;
        state.cancelFetch();
        state.out.accept(new Effect.RoleChanged());
        return this;
    }

    /// Continues as after the promise of the epoch: the leader sends what this member has missed
    /// meanwhile.
    private Role resume() {
        phase = Phase.PROMISING;
        syncDeadlineNanos = state.nowNanos + state.config.timing().joinNanos();
        ackedZxid = 0;
        awaitedDiskOpId = state.lastDiskOpId();
        return onPersisted();
    }

    private Role protocolViolation(String problem) {
        state.out.accept(new Effect.Disconnect(leader, "protocol violation: " + problem));
        return peer.lookForLeader(
                LookingCause.PROTOCOL_VIOLATION,
                "protocol violation by leader " + leader + ": " + problem);
    }
}
