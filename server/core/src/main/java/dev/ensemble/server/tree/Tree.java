package dev.ensemble.server.tree;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.model.Zxid;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;

/// One immutable version of the replicated state: znodes, sessions and configuration after some
/// transaction (`DataTree` in ZooKeeper).
///
/// Any thread may read a version and keep it, without a lock. [#apply] creates the next version,
/// which shares all unchanged parts with this one. The children of a znode are in a hash trie by
/// name ([Trie]); a znode without children is a single byte array ([ZnodeRecord]).
public final class Tree implements StateSource {
    final NameHash hash;

    /// Higher than the `editId` of every version that this one was made from, see [TreeEditor].
    final long editId;

    final ParentZnode root;
    final AclTable acls;
    final LongMap<Session> sessions;

    /// Paths of znodes with an owner, by [Owner#indexKey].
    final LongMap<Trie> pathsByOwner;

    private final long zxid;

    /// Version of the algorithm for [#digest()]. Digests of different versions must not be
    /// compared.
    public static final int DIGEST_VERSION = 1;

    private final QuorumConfig ensemble;
    private final int znodeCount;
    private final int ephemeralCount;
    private final int quotaCount;
    private final long dataSize;
    private final long digest;
    private final Tenants tenants;

    /// Estimated heap size of the znodes, without ACLs and sessions.
    final long znodeBytes;

    /// Total size of the znodes, ACLs and sessions that all versions up to this one have replaced
    /// or removed. Only the difference between two versions is meaningful.
    final long releasedBytes;

    /// Like `releasedBytes`, for the inner nodes that were copied on the way to each change.
    final long copiedBytes;

    Tree(TreeEditor editor, long zxid) {
        this.zxid = zxid;
        hash = editor.hash;
        editId = editor.editId;
        root = editor.root;
        acls = editor.acls;
        sessions = editor.sessions;
        pathsByOwner = editor.pathsByOwner;
        ensemble = editor.ensemble;
        znodeCount = editor.znodeCount;
        ephemeralCount = editor.ephemeralCount;
        quotaCount = editor.quotaCount;
        dataSize = editor.dataSize;
        digest = editor.digest;
        tenants = editor.tenants();
        znodeBytes = editor.znodeBytes;
        releasedBytes = editor.releasedBytes;
        copiedBytes = editor.copiedBytes();
    }

    /// Creates a tree with only the root.
    private Tree(NameHash hash) {
        byte[] record =
                ZnodeRecord.of(new byte[0], 0, 0, 0, 0, AclTable.OPEN, 0, 0, 0, 0, 0, new byte[0]);
        long path = StateDigest.text(Paths.ROOT);
        this.hash = hash;
        editId = 0;
        root = new ParentZnode(record, 0, 0);
        acls = AclTable.INITIAL;
        sessions = LongMap.empty();
        pathsByOwner = LongMap.empty();
        zxid = Zxid.NONE;
        ensemble = new QuorumConfig("", 0, Map.of());
        znodeCount = 1;
        ephemeralCount = 0;
        quotaCount = 0;
        tenants = Tenants.NONE;
        dataSize = 1;
        znodeBytes = HeapSizes.znode(record);
        releasedBytes = 0;
        copiedBytes = 0;
        digest =
                StateDigest.record(path, record, StateDigest.acl(Acl.OPEN))
                        + StateDigest.children(path, 0, 0)
                        + StateDigest.ensemble(ensemble);
    }

    /// Returns the tree before the first transaction, with the public [HashKey#KNOWN], for tests
    /// and simulations.
    public static Tree initial() {
        return initial(HashKey.KNOWN);
    }

    /// Returns the tree before the first transaction. It holds the four built-in znodes.
    public static Tree initial(HashKey key) {
        return initial(new SipHash(key));
    }

    static Tree initial(NameHash hash) {
        var editor = new TreeEditor(new Tree(hash));
        editor.putStored(builtIn(Paths.SYSTEM, Acl.OPEN, 0));
        editor.putStored(builtIn(Paths.QUOTA, Acl.OPEN, 0));
        editor.putStored(builtIn(Paths.CONFIG, Acl.READ_ONLY, -1));
        return new Tree(editor, Zxid.NONE);
    }

