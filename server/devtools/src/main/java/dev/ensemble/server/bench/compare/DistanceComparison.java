package dev.ensemble.server.bench.compare;

import dev.ensemble.server.bench.cluster.EnsembleCluster;
import dev.ensemble.server.bench.cluster.LocalCluster;
import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.bench.compare.Comparison.Values;
import dev.ensemble.server.bench.load.ClusterProbes;
import dev.ensemble.server.bench.load.LatencyProbe;
import dev.ensemble.server.bench.load.LoadGenerator;
import dev.ensemble.server.bench.load.Median;
import dev.ensemble.server.bench.load.Requests;
import dev.ensemble.server.shell.client.Client;
import dev.ensemble.server.zab.EarlyCommit;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/// The part of a [Comparison] in which the servers are a round trip apart and each client is next
/// to its server. Each row also has the limit that the network and one disk sync allow.
final class DistanceComparison {
    /// Number of requests whose median is one latency measurement.
    private static final int REQUESTS = 9;

    /// The fewest round trips until any protocol can commit after a leader has died: half of one
    /// for the others to notice, one for the election, and one for the write.
    private static final double FAILOVER_ROUND_TRIPS = 2.5;

    /// Half a round trip to notify the successor, and one for its first write.
    private static final double TRANSFER_ROUND_TRIPS = 1.5;

    /// Members remember their shortest round trip for a minute or two. After a warm-up without any
    /// delay they could still count as close, and make no early commits.
    private static final Duration WARM_UP_ROUND_TRIP =
            Duration.ofNanos(2 * EarlyCommit.MIN_ROUND_TRIP_NANOS);

    private static final Duration JOIN_ROUND_TRIP = Duration.ofMillis(100);
    private static final int JOIN_MEGABITS = 100;
    private static final int JOIN_ZNODES = 25_000;
    private static final int JOIN_ZNODE_BYTES = 4000;

    private interface Timed {
        double millis(LatencyProbe probe) throws IOException;
    }

    private record Latency(String name, double limitMillis, Timed request) {}

    private final Comparison comparison;
    private final Testbed testbed;
    private final Duration roundTrip;
    private final double tripMillis;
    private final double syncMillis;
    private final String prefix;

    DistanceComparison(Comparison comparison, Testbed testbed, Duration roundTrip)
            throws IOException {
        this.comparison = comparison;
        this.testbed = testbed;
        this.roundTrip = roundTrip;
        this.tripMillis = roundTrip.toNanos() / 1e6;
        this.syncMillis = syncMillis(testbed.directory().resolve("sync"));
        this.prefix = roundTrip.toMillis() + " ms apart, ";
    }

    void measure() throws IOException, InterruptedException {
        if (comparison.wants(
                CompareRows.LATENCY,
                CompareRows.THROUGHPUT,
                CompareRows.FAILOVER,
                CompareRows.JOIN)) {
            threeVoters(start(Testbed.SERVERS, false));
        }
        if (comparison.wants(CompareRows.FIVE_VOTERS)) {
            List<LocalCluster> both = start(5, false);
            latencies(both, writes("five voters, ", 1.5));
            both.forEach(LocalCluster::close);
        }
        if (comparison.wants(CompareRows.TLS)) {
            List<LocalCluster> both = start(Testbed.SERVERS, true);
            latencies(both, writes("peer TLS, ", 1).subList(0, 1));
            throughput(both, "peer TLS, ");
            both.forEach(LocalCluster::close);
        }
    }

    private void threeVoters(List<LocalCluster> both) throws IOException, InterruptedException {
        if (comparison.wants(CompareRows.LATENCY)) {
            double writeMillis = tripMillis + syncMillis;
            var all = new ArrayList<Latency>(writes("", 1));
            all.add(new Latency("write at the leader", writeMillis, LatencyProbe::writeAtLeader));
            all.add(new Latency("sync at a follower", tripMillis, LatencyProbe::syncAtFollower));
            all.add(
                    new Latency(
                            "linearizable read at a follower",
                            tripMillis,
                            LatencyProbe::linearizableReadAtFollower));
            all.add(
                    new Latency(
                            "lock passed between followers",
                            writeMillis,
                            LatencyProbe::lockBetweenFollowers));
            latencies(both, all);
        }
        if (comparison.wants(CompareRows.THROUGHPUT)) {
            throughput(both, "");
        }
        if (comparison.wants(CompareRows.FAILOVER)) {
            gaps(both, "leader moved", TRANSFER_ROUND_TRIPS, DistanceComparison::moveLeader);
            gaps(
                    both,
                    "leader killed",
                    FAILOVER_ROUND_TRIPS,
                    servers -> Comparison.endLeader(servers, LocalCluster::kill));
        }
        if (comparison.wants(CompareRows.JOIN)) {
            join(both);
        }
        both.forEach(LocalCluster::close);
    }

    private List<Latency> writes(String setup, double roundTrips) {
        double limit = roundTrips * tripMillis + syncMillis;
        return List.of(
                new Latency(setup + "write at a follower", limit, LatencyProbe::writeAtFollower),
                new Latency(
                        setup + "new session at a follower",
                        limit,
                        LatencyProbe::newSessionAtFollower));
    }

