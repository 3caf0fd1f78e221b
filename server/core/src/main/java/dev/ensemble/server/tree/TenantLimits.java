package dev.ensemble.server.tree;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.ToLongFunction;

/// What one tenant may use. [#UNLIMITED] stands for no limit.
///
/// The leader enforces `znodes` and `bytes`. Each member enforces the others for its own
/// connections.
///
/// @param znodes number of znodes, including the tenant's own
/// @param bytes length of their data, plus the paths and ACLs that exceed the allowance
public record TenantLimits(
        long znodes,
        long bytes,
        long requestsPerSecond,
        long bytesPerSecond,
        long watches,
        long connections) {
    public static final long UNLIMITED = -1;

    public static final TenantLimits NONE = of(_ -> UNLIMITED);

    /// Heap of a znode with a name of ordinary length, without its data.
    private static final long ZNODE_BYTES = 128;

    /// Keeps the sum over all tenants from overflowing.
    private static final long MAX_COUNTED = 1L << 40;

    /// Returns whether both the number of znodes and their size are limited.
    public boolean hasQuota() {
        return znodes >= 0 && bytes >= 0;
    }

    /// Returns the heap of a tenant that has used up its quota. A missing limit counts as 0.
    public long quotaHeapBytes() {
        return Math.clamp(bytes, 0, MAX_COUNTED)
                + Math.clamp(znodes, 0, Integer.MAX_VALUE) * ZNODE_BYTES;
    }

    /// Builds limits from a lookup by the names of [#byName].
    public static TenantLimits of(ToLongFunction<String> byName) {
        return new TenantLimits(
                byName.applyAsLong("znodes"),
                byName.applyAsLong("bytes"),
                byName.applyAsLong("requestsPerSecond"),
                byName.applyAsLong("bytesPerSecond"),
                byName.applyAsLong("watches"),
                byName.applyAsLong("connections"));
    }

    /// Returns all limits by their names in the HTTP API.
    public Map<String, Long> byName() {
        var limits = new LinkedHashMap<String, Long>();
        limits.put("znodes", znodes);
        limits.put("bytes", bytes);
        limits.put("requestsPerSecond", requestsPerSecond);
        limits.put("bytesPerSecond", bytesPerSecond);
        limits.put("watches", watches);
        limits.put("connections", connections);
        return limits;
    }
}
