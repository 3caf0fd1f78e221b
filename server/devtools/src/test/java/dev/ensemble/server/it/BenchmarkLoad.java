package dev.ensemble.server.it;

import dev.ensemble.server.bench.load.LoadGenerator;
import dev.ensemble.server.bench.load.LoadPlan;
import dev.ensemble.server.bench.load.LoadResult;
import dev.ensemble.server.shell.client.ConnectString;

import org.HdrHistogram.Histogram;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/// A load for benchmarks.
///
/// @param outstanding most pending requests on each connection
/// @param rate requests a second on all connections; 0 for as many as possible
/// @param reads share of reads in percent
/// @param bytes size of a znode's data
record BenchmarkLoad(
        String name, int connections, int outstanding, int rate, int reads, int bytes) {
    private static final double[] PERCENTILES = {50, 99, 99.9};

    /// {@return the measurements by name}
    Map<String, Double> measure(Processes members, Duration warmUp, Duration time)
            throws Exception {
        LoadResult result =
                LoadGenerator.run(
                        new LoadPlan(
                                ConnectString.parse(members.connectString()),
                                connections,
                                outstanding,
                                rate,
                                reads,
                                bytes,
                                1000,
                                warmUp,
                                time,
                                1,
                                members.pids(),
                                1));
        if (!result.isClean()) {
            throw new IllegalStateException(name + ": " + result.figures());
        }
        Map<String, Double> figures = new LinkedHashMap<>();
        if (rate == 0) {
            figures.put(name + ": per second", result.operations() / result.seconds());
        }
        double cpuNanos = result.cpuNanos().values().stream().mapToLong(Long::longValue).sum();
        figures.put(name + ": CPU us for each", cpuNanos / 1e3 / result.operations());
        latency("reads", result.reads(), figures);
        latency("writes", result.writes(), figures);
        return figures;
    }

    private void latency(String requests, Histogram histogram, Map<String, Double> figures) {
        if (histogram.getTotalCount() == 0) {
            return;
        }
        for (double percentile : PERCENTILES) {
            figures.put(
                    String.format(
                            "%s: p%s of %s in ms",
                            name, percentile == 99.9 ? "99.9" : (int) percentile, requests),
                    histogram.getValueAtPercentile(percentile) / 1e6);
        }
    }
}
