package dev.ensemble.server.tree;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Stat;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/// Builds the next version of a tree, for one transaction or while a checkpoint is loaded. Used by
/// one thread, and only once.
///
/// Nodes that this editor created carry its `editId` and are changed in place; all others belong to
/// older versions and are copied. The `editId` is higher than that of every version that the tree
/// was made from. Two editors of the same version have equal ids, which is safe because their nodes
/// never end up in one tree.
final class TreeEditor {
    /// Setting the ACL copies a record up to this size. A larger one gets an override.
    static final int MAX_COPIED_RECORD_BYTES = 256;

    final NameHash hash;
    final long editId;
    ParentZnode root;
    AclTable acls;
    LongMap<Session> sessions;

    /// Paths of znodes with an owner, by [Owner#indexKey]. Each value is a set of names, see
    /// [ZnodeRecord#ofName].
    LongMap<Trie> pathsByOwner;

    QuorumConfig ensemble;
    int znodeCount;
    int ephemeralCount;

    /// Number of znodes that set quota limits, see [QuotaZnodes].
    int quotaCount;

    long dataSize;
    long digest;

    /// Estimated heap size of all znodes and of their paths in `pathsByOwner`.
    long znodeBytes;

    /// See [Tree#releasedBytes].
    long releasedBytes;

    private long copiedParentBytes;

    private Tenants tenants;

    /// Paths at which `tenants` may be out of date; null for none.
    private @Nullable Set<String> changedTenants;

    /// The most recently assigned ACL. The parts of a multi usually have the same one.
    private int lastAclId = AclTable.OPEN;

    private final Tree base;
    private final Trie.Editor trieEditor;

    /// Path to the znode that [#find] looked for last: `pathZnodes[0]` is the root,
    /// `pathZnodes[depth]` the znode itself, or null if it does not exist.
    private @Nullable Object[] pathZnodes = new @Nullable Object[8];

    private long[] pathHashes = new long[8];
    private int depth;

    TreeEditor(Tree tree) {
        hash = tree.hash;
        editId = tree.editId + 1;
        root = tree.root;
        acls = tree.acls;
        sessions = tree.sessions;
        pathsByOwner = tree.pathsByOwner;
        ensemble = tree.ensemble();
        znodeCount = tree.znodeCount();
        ephemeralCount = tree.ephemeralCount();
        quotaCount = tree.quotaCount();
        dataSize = tree.approximateDataSize();
        digest = tree.digest();
        znodeBytes = tree.znodeBytes;
        releasedBytes = tree.releasedBytes;
        tenants = tree.tenants();
        base = tree;
        trieEditor = new Trie.Editor(hash, editId);
    }

    /// Returns [Tree#copiedBytes] of the new version.
    @SuppressWarnings("ReferenceEquality")
    long copiedBytes() {
        int changedMaps =
                (acls == base.acls ? 0 : 1)
                        + (sessions == base.sessions ? 0 : 1)
                        + (pathsByOwner == base.pathsByOwner ? 0 : 1);
        return base.copiedBytes
                + trieEditor.copiedBytes
                + copiedParentBytes
                + (long) changedMaps * HeapSizes.MAP_PATH;
    }

    /// Returns the tenants after all changes so far.
    Tenants tenants() {
        if (changedTenants != null) {
            tenants = TenantZnodes.updated(tenants, changedTenants, this);
            changedTenants = null;
        }
        return tenants;
    }

    /// Marks the tenant that a znode describes, by its ACL or as a limits znode, as changed.
    private void noteTenant(byte[] p, int aclId) {
        boolean isLimits = QuotaZnodes.isLimitsPath(p);
        if (isLimits || acls.entry(aclId).isTenantRecord()) {
            String path = new String(p, StandardCharsets.UTF_8);
            changedTenants = changedTenants == null ? new HashSet<>() : changedTenants;
            changedTenants.add(isLimits ? QuotaZnodes.pathOfLimits(path) : path);
        }
    }

    /// Effect of a change on one znode.
    ///
    /// @param stat after the change; before it for a deleted znode
    /// @param acl after the change; before it for a deleted znode
    /// @param parentAcl ACL of the parent; null if the parent did not change
    record ZnodeChange(Stat stat, List<Acl> acl, @Nullable List<Acl> parentAcl) {}

