package dev.ensemble.server.diagnosis.api;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// The reply of `/v1/tree`.
///
/// @param matching the children that match the filter, on all pages
/// @param complete false if the search hit its time limit
/// @param changes the subtrees at or below `path` whose size has changed most
public record TreePage(
        String path,
        String zxid,
        long timeMillis,
        Entry znode,
        int matching,
        List<Entry> children,
        @Nullable String next,
        boolean complete,
        List<Change> changes,
        List<Finding> findings) {
    /// @param readable if false, all figures are 0
    /// @param znodes in the subtree, with its root
    /// @param bytes the data of the subtree
    /// @param dataBytes the data of the znode itself
    /// @param znodesChange in about the last 15 minutes; null if none was observed
    public record Entry(
            String name,
            String path,
            String kind,
            boolean readable,
            int children,
            long znodes,
            long bytes,
            int dataBytes,
            long modifiedMillis,
            @Nullable Long znodesChange,
            @Nullable Long bytesChange) {}

    public record Change(String path, long znodes, long bytes, long sinceMillis) {}
}
