package dev.ensemble.server.it;

import dev.ensemble.server.bench.load.LoadGenerator;
import dev.ensemble.server.bench.load.LoadPlan;
import dev.ensemble.server.bench.load.LoadResult;
import dev.ensemble.server.shell.client.ConnectString;

import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Benchmark of three members of this server and three of ZooKeeper, alternately, on a machine that
/// lacks processor time: beside busy loops, or with a CPU limit for each member. Both have default
/// settings. Before the busy loops start, a load runs until the code of all members is compiled.
/// Members with a CPU limit are measured right after their start.
///
/// `dev.ensemble.server.it.BusyMachineBenchmark [seconds [condition...]]`, where a condition is a
/// number of busy loops (ascending) or, with a decimal point, the cores for each member; see
/// `docs/dev/testing.md`.
final class BusyMachineBenchmark implements AutoCloseable {
    private static final int MEMBERS = 3;
    private static final int WATCHERS = 8;
    private static final int SESSION_MILLIS = 6000;
    private static final List<String> CONDITIONS = List.of("0", "2", "6", "12", "0.25");

    /// Pending writes on each connection: most applications have one, imports have many.
    private static final int[] IN_FLIGHT = {1, 200};

    private static final int CONNECTIONS = 6;
    private static final Duration WARM_UP = Duration.ofSeconds(30);
    private static final Pattern ZXID = Pattern.compile("(?m)^Zxid: 0x([0-9a-f]+)$");

    private final List<Process> loops = new ArrayList<>();

    private BusyMachineBenchmark() {}

    /// Idle ZooKeeper clients, and how many lost their connection or session.
    private static final class IdleClients implements AutoCloseable {
        private final AtomicInteger disconnected = new AtomicInteger();
        private final AtomicInteger expired = new AtomicInteger();
        private final List<ZooKeeper> clients = new ArrayList<>();

        IdleClients(String servers) throws IOException {
            for (int i = 0; i < WATCHERS; i++) {
                clients.add(
                        new ZooKeeper(
                                servers,
                                SESSION_MILLIS,
                                event -> {
                                    if (event.getState()
                                            == Watcher.Event.KeeperState.Disconnected) {
                                        disconnected.incrementAndGet();
                                    } else if (event.getState()
                                            == Watcher.Event.KeeperState.Expired) {
                                        expired.incrementAndGet();
                                    }
                                }));
            }
        }

        @Override
        @SuppressWarnings("try") // ZooKeeper's close may be interrupted.
        public void close() {
            try {
                for (ZooKeeper client : clients) {
                    client.close();
                }
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /// Members of both products.
    private static List<Processes> products() throws IOException {
        return List.of(
                ensemble(Files.createTempDirectory("busy")),
                new ZooKeeperProcesses(Files.createTempDirectory("busy"), MEMBERS).asInstalled());
    }

    private static void start(Processes members) throws Exception {
        for (int id : members.ids()) {
            members.start(id);
        }
        members.awaitAllSynced();
    }

    /// Measures both products with a CPU limit for each member.
    private static void measureLimited(String cores, Duration time) throws Exception {
        for (Processes members : products()) {
            try (members) {
                members.limitCpu(Double.parseDouble(cores));
                start(members);
                loads(members, time, cores + " cores");
            }
        }
    }

    /// Measures both products alternately beside busy loops.
    private void measureBesideLoops(List<String> counts, Duration time) throws Exception {
        List<Processes> products = products();
        try {
            for (Processes members : products) {
                start(members);
                for (int inFlight : IN_FLIGHT) {
                    load(members, inFlight, WARM_UP);
                }
            }
            for (String count : counts) {
                startLoops(Integer.parseInt(count) - loops.size());
                for (Processes members : products) {
                    loads(members, time, count + " loops");
                }
            }
        } finally {
            products.forEach(Processes::close);
        }
    }

    private static void loads(Processes members, Duration time, String condition) throws Exception {
        String product = members instanceof MemberProcesses ? "ensemble" : "zookeeper";
        for (int inFlight : IN_FLIGHT) {
            long epoch = epoch(members);
            try (var idleClients = new IdleClients(members.connectString())) {
                LoadResult result = load(members, inFlight, time);
                double rate = result.operations() / result.seconds();
                System.out.printf(
                        "%-9s %10s, %3d in flight: %6.0f writes/s, longest %5.1f s, %d changes of"
                                + " leader, %d connections lost, idle clients: %d disconnected, %d"
                                + " expired%n",
                        product,
                        condition,
                        inFlight,
                        rate,
                        result.writes().getMaxValue() / 1e9,
                        epoch(members) - epoch,
                        result.lost(),
                        idleClients.disconnected.get(),
                        idleClients.expired.get());
            }
        }
    }

    private static Processes ensemble(Path folder) throws IOException {
        var members = new MemberProcesses(folder, MEMBERS);
        members.useLauncher("");
        for (int id : members.ids()) {
            // Default values, which the members of other tests replace.
            members.configure(
                    id,
                    """
                    tickTime=2000
                    initLimit=10
                    syncLimit=5
                    heartbeatTimeoutMillis=400
                    maxClientCnxns=0
                    """);
        }
        return members;
    }

    private void startLoops(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            loops.add(new ProcessBuilder("sh", "-c", "while :; do :; done").start());
        }
    }

    private static LoadResult load(Processes members, int inFlight, Duration time)
            throws Exception {
        return LoadGenerator.run(
                new LoadPlan(
                        ConnectString.parse(members.connectString()),
                        CONNECTIONS,
                        inFlight,
                        0,
                        0,
                        100,
                        1000,
                        Duration.ZERO,
                        time,
                        1,
                        members.pids(),
                        1));
    }

    /// {@return the highest epoch that any member knows; it grows with each new leader}
    private static long epoch(Processes members) {
        return members.ids().stream()
                .mapToLong(id -> zxid(members.clientPort(id)) >>> 32)
                .max()
                .orElseThrow();
    }

    private static long zxid(int port) {
        try (var socket = new Socket()) {
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 10_000);
            socket.setSoTimeout(10_000);
            socket.getOutputStream().write("srvr".getBytes(StandardCharsets.US_ASCII));
            InputStream in = socket.getInputStream();
            Matcher zxid = ZXID.matcher(new String(in.readAllBytes(), StandardCharsets.UTF_8));
            return zxid.find() ? Long.parseUnsignedLong(zxid.group(1), 16) : 0;
        } catch (IOException _) {
            return 0; // The member does not serve now.
        }
    }

    @Override
    public void close() {
        loops.forEach(Process::destroyForcibly);
        loops.clear();
    }

    public static void main(String[] args) throws Exception {
        Duration time = Duration.ofSeconds(args.length > 0 ? Integer.parseInt(args[0]) : 30);
        List<String> conditions =
                args.length > 1 ? List.of(args).subList(1, args.length) : CONDITIONS;
        List<String> loops = conditions.stream().filter(each -> !each.contains(".")).toList();
        if (!loops.isEmpty()) {
            try (var busy = new BusyMachineBenchmark()) {
                busy.measureBesideLoops(loops, time);
            }
        }
        for (String each : conditions) {
            if (each.contains(".")) {
                measureLimited(each, time);
            }
        }
    }
}
