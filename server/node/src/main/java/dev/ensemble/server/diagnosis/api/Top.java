package dev.ensemble.server.diagnosis.api;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// The replies of `/v1/top`, one for each view. `seconds` is the time that the figures cover.
public final class Top {
    private Top() {}

    public record Clients(
            String view,
            long timeMillis,
            double seconds,
            double requestsPerSecond,
            List<ClientRow> clients,
            List<Finding> findings,
            List<MissingMember> missing) {}

    /// @param sessions those that are connected now, like `watches`
    /// @param heldPercent the share of the time in which fair shares kept its requests waiting
    /// @param mostly its most frequent operation and path
    public record ClientRow(
            Client client,
            long sessions,
            double requestsPerSecond,
            double readsPerSecond,
            double writesPerSecond,
            double errorsPerSecond,
            double eventsPerSecond,
            double bytesInPerSecond,
            double bytesOutPerSecond,
            double sharePercent,
            long watches,
            double heldPercent,
            @Nullable String mostly) {}

    public record Paths(
            String view,
            long timeMillis,
            double seconds,
            List<PathRow> paths,
            List<Finding> findings,
            List<MissingMember> missing) {}

    /// @param mostly the client that sends most of these requests
    public record PathRow(
            String operation,
            @Nullable String path,
            double requestsPerSecond,
            double bytesOutPerSecond,
            double sharePercent,
            @Nullable Client mostly) {}

    /// @param complete false if a member hit its time limit while counting by path
    public record Watches(
            String view,
            long timeMillis,
            double seconds,
            long watches,
            boolean complete,
            List<WatchedPath> paths,
            List<WatchingClient> clients,
            List<Finding> findings,
            List<MissingMember> missing) {}

    public record WatchedPath(@Nullable String path, long watches) {}

    public record WatchingClient(Client client, long watches) {}

    public record Slow(
            String view,
            long timeMillis,
            double seconds,
            long slowRequests,
            List<SlowRow> requests,
            List<MemberEvent> stalls,
            List<Finding> findings,
            List<MissingMember> missing) {}

    /// The slowest of `count` slow requests of one connection within a few seconds.
    public record SlowRow(
            long timeMillis,
            Client client,
            String operation,
            @Nullable String path,
            long count,
            long totalMillis,
            long queuedMillis,
            long replicationMillis,
            long replyMillis,
            String cause) {}
}
