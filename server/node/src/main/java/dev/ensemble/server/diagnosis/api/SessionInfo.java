package dev.ensemble.server.diagnosis.api;

import org.jspecify.annotations.Nullable;

/// A session, with its current or last connection as far as a member knows it.
///
/// @param state `connected`, `disconnected`, `closed`, `expired` or `unknown`
/// @param member the member that has or last had it; 0 if unknown
/// @param ephemerals those that it owns, or that were deleted with it
public record SessionInfo(
        String id,
        String state,
        int member,
        @Nullable String address,
        int port,
        @Nullable String identity,
        int timeoutMillis,
        @Nullable Long connectedMillis,
        @Nullable Long lastHeardMillis,
        @Nullable Long endedMillis,
        @Nullable String lastOperation,
        int watches,
        int pendingRequests,
        int ephemerals) {
    public Client client() {
        return new Client(member, id, address, identity);
    }
}