    /// Creates a znode. Its parent must exist, and the znode must not.
    ZnodeChange create(
            String path, byte @Nullable [] data, List<Acl> acl, long owner, long zxid, long time) {
        byte[] p = utf8(path);
        if (find(p) != null || depth == 0) {
            throw new IllegalStateException("cannot create " + path + ": it already exists");
        }
        int id = useAcl(acl);
        int from = nameStart(p);
        byte[] record =
                ZnodeRecord.of(p, from, p.length, zxid, time, id, zxid, time, 0, owner, 0, data);
        Object parent = pathZnodes[depth - 1];
        if (parent == null) {
            throw new IllegalStateException(
                    "cannot create " + path + ": its parent does not exist");
        }
        ParentZnode was = ParentZnode.of(parent);
        // ZooKeeper's counter stops at the same value: the next sequential create fails with
        // NODEEXISTS.
        int created =
                was.childrenCreated == Integer.MAX_VALUE
                        ? was.childrenCreated
                        : was.childrenCreated + 1;
        long above = StateDigest.bytes(p, 0, Math.max(1, from - 1));
        digest -= StateDigest.children(above, was.childrenCreated, was.pzxid);
        digest += StateDigest.children(above, created, zxid);
        znodeBytes += was.childrenCreated == 0 ? HeapSizes.FIRST_CHILD : 0;
        countAdded(p, record, 0, zxid);
        addChild(was, p, record, created, zxid);
        return new ZnodeChange(Tree.stat(record), acls.list(id), acl(was));
    }

    /// Deletes a znode, which must exist and have no children.
    ZnodeChange delete(String path, long zxid) {
        byte[] p = utf8(path);
        Object znode = find(p);
        if (znode == null || depth == 0 || ParentZnode.of(znode).childCount > 0) {
            throw new IllegalStateException(
                    "cannot delete "
                            + path
                            + ": it "
                            + (znode == null ? "does not exist" : "has children"));
        }
        ParentZnode was = parent();
        int from = nameStart(p);
        long above = StateDigest.bytes(p, 0, Math.max(1, from - 1));
        digest -= StateDigest.children(above, was.childrenCreated, was.pzxid);
        digest += StateDigest.children(above, was.childrenCreated, zxid);
        var change = new ZnodeChange(Tree.stat(znode), acl(znode), acl(was));
        removeChild(was, p, from, zxid);
        return change;
    }

    private ParentZnode parent() {
        return (ParentZnode) Objects.requireNonNull(pathZnodes[depth - 1]);
    }

    /// Adds the znode that [#find] looked for last.
    private void addChild(ParentZnode parent, byte[] p, Object child, int created, long pzxid) {
        Trie children = trieEditor.put(parent.children, child, pathHashes[depth]);
        replaceChildren(parent, children, parent.childCount + 1, created, pzxid);
        addToAncestors(
                1, ZnodeRecord.dataLength(ParentZnode.record(child)), metadataBytes(p, child));
    }

    /// Removes the znode that [#find] found last.
    private void removeChild(ParentZnode parent, byte[] p, int from, long pzxid) {
        Object child = Objects.requireNonNull(pathZnodes[depth]);
        long metadataBytes = metadataBytes(p, child);
        countRemoved(p, ParentZnode.of(child));
        Trie before = Objects.requireNonNull(parent.children);
        Trie children = trieEditor.remove(before, pathHashes[depth], p, from, p.length);
        replaceChildren(parent, children, parent.childCount - 1, parent.childrenCreated, pzxid);
        addToAncestors(-1, -ZnodeRecord.dataLength(ParentZnode.record(child)), -metadataBytes);
    }

    ZnodeChange setData(String path, byte @Nullable [] data, int version, long zxid, long time) {
        byte[] p = utf8(path);
        return replaceData(p, requireZnode(path, p), data, version, zxid, time);
    }

    private ZnodeChange replaceData(
            byte[] p, Object znode, byte @Nullable [] data, int version, long mzxid, long mtime) {
        byte[] record =
                ZnodeRecord.withData(
                        ParentZnode.record(znode),
                        data,
                        version,
                        mzxid,
                        mtime,
                        ParentZnode.aclId(znode),
                        ParentZnode.aversion(znode));
        if (quotaCount > 0) {
            noteTenant(p, AclTable.OPEN); // Data affects only a tenant's limits.
        }
        return replaceRecord(p, record, null);
    }

