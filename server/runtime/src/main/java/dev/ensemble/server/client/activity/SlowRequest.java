package dev.ensemble.server.client.activity;

/// The slowest request of a connection in one interval.
///
/// @param endMillis wall-clock time at which it was answered
/// @param count number of slow requests of that connection in the interval
/// @param queuedMillis time before it was sent to the leader; for a read, its entire wait
/// @param replicationMillis time until its result was applied on this member
/// @param replyMillis time until its reply was written
public record SlowRequest(
        long endMillis,
        ClientId client,
        Operation operation,
        long count,
        long queuedMillis,
        long replicationMillis,
        long replyMillis) {
    public long totalMillis() {
        return queuedMillis + replicationMillis + replyMillis;
    }

    SlowRequest withCount(long all) {
        return new SlowRequest(
                endMillis, client, operation, all, queuedMillis, replicationMillis, replyMillis);
    }
}
