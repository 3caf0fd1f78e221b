package dev.ensemble.server.bench.compare;

import dev.ensemble.server.bench.cluster.EnsembleCluster;
import dev.ensemble.server.bench.cluster.EtcdCluster;
import dev.ensemble.server.bench.cluster.LocalCluster;
import dev.ensemble.server.bench.cluster.ProcessUsage;
import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.bench.load.ClusterProbes;
import dev.ensemble.server.bench.load.LoadMix;
import dev.ensemble.server.bench.load.LoadResult;
import dev.ensemble.server.bench.load.Median;
import dev.ensemble.server.bench.load.WatchFanOut;
import dev.ensemble.server.shell.client.ConnectString;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Compares this server with ZooKeeper: the same loads from the same program, alternately, with
/// three servers of each on this machine. Start with [#measure]. Lists of servers have Ensemble
/// first, ZooKeeper second, and optionally etcd third.
///
/// The speed of a machine varies from minute to minute. So each round yields the ratio of two
/// consecutive measurements, and the result is the median of these ratios, with their minimum and
/// maximum.
public final class Comparison {
    /// @param rounds measurements of each load for each product, alternately
    /// @param warmUp duration of full load on each product after its start, while the JVMs compile.
    ///   Each load also has its own warm-up of a quarter of that
    /// @param time duration of each measurement
    /// @param znodes number of znodes with which the servers are started; 0: not measured
    /// @param heapMegabytes the heap whose capacity is measured
    /// @param roundTrip between the servers, in the rows that add latency
    /// @param etcd a third product for the rows that apply to it
    public record Plan(
            int rounds,
            Duration warmUp,
            Duration time,
            int znodes,
            int heapMegabytes,
            Set<CompareRows> rows,
            @Nullable Duration roundTrip,
            EtcdCluster.@Nullable Binary etcd) {}

    static final LoadMix FULL = LoadMix.of("writes, 16 clients, 64 in flight", 16, 64, 0);

    private static final List<LoadMix> WRITES =
            List.of(
                    LoadMix.of("writes, 1 client, 1 in flight", 1, 1, 0),
                    LoadMix.of("writes, 16 clients, 1 in flight", 16, 1, 0),
                    FULL);

    private static final List<LoadMix> READS =
            List.of(
                    LoadMix.of("90 % reads, 16 clients, 64 in flight", 16, 64, 90),
                    LoadMix.of("reads, 1 client, 1 in flight", 1, 1, 100));

    private static final List<LoadMix> IN_MEMORY =
            List.of(LoadMix.of("writes in memory, 1 client, 1 in flight", 1, 1, 0));

    /// Far below the capacity of any product, and with enough room for pending requests that a
    /// stall does not delay sending.
    private static final LoadMix FIXED_RATE =
            new LoadMix("2,000 requests a second, half of them writes", 16, 2000, 2000, 50, 100);

    private static final Path MEMORY = Path.of("/dev/shm");
    private static final Duration SETTLE = Duration.ofMillis(500);

    /// Time by which a new server has finished its deferred startup work and has released memory.
    private static final Duration START_UP_WORK = Duration.ofSeconds(45);

    private static final int WATCHERS = 1000;

    /// Changes of the watched znode in each round. The first ones warm up the servers.
    private static final int CHANGES = 10;

    /// How often a leader is killed or stopped for each measurement of a load.
    private static final int ENDS_FOR_EACH_ROUND = 2;

    private final Plan plan;
    private final Consumer<String> progress;
    private final Consumer<Result> results;

    /// @param progress receives a line for each step
    /// @param results receives each result as soon as it is complete
    public Comparison(Plan plan, Consumer<String> progress, Consumer<Result> results) {
        this.plan = plan;
        this.progress = progress;
        this.results = results;
    }

    /// Measures all rows of the plan.
    public void measure(Testbed testbed) throws IOException, InterruptedException {
        if (plan.roundTrip() != null) {
            new DistanceComparison(this, testbed, plan.roundTrip()).measure();
        }
        if (wants(CompareRows.MEMORY) && Files.isWritable(MEMORY)) {
            try (Testbed inMemory = testbed.in(MEMORY)) {
                List<LocalCluster> both = List.of(inMemory.ensemble(), inMemory.zooKeeper());
                start(both);
                compare(IN_MEMORY, both);
            }
        }
        measureOnDisk(testbed);
        if (wants(CompareRows.START) && plan.znodes() > 0) {
            StartComparison.measure(this, testbed);
        }
        new CapacityComparison(this, testbed).measure();
    }

    Plan plan() {
        return plan;
    }

    /// Returns whether any of these rows are to be measured.
    boolean wants(CompareRows... rows) {
        return Stream.of(rows).anyMatch(plan.rows()::contains);
    }

    /// Announces a measurement, and returns the collector for its values.
    Values begin(String name, boolean isMoreBetter) {
        announce(name);
        return new Values(name, isMoreBetter);
    }

    void announce(String name) {
        progress.accept("measuring " + name);
    }

    void report(Result result) {
        results.accept(result);
    }

