package dev.ensemble.server.it;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.shell.client.Client;
import dev.ensemble.server.shell.client.ConnectString;
import dev.ensemble.server.shell.client.Response;
import dev.ensemble.server.wire.Handshake;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Benchmark of three members of this server and three of ZooKeeper, alternately in one run on this
/// machine: the same load from the same program, the same heap, and every acknowledged write synced
/// by a quorum.
///
/// `dev.ensemble.server.it.ZooKeeperBenchmark [rounds [seconds [znodes]]]`; see
/// `docs/dev/testing.md`. It prints measurements and does not judge them. The cost of znodes,
/// sessions and watches is the difference between the members' heaps after full collections.
final class ZooKeeperBenchmark {
    private static final int MEMBERS = 3;
    private static final int SESSION_MILLIS = 60_000;
    private static final int SESSIONS = 1000;
    private static final int IN_FLIGHT = 1000;
    private static final Duration WARM_UP = Duration.ofSeconds(5);

    /// Loads whose figures are published.
    private static final List<BenchmarkLoad> PUBLISHED =
            List.of(
                    new BenchmarkLoad("writes, 48 x 16 in flight", 48, 16, 0, 0, 100),
                    new BenchmarkLoad("reads, 48 x 16 in flight", 48, 16, 0, 100, 100),
                    new BenchmarkLoad(
                            "nine reads to a write, 48 x 16 in flight", 48, 16, 0, 90, 100));

    private static final List<BenchmarkLoad> OTHERS =
            List.of(
                    new BenchmarkLoad("writes, 16 x 1 in flight", 16, 1, 0, 0, 100),
                    new BenchmarkLoad("writes of 1 kB, 48 x 16 in flight", 48, 16, 0, 0, 1024),
                    new BenchmarkLoad("2000/s, half of them reads", 48, 64, 2000, 50, 100));

    private static final Pattern USED = Pattern.compile(" used (\\d+)K");

    private final List<BenchmarkLoad> loads;
    private final int seconds;
    private final int znodes;

    /// Measured values by name: first those of this server, then those of ZooKeeper.
    private final Map<String, List<List<Double>>> figures = new LinkedHashMap<>();

    private ZooKeeperBenchmark(List<BenchmarkLoad> loads, int seconds, int znodes) {
        this.loads = loads;
        this.seconds = seconds;
        this.znodes = znodes;
    }

    private void note(boolean ensemble, String figure, double value) {
        System.out.printf("%s: %s %.2f%n", ensemble ? "ensemble" : "zookeeper", figure, value);
        figures.computeIfAbsent(figure, _ -> List.of(new ArrayList<>(), new ArrayList<>()))
                .get(ensemble ? 0 : 1)
                .add(value);
    }

    private void measure(boolean ensemble) throws Exception {
        Path folder = Files.createTempDirectory("beside");
        try (Processes members =
                ensemble
                        ? ensemble(folder)
                        : new ZooKeeperProcesses(folder, MEMBERS).asInstalled()) {
            startAll(members);
            for (BenchmarkLoad each : loads) {
                load(ensemble, members, each);
            }
            memory(ensemble, members);
            restart(ensemble, members);
        }
    }

    private static Processes ensemble(Path folder) throws IOException {
        var members = new MemberProcesses(folder, MEMBERS);
        members.useLauncher("");
        for (int id : members.ids()) {
            members.configure(id, "maxClientCnxns=0\n");
        }
        return members;
    }

    private static void startAll(Processes members) throws Exception {
        for (int id : members.ids()) {
            members.start(id);
        }
        members.awaitAllSynced();
    }

    private void load(boolean ensemble, Processes members, BenchmarkLoad benchmarkLoad)
            throws Exception {
        benchmarkLoad
                .measure(members, WARM_UP, Duration.ofSeconds(seconds))
                .forEach((figure, value) -> note(ensemble, figure, value));
    }

    private void memory(boolean ensemble, Processes members) throws Exception {
        ConnectString where = ConnectString.parse("127.0.0.1:" + members.clientPort(1));
        double before = heapBytes(members);
        try (Client client = Client.start(where, SESSION_MILLIS, new Silent())) {
            client.awaitConnected(SESSION_MILLIS);
            fill(client, znodes);
            double filled = heapBytes(members);
            note(
                    ensemble,
                    "heap bytes for a znode of 100 bytes",
                    (filled - before) / MEMBERS / znodes);
            each(client, znodes, n -> new Request.Exists("/absent-" + n, true));
            double watched = heapBytes(members);
            note(ensemble, "heap bytes for a watch", (watched - filled) / znodes);
        }
        double filled = heapBytes(members);
        List<Socket> sockets = new ArrayList<>();
        try {
            for (int i = 0; i < SESSIONS; i++) {
                sockets.add(session(members.clientPort(i % MEMBERS + 1)));
            }
            note(
                    ensemble,
                    "heap bytes for a session and its connection, all members together",
                    (heapBytes(members) - filled) / SESSIONS);
        } finally {
            for (Socket socket : sockets) {
                socket.close();
            }
        }
        double resident = 0;
        for (long pid : members.pids()) {
            resident += residentBytes(pid);
        }
        note(ensemble, "resident MB of a member after all of this", resident / MEMBERS / 1e6);
    }

    /// Creates znodes of 100 bytes, up to a thousand under each parent.
    static void fill(Client client, int znodes) throws IOException {
        each(client, znodes, n -> create("/m" + n / 1000 + (n % 1000 == 0 ? "" : "/" + n % 1000)));
    }

