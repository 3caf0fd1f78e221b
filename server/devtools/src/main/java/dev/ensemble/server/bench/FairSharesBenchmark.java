package dev.ensemble.server.bench;

import dev.ensemble.server.bench.cluster.EnsembleCluster;
import dev.ensemble.server.bench.cluster.Library;
import dev.ensemble.server.bench.cluster.LocalCluster;
import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.bench.load.Flooder;
import dev.ensemble.server.bench.load.IdleClients;
import dev.ensemble.server.bench.load.LoadMix;
import dev.ensemble.server.bench.load.LoadResult;

import org.HdrHistogram.Histogram;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// `ensemble bench fair-shares`. The flood goes to a follower; the other clients are spread over
/// all three servers. Their latency is measured from the time at which a request was due.
@Command(
        name = "fair-shares",
        description =
                "Measures the latency of 16 clients with 100 requests per second each, half of them"
                        + " writes, while one client floods a server with writes, large reads or"
                        + " watches. Prints a Markdown table for Ensemble and ZooKeeper.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class FairSharesBenchmark extends ClusterBenchmark {
    private static final LoadMix OTHERS = new LoadMix("others", 16, 1000, 1600, 50, 100);
    private static final Duration SETTLE = Duration.ofSeconds(1);

    @Option(
            names = "--seconds",
            paramLabel = "N",
            defaultValue = "8",
            description = "Duration of each measurement (${DEFAULT-VALUE}).")
    private int seconds;

    @Option(
            names = "--warm-up",
            paramLabel = "SECONDS",
            defaultValue = "8",
            description = "Duration of each flood before the measurements (${DEFAULT-VALUE}).")
    private int warmUp;

    @Option(
            names = "--without-fair-shares",
            description = "Compare with Ensemble with fairShares=false instead of ZooKeeper.")
    private boolean comparesWithItself;

    @Override
    void validate() {
        check("--seconds", seconds, 1, 3600);
        check("--warm-up", warmUp, 1, 3600);
    }

    @Override
    List<Library> libraries() {
        return List.of(Library.ZOOKEEPER);
    }

    @Override
    void measure(Testbed testbed) throws IOException, InterruptedException {
        System.out.println(
                "| Servers | Flood | Flood's requests per second | Others: p99 of reads | p99 of"
                        + " writes | Largest rise | Connections lost | Sessions expired |");
        System.out.println("| --- | --- | ---: | ---: | ---: | ---: | ---: | ---: |");
        measure(testbed.ensemble(), "Ensemble");
        if (comparesWithItself) {
            EnsembleCluster unfair = testbed.ensemble();
            unfair.configure("fairShares=false\n");
            measure(unfair, "`fairShares=false`");
        } else {
            LocalCluster zooKeeper = testbed.zooKeeper();
            measure(zooKeeper, zooKeeper.product());
        }
    }

    private void measure(LocalCluster servers, String name)
            throws IOException, InterruptedException {
        try (servers) {
            servers.startAll();
            Flooder.prepare(servers.connectString());
            int port = servers.clientPort(servers.awaitLeader() % Testbed.SERVERS + 1);
            for (Flooder.Kind kind : Flooder.Kind.values()) {
                try (var _ = new Flooder(kind, port)) {
                    var _ = OTHERS.run(servers, Duration.ZERO, Duration.ofSeconds(warmUp));
                }
            }
            LoadResult alone;
            try (var idle = new IdleClients(servers.connectString())) {
                alone = OTHERS.run(servers, SETTLE.multipliedBy(2), Duration.ofSeconds(seconds));
                print(name, "none | ", alone, "", alone.lost(), idle);
            }
            for (Flooder.Kind kind : Flooder.Kind.values()) {
                measureFlood(servers, name, kind, port, alone);
            }
        }
    }

    private void measureFlood(
            LocalCluster servers, String name, Flooder.Kind kind, int port, LoadResult alone)
            throws IOException, InterruptedException {
        try (var idle = new IdleClients(servers.connectString());
                var flooder = new Flooder(kind, port)) {
            long startNanos = System.nanoTime();
            LoadResult others = OTHERS.run(servers, SETTLE, Duration.ofSeconds(seconds));
            double rate = flooder.replies() * 1e9 / (double) (System.nanoTime() - startNanos);
            double rise =
                    Math.max(
                            p99Millis(others.reads()) - p99Millis(alone.reads()),
                            p99Millis(others.writes()) - p99Millis(alone.writes()));
            print(
                    name,
                    "%s | %,.0f".formatted(kind.description(), rate),
                    others,
                    "%+,.1f ms".formatted(rise),
                    others.lost() + (flooder.isDisconnected() ? 1 : 0),
                    idle);
        }
    }

    /// @param flood the two table cells that describe the flood
    private static void print(
            String name, String flood, LoadResult others, String rise, int lost, IdleClients idle)
            throws IOException {
        if (others.errors() > 0 || others.writes().getTotalCount() == 0) {
            throw new IOException(name + " did not serve the other clients: " + others.figures());
        }
        System.out.printf(
                "| %s | %s | %,.1f ms | %,.1f ms | %s | %d | %d |%n",
                name,
                flood,
                p99Millis(others.reads()),
                p99Millis(others.writes()),
                rise,
                lost + idle.disconnected(),
                idle.expired());
    }

    private static double p99Millis(Histogram latencies) {
        return latencies.getValueAtPercentile(99) / 1e6;
    }
}
