package dev.ensemble.server.bench.load;

import dev.ensemble.server.bench.cluster.EtcdCluster;
import dev.ensemble.server.bench.cluster.LocalCluster;
import dev.ensemble.server.shell.client.ConnectString;

import org.HdrHistogram.Histogram;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/// A load for benchmarks.
///
/// @param outstanding maximum number of pending requests on each connection
/// @param rate requests per second of all connections together; 0 for as many as possible
/// @param reads share of reads in percent
/// @param bytes size of a znode's data
public record LoadMix(
        String name, int connections, int outstanding, int rate, int reads, int bytes) {
    private static final double[] PERCENTILES = {50, 99, 99.9};

    private static final int ZNODES = 1000;

    /// Returns a load without a rate limit, on znodes of 100 bytes.
    public static LoadMix of(String name, int connections, int outstanding, int reads) {
        return new LoadMix(name, connections, outstanding, 0, reads, 100);
    }

    public LoadMix named(String other) {
        return new LoadMix(other, connections, outstanding, rate, reads, bytes);
    }

    /// Runs the load. Requests may fail.
    public LoadResult run(LocalCluster servers, Duration warmUp, Duration time)
            throws IOException, InterruptedException {
        var plan =
                new LoadPlan(
                        ConnectString.parse(servers.connectString()),
                        this,
                        ZNODES,
                        warmUp,
                        time,
                        1,
                        servers.pids(),
                        1);
        return servers instanceof EtcdCluster etcd
                ? LoadGenerator.run(plan, etcd)
                : LoadGenerator.run(plan);
    }

    /// Runs the load.
    ///
    /// @throws IOException if a request fails
    public LoadResult runCleanly(LocalCluster servers, Duration warmUp, Duration time)
            throws IOException, InterruptedException {
        LoadResult result = run(servers, warmUp, time);
        if (!result.isClean()) {
            throw new IOException(
                    servers.product() + " failed at \"" + name + "\": " + result.figures());
        }
        return result;
    }

    /// Runs the load, and returns throughput, CPU time and latencies by name.
    public Map<String, Double> measure(LocalCluster servers, Duration warmUp, Duration time)
            throws IOException, InterruptedException {
        LoadResult result = runCleanly(servers, warmUp, time);
        Map<String, Double> figures = new LinkedHashMap<>();
        if (rate == 0) {
            figures.put(name + ": per second", result.operations() / result.seconds());
        }
        figures.put(name + ": CPU us for each", result.cpuMicrosPerOperation());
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
