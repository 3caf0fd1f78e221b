package dev.ensemble.server.member;

/// Heap limits of a [Member], in bytes (safety rule 17).
///
/// @param treeBytes size of the tree that this member can hold
/// @param outlookBytes what a leader may hold for proposals that are not committed
/// @param forwardedBytes size of the writes that a learner may have at the leader without a result
public record MemoryLimits(long treeBytes, long outlookBytes, long forwardedBytes) {
    public static final MemoryLimits NONE =
            new MemoryLimits(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE);
}
