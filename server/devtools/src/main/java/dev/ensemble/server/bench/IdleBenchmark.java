package dev.ensemble.server.bench;

import dev.ensemble.server.bench.cluster.EnsembleCluster;
import dev.ensemble.server.bench.cluster.ProcessUsage;
import dev.ensemble.server.bench.cluster.ProcessUsage.Usage;
import dev.ensemble.server.bench.cluster.Testbed;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

@Command(
        name = "idle",
        description =
                "Measures the CPU time and the wake-ups of three members without clients, by"
                        + " thread.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class IdleBenchmark extends ClusterBenchmark {
    @Option(
            names = "--seconds",
            paramLabel = "N",
            defaultValue = "60",
            description = "Duration of the measurement (${DEFAULT-VALUE}).")
    private int seconds;

    @Option(
            names = "--warm-up",
            paramLabel = "SECONDS",
            defaultValue = "120",
            description = "Time in sync before the measurement (${DEFAULT-VALUE}).")
    private int warmUp;

    @Option(
            names = "--java-options",
            paramLabel = "OPTIONS",
            description = "More JVM options for the members, separated by blanks.")
    private String javaOptions = "";

    @Override
    void validate() {
        check("--seconds", seconds, 1, 86_400);
        check("--warm-up", warmUp, 0, 86_400);
    }

    @Override
    void measure(Testbed testbed) throws IOException, InterruptedException {
        EnsembleCluster members = testbed.ensemble();
        members.javaOptions(javaOptions);
        members.startAll();
        int leader = members.awaitLeader();
        Thread.sleep(Duration.ofSeconds(warmUp));
        List<Map<String, Usage>> before = usage(members);
        Thread.sleep(Duration.ofSeconds(seconds));
        List<Map<String, Usage>> after = usage(members);
        for (int id : members.ids()) {
            Map<String, Usage> earlier = before.get(id - 1);
            Map<String, Usage> used = after.get(id - 1);
            used.replaceAll((name, now) -> now.minus(earlier.getOrDefault(name, Usage.NONE)));
            print("member " + id + (id == leader ? " (leader)" : ""), ProcessUsage.total(used));
            ProcessUsage.busiest(used)
                    .forEach(thread -> print("    " + thread.getKey(), thread.getValue()));
        }
    }

    private static List<Map<String, Usage>> usage(EnsembleCluster members) throws IOException {
        List<Map<String, Usage>> all = new ArrayList<>();
        for (long pid : members.pids()) {
            all.add(ProcessUsage.byThread(pid));
        }
        return all;
    }

    private void print(String name, Usage used) {
        System.out.printf(
                "%-20s %7.3f %% of a core %7.1f wake-ups a second%n",
                name, used.nanos() / 1e7 / seconds, (double) used.wakeUps() / seconds);
    }
}