    private static StateChange.PutZnode builtIn(String path, List<Acl> acl, int aversion) {
        return new StateChange.PutZnode(
                path, new byte[0], acl, 0, 0, 0, 0, 0, 0, aversion, 0, Owner.NONE);
    }

    /// Returns the zxid of the last transaction in this version.
    @Override
    public long zxid() {
        return zxid;
    }

    /// Returns the next version of the tree, with the events and the result of the transaction.
    ///
    /// @throws IllegalStateException if the transaction cannot be applied to this version: it was
    ///   prepared for another one, so the member's own state is wrong
    public AppliedTxn apply(long zxid, TxnHeader header, Txn txn) {
        return new TxnApplier(new TreeEditor(this), zxid, header).apply(txn);
    }

    public @Nullable Session session(long id) {
        return sessions.get(id);
    }

    public int sessionCount() {
        return sessions.size();
    }

    /// Returns all sessions in no particular order, read lazily.
    public Iterator<Session> sessions() {
        return sessions.iterator();
    }

    /// Calls `out` with every session, in no particular order.
    public void forEachSession(Consumer<Session> out) {
        sessions.forEach(out);
    }

    /// Returns the committed configuration. Before the first one it has no members and version 0.
    public QuorumConfig ensemble() {
        return ensemble;
    }

    /// Returns the Stat of a znode, or null if it does not exist.
    public @Nullable Stat stat(String path) {
        Object znode = find(path);
        return znode == null ? null : stat(znode);
    }

    /// Returns a copy of the data of a znode, or null if it has null data or does not exist.
    public byte @Nullable [] data(String path) {
        Object znode = find(path);
        return znode == null ? null : ZnodeRecord.data(ParentZnode.record(znode));
    }

    /// Returns the [effective][Owner#effective] owner of a znode; [Owner#NONE] if it does not
    /// exist.
    public long owner(String path) {
        Object znode = find(path);
        return znode == null ? Owner.NONE : ParentZnode.owner(znode);
    }

    /// Returns the ACL of a znode, or null if it does not exist.
    public @Nullable List<Acl> acl(String path) {
        Object znode = find(path);
        return znode == null ? null : acl(znode);
    }

    /// Returns the sorted names of a znode's children, or null if the znode does not exist.
    public @Nullable List<String> children(String path) {
        Object znode = find(path);
        if (znode == null) {
            return null;
        }
        List<String> names = childNames(znode);
        Collections.sort(names);
        return names;
    }

    /// Returns the sorted paths of a session's ephemeral znodes.
    public List<String> ephemerals(long session) {
        List<String> paths = new ArrayList<>();
        Trie.forEach(
                pathsByOwner.get(session),
                name -> paths.add(ZnodeRecord.name(ParentZnode.record(name))));
        Collections.sort(paths);
        return paths;
    }

    /// Returns the paths of a session's ephemeral znodes in no particular order, read lazily.
    public Iterator<String> ephemeralPaths(long session) {
        var names = new Trie.ZnodeIterator(pathsByOwner.get(session));
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return names.hasNext();
            }

