package dev.ensemble.server.tree;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.AclRules;
import dev.ensemble.server.model.Id;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/// Claimed znodes: an operator gives each of them, with everything below, to one application.
///
/// The ACL of a claimed znode names its owner, in an entry of the scheme [#OWNER_SCHEME] that
/// grants nothing and that no client can write. So the claim is part of the znode, and backups and
/// snapshots contain it. The other entries are the application's identities: `digest:USER:HASH` for
/// each valid password of one user.
///
/// ZooKeeper checks only the ACL of the znode itself, and many clients create all znodes for
/// `world:anyone`. Other applications could read these if they know the path. So below a claimed
/// znode such an entry is stored as entries for the identities of the application ([#aclBelow]).
public final class TenantZnodes {
    /// Scheme of the ACL entry that names the owner. `AclRules` accepts it from no client.
    static final String OWNER_SCHEME = "owner";

    /// ACL that grants everything to the superuser only. An empty list would grant everything to
    /// everyone.
    public static final List<Acl> NOBODY = List.of(new Acl(0, Id.ANYONE));

    /// Permissions of the application on the claimed znode itself. With ADMIN, it could remove the
    /// entry that names the owner.
    private static final int PERMISSIONS = Acl.ALL & ~Acl.ADMIN;

    private static final String DIGEST = "digest";

    private TenantZnodes() {}

    /// {@return the ACL of a claimed znode}
    ///
    /// @param digests `USER:HASH` for each valid password
    public static List<Acl> acl(String owner, Set<String> digests) {
        var acl = new ArrayList<Acl>(digests.size() + 1);
        digests.forEach(digest -> acl.add(new Acl(PERMISSIONS, new Id(DIGEST, digest))));
        acl.add(new Acl(0, new Id(OWNER_SCHEME, owner)));
        return List.copyOf(acl);
    }

    /// {@return the owner that the ACL of a claimed znode names; null for any other znode}
    public static @Nullable String owner(List<Acl> acl) {
        for (Acl entry : acl) {
            if (entry.id().scheme().equals(OWNER_SCHEME)) {
                return entry.id().id();
            }
        }
        return null;
    }

    /// {@return the digests in the ACL of a claimed znode, the current password's first}
    public static List<String> digests(List<Acl> acl) {
        return acl.stream()
                .filter(entry -> entry.id().scheme().equals(DIGEST))
                .map(entry -> entry.id().id())
                .toList();
    }

    /// {@return the user of a digest}
    static String user(String digest) {
        return digest.substring(0, digest.indexOf(':') + 1);
    }

    /// {@return whether only the superuser may delete a znode with this ACL. Whoever may delete
    /// children of its parent could otherwise delete a claimed znode while it is empty}
    public static boolean protects(List<Acl> acl, AclRules rules, List<Id> identities) {
        return owner(acl) != null && !rules.permits(NOBODY, Acl.DELETE, identities);
    }

    public static boolean isClaimed(String path, Tree tree) {
        List<Acl> acl = tree.acl(path);
        return acl != null && owner(acl) != null;
    }

    /// {@return the ACL to store for a znode. It differs from the given one only below a claimed
    /// znode}
    public static List<Acl> aclBelow(String path, List<Acl> acl, Tree outlook) {
        List<Acl> claimed = outlook.quotaCount() == 0 ? null : claimAbove(path, outlook);
        return claimed == null ? acl : restricted(acl, digests(claimed));
    }

    /// {@return the ACL of the claimed znode that `path` is below; null if there is none}
    private static @Nullable List<Acl> claimAbove(String path, Tree outlook) {
        // Every claimed znode has a quota, so only znodes with quotas need a look.
        List<Acl> nearest = null;
        Object znode = outlook.root;
        int from = 1;
        for (int end :
                QuotaZnodes.limitedPrefixes(Paths.parent(path), outlook.root, outlook.hash)) {
            for (String name : path.substring(from, end).split("/", -1)) {
                znode = QuotaZnodes.child(znode, TreeEditor.utf8(name), outlook.hash);
            }
            from = end + 1;
            if (znode != null && owner(outlook.acl(znode)) != null) {
                nearest = outlook.acl(znode);
            }
        }
        return nearest;
    }

    /// {@return the list with one entry for each valid password wherever it names everyone, or the
    /// application by any of its passwords}
    private static List<Acl> restricted(List<Acl> acl, List<String> digests) {
        if (digests.isEmpty()) {
            return NOBODY; // The claimed znode is being deleted.
        }
        String user = user(digests.getFirst());
        var entries = new LinkedHashSet<Acl>();
        for (Acl entry : acl) {
            if (entry.id().equals(Id.ANYONE) || isOf(user, entry.id())) {
                digests.forEach(
                        digest -> entries.add(new Acl(entry.perms(), new Id(DIGEST, digest))));
            } else {
                entries.add(entry);
            }
        }
        return List.copyOf(entries);
    }

    private static boolean isOf(String user, Id id) {
        return id.scheme().equals(DIGEST) && id.id().startsWith(user);
    }

    /// {@return the ACL that a znode below a claimed one should have; null if it has it already, or
    /// does not exist}
    public static @Nullable List<Acl> correctedAcl(String path, List<String> digests, Tree tree) {
        List<Acl> present = tree.acl(path);
        List<Acl> right = present == null ? null : restricted(present, digests);
        return right == null || right.equals(present) ? null : right;
    }

    /// {@return the paths of all znodes below a claimed one whose ACL does not match its valid
    /// passwords, read lazily; none if no such ACL exists anywhere}
    public static Iterator<String> outdatedAcls(Tree tree, String claimed) {
        List<Acl> acl = tree.acl(claimed);
        List<String> digests = acl == null ? List.of() : digests(acl);
        if (digests.isEmpty() || !hasOutdated(tree.acls(), digests)) {
            return List.<String>of().iterator();
        }
        return Subtree.paths(tree, claimed)
                .filter(path -> !path.equals(claimed))
                .filter(path -> correctedAcl(path, digests, tree) != null)
                .iterator();
    }

    /// Looks at the distinct ACLs of the tree. They are few, the znodes below a claimed one may be
    /// many.
    private static boolean hasOutdated(List<List<Acl>> all, List<String> digests) {
        String user = user(digests.getFirst());
        return all.stream()
                .filter(acl -> owner(acl) == null)
                .filter(acl -> acl.stream().anyMatch(entry -> isOf(user, entry.id())))
                .anyMatch(acl -> !restricted(acl, digests).equals(acl));
    }
}
