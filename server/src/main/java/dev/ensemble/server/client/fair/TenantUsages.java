package dev.ensemble.server.client.fair;

import java.util.HashMap;
import java.util.Map;

/// The usage of each tenant that has limits, on one member. A tenant's debt outlives its
/// connections, so reconnecting does not clear it.
///
/// Thread-safe.
public final class TenantUsages {
    /// A tenant with its limits. When the limits change, counting starts anew under another key.
    ///
    /// @param name unique among the tenants
    public record Key(String name, ShareLimits limits) {}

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
