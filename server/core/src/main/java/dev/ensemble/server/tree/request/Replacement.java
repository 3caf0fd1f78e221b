package dev.ensemble.server.tree.request;

import dev.ensemble.server.model.SizeEstimates;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.StateChange;
import dev.ensemble.server.tree.Subtree;
import dev.ensemble.server.tree.Tree;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/// Changes the kind of a znode. As in ZooKeeper, no transaction does that, so one multi deletes the
/// znode with its subtree and recreates them with the same data, ACLs, versions and counters.
///
/// Where that is not possible, a znode can still be made persistent by [#pin]. That is only a
/// fallback, because a leader of an older release ignores it.
public final class Replacement {
    /// What [#isPossible] requires and what to do otherwise, for users.
    public static final String CONDITION =
            ("it and its subtree must have no ephemeral znode or tenant, and at most %d znodes and"
                            + " %d KB. Stop the clients that own such ephemeral znodes, then undo"
                            + " again with --overwrite and this plan's zxid as --to")
                    .formatted(EditBatch.MAX_EDITS, EditBatch.MAX_BYTES / 1000);

    private Replacement() {}

    /// Returns whether the subtree fits into one transaction and may be recreated. An ephemeral
    /// znode may not: its deletion would signal to other clients that a lock is free.
    public static boolean isPossible(Tree tree, String path) {
        long bytes = 0;
        Iterator<String> paths = Subtree.paths(tree, path).iterator();
        for (int count = 1; paths.hasNext(); count++) {
            String each = paths.next();
            StateChange.PutZnode znode = tree.storedZnode(each);
            // As with any edit, the znode's own value may exceed the limit.
            bytes += each.equals(path) ? 0 : SizeEstimates.of(create(znode));
            if (Owner.isSession(znode.owner())
                    || tree.tenants().at(each) != null
                    || count > EditBatch.MAX_EDITS
                    || bytes > EditBatch.MAX_BYTES) {
                return false;
            }
        }
        return true;
    }

    /// Returns whether [#pin] gives the znode this owner.
    public static boolean canPin(Tree tree, String path, long owner) {
        return owner == Owner.NONE
                && !Owner.isSession(tree.owner(path))
                && tree.tenants().at(path) == null;
    }

    /// Returns the operation that keeps the server from deleting a container or TTL znode, see
    /// [Owner#PINNED_ACL_VERSION].
    static Txn pin(StateChange.PutZnode znode) {
        return new Txn.SetAcl(
                znode.path(), znode.acl(), Math.max(znode.aversion(), Owner.PINNED_ACL_VERSION));
    }

    static Txn create(StateChange.PutZnode znode) {
        return new Txn.Create(znode.path(), znode.data(), znode.acl(), znode.owner());
    }

    /// Returns the operations that give a new znode the versions and the sequence counter of the
    /// one that it replaces. They must follow the creation of its children.
    ///
    /// @param unpin whether this is the znode whose kind changes, which a pin would override
    static List<Txn> restoreCounters(StateChange.PutZnode was, boolean unpin) {
        var parts = new ArrayList<Txn>();
        int aversion = unpin ? was.aversion() % Owner.PINNED_ACL_VERSION : was.aversion();
        if (aversion != 0) {
            parts.add(new Txn.SetAcl(was.path(), was.acl(), aversion));
        }
        if (was.childrenCreated() != 0 || was.version() != 0) {
            parts.add(new Txn.SetCounters(was.path(), was.childrenCreated(), was.version()));
        }
        return parts;
    }
}