    /// Starts the servers of all products, and warms them up.
    void start(List<LocalCluster> all) throws IOException, InterruptedException {
        startCold(all);
        warmUp(all);
    }

    private void startCold(List<LocalCluster> all) throws IOException {
        for (LocalCluster each : all) {
            progress.accept("starting " + each.product());
            each.startAll();
        }
    }

    private void warmUp(List<LocalCluster> all) throws IOException, InterruptedException {
        for (LocalCluster each : all) {
            progress.accept("warming up " + each.product());
            // etcd has no JIT compiler to warm up.
            Duration time = plan.warmUp().dividedBy(each instanceof EtcdCluster ? 4 : 1);
            var _ = FULL.runCleanly(each, Duration.ZERO, time);
        }
    }

    private void measureOnDisk(Testbed testbed) throws IOException, InterruptedException {
        boolean suitsEtcd =
                wants(
                        CompareRows.WRITES,
                        CompareRows.READS,
                        CompareRows.FIXED_RATE,
                        CompareRows.IDLE);
        if (suitsEtcd || wants(CompareRows.WATCHES, CompareRows.STOPS)) {
            List<LocalCluster> both = List.of(testbed.ensemble(), testbed.zooKeeper());
            List<LocalCluster> all = new ArrayList<>(both);
            if (suitsEtcd && plan.etcd() != null) {
                all.add(testbed.etcd(plan.etcd()));
            }
            measureLoads(all);
            all.subList(both.size(), all.size()).forEach(LocalCluster::close);
            measureEvents(both);
            both.forEach(LocalCluster::close);
        }
        if (wants(CompareRows.LOOPBACK_TLS)) {
            List<LocalCluster> both = List.of(testbed.ensemble(), testbed.zooKeeper());
            for (LocalCluster each : both) {
                each.usePeerTls();
            }
            start(both);
            compare(List.of(FULL.named("peer TLS, " + FULL.name())), both);
            both.forEach(LocalCluster::close);
        }
    }

    private void measureLoads(List<LocalCluster> all) throws IOException, InterruptedException {
        startCold(all);
        if (wants(CompareRows.IDLE)) {
            residentMemory(all);
        }
        warmUp(all);
        if (wants(CompareRows.WRITES)) {
            compare(WRITES, all);
        }
        if (wants(CompareRows.READS)) {
            compare(READS, all);
        }
        if (wants(CompareRows.FIXED_RATE)) {
            tailLatency(all);
        }
        if (wants(CompareRows.IDLE)) {
            idle(all);
        }
    }

    private void measureEvents(List<LocalCluster> both) throws IOException, InterruptedException {
        if (wants(CompareRows.WATCHES)) {
            fanOut(both);
        }
        if (wants(CompareRows.STOPS)) {
            endLeaders("leader killed", LocalCluster::kill, both);
            endLeaders("leader stopped by SIGTERM", LocalCluster::terminate, both);
        }
    }

    private void compare(List<LoadMix> loads, List<LocalCluster> all)
            throws IOException, InterruptedException {
        for (LoadMix load : loads) {
            rateAndCost(load, all).forEach(results);
        }
    }

    /// Returns the requests per second, and then the CPU time of each request.
    List<Result> rateAndCost(LoadMix load, List<LocalCluster> all)
            throws IOException, InterruptedException {
        progress.accept("measuring " + load.name());
        for (LocalCluster each : all) {
            var _ = load.runCleanly(each, Duration.ZERO, plan.warmUp().dividedBy(4));
        }
        var rates = new Values(load.name() + ": per second", true);
        var costs = new Values(load.name() + ": CPU us for each", false);
        for (int round = 1; round <= plan.rounds(); round++) {
            // The order alternates, since the first run changes the conditions for the second.
            for (LocalCluster each : round % 2 == 1 ? all : all.reversed()) {
                LoadResult result = load.runCleanly(each, SETTLE, plan.time());
                rates.add(each, result.operations() / result.seconds());
                costs.add(each, result.cpuMicrosPerOperation());
            }
        }
        return List.of(rates.result(all), costs.result(all));
    }

    /// Each measurement takes twice the usual time, since p99.9 is one request in a thousand.
    private void tailLatency(List<LocalCluster> all) throws IOException, InterruptedException {
        announce(FIXED_RATE.name());
        for (LocalCluster each : all) {
            var _ = FIXED_RATE.runCleanly(each, Duration.ZERO, plan.warmUp().dividedBy(4));
        }
        var writes = new Values(FIXED_RATE.name() + ": p99.9 of writes, ms", false);
        var reads = new Values(FIXED_RATE.name() + ": p99.9 of reads, ms", false);
        for (int round = 1; round <= plan.rounds(); round++) {
            for (LocalCluster each : round % 2 == 1 ? all : all.reversed()) {
                LoadResult result =
                        FIXED_RATE.runCleanly(each, SETTLE, plan.time().multipliedBy(2));
                writes.add(each, result.writes().getValueAtPercentile(99.9) / 1e6);
                reads.add(each, result.reads().getValueAtPercentile(99.9) / 1e6);
            }
        }
        report(writes.result(all));
        report(reads.result(all));
    }

