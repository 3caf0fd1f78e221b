package dev.ensemble.server.bench;

import dev.ensemble.server.bench.cluster.Library;
import dev.ensemble.server.bench.cluster.LocalCluster;
import dev.ensemble.server.bench.cluster.ProcessUsage;
import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.bench.load.ClusterProbes;
import dev.ensemble.server.bench.load.LoadGenerator;
import dev.ensemble.server.bench.load.LoadMix;
import dev.ensemble.server.bench.load.LoadResult;
import dev.ensemble.server.bench.load.Requests;
import dev.ensemble.server.bench.load.WatchFanOut;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.shell.client.Client;
import dev.ensemble.server.shell.client.ConnectString;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Measures this server beside ZooKeeper: the same loads from the same program, alternately, with
/// three servers of each on this machine. Start with [#measureOnDisk], and with
/// [DistanceComparison] for servers that are far apart.
///
/// A machine changes from minute to minute. So each round gives the ratio of two measurements that
/// followed each other, and the result is the median of these ratios with the lowest and the
/// highest one.
public final class Comparison {
    /// @param rounds measurements of each load for each product, alternately
    /// @param warmUp full load on each product after its start, while the JVMs compile. Before each
    ///   load comes a quarter of that with the load itself
    /// @param time length of each measurement
    /// @param znodes number of znodes with which the servers are started; 0: not measured
    record Plan(int rounds, Duration warmUp, Duration time, int znodes, Set<CompareRows> rows) {}

    /// A measured value of both products.
    ///
    /// @param isMoreBetter whether a higher value is better, as for rates
    /// @param ratio median of Ensemble's value divided by ZooKeeper's
    /// @param limit the best value that network and disk allow; NaN if there is none
    public record Result(
            String name,
            boolean isMoreBetter,
            double ensemble,
            double zooKeeper,
            double ratio,
            double low,
            double high,
            double limit) {
        public Result(
                String name,
                boolean isMoreBetter,
                double ensemble,
                double zooKeeper,
                double ratio,
                double low,
                double high) {
            this(name, isMoreBetter, ensemble, zooKeeper, ratio, low, high, Double.NaN);
        }

        Result withLimit(double best) {
            return new Result(name, isMoreBetter, ensemble, zooKeeper, ratio, low, high, best);
        }

        boolean hasLimit() {
            return !Double.isNaN(limit);
        }
    }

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

    private static final int DATA_BYTES = 100;
    private static final Duration SETTLE = Duration.ofMillis(500);

    private static final int WATCHERS = 1000;

    /// Changes of the watched znode in each round. The first ones warm up the servers.
    private static final int CHANGES = 10;

    /// How often a leader is killed or stopped for each measurement of a load.
    private static final int ENDS_FOR_EACH_ROUND = 2;

    private static final int ZNODES_IN_MULTI = 500;
    private static final int MULTIS_IN_FLIGHT = 16;

    private final Plan plan;
    private final Consumer<String> progress;
    private final Consumer<Result> results;

    /// @param progress takes a line for each step
    /// @param results takes each result as soon as it is complete
    Comparison(Plan plan, Consumer<String> progress, Consumer<Result> results) {
        this.plan = plan;
        this.progress = progress;
        this.results = results;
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
        progress.accept("measuring " + name);
        return new Values(name, isMoreBetter);
    }

    void report(Result result) {
        results.accept(result);
    }

    /// Starts the servers of both products, and warms them up.
    void start(List<LocalCluster> both) throws IOException, InterruptedException {
        for (LocalCluster each : both) {
            progress.accept("starting " + each.product());
            each.startAll();
            progress.accept("warming up " + each.product());
            var _ = FULL.runCleanly(each, Duration.ZERO, plan.warmUp());
        }
    }

    void measureInMemory(Testbed testbed) throws IOException, InterruptedException {
        List<LocalCluster> both = List.of(testbed.ensemble(), testbed.zooKeeper());
        start(both);
        compare(IN_MEMORY, both);
    }

