package dev.ensemble.server.tree;

import dev.ensemble.server.model.Id;

import org.jspecify.annotations.Nullable;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// All tenants of one version of the tree, by path and by identity. Immutable.
///
/// The index is derived from the tree and is neither stored nor replicated. Versions of the tree
/// share one instance until a tenant changes, so a cache may compare instances.
public final class Tenants {
    public static final Tenants NONE = new Tenants(List.of());

    /// One segment of the tenants' paths.
    private static final class Segment {
        final Map<String, Segment> children = new HashMap<>(2);
        @Nullable Tenant tenant;
    }

    private final List<Tenant> all;
    private final Segment root = new Segment();
    private final Map<Id, Tenant> byIdentity = new HashMap<>();
    private final boolean hasRevoked;
    private final long quotaHeapBytes;
    private final Object version = new Object();

    public Tenants(Collection<Tenant> tenants) {
        all = tenants.stream().sorted(Comparator.comparing(Tenant::path)).toList();
        hasRevoked = all.stream().anyMatch(Tenant::isRevoked);
        quotaHeapBytes = all.stream().mapToLong(each -> each.limits().quotaHeapBytes()).sum();
        for (Tenant tenant : all) {
            Segment at = root;
            for (String name : tenant.path().substring(1).split("/", -1)) {
                at = at.children.computeIfAbsent(name, _ -> new Segment());
            }
            at.tenant = tenant;
            tenant.identities().forEach(id -> byIdentity.putIfAbsent(id, tenant));
        }
    }

    /// Returns an object that identifies this instance. A cache that keeps it does not keep an old
    /// index in memory.
    public Object version() {
        return version;
    }

    /// Returns the sum of [TenantLimits#quotaHeapBytes].
    public long quotaHeapBytes() {
        return quotaHeapBytes;
    }

    /// Returns all tenants, sorted by path.
    public List<Tenant> all() {
        return all;
    }

    /// Returns the tenant of a connection: that of its first identity that belongs to one. If
    /// tenants share an identity, it counts for the one with the lowest path.
    public @Nullable Tenant of(List<Id> identities) {
        for (Id id : identities) {
            Tenant tenant = byIdentity.get(id);
            if (tenant != null) {
                return tenant;
            }
        }
        return null;
    }

    /// Returns the tenant whose own znode is at `path`.
    public @Nullable Tenant at(String path) {
        Tenant tenant = containing(path);
        return tenant != null && tenant.path().length() == path.length() ? tenant : null;
    }

    /// Returns the tenant whose znode is at or above `path`. Tenants are never nested.
    public @Nullable Tenant containing(String path) {
        Segment at = root;
        for (int from = 1; at != null && !at.children.isEmpty() && from < path.length(); ) {
            int slash = path.indexOf('/', from);
            int end = slash < 0 ? path.length() : slash;
            at = at.children.get(path.substring(from, end));
            from = end + 1;
        }
        return at == null ? null : at.tenant;
    }

    /// Returns whether `path` belongs to a revoked tenant, so that only the superuser may use it.
    public boolean isRevoked(String path) {
        Tenant tenant = hasRevoked ? containing(path) : null;
        return tenant != null && tenant.isRevoked();
    }
}
