package dev.ensemble.server.bench;

import dev.ensemble.server.bench.cluster.EnsembleCluster;
import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.bench.load.LoadMix;
import dev.ensemble.server.bench.load.Median;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// `ensemble bench build`: measures the effect of a code change. The speed of a noisy machine
/// varies from minute to minute, so each result is the median ratio of two consecutive
/// measurements.
@Command(
        name = "build",
        description =
                "Starts three members of this build and three of another one, puts the same loads"
                        + " on them alternately, and prints the ratios of throughput, CPU time and"
                        + " latency.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class BuildBenchmark extends ClusterBenchmark {
    @Parameters(
            paramLabel = "OTHER",
            description =
                    "The other build: a checkout, an unpacked release, or its script `ensemble`.")
    private Path otherBuild = Path.of("");

    @Option(
            names = "--rounds",
            paramLabel = "N",
            defaultValue = "9",
            description =
                    "Measurements of each load, after one round of warm-up (${DEFAULT-VALUE}).")
    private int rounds;

    @Option(
            names = "--seconds",
            paramLabel = "N",
            defaultValue = "3",
            description = "Duration of each measurement (${DEFAULT-VALUE}).")
    private int seconds;

    private static final Duration WARM_UP = Duration.ofSeconds(1);

    private static final List<LoadMix> MIXES =
            List.of(
                    new LoadMix("writes, 1 x 1 in flight", 1, 1, 0, 0, 100),
                    new LoadMix("writes, 16 x 1 in flight", 16, 1, 0, 0, 100),
                    new LoadMix("writes, 48 x 16 in flight", 48, 16, 0, 0, 100),
                    new LoadMix("nine reads to a write, 48 x 16 in flight", 48, 16, 0, 90, 100),
                    new LoadMix("2000/s, half of them reads", 48, 64, 2000, 50, 100));

    private void compare(EnsembleCluster other, EnsembleCluster own, Duration time)
            throws IOException, InterruptedException {
        Map<String, List<Double>> ratios = new LinkedHashMap<>();
        for (int round = 0; round <= rounds; round++) {
            for (LoadMix mix : MIXES) {
                boolean ownFirst = round % 2 == 0;
                var first = mix.measure(ownFirst ? own : other, WARM_UP, time);
                var second = mix.measure(ownFirst ? other : own, WARM_UP, time);
                if (round == 0) {
                    continue; // In the first round the JVMs are still compiling.
                }
                first.forEach((figure, value) -> {
                    double ratio = value / second.getOrDefault(figure, Double.NaN);
                    ratios.computeIfAbsent(figure, _ -> new ArrayList<>())
                            .add(ownFirst ? ratio : 1 / ratio);
                });
            }
        }
        System.out.printf("%-70s %8s %8s %8s%n", "this build / the other", "median", "min", "max");
        ratios.forEach((figure, each) -> {
            List<Double> sorted = each.stream().sorted().toList();
            System.out.printf(
                    "%-70s %8.2f %8.2f %8.2f%n",
                    figure, Median.of(each), sorted.getFirst(), sorted.getLast());
        });
    }

    @Override
    void validate() {
        check("--rounds", rounds, 1, 1000);
        check("--seconds", seconds, 1, 3600);
    }

    @Override
    void measure(Testbed testbed) throws IOException, InterruptedException {
        EnsembleCluster other = testbed.otherBuild(launcher("OTHER", otherBuild));
        EnsembleCluster own = testbed.ensemble();
        other.startAll();
        own.startAll();
        compare(other, own, Duration.ofSeconds(seconds));
    }
}
