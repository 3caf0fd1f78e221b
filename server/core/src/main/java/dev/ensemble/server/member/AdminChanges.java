package dev.ensemble.server.member;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.tree.request.Reconfiguration;
import dev.ensemble.server.zab.FeatureLevels;
import dev.ensemble.server.zab.Peer;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/// Handles admin requests on the leader: leadership transfers and membership changes from an
/// administrator or the Kubernetes operator. Clients' `reconfig` requests use the same checks.
///
/// Owned by the peer thread, a part of [Member].
final class AdminChanges implements Reconfiguration.LeaderView {
    /// A leadership transfer in progress.
    ///
    /// @param isForChange whether it was started by a membership change that would remove this
    ///   leader. The reply then redirects the caller to the new leader
    private record PendingTransfer(long adminRequestId, boolean isForChange) {}

    /// A proposed membership change that is not committed yet.
    private record PendingChange(long adminRequestId, long zxid) {}

    private final MemberState state;
    private final Peer peer;

    /// Proposes a transaction and returns its zxid; 0 if nothing can be proposed now.
    private final ToLongFunction<Txn> propose;

    /// Admin requests that wait for the leadership transfer to finish.
    private final List<PendingTransfer> pendingTransfers = new ArrayList<>();

    /// The successor that [#pendingTransfers] wait for after this member has left its role; 0
    /// before.
    private int successor;

    private final ArrayDeque<PendingChange> pendingChanges = new ArrayDeque<>();

    AdminChanges(MemberState state, ToLongFunction<Txn> propose) {
        this.state = state;
        this.peer = state.peer;
        this.propose = propose;
    }

    /// Transfers leadership to the requested member.
    void transferLeadership(Input.TransferLeadership request) {
        int self = peer.identity().myid();
        if (rejectUnlessLeading(request.adminRequestId())
                || rejectOtherVersion(request.adminRequestId(), request.version())) {
            return;
        }
        if (request.to() == self) {
            state.out.accept(
                    new Output.AdminAnswered(
                            request.adminRequestId(), new AdminAnswer.Transferred(self)));
            return;
        }
        String rejection =
                peer.beginTransfer(request.to(), peer.configuration().voters(), state.effects::add);
        if (rejection == null) {
            pendingTransfers.add(new PendingTransfer(request.adminRequestId(), false));
        } else {
            reject(request.adminRequestId(), rejection);
        }
    }

    /// Proposes the requested membership change.
    void changeMembers(Input.ChangeMembers request) {
        if (rejectUnlessLeading(request.adminRequestId())
                || rejectOtherVersion(request.adminRequestId(), request.version())) {
            return;
        }
        QuorumConfig present = peer.configuration();
        var members = new TreeMap<>(present.members());
        request.leaving().forEach(members::remove);
        for (QuorumConfig.Server joining : request.joining()) {
            members.put(joining.myid(), joining);
        }
        QuorumConfig next =
                peer.withIncarnations(peer.withOwnHost(present.with(members, present.groups())));
        if (next.members().equals(present.members())) {
            state.out.accept(
                    new Output.AdminAnswered(
                            request.adminRequestId(), new AdminAnswer.MembershipChanged(present)));
            return;
        }
        String rejection = rejection(present, next);
        if (rejection != null) {
            reject(request.adminRequestId(), rejection);
        } else if (!next.mayLead(peer.identity().myid())) {
            transferFirst(request.adminRequestId(), next);
        } else {
            proposeChange(request.adminRequestId(), next);
        }
    }

    /// Proposes the highest feature level of this release, if every member supports it.
    void raiseFeatureLevel(long adminRequestId) {
        if (rejectUnlessLeading(adminRequestId)) {
            return;
        }
        FeatureLevels levels = Objects.requireNonNull(peer.featureLevels());
        QuorumConfig present = peer.configuration();
        String obstacle = isPending() ? "a membership change is in progress" : levels.obstacle();
        if (obstacle != null) {
            reject(adminRequestId, obstacle);
        } else if (levels.supported() > present.featureLevel()) {
            proposeChange(adminRequestId, present.withFeatureLevel(levels.supported()));
        } else {
            state.out.accept(
                    new Output.AdminAnswered(
                            adminRequestId, new AdminAnswer.MembershipChanged(present)));
        }
    }

    private void proposeChange(long adminRequestId, QuorumConfig next) {
        long zxid = propose.applyAsLong(new Txn.Configure(next));
        if (zxid == 0) {
            reject(adminRequestId, "this member is transferring its leadership");
        } else {
            pendingChanges.addLast(new PendingChange(adminRequestId, zxid));
        }
    }

    private @Nullable String rejection(QuorumConfig present, QuorumConfig next) {
        if (isPending()) {
            return "a membership change is in progress";
        }
        if (next.voters().isEmpty()) {
            return "no voter would be left";
        }
        if (present.groups().areDefined()) {
            return "with groups and weights single members cannot be changed: use reconfig with"
                    + " the complete list of members";
        }
        for (int voter : next.voters()) {
            if (!present.isVoter(voter) && !peer.isCaughtUp(voter)) {
                return "member "
                        + voter
                        + " is not connected, or has not caught up with the leader yet";
            }
        }
        return peer.hasQuorum(next) ? null : "no quorum of the new voters is in sync";
    }

