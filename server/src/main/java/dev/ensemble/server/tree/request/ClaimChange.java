package dev.ensemble.server.tree.request;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.QuotaZnodes;
import dev.ensemble.server.tree.Subtree;
import dev.ensemble.server.tree.TenantZnodes;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;

/// A change that an operator asks for at a claimed znode ([TenantZnodes]). Each change describes
/// the state that it wants, so it may be repeated, also to another leader.
public sealed interface ClaimChange {
    /// Largest number of valid passwords. With more, the oldest ones end.
    int MAX_DIGESTS = 10;

    /// The leader's decision about a change.
    sealed interface Decision {
        /// Propose this transaction.
        record Propose(Txn txn) implements Decision {}

        /// The tree is as the change wants it.
        record Nothing() implements Decision {}

        /// The change is not possible.
        record Refuse(String reason) implements Decision {}
    }

    /// {@return what to do in this version of the tree}
    ///
    /// @param outlook the tree as it will be once all outstanding proposals are committed
    Decision decide(Tree outlook);

    /// Creates a claimed znode with its quota, or changes the passwords and the quota of one.
    ///
    /// @param owner name of the application; never changes
    /// @param digests `USER:HASH` for each password that must be valid, all of one user
    /// @param keepsOthers whether other passwords stay valid
    /// @param maxZnodes hard limit for the number of znodes, with the claimed one; -1 for none
    /// @param maxBytes hard limit for their data; -1 for none
    record Claim(
            String path,
            String owner,
            List<String> digests,
            boolean keepsOthers,
            long maxZnodes,
            long maxBytes)
            implements ClaimChange {
        @Override
        public Decision decide(Tree outlook) {
            String refusal = refusal(outlook);
            if (refusal != null) {
                return new Decision.Refuse(refusal);
            }
            var txns = new ArrayList<Txn>();
            List<Acl> present = outlook.acl(path);
            List<Acl> acl = acl(present);
            if (present == null) {
                createParents(path, TenantZnodes.NOBODY, outlook, txns);
                txns.add(new Txn.Create(path, new byte[0], acl, Owner.NONE));
            } else if (!present.equals(acl)) {
                txns.add(setAcl(path, acl, outlook));
            }
            putQuota(present == null, outlook, txns);
            return decision(txns);
        }

        private List<Acl> acl(@Nullable List<Acl> present) {
            var valid = new LinkedHashSet<>(digests);
            if (keepsOthers && present != null) {
                TenantZnodes.digests(present).stream()
                        .filter(each -> valid.size() < MAX_DIGESTS)
                        .forEach(valid::add);
            }
            return TenantZnodes.acl(owner, valid);
        }

        private @Nullable String refusal(Tree outlook) {
            List<Acl> present = outlook.acl(path);
            if (present != null) {
                String other = TenantZnodes.owner(present);
                if (other == null) {
                    return path + " exists and was not created for " + owner;
                }
                return other.equals(owner) ? null : path + " belongs to " + other;
            }
            String quota = Paths.QUOTA + path;
            if (outlook.find(quota) != null && !hasOnlyLimits(quota, outlook)) {
                return "there are quotas below " + path + ": delete " + quota + " first";
            }
            for (String above : parents(path)) {
                List<Acl> acl = outlook.acl(above);
                String other = acl == null ? null : TenantZnodes.owner(acl);
                if (other != null) {
                    return path + " is below " + above + ", which belongs to " + other;
                }
            }
            for (String each : List.of(path, quota + "/any")) {
                for (String above : parents(each)) {
                    if (Owner.isSession(outlook.owner(above))) {
                        return above + " is ephemeral, so it cannot have children";
                    }
                }
            }
            return null;
        }

        private static boolean hasOnlyLimits(String quota, Tree outlook) {
            return Objects.requireNonNull(outlook.children(quota)).stream()
                    .allMatch(name -> QuotaZnodes.isQuotaName(name));
        }

        /// Clients may write the znodes of ordinary quotas. Those of a claimed znode are read-only
        /// for them, and so is their parent: otherwise an application could set another quota on a
        /// part of its znodes, which would then not count here.
        private void putQuota(boolean isNew, Tree outlook, List<Txn> txns) {
            String limits = QuotaZnodes.limitsPath(path);
            String usage = QuotaZnodes.usagePath(path);
            String quota = Paths.parent(limits);
            byte[] data = QuotaZnodes.hardLimits(maxZnodes, maxBytes);
            createParents(quota, Acl.OPEN, outlook, txns);
            putReadOnly(quota, new byte[0], outlook, txns);
            putReadOnly(limits, data, outlook, txns);
            Stat stat = outlook.stat(limits);
            if (stat != null && !Arrays.equals(data, outlook.data(limits))) {
                txns.add(new Txn.SetData(limits, data, TxnPreparer.nextVersion(stat.version())));
            }
            if (isNew && outlook.find(usage) != null) {
                // A client may have written any usage there. The usage is counted at the create.
                txns.add(new Txn.Delete(usage));
                txns.add(new Txn.Create(usage, new byte[0], Acl.READ_ONLY, Owner.NONE));
            } else {
                putReadOnly(usage, new byte[0], outlook, txns);
            }
        }

        private static void putReadOnly(String path, byte[] data, Tree outlook, List<Txn> txns) {
            List<Acl> acl = outlook.acl(path);
            if (acl == null) {
                txns.add(new Txn.Create(path, data, Acl.READ_ONLY, Owner.NONE));
            } else if (!acl.equals(Acl.READ_ONLY)) {
                txns.add(setAcl(path, Acl.READ_ONLY, outlook));
            }
        }
    }

