package dev.ensemble.server.it;

import dev.ensemble.server.admin.AdminToken;
import dev.ensemble.server.bench.load.WriteProber;

import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/// Benchmark of a failover: the longest time without an acknowledged write when the leader of three
/// members is killed or suspended, alternately for this server and ZooKeeper, and the longest wait
/// of a write during a hand-over. Real processes on this machine, each with a client that writes
/// without a pause.
///
/// `dev.ensemble.server.it.FailoverBenchmark [kills [freezes [transfers]]] [alone | CHECKOUT]`,
/// with the build of another checkout in ZooKeeper's place; see `docs/dev/testing.md`.
final class FailoverBenchmark implements AutoCloseable {
    /// Writes that each surviving member must acknowledge before a fault and after it.
    private static final int WRITES = 50;

    private static final int MEMBERS = 3;

    /// Heartbeats are late while six servers start on a few cores, and members extend their
    /// time-outs for a minute.
    private static final Duration SETTLING = Duration.ofMinutes(1);

    /// A member that has just started compiles its code, and takes the processors from the others.
    private static final Duration AFTER_START = Duration.ofSeconds(6);

    private static final String ZOOKEEPER = "zookeeper";
    private static final String ALONE = "alone";

    /// Three members of this server, of another build of it or of ZooKeeper.
    private record Product(String name, Processes members) {}

    private final List<Product> products = new ArrayList<>();
    private final MemberProcesses members;

    /// Measured milliseconds by name.
    private final Map<String, List<Double>> figures = new HashMap<>();

    /// @param beside what to measure alternately with this build: a checkout, [#ZOOKEEPER] or
    ///   [#ALONE]
    private FailoverBenchmark(Path folder, String beside) throws IOException {
        members = new MemberProcesses(folder.resolve("ensemble"), MEMBERS);
        members.useLauncher(System.getProperty("ensemble.java", ""));
        products.add(new Product("ensemble", withDefaults(members)));
        if (beside.equals(ZOOKEEPER)) {
            var servers = new ZooKeeperProcesses(folder.resolve(ZOOKEEPER), MEMBERS).asInstalled();
            products.add(new Product(ZOOKEEPER, servers));
        } else if (!beside.equals(ALONE)) {
            var others = new MemberProcesses(folder.resolve("other"), MEMBERS);
            others.useLauncherOf(Path.of(beside));
            products.add(new Product("other", withDefaults(others)));
        }
        for (Product product : products) {
            for (int id : product.members.ids()) {
                product.members.start(id);
            }
        }
    }

    /// Gives the members the usual time-out, which is longer in tests.
    private static MemberProcesses withDefaults(MemberProcesses members) throws IOException {
        for (int id : members.ids()) {
            members.configure(id, "heartbeatTimeoutMillis=400\n");
        }
        return members;
    }

    /// A fault of a leader, or its repair.
    private interface Fault {
        void on(Processes servers, int leader) throws IOException, InterruptedException;
    }

    private void measure(String what, Product product, Fault fault, Fault mending)
            throws Exception {
        Processes servers = product.members;
        servers.awaitAllSynced();
        int leader = servers.awaitLeader();
        Map<Integer, WriteProber> probers = new HashMap<>();
        try {
            for (int id : servers.ids()) {
                probers.put(id, new WriteProber(servers.clientPort(id), "/w" + id));
            }
            awaitWrites(probers);
            WriteProber ofLeader = Objects.requireNonNull(probers.get(leader));
            long begin = System.nanoTime();
            probers.values().forEach(prober -> prober.begin(begin));
            fault.on(servers, leader);
            probers.remove(leader);
            awaitWrites(probers);
            double gap =
                    probers.values().stream()
                                    .mapToLong(prober -> prober.seen().silence())
                                    .min()
                                    .orElseThrow()
                            / 1e6;
            add(product.name + " " + what, gap);
            long ended = ofLeader.seen().ended();
            String closed = "";
            if (what.equals("kill") && ended != 0) {
                double millis = (ended - begin) / 1e6;
                add(product.name + " sockets of the killed process closed", millis);
                closed = String.format(", its sockets were closed after %.1f ms", millis);
            }
            System.out.printf("%s %s of %d: %.1f ms%s%n", product.name, what, leader, gap, closed);
            probers.put(leader, ofLeader);
        } finally {
            mending.on(servers, leader);
            for (WriteProber prober : probers.values()) {
                prober.close();
            }
        }
    }