    /// Sends a request for each number below the count.
    private static void each(Client client, int count, LongFunction<Request> request)
            throws IOException {
        var inFlight = new ArrayDeque<CompletableFuture<Response>>();
        for (int n = 0; n < count; n++) {
            if (inFlight.size() == IN_FLIGHT) {
                client.await(inFlight.remove());
            }
            inFlight.add(client.send(request.apply(n)));
        }
        while (!inFlight.isEmpty()) {
            client.await(inFlight.remove());
        }
    }

    private static Request create(String path) {
        return new Request.Create(Request.CreateOp.CREATE, path, new byte[100], Acl.OPEN, 0, 0);
    }

    /// Opens a session that sends nothing more.
    private static Socket session(int port) throws IOException {
        var socket = new Socket(InetAddress.getLoopbackAddress(), port);
        ByteBuf hello = Unpooled.buffer();
        Handshake.write(
                hello,
                new Handshake.ConnectRequest(0, SESSION_MILLIS, 0, new byte[16], false, true));
        hello.readBytes(socket.getOutputStream(), hello.readableBytes());
        var in = new DataInputStream(socket.getInputStream());
        var answer = Unpooled.wrappedBuffer(in.readNBytes(in.readInt()));
        if (Handshake.readResponse(answer).timeoutMillis() == 0) {
            throw new IOException("no session");
        }
        return socket;
    }

    /// {@return the heap in use on all members after a full collection}
    private static double heapBytes(Processes members) throws Exception {
        double bytes = 0;
        for (long pid : members.pids()) {
            jcmd(pid, "GC.run");
            boolean counted = false;
            for (String line : jcmd(pid, "GC.heap_info").split("\n", -1)) {
                Matcher used = USED.matcher(line);
                if (!line.contains("Metaspace") && !line.contains("class space") && used.find()) {
                    bytes += Long.parseLong(used.group(1)) * 1024.0;
                    counted = true;
                }
            }
            if (!counted) {
                throw new IllegalStateException("jcmd tells no heap of " + pid);
            }
        }
        return bytes;
    }

    private static String jcmd(long pid, String command) throws Exception {
        Path java = Path.of(ProcessHandle.current().info().command().orElseThrow());
        Process process =
                new ProcessBuilder(
                                java.resolveSibling("jcmd").toString(), Long.toString(pid), command)
                        .redirectErrorStream(true)
                        .start();
        String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IllegalStateException("jcmd " + pid + " " + command + ": " + out);
        }
        return out;
    }

    static double residentBytes(long pid) throws IOException {
        for (String line : Files.readAllLines(Path.of("/proc/" + pid + "/status"))) {
            if (line.startsWith("VmRSS:")) {
                return Long.parseLong(line.replaceAll("\\D", "")) * 1024.0;
            }
        }
        throw new IOException("no VmRSS of " + pid);
    }

    /// Stops the members by SIGTERM and starts them with the znodes that they hold. Measures the
    /// time until a leader serves, and the time until a restarted follower serves.
    private void restart(boolean ensemble, Processes members) throws Exception {
        for (int id : members.ids()) {
            members.terminate(id);
        }
        long start = System.nanoTime();
        for (int id : members.ids()) {
            members.start(id);
        }
        members.awaitLeader();
        note(ensemble, "seconds until a leader serves after a restart of all", since(start));
        members.awaitAllSynced();
        int leader = members.awaitLeader();
        int follower = leader == 1 ? 2 : 1;
        members.terminate(follower);
        start = System.nanoTime();
        members.start(follower);
        members.awaitAllSynced();
        note(ensemble, "seconds until a restarted follower serves", since(start));
    }

    private static double since(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }

    static final class Silent implements Client.Listener {
        @Override
        public void fired(int type, String path, long zxid) {}

        @Override
        public void changed(Client.State state) {}
    }

    static double median(List<Double> values) {
        return values.stream().sorted().toList().get(values.size() / 2);
    }

    private void print() {
        System.out.printf("%n%-75s %12s %12s %8s%n", "medians", "ensemble", "zookeeper", "ratio");
        figures.forEach((figure, values) -> {
            double ensemble = median(values.getFirst());
            double zooKeeper = median(values.getLast());
            System.out.printf(
                    "%-75s %12.2f %12.2f %8.2f%n",
                    figure, ensemble, zooKeeper, ensemble / zooKeeper);
        });
    }

    private static int argument(String[] args, int index, int otherwise) {
        return args.length > index ? Integer.parseInt(args[index]) : otherwise;
    }

    public static void main(String[] args) throws Exception {
        List<BenchmarkLoad> all = Stream.of(PUBLISHED, OTHERS).flatMap(List::stream).toList();
        run(all, argument(args, 0, 3), argument(args, 1, 10), argument(args, 2, 100_000));
    }

    /// {@return the medians of what is published, by name: of this server, then of ZooKeeper}
    static Map<String, List<Double>> run(int rounds, int seconds, int znodes) throws Exception {
        return run(PUBLISHED, rounds, seconds, znodes);
    }

    private static Map<String, List<Double>> run(
            List<BenchmarkLoad> loads, int rounds, int seconds, int znodes) throws Exception {
        var beside = new ZooKeeperBenchmark(loads, seconds, znodes);
        for (int round = 0; round < rounds; round++) {
            // The order alternates between rounds, since the second run finds a warmer machine.
            beside.measure(round % 2 == 0);
            beside.measure(round % 2 != 0);
        }
        beside.print();
        var medians = new LinkedHashMap<String, List<Double>>();
        beside.figures.forEach((name, values) ->
                medians.put(name, values.stream().map(ZooKeeperBenchmark::median).toList()));
        return medians;
    }
}