    /// Returns the znode in its current state, or null.
    @Nullable Object znode(String path) {
        return find(utf8(path.isEmpty() ? Paths.ROOT : path));
    }

    /// Replaces the data of a znode. Its Stat changes only in the length of the data.
    void replaceData(String path, byte[] data) {
        byte[] p = utf8(path);
        Object znode = requireZnode(path, p);
        byte[] was = ParentZnode.record(znode);
        var _ =
                replaceData(
                        p,
                        znode,
                        data,
                        ZnodeRecord.version(was),
                        ZnodeRecord.mzxid(was),
                        ZnodeRecord.mtime(was));
    }

    ZnodeChange setAcl(String path, List<Acl> acl, int aversion) {
        byte[] p = utf8(path);
        Object znode = requireZnode(path, p);
        byte[] record = ParentZnode.record(znode);
        int previous = ParentZnode.aclId(znode);
        int id = useAcl(acl);
        ZnodeChange change =
                record.length <= MAX_COPIED_RECORD_BYTES
                        ? replaceRecord(p, ZnodeRecord.withAcl(record, id, aversion), null)
                        : replaceRecord(p, record, new ParentZnode.AclOverride(id, aversion));
        addToAncestors(0, 0, acls.entry(id).heapBytes() - acls.entry(previous).heapBytes());
        noteTenant(p, previous);
        noteTenant(p, id);
        releaseAcl(previous);
        return change;
    }

    /// Returns the id of an ACL, and increments its user count.
    private int useAcl(List<Acl> acl) {
        AclTable same = acls.withUserIfEqual(lastAclId, acl);
        if (same != null) {
            acls = same;
        } else {
            acls = acls.withUser(acl);
            lastAclId = acls.id(acl);
        }
        return lastAclId;
    }

    private long metadataBytes(byte[] p, Object znode) {
        return TenantZnodes.metadataBytes(
                p.length,
                acls.entry(ParentZnode.aclId(znode)).heapBytes(),
                ZnodeRecord.owner(ParentZnode.record(znode)));
    }

    /// Sets the number of the next sequential child and the data version of a znode.
    Stat setCounters(String path, int childrenCreated, int version) {
        byte[] p = utf8(path);
        Object znode = requireZnode(path, p);
        StateChange.PutZnode was = TreeDiff.znode(path, znode, acl(znode));
        putStored(
                new StateChange.PutZnode(
                        path,
                        was.data(),
                        was.acl(),
                        was.czxid(),
                        was.mzxid(),
                        was.pzxid(),
                        was.ctime(),
                        was.mtime(),
                        version,
                        was.aversion(),
                        childrenCreated,
                        was.owner()));
        return Tree.stat(requireZnode(path, p));
    }

    private void releaseAcl(int id) {
        long before = acls.heapBytes;
        acls = acls.withoutUser(id);
        releasedBytes += before - acls.heapBytes;
    }

    /// Adds a znode as it was stored. Replaces the znode at this path if there is one, and keeps
    /// its children. The parent's Stat does not change.
    void putStored(StateChange.PutZnode node) {
        byte[] p = utf8(node.path());
        Object znode = find(p);
        byte[] record = storedRecord(node, p, depth == 0 ? p.length : nameStart(p));
        ParentZnode was = znode == null ? null : ParentZnode.of(znode);
        Object now = record;
        if (hadChildren(node) || (was != null && was.children != null) || depth == 0) {
            ParentZnode parentZnode =
                    was == null ? ParentZnode.of(record) : was.with(record, was.children);
            parentZnode.aclOverride = null;
            parentZnode.childrenCreated = node.childrenCreated();
            parentZnode.pzxid = node.pzxid();
            now = parentZnode;
        }
        if (was != null) {
            long moreMetadataBytes = metadataBytes(p, record) - metadataBytes(p, was);
            countRemoved(p, was);
            countAdded(p, record, node.childrenCreated(), node.pzxid());
            replace(depth, now);
            addToAncestors(
                    0,
                    ZnodeRecord.dataLength(record) - ZnodeRecord.dataLength(was.record),
                    moreMetadataBytes);
            return;
        }
        Object above = pathZnodes[depth - 1];
        if (above == null) {
            throw new IllegalArgumentException(
                    "the checkpoint is corrupt: the parent of " + node.path() + " is missing");
        }
        ParentZnode parent = ParentZnode.of(above);
        countAdded(p, record, node.childrenCreated(), node.pzxid());
        addChild(parent, p, now, parent.childrenCreated, parent.pzxid);
    }

