package dev.ensemble.server.diagnosis;

import dev.ensemble.server.client.activity.ClientId;
import dev.ensemble.server.client.activity.Operation;
import dev.ensemble.server.client.activity.SlowRequest;
import dev.ensemble.server.client.activity.Traffic;

import java.util.List;

/// The load on one member in some time, as it is sent to other members.
///
/// @param clientPaths the most frequent combinations of client and path
/// @param slowCount all slow requests, of which `slow` has the slowest
public record MemberLoad(
        long millis,
        List<OfClient> clients,
        List<OfPath> paths,
        List<OfClientPath> clientPaths,
        long slowCount,
        List<SlowRequest> slow) {
    public record OfClient(ClientId client, Traffic traffic) {}

    public record OfPath(Operation operation, Traffic traffic) {}

    public record OfClientPath(ClientId client, Operation operation, long requests) {}
}
