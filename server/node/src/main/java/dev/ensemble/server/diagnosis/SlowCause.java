package dev.ensemble.server.diagnosis;

import dev.ensemble.server.client.activity.SlowRequest;
import dev.ensemble.server.diagnosis.api.MemberEvent;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Names the likely cause of a slow request, from where it spent its time and which stalls
/// overlapped it.
final class SlowCause {
    private SlowCause() {}

    /// @param member the member that served the request
    /// @param events those of all members
    static String of(SlowRequest request, int member, int leader, List<MemberEvent> events) {
        long totalMillis = request.totalMillis();
        boolean isReplication = 2 * request.replicationMillis() >= totalMillis;
        // Every request depends on its member, and a write on the leader. Another member matters
        // only if the quorum needed it, which is unknown, so its stalls come last.
        Optional<MemberEvent> stall =
                events.stream()
                        .filter(event ->
                                event.delaysRequests()
                                        && event.overlaps(
                                                request.endMillis() - totalMillis,
                                                request.endMillis()))
                        .filter(event -> 4 * event.longestMillis() >= totalMillis)
                        .filter(event ->
                                isReplication
                                        || event.member() == member
                                        || event.member() == leader)
                        .max(
                                Comparator.comparing((MemberEvent event) ->
                                                event.member() == member
                                                        || event.member() == leader)
                                        .thenComparingLong(MemberEvent::longestMillis));
        if (stall.isPresent()) {
            return stall.get().label();
        }
        if (isReplication) {
            return "replication: many writes, or a slow network";
        }
        return request.replyMillis() > request.queuedMillis()
                ? "a large reply"
                : "queued behind the client's earlier requests, unread replies or fair share";
    }
}
