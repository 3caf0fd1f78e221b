package dev.ensemble.server.tree;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// An application to which the operator has assigned one znode and its subtree.
///
/// The ACL of that znode is the tenant's record ([#acl]), so backups and snapshots contain it. It
/// has entries of schemes that `AclRules` accepts from no client, so no client can forge it.
///
/// ZooKeeper checks only the ACL of the znode itself, and many clients create all znodes for
/// `world:anyone`. Below a tenant's znode, such an entry is stored as entries for the tenant's
/// identities ([#restrict]).
///
/// @param owner the operator's name for the tenant; never changes
/// @param identities valid passwords as `digest:USER:HASH`, the current one first, and `x509` and
///   `sasl` names
/// @param retired former identities that ACLs below the znode may still name
public record Tenant(
        String path, String owner, List<Id> identities, List<Id> retired, TenantLimits limits) {
    public static final String DIGEST = "digest";

    /// ACL that grants everything to the superuser only. An empty list would grant everything to
    /// everyone.
    public static final List<Acl> NOBODY = List.of(new Acl(0, Id.ANYONE));

    private static final String OWNER_SCHEME = "owner";
    private static final String RETIRED_SCHEME = "retired";

    /// No password has this hash. A revoked tenant keeps such a digest, so that its znodes keep
    /// their permissions, and so that members of earlier releases reject its passwords too.
    private static final String REVOKED_HASH = "revoked";

    /// Permissions of the tenant on its own znode. With ADMIN, it could rewrite its record.
    private static final int PERMISSIONS = Acl.ALL & ~Acl.ADMIN;

    public Tenant {
        identities = List.copyOf(identities);
        retired = List.copyOf(retired);
    }

    /// Returns whether an ACL is the record of a tenant.
    public static boolean isRecord(List<Acl> acl) {
        return acl.stream().anyMatch(entry -> entry.id().scheme().equals(OWNER_SCHEME));
    }

    /// Reads a tenant from the ACL of its znode; null if the ACL is not a tenant's record.
    public static @Nullable Tenant of(String path, List<Acl> acl, TenantLimits limits) {
        String owner = null;
        var identities = new ArrayList<Id>();
        var retired = new ArrayList<Id>();
        for (Acl entry : acl) {
            String id = entry.id().id();
            int colon = id.indexOf(':');
            switch (entry.id().scheme()) {
                case OWNER_SCHEME -> owner = id;
                case RETIRED_SCHEME ->
                        retired.add(
                                new Id(
                                        id.substring(0, Math.max(0, colon)),
                                        id.substring(colon + 1)));
                default -> identities.add(entry.id());
            }
        }
        return owner == null ? null : new Tenant(path, owner, identities, retired, limits);
    }

    /// Returns the ACL of the tenant's own znode.
    public List<Acl> acl() {
        var acl = new ArrayList<>(entries(PERMISSIONS));
        for (Id id : retired) {
            acl.add(new Acl(0, new Id(RETIRED_SCHEME, id.scheme() + ':' + id.id())));
        }
        acl.add(new Acl(0, new Id(OWNER_SCHEME, owner)));
        return List.copyOf(acl);
    }

    /// Returns one ACL entry for each identity.
    public List<Acl> entries(int perms) {
        return identities.stream().map(id -> new Acl(perms, id)).toList();
    }

    /// Returns whether no client can authenticate as this tenant. Only the superuser may then use
    /// its znodes, whatever their ACLs grant, since the tenant may have added identities of its own
    /// choice.
    public boolean isRevoked() {
        for (Id id : identities) {
            if (!isRevokedDigest(id)) {
                return false;
            }
        }
        return true;
    }

    /// Returns the valid passwords, the current one first.
    public List<Id> passwords() {
        return identities.stream().filter(id -> isDigest(id) && !isRevokedDigest(id)).toList();
    }

    /// Returns the tenant with new identities. Those that it loses become retired.
    public Tenant withIdentities(List<Id> next) {
        List<Id> kept = next.stream().map(Tenant::withoutHash).toList();
        List<Id> lost =
                Stream.concat(retired.stream(), identities.stream().map(Tenant::withoutHash))
                        .filter(id -> !kept.contains(id))
                        .distinct()
                        .toList();
        return new Tenant(path, owner, next, lost, limits);
    }

    /// Returns the tenant without any identity that a client can authenticate as.
    public Tenant revoked() {
        String user =
                identities.stream()
                        .filter(Tenant::isDigest)
                        .findFirst()
                        .map(id -> withoutHash(id).id())
                        .orElse("tenant:");
        return withIdentities(List.of(new Id(DIGEST, user + REVOKED_HASH)));
    }

    /// Returns the ACL to store below the tenant's znode. All entries for everyone, or for a
    /// current or former identity of the tenant, become one entry for each current identity.
    public List<Acl> restrict(List<Acl> acl) {
        if (identities.isEmpty()) {
            return NOBODY; // The tenant is being deleted.
        }
        var restricted = new ArrayList<Acl>(acl.size() + identities.size());
        int first = -1;
        int perms = 0;
        for (Acl entry : acl) {
            if (entry.id().equals(Id.ANYONE)
                    || names(identities, entry.id())
                    || names(retired, entry.id())) {
                first = first < 0 ? restricted.size() : first;
                perms |= entry.perms() & Acl.ALL;
            } else {
                restricted.add(entry);
            }
        }
        if (first >= 0) {
            for (Id id : identities) {
                restricted.add(first++, new Acl(perms, id));
            }
        }
        return List.copyOf(restricted);
    }

    /// Returns whether `id` is one of `known`, or another password of the same user.
    private static boolean names(List<Id> known, Id id) {
        for (Id each : known) {
            boolean isSameUser =
                    isDigest(each)
                            && isDigest(id)
                            && id.id().regionMatches(0, each.id(), 0, userEnd(each));
            if (isSameUser || each.equals(id)) {
                return true;
            }
        }
        return false;
    }

    private static Id withoutHash(Id id) {
        return isDigest(id) ? new Id(DIGEST, id.id().substring(0, userEnd(id))) : id;
    }

    /// Returns the length of `USER:` in a digest.
    private static int userEnd(Id digest) {
        return digest.id().indexOf(':') + 1;
    }

    public static boolean isDigest(Id id) {
        return id.scheme().equals(DIGEST);
    }

    private static boolean isRevokedDigest(Id id) {
        return isDigest(id) && id.id().endsWith(':' + REVOKED_HASH);
    }
}
