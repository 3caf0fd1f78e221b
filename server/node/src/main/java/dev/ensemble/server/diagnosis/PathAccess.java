package dev.ensemble.server.diagnosis;

import dev.ensemble.server.admin.query.Caller;
import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.ZnodeView;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// Decides which znodes and paths of one version of the tree a caller may see.
public record PathAccess(Tree tree, AuthSchemes schemes, Caller caller) {
    public static PathAccess of(StatusSource statusSource, Query query) {

        return new PathAccess(statusSource.tree(), statusSource.schemes(), query.caller());
    }

    public boolean seesEverything() {
        return caller.access() == Caller.Access.FULL;
    }

    public boolean mayRead(String path, ZnodeView znode) {
        return seesEverything()
                || (caller.mayRead(schemes, znode.acl()) && !tree.tenants().isRevoked(path));
    }

    /// Returns a znode that the caller may read.
    ///
    /// @throws QueryFailure 403, or 404 if the caller could have listed the znode
    public ZnodeView require(String path) {
        ZnodeView znode = ZnodeView.find(tree, path);
        if (znode != null && mayRead(path, znode)) {
            return znode;
        }
        if (znode == null && mayRead(path, nearestAncestor(path))) {
            throw new QueryFailure(404, "no such znode: " + path);
        }
        throw new QueryFailure(
                403, "permission denied: " + caller.name() + " may not read " + path);
    }

    private ZnodeView nearestAncestor(String path) {
        ZnodeView nearest = ZnodeView.root(tree);
        for (String name : path.substring(1).split("/", -1)) {
            ZnodeView child = nearest.child(name);
            if (child == null) {
                break;
            }
            nearest = child;
        }
        return nearest;
    }

    /// Returns whether the caller could find a path, which need not exist, by listing children from
    /// `base` down.
    ///
    /// @param path at or below `base`
    public boolean mayList(String base, String path) {
        if (seesEverything() || path.equals(base)) {
            return true;
        }
        if (tree.tenants().isRevoked(path)) {
            return false;
        }
        ZnodeView parent = ZnodeView.find(tree, base);
        for (String name :
                path.substring(base.equals(Paths.ROOT) ? 1 : base.length() + 1).split("/", -1)) {
            if (parent == null || !schemes.permits(parent.acl(), Acl.READ, caller.identities())) {
                return false;
            }
            parent = parent.child(name);
        }
        return true;
    }

    /// Returns a path that a client has used; null if the caller may not list it.
    public @Nullable String shown(@Nullable String path) {
        boolean isShown =
                path != null
                        && (seesEverything()
                                || (path.startsWith("/") && mayList(Paths.ROOT, path)));
        return isShown ? path : null;
    }

    /// Returns the ancestors of a valid path, from the root down, but at most `limit`.
    public static List<String> ancestors(String path, int limit) {
        var ancestors = new ArrayList<String>();
        for (int slash = path.equals(Paths.ROOT) ? -1 : 0;
                slash >= 0 && ancestors.size() < limit;
                slash = path.indexOf('/', slash + 1)) {
            ancestors.add(slash == 0 ? Paths.ROOT : path.substring(0, slash));
        }
        return ancestors;
    }
}
