package dev.ensemble.server.zab;

import dev.ensemble.server.model.MemberIdentity;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// Leader election, like ZooKeeper's `FastLeaderElection` but with less waiting: a member decides
/// at once when all reachable voters agree, and otherwise a round trip and a few milliseconds after
/// a quorum agrees.
///
/// Only a member that could win is a candidate: it reaches a quorum whose logs are not newer than
/// its own. Votes go only to candidates that the voter reaches (safety rule 23).
///
/// The result is only a hint. Discovery rejects a leader whose log is not the newest of a quorum,
/// so a wrong choice costs time and never data.
final class Looking implements Role {
    /// Interval at which the notification is resent, in heartbeats. A member whose disk keeps it
    /// from voting sends its first notification only after this interval.
    private static final int RESEND_HEARTBEATS = 5;

    /// How many timeouts a member that reaches a quorum waits for it to become available. The
    /// others may need that long to notice that their leader has failed.
    private static final int STRANDED_TIMEOUTS = 3;

    private final PeerState state;
    private final Reachability reachability;
    private final Peer peer;
    private final LogRepair repair;
    private final LogCopy copy;

    /// Disk operation that must be durable before this member votes: everything that its previous
    /// role wrote (safety rule 3).
    private long requiredDiskOpId;

    private final long notBeforeNanos;
    private boolean voting;
    private Vote currentVote = Vote.NONE;
    private final Map<Integer, PeerState.ReceivedVote> votes = new HashMap<>();
    private long decisionDueNanos = Long.MAX_VALUE;
    private long resendDueNanos;
    private long beganNanos;

    /// When this member last had a quorum for an election.
    private long quorumNanos;

    /// When this member last voted for another one, or could win.
    private long voteValidNanos;

    /// @param notBeforeNanos earliest time to vote; a member that a leader rejected waits for a
    ///   while
    Looking(Peer peer, long notBeforeNanos) {
        this.peer = peer;
        this.state = peer.state;
        this.reachability = state.reachability;
        this.repair = new LogRepair(state);
        this.copy = new LogCopy(state, repair);
        this.requiredDiskOpId = state.lastDiskOpId();
        this.notBeforeNanos = notBeforeNanos;
        this.quorumNanos = state.nowNanos;
        this.beganNanos = state.nowNanos;
        scheduleResend();
    }

    /// Returns whether there has been no prospect of a leader for longer than an ordinary failover
    /// takes. A candidate that reports whom it reaches withdraws if it cannot win, so it is worth
    /// waiting for.
    boolean isStranded() {
        return hasLostQuorum() && reachability.reportOf(currentVote.leader()) == null;
    }

    private boolean hasLostQuorum() {
        int timeouts = reachesQuorum() ? STRANDED_TIMEOUTS : 1;
        return state.nowNanos - quorumNanos > timeouts * state.silenceLimitNanos;
    }

    private boolean reachesQuorum() {
        return state.isQuorumOf(reachability.own().reaches());
    }

    /// Extends all deadlines by the length of a process pause.
    void extendDeadlines(long nanos) {
        quorumNanos += nanos;
        beganNanos += nanos;
    }

    /// Starts an election round.
    ///
    /// @return the next role: this one while votes are missing
    Role begin() {
        if (!state.isPersisted(requiredDiskOpId) || state.nowNanos < notBeforeNanos) {
            return this;
        }
        if (peer.bootstrap.tryToForm()) {
            requiredDiskOpId = state.lastDiskOpId();
            voting = false;
            return this;
        }
        voting = true;
        state.electionRound++;
        repair.answer(state.myid(), state.history.lastZxid(), state.electionRound);
        return voteFor(ownVote());
    }

    private Vote ownVote() {
        return couldWin() ? state.ownLog() : Vote.NONE;
    }

    /// All reached members count at first. Those that still follow the lost leader or wait for
    /// their disks are usually about to vote.
    private boolean couldWin() {
        boolean isOverdue =
                state.nowNanos - beganNanos > STRANDED_TIMEOUTS * state.silenceLimitNanos;
        Set<Integer> supporters =
                isOverdue ? reachability.responsive() : new HashSet<>(reachability.own().reaches());
        supporters.removeIf(member -> logOf(member).hasNewerLogThan(state.ownLog()));
        return isEligible() && state.isQuorumOf(supporters);
    }

    private boolean isEligible() {
        return state.mayLead() && !peer.mustAbstain();
    }

