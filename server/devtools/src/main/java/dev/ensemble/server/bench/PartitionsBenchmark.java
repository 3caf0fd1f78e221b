package dev.ensemble.server.bench;

import dev.ensemble.server.bench.cluster.DelayedNetwork;
import dev.ensemble.server.bench.cluster.LocalCluster;
import dev.ensemble.server.bench.cluster.PartitionShape;
import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.bench.load.ClusterProbes;
import dev.ensemble.server.bench.load.Median;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.DoubleFunction;
import java.util.function.ToDoubleFunction;

/// `ensemble bench partitions`: measures what clients see in each [PartitionShape]. Every
/// measurement starts new servers, each with one client that writes continuously and knows all
/// servers.
@Command(
        name = "partitions",
        description =
                "Measures the longest time without an acknowledged write when only some links"
                        + " between the servers fail, in the three partition shapes of Omni-Paxos."
                        + " Alternates between Ensemble and ZooKeeper.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class PartitionsBenchmark extends ClusterBenchmark {
    /// Timeout for the final check that a server acknowledges a write.
    private static final Duration SERVING_CHECK = Duration.ofSeconds(2);

    private static final String HEADER =
            """
            | Partition | Product | No client writes | The slowest client waits | Servers that serve at the end | Leader changes |
            | --- | --- | --- | --- | --- | --- |\
            """;

    @Option(
            names = "--shapes",
            paramLabel = "SHAPE",
            split = ",",
            description = "Some of ${COMPLETION-CANDIDATES} (all).")
    private List<PartitionShape> shapes = List.of(PartitionShape.values());

    @Option(
            names = "--seconds",
            paramLabel = "SECONDS",
            defaultValue = "30",
            description = "Duration of each partition (${DEFAULT-VALUE}).")
    private int seconds;

    @Option(
            names = "--rounds",
            paramLabel = "N",
            defaultValue = "1",
            description =
                    "Measurements of each shape and product, each with another follower as the hub"
                            + " or the one that loses the leader (${DEFAULT-VALUE}).")
    private int rounds;

    @Option(
            names = "--settle",
            paramLabel = "SECONDS",
            defaultValue = "5",
            description =
                    "Time between the start and the partition. Members extend their timeouts for"
                            + " a minute after the late heartbeats of a start (${DEFAULT-VALUE}).")
    private int settleSeconds;

    @Option(names = "--alone", description = "Measure only this build.")
    private boolean alone;

    private record Row(PartitionShape shape, String product) {}

    /// The times are infinite if the outage outlasted the measurement.
    private record Outcome(
            double outageMillis, double worstClientMillis, int serving, int leaderChanges) {}

    private final Map<Row, List<Outcome>> outcomes = new LinkedHashMap<>();

    @Override
    void validate() {
        check("--seconds", seconds, 2, 3600);
        check("--rounds", rounds, 1, 1000);
        check("--settle", settleSeconds, 0, 3600);
    }

    @Override
    void measure(Testbed testbed) throws IOException, InterruptedException {
        for (int round = 0; round < rounds; round++) {
            for (PartitionShape shape : shapes) {
                measure(testbed.ensemble(shape.voters()), shape, round);
                if (!alone) {
                    measure(testbed.zooKeeper(shape.voters()), shape, round);
                }
            }
        }
        System.out.println();
        System.out.println(HEADER);
        outcomes.forEach((row, all) -> System.out.println(text(row, all)));
    }

    private void measure(LocalCluster servers, PartitionShape shape, int round)
            throws IOException, InterruptedException {
        servers.useDelayedNetwork();
        servers.startAll();
        Thread.sleep(Duration.ofSeconds(settleSeconds));
        int leader = servers.awaitLeader();
        List<Integer> followers = servers.ids().stream().filter(id -> id != leader).toList();
        int follower = followers.get(round % followers.size());
        Outcome outcome = partition(servers, shape, leader, follower);
        var row = new Row(shape, servers.product());
        outcomes.computeIfAbsent(row, _ -> new ArrayList<>()).add(outcome);
        System.out.printf(
                "leader %d, follower %d: %s%n", leader, follower, text(row, List.of(outcome)));
    }

    /// Partitions the servers and finally kills them. They are killed before the probers are
    /// closed, because a prober waits for its pending write.
    private Outcome partition(LocalCluster servers, PartitionShape shape, int leader, int follower)
            throws IOException, InterruptedException {
        DelayedNetwork network = servers.network();
        try (var clients = ClusterProbes.knowingAll(servers);
                servers) {
            clients.begin();
            int epochsBefore = clients.epochCount();
            network.cut(shape.earlyCuts(leader, follower));
            clients.awaitWritesAt(leader);
            network.cut(shape.cuts(leader, follower));
            Thread.sleep(Duration.ofSeconds(seconds));
            double outageMillis = clients.outageMillis();
            double worstClientMillis = clients.worstClientOutageMillis();
            int leaderChanges = clients.epochCount() - epochsBefore;
            try (var atEachServer = new ClusterProbes(servers);
                    servers) {
                Thread.sleep(SERVING_CHECK);
                return new Outcome(
                        outageMillis,
                        worstClientMillis,
                        atEachServer.writingCount(),
                        leaderChanges);
            }
        }
    }

    private String text(Row row, List<Outcome> all) {
        return String.format(
                "| %s, %d voters | %s | %s | %s | %s | %s |",
                row.shape(),
                row.shape().voters(),
                row.product(),
                summary(all, Outcome::outageMillis, this::duration),
                summary(all, Outcome::worstClientMillis, this::duration),
                summary(all, Outcome::serving, PartitionsBenchmark::count),
                summary(all, Outcome::leaderChanges, PartitionsBenchmark::count));
    }

    /// Returns the median, and the range if the measurements differ.
    private static String summary(
            List<Outcome> all, ToDoubleFunction<Outcome> figure, DoubleFunction<String> format) {
        List<Double> values = all.stream().map(figure::applyAsDouble).toList();
        String median = format.apply(Median.of(values));
        String lowest = format.apply(Collections.min(values));
        String highest = format.apply(Collections.max(values));
        return lowest.equals(highest) ? median : median + " (" + lowest + " to " + highest + ")";
    }

    private String duration(double millis) {
        return Double.isInfinite(millis)
                ? "no recovery within " + seconds + " s"
                : String.format(Locale.ROOT, "%.2f s", millis / 1000);
    }

    private static String count(double value) {
        return value % 1 == 0 ? Long.toString((long) value) : Double.toString(value);
    }
}
