package dev.ensemble.server.client.activity;

import org.jspecify.annotations.Nullable;

/// The state of a connection at one moment. Times are by the wall clock.
///
/// @param lastRequest its kind, such as `getData`; null if there was none besides pings
public record ConnectionDetails(
        ClientId client,
        int port,
        int timeoutMillis,
        long connectedMillis,
        long lastHeardMillis,
        @Nullable String lastRequest,
        int watches,
        int pendingRequests) {}
