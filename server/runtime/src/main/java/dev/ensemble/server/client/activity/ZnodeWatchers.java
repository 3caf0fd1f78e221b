package dev.ensemble.server.client.activity;

import java.util.List;

/// The connections that watch one znode.
///
/// @param listed the first few of the `total` watchers
public record ZnodeWatchers(int total, List<Watcher> listed) {
    /// @param path the znode's path, or that of an ancestor with a recursive watch
    public record Watcher(ClientId client, String path, List<String> kinds) {}
}
