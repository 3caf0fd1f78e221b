package dev.ensemble.server.bench;

import dev.ensemble.server.bench.cluster.EnsembleServers;
import dev.ensemble.server.bench.cluster.LocalEnsemble;
import dev.ensemble.server.bench.cluster.ZooKeeperJars;
import dev.ensemble.server.bench.cluster.ZooKeeperServers;
import dev.ensemble.server.bench.load.CpuTime;
import dev.ensemble.server.bench.load.LoadGenerator;
import dev.ensemble.server.bench.load.LoadPlan;
import dev.ensemble.server.bench.load.LoadResult;
import dev.ensemble.server.bench.load.WatchFanOut;
import dev.ensemble.server.bench.load.WriteProber;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.shell.client.Client;
import dev.ensemble.server.shell.client.ConnectString;
import dev.ensemble.server.shell.client.Response;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/// Measures this server beside ZooKeeper: the same loads from the same program, alternately, with
/// three servers of each on this machine. Start with [#measureOnDisk].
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
    public record Plan(int rounds, Duration warmUp, Duration time, int znodes) {}

    /// Folders for the data of the servers.
    ///
    /// @param disk folder on the disk that is to be measured
    /// @param memory folder in memory; null: not measured
    public record Folders(Path disk, @Nullable Path memory) {}

    /// A measured value of both products.
    ///
    /// @param isMoreBetter whether a higher value is better, as for rates
    /// @param ratio median of Ensemble's value divided by ZooKeeper's
    public record Result(
            String name,
            boolean isMoreBetter,
            double ensemble,
            double zooKeeper,
            double ratio,
            double low,
            double high) {}

    private record Load(String name, int connections, int outstanding, int reads) {}

    private static final Load FULL = new Load("writes, 16 clients, 64 in flight", 16, 64, 0);

    private static final List<Load> LOADS =
            List.of(
                    new Load("writes, 1 client, 1 in flight", 1, 1, 0),
                    new Load("writes, 16 clients, 1 in flight", 16, 1, 0),
                    FULL,
                    new Load("90 % reads, 16 clients, 64 in flight", 16, 64, 90),
                    new Load("reads, 1 client, 1 in flight", 1, 1, 100));

    private static final List<Load> IN_MEMORY =
            List.of(new Load("writes in memory, 1 client, 1 in flight", 1, 1, 0));

    private static final int DATA_BYTES = 100;
    private static final int ZNODES = 1000;
    private static final Duration SETTLE = Duration.ofMillis(500);

    private static final int WATCHERS = 1000;

    /// Changes of the watched znode in each round. The first ones warm up the servers.
    private static final int CHANGES = 10;

    /// Writes that each surviving server acknowledges before a leader ends, and after it.
    private static final int WRITES = 50;

    /// How often a leader is killed or stopped for each measurement of a load.
    private static final int ENDS_FOR_EACH_ROUND = 2;

    private static final int ZNODES_IN_MULTI = 500;
    private static final int MULTIS_IN_FLIGHT = 16;
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final Plan plan;
    private final Consumer<String> progress;
    private final Consumer<Result> results;

    private Comparison(Plan plan, Consumer<String> progress, Consumer<Result> results) {
        this.plan = plan;
        this.progress = progress;
        this.results = results;
    }

    /// Runs a comparison.
    ///
    /// @param launcher path of the script `ensemble`
    /// @param zooKeeper as [ZooKeeperJars] gives them
    /// @param progress takes a line for each step
    /// @param results takes each result as soon as it is complete
    /// @throws IOException if a server does not start or a request fails
    public static void run(
            Plan plan,
            Folders folders,
            String launcher,
            List<Path> zooKeeper,
            Consumer<String> progress,
            Consumer<Result> results)
            throws IOException, InterruptedException {
        var comparison = new Comparison(plan, progress, results);
        if (folders.memory() != null) {
            comparison.withServers(
                    folders.memory(), launcher, zooKeeper, comparison::measureInMemory);
        }
        comparison.withServers(folders.disk(), launcher, zooKeeper, comparison::measureOnDisk);
    }

    private interface Measurements {
        void run(List<LocalEnsemble> both) throws IOException, InterruptedException;
    }

    private void withServers(
            Path folder, String launcher, List<Path> zooKeeper, Measurements measurements)
            throws IOException, InterruptedException {
        try (LocalEnsemble own = new EnsembleServers(folder.resolve("ensemble"), launcher);
                LocalEnsemble other =
                        new ZooKeeperServers(folder.resolve("zookeeper"), zooKeeper)) {
            // The servers must also end when this program is interrupted.
            Thread killer =
                    new Thread(() -> {
                        own.killAll();
                        other.killAll();
                    });
            Runtime.getRuntime().addShutdownHook(killer);
            try {
                for (LocalEnsemble each : List.of(own, other)) {
                    progress.accept("starting " + each.product());
                    each.startAll();
                    progress.accept("warming up " + each.product());
                    var _ = measure(each, FULL, Duration.ZERO, plan.warmUp());
                }
                measurements.run(List.of(own, other));
            } finally {
                Runtime.getRuntime().removeShutdownHook(killer);
            }
        }
    }

    private void measureInMemory(List<LocalEnsemble> both)
            throws IOException, InterruptedException {
        for (Load load : IN_MEMORY) {
            compare(load, both);
        }
    }

    private void measureOnDisk(List<LocalEnsemble> both) throws IOException, InterruptedException {
        for (Load load : LOADS) {
            compare(load, both);
        }
        idle(both);
        fanOut(both);
        endLeaders("leader killed", LocalEnsemble::kill, both);
        endLeaders("leader stopped by SIGTERM", LocalEnsemble::stop, both);
        if (plan.znodes() > 0) {
            startWithZnodes(both);
        }
    }

    private void compare(Load load, List<LocalEnsemble> both)
            throws IOException, InterruptedException {
        progress.accept("measuring " + load.name());
        for (LocalEnsemble each : both) {
            var _ = measure(each, load, Duration.ZERO, plan.warmUp().dividedBy(4));
        }
        var rates = new Values(load.name() + ": per second", true);
        var costs = new Values(load.name() + ": CPU us for each", false);
        for (int round = 1; round <= plan.rounds(); round++) {
            // The order alternates, since the second one finds another machine than the first.
            for (LocalEnsemble each : round % 2 == 1 ? both : both.reversed()) {
                LoadResult result = measure(each, load, SETTLE, plan.time());
                rates.add(each, result.operations() / result.seconds());
                costs.add(each, cpuMicros(result));
            }
        }
        results.accept(rates.result(both));
        results.accept(costs.result(both));
    }

    private static double cpuMicros(LoadResult result) {
        double nanos = result.cpuNanos().values().stream().mapToLong(Long::longValue).sum();
        return nanos / 1e3 / Math.max(1, result.operations());
    }

    private static LoadResult measure(
            LocalEnsemble servers, Load load, Duration warmUp, Duration time)
            throws IOException, InterruptedException {
        LoadResult result =
                LoadGenerator.run(
                        new LoadPlan(
                                servers.servers(),
                                load.connections(),
                                load.outstanding(),
                                0,
                                load.reads(),
                                DATA_BYTES,
                                ZNODES,
                                warmUp,
                                time,
                                1,
                                servers.pids(),
                                1));
        if (!result.isClean()) {
            throw new IOException(
                    servers.product() + " failed at \"" + load.name() + "\": " + result.figures());
        }
        return result;
    }

    /// Measures both products at the same time, since idle servers do not disturb each other.
    private void idle(List<LocalEnsemble> both) throws IOException, InterruptedException {
        progress.accept("measuring idle servers");
        var costs = new Values("idle: CPU ms a second", false);
        for (int round = 1; round <= plan.rounds(); round++) {
            Map<LocalEnsemble, Long> before = new HashMap<>();
            for (LocalEnsemble each : both) {
                before.put(each, cpuNanos(each));
            }
            Thread.sleep(plan.time());
            for (LocalEnsemble each : both) {
                double used = cpuNanos(each) - before.getOrDefault(each, 0L);
                costs.add(each, used / 1e6 / plan.time().toMillis() * 1e3);
            }
        }
        results.accept(costs.result(both));
    }

    private void fanOut(List<LocalEnsemble> both) throws IOException, InterruptedException {
        String name = "a change, until " + WATCHERS + " clients know of it: ms";
        progress.accept("measuring " + name);
        var times = new Values(name, false);
        for (LocalEnsemble each : both) {
            try (var clients = new WatchFanOut(each.servers(), WATCHERS)) {
                for (int i = 0; i < CHANGES; i++) {
                    var _ = clients.changeMillis();
                }
                for (int round = 1; round <= plan.rounds(); round++) {
                    List<Double> millis = new ArrayList<>();
                    for (int i = 0; i < CHANGES; i++) {
                        millis.add(clients.changeMillis());
                    }
                    times.add(each, median(millis));
                }
            }
        }
        results.accept(times.result(both));
    }

    private static long cpuNanos(LocalEnsemble servers) throws IOException {
        long nanos = 0;
        for (long pid : servers.pids()) {
            nanos += CpuTime.ofThreads(pid);
        }
        return nanos;
    }

    /// Kills or stops a server.
    private interface Fault {
        void inject(LocalEnsemble servers, int leader);
    }

    private void endLeaders(String what, Fault fault, List<LocalEnsemble> both) throws IOException {
        progress.accept("measuring " + what);
        var gaps = new Values(what + ": ms without a write, median", false);
        for (int i = 0; i < plan.rounds() * ENDS_FOR_EACH_ROUND; i++) {
            for (LocalEnsemble each : both) {
                gaps.add(each, endLeader(each, fault));
            }
        }
        results.accept(gaps.result(both));
        results.accept(gaps.highest(what + ": ms without a write, worst", both));
    }

    /// Ends the leader while a client of each server writes without a pause.
    ///
    /// @return the longest time in ms in which no surviving server acknowledged a write
    private static double endLeader(LocalEnsemble servers, Fault fault) throws IOException {
        int leader = servers.awaitLeader();
        Map<Integer, WriteProber> clients = new HashMap<>();
        try {
            for (int id : LocalEnsemble.ids()) {
                clients.put(id, new WriteProber(servers.clientPort(id), "/ended-" + id));
            }
            awaitWrites(clients.values());
            long now = System.nanoTime();
            clients.values().forEach(client -> client.begin(now));
            fault.inject(servers, leader);
            List<WriteProber> surviving = new ArrayList<>();
            clients.forEach((id, client) -> {
                if (id != leader) {
                    surviving.add(client);
                }
            });
            awaitWrites(surviving);
            return surviving.stream().mapToLong(client -> client.seen().silence()).min().orElse(0)
                    / 1e6;
        } finally {
            servers.start(leader);
            clients.values().forEach(WriteProber::close);
            var _ = servers.awaitLeader();
        }
    }

    private static void awaitWrites(Iterable<WriteProber> clients) {
        for (WriteProber client : clients) {
            long until = client.seen().acknowledged() + WRITES;
            while (client.seen().acknowledged() < until) {
                LockSupport.parkNanos(POLL_NANOS);
            }
        }
    }

    /// All three servers are killed and started again, one product after the other.
    private void startWithZnodes(List<LocalEnsemble> both) throws IOException {
        String name = String.format(Locale.ROOT, "start with %,d znodes: s", plan.znodes());
        progress.accept("measuring " + name);
        both.forEach(LocalEnsemble::killAll);
        var times = new Values(name, false);
        for (LocalEnsemble each : both) {
            each.startAgain();
            create(each.servers(), plan.znodes());
            each.killAll();
            long began = System.nanoTime();
            each.startAgain();
            times.add(each, (System.nanoTime() - began) / 1e9);
            each.killAll();
        }
        results.accept(times.result(both));
    }

    private static void create(ConnectString where, int znodes) throws IOException {
        byte[] data = new byte[DATA_BYTES];
        try (Client client = LoadGenerator.connect(where)) {
            LoadGenerator.check(client.call(LoadGenerator.createRequest("/many", data)));
            var inFlight = new ArrayDeque<CompletableFuture<Response>>();
            for (int i = 0; i < znodes; i += ZNODES_IN_MULTI) {
                List<Request.Write> parts = new ArrayList<>();
                for (int j = i; j < Math.min(znodes, i + ZNODES_IN_MULTI); j++) {
                    parts.add(LoadGenerator.createRequest("/many/" + j, data));
                }
                if (inFlight.size() == MULTIS_IN_FLIGHT) {
                    LoadGenerator.check(client.await(inFlight.remove()));
                }
                inFlight.add(client.send(new Request.Multi(parts)));
            }
            while (!inFlight.isEmpty()) {
                LoadGenerator.check(client.await(inFlight.remove()));
            }
        }
    }

    /// Measurements of one kind, in the order of the rounds.
    private record Values(
            String name, boolean isMoreBetter, Map<LocalEnsemble, List<Double>> measured) {
        Values(String name, boolean isMoreBetter) {
            this(name, isMoreBetter, new HashMap<>());
        }

        void add(LocalEnsemble servers, double value) {
            measured.computeIfAbsent(servers, _ -> new ArrayList<>()).add(value);
        }

        private List<Double> of(LocalEnsemble servers) {
            return measured.getOrDefault(servers, List.of());
        }

        Result result(List<LocalEnsemble> both) {
            return Comparison.result(name, isMoreBetter, of(both.getFirst()), of(both.getLast()));
        }

        Result highest(String title, List<LocalEnsemble> both) {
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
                median(ensemble),
                median(zooKeeper),
                median(ratios),
                ratios.getFirst(),
                ratios.getLast());
    }

    private static double median(List<Double> values) {
        List<Double> sorted = values.stream().sorted().toList();
        int middle = sorted.size() / 2;
        return sorted.size() % 2 == 1
                ? sorted.get(middle)
                : (sorted.get(middle - 1) + sorted.get(middle)) / 2;
    }

    /// {@return the first two lines of a table in Markdown, whose rows [#row] gives}
    public static String tableHead() {
        return "| | Ensemble | ZooKeeper "
                + ZooKeeperJars.VERSION
                + " | Ratio | lowest to highest |\n| --- | --- | --- | --- | --- |";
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
