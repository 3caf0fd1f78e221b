package dev.ensemble.server.tree;

import dev.ensemble.server.model.Acl;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/// What the tree knows about the znodes of a [Tenant]: its record, its usage, and the ACLs that do
/// not match its identities.
public final class TenantZnodes {
    /// Path and ACL bytes that each znode may have without counting toward the `bytes` limit, in
    /// addition to the ACL entries for the tenant itself.
    public static final int METADATA_ALLOWANCE_BYTES = 1024;

    private TenantZnodes() {}

    /// What the znodes of a tenant use. It is computed from the tree itself, not read from the
    /// usage znode, which a client may have written before the tenant existed.
    ///
    /// @param metadataBytes see [#metadataBytes]
    public record Usage(long znodes, long dataBytes, long metadataBytes) {
        public Usage plus(long moreZnodes, long moreDataBytes, long moreMetadataBytes) {
            return new Usage(
                    znodes + moreZnodes,
                    dataBytes + moreDataBytes,
                    metadataBytes + moreMetadataBytes);
        }

        /// Returns what counts toward the `bytes` limit. The allowance for metadata is pooled over
        /// all znodes that the tenant may have, or, without such a limit, that it has.
        public long chargedBytes(Tenant tenant) {
            long limit = tenant.limits().znodes();
            long pooled = limit < 0 ? znodes : Math.min(limit, Integer.MAX_VALUE);
            if (metadataBytes <= pooled * METADATA_ALLOWANCE_BYTES) {
                return dataBytes;
            }
            long allowance = METADATA_ALLOWANCE_BYTES + HeapSizes.acl(tenant.entries(Acl.ALL));
            return dataBytes + Math.max(0, metadataBytes - pooled * allowance);
        }
    }

    /// Returns the usage of one of the tree's tenants, in constant time.
    public static Usage usage(Tenant tenant, Tree tree) {
        ParentZnode top = ParentZnode.of(Objects.requireNonNull(tree.find(tenant.path())));
        return new Usage(
                1L + top.descendants,
                ZnodeRecord.dataLength(top.record) + top.descendantDataBytes,
                top.descendantMetadataBytes);
    }

    /// Returns an upper bound for the heap of an existing znode's subtree of small znodes, in
    /// constant time.
    public static long heapBytesAtMost(String path, Tree tree) {
        ParentZnode top = ParentZnode.of(Objects.requireNonNull(tree.find(path)));
        return (long) top.descendants * HeapSizes.MAX_ZNODE_OVERHEAD
                + ZnodeRecord.dataLength(top.record)
                + top.descendantDataBytes
                + top.descendantMetadataBytes;
    }

    /// Returns the size of everything but the data that a client chooses for a znode.
    public static long metadataBytes(String path, List<Acl> acl, long owner) {
        return metadataBytes(TreeEditor.utf8(path).length, HeapSizes.acl(acl), owner);
    }

    /// The full path counts, not only the name, because checkpoints, snapshots and backups contain
    /// it. The owner index holds a second copy. An ACL counts for each znode that has it, although
    /// equal ones are shared.
    static long metadataBytes(int pathBytes, long aclBytes, long owner) {
        return (owner == Owner.NONE ? 1L : 2L) * pathBytes + aclBytes;
    }

    /// Returns the size of an ACL, as part of [#metadataBytes].
    public static long aclBytes(List<Acl> acl) {
        return HeapSizes.acl(acl);
    }

    /// Returns the paths below a tenant's znode whose ACLs do not match its identities, read
    /// lazily.
    public static Iterator<String> outdatedAcls(Tree tree, String path) {
        Tenant tenant = tree.tenants().at(path);
        if (tenant == null || tenant.identities().isEmpty()) {
            return List.<String>of().iterator();
        }
        var isOutdated = new IdentityHashMap<List<Acl>, Boolean>();
        return Subtree.paths(
                        tree,
                        path,
                        znode ->
                                isOutdated.computeIfAbsent(
                                        tree.acl(znode), acl -> !tenant.restrict(acl).equals(acl)))
                .filter(each -> !each.equals(path))
                .iterator();
    }

    /// Returns the index, updated for the paths whose records or limits may have changed; the same
    /// instance if no tenant has changed.
    static Tenants updated(Tenants index, Set<String> paths, TreeEditor editor) {
        var changed = new HashMap<String, @Nullable Tenant>();
        for (String path : paths) {
            Tenant tenant = read(path, editor);
            if (!Objects.equals(tenant, index.at(path))) {
                changed.put(path, tenant);
            }
        }
        if (changed.isEmpty()) {
            return index;
        }
        for (Tenant tenant : index.all()) {
            if (!changed.containsKey(tenant.path())) {
                changed.put(tenant.path(), tenant);
            }
        }
        return new Tenants(changed.values().stream().filter(Objects::nonNull).toList());
    }

    private static @Nullable Tenant read(String path, TreeEditor editor) {
        Object znode = path.length() > 1 ? editor.znode(path) : null;
        AclTable.Entry acl = znode == null ? null : editor.acls.entry(ParentZnode.aclId(znode));
        if (acl == null || !acl.isTenantRecord()) {
            return null;
        }
        Object limits = editor.znode(QuotaZnodes.limitsPath(path));
        return Tenant.of(
                path,
                acl.list(),
                limits == null
                        ? TenantLimits.NONE
                        : QuotaZnodes.tenantLimits(ZnodeRecord.data(ParentZnode.record(limits))));
    }
}