    /// Returns the log that a voting member has reported; [Vote#NONE] if it has reported none.
    private Vote logOf(int member) {
        Message.Reach report = reachability.reportOf(member);
        return report == null || report.log() == null ? Vote.NONE : report.log().asVoteFor(member);
    }

    /// Returns the log that this member must copy because nobody can be elected otherwise;
    /// [Vote#NONE] if there is no need.
    private Vote logToCopy() {
        Set<Integer> members = reachability.responsive();
        if (!voting || currentVote.leader() != 0 || !isEligible() || !state.isQuorumOf(members)) {
            return Vote.NONE;
        }
        return members.stream().map(this::logOf).max(Vote::compareTo).orElseThrow();
    }

    /// Adapts the vote to the current reachability. Votes only rise within a round, so withdrawing
    /// one begins the next round.
    private Role reviewVote() {
        if (!voting) {
            return this;
        }
        int candidate = currentVote.leader();
        Vote own = ownVote();
        if (candidate != state.myid() || own.leader() != 0) {
            voteValidNanos = state.nowNanos;
        }
        // The vote of the member with the newer log is usually on its way.
        long patienceNanos = state.config.timing().heartbeatNanos() + state.roundTripNanos;
        if (state.nowNanos - voteValidNanos > patienceNanos
                || (candidate != 0 && !reachability.reaches(candidate))) {
            return begin();
        }
        if (own.compareTo(currentVote) > 0) {
            return voteFor(own);
        }
        if (state.nowNanos - beganNanos > patienceNanos) {
            copy.ask(logToCopy());
        }
        return this;
    }

    private Role voteFor(Vote vote) {
        currentVote = vote;
        voteValidNanos = state.nowNanos;
        decisionDueNanos = Long.MAX_VALUE;
        broadcastVote();
        votes.clear();
        for (var entry : new TreeMap<>(state.latestVotes).entrySet()) {
            Role next = onVote(entry.getKey(), entry.getValue());
            if (next != this) {
                return next;
            }
        }
        return tryDecide();
    }

    private void broadcastVote() {
        scheduleResend();
        state.broadcast(notification());
    }

    private void scheduleResend() {
        resendDueNanos =
                state.nowNanos + RESEND_HEARTBEATS * state.config.timing().heartbeatNanos();
    }

    @Override
    public Message.Notification notification() {
        Message.Reach reach = reachability.own();
        return state.notification(
                        Message.State.LOOKING,
                        voting ? currentVote.leader() : 0,
                        currentVote.zxid(),
                        currentVote.epoch())
                .with(repair.request(), voting ? reach.with(state.logPosition()) : reach);
    }

    @Override
    public Role step(Event event) {
        Role next = handle(event);
        return next == this ? reviewVote() : next;
    }

    private Role handle(Event event) {
        return switch (event) {
            case Event.LinkUp(int from, Hello _) -> {
                repair.linkUp(from);
                state.send(from, 0, notification());
                yield voting && !formNow() ? this : begin();
            }
            case Event.LinkDown(int from) -> {
                votes.remove(from);
                yield this;
            }
            case Event.Received(
                            int from,
                            long incarnation,
                            long _,
                            Message.Notification notification) -> {
                Message.RepairRequest request = notification.repair();
                if (request != null) {
                    repair.answer(from, request.logEnd(), notification.round());
                }
                if (formNow()) {
                    yield begin();
                }
                if (!voting) {
                    yield this;
                }
                if (state.learnCommitted(notification.committed())) {
                    Role next = begin(); // the voters may have changed, and may include this member
                    if (next != this) {
                        yield next;
                    }
                }
                if (notification.state() != Message.State.LOOKING) {
                    yield onLeaderNotification(from, notification);
                }
                yield hasCandidateWithdrawn(from, notification)
                        ? begin()
                        : onVote(from, new PeerState.ReceivedVote(incarnation, notification));
            }
            case Event.Received(int _, long _, long _, Message.RepairEntries run) ->
                    voteAgainIf(voting && repair.append(run));
            case Event.Received(int from, long _, long _, Message.CopyRequest request) -> {
                if (voting) {
                    copy.answer(from, request);
                }
                yield this;
            }
            case Event.Received(int _, long _, long _, Message.CopiedEntries entries) ->
                    voteAgainIf(voting && copy.append(entries));
            case Event.EntriesFound(int member, Message.RepairEntries run) -> {
                if (member == state.myid()) {
                    yield voteAgainIf(voting && repair.append(run));
                }
                if (!copy.onEntriesFound(member, run)) {
                    state.send(member, 0, run);
                }
                yield this;
            }
            case Event.Persisted _ -> voting ? this : begin();
            case Event.Tick _ -> tick();
            case Event.StaleDisk _ ->
                    voting && currentVote.leader() != 0 && peer.mustAbstain() ? begin() : this;
            case Event.Received _,
                    Event.SnapshotFetched _,
                    Event.SnapshotFailed _,
                    Event.DiskSpace _,
                    Event.Draining _,
                    Event.LogRead _ ->
                    this;
        };
    }

