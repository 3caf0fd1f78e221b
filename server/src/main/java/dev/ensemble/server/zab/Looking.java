package dev.ensemble.server.zab;

import dev.ensemble.server.model.MemberIdentity;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/// Leader election, as ZooKeeper's `FastLeaderElection`, with less waiting: a member decides at
/// once when all reachable voters agree, and otherwise a round trip and a few milliseconds after a
/// quorum agrees.
///
/// The result is only a hint. Discovery refuses a leader whose log is not the newest of a quorum,
/// so a wrong choice costs time and never data.
final class Looking implements Role {
    /// Interval at which a vote is sent again, in heartbeats. Links lose nothing, so this only
    /// covers notifications that a full send queue dropped.
    private static final int RESEND_HEARTBEATS = 5;

    private final PeerState state;
    private final Peer peer;
    private final LogRepair repair;

    /// Disk operation that must be durable before this member votes: everything that its previous
    /// role wrote (safety rule 3).
    private long requiredDiskOpId;

    private final long notBeforeNanos;
    private boolean voting;
    private Vote currentVote = Vote.NONE;
    private final Map<Integer, PeerState.ReceivedVote> votes = new HashMap<>();
    private long decisionDueNanos = Long.MAX_VALUE;
    private long resendDueNanos;

    /// When this member last had links to a quorum.
    private long quorumLinkedNanos;

    /// @param notBeforeNanos earliest time to vote; a member that a leader rejected waits for a
    ///   while
    Looking(Peer peer, long notBeforeNanos) {
        this.peer = peer;
        this.state = peer.state;
        this.repair = new LogRepair(state);
        this.requiredDiskOpId = state.lastDiskOpId();
        this.notBeforeNanos = notBeforeNanos;
        this.quorumLinkedNanos = state.nowNanos;
    }

    /// {@return whether this member has had no links to a quorum for so long that it is no short
    /// interruption}
    boolean isWithoutQuorum() {
        return state.nowNanos - quorumLinkedNanos > state.silenceLimitNanos;
    }

    /// Extends all deadlines by a time in which this process did not run.
    void extendDeadlines(long nanos) {
        quorumLinkedNanos += nanos;
    }

    /// Starts an election round.
    ///
    /// @return the role to be in afterwards: this one while votes are missing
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
        return state.mayLead() && !peer.mustAbstain() ? state.ownLog() : Vote.NONE;
    }

    private Role voteFor(Vote vote) {
        currentVote = vote;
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
        resendDueNanos = state.nowNanos + RESEND_HEARTBEATS * state.config.heartbeatNanos();
        state.broadcast(notification());
    }

    @Override
    public Message.Notification notification() {
        return state.notification(
                        Message.State.LOOKING,
                        voting ? currentVote.leader() : 0,
                        currentVote.zxid(),
                        currentVote.epoch())
                .with(repair.request());
    }

    @Override
    public Role step(Event event) {
        return switch (event) {
            case Event.LinkUp(int from, Hello _) -> {
                repair.linkUp(from);
                state.send(from, 0, notification());
                yield voting && !formNow() ? this : begin();
            }
            case Event.LinkDown(int from) -> {
                votes.remove(from);
                // A leader that this member cannot reach is no use: vote anew.
                yield voting && currentVote.leader() == from ? begin() : this;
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
                    Role next =
                            begin(); // the voters may be others now, and this member one of them
                    if (next != this) {
                        yield next;
                    }
                }
                yield notification.state() == Message.State.LOOKING
                        ? onVote(from, new PeerState.ReceivedVote(incarnation, notification))
                        : onLeaderNotification(from, notification);
            }
            case Event.Received(int _, long _, long _, Message.RepairEntries run) -> append(run);
            case Event.EntriesFound(int member, Message.RepairEntries run) -> {
                if (member == state.myid()) {
                    yield append(run);
                }
                state.send(member, 0, run);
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
                    Event.LogRead _ ->
                    this;
        };
    }

    /// Takes entries from [LogRepair], and votes again once they are on disk.
    private Role append(Message.RepairEntries run) {
        if (voting && repair.append(run)) {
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
        if (state.isQuorum(linkedMembers())) {
            quorumLinkedNanos = state.nowNanos;
        }
        if (!voting) {
            return begin();
        }
        if (state.nowNanos >= decisionDueNanos) {
            return leadOrFollow();
        }
        if (state.nowNanos >= resendDueNanos) {
            broadcastVote();
        }
        return this;
    }

    /// {@return the incarnations of this member and of all members that it has a link to}
    private Map<Integer, Long> linkedMembers() {
        var linked = new HashMap<Integer, Long>();
        state.links.forEach((myid, hello) -> linked.put(myid, hello.incarnation()));
        linked.put(state.myid(), state.identity.incarnation());
        return linked;
    }

    private Role onVote(int from, PeerState.ReceivedVote received) {
        Message.Notification notification = received.notification();
        boolean counts = notification.leader() != 0 && state.isVoter(from, received.incarnation());
        Vote vote = new Vote(notification.leader(), notification.zxid(), notification.peerEpoch());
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

    /// {@return whether this member may vote for that leader}
    ///
    /// Any member may whose disk is not empty, even if it is no voter in the configuration that it
    /// knows. Example: member 3 came back with a new disk and has been readmitted, but has not
    /// heard so. Member 2 has, and counts its vote. The receiver of a vote decides whether it
    /// counts.
    private boolean mayVoteFor(Vote vote) {
        return maySupportCandidates()
                && (vote.leader() == state.myid()
                        ? state.mayLead()
                        : state.links.containsKey(vote.leader()));
    }

    private boolean maySupportCandidates() {
        return state.identity.state() != MemberIdentity.State.BLANK && !peer.mustAbstain();
    }

    /// Follows a member that says that it leads. Discovery settles the epoch: if this member has
    /// promised a later one, the leader must take one that is later still.
    private Role onLeaderNotification(int from, Message.Notification notification) {
        if (notification.leader() != from) {
            return notification.leader() == currentVote.leader() ? this : withdrawVote(from);
        }
        return switch (notification.state()) {
            case LEADING -> peer.follow(from, 0);
            // Example: the log of member 1 ends with an uncommitted change that needs a lost disk,
            // so member 1 sees no quorum. Member 2 was elected with a newer log, and needs member 1
            // to get established. So join a candidate with a newer log, although its voters are not
            // known here; discovery compares the logs again.
            case PREPARING -> {
                boolean newer =
                        notification.peerEpoch() > state.logEpoch()
                                || notification.zxid() >= state.history.lastZxid();
                yield newer && maySupportCandidates() ? peer.follow(from, 0) : this;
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
        boolean isUnanimous = true;
        for (var link : state.links.entrySet()) {
            int id = link.getKey();
            isUnanimous &=
                    supportsCurrentVote(id) || !state.isVoter(id, link.getValue().incarnation());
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
                    state.nowNanos + state.config.electionWaitNanos() + state.roundTripNanos;
        }
        return this;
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
        if (peer.mustAbstain() && state.isQuorum(linkedMembers())) {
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
        return received != null && isCurrentVote(received.notification());
    }

    private boolean isCurrentVote(Message.Notification notification) {
        return notification.leader() == currentVote.leader()
                && notification.zxid() == currentVote.zxid()
                && notification.peerEpoch() == currentVote.epoch();
    }

    private Role leadOrFollow() {
        return currentVote.leader() == state.myid()
                ? peer.lead()
                : peer.follow(currentVote.leader(), currentVote.epoch() + 1);
    }
}
