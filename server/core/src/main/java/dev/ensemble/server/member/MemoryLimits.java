package dev.ensemble.server.member;

/// Heap limits of a [Member], in bytes (safety rule 17).
///
/// @param treeBytes size of the tree that this member can hold
/// @param outlookBytes heap that a leader may use for uncommitted proposals
/// @param forwardedBytes size of the writes that a learner may have outstanding at the leader
/// @param allowsOvercommit whether the tenants' quotas may add up to more than the tree holds
public record MemoryLimits(
        long treeBytes, long outlookBytes, long forwardedBytes, boolean allowsOvercommit) {
    public static final MemoryLimits NONE =
            new MemoryLimits(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE);

    public MemoryLimits(long treeBytes, long outlookBytes, long forwardedBytes) {
        this(treeBytes, outlookBytes, forwardedBytes, true);
    }

    public MemoryLimits withOvercommit(boolean isAllowed) {
        return new MemoryLimits(treeBytes, outlookBytes, forwardedBytes, isAllowed);
    }
}
