package dev.ensemble.server.tree.request;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.QuotaZnodes;
import dev.ensemble.server.tree.TenantLimits;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.TreeDraft;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/// Writes the znodes below `/zookeeper/quota` that hold the limits and the usage of a tenant.
///
/// Before the tenant exists, any client can write there. So no existing znode is adopted: it might
/// be ephemeral, a container or a TTL znode, and its deletion would remove the limits. Afterwards
/// the znodes and their parent are read-only.
final class TenantQuotaZnodes {
    private static final byte[] EMPTY = new byte[0];

    private final List<Txn> txns = new ArrayList<>();
    private final TreeDraft draft;
    private Tree tree;

    private TenantQuotaZnodes(Tree outlook) {
        draft = new TreeDraft(outlook, 0, 0);
        tree = outlook;
    }

    /// Returns whether there are znodes of other quotas below the quota of `path`.
    static boolean hasNestedQuotas(String path, Tree outlook) {
        Object quota = outlook.find(Paths.QUOTA + path);
        long own =
                List.of(QuotaZnodes.limitsPath(path), QuotaZnodes.usagePath(path)).stream()
                        .filter(each -> outlook.find(each) != null)
                        .count();
        return quota != null && Tree.descendants(quota) > own;
    }

    /// Returns the transactions that set the limits; none if everything is in place.
    ///
    /// @param isNew whether the tenant is created in the same transaction, before these
    static List<Txn> put(String path, TenantLimits limits, boolean isNew, Tree outlook) {
        var writer = new TenantQuotaZnodes(outlook);
        String quota = Paths.QUOTA + path;
        String limitsPath = QuotaZnodes.limitsPath(path);
        String usagePath = QuotaZnodes.usagePath(path);
        for (String each : List.of(usagePath, limitsPath, quota)) {
            if (isNew || outlook.owner(each) != Owner.NONE) {
                writer.deleteIfLeaf(each);
            }
        }
        for (String each : Paths.ancestors(quota)) {
            if (Owner.isSession(outlook.owner(each))) {
                writer.deleteIfLeaf(each);
            }
            writer.createIfMissing(each, EMPTY, Acl.OPEN);
        }
        byte[] text = QuotaZnodes.limitsText(limits);
        writer.putReadOnly(quota, EMPTY);
        writer.putReadOnly(limitsPath, text);
        writer.putData(limitsPath, text);
        writer.putReadOnly(usagePath, EMPTY); // Each member counts the usage on creation.
        return writer.txns;
    }

    private void deleteIfLeaf(String path) {
        Stat stat = tree.stat(path);
        if (stat != null && stat.numChildren() == 0) {
            add(new Txn.Delete(path));
        }
    }

    private void createIfMissing(String path, byte[] data, List<Acl> acl) {
        if (tree.find(path) == null) {
            add(new Txn.Create(path, data, acl, Owner.NONE));
        }
    }

    private void putReadOnly(String path, byte[] data) {
        createIfMissing(path, data, Acl.READ_ONLY);
        if (!Acl.READ_ONLY.equals(tree.acl(path))) {
            add(TxnPreparer.setAcl(path, Acl.READ_ONLY, tree));
        }
    }

    private void putData(String path, byte[] data) {
        if (!Arrays.equals(data, tree.data(path))) {
            int version = Objects.requireNonNull(tree.stat(path)).version();
            add(new Txn.SetData(path, data, TxnPreparer.nextVersion(version)));
        }
    }

    private void add(Txn txn) {
        txns.add(txn);
        tree = draft.apply(txn, false);
    }
}