    /// Returns whether this member's candidate reports that it is not standing for election with
    /// that log.
    private boolean hasCandidateWithdrawn(int from, Message.Notification notification) {
        return from == currentVote.leader()
                && notification.round() == state.electionRound
                && voteIn(notification).compareTo(currentVote) < 0;
    }

    private static Vote voteIn(Message.Notification notification) {
        return new Vote(notification.leader(), notification.zxid(), notification.peerEpoch());
    }

    /// Stops voting until a change of the log is on disk.
    private Role voteAgainIf(boolean hasLogChanged) {
        if (hasLogChanged) {
            requiredDiskOpId = state.lastDiskOpId();
            voting = false;
        }
        return this;
    }

    private boolean formNow() {
        if (peer.bootstrap.tryToForm()) {
            requiredDiskOpId = state.lastDiskOpId();
            voting = false;
            return true;
        }
        return false;
    }

    private Role tick() {
        if (state.isQuorumOf(reachability.available())
                && (logToCopy().leader() == 0 || repair.isRunning())) {
            quorumNanos = state.nowNanos;
        }
        if (voting && state.nowNanos >= decisionDueNanos) {
            return leadOrFollow();
        }
        if (state.nowNanos >= resendDueNanos) {
            broadcastVote();
        }
        return voting ? this : begin();
    }

    private Role onVote(int from, PeerState.ReceivedVote received) {
        Message.Notification notification = received.notification();
        boolean counts = notification.leader() != 0 && state.isVoter(from, received.incarnation());
        Vote vote = voteIn(notification);
        if (notification.round() > state.electionRound) {
            // Follow the higher round also if the sender has no candidate. Example: member 1 alone
            // knows of the change that makes member 3 a voter. Member 3 has reached round 5 without
            // a candidate, and member 1 is in round 4. It needs the vote of member 3, which never
            // goes back to round 4.
            state.electionRound = notification.round();
            Vote own = ownVote();
            return voteFor(counts && vote.compareTo(own) > 0 && mayVoteFor(vote) ? vote : own);
        }
        if (!counts) {
            // Our configuration may be out of date. Example with five members: while member 1 was
            // down, members 2 and 3 lost their disks and were readmitted with new incarnations.
            // Then members 4 and 5 stop. Member 1 knows the old disks only, so it cannot count the
            // votes of 2 and 3. But they have the newer log and need its vote, so member 1 votes
            // for their candidate.
            boolean knowsMore =
                    notification.leader() != 0
                            && notification.round() == state.electionRound
                            && vote.hasNewerLogThan(state.ownLog());
            return knowsMore && vote.compareTo(currentVote) > 0 && mayVoteFor(vote)
                    ? voteFor(vote)
                    : tryDecide(); // The sender's disk may be the last one in doubt.
        }
        if (notification.round() < state.electionRound) {
            state.send(from, 0, notification());
            return this;
        }
        votes.put(from, received);
        if (vote.compareTo(currentVote) > 0 && mayVoteFor(vote)) {
            return voteFor(vote);
        }
        return tryDecide();
    }

    /// Returns whether this member may vote for that leader.
    ///
    /// Any member with a non-empty disk may vote, even if it is not a voter in the configuration
    /// that it knows. Example: member 3 came back with a new disk and has been readmitted, but does
    /// not know that yet. Member 2 does, and counts its vote. The receiver of a vote decides
    /// whether it counts.
    private boolean mayVoteFor(Vote vote) {
        return maySupportCandidates()
                && !(state.mayLead() && state.ownLog().hasNewerLogThan(vote))
                && (vote.leader() == state.myid()
                        ? couldWin()
                        : reachability.reaches(vote.leader()));
    }

    private boolean maySupportCandidates() {
        return state.identity.state() != MemberIdentity.State.BLANK && !peer.mustAbstain();
    }

