package dev.ensemble.server.tree.request;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.QuotaZnodes;
import dev.ensemble.server.tree.Subtree;
import dev.ensemble.server.tree.Tenant;
import dev.ensemble.server.tree.TenantLimits;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.function.Function;

/// A change that the operator requests at the znode of a [Tenant]. Each change describes the
/// desired state, so it may be retried, even on another leader.
public sealed interface TenantChange {
    /// Maximum number of valid passwords. Beyond that, the oldest ones are retired.
    int MAX_DIGESTS = 10;

    /// The leader's decision about a change.
    sealed interface Decision {
        /// Propose this transaction.
        record Propose(Txn txn) implements Decision {}

        /// The tree is already in the desired state.
        record Nothing() implements Decision {}

        /// The change is not possible.
        record Reject(String reason) implements Decision {}
    }

    /// Returns what to do in this version of the tree.
    ///
    /// @param outlook the tree as it will be once all outstanding proposals are committed
    Decision decide(Tree outlook);

    /// Returns why this change would make the tenants' quotas exceed what a tree of `limitBytes`
    /// holds; null if it would not. A change that raises no quota always passes.
    default @Nullable String overcommitment(Tree outlook, long limitBytes) {
        return switch (this) {
            case Register request ->
                    QuotaCheck.overcommitment(
                            request.path(), request.limits(), outlook, limitBytes);
            case SetLimits set ->
                    QuotaCheck.overcommitment(set.path(), set.limits(), outlook, limitBytes);
            case CorrectAcls _, ForgetRetired _, Revoke _, Inspect _, EndAccess _, Delete _ -> null;
        };
    }

    /// Creates a tenant, or changes its identities and its limits.
    ///
    /// @param identities digests of one user, and `x509` and `sasl` names
    /// @param keepsOthers whether other passwords stay valid
    /// @param maxTenants how many tenants may share this owner's prefix up to the first slash; -1
    ///   for no limit. Checked only for a new tenant
    record Register(
            String path,
            String owner,
            List<Id> identities,
            boolean keepsOthers,
            TenantLimits limits,
            long maxTenants)
            implements TenantChange {
        /// Limits the size of the tenant's record while ACLs are still being rewritten.
        private static final int MAX_RETIRED = 32;

        @Override
        public Decision decide(Tree outlook) {
            Tenant present = outlook.tenants().at(path);
            String rejection = present == null ? rejectionOfNew(outlook) : rejection(present);
            if (rejection != null) {
                return new Decision.Reject(rejection);
            }
            if (!identities.stream().allMatch(Tenant::isDigest)
                    && outlook.ensemble().featureLevel() < QuorumConfig.UNDO_FEATURE_LEVEL) {
                // A leader of an earlier release would lock such a tenant out of its new znodes.
                return new Decision.Reject(
                        "x509 and sasl identities need feature level "
                                + QuorumConfig.UNDO_FEATURE_LEVEL
                                + ": upgrade all members, then run ensemble admin"
                                + " raise-feature-level");
            }
            var txns = new ArrayList<Txn>();
            if (present == null) {
                for (String each : Paths.ancestors(path)) {
                    if (outlook.find(each) == null) {
                        txns.add(new Txn.Create(each, new byte[0], Tenant.NOBODY, Owner.NONE));
                    }
                }
                List<Acl> acl = new Tenant(path, owner, identities, List.of(), limits).acl();
                txns.add(new Txn.Create(path, new byte[0], acl, Owner.NONE));
            } else {
                txns.addAll(putRecord(present.withIdentities(identitiesAfter(present)), outlook));
            }
            txns.addAll(TenantQuotaZnodes.put(path, limits, present == null, outlook));
            return decision(txns);
        }

        private List<Id> identitiesAfter(Tenant present) {
            var valid = new LinkedHashSet<>(identities);
            long passwords = identities.stream().filter(Tenant::isDigest).count();
            if (keepsOthers && passwords > 0) {
                present.passwords().stream()
                        .filter(each -> !identities.contains(each))
                        .limit(Math.max(0, MAX_DIGESTS - passwords))
                        .forEach(valid::add);
            }
            return List.copyOf(valid);
        }

        private @Nullable String rejection(Tenant present) {
            if (!present.owner().equals(owner)) {
                return path + " belongs to " + present.owner();
            }
            Tenant next = present.withIdentities(identities);
            return !next.isRevoked()
                            && next.retired().size()
                                    > Math.max(MAX_RETIRED, present.retired().size())
                    ? "the ACLs below " + path + " still name too many former identities"
                    : null;
        }

        private @Nullable String rejectionOfNew(Tree outlook) {
            if (outlook.find(path) != null) {
                return path + " exists and was not created for " + owner;
            }
            Tenant above = outlook.tenants().containing(path);
            if (above != null) {
                return path + " is below " + above.path() + ", which belongs to " + above.owner();
            }
            if (TenantQuotaZnodes.hasNestedQuotas(path, outlook)) {
                return "there are quotas below %s: delete %s first"
                        .formatted(path, Paths.QUOTA + path);
            }
            for (String each : Paths.ancestors(path)) {
                if (Owner.isSession(outlook.owner(each))) {
                    return each + " is ephemeral, so it cannot have children";
                }
            }
            String prefix = owner.substring(0, owner.indexOf('/') + 1);
            long others =
                    outlook.tenants().all().stream()
                            .filter(each -> each.owner().startsWith(prefix))
                            .count();
            return maxTenants >= 0 && others >= maxTenants
                    ? "%s* has reached its limit of %d tenants, including retained ones"
                            .formatted(prefix, maxTenants)
                    : null;
        }
    }

