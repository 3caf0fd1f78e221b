package dev.ensemble.server.mirror;

import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.model.WatchEvent;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;

import java.util.List;
import java.util.Objects;

/// The version of the tree that a mirror's clients see, and the outputs that move them to another
/// version without a transaction of the leader. Not thread-safe; a part of [ForwardedRequests].
final class PublishedTree {
    private final int myid;
    private Tree tree;

    PublishedTree(int myid, Tree tree) {
        this.myid = myid;
        this.tree = tree;
    }

    boolean hasSession(long id) {
        return tree.session(id) != null;
    }

    /// Records a version that the caller publishes.
    void set(Tree next) {
        tree = next;
    }

    /// Returns the reply to a write that must not be forwarded to the leader.
    Output rejected(Input.Write write, Code code) {
        return new Output.Published(
                unchanged(write.session(), code, List.of()), write.connection(), write.number());
    }

    /// Clients of a new leader have seen the zxid with which its epoch begins, although no
    /// transaction has it.
    void raiseTo(long begin, List<Output> out) {
        if (tree.zxid() >= begin) {
            return;
        }
        var raised = new Tree.Loader(tree);
        raised.accept(new StateChange.SetZxid(begin));
        out.add(moveTo(raised.finish(), List.of()));
    }

    /// Moves the clients to the tree with which the new member begins. Its configuration differs.
    Output moveToSealed(Tree sealed) {
        var changed =
                new WatchEvent(
                        WatchEvent.Type.NODE_DATA_CHANGED,
                        Paths.CONFIG,
                        Objects.requireNonNull(sealed.acl(Paths.CONFIG)));
        return moveTo(sealed, List.of(changed));
    }

    private Output moveTo(Tree next, List<WatchEvent> events) {
        tree = next;
        return new Output.Published(unchanged(0, Code.OK, events), 0, 0);
    }

    /// Returns a transaction that changes nothing.
    private AppliedTxn unchanged(long session, Code code, List<WatchEvent> events) {
        return new AppliedTxn(
                tree.zxid(),
                new TxnHeader(session, myid, 0, 0, 0),
                new Txn.Rejected(code),
                tree,
                events,
                new TxnResult.Failed(code));
    }
}
