package dev.ensemble.server.tree.request;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.AclRules;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.tree.Tenant;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.util.IdentityHashMap;
import java.util.List;

/// Checks the permissions of one client during one request.
///
/// A long ACL is evaluated only once. Otherwise a `multi` would cost the number of its parts times
/// the length of the ACL.
final class AccessCheck {
    private static final int SHORT_ACL_ENTRIES = 8;

    private final AclRules rules;
    private final List<Id> identities;

    /// The permissions that each long ACL grants, by the tree's shared instance of it.
    private @Nullable IdentityHashMap<List<Acl>, Integer> granted;

    /// The last result of [#restricted].
    private record Restriction(List<Acl> given, Tenant tenant, List<Acl> stored) {}

    private @Nullable Restriction last;

    AccessCheck(AclRules rules, List<Id> identities) {
        this.rules = rules;
        this.identities = identities;
    }

    List<Id> identities() {
        return identities;
    }

    /// Returns whether the client has one of the permissions `perms` on the znode at `path`.
    boolean permits(String path, Object znode, int perms, Tree tree) {
        return tree.tenants().isRevoked(path) ? isSuperuser() : permits(tree.acl(znode), perms);
    }

    /// Returns the ACL to store below a tenant's znode. Parts of a multi with equal ACLs get the
    /// same instance, which the tree and the codec then handle only once.
    @SuppressWarnings("ReferenceEquality")
    List<Acl> restricted(List<Acl> acl, Tenant tenant) {
        if (last == null || last.tenant != tenant || !last.given.equals(acl)) {
            last = new Restriction(acl, tenant, tenant.restrict(acl));
        }
        return last.stored;
    }

    boolean isSuperuser() {
        return rules.permits(Tenant.NOBODY, Acl.ALL, identities);
    }

    private boolean permits(List<Acl> acl, int perms) {
        if (acl.size() <= SHORT_ACL_ENTRIES) {
            return rules.permits(acl, perms, identities);
        }
        if (granted == null) {
            granted = new IdentityHashMap<>();
        }
        return (granted.computeIfAbsent(acl, this::grantedBy) & perms) != 0;
    }

    private int grantedBy(List<Acl> acl) {
        int perms = 0;
        for (int perm = Acl.READ; perm <= Acl.ADMIN; perm <<= 1) {
            perms |= rules.permits(acl, perm, identities) ? perm : 0;
        }
        return perms;
    }
}
