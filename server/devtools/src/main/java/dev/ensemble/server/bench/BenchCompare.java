package dev.ensemble.server.bench;

import dev.ensemble.server.bench.cluster.ZooKeeperJars;
import dev.ensemble.server.files.FileProblem;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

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
final class BenchCompare implements Callable<Integer> {
    @Option(
            names = "--dir",
            description =
                    "Folder for the servers' data, on the disk that is to be measured. Deleted"
                            + " afterwards (the system's folder for temporary files).")
    private @Nullable Path folder;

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
            names = "--repository",
            paramLabel = "URL",
            defaultValue = ZooKeeperJars.CENTRAL,
            description = "Maven repository with ZooKeeper's jars (${DEFAULT-VALUE}).")
    private URI repository = URI.create(ZooKeeperJars.CENTRAL);

    @Option(
            names = "--chart",
            paramLabel = "FILE",
            description = "Also draws the ratios, as a picture in SVG.")
    private @Nullable Path chart;

    private static final Path MEMORY = Path.of("/dev/shm");

    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException, InterruptedException {
        Bench.check(spec, "--rounds", rounds, 1, 1000);
        Bench.check(spec, "--seconds", seconds, 1, 3600);
        Bench.check(spec, "--warm-up", warmUp, 1, 3600);
        Bench.check(spec, "--znodes", znodes, 0, 10_000_000);
        if (folder != null && !Files.isDirectory(folder)) {
            throw new ParameterException(
                    spec.commandLine(), "--dir " + folder + ": the folder does not exist");
        }
        String launcher = System.getenv("ENSEMBLE_LAUNCHER");
        if (launcher == null) {
            throw new ParameterException(
                    spec.commandLine(),
                    "ENSEMBLE_LAUNCHER is not set: start this command with the script `ensemble`");
        }
        List<Path> jars;
        try {
            jars = ZooKeeperJars.fetch(repository, jarFolder());
        } catch (IOException e) {
            System.err.println(e.getMessage());
            return 1;
        }
        List<Comparison.Result> results = new ArrayList<>();
        draw(results); // A file that cannot be written is refused before the measurements.
        List<Path> data = new ArrayList<>();
        data.add(
                folder == null
                        ? Files.createTempDirectory("ensemble-compare")
                        : Files.createTempDirectory(folder, "ensemble-compare"));
        Path memory = null;
        if (Files.isWritable(MEMORY)) {
            memory = Files.createTempDirectory(MEMORY, "ensemble-compare");
            data.add(memory);
        }
        var plan =
                new Comparison.Plan(
                        rounds, Duration.ofSeconds(warmUp), Duration.ofSeconds(seconds), znodes);
        System.out.println(Comparison.tableHead());
        try {
            Comparison.run(
                    plan,
                    new Comparison.Folders(data.getFirst(), memory),
                    launcher,
                    jars,
                    System.err::println,
                    result -> {
                        results.add(result);
                        System.out.println(Comparison.row(result));
                    });
        } catch (IOException e) {
            // The logs stay, since they may tell the reason.
            System.err.println(e.getMessage());
            return 1;
        }
        draw(results);
        for (Path each : data) {
            delete(each);
        }
        return 0;
    }

    private void draw(List<Comparison.Result> results) {
        if (chart == null) {
            return;
        }
        try {
            Files.writeString(chart, ComparisonChart.svg(results));
        } catch (IOException e) {
            throw new ParameterException(
                    spec.commandLine(), "--chart " + FileProblem.describe(e), e);
        }
    }

    private static Path jarFolder() {
        String cache = System.getenv("XDG_CACHE_HOME");
        Path caches =
                cache == null || cache.isEmpty()
                        ? Path.of(System.getProperty("user.home"), ".cache")
                        : Path.of(cache);
        return caches.resolve("ensemble").resolve("zookeeper");
    }

    private static void delete(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