    /// Follows a member that reports that it leads. Discovery settles the epoch: if this member has
    /// promised a later one, the leader must choose an even later one.
    private Role onLeaderNotification(int from, Message.Notification notification) {
        if (notification.leader() != from) {
            return notification.leader() == currentVote.leader() ? this : withdrawVote(from);
        }
        if (!reachability.reaches(from)) {
            return this; // It does not hear this member.
        }
        return switch (notification.state()) {
            case LEADING -> peer.follow(from, 0);
            // Example: the log of member 1 ends with an uncommitted change that needs a lost disk,
            // so member 1 sees no quorum. Member 2 was elected with a newer log, and needs member 1
            // to get established. So join a candidate with a newer log, although its voters are not
            // known here; discovery compares the logs again.
            case PREPARING -> {
                boolean isNewer = !state.ownLog().hasNewerLogThan(voteIn(notification));
                // If only this member's epoch is later, that may come from a transfer to the
                // sender. Otherwise following deposes the sender, which helps only if this member
                // can be elected.
                boolean isAsLong =
                        notification.zxid() >= state.history.lastZxid()
                                && (couldWin() || !state.mayLead());
                yield (isNewer || isAsLong) && maySupportCandidates() ? peer.follow(from, 0) : this;
            }
            case LOOKING, FOLLOWING -> this;
        };
    }

    /// Forgets the vote of a member that now follows somebody other than this member's candidate.
    ///
    /// Example: members 1, 2 and 3 of five lose their links to leader 5 and vote for member 3,
    /// which then finds the leader again. Member 1 must not decide for member 3: it would wait for
    /// `initLimit`, and its early promise would depose the leader afterwards.
    private Role withdrawVote(int from) {
        boolean hadVoted = votes.remove(from) != null;
        if (from == currentVote.leader()) {
            return begin();
        }
        return hadVoted ? tryDecide() : this;
    }

    private Role tryDecide() {
        if (currentVote.leader() == 0) {
            return this;
        }
        boolean isUnanimous = !mayCandidateKnowBetter();
        for (var link : state.links.entrySet()) {
            int id = link.getKey();
            isUnanimous &=
                    supportsCurrentVote(id)
                            || !state.isVoter(id, link.getValue().incarnation())
                            || !reachability.reaches(id);
        }
        if (!countVotes().isReached()) {
            decisionDueNanos = Long.MAX_VALUE;
            return this;
        }
        if (isUnanimous) {
            return leadOrFollow();
        }
        if (decisionDueNanos == Long.MAX_VALUE) {
            decisionDueNanos =
                    state.nowNanos
                            + state.config.timing().electionWaitNanos()
                            + state.roundTripNanos;
        }
        return this;
    }

    /// Returns whether the candidate reaches a voter that this member does not, and so may be about
    /// to vote for that one. Following it at once would cause repeated election rounds.
    private boolean mayCandidateKnowBetter() {
        Message.Reach report = reachability.reportOf(currentVote.leader());
        return report != null
                && report.reaches().stream()
                        .anyMatch(id ->
                                state.configuration().isVoter(id) && !reachability.reaches(id));
    }

    private ElectionQuorum countVotes() {
        var quorum = new ElectionQuorum(state, currentVote);
        votes.forEach((id, vote) -> {
            if (supportsCurrentVote(id)) {
                quorum.addSupporter(id, vote.incarnation(), vote.notification().damage());
            }
        });
        state.latestVotes.forEach((id, vote) -> {
            if (!state.isVoter(id, vote.incarnation())) {
                quorum.addWitness(id, vote.notification().damage());
            }
        });
        return quorum;
    }

    /// Returns why a damaged log or a copy of a disk keeps a majority from electing a leader; null
    /// if nothing does.
    @Nullable String electionObstacle() {
        if (peer.mustAbstain() && reachesQuorum()) {
            return "an election could lose acknowledged writes: a copy of the disk of member "
                    + state.myid()
                    + " may have acknowledged some, so that member does not vote. Stop the copy"
                    + " and start the other voters. All data is kept. If they cannot elect a"
                    + " leader, a quorum-loss recovery continues without those writes";
        }
        // The text advises a recovery, which would lose what a running repair is about to find.
        return currentVote.leader() == 0 || repair.isRunning() ? null : countVotes().obstacle();
    }

    private boolean supportsCurrentVote(int member) {
        PeerState.ReceivedVote received = votes.get(member);
        return received != null && voteIn(received.notification()).equals(currentVote);
    }

    private Role leadOrFollow() {
        return currentVote.leader() == state.myid()
                ? peer.lead()
                : peer.follow(currentVote.leader(), currentVote.epoch() + 1);
    }
}
