package dev.ensemble.server.zookeeper.quorum;

import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.zookeeper.files.CorruptFileException;
import dev.ensemble.server.zookeeper.files.FuzzySnapshotReplay;
import dev.ensemble.server.zookeeper.files.TreeDigest;
import dev.ensemble.server.zookeeper.files.ZooKeeperSessions;
import dev.ensemble.server.zookeeper.files.ZooKeeperTxn;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.List;
import java.util.Map;

/// Applies the transactions of a running ZooKeeper ensemble to a copy of its tree, and compares the
/// digest that comes with each of them since ZooKeeper 3.6.
///
/// Used by one thread.
final class MirroredTree {
    private final int owner;

    /// Applies the transactions that follow a snapshot, some of which it contains. Null once the
    /// tree is exactly the leader's.
    private @Nullable FuzzySnapshotReplay copy;

    /// True if this copy began with a snapshot and not with the tree of an earlier connection.
    private final boolean isFresh;

    private Tree tree;

    /// Digest of `tree`. It is always updated incrementally, since computing it from scratch takes
    /// a pass over all znodes, and the leader does not wait that long for a reply to its heartbeat.
    private TreeDigest.Sums sum;

    private MirrorDigest digest;

    /// @param from the previously mirrored state
    /// @param owner myid of the member that owns the sessions until their clients connect
    MirroredTree(ObserverLink.Mirrored from, int owner) {
        this(null, from.tree(), from.sum(), from.digest(), owner);
    }

    private MirroredTree(
            @Nullable FuzzySnapshotReplay copy,
            Tree tree,
            TreeDigest.Sums sum,
            MirrorDigest digest,
            int owner) {
        this.copy = copy;
        this.isFresh = copy != null;
        this.tree = tree;
        this.sum = sum;
        this.digest = digest;
        this.owner = owner;
    }

    /// Returns the copy that begins with a snapshot of the leader.
    ///
    /// @param sum digest of its znodes
    /// @param zxid the snapshot contains everything up to this zxid, and some later changes
    static MirroredTree of(
            FuzzySnapshotReplay snapshot, TreeDigest.Sums sum, long zxid, int owner) {
        for (Map.Entry<Long, Integer> each : snapshot.sessions().entrySet()) {
            putSession(snapshot.tree(), each.getKey(), each.getValue(), owner);
        }
        return new MirroredTree(snapshot, snapshot.version(zxid), sum, MirrorDigest.UNKNOWN, owner);
    }

    private static void putSession(Tree.Loader tree, long id, int timeoutMillis, int owner) {
        // Ids of servers before 3.4.6 may look like the owner of a TTL node (ZOOKEEPER-1622). Such
        // sessions do not outlive the mirror.
        if (Owner.isSession(id)) {
            tree.accept(
                    new StateChange.PutSession(
                            ZooKeeperSessions.session(id, timeoutMillis, owner)));
        }
    }

    /// Returns the tree after the last transaction.
    Tree tree() {
        return tree;
    }

    /// Returns whether the tree began with a snapshot.
    boolean isFresh() {
        return isFresh;
    }

    /// All transactions that the snapshot may contain in part have arrived.
    void completed() {
        copy = null;
    }

    /// Returns the state that the next connection begins with.
    ///
    /// @param epoch of the leader
    ObserverLink.Mirrored mirrored(long epoch) {
        return new ObserverLink.Mirrored(tree, epoch, sum, digest);
    }

    /// Applies a transaction, unless the tree is known to contain it.
    ///
    /// @return the transaction with its result; null if the tree contained it, or may have
    /// @throws OutOfStepException if transactions before it are missing, or if the tree differs
    ///   afterwards and a new copy may help
    @Nullable MirroredTxn apply(String link, byte[] bytes, long offset) throws IOException {
        ZooKeeperTxn txn = ZooKeeperTxn.read(link, bytes, offset);
        long last = tree.zxid();
        if (txn.zxid() <= last) {
            return null;
        }
        if (!Zxid.follows(last, txn.zxid())) {
            throw new OutOfStepException(
                    last,
                    Zxid.text(txn.zxid())
                            + " follows "
                            + Zxid.text(last)
                            + ": transactions are missing");
        }
        Tree before = tree;
        if (copy != null) {
            tree = applyLeniently(copy, txn, link, offset);
            compare(before, txn, false);
            return null;
        }
        AppliedTxn applied = applyExactly(txn);
        tree = applied.tree();
        compare(before, txn, true);
        return new MirroredTxn(txn.session(), txn.cxid(), applied);
    }

    private Tree applyLeniently(
            FuzzySnapshotReplay replay, ZooKeeperTxn txn, String link, long offset)
            throws IOException {
        try {
            replay.apply(txn);
        } catch (IllegalArgumentException e) {
            throw new CorruptFileException(link, offset, String.valueOf(e.getMessage()));
        }
        if (txn.change() instanceof ZooKeeperTxn.CreateSession(int timeoutMillis)) {
            putSession(replay.tree(), txn.session(), timeoutMillis, owner);
        } else if (txn.change() instanceof ZooKeeperTxn.CloseSession) {
            replay.tree().accept(new StateChange.RemoveSession(txn.session()));
        }
        return replay.version(txn.zxid());
    }

    private AppliedTxn applyExactly(ZooKeeperTxn txn) throws OutOfStepException {
        var header = new TxnHeader(txn.session(), owner, 0, 0, txn.timeMillis());
        if (txn.change() instanceof ZooKeeperTxn.CreateSession(int timeoutMillis)
                && Owner.isSession(txn.session())) {
            var next = new Tree.Loader(tree);
            Session session = ZooKeeperSessions.session(txn.session(), timeoutMillis, owner);
            next.accept(new StateChange.PutSession(session));
            next.accept(new StateChange.SetZxid(txn.zxid()));
            return new AppliedTxn(
                    txn.zxid(),
                    header,
                    new Txn.CreateSession(session.timeoutMillis(), session.password()),
                    next.finish(),
                    List.of(),
                    new TxnResult.Attached(session));
        }
        try {
            return tree.apply(
                    txn.zxid(),
                    header,
                    TxnTranslation.translate(txn.change(), txn.session(), tree));
        } catch (IllegalStateException e) {
            throw new OutOfStepException(
                    tree.zxid(), Zxid.text(txn.zxid()) + " cannot be applied: " + e.getMessage());
        }
    }

    /// @param isExact whether the tree must be equal to the leader's
    private void compare(Tree before, ZooKeeperTxn txn, boolean isExact) throws OutOfStepException {
        Long expected = txn.digest();
        sum = sum.advance(before, tree);
        if (expected == null) {
            return;
        }
        if (sum.matches(expected)) {
            digest = MirrorDigest.EQUAL;
        } else if (isExact) {
            if (digest == MirrorDigest.EQUAL || (digest == MirrorDigest.UNKNOWN && !isFresh)) {
                throw new OutOfStepException(
                        before.zxid(),
                        "the digest of all znodes differs after " + Zxid.text(txn.zxid()));
            }
            digest = MirrorDigest.DIFFERENT;
        }
    }
}
