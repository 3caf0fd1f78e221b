package dev.ensemble.server.tree;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Session;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// One change of the replicated state. Checkpoints and snapshots for learners consist of these
/// changes.
public sealed interface StateChange {
    /// Returns the approximate heap size of this change, with its path, data and ACL.
    default long heapBytes() {
        long bytes = 160;
        if (this instanceof PutZnode node) {
            bytes += node.path().length() + (node.data() == null ? 0 : node.data().length);
            for (Acl entry : node.acl()) {
                bytes +=
                        HeapSizes.ACL_ENTRY
                                + entry.id().scheme().length()
                                + entry.id().id().length();
            }
        }
        return bytes;
    }

    /// Creates or replaces a znode, but not its children.
    ///
    /// @param childrenCreated number of children ever created, see [ParentZnode#childrenCreated]
    /// @param owner as stored, see [Owner]
    record PutZnode(
            String path,
            byte @Nullable [] data,
            List<Acl> acl,
            long czxid,
            long mzxid,
            long pzxid,
            long ctime,
            long mtime,
            int version,
            int aversion,
            int childrenCreated,
            long owner)
            implements StateChange {}

    record RemoveZnode(String path) implements StateChange {}

    record PutSession(Session session) implements StateChange {}

    record RemoveSession(long id) implements StateChange {}

    record PutEnsemble(QuorumConfig ensemble) implements StateChange {}

    /// Sets the zxid of the state. Always the last change.
    record SetZxid(long zxid) implements StateChange {}
}
