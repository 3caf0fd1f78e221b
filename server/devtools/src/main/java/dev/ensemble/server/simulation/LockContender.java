package dev.ensemble.server.simulation;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

/// One client that contends for a lock: an ephemeral that all clients try to create.
///
/// Follows the rules of Curator's recipes. A client owns the lock from the reply to its create
/// until it releases the lock, closes its session or loses its connection. After reconnecting it
/// deletes the ephemeral of its session, if that still exists, and contends again.
final class LockContender {
    static final String PATH = "/lock";

    private boolean isOwner;

    /// The ephemeral belongs to this client's session, which must delete it first.
    private boolean hasLeftover;

    /// Returns whether this client took the lock and has not given it up.
    boolean isOwner() {
        return isOwner;
    }

    /// Returns the next request; null if the client keeps the lock.
    ///
    /// @param releases whether an owner releases the lock now
    Request.@Nullable Write next(boolean releases) {
        if (hasLeftover || (isOwner && releases)) {
            giveUp();
            return new Request.Delete(PATH, -1);
        }
        return isOwner
                ? null
                : new Request.Create(Request.CreateOp.CREATE, PATH, new byte[0], Acl.OPEN, 1, 0);
    }

    void taken() {
        isOwner = true;
    }

    void giveUp() {
        isOwner = false;
        hasLeftover = false;
    }

    /// The create was rejected.
    ///
    /// @param tree as of that rejection
    void rejected(Tree tree, long session) {
        Stat stat = tree.stat(PATH);
        hasLeftover = stat != null && stat.ephemeralOwner() == session;
    }
}
