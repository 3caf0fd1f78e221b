package dev.ensemble.server.zookeeper.files;

import dev.ensemble.server.memory.HeapCheck;
import dev.ensemble.server.memory.HeapTooSmallException;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Builds an Ensemble tree from a fuzzy snapshot of ZooKeeper and the transactions after it.
///
/// ZooKeeper applies transactions while it writes a snapshot, so the snapshot may already contain
/// some of them. Each transaction is therefore applied leniently: an existing znode is not created
/// again, a missing one is not deleted, and counters only rise (`DataTree.processTxn` in
/// ZooKeeper). After the last transaction of that time the tree is exactly the one of the server.
/// If transactions are missing, [#orphans] shows it.
public final class FuzzySnapshotReplay {
    /// Scheme of the placeholder for an ACL that is missing from the snapshot. It permits nothing.
    private static final String MISSING = "missing";

    private Tree.Loader tree;
    private final Map<Long, Integer> sessions = new HashMap<>();

    /// Znodes whose parent was missing when they were created, with their owners. Normally the
    /// parent was deleted while the snapshot was written, so the log also deletes each of them
    /// later.
    private final Map<String, Long> orphans = new HashMap<>();

    private long maxBytes;

    /// What came after the tree had reached `maxBytes`; null until then.
    private @Nullable ExcessZnodes excess;

    /// Builds a tree of at most [HeapCheck#loadableBytes]. [#requireLoaded] must follow.
    public FuzzySnapshotReplay(HashKey key, HeapCheck heap) {
        this.tree = new Tree.Loader(key);
        this.maxBytes = heap.loadableBytes();
    }

    /// @param tree contains everything before the next transaction
    FuzzySnapshotReplay(Tree.Loader tree) {
        this.tree = tree;
        this.maxBytes = Long.MAX_VALUE;
    }

    /// Fails if anything was omitted from the tree for lack of heap. Later transactions are never
    /// omitted.
    ///
    /// @param heap the one that was passed to the constructor
    public void requireLoaded(HeapCheck heap) throws HeapTooSmallException {
        if (excess != null) {
            heap.requireLoadable(tree.heapBytes() + excess.bytes());
            throw new IllegalStateException("the tree is incomplete");
        }
        maxBytes = Long.MAX_VALUE;
    }

    private @Nullable ExcessZnodes excess() {
        if (excess == null && tree.heapBytes() > maxBytes) {
            excess = new ExcessZnodes();
        }
        return excess;
    }

    /// Returns a placeholder for an ACL that is missing in the snapshot, until a transaction sets
    /// it.
    static List<Acl> missingAcl(long id) {
        return List.of(new Acl(0, new Id(MISSING, Long.toString(id))));
    }

    static boolean isMissing(List<Acl> acl) {
        return acl.size() == 1 && acl.getFirst().id().scheme().equals(MISSING);
    }

    public Tree.Loader tree() {
        return tree;
    }

    /// Returns the tree as of now. More transactions may follow.
    ///
    /// @param zxid the last transaction
    public Tree version(long zxid) {
        tree.accept(new StateChange.SetZxid(zxid));
        Tree version = tree.finish();
        tree = new Tree.Loader(version);
        return version;
    }

    /// Returns the timeouts of all sessions, in ms.
    public Map<Long, Integer> sessions() {
        return sessions;
    }

    /// Returns znodes that should exist but have no parent; empty if no transaction is missing.
    Map<String, Long> orphans() {
        return orphans;
    }

    void putSession(long id, int timeoutMillis) {
        sessions.put(id, timeoutMillis);
    }

    /// Adds a znode of the snapshot.
    ///
    /// @throws IllegalArgumentException if its path is malformed or has no parent
    void putZnode(StateChange.PutZnode znode) {
        checkPath(znode.path());
        // The znode holds ZooKeeper's members. Ensemble writes its own.
        if (znode.path().equals(Paths.CONFIG)) {
            return;
        }
        ExcessZnodes leftOut = excess();
        if (leftOut == null) {
            tree.accept(znode);
        } else {
            leftOut.put(znode);
        }
    }

