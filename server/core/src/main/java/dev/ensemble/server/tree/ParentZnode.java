package dev.ensemble.server.tree;

import org.jspecify.annotations.Nullable;

/// A znode that has or once had children, or that has an [AclOverride]. Any other znode is only a
/// [ZnodeRecord].
///
/// Only the [TreeEditor] that created an instance may change it. An instance belongs to an editor
/// if its `children` do (see [Trie#editId]), so an editor that replaces the root of the children
/// must also create a new instance of this class.
public final class ParentZnode {
    /// The ACL and its version, in place of those in the record.
    ///
    /// Setting the ACL of a large znode does not copy its record. Otherwise one small `multi` could
    /// copy all data of the tree, while an older version still holds the originals.
    record AclOverride(int id, int version) {}

    byte[] record;
    @Nullable AclOverride aclOverride;
    @Nullable Trie children;
    public int childCount;

    /// Number of children ever created, except built-in ones. It is the number of the next
    /// sequential child.
    public int childrenCreated;

    long pzxid;

    /// Number of znodes below this one, at any depth.
    int descendants;

    /// Length of the data of all znodes below this one. Its own data does not count.
    long descendantDataBytes;

    /// Size of the paths and ACLs of all znodes below this one, see [TenantZnodes#metadataBytes].
    long descendantMetadataBytes;

    /// Creates a znode without children.
    ParentZnode(byte[] record, int created, long pzxid) {
        this.record = record;
        this.childrenCreated = created;
        this.pzxid = pzxid;
    }

    /// Returns a mutable copy with a new record and new children. The child counters and totals are
    /// copied from this znode.
    ParentZnode with(byte[] newRecord, @Nullable Trie newChildren) {
        var copy = new ParentZnode(newRecord, childrenCreated, pzxid);
        copy.aclOverride = aclOverride;
        copy.children = newChildren;
        copy.childCount = childCount;
        copy.descendants = descendants;
        copy.descendantDataBytes = descendantDataBytes;
        copy.descendantMetadataBytes = descendantMetadataBytes;
        return copy;
    }

    /// Returns the record of a znode, which is either a record or a [ParentZnode].
    public static byte[] record(Object znode) {
        return znode instanceof ParentZnode parentZnode ? parentZnode.record : (byte[]) znode;
    }

    /// Returns the znode as a [ParentZnode]; for a plain record, a new one without children.
    public static ParentZnode of(Object znode) {
        if (znode instanceof ParentZnode parentZnode) {
            return parentZnode;
        }
        byte[] record = (byte[]) znode;
        return new ParentZnode(record, 0, ZnodeRecord.czxid(record));
    }

    /// Returns the id of a znode's ACL in the tree's [AclTable].
    static int aclId(Object znode) {
        return znode instanceof ParentZnode parent && parent.aclOverride != null
                ? parent.aclOverride.id
                : ZnodeRecord.acl(record(znode));
    }

    /// Returns the [effective][Owner#effective] owner.
    static long owner(Object znode) {
        return Owner.effective(ZnodeRecord.owner(record(znode)), aversion(znode));
    }

    public static int aversion(Object znode) {
        return znode instanceof ParentZnode parent && parent.aclOverride != null
                ? parent.aclOverride.version
                : ZnodeRecord.aversion(record(znode));
    }
}