    /// Transfers leadership instead of proposing the change, since a leader must not commit a
    /// change that ends its own leadership.
    private void transferFirst(long adminRequestId, QuorumConfig next) {
        String rejection = peer.beginTransfer(0, next.possibleLeaders(), state.effects::add);
        if (rejection != null) {
            reject(
                    adminRequestId,
                    "the change would remove the leader, which cannot transfer"
                            + " leadership: "
                            + rejection);
        } else {
            pendingTransfers.add(new PendingTransfer(adminRequestId, true));
        }
    }

    // View of the leader that [Reconfiguration] checks a client's `reconfig` against.

    @Override
    public boolean isPending() {
        return peer.isConfigurationPending() || peer.configuration().version() == 0;
    }

    @Override
    public QuorumConfig withIncarnations(QuorumConfig next) {
        return peer.withIncarnations(next);
    }

    @Override
    public boolean hasQuorum(QuorumConfig next) {
        return peer.hasQuorum(next);
    }

    /// Returns whether the transaction is a configuration in which this leader cannot lead.
    boolean endsLeadership(Txn txn) {
        return txn instanceof Txn.Configure(QuorumConfig next)
                && !next.mayLead(peer.identity().myid());
    }

    /// Begins a leadership transfer to a member that can lead in the new configuration.
    ///
    /// @return whether it has begun
    boolean beginTransfer(Txn txn) {
        return txn instanceof Txn.Configure(QuorumConfig next)
                && peer.beginTransfer(0, next.possibleLeaders(), state.effects::add) == null;
    }

    /// Rejects the request if this member is not the leader.
    private boolean rejectUnlessLeading(long adminRequestId) {
        if (peer.nextZxid() != 0 || peer.isTransferring()) {
            return false;
        }
        int leader = peer.leader() == peer.identity().myid() ? 0 : peer.leader();
        var answer = new AdminAnswer.NotLeader("this member is not the leader", leader);
        state.out.accept(new Output.AdminAnswered(adminRequestId, answer));
        return true;
    }

    /// Rejects a request that was made for an outdated configuration. A negative version matches
    /// any.
    private boolean rejectOtherVersion(long adminRequestId, long version) {
        if (version < 0 || version == peer.configuration().version()) {
            return false;
        }
        reject(adminRequestId, "the configuration version has changed: read it and retry");
        return true;
    }

    void reject(long adminRequestId, String reason) {
        var answer = new AdminAnswer.Rejected(reason, peer.configuration().version());
        state.out.accept(new Output.AdminAnswered(adminRequestId, answer));
    }

    /// Answers the waiting requests, since this member remains leader.
    void transferFailed(int to) {
        for (PendingTransfer transfer : pendingTransfers) {
            String reason =
                    "member " + to + " did not catch up in time; this member remains leader";
            var answer = new AdminAnswer.TransferFailed(reason, peer.configuration().version());
            state.out.accept(new Output.AdminAnswered(transfer.adminRequestId(), answer));
        }
        pendingTransfers.clear();
    }

    /// Answers the requests whose configuration is committed now.
    void committed(QuorumConfig ensemble) {
        while (!pendingChanges.isEmpty()
                && pendingChanges.peekFirst().zxid() <= ensemble.version()) {
            long adminRequestId = pendingChanges.removeFirst().adminRequestId();
            state.out.accept(
                    new Output.AdminAnswered(
                            adminRequestId, new AdminAnswer.MembershipChanged(ensemble)));
        }
    }

    /// Answers the transfer requests once the successor is established or has failed.
    void answerFinishedTransfer() {
        if (pendingTransfers.isEmpty()) {
            successor = 0;
            return;
        }
        boolean followsSuccessor = successor != 0 && peer.leader() == successor;
        if (peer.isTransferring() || (followsSuccessor && !peer.hasEstablishedLeader())) {
            return;
        }
        for (PendingTransfer transfer : pendingTransfers) {
            AdminAnswer answer;
            if (!followsSuccessor) {
                answer =
                        new AdminAnswer.NotLeader(
                                "the leadership transfer failed, and the members are electing"
                                        + " a leader: "
                                        + peer.lookingReason(),
                                0);
            } else if (transfer.isForChange()) {
                answer =
                        new AdminAnswer.NotLeader(
                                "the change would remove the leader, which has transferred"
                                        + " leadership: retry on the new leader",
                                successor);
            } else {
                answer = new AdminAnswer.Transferred(successor);
            }
            state.out.accept(new Output.AdminAnswered(transfer.adminRequestId(), answer));
        }
        pendingTransfers.clear();
        successor = 0;
    }

    /// Answers all pending requests when this member stops being leader.
    void leadershipLost() {
        if (successor == 0) {
            successor = peer.leader();
        }
        answerFinishedTransfer();
        for (PendingChange change : pendingChanges) {
            String reason =
                    "this member is no longer leader: read the configuration to see whether the"
                            + " change was made";
            state.out.accept(
                    new Output.AdminAnswered(
                            change.adminRequestId(),
                            new AdminAnswer.NotLeader(reason, peer.leader())));
        }
        pendingChanges.clear();
    }
}