    /// Checks the structure of a path only. Names stay as they are, since they were valid for the
    /// ZooKeeper version that created them.
    private static void checkPath(String path) {
        boolean isPath =
                path.equals(Paths.ROOT)
                        || (path.startsWith("/") && !path.endsWith("/") && !path.contains("//"));
        if (!isPath) {
            throw new IllegalArgumentException("'" + path + "' is not a valid path");
        }
    }

    /// @throws IllegalArgumentException if it creates an invalid znode
    public void apply(ZooKeeperTxn txn) {
        ExcessZnodes leftOut = excess();
        if (leftOut == null) {
            apply(txn, txn.change());
        } else {
            leftOut.apply(txn.change());
        }
    }

    private void apply(ZooKeeperTxn txn, ZooKeeperTxn.Change change) {
        switch (change) {
            case ZooKeeperTxn.Create create -> create(txn, create);
            case ZooKeeperTxn.Delete(String path) -> delete(path, txn.zxid());
            case ZooKeeperTxn.SetData(String path, byte[] data, int version) ->
                    set(txn, path, new Txn.SetData(path, data, version));
            case ZooKeeperTxn.SetAcl(String path, List<Acl> acl, int version) ->
                    set(txn, path, new Txn.SetAcl(path, acl, version));
            case ZooKeeperTxn.CreateSession(int timeoutMillis) ->
                    sessions.put(txn.session(), timeoutMillis);
            case ZooKeeperTxn.CloseSession(List<String> paths) -> {
                paths.forEach(path -> delete(path, txn.zxid()));
                endSession(txn.session(), txn.zxid());
            }
            case ZooKeeperTxn.Multi(List<ZooKeeperTxn.Change> parts) ->
                    parts.forEach(part -> apply(txn, part));
            case ZooKeeperTxn.Check _, ZooKeeperTxn.Rejected _, ZooKeeperTxn.RejectedMulti _ -> {}
        }
    }

    private void create(ZooKeeperTxn txn, ZooKeeperTxn.Create create) {
        String path = create.path();
        checkPath(path);
        if (path.equals(Paths.ROOT) || path.equals(Paths.CONFIG)) {
            return;
        }
        String parent = Paths.parent(path);
        if (!tree.containsZnode(parent)) {
            orphans.put(path, create.owner());
            return;
        }
        if (tree.containsZnode(path)) {
            // The snapshot's table of ACLs is written first, so it may lack an ACL that was new
            // then.
            tree.putAcl(path, create.acl());
        } else {
            tree.accept(
                    new StateChange.PutZnode(
                            path,
                            create.data(),
                            create.acl(),
                            txn.zxid(),
                            txn.zxid(),
                            txn.zxid(),
                            txn.timeMillis(),
                            txn.timeMillis(),
                            0,
                            0,
                            0,
                            create.owner()));
        }
        tree.raiseChildCounters(parent, create.parentCreated(), txn.zxid());
    }

    private void delete(String path, long zxid) {
        orphans.remove(path);
        if (path.length() < 2 || Paths.isReserved(path)) {
            return;
        }
        if (tree.containsZnode(path)) {
            // Children that exist now were created later. Their transactions follow and create them
            // again.
            tree.removeSubtree(path);
        }
        String parent = Paths.parent(path);
        if (tree.containsZnode(parent)) {
            tree.raiseChildCounters(parent, 0, zxid);
        }
    }

    private void set(ZooKeeperTxn txn, String path, Txn change) {
        if (!path.equals(Paths.CONFIG) && tree.containsZnode(path)) {
            tree.apply(txn.zxid(), new TxnHeader(txn.session(), 0, 0, 0, txn.timeMillis()), change);
        }
    }

    /// Closes a session and deletes its ephemerals. Returns the number of deleted ephemerals.
    int endSession(long session, long zxid) {
        sessions.remove(session);
        orphans.values().removeIf(owner -> owner == session);
        if (!Owner.isSession(session)) {
            return 0;
        }
        List<String> ephemerals = tree.ephemerals(session);
        ephemerals.forEach(path -> delete(path, zxid));
        return ephemerals.size();
    }
}
