package dev.ensemble.server.client.fair;

import dev.ensemble.server.model.Id;
import dev.ensemble.server.tree.Tenant;
import dev.ensemble.server.tree.Tenants;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The usage of each tenant that has limits, on one member. A tenant's debt outlives its
/// connections, so reconnecting does not clear it.
///
/// Thread-safe.
public final class TenantUsages {
    /// A tenant with its limits. When the limits change, counting restarts under a new key.
    ///
    /// @param name unique among the tenants
    public record Key(String name, ShareLimits limits) {
        /// Returns the tenant of a client; null if the client has no limits. A client that belongs
        /// to no tenant counts as its own tenant, identified by its certificate or SASL name, or
        /// else by its address. Digest identities are ignored, because anyone can make one up.
        ///
        /// @param identities with the address first
        /// @param perClient limits for clients that belong to no tenant
        public static @Nullable Key of(
                List<Id> identities, Tenants tenants, ShareLimits perClient) {
            Id name = identities.getFirst();
            for (Id each : identities.reversed()) {
                switch (each.scheme()) {
                    case Id.SUPER -> {
                        return null;
                    }
                    case "x509", "sasl" -> name = each;
                    default -> {}
                }
            }
            Tenant tenant = tenants.of(identities);
            Key key =
                    tenant == null
                            ? new Key(name.scheme() + ":" + name.id(), perClient)
                            : new Key(tenant.path(), ShareLimits.of(tenant.limits()));
            return key.limits.equals(ShareLimits.NONE) ? null : key;
        }
    }

    private static final int MIN_SWEEP_SIZE = 64;

    private final Map<Key, TenantUsage> usages = new HashMap<>();

    /// Unused entries are removed whenever the map has doubled.
    private int sweepSize = MIN_SWEEP_SIZE;

    /// Adds a connection to a tenant.
    synchronized TenantUsage join(Key tenant, long nowNanos) {
        if (usages.size() >= sweepSize) {
            usages.values().removeIf(each -> each.isUnused(nowNanos));
            sweepSize = Math.max(2 * usages.size(), MIN_SWEEP_SIZE);
        }
        TenantUsage usage =
                usages.computeIfAbsent(tenant, _ -> new TenantUsage(tenant.limits(), nowNanos));
        usage.join();
        return usage;
    }

    synchronized int size() {
        return usages.size();
    }
}