    /// Returns the record of a stored znode, and increments the user count of its ACL.
    private byte[] storedRecord(StateChange.PutZnode node, byte[] p, int nameStart) {
        return ZnodeRecord.of(
                p,
                nameStart,
                p.length,
                node.czxid(),
                node.ctime(),
                useAcl(node.acl()),
                node.mzxid(),
                node.mtime(),
                node.version(),
                node.owner(),
                node.aversion(),
                node.data());
    }

    private static boolean hadChildren(StateChange.PutZnode node) {
        return node.childrenCreated() != 0 || node.pzxid() != node.czxid();
    }

    /// Returns an empty collection for the children of a znode; null unless the znode exists and
    /// has none.
    @Nullable Siblings firstChildren(byte[] parent, int maxBatch) {
        Object znode = find(parent);
        return znode != null && ParentZnode.of(znode).childCount == 0
                ? new Siblings(trieEditor, maxBatch)
                : null;
    }

    /// Counts a stored znode and adds it to its siblings. [#putChildren] must follow before any
    /// other change of znodes.
    ///
    /// @param p its path, in which its name begins at `nameStart`
    void addStored(StateChange.PutZnode node, byte[] p, int nameStart, Siblings siblings) {
        byte[] record = storedRecord(node, p, nameStart);
        countAdded(p, record, node.childrenCreated(), node.pzxid());
        siblings.add(
                hadChildren(node)
                        ? new ParentZnode(record, node.childrenCreated(), node.pzxid())
                        : record,
                hash.of(p, nameStart, p.length, 0),
                metadataBytes(p, record));
    }

    /// Gives a znode the children that were collected for it. In its Stat only the number of
    /// children changes.
    void putChildren(byte[] parent, Siblings children) {
        ParentZnode was = ParentZnode.of(Objects.requireNonNull(find(parent)));
        ParentZnode now = was.with(was.record, children.trie());
        now.childCount = children.count();
        now.descendants = children.count();
        now.descendantDataBytes = children.dataBytes();
        now.descendantMetadataBytes = children.metadataBytes();
        replace(depth, now);
        addToAncestors(children.count(), children.dataBytes(), children.metadataBytes());
    }

    /// Removes a znode without children. The parent's Stat does not change.
    void removeStored(String path) {
        byte[] p = utf8(path);
        Object znode = find(p);
        if (znode == null || depth == 0 || ParentZnode.of(znode).childCount > 0) {
            throw new IllegalArgumentException(
                    "the checkpoint is corrupt: cannot remove "
                            + path
                            + ", which "
                            + (znode == null ? "does not exist" : "has children"));
        }
        ParentZnode parent = parent();
        removeChild(parent, p, nameStart(p), parent.pzxid);
    }

    /// Raises the number of children ever created and the pzxid of a znode. Values that are already
    /// higher are kept.
    void raiseChildCounters(String path, int created, long pzxid) {
        byte[] p = utf8(path);
        Object znode = requireZnode(path, p);
        ParentZnode was = ParentZnode.of(znode);
        int now = Math.max(created, was.childrenCreated);
        long last = Math.max(pzxid, was.pzxid);
        if (now == was.childrenCreated && last == was.pzxid) {
            return;
        }
        znodeBytes += was.childrenCreated == 0 && now != 0 ? HeapSizes.FIRST_CHILD : 0;
        long above = StateDigest.bytes(p, 0, p.length);
        digest += StateDigest.children(above, now, last);
        digest -= StateDigest.children(above, was.childrenCreated, was.pzxid);
        if (znode instanceof ParentZnode own
                && own.children != null
                && own.children.editId == editId) {
            own.childrenCreated = now;
            own.pzxid = last;
        } else {
            ParentZnode raised = was.with(was.record, was.children);
            raised.childrenCreated = now;
            raised.pzxid = last;
            replace(depth, raised);
        }
    }