            @Override
            public String next() {
                return ZnodeRecord.name(ParentZnode.record(names.next()));
            }
        };
    }

    /// Returns the paths of all containers and TTL znodes in no particular order, read lazily.
    public Iterator<String> containersAndTtlNodes() {
        var containers = new Trie.ZnodeIterator(pathsByOwner.get(Owner.CONTAINER));
        var timed = new Trie.ZnodeIterator(pathsByOwner.get(Owner.ttlIndexKey()));
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return containers.hasNext() || timed.hasNext();
            }

            @Override
            public String next() {
                Object name = containers.hasNext() ? containers.next() : timed.next();
                return ZnodeRecord.name(ParentZnode.record(name));
            }
        };
    }

    /// Returns whether a container or TTL znode is due for deletion.
    ///
    /// It must have no children. A container is due once it had children, or after
    /// `neverUsedMillis` without any; a TTL znode is due if it was not changed within its TTL.
    ///
    /// @param neverUsedMillis time that a container may wait for its first child; 0 for no limit
    public boolean isExpired(String path, long wallMillis, long neverUsedMillis) {
        Object znode = find(path);
        if (znode == null) {
            return false;
        }
        ParentZnode parentZnode = ParentZnode.of(znode);
        long owner = ParentZnode.owner(znode);
        long idleMillis = wallMillis - ZnodeRecord.mtime(parentZnode.record);
        if (parentZnode.childCount > 0) {
            return false;
        }
        if (owner == Owner.CONTAINER) {
            return parentZnode.childrenCreated > 0
                    || (neverUsedMillis > 0 && idleMillis > neverUsedMillis);
        }
        return Owner.isTtl(owner) && idleMillis > Owner.ttlMillis(owner);
    }

    /// Returns all distinct ACLs in no particular order.
    public List<List<Acl>> acls() {
        return acls.lists();
    }

    public Tenants tenants() {
        return tenants;
    }

    /// Returns the number of znodes that set quota limits.
    public int quotaCount() {
        return quotaCount;
    }

    /// Returns the number of znodes, including the root and the other built-in ones.
    public int znodeCount() {
        return znodeCount;
    }

    public int ephemeralCount() {
        return ephemeralCount;
    }

    /// Returns the length of all paths and all data in bytes.
    public long approximateDataSize() {
        return dataSize;
    }

    /// Returns the digest of znodes, sessions and configuration. Members with the same data have
    /// the same digest; different data has the same digest only by an improbable collision.
    public long digest() {
        return digest;
    }

    /// Reports the changes from `older` to this version, with [StateChange.SetZxid] last. A znode
    /// is added after its parent and removed after its children; no other order is guaranteed.
    ///
    /// @param older another version in the same process, or null to get the whole state
    public void diff(@Nullable Tree older, Consumer<StateChange> out) {
        new TreeDiff(older, this, null, out).run();
    }

    @Override
    public void forEachChange(Consumer<StateChange> out) {
        diff(null, out);
    }

    /// Like [#diff], but reports a new or changed znode by its path only, without a copy of its
    /// data. [#storedZnode] returns the rest.
    ///
    /// @param previous also gets the older version of each znode that differs; may be null
    public void diffPaths(
            Tree older,
            Consumer<String> putPaths,
            Consumer<StateChange> others,
            @Nullable PreviousZnodes previous) {
        new TreeDiff(older, this, putPaths, others).reportingTo(previous).run();
    }

    /// Returns an existing znode as [#diff] reports it.
    public StateChange.PutZnode storedZnode(String path) {
        Object znode = Objects.requireNonNull(find(path), path);
        return TreeDiff.znode(path, znode, acl(znode));
    }

    /// Returns the estimated heap size of this version: znodes with names and data, ACLs, sessions
    /// and the index of ephemerals. Equal trees have equal sizes on all members.
    public long heapBytes() {
        return znodeBytes + acls.heapBytes + sessionBytes();
    }

    private long sessionBytes() {
        return sessionBytes(sessions, pathsByOwner);
    }

    private static long sessionBytes(LongMap<Session> sessions, LongMap<Trie> pathsByOwner) {
        return (long) sessions.size() * HeapSizes.SESSION
                + (long) pathsByOwner.size() * HeapSizes.OWNER;
    }

    /// Returns a counter of the heap that the versions up to this one have stopped using. Holding
    /// every version from an older one to this one costs the difference of their counters.
    public long supersededBytes() {
        return releasedBytes + copiedBytes;
    }

    /// Returns an upper bound for the heap that this version uses and `newer` does not, in constant
    /// time. The bound counts a znode again each time that it was overwritten.
    public long retainedBytesAtMost(Tree newer) {
        return isAncestorOf(newer)
                ? Math.min(
                        heapBytes(), newer.releasedBytes - releasedBytes + retainedTrieBytes(newer))
                : heapBytes();
    }

    /// Measures the heap that this version uses and `newer` does not. Takes time in proportion to
    /// the number of znodes that differ.
    @SuppressWarnings("ReferenceEquality")
    public long measureRetainedBytes(Tree newer) {
        if (!isAncestorOf(newer)) {
            return heapBytes();
        }
        long measured =
                RetainedZnodes.bytes(this, newer)
                        + retainedTrieBytes(newer)
                        + (acls == newer.acls ? 0 : acls.heapBytes)
                        + (sessions == newer.sessions ? 0 : sessionBytes());
        return Math.min(measured, retainedBytesAtMost(newer));
    }

    /// Returns false if `newer` was loaded from a snapshot, and so shares nothing with this tree.
    @SuppressWarnings("ReferenceEquality")
    public boolean isAncestorOf(Tree newer) {
        return hash == newer.hash && editId <= newer.editId;
    }

    private long retainedTrieBytes(Tree newer) {
        long all = (long) (znodeCount + ephemeralCount + sessions.size()) * HeapSizes.TRIE_ELEMENT;
        return Math.min(newer.copiedBytes - copiedBytes, all);
    }

    /// Returns the znode as a record or a [ParentZnode], or null if it does not exist.
    public @Nullable Object find(String path) {
        if (path.isEmpty()) {
            return root;
        }
        if (path.charAt(0) != '/') {
            return null;
        }
        // A lone surrogate would become a question mark here, but a path from a client cannot
        // contain one.
        byte[] p = path.getBytes(StandardCharsets.UTF_8);
        if (p.length == 1) {
            return root;
        }
        Object at = root;
        int from = 1;
        do {
            if (!(at instanceof ParentZnode parentZnode)) {
                return null;
            }
            int to = Paths.segmentEnd(p, from);
            at = Trie.find(parentZnode.children, hash, hash.of(p, from, to, 0), p, from, to);
            from = to + 1;
        } while (from <= p.length);
        return at;
    }

    public static Stat stat(Object znode) {
        if (znode instanceof ParentZnode parentZnode) {
            return ZnodeRecord.stat(
                    parentZnode.record,
                    ParentZnode.aversion(parentZnode),
                    parentZnode.childrenCreated,
                    parentZnode.childCount,
                    parentZnode.pzxid);
        }
        byte[] record = (byte[]) znode;
        return ZnodeRecord.stat(
                record, ZnodeRecord.aversion(record), 0, 0, ZnodeRecord.czxid(record));
    }

    public List<Acl> acl(Object znode) {
        return acls.list(ParentZnode.aclId(znode));
    }

    /// Returns the names of a znode's children in no particular order.
    public static List<String> childNames(Object znode) {
        if (!(znode instanceof ParentZnode parentZnode)) {
            return new ArrayList<>(0);
        }
        List<String> names = new ArrayList<>(parentZnode.childCount);
        Trie.forEach(
                parentZnode.children,
                child -> names.add(ZnodeRecord.name(ParentZnode.record(child))));
        return names;
    }

    /// Returns the number of znodes below this one, at any depth.
    public static int descendants(Object znode) {
        return ParentZnode.of(znode).descendants;
    }

    /// Builds a tree from a checkpoint and the log after it.
    ///
    /// A znode must come after its parent. No other order is required, and the same change may come
    /// more than once.
    public static final class Loader {
        final TreeEditor editor;
        private long zxid;

        /// Starts from the initial tree, with [HashKey#KNOWN], for tests and simulations.
        public Loader() {
            this(HashKey.KNOWN);
        }

        public Loader(HashKey key) {
            this(initial(key));
        }

        /// Starts from an existing tree, which does not change.
        public Loader(Tree tree) {
            editor = new TreeEditor(tree);
            zxid = tree.zxid();
        }

        /// Applies one change of a checkpoint.
        ///
        /// @throws IllegalArgumentException if a znode has no parent, so the checkpoint is corrupt
        public void accept(StateChange change) {
            switch (change) {
                case StateChange.PutZnode node -> editor.putStored(node);
                case StateChange.RemoveZnode(String path) -> editor.removeStored(path);
                case StateChange.PutSession(Session session) -> editor.putSession(session);
                case StateChange.RemoveSession(long id) -> editor.removeSession(id);
                case StateChange.PutEnsemble(QuorumConfig is) -> editor.putEnsemble(is);
                case StateChange.SetZxid(long at) -> zxid = at;
            }
        }

        /// Applies a transaction from the log. Unlike [Tree#apply] it does not create a version for
        /// each transaction, which speeds up startup.
        ///
        /// @throws IllegalStateException if the transaction cannot be applied to the tree. The
        ///   loader must not be used after that
        public void apply(long at, TxnHeader header, Txn txn) {
            new TxnApplier(editor, at, header).perform(txn);
            zxid = at;
        }

        // The methods below are for importing ZooKeeper's snapshots, which are written while the
        // tree changes: a snapshot may already contain transactions after its zxid, which are then
        // applied again.

        public boolean containsZnode(String path) {
            return editor.znode(path) != null;
        }

        /// Records that a child of this znode was created or deleted: raises the number of children
        /// ever created and the pzxid. Values that are already higher are kept.
        ///
        /// @param created number of children ever created at that time
        /// @param zxid of the create or delete
        public void raiseChildCounters(String path, int created, long zxid) {
            editor.raiseChildCounters(path, created, zxid);
        }

        /// Sets the ACL of a znode without changing its ACL version.
        public void putAcl(String path, List<Acl> acl) {
            Stat stat = Tree.stat(requireZnode(path));
            var _ = editor.setAcl(path, acl, stat.aversion());
        }

        /// Removes a znode and everything below it. The parent's Stat does not change.
        public void removeSubtree(String path) {
            var found = new ArrayList<String>(List.of(path));
            for (int i = 0; i < found.size(); i++) {
                String parent = found.get(i);
                childNames(requireZnode(parent))
                        .forEach(name -> found.add(Paths.child(parent, name)));
            }
            found.reversed().forEach(editor::removeStored);
        }

        /// Returns the paths of a session's ephemeral znodes in no particular order.
        public List<String> ephemerals(long session) {
            var paths = new ArrayList<String>();
            Trie.forEach(
                    editor.pathsByOwner.get(session),
                    name -> paths.add(ZnodeRecord.name(ParentZnode.record(name))));
            return paths;
        }

        /// Calls `out` with the path and the stored owner of every ephemeral znode, container and
        /// TTL znode, in no particular order. `out` must not change the tree.
        public void forEachOwner(ObjLongConsumer<String> out) {
            editor.pathsByOwner.forEach(each ->
                    Trie.forEach(
                            each,
                            name -> {
                                String path = ZnodeRecord.name(ParentZnode.record(name));
                                out.accept(
                                        path,
                                        ZnodeRecord.owner(ParentZnode.record(requireZnode(path))));
                            }));
        }

        public void putOwner(String path, long owner) {
            Object znode = requireZnode(path);
            StateChange.PutZnode is =
                    TreeDiff.znode(path, znode, editor.acls.list(ParentZnode.aclId(znode)));
            editor.putStored(
                    new StateChange.PutZnode(
                            path,
                            is.data(),
                            is.acl(),
                            is.czxid(),
                            is.mzxid(),
                            is.pzxid(),
                            is.ctime(),
                            is.mtime(),
                            is.version(),
                            is.aversion(),
                            is.childrenCreated(),
                            owner));
        }

        private Object requireZnode(String path) {
            return Objects.requireNonNull(editor.znode(path), path);
        }

        /// Counts the usage of every quota from scratch, as ZooKeeper does at each start.
        public void recountQuotaUsage() {
            if (editor.quotaCount == 0) {
                return;
            }
            var open = new ArrayDeque<String>(List.of(Paths.QUOTA));
            while (!open.isEmpty()) {
                String path = open.pop();
                new TxnApplier(editor, zxid, new TxnHeader(0, 0, 0, 0, 0)).countQuotaUsage(path);
                childNames(requireZnode(path)).forEach(name -> open.push(Paths.child(path, name)));
            }
        }

        /// Returns the estimated heap size of what has been loaded so far.
        public long heapBytes() {
            return editor.znodeBytes
                    + editor.acls.heapBytes
                    + sessionBytes(editor.sessions, editor.pathsByOwner);
        }

        /// Returns the finished tree. The loader must not be used after that.
        public Tree finish() {
            return new Tree(editor, zxid);
        }
    }
}
