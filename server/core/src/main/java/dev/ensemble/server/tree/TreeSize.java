package dev.ensemble.server.tree;

import dev.ensemble.server.model.Acl;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Adds up what [Tree#heapBytes] will be for a checkpoint or backup, without building the tree.
/// This lets a command stop loading before its heap is full, and still report the heap that it
/// needs.
public final class TreeSize {
    /// With more distinct ACLs or owners than this, each further occurrence counts as a new one.
    private static final int MAX_REMEMBERED = 50_000;

    private final Set<Long> acls = new HashSet<>();
    private final Set<Long> owners = new HashSet<>();
    private List<Acl> lastAcl = List.of();
    private long bytes;

    public void add(StateChange change) {
        if (change instanceof StateChange.PutSession) {
            bytes += HeapSizes.SESSION;
        } else if (change instanceof StateChange.PutZnode znode) {
            bytes += znodeBytes(znode);
            if (znode.owner() != Owner.NONE && isNew(owners, Owner.indexKey(znode.owner()))) {
                bytes += HeapSizes.OWNER;
            }
            if (!znode.acl().equals(lastAcl)) {
                lastAcl = znode.acl();
                bytes += isNew(acls, StateDigest.acl(lastAcl)) ? HeapSizes.acl(lastAcl) : 0;
            }
        }
    }

    private static boolean isNew(Set<Long> seen, long key) {
        return seen.size() < MAX_REMEMBERED ? seen.add(key) : !seen.contains(key);
    }

    public long bytes() {
        return bytes;
    }

    /// Returns the size of a znode without its ACL and its children.
    public static long znodeBytes(StateChange.PutZnode znode) {
        byte[] path = TreeEditor.utf8(znode.path());
        long length =
                ZnodeRecord.lengthAsCreated(
                        path.length - TreeEditor.nameStart(path),
                        znode.owner(),
                        znode.data() == null ? 0 : znode.data().length);
        boolean isChanged =
                znode.mzxid() != znode.czxid()
                        || znode.mtime() != znode.ctime()
                        || znode.version() != 0;
        return HeapSizes.znode(length, isChanged, znode.aversion())
                + (znode.childrenCreated() == 0 ? 0 : HeapSizes.FIRST_CHILD)
                + (znode.owner() == Owner.NONE ? 0 : HeapSizes.ownedPath(path.length));
    }
}