    void measureOnDisk(Testbed testbed) throws IOException, InterruptedException {
        if (wants(
                CompareRows.WRITES,
                CompareRows.READS,
                CompareRows.IDLE,
                CompareRows.WATCHES,
                CompareRows.STOPS,
                CompareRows.START)) {
            List<LocalCluster> both = List.of(testbed.ensemble(), testbed.zooKeeper());
            start(both);
            measureOnDisk(both);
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

    private void measureOnDisk(List<LocalCluster> both) throws IOException, InterruptedException {
        if (wants(CompareRows.WRITES)) {
            compare(WRITES, both);
        }
        if (wants(CompareRows.READS)) {
            compare(READS, both);
        }
        if (wants(CompareRows.IDLE)) {
            idle(both);
        }
        if (wants(CompareRows.WATCHES)) {
            fanOut(both);
        }
        if (wants(CompareRows.STOPS)) {
            endLeaders("leader killed", LocalCluster::kill, both);
            endLeaders("leader stopped by SIGTERM", LocalCluster::stop, both);
        }
        if (wants(CompareRows.START) && plan.znodes() > 0) {
            startWithZnodes(both);
        }
    }

    private void compare(List<LoadMix> loads, List<LocalCluster> both)
            throws IOException, InterruptedException {
        for (LoadMix load : loads) {
            rateAndCost(load, both).forEach(results);
        }
    }

    /// Returns the requests per second, and then the CPU time of each request.
    List<Result> rateAndCost(LoadMix load, List<LocalCluster> both)
            throws IOException, InterruptedException {
        progress.accept("measuring " + load.name());
        for (LocalCluster each : both) {
            var _ = load.runCleanly(each, Duration.ZERO, plan.warmUp().dividedBy(4));
        }
        var rates = new Values(load.name() + ": per second", true);
        var costs = new Values(load.name() + ": CPU us for each", false);
        for (int round = 1; round <= plan.rounds(); round++) {
            // The order alternates, since the second one finds another machine than the first.
            for (LocalCluster each : round % 2 == 1 ? both : both.reversed()) {
                LoadResult result = load.runCleanly(each, SETTLE, plan.time());
                rates.add(each, result.operations() / result.seconds());
                costs.add(each, result.cpuMicrosPerOperation());
            }
        }
        return List.of(rates.result(both), costs.result(both));
    }

    /// Measures both products at the same time, since idle servers do not disturb each other.
    private void idle(List<LocalCluster> both) throws IOException, InterruptedException {
        progress.accept("measuring idle servers");
        var costs = new Values("idle: CPU ms a second", false);
        for (int round = 1; round <= plan.rounds(); round++) {
            Map<LocalCluster, Long> before = new HashMap<>();
            for (LocalCluster each : both) {
                before.put(each, cpuNanos(each));
            }
            Thread.sleep(plan.time());
            for (LocalCluster each : both) {
                double used = cpuNanos(each) - before.getOrDefault(each, 0L);
                costs.add(each, used / 1e6 / plan.time().toMillis() * 1e3);
            }
        }
        results.accept(costs.result(both));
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

    /// Ends the leader while a client of each server writes without a pause.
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

    /// All three servers are killed and started again, one product after the other.
    private void startWithZnodes(List<LocalCluster> both) throws IOException {
        String name = String.format(Locale.ROOT, "start with %,d znodes: s", plan.znodes());
        progress.accept("measuring " + name);
        both.forEach(LocalCluster::killAll);
        var times = new Values(name, false);
        for (LocalCluster each : both) {
            each.startAll();
            create(ConnectString.parse(each.connectString()), plan.znodes());
            each.killAll();
            long began = System.nanoTime();
            each.startAll();
            times.add(each, (System.nanoTime() - began) / 1e9);
            each.killAll();
        }
        results.accept(times.result(both));
    }

    /// Creates the znodes under one parent.
    private static void create(ConnectString where, int znodes) throws IOException {
        try (Client client = LoadGenerator.connect(where)) {
            LoadGenerator.check(
                    client.call(LoadGenerator.createRequest("/many", new byte[DATA_BYTES])));
            int multis = Math.ceilDiv(znodes, ZNODES_IN_MULTI);
            Requests.pipeline(
                    client,
                    multis,
                    MULTIS_IN_FLIGHT,
                    i -> creates(i * ZNODES_IN_MULTI, znodes),
                    true);
        }
    }

    private static Request creates(int first, int znodes) {
        byte[] data = new byte[DATA_BYTES];
        return new Request.Multi(
                IntStream.range(first, Math.min(znodes, first + ZNODES_IN_MULTI))
                        .mapToObj(i -> LoadGenerator.createRequest("/many/" + i, data))
                        .toList());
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

        Result result(List<LocalCluster> both) {
            return Comparison.result(name, isMoreBetter, of(both.getFirst()), of(both.getLast()));
        }

        Result highest(String title, List<LocalCluster> both) {
            return Comparison.result(
                    title,
                    isMoreBetter,
                    List.of(Collections.max(of(both.getFirst()))),
                    List.of(Collections.max(of(both.getLast()))));
        }
    }

    /// @param ensemble one value for each round, as in `zooKeeper`
    static Result result(
            String name, boolean isMoreBetter, List<Double> ensemble, List<Double> zooKeeper) {
        List<Double> ratios = new ArrayList<>();
        for (int i = 0; i < ensemble.size(); i++) {
            ratios.add(ensemble.get(i) / zooKeeper.get(i));
        }
        ratios.sort(null);
        return new Result(
                name,
                isMoreBetter,
                Median.of(ensemble),
                Median.of(zooKeeper),
                Median.of(ratios),
                ratios.getFirst(),
                ratios.getLast());
    }

    /// {@return the first two lines of a table in Markdown, whose rows [#row] gives}
    static String tableHead(boolean withLimits) {
        return "| | Ensemble | ZooKeeper "
                + Library.ZOOKEEPER_VERSION
                + " | Ratio | lowest to highest |"
                + (withLimits ? " Physical limit |" : "")
                + "\n| --- | --- | --- | --- | --- |"
                + (withLimits ? " --- |" : "");
    }

    static String rowWithLimit(Result result) {
        return row(result) + (result.hasLimit() ? " " + rounded(result.limit()) : "") + " |";
    }

    public static String row(Result result) {
        return String.format(
                Locale.ROOT,
                "| %s | %s | %s | **%.2f** | %.2f to %.2f |",
                result.name(),
                rounded(result.ensemble()),
                rounded(result.zooKeeper()),
                result.ratio(),
                result.low(),
                result.high());
    }

    /// {@return the value with three digits}
    private static String rounded(double value) {
        return value >= 100
                ? String.format(Locale.ROOT, "%,.0f", value)
                : String.format(Locale.ROOT, value >= 10 ? "%.1f" : "%.2f", value);
    }
}
