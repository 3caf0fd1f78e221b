package dev.ensemble.server.member;

import org.jspecify.annotations.Nullable;

/// Heap usage of the tree, compared with what the voters can hold.
///
/// @param bytes estimated heap size of the committed tree
/// @param capacityBytes size of the tree that this member can hold
/// @param limitBytes the smallest voter capacity that this member knows of, minus the reserve for
///   coordination and the room for clients
/// @param limitedBy myid of that voter
/// @param clientBytes by how much connections and watches have lowered the limit
/// @param quotaBytes heap size of the tenants if each uses up its quota
public record TreeUsage(
        long bytes,
        long capacityBytes,
        long limitBytes,
        int limitedBy,
        long clientBytes,
        long quotaBytes) {
    /// Members warn at or above this percentage.
    public static final int WARNING_PERCENT = 80;

    /// Returns the size as a percentage of the limit. It may exceed 100.
    public long percent() {
        return bytes * 100 / Math.max(1, limitBytes);
    }

    /// Returns whether the leader rejects writes that grow the tree.
    public boolean isFull() {
        return bytes >= limitBytes;
    }

    public boolean isOvercommitted() {
        return quotaBytes > limitBytes + clientBytes;
    }

    /// Returns a warning about the tenants' quotas; null if the tree has room for all of them.
    public @Nullable String quotaWarning() {
        return isOvercommitted()
                ? String.format(
                        "the quotas of the tenants add up to %d MiB, but the tree holds %d MiB: a"
                            + " tenant's writes can fail within its quota; lower quotas or raise"
                            + " the heap",
                        Math.ceilDiv(quotaBytes, 1 << 20), (limitBytes + clientBytes) >> 20)
                : null;
    }

    /// Returns a warning for the operator; null if the tree has enough room.
    public @Nullable String warning() {
        if (percent() < WARNING_PERCENT) {
            return bytes > capacityBytes
                    ? String.format(
                            "the tree uses %d MiB, but this member's heap has room for %d MiB:"
                                    + " raise its heap",
                            bytes >> 20, capacityBytes >> 20)
                    : null;
        }
        return String.format(
                "the tree uses %d%% of its limit of %d MiB, which the heap of member %d sets%s:"
                    + " writes that grow it %s with QuotaExceeded; delete znodes or raise the heap",
                percent(),
                limitBytes >> 20,
                limitedBy,
                clientBytes >> 20 == 0
                        ? ""
                        : " (" + (clientBytes >> 20) + " MiB are left to connections and watches)",
                isFull() ? "are rejected" : "will be rejected at 100%");
    }
}
