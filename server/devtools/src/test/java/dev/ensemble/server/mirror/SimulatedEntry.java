package dev.ensemble.server.mirror;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.quorum.LeaderPackets;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/// A transaction of the simulated ZooKeeper, with the whole history before it. So the last entry
/// represents the log of a server.
final class SimulatedEntry {
    private static final int OWNER = 0;

    private final @Nullable SimulatedEntry previous;
    private final int cxid;
    private final AppliedTxn applied;
    private final @Nullable Long digest;
    private final byte[] bytes;

    private SimulatedEntry(
            @Nullable SimulatedEntry previous,
            int cxid,
            AppliedTxn applied,
            @Nullable Long digest) {
        this.previous = previous;
        this.cxid = cxid;
        this.applied = applied;
        this.digest = digest;
        this.bytes = previous == null ? new byte[0] : LeaderPackets.txn(cxid, applied, digest);
    }

    /// Returns the empty history.
    ///
    /// @param hasDigests whether the servers send digests
    static SimulatedEntry empty(boolean hasDigests) {
        Tree tree = Tree.initial(HashKey.KNOWN);
        return new SimulatedEntry(
                null,
                0,
                new AppliedTxn(
                        Zxid.NONE,
                        new TxnHeader(0, 0, 0, 0, 0),
                        new Txn.Rejected(Code.OK),
                        tree,
                        List.of(),
                        new TxnResult.Failed(Code.OK)),
                hasDigests ? LeaderPackets.digest(tree) : null);
    }

    /// Returns the history with one more transaction.
    ///
    /// @param session that requested it
    SimulatedEntry with(long zxid, long session, int cxid, long timeMillis, Txn txn) {
        var header = new TxnHeader(session, OWNER, 0, 0, timeMillis);
        AppliedTxn next;
        if (txn instanceof Txn.CreateSession(int timeoutMillis, var _)) {
            Session created = LeaderPackets.session(session, timeoutMillis, OWNER);
            next =
                    new AppliedTxn(
                            zxid,
                            header,
                            txn,
                            LeaderPackets.withSession(tree(), zxid, created),
                            List.of(),
                            new TxnResult.Attached(created));
        } else {
            next = tree().apply(zxid, header, txn);
        }
        Long sum = digest == null ? null : LeaderPackets.digest(digest, tree(), next.tree());
        return new SimulatedEntry(this, cxid, next, sum);
    }

    long zxid() {
        return applied.zxid();
    }

    int cxid() {
        return cxid;
    }

    AppliedTxn applied() {
        return applied;
    }

    Tree tree() {
        return applied.tree();
    }

    /// Returns the transaction as servers send it.
    byte[] bytes() {
        return bytes;
    }

    /// Returns the entries after a zxid, the oldest first.
    Deque<SimulatedEntry> after(long zxid) {
        var entries = new ArrayDeque<SimulatedEntry>();
        for (SimulatedEntry at = this; at.previous != null && at.zxid() > zxid; at = at.previous) {
            entries.addFirst(at);
        }
        return entries;
    }

    /// Returns whether this history has that entry.
    boolean contains(SimulatedEntry entry) {
        SimulatedEntry at = this;
        while (at.previous != null && at.zxid() > entry.zxid()) {
            at = at.previous;
        }
        return at == entry;
    }

    @Override
    public String toString() {
        return Zxid.text(zxid()) + " " + applied.txn();
    }
}
