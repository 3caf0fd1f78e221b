package dev.ensemble.server.tree;

import org.jspecify.annotations.Nullable;

/// Receives the znodes in which two versions of the tree differ, as they were in the older one.
public interface PreviousZnodes {
    /// Returns false to leave out a znode and everything below it.
    default boolean visits(String path) {
        return true;
    }

    /// @param was null if the znode did not exist
    void accept(String path, StateChange.@Nullable PutZnode was);
}