    /// Makes the ACLs of some znodes below a tenant's znode match its identities.
    ///
    /// @param paths from `TenantZnodes.outdatedAcls`
    record CorrectAcls(String path, String owner, List<String> paths) implements TenantChange {
        @Override
        public Decision decide(Tree outlook) {
            return change(
                    path,
                    owner,
                    outlook,
                    tenant -> {
                        var txns = new ArrayList<Txn>();
                        for (String each : paths) {
                            List<Acl> acl = isBelow(each, path) ? outlook.acl(each) : null;
                            if (acl != null && !tenant.restrict(acl).equals(acl)) {
                                txns.add(TxnPreparer.setAcl(each, tenant.restrict(acl), outlook));
                            }
                        }
                        return txns;
                    });
        }
    }

    /// Removes former identities from a tenant's record, once no ACL names them any more.
    record ForgetRetired(String path, String owner, List<Id> retired) implements TenantChange {
        @Override
        public Decision decide(Tree outlook) {
            return change(path, owner, outlook, tenant -> putRecord(without(tenant), outlook));
        }

        private Tenant without(Tenant tenant) {
            List<Id> left = tenant.retired().stream().filter(id -> !retired.contains(id)).toList();
            return new Tenant(path, owner, tenant.identities(), left, tenant.limits());
        }
    }

    /// Denies everyone but the superuser the use of a tenant's znodes, until the next [Register].
    record Revoke(String path, String owner) implements TenantChange {
        @Override
        public Decision decide(Tree outlook) {
            return change(
                    path,
                    owner,
                    outlook,
                    tenant ->
                            tenant.isRevoked() ? List.of() : putRecord(tenant.revoked(), outlook));
        }
    }

    /// Replaces the limits of a tenant.
    record SetLimits(String path, String owner, TenantLimits limits) implements TenantChange {
        @Override
        public Decision decide(Tree outlook) {
            return change(
                    path, owner, outlook, _ -> TenantQuotaZnodes.put(path, limits, false, outlook));
        }
    }

    /// Changes nothing. The reply carries the leader's committed tree.
    record Inspect() implements TenantChange {
        @Override
        public Decision decide(Tree outlook) {
            return new Decision.Nothing();
        }
    }

    /// Removes all access to the znodes of a tenant that is about to be deleted.
    record EndAccess(String path, String owner) implements TenantChange {
        @Override
        public Decision decide(Tree outlook) {
            return change(
                    path,
                    owner,
                    outlook,
                    tenant -> putRecord(tenant.withIdentities(List.of()), outlook));
        }
    }

    /// Deletes znodes below a tenant's znode, and finally that znode with its quota. A znode that
    /// has other children is kept.
    ///
    /// @param paths from [#subtree], children before their parent
    record Delete(String path, String owner, List<String> paths) implements TenantChange {
        /// Returns the paths of a znode and of everything below it, read lazily.
        public static Iterator<String> subtree(Tree tree, String path) {
            return Subtree.paths(tree, path).iterator();
        }

        @Override
        public Decision decide(Tree outlook) {
            return change(path, owner, outlook, _ -> txns(outlook));
        }

        private List<Txn> txns(Tree outlook) {
            var deletes = new DeleteList(outlook);
            for (String each : paths) {
                if (each.equals(path) || isBelow(each, path)) {
                    deletes.add(each);
                }
            }
            if (deletes.contains(path)) {
                deletes.add(QuotaZnodes.usagePath(path));
                deletes.add(QuotaZnodes.limitsPath(path));
                deletes.add(Paths.QUOTA + path);
                deleteParents(deletes, outlook);
            }
            return deletes.txns();
        }

        /// Deletes the parents of the znode and of its quota that nothing else needs.
        private void deleteParents(DeleteList deletes, Tree outlook) {
            for (String each : Paths.ancestors(path).reversed()) {
                deletes.add(Paths.QUOTA + each);
                Stat stat = outlook.stat(each);
                if (stat != null
                        && stat.dataLength() == 0
                        && Tenant.NOBODY.equals(outlook.acl(each))) {
                    deletes.add(each);
                }
            }
        }
    }

    private static Decision decision(List<Txn> txns) {
        return txns.isEmpty()
                ? new Decision.Nothing()
                : new Decision.Propose(new Txn.Multi(List.copyOf(txns)));
    }

    /// Decides a change of an existing tenant. If its znode is gone, there is nothing to do.
    private static Decision change(
            String path, String owner, Tree outlook, Function<Tenant, List<Txn>> txns) {
        if (outlook.find(path) == null) {
            return new Decision.Nothing();
        }
        Tenant tenant = outlook.tenants().at(path);
        return tenant == null || !tenant.owner().equals(owner)
                ? new Decision.Reject(path + " does not belong to " + owner)
                : decision(txns.apply(tenant));
    }

    private static List<Txn> putRecord(Tenant tenant, Tree outlook) {
        List<Acl> acl = tenant.acl();
        return acl.equals(outlook.acl(tenant.path()))
                ? List.of()
                : List.of(TxnPreparer.setAcl(tenant.path(), acl, outlook));
    }

    private static boolean isBelow(String path, String parent) {
        return path.startsWith(parent + '/');
    }
}
