package dev.ensemble.server.diagnosis.api;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// The reply of `/v1/watchers`.
public record Watchers(
        String path, int total, List<Watcher> watchers, List<MissingMember> missing) {
    /// @param path where the watch is set: an ancestor, if it is recursive
    public record Watcher(Client client, List<String> kinds, @Nullable String path) {}
}
