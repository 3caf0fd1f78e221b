package dev.ensemble.server.bench;

import dev.ensemble.server.bench.cluster.Library;
import dev.ensemble.server.bench.cluster.LocalCluster;
import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.bench.load.IdleClients;
import dev.ensemble.server.bench.load.LoadMix;
import dev.ensemble.server.bench.load.LoadResult;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/// `ensemble bench busy-machine`. Before the busy loops start, a load runs until the code of all
/// servers is compiled. Servers with a CPU limit are measured right after their start.
@Command(
        name = "busy-machine",
        description =
                "Measures writes, changes of leader and lost sessions when"
                        + " CPU time is scarce, alternately for Ensemble and ZooKeeper:"
                        + " next to busy loops, and with a CPU limit for each server.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class BusyMachineBenchmark extends ClusterBenchmark {
    /// Most applications have one write pending on a connection; imports have many.
    private static final List<LoadMix> LOADS =
            List.of(LoadMix.of("writes", 6, 1, 0), LoadMix.of("writes", 6, 200, 0));

    @Option(
            names = "--seconds",
            paramLabel = "N",
            defaultValue = "30",
            description = "Duration of each measurement (${DEFAULT-VALUE}).")
    private int seconds;

    @Option(
            names = "--warm-up",
            paramLabel = "SECONDS",
            defaultValue = "30",
            description = "Duration of each load before the busy loops start (${DEFAULT-VALUE}).")
    private int warmUp;

    @Option(
            names = "--loops",
            paramLabel = "N",
            split = ",",
            defaultValue = "0,2,6,12",
            description = "Numbers of busy loops (${DEFAULT-VALUE}).")
    private List<Integer> loops = List.of();

    @Option(
            names = "--cores",
            paramLabel = "CORES",
            split = ",",
            description =
                    "CPU limits of each server to measure too, such as 0.25. Needs root, for"
                            + " control groups.")
    private List<Double> cores = List.of();

    @Override
    void validate() {
        check("--seconds", seconds, 1, 3600);
        check("--warm-up", warmUp, 1, 3600);
        loops.forEach(count -> check("--loops", count, 0, 1000));
        for (double limit : cores) {
            if (Double.isNaN(limit) || limit < 0.01 || limit > 1024) {
                throw invalid("invalid --cores '" + limit + "': expected 0.01 to 1024");
            }
        }
    }

    @Override
    List<Library> libraries() {
        return List.of(Library.ZOOKEEPER);
    }

    @Override
    void measure(Testbed testbed) throws IOException, InterruptedException {
        measureBesideLoops(testbed);
        for (double limit : cores) {
            for (LocalCluster servers : List.of(testbed.ensemble(), testbed.zooKeeper())) {
                try (servers) {
                    servers.limitCpu(limit);
                    servers.startAll();
                    measureLoads(servers, limit + " cores");
                }
            }
        }
    }

    private void measureBesideLoops(Testbed testbed) throws IOException, InterruptedException {
        List<LocalCluster> both = List.of(testbed.ensemble(), testbed.zooKeeper());
        for (LocalCluster servers : both) {
            servers.startAll();
            for (LoadMix load : LOADS) {
                var _ = load.run(servers, Duration.ZERO, Duration.ofSeconds(warmUp));
            }
        }
        List<Process> running = new ArrayList<>();
        for (int count : new TreeSet<>(loops)) {
            while (running.size() < count) {
                running.add(testbed.start(new ProcessBuilder("sh", "-c", "while :; do :; done")));
            }
            for (LocalCluster servers : both) {
                measureLoads(servers, count + " loops");
            }
        }
        running.forEach(Process::destroyForcibly);
        both.forEach(LocalCluster::close);
    }

    private void measureLoads(LocalCluster servers, String condition)
            throws IOException, InterruptedException {
        for (LoadMix load : LOADS) {
            long epoch = servers.epoch();
            try (var idle = new IdleClients(servers.connectString())) {
                LoadResult result = load.run(servers, Duration.ZERO, Duration.ofSeconds(seconds));
                System.out.printf(
                        "%-15s %10s, %3d in flight: %6.0f writes/s, longest %5.1f s, %d changes of"
                                + " leader, %d connections lost, idle clients: %d disconnected, %d"
                                + " expired%n",
                        servers.product(),
                        condition,
                        load.outstanding(),
                        result.operations() / result.seconds(),
                        result.writes().getMaxValue() / 1e9,
                        servers.epoch() - epoch,
                        result.lost(),
                        idle.disconnected(),
                        idle.expired());
            }
        }
    }
}
