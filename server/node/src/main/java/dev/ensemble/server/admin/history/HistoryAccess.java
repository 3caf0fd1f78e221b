package dev.ensemble.server.admin.history;

import dev.ensemble.server.admin.query.Caller;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.store.history.ZnodeState;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Objects;

/// Decides which old znodes a caller may see: those that it could read then and can read now.
///
/// For a deleted znode, "now" means its nearest existing ancestor. If a znode is hidden, so is its
/// name.
final class HistoryAccess {
    private final Caller caller;
    private final AuthSchemes schemes;
    private final Tree tree;
    private final String top;

    /// @param top the path that the caller asked for
    /// @throws QueryFailure if the caller may not read that path now
    HistoryAccess(Caller caller, AuthSchemes schemes, Tree tree, String top) {
        this.caller = caller;
        this.schemes = schemes;
        this.tree = tree;
        this.top = top;
        if (!mayReadNow(top)) {
            throw new QueryFailure(
                    403,
                    "permission denied: the history of "
                            + top
                            + " needs READ on it, or on its nearest existing ancestor");
        }
    }

    boolean maySee(String path, @Nullable ZnodeState before, @Nullable ZnodeState after) {
        if (caller.access() == Caller.Access.FULL) {
            return true;
        }
        // It is unknown who could list a deleted parent, so an orphan's ACL must name the caller.
        boolean isOrphan = !path.equals(top) && tree.find(Paths.parent(path)) == null;
        return mayList(path) && mayReadThen(before, isOrphan) && mayReadThen(after, isOrphan);
    }

    /// Returns whether the caller may read each existing znode from `top` down to `path`.
    boolean mayList(String path) {
        for (String at = path;
                caller.access() != Caller.Access.FULL && !at.equals(top);
                at = Paths.parent(at)) {
            List<Acl> acl = tree.acl(at);
            if (acl != null && !mayRead(at, acl)) {
                return false;
            }
        }
        return true;
    }

    private boolean mayReadNow(String path) {
        String at = path;
        while (tree.find(at) == null) {
            at = Paths.parent(at);
        }
        return mayRead(at, Objects.requireNonNull(tree.acl(at)));
    }

    private boolean mayRead(String path, List<Acl> acl) {
        return caller.access() == Caller.Access.FULL
                || (caller.mayRead(schemes, acl) && !tree.tenants().isRevoked(path));
    }

    private boolean mayReadThen(@Nullable ZnodeState znode, boolean mustBeNamed) {
        return znode == null
                || (caller.mayRead(schemes, znode.acl())
                        && (!mustBeNamed || znode.acl().stream().anyMatch(this::namesCaller)));
    }

    private boolean namesCaller(Acl entry) {
        return !entry.id().equals(Id.ANYONE) && caller.mayRead(schemes, List.of(entry));
    }
}