    /// Starts both products. They warm up with a short delay, since the full one would leave them
    /// mostly idle.
    private List<LocalCluster> start(int size, boolean tls)
            throws IOException, InterruptedException {
        List<LocalCluster> both = List.of(testbed.ensemble(size), testbed.zooKeeper(size));
        for (LocalCluster each : both) {
            each.useDelayedNetwork();
            each.network().shape(WARM_UP_ROUND_TRIP, 0);
            if (tls) {
                each.usePeerTls();
            }
        }
        comparison.start(both);
        both.forEach(each -> each.network().shape(roundTrip, 0));
        return both;
    }

    private void latencies(List<LocalCluster> both, List<Latency> all) throws IOException {
        try (var ours = new LatencyProbe(both.getFirst());
                var theirs = new LatencyProbe(both.getLast())) {
            for (Latency latency : all) {
                Values times = comparison.begin(prefix + latency.name() + ": ms", false);
                for (int round = 0; round < comparison.plan().rounds(); round++) {
                    times.add(both.getFirst(), median(latency, ours));
                    times.add(both.getLast(), median(latency, theirs));
                }
                comparison.report(times.result(both).withLimit(latency.limitMillis()));
            }
        }
    }

    private static double median(Latency latency, LatencyProbe probe) throws IOException {
        List<Double> millis = new ArrayList<>();
        for (int i = 0; i < REQUESTS; i++) {
            millis.add(latency.request().millis(probe));
        }
        return Median.of(millis);
    }

    private void throughput(List<LocalCluster> both, String setup)
            throws IOException, InterruptedException {
        var load = Comparison.FULL.named(prefix + setup + Comparison.FULL.name());
        double limit = load.connections() * load.outstanding() * 1000 / (tripMillis + syncMillis);
        comparison.report(comparison.rateAndCost(load, both).getFirst().withLimit(limit));
    }

    private interface Gap {
        double millis(LocalCluster servers) throws IOException;
    }

    private void gaps(List<LocalCluster> both, String event, double roundTrips, Gap gap)
            throws IOException {
        Values gaps = comparison.begin(prefix + event + ": ms without a write", false);
        for (int round = 0; round < comparison.plan().rounds(); round++) {
            for (LocalCluster each : both) {
                gaps.add(each, gap.millis(each));
            }
        }
        comparison.report(gaps.result(both).withLimit(roundTrips * tripMillis + 2 * syncMillis));
    }

    /// ZooKeeper has no leadership transfer. Its leader is stopped with SIGTERM.
    private static double moveLeader(LocalCluster servers) throws IOException {
        if (!(servers instanceof EnsembleCluster members)) {
            return Comparison.endLeader(servers, LocalCluster::terminate);
        }
        members.awaitReady();
        int leader = members.awaitLeader();
        try (var probes = new ClusterProbes(members)) {
            probes.begin();
            members.transferLeadership(leader);
            return probes.gapMillis();
        }
    }

    /// Replaces a follower by an empty one, and times it from its first connection until it serves.
    private void join(List<LocalCluster> both) throws IOException {
        long bytes = (long) JOIN_ZNODES * JOIN_ZNODE_BYTES;
        String name =
                "%d ms apart, %d Mbit/s, empty server copies %d MB: s"
                        .formatted(JOIN_ROUND_TRIP.toMillis(), JOIN_MEGABITS, bytes / 1_000_000);
        Values times = comparison.begin(name, false);
        for (LocalCluster each : both) {
            each.network().shape(Duration.ZERO, 0);
            int leader = each.awaitLeader();
            fill(each.address(leader));
            int joining = leader % each.ids().size() + 1;
            each.kill(joining);
            each.deleteData(joining);
            each.network().shape(JOIN_ROUND_TRIP, JOIN_MEGABITS);
            each.start(joining);
            each.await("the empty server", () -> each.isServing(joining));
            times.add(each, each.network().nanosSinceFirstConnection(joining) / 1e9);
            each.killAll();
        }
        comparison.report(times.result(both).withLimit(bytes * 8 / (JOIN_MEGABITS * 1e6)));
    }

    private static void fill(String address) throws IOException {
        var random = new SplittableRandom(1);
        try (Client client = Requests.connect(address)) {
            Requests.pipeline(
                    client,
                    JOIN_ZNODES,
                    256,
                    i -> {
                        byte[] data = new byte[JOIN_ZNODE_BYTES];
                        random.nextBytes(data);
                        return LoadGenerator.createRequest("/j" + i, data);
                    },
                    true);
        }
    }

    /// Returns the median time that the disk needs to sync a small write into existing space.
    private static double syncMillis(Path file) throws IOException {
        List<Double> millis = new ArrayList<>();
        try (var channel =
                FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            for (int i = 0; i < 5 * REQUESTS; i++) {
                long began = System.nanoTime();
                channel.write(ByteBuffer.allocate(200), 0);
                channel.force(false);
                millis.add((System.nanoTime() - began) / 1e6);
            }
        }
        return Median.of(millis);
    }
}
