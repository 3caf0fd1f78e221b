package dev.ensemble.server.bench;

import dev.ensemble.server.bench.cluster.EnsembleCluster;
import dev.ensemble.server.bench.cluster.ProcessUsage;
import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.bench.load.Median;
import dev.ensemble.server.bench.load.Requests;
import dev.ensemble.server.bench.load.WriteProber;
import dev.ensemble.server.shell.client.Client;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

@Command(
        name = "startup",
        description =
                "Restarts a follower of three members, and measures the time and the CPU time until"
                    + " it acknowledges a write, and its CPU time and memory ten seconds later.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class StartupBenchmark extends ClusterBenchmark {
    @Option(
            names = "--rounds",
            paramLabel = "N",
            defaultValue = "5",
            description = "Restarts with each set of JVM options (${DEFAULT-VALUE}).")
    private int rounds;

    @Option(
            names = "--znodes",
            paramLabel = "N",
            defaultValue = "100000",
            description = "Number of znodes (${DEFAULT-VALUE}).")
    private int znodes;

    @Option(
            names = "--java-options",
            paramLabel = "OPTIONS",
            description =
                    "More JVM options, separated by blanks. If it is repeated, the sets take"
                            + " turns.")
    private List<String> optionSets = List.of();

    /// Time by which the work that is deferred at startup has finished.
    private static final int LATER_SECONDS = 10;

    /// Measured values by set of options and name.
    private final Map<String, Map<String, List<Double>>> figures = new LinkedHashMap<>();

    private void note(String options, String figure, double value) {
        figures.computeIfAbsent(options, _ -> new LinkedHashMap<>())
                .computeIfAbsent(figure, _ -> new ArrayList<>())
                .add(value);
    }

    private void restart(EnsembleCluster members, String options) throws Exception {
        int follower = members.awaitLeader() == 1 ? 2 : 1;
        var _ = members.terminate(follower);
        members.javaOptions(options);
        long begin = System.nanoTime();
        members.start(follower);
        try (var prober =
                new WriteProber(members.clientPort(follower), "/w" + follower, () -> {})) {
            while (prober.seen().acknowledged() == 0) {
                if (!members.process(follower).isAlive()) {
                    throw new IOException("the follower exited; see " + members.logFile(follower));
                }
                LockSupport.parkNanos(1_000_000);
            }
        }
        Process process = members.process(follower);
        note(options, "ms until a write", (System.nanoTime() - begin) / 1e6);
        note(options, "ms of CPU time until then", ProcessUsage.cpuMillis(process));
        String threads = threads(process.pid());
        Thread.sleep(Duration.ofSeconds(LATER_SECONDS));
        note(
                options,
                "ms of CPU time " + LATER_SECONDS + " s later",
                ProcessUsage.cpuMillis(process));
        note(options, "MB resident then", ProcessUsage.residentBytes(process.pid()) / 1e6);
        var _ = members.awaitLeader();
        System.out.printf("%s%n    %s%n", options, threads);
        figures.getOrDefault(options, Map.of())
                .forEach((figure, values) ->
                        System.out.printf("    %s: %.0f%n", figure, values.getLast()));
    }

    /// Returns the threads with the most CPU time, in ms.
    private static String threads(long pid) throws IOException {
        return ProcessUsage.busiest(ProcessUsage.byThread(pid)).stream()
                .map(each -> each.getKey() + " " + each.getValue().nanos() / 1_000_000)
                .collect(Collectors.joining(", "));
    }

    private void print() {
        figures.forEach((options, all) -> {
            System.out.printf("%nmedians with '%s'%n", options);
            all.forEach((figure, values) ->
                    System.out.printf("    %-40s %8.0f%n", figure, Median.of(values)));
        });
    }

    @Override
    void validate() {
        check("--rounds", rounds, 1, 1000);
        check("--znodes", znodes, 0, 10_000_000);
    }

    @Override
    void measure(Testbed testbed) throws Exception {
        EnsembleCluster members = testbed.ensemble();
        members.startAll();
        try (Client client = Requests.connect(members.connectString())) {
            Requests.fill(client, znodes);
        }
        for (int round = 0; round < rounds; round++) {
            for (String options : optionSets.isEmpty() ? List.of("") : optionSets) {
                restart(members, options);
            }
        }
        print();
    }
}
