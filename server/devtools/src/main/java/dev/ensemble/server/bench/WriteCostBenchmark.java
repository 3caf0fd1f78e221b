package dev.ensemble.server.bench;

import dev.ensemble.server.bench.cluster.EnsembleCluster;
import dev.ensemble.server.bench.cluster.ProcessUsage;
import dev.ensemble.server.bench.cluster.ProcessUsage.Usage;
import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.bench.load.LoadMix;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;

/// `ensemble bench write-cost`. It reports counts, which unlike times are stable on a busy machine.
@Command(
        name = "write-cost",
        description =
                "Measures the CPU time and the wake-ups that one write costs, by role and thread."
                        + " Each client has one write in flight.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class WriteCostBenchmark extends ClusterBenchmark {
    @Option(
            names = "--seconds",
            paramLabel = "N",
            defaultValue = "20",
            description = "Duration of the measurement (${DEFAULT-VALUE}).")
    private int seconds;

    @Option(
            names = "--warm-up",
            paramLabel = "SECONDS",
            defaultValue = "20",
            description = "Load before the measurement (${DEFAULT-VALUE}).")
    private int warmUp;

    @Option(
            names = "--clients",
            paramLabel = "N",
            defaultValue = "1",
            description = "Number of clients (${DEFAULT-VALUE}).")
    private int clients;

    @Option(
            names = "--java-options",
            paramLabel = "OPTIONS",
            description = "More JVM options for the members, separated by blanks.")
    private String javaOptions = "";

    private record Cost(String role, String thread) {}

    /// Returns the members' usage since startup, by role and thread. Threads of one kind are
    /// summed.
    private static Map<Cost, Usage> usage(EnsembleCluster members, int leader) throws IOException {
        var all =
                new TreeMap<Cost, Usage>(
                        Comparator.comparing(Cost::role).thenComparing(Cost::thread));
        for (int id : members.ids()) {
            String role = id == leader ? "leader" : "followers";
            ProcessUsage.byThread(members.process(id).pid())
                    .forEach((name, used) ->
                            all.merge(
                                    new Cost(role, name.replaceAll("[-#0-9 ]+$", "")),
                                    used,
                                    Usage::plus));
        }
        return all;
    }

    @Override
    void validate() {
        check("--seconds", seconds, 1, 86_400);
        check("--warm-up", warmUp, 1, 86_400);
        check("--clients", clients, 1, 10_000);
    }

    @Override
    void measure(Testbed testbed) throws IOException, InterruptedException {
        EnsembleCluster members = testbed.ensemble();
        members.javaOptions(javaOptions);
        members.startAll();
        int leader = members.awaitLeader();
        var load = LoadMix.of("writes", clients, 1, 0);
        var _ = load.runCleanly(members, Duration.ZERO, Duration.ofSeconds(warmUp));
        Map<Cost, Usage> before = usage(members, leader);
        long writes =
                load.runCleanly(members, Duration.ZERO, Duration.ofSeconds(seconds)).operations();
        Map<Cost, Usage> used = usage(members, leader);
        used.replaceAll((cost, now) -> now.minus(before.getOrDefault(cost, Usage.NONE)));
        System.out.printf("%d writes%n%-10s %-16s %8s %8s%n", writes, "", "", "CPU us", "wakes");
        used.forEach((cost, usage) -> print(cost.role(), cost.thread(), usage, writes));
        print("all", "", ProcessUsage.total(used), writes);
    }

    private static void print(String role, String thread, Usage used, long writes) {
        double micros = used.nanos() / 1e3 / writes;
        double wakeUps = (double) used.wakeUps() / writes;
        if (role.equals("all") || micros >= 1 || wakeUps >= 0.05) {
            System.out.printf("%-10s %-16s %8.0f %8.2f%n", role, thread, micros, wakeUps);
        }
    }
}
