package dev.ensemble.server.bench;

import dev.ensemble.server.bench.cluster.EnsembleCluster;
import dev.ensemble.server.bench.cluster.LocalCluster;
import dev.ensemble.server.bench.cluster.ProcessUsage;
import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.bench.load.LoadMix;
import dev.ensemble.server.bench.load.RawSessions;
import dev.ensemble.server.bench.load.Requests;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.shell.client.Client;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// `ensemble bench sizing`: the same load from the same program on both products, with the same
/// heap. The cost of znodes, sessions and watches is the difference between the servers' heaps
/// after full collections.
@Command(
        name = "sizing",
        description =
                "Measures latency under load, the heap for a znode, a watch and a session, and the"
                    + " time of restarts, alternately for Ensemble and ZooKeeper. Needs a JDK with"
                    + " jcmd.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class SizingBenchmark extends ClusterBenchmark {
    private static final int SESSION_MILLIS = 60_000;
    private static final int SESSIONS = 1000;
    private static final int IN_FLIGHT = 1000;

    private static final List<LoadMix> LOADS =
            List.of(
                    LoadMix.of("writes, 48 x 16 in flight", 48, 16, 0),
                    LoadMix.of("reads, 48 x 16 in flight", 48, 16, 100),
                    LoadMix.of("nine reads to a write, 48 x 16 in flight", 48, 16, 90),
                    LoadMix.of("writes, 16 x 1 in flight", 16, 1, 0),
                    new LoadMix("writes of 1 kB, 48 x 16 in flight", 48, 16, 0, 0, 1024),
                    new LoadMix("2000/s, half of them reads", 48, 64, 2000, 50, 100));

    @Option(
            names = "--rounds",
            paramLabel = "N",
            defaultValue = "3",
            description = "Measurements of each product, each with new servers (${DEFAULT-VALUE}).")
    private int rounds;

    @Option(
            names = "--seconds",
            paramLabel = "N",
            defaultValue = "10",
            description = "Duration of each load (${DEFAULT-VALUE}).")
    private int seconds;

    @Option(
            names = "--warm-up",
            paramLabel = "SECONDS",
            defaultValue = "5",
            description = "Load before each measurement (${DEFAULT-VALUE}).")
    private int warmUp;

    @Option(
            names = "--znodes",
            paramLabel = "N",
            defaultValue = "100000",
            description = "Znodes and watches whose heap is measured (${DEFAULT-VALUE}).")
    private int znodes;

    /// The values of one figure, one for each round.
    private record Values(List<Double> ensemble, List<Double> zooKeeper) {}

    private final Map<String, Values> figures = new LinkedHashMap<>();

    @Override
    void validate() {
        check("--rounds", rounds, 1, 1000);
        check("--seconds", seconds, 1, 3600);
        check("--warm-up", warmUp, 0, 3600);
        check("--znodes", znodes, 1000, 1_000_000);
    }

    @Override
    void measure(Testbed testbed) throws IOException, InterruptedException {
        for (int round = 0; round < rounds; round++) {
            List<LocalCluster> both = List.of(testbed.ensemble(), testbed.zooKeeper());
            // The order alternates, since the second run finds a warmer machine.
            for (LocalCluster servers : round % 2 == 0 ? both : both.reversed()) {
                try (servers) {
                    servers.startAll();
                    for (LoadMix load : LOADS) {
                        load.measure(
                                        servers,
                                        Duration.ofSeconds(warmUp),
                                        Duration.ofSeconds(seconds))
                                .forEach((figure, value) -> note(servers, figure, value));
                    }
                    measureZnodes(servers);
                    measureSessions(servers);
                    measureRestarts(servers);
                }
            }
        }
        print();
    }

    private void measureZnodes(LocalCluster servers) throws IOException {
        double before = heapBytes(servers);
        try (Client client = Requests.connect(servers.address(1))) {
            Requests.fill(client, znodes);
            double filled = heapBytes(servers);
            note(
                    servers,
                    "heap bytes for a znode of 100 bytes",
                    (filled - before) / Testbed.SERVERS / znodes);
            Requests.pipeline(
                    client,
                    znodes,
                    IN_FLIGHT,
                    n -> new Request.Exists("/absent-" + n, true),
                    false);
            note(servers, "heap bytes for a watch", (heapBytes(servers) - filled) / znodes);
        }
    }

    private void measureSessions(LocalCluster servers) throws IOException {
        double before = heapBytes(servers);
        List<Socket> sockets = new ArrayList<>();
        try {
            for (int i = 0; i < SESSIONS; i++) {
                sockets.add(
                        new Socket(
                                InetAddress.getLoopbackAddress(),
                                servers.clientPort(i % Testbed.SERVERS + 1)));
                var _ = RawSessions.connect(sockets.getLast(), 0, new byte[16], SESSION_MILLIS);
            }
            note(
                    servers,
                    "heap bytes for a session and its connection, all members together",
                    (heapBytes(servers) - before) / SESSIONS);
        } finally {
            for (Socket socket : sockets) {
                socket.close();
            }
        }
        long resident = 0;
        for (long pid : servers.pids()) {
            resident += ProcessUsage.residentBytes(pid);
        }
        note(
                servers,
                "resident MB of a member after all of this",
                resident / 1e6 / Testbed.SERVERS);
    }

    /// Returns the heap in use on all servers after a full collection.
    private static double heapBytes(LocalCluster servers) throws IOException {
        long bytes = 0;
        for (long pid : servers.pids()) {
            bytes += ProcessUsage.liveHeapBytes(pid);
        }
        return (double) bytes;
    }

    private void measureRestarts(LocalCluster servers) throws IOException {
        servers.ids().forEach(servers::stop);
        long start = System.nanoTime();
        for (int id : servers.ids()) {
            servers.start(id);
        }
        var _ = servers.awaitAnyLeader();
        note(servers, "seconds until a leader serves after a restart of all", since(start));
        int follower = servers.awaitLeader() == 1 ? 2 : 1;
        servers.stop(follower);
        start = System.nanoTime();
        servers.start(follower);
        var _ = servers.awaitLeader();
        note(servers, "seconds until a restarted follower serves", since(start));
    }

    private static double since(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }

    private void note(LocalCluster servers, String figure, double value) {
        System.out.printf("%s: %s %.2f%n", servers.product(), figure, value);
        Values values =
                figures.computeIfAbsent(
                        figure, _ -> new Values(new ArrayList<>(), new ArrayList<>()));
        (servers instanceof EnsembleCluster ? values.ensemble() : values.zooKeeper()).add(value);
    }

    private void print() {
        System.out.printf("%n%-75s %12s %12s %8s%n", "medians", "Ensemble", "ZooKeeper", "ratio");
        figures.forEach((figure, values) -> {
            double ensemble = Median.of(values.ensemble());
            double zooKeeper = Median.of(values.zooKeeper());
            System.out.printf(
                    "%-75s %12.2f %12.2f %8.2f%n",
                    figure, ensemble, zooKeeper, ensemble / zooKeeper);
        });
    }
}
