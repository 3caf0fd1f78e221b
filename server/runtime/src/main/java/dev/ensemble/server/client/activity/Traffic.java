package dev.ensemble.server.client.activity;

/// The load that a set of clients or paths caused during a period.
///
/// @param heldMillis how long fair shares delayed requests, summed over connections
/// @param connections the current count, like `watches`
public record Traffic(
        long reads,
        long writes,
        long errors,
        long events,
        long bytesIn,
        long bytesOut,
        long heldMillis,
        long connections,
        long watches) {
    public static final Traffic NONE = new Traffic(0, 0, 0, 0, 0, 0, 0, 0, 0);

    public static Traffic ofOpen(long connections, long watches) {
        return new Traffic(0, 0, 0, 0, 0, 0, 0, connections, watches);
    }

    public Traffic plus(Traffic other) {
        return new Traffic(
                reads + other.reads,
                writes + other.writes,
                errors + other.errors,
                events + other.events,
                bytesIn + other.bytesIn,
                bytesOut + other.bytesOut,
                heldMillis + other.heldMillis,
                connections + other.connections,
                watches + other.watches);
    }

    public long requests() {
        return reads + writes;
    }

    /// Returns a single score for all kinds of load, which decides what gets its own row.
    public long weight() {
        return requests() + events + watches + connections + (bytesIn + bytesOut) / 1024;
    }
}