    /// Measures servers that have had no client yet, once their startup work is done.
    private void residentMemory(List<LocalCluster> all) throws IOException, InterruptedException {
        Values mebibytes = begin("idle: resident MiB of a new server", false);
        Thread.sleep(START_UP_WORK);
        for (LocalCluster each : all) {
            long bytes = 0;
            for (long pid : each.pids()) {
                bytes += ProcessUsage.residentBytes(pid);
            }
            mebibytes.add(each, (double) bytes / each.pids().size() / (1 << 20));
        }
        report(mebibytes.result(all));
    }

    /// Measures all products at the same time, since idle servers do not disturb each other.
    private void idle(List<LocalCluster> all) throws IOException, InterruptedException {
        progress.accept("measuring idle servers");
        // The first scrubbing pass is due about now, and the next one only hours later.
        for (LocalCluster each : all) {
            if (each instanceof EnsembleCluster members) {
                for (int id : members.ids()) {
                    members.order(id, "/v1/scrub", "");
                }
            }
        }
        Thread.sleep(plan.time()); // The JIT compilers finish what the pass has queued.
        // Longer than the other rows, so that a single garbage collection does not dominate.
        Duration time = plan.time().multipliedBy(4);
        var costs = new Values("idle: CPU ms a second", false);
        for (int round = 1; round <= plan.rounds(); round++) {
            Map<LocalCluster, Long> before = new HashMap<>();
            for (LocalCluster each : all) {
                before.put(each, cpuNanos(each));
            }
            Thread.sleep(time);
            for (LocalCluster each : all) {
                double used = cpuNanos(each) - before.getOrDefault(each, 0L);
                costs.add(each, used / 1e6 / time.toMillis() * 1e3);
            }
        }
        results.accept(costs.result(all));
    }

    private void fanOut(List<LocalCluster> both) throws IOException, InterruptedException {
        String name = "a change, until " + WATCHERS + " clients know of it: ms";
        progress.accept("measuring " + name);
        var times = new Values(name, false);
        for (LocalCluster each : both) {
            try (var clients =
                    new WatchFanOut(ConnectString.parse(each.connectString()), WATCHERS)) {
                for (int i = 0; i < CHANGES; i++) {
                    var _ = clients.changeMillis();
                }
                for (int round = 1; round <= plan.rounds(); round++) {
                    List<Double> millis = new ArrayList<>();
                    for (int i = 0; i < CHANGES; i++) {
                        millis.add(clients.changeMillis());
                    }
                    times.add(each, Median.of(millis));
                }
            }
        }
        results.accept(times.result(both));
    }

    private static long cpuNanos(LocalCluster servers) throws IOException {
        long nanos = 0;
        for (long pid : servers.pids()) {
            nanos += ProcessUsage.total(ProcessUsage.byThread(pid)).nanos();
        }
        return nanos;
    }

    /// Kills or stops a server.
    interface Fault {
        void inject(LocalCluster servers, int leader);
    }

    private void endLeaders(String what, Fault fault, List<LocalCluster> both) throws IOException {
        progress.accept("measuring " + what);
        var gaps = new Values(what + ": ms without a write, median", false);
        for (int i = 0; i < plan.rounds() * ENDS_FOR_EACH_ROUND; i++) {
            for (LocalCluster each : both) {
                gaps.add(each, endLeader(each, fault));
            }
        }
        results.accept(gaps.result(both));
        results.accept(gaps.highest(what + ": ms without a write, worst", both));
    }

    /// Kills or stops the leader while a client of each server writes continuously.
    ///
    /// @return the longest time in ms in which no surviving server acknowledged a write
    static double endLeader(LocalCluster servers, Fault fault) throws IOException {
        int leader = servers.awaitLeader();
        double gapMillis;
        try (var probes = new ClusterProbes(servers)) {
            probes.begin();
            fault.inject(servers, leader);
            gapMillis = probes.gapMillisWithout(leader);
            servers.start(leader);
        }
        var _ = servers.awaitLeader();
        return gapMillis;
    }

    /// Measurements of one kind, in the order of the rounds.
    record Values(String name, boolean isMoreBetter, Map<LocalCluster, List<Double>> measured) {
        Values(String name, boolean isMoreBetter) {
            this(name, isMoreBetter, new HashMap<>());
        }

        void add(LocalCluster servers, double value) {
            measured.computeIfAbsent(servers, _ -> new ArrayList<>()).add(value);
        }

        private List<Double> of(LocalCluster servers) {
            return measured.getOrDefault(servers, List.of());
        }

        Result result(List<LocalCluster> all) {
            Result result = Result.of(name, isMoreBetter, of(all.get(0)), of(all.get(1)));
            return all.size() > 2 ? result.withEtcd(Median.of(of(all.get(2)))) : result;
        }

        Result highest(String title, List<LocalCluster> both) {
            return Result.of(
                    title,
                    isMoreBetter,
                    List.of(Collections.max(of(both.getFirst()))),
                    List.of(Collections.max(of(both.getLast()))));
        }
    }
}
