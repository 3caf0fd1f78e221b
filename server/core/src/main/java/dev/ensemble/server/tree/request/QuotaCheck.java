package dev.ensemble.server.tree.request;

import dev.ensemble.server.tree.Paths;
import dev.ensemble.server.tree.QuotaZnodes;
import dev.ensemble.server.tree.Tenant;
import dev.ensemble.server.tree.TenantLimits;
import dev.ensemble.server.tree.TenantZnodes;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

/// Decides whether a write exceeds a hard limit: that of a tenant, or one of ZooKeeper's quotas.
final class QuotaCheck {
    /// Largest data of a znode with the limits or the usage of a quota. Each write below the quota
    /// parses both, and clients may write them.
    private static final int MAX_QUOTA_TEXT_BYTES = 1024;

    private QuotaCheck() {}

    /// Returns whether a write takes a tenant above a limit. A tenant that is above it already, for
    /// example because the limit was lowered, may still shrink.
    static boolean exceedsShare(
            Tenant tenant, int znodes, long dataBytes, long metadataBytes, Tree outlook) {
        TenantLimits limits = tenant.limits();
        TenantZnodes.Usage after =
                TenantZnodes.usage(tenant, outlook).plus(znodes, dataBytes, metadataBytes);
        if (znodes > 0 && limits.znodes() >= 0 && after.znodes() > limits.znodes()) {
            return true;
        }
        if (limits.bytes() < 0) {
            return false;
        }
        long charged = after.chargedBytes(tenant);
        return charged > limits.bytes()
                && charged > TenantZnodes.usage(tenant, outlook).chargedBytes(tenant);
    }

    /// See [TenantChange#overcommitment].
    static @Nullable String overcommitment(
            String path, TenantLimits wanted, Tree outlook, long limitBytes) {
        Tenant tenant = outlook.tenants().at(path);
        TenantLimits present = tenant == null ? TenantLimits.NONE : tenant.limits();
        if (tenant != null
                && isAtMost(wanted.znodes(), present.znodes())
                && isAtMost(wanted.bytes(), present.bytes())) {
            return null;
        }
        if (!wanted.hasQuota()) {
            return path + " needs a quota for both znodes and data, because quotaOvercommit=false";
        }
        long others = outlook.tenants().quotaHeapBytes() - present.quotaHeapBytes();
        return others + wanted.quotaHeapBytes() <= limitBytes
                ? null
                : String.format(
                        "the quota of %s needs %d MiB, but the other tenants' quotas leave %d of"
                                + " the tree's %d MiB, and quotaOvercommit=false: lower a quota or"
                                + " raise the heap",
                        path,
                        Math.ceilDiv(wanted.quotaHeapBytes(), 1 << 20),
                        Math.max(0, limitBytes - others) >> 20,
                        limitBytes >> 20);
    }

    private static boolean isAtMost(long limit, long other) {
        return other < 0 || (limit >= 0 && limit <= other);
    }

    /// Returns whether a write exceeds a hard limit of the quota that applies to `path`.
    static boolean exceedsQuota(String path, int znodes, long dataBytes, Tree outlook) {
        String governing =
                outlook.quotaCount() == 0 ? null : QuotaZnodes.governingPath(path, outlook);
        if (governing == null || outlook.find(QuotaZnodes.usagePath(governing)) == null) {
            return false;
        }
        var limits = QuotaZnodes.Text.of(outlook.data(QuotaZnodes.limitsPath(governing)));
        var usage = QuotaZnodes.Text.of(outlook.data(QuotaZnodes.usagePath(governing)));
        return exceeds(limits.countHardLimit(), usage.count(), znodes)
                || exceeds(limits.byteHardLimit(), usage.bytes(), dataBytes);
    }

    /// Only a value that the write changes is checked. A write that lowers the usage is rejected
    /// too while it stays above the limit, as in ZooKeeper.
    private static boolean exceeds(long limit, long used, long more) {
        return limit > -1 && more != 0 && used + more > limit;
    }

    /// Returns whether data of this length is too long for the limits or the usage of a quota.
    static boolean isOversizedQuotaText(String path, int dataBytes) {
        return dataBytes > MAX_QUOTA_TEXT_BYTES
                && path.startsWith(Paths.QUOTA + '/')
                && QuotaZnodes.isQuotaName(path.substring(path.lastIndexOf('/') + 1));
    }
}
