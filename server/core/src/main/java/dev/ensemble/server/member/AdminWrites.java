package dev.ensemble.server.member;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.request.EditBatch;
import dev.ensemble.server.tree.request.TenantChange;
import dev.ensemble.server.tree.request.TxnPreparer;

import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongBiFunction;

/// Turns writes from the admin port into ordinary transactions on the leader: tenant changes,
/// edits, and the steps of an undo.
///
/// Owned by the peer thread, a part of [Proposer].
final class AdminWrites {
    /// A request that is answered once a transaction is committed.
    ///
    /// @param isProposed whether the request proposed that transaction. Otherwise the request had
    ///   nothing to change as of that transaction
    /// @param answer builds the answer from the committed tree
    private record Pending(
            long adminRequestId,
            long zxid,
            boolean isProposed,
            Function<Tree, AdminAnswer> answer) {}

    private final MemberState state;

    private final TxnPreparer preparer;

    /// Proposes a transaction with a stamp and returns its zxid; 0 if nothing can be proposed now.
    private final ToLongBiFunction<Txn, String> propose;

    private final ArrayDeque<Pending> pending = new ArrayDeque<>();

    AdminWrites(MemberState state, TxnPreparer preparer, ToLongBiFunction<Txn, String> propose) {
        this.preparer = preparer;
        this.state = state;
        this.propose = propose;
    }

    void change(Input.ChangeTenant request, Tree outlook) {
        long id = request.adminRequestId();
        switch (request.change().decide(outlook)) {
            case TenantChange.Decision.Nothing() ->
                    answerAfter(id, outlook, AdminAnswer.TenantChanged::new);
            case TenantChange.Decision.Reject(String reason) -> reject(id, reason);
            case TenantChange.Decision.Propose(Txn txn) -> {
                String overcommitment = state.treeLimit.overcommitment(request.change(), outlook);
                if (overcommitment == null) {
                    propose(
                            id,
                            txn,
                            "",
                            outlook,
                            state.treeLimit.isReached(outlook),
                            AdminAnswer.TenantChanged::new);
                } else {
                    reject(id, overcommitment);
                }
            }
        }
    }

    void edit(Input.EditZnodes request, Tree outlook) {
        long id = request.adminRequestId();
        EditBatch batch = request.batch();
        if (batch.planZxid() != EditBatch.NO_PLAN
                && state.tree.ensemble().featureLevel() < QuorumConfig.UNDO_FEATURE_LEVEL) {
            reject(id, "an undo needs feature level " + QuorumConfig.UNDO_FEATURE_LEVEL);
            return;
        }
        EditBatch.Decision decision = batch.decide(preparer, outlook, state.wallMillis);
        List<Code> codes = decision.codes();
        Function<Tree, AdminAnswer> answer = tree -> new AdminAnswer.Edited(tree, codes);
        if (decision.txn() == null) {
            answerAfter(id, outlook, answer);
        } else {
            boolean isTreeFull =
                    batch.planZxid() == EditBatch.NO_PLAN
                            ? state.treeLimit.isReached(outlook)
                            : !state.treeLimit.admitsUndo(outlook);
            propose(id, decision.txn(), batch.stamp(), outlook, isTreeFull, answer);
        }
    }

    /// Answers once the outlook, on which the answer is based, is committed.
    private void answerAfter(long id, Tree outlook, Function<Tree, AdminAnswer> answer) {
        if (outlook.zxid() <= state.tree.zxid()) {
            answer(id, answer.apply(state.tree));
        } else {
            pending.addLast(new Pending(id, outlook.zxid(), false, answer));
        }
    }

    private void propose(
            long id,
            Txn txn,
            String stamp,
            Tree outlook,
            boolean isTreeFull,
            Function<Tree, AdminAnswer> answer) {
        if (state.peer.isOutOfSpace()
                && FullDiskPolicy.rejectIfGrowing(txn, outlook) instanceof Txn.RejectedMulti) {
            notNow(id, "no quorum of the members has free disk space");
            return;
        }
        if (isTreeFull
                && FullDiskPolicy.rejectIfGrowing(txn, outlook) instanceof Txn.RejectedMulti) {
            notNow(id, "the tree has reached its heap limit");
            return;
        }
        long zxid = propose.applyAsLong(txn, stamp);
        if (zxid == 0) {
            notNow(id, "this member is transferring its leadership");
        } else {
            pending.addLast(new Pending(id, zxid, true, answer));
        }
    }

    /// Answers the requests that waited for this transaction.
    void committed(AppliedTxn applied) {
        while (!pending.isEmpty() && pending.peekFirst().zxid() <= applied.zxid()) {
            Pending done = pending.removeFirst();
            if (done.isProposed() && applied.result() instanceof TxnResult.Failed) {
                reject(
                        done.adminRequestId(),
                        "the change does not fit into one transaction: raise jute.maxbuffer");
            } else {
                answer(done.adminRequestId(), done.answer().apply(applied.tree()));
            }
        }
    }

    /// Answers all pending requests when this member stops being leader.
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

    private void reject(long adminRequestId, String reason) {
        answer(
                adminRequestId,
                new AdminAnswer.Rejected(reason, state.peer.configuration().version()));
    }

    private void answer(long adminRequestId, AdminAnswer answer) {
        state.out.accept(new Output.AdminAnswered(adminRequestId, answer));
    }
}
