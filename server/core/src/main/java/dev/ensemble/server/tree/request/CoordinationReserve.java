package dev.ensemble.server.tree.request;

import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.tree.Owner;
import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.Tenant;
import dev.ensemble.server.tree.TenantZnodes;
import dev.ensemble.server.tree.Tree;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The space that a full tree reserves for locks, elections and registrations (safety rule 17). The
/// leader creates an instance when it finds the tree full, and drops it when there is room again.
///
/// Only net growth counts, so a released lock returns its space. If there are tenants, half of the
/// reserve is shared, and the other half is divided equally among the tenants and the rest of the
/// tree. No tenant can take another's part.
///
/// Persistent znodes are never deleted automatically, so they get only the first quarter of each
/// part.
public final class CoordinationReserve {
    /// Largest data of an ephemeral znode or a container that may use the reserve.
    private static final int MAX_DATA_BYTES = 4 << 10;

    /// Largest data of a persistent znode that counts as the parent of a recipe. Curator stores an
    /// IPv4 address by default, and kazoo the size of a semaphore.
    private static final int MAX_PARENT_DATA_BYTES = 16;

    private static final int PERSISTENT_DIVISOR = 4;

    private final long startBytes;
    private final long roomBytes;

    /// The size of each tenant when it first needed its own part. The root stands for all znodes
    /// outside tenants.
    private final Map<String, Long> startBytesByTenant = new HashMap<>();

    /// @param roomBytes by how much `full` may grow
    public CoordinationReserve(Tree full, long roomBytes) {
        this.startBytes = full.heapBytes();
        this.roomBytes = roomBytes;
    }

    /// Returns the size of the reserve in a tree of at most `capacityBytes`.
    public static long bytesOf(long capacityBytes) {
        return capacityBytes / 100;
    }

    /// Returns the smallest capacity that has room for `treeBytes` and the reserve.
    public static long capacityFor(long treeBytes) {
        return treeBytes + Math.ceilDiv(treeBytes, 99);
    }

    /// Returns whether a write that turns `before` into the larger `after` may use the reserve.
    public boolean admits(Txn txn, Tree before, Tree after) {
        String tenant = null;
        boolean isOneTenant = true;
        long room = roomBytes;
        for (Txn part : txn instanceof Txn.Multi(List<Txn> parts) ? parts : List.of(txn)) {
            String path;
            long owner;
            int dataBytes;
            boolean isRewrite = false;
            switch (part) {
                case Txn.Create create -> {
                    path = create.path();
                    owner = create.owner();
                    dataBytes = create.data() == null ? 0 : create.data().length;
                }
                case Txn.SetData set -> {
                    path = set.path();
                    owner = after.owner(path);
                    dataBytes = set.data() == null ? 0 : set.data().length;
                    Stat stat = before.stat(path);
                    isRewrite = stat != null && dataBytes <= stat.dataLength();
                }
                case Txn.Delete _, Txn.Check _ -> {
                    continue;
                }
                default -> {
                    return false;
                }
            }
            boolean isTransient = Owner.isSession(owner) || owner == Owner.CONTAINER;
            // The first change of a small znode adds its mzxid, mtime and version.
            if (!isRewrite && dataBytes > (isTransient ? MAX_DATA_BYTES : MAX_PARENT_DATA_BYTES)) {
                return false;
            }
            room = isTransient ? room : roomBytes / PERSISTENT_DIVISOR;
            Tenant containing = before.tenants().containing(path);
            String name = containing == null ? Paths.ROOT : containing.path();
            isOneTenant &= tenant == null || tenant.equals(name);
            tenant = name;
        }
        int tenants = before.tenants().all().size();
        long growth = after.heapBytes() - startBytes;
        if (tenants == 0) {
            return growth <= room;
        }
        return growth <= room / 2
                || (tenant != null
                        && isOneTenant
                        && growthOf(tenant, before, after) <= room / 2 / (tenants + 1));
    }

    private long growthOf(String tenant, Tree before, Tree after) {
        return bytes(tenant, after)
                - startBytesByTenant.computeIfAbsent(tenant, _ -> bytes(tenant, before));
    }

    private static long bytes(String tenant, Tree tree) {
        long bytes = TenantZnodes.heapBytesAtMost(tenant, tree);
        if (tenant.equals(Paths.ROOT)) {
            for (Tenant each : tree.tenants().all()) {
                bytes -= TenantZnodes.heapBytesAtMost(each.path(), tree);
            }
        }
        return bytes;
    }
}
