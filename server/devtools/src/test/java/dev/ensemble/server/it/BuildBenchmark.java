package dev.ensemble.server.it;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Benchmark of a change: three members of another checkout and three of this one run at the same
/// time and get the same loads alternately.
///
/// `dev.ensemble.server.it.BuildBenchmark CHECKOUT [rounds [seconds]]`; see `docs/dev/testing.md`.
/// A noisy machine changes from minute to minute, so the result is the median ratio of two loads
/// that ran right after each other.
final class BuildBenchmark {
    private static final int MEMBERS = 3;
    private static final Duration WARM_UP = Duration.ofSeconds(1);

    private static final List<BenchmarkLoad> MIXES =
            List.of(
                    new BenchmarkLoad("writes, 1 x 1 in flight", 1, 1, 0, 0, 100),
                    new BenchmarkLoad("writes, 16 x 1 in flight", 16, 1, 0, 0, 100),
                    new BenchmarkLoad("writes, 48 x 16 in flight", 48, 16, 0, 0, 100),
                    new BenchmarkLoad(
                            "nine reads to a write, 48 x 16 in flight", 48, 16, 0, 90, 100),
                    new BenchmarkLoad("2000/s, half of them reads", 48, 64, 2000, 50, 100));

    private BuildBenchmark() {}

    private static MemberProcesses members() throws Exception {
        var members = new MemberProcesses(Files.createTempDirectory("builds"), MEMBERS);
        members.useLauncher("");
        return members;
    }

    private static void measure(
            MemberProcesses other, MemberProcesses own, int rounds, Duration time)
            throws Exception {
        Map<String, List<Double>> ratios = new LinkedHashMap<>();
        for (int round = 0; round <= rounds; round++) {
            for (BenchmarkLoad mix : MIXES) {
                boolean ownFirst = round % 2 == 0;
                var first = mix.measure(ownFirst ? own : other, WARM_UP, time);
                var second = mix.measure(ownFirst ? other : own, WARM_UP, time);
                if (round == 0) {
                    continue; // In the first round the JVMs still compile.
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
                    figure, ZooKeeperBenchmark.median(each), sorted.getFirst(), sorted.getLast());
        });
    }

    public static void main(String[] args) throws Exception {
        int rounds = args.length > 1 ? Integer.parseInt(args[1]) : 9;
        int seconds = args.length > 2 ? Integer.parseInt(args[2]) : 3;
        try (MemberProcesses other = members();
                MemberProcesses own = members()) {
            other.useLauncherOf(Path.of(args[0]).toAbsolutePath());
            for (MemberProcesses members : List.of(other, own)) {
                members.startAll();
                members.awaitAllSynced();
            }
            measure(other, own, rounds, Duration.ofSeconds(seconds));
        }
    }
}