    /// Hands over the leadership while a client of each member writes.
    private void transfer(Product product, MemberProcesses members) throws Exception {
        members.awaitAllSynced();
        int leader = members.awaitLeader();
        Map<Integer, WriteProber> probers = new HashMap<>();
        try {
            for (int id : members.ids()) {
                probers.put(id, new WriteProber(members.clientPort(id), "/w" + id));
            }
            awaitWrites(probers);
            long begin = System.nanoTime();
            probers.values().forEach(prober -> prober.begin(begin));
            int to = leader % MEMBERS + 1;
            HttpResponse<String> answer =
                    members.send(
                            leader,
                            "/v1/leadership:transfer",
                            HttpRequest.newBuilder()
                                    .header(
                                            "Authorization",
                                            "Bearer " + AdminToken.read(members.tokenFile(leader)))
                                    .POST(
                                            HttpRequest.BodyPublishers.ofString(
                                                    "{\"to\": " + to + "}")));
            if (answer.statusCode() != 200) {
                throw new IllegalStateException("refused: " + answer.body());
            }
            awaitWrites(probers);
            long wait =
                    probers.values().stream().mapToLong(p -> p.seen().longest()).max().orElse(0);
            long failed = probers.values().stream().mapToLong(p -> p.seen().failed()).sum();
            add(product.name + " hand-over", wait / 1e6);
            System.out.printf(
                    "%s hand-over to %d: longest wait %.1f ms, %d failed%n",
                    product.name, to, wait / 1e6, failed);
            add(product.name + " requests that failed in a hand-over", (double) failed);
        } finally {
            for (WriteProber prober : probers.values()) {
                prober.close();
            }
        }
    }

    private static void awaitWrites(Map<Integer, WriteProber> probers) {
        Map<Integer, Long> before = new HashMap<>();
        probers.forEach((id, prober) -> before.put(id, prober.seen().acknowledged()));
        until(() ->
                probers.entrySet().stream()
                        .allMatch(each ->
                                each.getValue().seen().acknowledged()
                                        >= before.getOrDefault(each.getKey(), 0L) + WRITES));
    }

    private static void until(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            LockSupport.parkNanos(20_000_000);
        }
    }

    private void add(String what, double figure) {
        figures.computeIfAbsent(what, _ -> new ArrayList<>()).add(figure);
    }

    private void report() {
        System.out.println();
        figures.keySet().stream().sorted().forEach(this::report);
        String other = products.getLast().name;
        for (String what : List.of("kill", "freeze", "hand-over")) {
            List<Double> ours = figures.get("ensemble " + what);
            List<Double> theirs = figures.get(other + " " + what);
            if (ours != null && theirs != null) {
                System.out.printf(
                        "%s: the median of %s is %.1f times that of ensemble, the worst %.1f"
                                + " times%n",
                        what,
                        other,
                        median(theirs) / median(ours),
                        Collections.max(theirs) / Collections.max(ours));
            }
        }
    }

    private void report(String what) {
        List<Double> all = figures.getOrDefault(what, List.of());
        System.out.printf(
                "%s: %d times, median %.1f, worst %.1f%s%n",
                what,
                all.size(),
                median(all),
                Collections.max(all),
                what.contains("failed") ? "" : " ms");
    }

    private static double median(List<Double> figures) {
        List<Double> sorted = figures.stream().sorted().toList();
        return sorted.get(sorted.size() / 2);
    }

    @Override
    public void close() {
        products.forEach(product -> product.members.close());
    }

    public static void main(String[] args) throws Exception {
        boolean hasOther = args.length > 0 && !args[args.length - 1].matches("\\d+");
        String beside = hasOther ? args[args.length - 1] : ZOOKEEPER;
        int numbers = hasOther ? args.length - 1 : args.length;
        int kills = numbers > 0 ? Integer.parseInt(args[0]) : 20;
        int freezes = numbers > 1 ? Integer.parseInt(args[1]) : 5;
        int transfers = numbers > 2 ? Integer.parseInt(args[2]) : 20;
        run(kills, freezes, transfers, beside);
    }

    /// {@return the measured milliseconds by product and fault, such as `ensemble kill`}
    static Map<String, List<Double>> run(int kills, int freezes, int transfers) throws Exception {
        return run(kills, freezes, transfers, ZOOKEEPER);
    }

    private static Map<String, List<Double>> run(
            int kills, int freezes, int transfers, String beside) throws Exception {
        Path folder = Files.createTempDirectory("fail-over");
        System.out.println("members' logs: " + folder);
        try (var failOver = new FailoverBenchmark(folder, beside)) {
            LockSupport.parkNanos(SETTLING.toNanos());
            for (int i = 0; i < transfers; i++) {
                for (Product product : failOver.products) {
                    if (product.members instanceof MemberProcesses own) {
                        failOver.transfer(product, own);
                    }
                }
            }
            for (int i = 0; i < freezes; i++) {
                for (Product product : failOver.products) {
                    failOver.measure(
                            "freeze",
                            product,
                            (servers, leader) -> servers.signal(leader, "STOP"),
                            (servers, leader) -> servers.signal(leader, "CONT"));
                }
            }
            // Kills come last: a member that has just started may be silent for longer.
            for (int i = 0; i < kills; i++) {
                for (Product product : failOver.products) {
                    LockSupport.parkNanos(AFTER_START.toNanos());
                    failOver.measure(
                            "kill",
                            product,
                            (servers, leader) -> servers.kill(leader),
                            Processes::start);
                }
            }
            failOver.report();
            return failOver.figures;
        }
    }
}
