package dev.ensemble.server.client.stats;

import dev.ensemble.server.metrics.SummarySnapshot;

import java.util.Map;

/// Statistics of all client connections since the start or the last reset.
///
/// @param received frames and four-letter commands
/// @param sent replies and watch events
/// @param outstanding pending requests now
/// @param connections open connections now
/// @param watches watches of all kinds now
/// @param responses sizes of replies
/// @param counters one value for every counter
/// @param summaries one value for every summary
public record ClientStats(
        long received,
        long sent,
        long outstanding,
        int connections,
        int watches,
        ResponseSizes responses,
        Map<ClientCounter, Long> counters,
        Map<ClientSummary, SummarySnapshot> summaries) {

    private static final double MICROS = 1000;

    /// Sizes of replies in bytes; -1 before the first.
    public record ResponseSizes(int last, int min, int max) {}

    /// Returns latencies of reads and writes together, in microseconds.
    public SummarySnapshot latency() {
        return reading(ClientSummary.READLATENCY).plus(reading(ClientSummary.UPDATELATENCY));
    }

    public SummarySnapshot reading(ClientSummary which) {
        return summaries.getOrDefault(which, SummarySnapshot.EMPTY);
    }

    /// Returns the shortest time from the arrival of a request to its reply; 0 before the first.
    public long minLatencyMillis() {
        return (long) (latency().min() / MICROS);
    }

    public double avgLatencyMillis() {
        return latency().average() / MICROS;
    }

    public long maxLatencyMillis() {
        return (long) (latency().max() / MICROS);
    }

    /// Returns the 99th percentile, at most 25 % too high.
    public double p99LatencyMillis() {
        return latency().quantile(0.99) / MICROS;
    }
}
