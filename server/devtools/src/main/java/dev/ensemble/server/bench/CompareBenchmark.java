package dev.ensemble.server.bench;

import dev.ensemble.server.bench.cluster.Library;
import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.files.FileProblem;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/// `ensemble bench compare`: measures this server beside a real ZooKeeper.
@Command(
        name = "compare",
        description =
                "Starts three servers of Ensemble and three of ZooKeeper on"
                        + " this machine, puts the same loads on them alternately, and"
                        + " prints a table with the ratios. ZooKeeper's jars are"
                        + " fetched from Maven Central once. It takes about ten"
                        + " minutes, or five with --round-trip, on a machine that"
                        + " should do nothing else.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class CompareBenchmark extends ClusterBenchmark {

    @Option(
            names = "--round-trip",
            paramLabel = "MILLIS",
            description =
                    "Puts this round-trip time between the servers, and adds the physical limit to"
                            + " each row. Clients stay next to their servers. Needs Linux, but not"
                            + " root.")
    private @Nullable Integer roundTripMillis;

    @Option(
            names = "--rows",
            paramLabel = "ROWS",
            split = ",",
            description =
                    "Rows to measure. On loopback, and by default without --round-trip: memory,"
                        + " writes, reads, idle, watches, stops, start, loopback-tls. By default"
                        + " with --round-trip: latency, throughput, failover, join, five-voters,"
                        + " tls. Or all.")
    private List<String> rowNames = new ArrayList<>();

    @Option(
            names = "--rounds",
            defaultValue = "3",
            description = "Number of measurements of each load (${DEFAULT-VALUE}).")
    private int rounds;

    @Option(
            names = "--seconds",
            description = "Duration of each measurement (5, or 3 with --round-trip).")
    private @Nullable Integer seconds;

    @Option(
            names = "--warm-up",
            description =
                    "Seconds of full load on each product after its start (16, or 8 with"
                        + " --round-trip), and a quarter of that before each load. With 240, nearly"
                        + " all code is compiled.")
    private @Nullable Integer warmUp;

    @Option(
            names = "--znodes",
            defaultValue = "1000000",
            description =
                    "Number of znodes with which the servers are started (${DEFAULT-VALUE}). 0"
                            + " leaves out this measurement.")
    private int znodes;

    @Option(
            names = "--chart",
            paramLabel = "FILE",
            description = "Also draws the ratios, as a picture in SVG.")
    private @Nullable Path chart;

    private static final Path MEMORY = Path.of("/dev/shm");

    @Override
    void validate() {
        check("--rounds", rounds, 1, 1000);
        check("--seconds", seconds(), 1, 3600);
        check("--warm-up", warmUp(), 1, 3600);
        check("--znodes", znodes, 0, 10_000_000);
        if (roundTripMillis != null) {
            check("--round-trip", roundTripMillis, 1, 500);
        }
        var _ = rows();
    }

    private int seconds() {
        return Objects.requireNonNullElse(seconds, roundTripMillis == null ? 5 : 3);
    }

    private int warmUp() {
        return Objects.requireNonNullElse(warmUp, roundTripMillis == null ? 16 : 8);
    }

    private Set<CompareRows> rows() {
        if (rowNames.isEmpty()) {
            return roundTripMillis == null ? CompareRows.onLoopback() : CompareRows.withRoundTrip();
        }
        Set<CompareRows> rows = EnumSet.noneOf(CompareRows.class);
        for (String name : rowNames) {
            Set<CompareRows> named = CompareRows.named(name);
            if (named.isEmpty()) {
                throw invalid(
                        "invalid --rows '"
                                + name
                                + "': expected all, or some of "
                                + List.of(CompareRows.values()));
            }
            if (roundTripMillis == null && !CompareRows.onLoopback().containsAll(named)) {
                throw invalid("--rows " + name + " needs --round-trip");
            }
            rows.addAll(named);
        }
        return rows;
    }

    @Override
    void measure(Testbed testbed) throws IOException, InterruptedException {
        List<Comparison.Result> results = new ArrayList<>();
        draw(results); // A file that cannot be written is rejected before the measurements.
        var _ = fetch(Library.ZOOKEEPER);
        var plan =
                new Comparison.Plan(
                        rounds,
                        Duration.ofSeconds(warmUp()),
                        Duration.ofSeconds(seconds()),
                        znodes,
                        rows());
        boolean withLimits = roundTripMillis != null;
        var comparison =
                new Comparison(
                        plan,
                        System.err::println,
                        result -> {
                            results.add(result);
                            System.out.println(
                                    withLimits
                                            ? Comparison.rowWithLimit(result)
                                            : Comparison.row(result));
                        });
        System.out.println(Comparison.tableHead(withLimits));
        if (roundTripMillis != null) {
            new DistanceComparison(comparison, testbed, Duration.ofMillis(roundTripMillis))
                    .measure();
        }
        if (comparison.wants(CompareRows.MEMORY) && Files.isWritable(MEMORY)) {
            try (Testbed inMemory = testbed.in(MEMORY)) {
                comparison.measureInMemory(inMemory);
            }
        }
        comparison.measureOnDisk(testbed);
        draw(results);
    }

    private void draw(List<Comparison.Result> results) {
        if (chart == null) {
            return;
        }
        try {
            Files.writeString(chart, ComparisonChart.svg(results));
        } catch (IOException e) {
            throw invalid("--chart " + FileProblem.describe(e));
        }
    }
}
