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
import java.util.List;

/// `ensemble bench compare`: measures this server beside a real ZooKeeper.
@Command(
        name = "compare",
        description =
                "Starts three servers of this product and three of ZooKeeper on this machine, puts"
                        + " the same loads on them alternately, and prints a table with the ratios."
                        + " ZooKeeper's jars are fetched from Maven Central once. With the default"
                        + " values it takes about ten minutes, on a machine that should do nothing"
                        + " else.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class CompareBenchmark extends ClusterBenchmark {

    @Option(
            names = "--rounds",
            defaultValue = "3",
            description = "Number of measurements of each load (${DEFAULT-VALUE}).")
    private int rounds;

    @Option(
            names = "--seconds",
            defaultValue = "5",
            description = "Duration of each measurement (${DEFAULT-VALUE}).")
    private int seconds;

    @Option(
            names = "--warm-up",
            defaultValue = "16",
            description =
                    "Seconds of full load on each product after its start (${DEFAULT-VALUE}), and a"
                            + " quarter of that before each load. With 240, nearly all code is"
                            + " compiled.")
    private int warmUp;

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
        check("--seconds", seconds, 1, 3600);
        check("--warm-up", warmUp, 1, 3600);
        check("--znodes", znodes, 0, 10_000_000);
    }

    @Override
    void measure(Testbed testbed) throws IOException, InterruptedException {
        List<Comparison.Result> results = new ArrayList<>();
        draw(results); // A file that cannot be written is rejected before the measurements.
        var _ = fetch(Library.ZOOKEEPER);
        var plan =
                new Comparison.Plan(
                        rounds, Duration.ofSeconds(warmUp), Duration.ofSeconds(seconds), znodes);
        var comparison =
                new Comparison(
                        plan,
                        System.err::println,
                        result -> {
                            results.add(result);
                            System.out.println(Comparison.row(result));
                        });
        System.out.println(Comparison.tableHead());
        if (Files.isWritable(MEMORY)) {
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
