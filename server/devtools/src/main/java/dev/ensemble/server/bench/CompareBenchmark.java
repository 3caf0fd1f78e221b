package dev.ensemble.server.bench;

import dev.ensemble.server.bench.cluster.EtcdCluster;
import dev.ensemble.server.bench.cluster.Library;
import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.bench.compare.CompareRows;
import dev.ensemble.server.bench.compare.Comparison;
import dev.ensemble.server.bench.compare.ComparisonChart;
import dev.ensemble.server.bench.compare.ComparisonTable;
import dev.ensemble.server.bench.compare.Result;
import dev.ensemble.server.bench.load.SampleTree;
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

/// `ensemble bench compare`: compares this server with a real ZooKeeper.
@Command(
        name = "compare",
        description =
                "Starts servers of Ensemble and of ZooKeeper on this machine, puts the same loads"
                        + " on them alternately, and prints a table with the ratios. ZooKeeper's"
                        + " jars are fetched from Maven Central once. If etcd is on the PATH, it"
                        + " joins the rows writes, reads, fixed-rate and idle. It takes about 20"
                        + " minutes, or five with --round-trip, on a machine that should do nothing"
                        + " else.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
sealed class CompareBenchmark extends ClusterBenchmark permits SizingBenchmark {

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
                        + " writes, reads, fixed-rate, idle, watches, stops, start, max-watches,"
                        + " max-znodes, max-connections, loopback-tls. By default with"
                        + " --round-trip: latency, throughput, failover, join, five-voters, tls. Or"
                        + " all.")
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
                    "Number of znodes with which a server is started (${DEFAULT-VALUE}). 0"
                            + " leaves out this measurement.")
    private int znodes;

    @Option(
            names = "--chart",
            paramLabel = "FILE",
            description = "Also draws the ratios, as a picture in SVG.")
    private @Nullable Path chart;

    @Option(
            names = "--heap",
            paramLabel = "MIB",
            defaultValue = "256",
            description =
                    "Heap of the servers in max-watches and max-znodes (${DEFAULT-VALUE}). TLS"
                            + " connections get half of it, and plaintext connections a quarter.")
    private int heapMegabytes;

    @Option(names = "--no-etcd", description = "Leaves etcd out, even if it is on the PATH.")
    private boolean withoutEtcd;

    @Override
    void validate() {
        check("--rounds", rounds, 1, 1000);
        check("--seconds", seconds(), 1, 3600);
        check("--warm-up", warmUp(), 0, 3600);
        check("--znodes", znodes, 0, 10_000_000);
        if (roundTripMillis != null) {
            check("--round-trip", roundTripMillis, 1, 500);
        }
        check("--heap", heapMegabytes, 128, 16_384);
        long neededBytes = znodes * SampleTree.HEAP_BYTES_PER_ZNODE;
        if (rows().contains(CompareRows.START) && neededBytes > Runtime.getRuntime().maxMemory()) {
            throw invalid(
                    "--znodes "
                            + znodes
                            + " needs a larger heap for this command: set ENSEMBLE_JAVA_OPTS=-Xmx"
                            + Math.ceilDiv(neededBytes, 1 << 30)
                            + "g or more");
        }
    }

    private int seconds() {
        return Objects.requireNonNullElse(seconds, roundTripMillis == null ? 5 : 3);
    }

    private int warmUp() {
        return Objects.requireNonNullElse(warmUp, roundTripMillis == null ? 16 : 8);
    }

    Set<CompareRows> defaultRows() {
        return roundTripMillis == null ? CompareRows.onLoopback() : CompareRows.withRoundTrip();
    }

    private Set<CompareRows> rows() {
        if (rowNames.isEmpty()) {
            return defaultRows();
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
        List<Result> results = new ArrayList<>();
        draw(results); // Fails before the measurements if the file is not writable.
        var _ = fetch(Library.ZOOKEEPER);
        EtcdCluster.Binary etcd =
                withoutEtcd
                        ? null
                        : EtcdCluster.Binary.find(System.getenv().getOrDefault("PATH", ""))
                                .orElse(null);
        var plan =
                new Comparison.Plan(
                        rounds,
                        Duration.ofSeconds(warmUp()),
                        Duration.ofSeconds(seconds()),
                        znodes,
                        heapMegabytes,
                        rows(),
                        roundTripMillis == null ? null : Duration.ofMillis(roundTripMillis),
                        etcd);
        var table =
                new ComparisonTable(roundTripMillis != null, etcd == null ? null : etcd.product());
        System.out.println(table.head());
        new Comparison(
                        plan,
                        System.err::println,
                        result -> {
                            results.add(result);
                            System.out.println(table.row(result));
                            draw(results); // A later row may fail.
                        })
                .measure(testbed);
    }

    private void draw(List<Result> results) {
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
