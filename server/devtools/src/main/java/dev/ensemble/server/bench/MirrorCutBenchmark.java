package dev.ensemble.server.bench;

import dev.ensemble.server.bench.cluster.EnsembleCluster;
import dev.ensemble.server.bench.cluster.Library;
import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.bench.cluster.ZooKeeperCluster;
import dev.ensemble.server.bench.load.Median;
import dev.ensemble.server.bench.load.StockClient;
import dev.ensemble.server.testkit.SteadyWriter;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

@Command(
        name = "mirror-cut",
        description =
                "Cuts over from three ZooKeeper servers to a mirror again and again under load, and"
                    + " measures the longest time without a write. Exits with status 1 if a session"
                    + " or an acknowledged write is lost.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class MirrorCutBenchmark extends ClusterBenchmark {
    private static final int WRITERS = 4;

    /// Writes that each client must complete before and after the cutover.
    private static final int WRITES = 50;

    /// Roughly the duration of a cutover.
    private static final int LATEST_KILL_MILLIS = 200;

    private static final int MAX_ATTEMPTS = 100;
    private static final int MIRROR = 1;
    private static final int NOT_FOUND = 404;
    private static final String WHEN_STOPPED = "?whenStopped=20";

    @Option(
            names = "--running",
            paramLabel = "N",
            defaultValue = "10",
            description = "Cuts while the ZooKeeper servers run (${DEFAULT-VALUE}).")
    private int running;

    @Option(
            names = "--stopped",
            paramLabel = "N",
            defaultValue = "10",
            description =
                    "Cuts for which the servers, which have clients, are stopped"
                            + " (${DEFAULT-VALUE}).")
    private int stopped;

    @Option(
            names = "--kills",
            paramLabel = "N",
            defaultValue = "10",
            description =
                    "Cuts during which the mirror is killed and started again (${DEFAULT-VALUE}).")
    private int kills;

    private final Random random = new Random(1);
    private final List<Double> pausesMillis = new ArrayList<>();
    private final List<String> losses = new ArrayList<>();
    private int round;
    private int rejectedCuts;
    private int sealedBeforeKill;

    private interface Cut {
        void on(EnsembleCluster mirror) throws Exception;
    }

    @Override
    void validate() {
        check("--running", running, 0, 1000);
        check("--stopped", stopped, 0, 1000);
        check("--kills", kills, 0, 1000);
    }

    @Override
    List<Library> libraries() {
        return List.of(Library.ZOOKEEPER, Library.CURATOR); // StockClient links to both.
    }

    @Override
    void measure(Testbed testbed) throws Exception {
        ZooKeeperCluster servers = testbed.zooKeeper();
        servers.configure("4lw.commands.whitelist=*\n");
        servers.startAll();
        for (int i = 0; i < running; i++) {
            underLoad(testbed, servers, false, this::cutWhileServersRun);
        }
        report("servers run");
        for (int i = 0; i < kills; i++) {
            underLoad(testbed, servers, false, this::killDuringCut);
        }
        report("mirror killed, " + sealedBeforeKill + " times after the seal");
        for (int i = 0; i < stopped; i++) {
            underLoad(testbed, servers, true, mirror -> cutWhenServersStop(mirror, servers));
            servers.killAll();
            servers.startAll();
        }
        report("servers stopped");
        if (!losses.isEmpty()) {
            throw new IOException("sessions or writes were lost: " + losses);
        }
    }

    /// @param servesDirectly whether the clients also know the ZooKeeper servers
    private void underLoad(
            Testbed testbed, ZooKeeperCluster servers, boolean servesDirectly, Cut cut)
            throws Exception {
        round++;
        try (EnsembleCluster mirror = testbed.mirrorOf(servers)) {
            mirror.start(MIRROR);
            mirror.awaitReady();
            List<StockClient> writers = new ArrayList<>();
            for (int i = 0; i < WRITERS; i++) {
                String direct =
                        servesDirectly ? servers.address(1 + i % Testbed.SERVERS) + "," : "";
                writers.add(
                        StockClient.java(
                                direct + mirror.connectString(), "/cut-" + round + "-" + i, 0));
                writers.getLast().writer().start();
            }
            var _ = awaitWrites(mirror, writers);
            cut.on(mirror);
            long pauseMillis = awaitWrites(mirror, writers);
            System.out.printf("round %d: %d ms%n", round, pauseMillis);
            pausesMillis.add((double) pauseMillis);
            for (StockClient writer : writers) {
                var _ = writer.finish(losses::add);
            }
        }
    }

    /// Waits for more writes of every client, and returns the longest pause since the last call.
    private static long awaitWrites(EnsembleCluster mirror, List<StockClient> clients)
            throws IOException {
        List<SteadyWriter> writers = clients.stream().map(StockClient::writer).toList();
        for (SteadyWriter writer : writers) {
            long wanted = writer.acknowledged() + WRITES;
            mirror.await("writes", () -> writer.acknowledged() >= wanted || writer.hasGivenUp());
        }
        return writers.stream().mapToLong(SteadyWriter::takeLongestPauseMillis).max().orElseThrow();
    }

    private static boolean cut(EnsembleCluster mirror, String parameters) throws IOException {
        return mirror.post(MIRROR, "/v1/mirror:cut" + parameters, "") == EnsembleCluster.OK;
    }

    private static Future<Boolean> startCut(EnsembleCluster mirror, String parameters) {
        var cut = new FutureTask<>(() -> cut(mirror, parameters));
        Thread.ofVirtual().start(cut);
        return cut;
    }

    private void noteRejection() throws IOException {
        if (++rejectedCuts > MAX_ATTEMPTS) {
            throw new IOException("the mirror has rejected " + MAX_ATTEMPTS + " cuts");
        }
    }

    private void cutWhileServersRun(EnsembleCluster mirror) throws IOException {
        while (!cut(mirror, "")) {
            noteRejection();
        }
    }

    /// If the leader steps down too early, the servers are restarted, as the manual describes.
    private void cutWhenServersStop(EnsembleCluster mirror, ZooKeeperCluster servers)
            throws Exception {
        while (true) {
            int leader = servers.awaitLeader();
            List<Integer> followers = servers.ids().stream().filter(id -> id != leader).toList();
            servers.kill(followers.getFirst());
            var _ = cut(mirror, WHEN_STOPPED); // Returns when the other follower may stop.
            Future<Boolean> cut = startCut(mirror, WHEN_STOPPED);
            Thread.sleep(500 + random.nextInt(1000));
            servers.kill(followers.getLast());
            if (cut.get()) {
                return;
            }
            noteRejection();
            for (int id : followers) {
                servers.start(id);
            }
            var _ = servers.awaitLeader();
            mirror.awaitReady();
        }
    }

    private void killDuringCut(EnsembleCluster mirror) throws Exception {
        Future<Boolean> cut = startCut(mirror, "");
        Thread.sleep(random.nextInt(LATEST_KILL_MILLIS));
        mirror.kill(MIRROR);
        var _ = cut.get();
        mirror.start(MIRROR);
        mirror.awaitReady();
        if (mirror.statusOfGet(MIRROR, "/v1/mirror") == NOT_FOUND) {
            sealedBeforeKill++;
        }
    }

    private void report(String what) {
        if (!pausesMillis.isEmpty()) {
            System.out.printf(
                    "%s: %d cuts, longest time without a write: median %.0f ms, worst %.0f ms; %d"
                            + " rejected and retried; %d sessions or writes lost%n",
                    what,
                    pausesMillis.size(),
                    Median.of(pausesMillis),
                    Collections.max(pausesMillis),
                    rejectedCuts,
                    losses.size());
        }
        pausesMillis.clear();
        rejectedCuts = 0;
    }
}