    void putSession(Session session) {
        Session was = sessions.get(session.id());
        digest += StateDigest.session(session) - (was == null ? 0 : StateDigest.session(was));
        releasedBytes += was == null ? 0 : HeapSizes.SESSION;
        sessions = sessions.with(session.id(), session);
    }

    void removeSession(long id) {
        Session was = sessions.get(id);
        if (was != null) {
            digest -= StateDigest.session(was);
            releasedBytes += HeapSizes.SESSION;
            sessions = sessions.without(id);
        }
    }

    void putEnsemble(QuorumConfig now) {
        digest += StateDigest.ensemble(now) - StateDigest.ensemble(ensemble);
        ensemble = now;
    }

    private List<Acl> acl(Object znode) {
        return acls.list(ParentZnode.aclId(znode));
    }

    private Object requireZnode(String path, byte[] p) {
        Object znode = find(p);
        if (znode == null) {
            throw new IllegalStateException("cannot change " + path + ": it does not exist");
        }
        return znode;
    }

    /// Finds a znode and stores the path to it in `pathZnodes`.
    private @Nullable Object find(byte[] p) {
        depth = 0;
        pathZnodes[0] = root;
        for (int from = 1; from < p.length; ) {
            int to = Paths.segmentEnd(p, from);
            if (++depth == pathZnodes.length) {
                pathZnodes = Arrays.copyOf(pathZnodes, 2 * depth);
                pathHashes = Arrays.copyOf(pathHashes, 2 * depth);
            }
            pathHashes[depth] = hash.of(p, from, to, 0);
            pathZnodes[depth] =
                    pathZnodes[depth - 1] instanceof ParentZnode above
                            ? Trie.find(above.children, hash, pathHashes[depth], p, from, to)
                            : null;
            from = to + 1;
        }
        return pathZnodes[depth];
    }

    /// Replaces the children of the parent of the znode that [#find] looked for last.
    @SuppressWarnings("ReferenceEquality")
    private void replaceChildren(
            ParentZnode was, @Nullable Trie children, int count, int created, long pzxid) {
        boolean inPlace = children != null && was.children == children;
        ParentZnode now = inPlace ? was : was.with(was.record, children);
        now.childCount = count;
        now.childrenCreated = created;
        now.pzxid = pzxid;
        if (!inPlace) {
            replace(depth - 1, now);
        }
    }

    /// Adds to the totals of all ancestors of the znode that [#find] looked for last. They must
    /// belong to this editor, as they do once that znode was replaced, added or removed.
    private void addToAncestors(int znodes, long dataBytes, long metadataBytes) {
        for (int i = 0; i < depth; i++) {
            ParentZnode ancestor = (ParentZnode) Objects.requireNonNull(pathZnodes[i]);
            ancestor.descendants += znodes;
            ancestor.descendantDataBytes += dataBytes;
            ancestor.descendantMetadataBytes += metadataBytes;
        }
    }

    /// Replaces the record of the znode that was found last.
    @SuppressWarnings("ReferenceEquality")
    private ZnodeChange replaceRecord(
            byte[] p, byte[] is, ParentZnode.@Nullable AclOverride override) {
        Object znode = Objects.requireNonNull(pathZnodes[depth]);
        byte[] was = ParentZnode.record(znode);
        long path = StateDigest.bytes(p, 0, p.length);
        digest -= digest(path, znode);
        int moreBytes = ZnodeRecord.dataLength(is) - ZnodeRecord.dataLength(was);
        dataSize += moreBytes;
        long bytesBefore = HeapSizes.znode(znode);
        releasedBytes += is == was ? 0 : bytesBefore;
        if (znode instanceof ParentZnode own
                && own.children != null
                && own.children.editId == editId) {
            own.record = is;
            own.aclOverride = override;
        } else if (znode instanceof ParentZnode || override != null) {
            ParentZnode older = ParentZnode.of(znode);
            ParentZnode copy = older.with(is, older.children);
            copy.aclOverride = override;
            copiedParentBytes += HeapSizes.PARENT;
            znode = copy;
            replace(depth, znode);
        } else {
            znode = is;
            replace(depth, znode);
        }
        znodeBytes += HeapSizes.znode(znode) - bytesBefore;
        digest += digest(path, znode);
        addToAncestors(0, moreBytes, 0);
        return new ZnodeChange(Tree.stat(znode), acl(znode), null);
    }