    /// Makes the ACLs of some znodes below a claimed one match its valid passwords.
    ///
    /// @param paths from [TenantZnodes#outdatedAcls]
    record CorrectAcls(String path, String owner, List<String> paths) implements ClaimChange {
        @Override
        public Decision decide(Tree outlook) {
            List<Acl> claimed = outlook.acl(path);
            if (claimed == null || !owner.equals(TenantZnodes.owner(claimed))) {
                return new Decision.Refuse(path + " does not belong to " + owner);
            }
            List<String> digests = TenantZnodes.digests(claimed);
            var txns = new ArrayList<Txn>();
            for (String each : paths) {
                List<Acl> acl =
                        isBelow(each, path)
                                ? TenantZnodes.correctedAcl(each, digests, outlook)
                                : null;
                if (acl != null) {
                    txns.add(setAcl(each, acl, outlook));
                }
            }
            return decision(txns);
        }
    }

    /// Ends the application's access to a claimed znode, which is about to be deleted.
    record EndAccess(String path, String owner) implements ClaimChange {
        @Override
        public Decision decide(Tree outlook) {
            List<Acl> claimed = outlook.acl(path);
            if (claimed == null) {
                return new Decision.Nothing();
            }
            if (!owner.equals(TenantZnodes.owner(claimed))) {
                return new Decision.Refuse(path + " does not belong to " + owner);
            }
            return TenantZnodes.digests(claimed).isEmpty()
                    ? new Decision.Nothing()
                    : new Decision.Propose(
                            setAcl(path, TenantZnodes.acl(owner, new LinkedHashSet<>()), outlook));
        }
    }

    /// Deletes znodes below a claimed one, and in the end that znode with its quota. A znode that
    /// has other children stays.
    ///
    /// @param paths from [#subtree], children before their parent
    record Delete(String path, String owner, List<String> paths) implements ClaimChange {
        /// {@return the paths of a znode and of everything below it, read lazily}
        public static Iterator<String> subtree(Tree tree, String path) {
            return Subtree.paths(tree, path).iterator();
        }

        @Override
        public Decision decide(Tree outlook) {
            List<Acl> claimed = outlook.acl(path);
            if (claimed == null) {
                return new Decision.Nothing();
            }
            if (!owner.equals(TenantZnodes.owner(claimed))) {
                return new Decision.Refuse(path + " does not belong to " + owner);
            }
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
            return decision(deletes.txns());
        }

        /// Deletes the parents of the znode and of its quota that nothing else needs.
        private void deleteParents(DeleteList deletes, Tree outlook) {
            for (String each : parents(path).reversed()) {
                deletes.add(Paths.QUOTA + each);
                Stat stat = outlook.stat(each);
                if (stat != null
                        && stat.dataLength() == 0
                        && TenantZnodes.NOBODY.equals(outlook.acl(each))) {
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

    private static Txn setAcl(String path, List<Acl> acl, Tree outlook) {
        int aversion = Objects.requireNonNull(outlook.stat(path)).aversion();
        return new Txn.SetAcl(path, acl, TxnPreparer.nextVersion(aversion));
    }

    private static boolean isBelow(String path, String parent) {
        return path.startsWith(parent + '/');
    }

    /// {@return all ancestors of a path except the root, the highest first}
    private static List<String> parents(String path) {
        var parents = new ArrayList<String>();
        for (int i = path.indexOf('/', 1); i > 0; i = path.indexOf('/', i + 1)) {
            parents.add(path.substring(0, i));
        }
        return parents;
    }

    private static void createParents(String path, List<Acl> acl, Tree outlook, List<Txn> txns) {
        for (String each : parents(path)) {
            if (outlook.find(each) == null) {
                txns.add(new Txn.Create(each, new byte[0], acl, Owner.NONE));
            }
        }
    }
}
