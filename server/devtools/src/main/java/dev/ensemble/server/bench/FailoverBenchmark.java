package dev.ensemble.server.bench;

import dev.ensemble.server.bench.cluster.EnsembleCluster;
import dev.ensemble.server.bench.cluster.LocalCluster;
import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.bench.load.ClusterProbes;
import dev.ensemble.server.bench.load.Median;
import dev.ensemble.server.bench.load.WriteProber;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// `ensemble bench failover`: measures what clients see when the leader of three servers fails or
/// transfers leadership. Each server has a client that writes continuously.
@Command(
        name = "failover",
        description =
                "Measures the longest time without an acknowledged write when"
                        + " the leader is killed or frozen, and the longest wait of a"
                        + " write during a leadership transfer. Alternates between"
                        + " Ensemble and ZooKeeper.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class FailoverBenchmark extends ClusterBenchmark {
    /// A server that has just started compiles its code, and takes the CPU from the others.
    private static final Duration AFTER_START = Duration.ofSeconds(6);

    @Option(
            names = "--kills",
            paramLabel = "N",
            defaultValue = "20",
            description = "Leaders to kill (${DEFAULT-VALUE}).")
    private int kills;

    @Option(
            names = "--freezes",
            paramLabel = "N",
            defaultValue = "5",
            description = "Leaders to freeze with SIGSTOP (${DEFAULT-VALUE}).")
    private int freezes;

    @Option(
            names = "--hand-overs",
            paramLabel = "N",
            defaultValue = "20",
            description = "Hand-overs, which ZooKeeper does not have (${DEFAULT-VALUE}).")
    private int transfers;

    @Option(
            names = "--settle",
            paramLabel = "SECONDS",
            defaultValue = "60",
            description =
                    "Time between the start and the first fault. Members extend their timeouts for"
                            + " a minute after the late heartbeats of a start (${DEFAULT-VALUE}).")
    private int settleSeconds;

    @Option(
            names = "--other",
            paramLabel = "BUILD",
            description =
                    "Compare with another build instead of ZooKeeper: a checkout, an unpacked"
                            + " release, or its script `ensemble`.")
    private @Nullable Path otherBuild;

    @Option(names = "--alone", description = "Measure only this build.")
    private boolean alone;

    @Option(
            names = "--java-options",
            paramLabel = "OPTIONS",
            description = "More JVM options for the members, separated by blanks.")
    private String javaOptions = "";

    /// Measured values by product and event, such as `Ensemble kill`.
    private final Map<String, List<Double>> figures = new TreeMap<>();

    @Override
    void validate() {
        check("--kills", kills, 0, 10_000);
        check("--freezes", freezes, 0, 10_000);
        check("--hand-overs", transfers, 0, 10_000);
        check("--settle", settleSeconds, 0, 3600);
        if (alone && otherBuild != null) {
            throw invalid("--alone and --other exclude each other");
        }
    }

    @Override
    void measure(Testbed testbed) throws IOException, InterruptedException {
        List<LocalCluster> products = start(testbed);
        Thread.sleep(Duration.ofSeconds(settleSeconds));
        for (int i = 0; i < transfers; i++) {
            for (LocalCluster each : products) {
                if (each instanceof EnsembleCluster members) {
                    transferLeadership(members);
                }
            }
        }
        for (int i = 0; i < freezes; i++) {
            for (LocalCluster each : products) {
                freeze(each);
            }
        }
        // Kills come last: a member that has just started may be silent for longer.
        for (int i = 0; i < kills; i++) {
            for (LocalCluster each : products) {
                Thread.sleep(AFTER_START);
                kill(each);
            }
        }
        report(products.getFirst().product(), products.getLast().product());
    }

    private List<LocalCluster> start(Testbed testbed) throws IOException {
        EnsembleCluster own = testbed.ensemble();
        own.javaOptions(javaOptions);
        List<LocalCluster> products = new ArrayList<>(List.of(own));
        if (otherBuild != null) {
            products.add(testbed.otherBuild(launcher("--other", otherBuild)));
        } else if (!alone) {
            products.add(testbed.zooKeeper());
        }
        for (LocalCluster each : products) {
            each.startAll();
        }
        return products;
    }

    private void transferLeadership(EnsembleCluster members) throws IOException {
        members.awaitReady();
        int leader = members.awaitLeader();
        try (var probes = new ClusterProbes(members)) {
            probes.begin();
            members.transferLeadership(leader);
            List<WriteProber.Seen> seen = probes.awaitAll();
            note(
                    members,
                    "hand-over, ms",
                    seen.stream().mapToLong(WriteProber.Seen::longest).max().orElseThrow() / 1e6);
            note(
                    members,
                    "hand-over, failed requests",
                    seen.stream().mapToDouble(each -> (double) each.failed()).sum());
        }
    }

    private void freeze(LocalCluster servers) throws IOException {
        int leader = servers.awaitLeader();
        try (var probes = new ClusterProbes(servers)) {
            probes.begin();
            servers.signal(leader, "STOP");
            try {
                note(servers, "freeze, ms", probes.gapMillisWithout(leader));
            } finally {
                servers.signal(leader, "CONT");
            }
        }
    }

    private void kill(LocalCluster servers) throws IOException {
        int leader = servers.awaitLeader();
        try (var probes = new ClusterProbes(servers)) {
            probes.begin();
            servers.kill(leader);
            note(servers, "kill, ms", probes.gapMillisWithout(leader));
            probes.disconnectedMillis(leader)
                    .ifPresent(millis ->
                            note(servers, "kill, ms until its sockets were closed", millis));
            servers.start(leader);
        }
    }

    private void note(LocalCluster servers, String event, double value) {
        String name = servers.product() + " " + event;
        System.out.printf("%s: %.1f%n", name, value);
        figures.computeIfAbsent(name, _ -> new ArrayList<>()).add(value);
    }

    private void report(String own, String other) {
        System.out.println();
        figures.forEach((name, all) ->
                System.out.printf(
                        "%s: %d times, median %.1f, worst %.1f%n",
                        name, all.size(), Median.of(all), Collections.max(all)));
        for (String event : List.of("kill", "freeze", "hand-over")) {
            List<Double> ours = figures.get(own + " " + event + ", ms");
            List<Double> theirs = figures.get(other + " " + event + ", ms");
            if (ours != null && theirs != null && !own.equals(other)) {
                System.out.printf(
                        "%s: the median of %s is %.1f times that of %s, the worst %.1f times%n",
                        event,
                        other,
                        Median.of(theirs) / Median.of(ours),
                        own,
                        Collections.max(theirs) / Collections.max(ours));
            }
        }
    }
}