    private long digest(long path, Object znode) {
        return StateDigest.record(path, znode, acls.digest(ParentZnode.aclId(znode)));
    }

    /// Replaces the znode at `level` of the path, and copies its ancestors as far as they belong to
    /// older versions. Afterwards `pathZnodes` holds the new znodes.
    @SuppressWarnings("ReferenceEquality")
    private void replace(int level, Object znode) {
        pathZnodes[level] = znode;
        for (int i = level; i > 0; i--) {
            ParentZnode above = (ParentZnode) Objects.requireNonNull(pathZnodes[i - 1]);
            Object below = Objects.requireNonNull(pathZnodes[i]);
            Trie children = trieEditor.put(above.children, below, pathHashes[i]);
            if (children == above.children) {
                return;
            }
            pathZnodes[i - 1] = above.with(above.record, children);
            copiedParentBytes += HeapSizes.PARENT;
        }
        root = (ParentZnode) Objects.requireNonNull(pathZnodes[0]);
    }

    private void countAdded(byte[] p, byte[] record, int created, long pzxid) {
        long path = StateDigest.bytes(p, 0, p.length);
        digest += digest(path, record);
        digest += StateDigest.children(path, created, pzxid);
        znodeCount++;
        znodeBytes += heapBytes(p, record, created);
        dataSize += p.length + ZnodeRecord.dataLength(record);
        long owner = ZnodeRecord.owner(record);
        if (owner != Owner.NONE) {
            ephemeralCount += Owner.isSession(owner) ? 1 : 0;
            long key = Owner.indexKey(owner);
            Trie paths =
                    trieEditor.put(
                            pathsByOwner.get(key),
                            ZnodeRecord.ofName(p),
                            hash.of(p, 0, p.length, 0));
            pathsByOwner = pathsByOwner.with(key, paths);
        }
        quotaCount += QuotaZnodes.isLimitsPath(p) ? 1 : 0;
        noteTenant(p, ZnodeRecord.acl(record));
    }

    private void countRemoved(byte[] p, ParentZnode znode) {
        byte[] record = znode.record;
        long path = StateDigest.bytes(p, 0, p.length);
        digest -= digest(path, znode);
        digest -= StateDigest.children(path, znode.childrenCreated, znode.pzxid);
        znodeCount--;
        dataSize -= p.length + ZnodeRecord.dataLength(record);
        long released = heapBytes(p, znode, znode.childrenCreated);
        znodeBytes -= released;
        releasedBytes += released;
        noteTenant(p, ParentZnode.aclId(znode));
        releaseAcl(ParentZnode.aclId(znode));
        long owner = ZnodeRecord.owner(record);
        if (owner != Owner.NONE) {
            ephemeralCount -= Owner.isSession(owner) ? 1 : 0;
            long key = Owner.indexKey(owner);
            Trie paths = Objects.requireNonNull(pathsByOwner.get(key));
            Trie left = trieEditor.remove(paths, hash.of(p, 0, p.length, 0), p, 0, p.length);
            pathsByOwner = left == null ? pathsByOwner.without(key) : pathsByOwner.with(key, left);
        }
        quotaCount -= QuotaZnodes.isLimitsPath(p) ? 1 : 0;
    }

    private static long heapBytes(byte[] p, Object znode, int childrenCreated) {
        byte[] record = ParentZnode.record(znode);
        return HeapSizes.znode(znode)
                + (childrenCreated == 0 ? 0 : HeapSizes.FIRST_CHILD)
                + (ZnodeRecord.owner(record) == Owner.NONE ? 0 : HeapSizes.ownedPath(p.length));
    }

    static int nameStart(byte[] p) {
        int from = p.length;
        while (p[from - 1] != '/') {
            from--;
        }
        return from;
    }

    static byte[] utf8(String path) {
        return path.getBytes(StandardCharsets.UTF_8);
    }
}
