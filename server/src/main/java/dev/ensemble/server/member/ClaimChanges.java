package dev.ensemble.server.member;

import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.ClaimChange;

import java.util.ArrayDeque;
import java.util.function.ToLongFunction;

/// Carries out an operator's changes of claimed znodes on the leader, as ordinary transactions.
///
/// Owned by the peer thread, a part of [Proposer].
final class ClaimChanges {
    /// A request that is answered once a transaction is committed.
    ///
    /// @param isProposed whether the request made that transaction. Otherwise the request found
    ///   nothing to do after it
    private record Pending(long adminRequestId, long zxid, boolean isProposed) {}

    private final MemberState state;

    /// Proposes a transaction and returns its zxid; 0 if nothing can be proposed now.
    private final ToLongFunction<Txn> propose;

    private final ArrayDeque<Pending> pending = new ArrayDeque<>();

    ClaimChanges(MemberState state, ToLongFunction<Txn> propose) {
        this.state = state;
        this.propose = propose;
    }

    void change(Input.ChangeClaim request, Tree outlook) {
        switch (request.change().decide(outlook)) {
            case ClaimChange.Decision.Nothing() -> {
                if (outlook.zxid() <= state.tree.zxid()) {
                    answer(request.adminRequestId(), new AdminAnswer.ClaimChanged(state.tree));
                } else {
                    pending.addLast(new Pending(request.adminRequestId(), outlook.zxid(), false));
                }
            }
            case ClaimChange.Decision.Refuse(String reason) ->
                    refuse(request.adminRequestId(), reason);
            case ClaimChange.Decision.Propose(Txn txn) -> propose(request, txn, outlook);
        }
    }

    private void propose(Input.ChangeClaim request, Txn txn, Tree outlook) {
        if (state.peer.isOutOfSpace()
                && FullDiskPolicy.refuseIfGrowing(txn, outlook) instanceof Txn.RefusedMulti) {
            notNow(request.adminRequestId(), "no quorum of the members has free disk space");
            return;
        }
        if (state.treeLimit.isReached(outlook)
                && FullDiskPolicy.refuseIfGrowing(txn, outlook) instanceof Txn.RefusedMulti) {
            notNow(request.adminRequestId(), "the tree has reached its heap limit");
            return;
        }
        long zxid = propose.applyAsLong(txn);
        if (zxid == 0) {
            notNow(request.adminRequestId(), "this member is transferring its leadership");
        } else {
            pending.addLast(new Pending(request.adminRequestId(), zxid, true));
        }
    }

    /// Answers the requests that waited for this transaction.
    void committed(AppliedTxn applied) {
        while (!pending.isEmpty() && pending.peekFirst().zxid() <= applied.zxid()) {
            Pending done = pending.removeFirst();
            if (done.isProposed() && applied.result() instanceof TxnResult.Failed) {
                refuse(
                        done.adminRequestId(),
                        "the change does not fit into one transaction: raise jute.maxbuffer");
            } else {
                answer(done.adminRequestId(), new AdminAnswer.ClaimChanged(applied.tree()));
            }
        }
    }

    /// Answers all open requests when this member stops being leader.
    void leadershipLost() {
        pending.forEach(each ->
                notNow(
                        each.adminRequestId(),
                        "this member is no longer leader: retry, the change may have been made"));
        pending.clear();
    }

    void notNow(long adminRequestId, String reason) {
        int leader = state.peer.leader() == state.myid() ? 0 : state.peer.leader();
        answer(adminRequestId, new AdminAnswer.NotLeader(reason, leader));
    }

    private void refuse(long adminRequestId, String reason) {
        answer(
                adminRequestId,
                new AdminAnswer.Refused(reason, state.peer.configuration().version()));
    }

    private void answer(long adminRequestId, AdminAnswer answer) {
        state.out.accept(new Output.AdminAnswered(adminRequestId, answer));
    }
}
