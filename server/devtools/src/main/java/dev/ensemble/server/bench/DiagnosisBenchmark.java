package dev.ensemble.server.bench;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.bench.cluster.EnsembleCluster;
import dev.ensemble.server.bench.cluster.ProcessUsage;
import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.bench.load.Median;
import dev.ensemble.server.bench.load.RawSessions;
import dev.ensemble.server.bench.load.Requests;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.shell.client.Client;
import dev.ensemble.server.testkit.RawConnection;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// `ensemble bench diagnosis`: how long the first page of each diagnosis route takes in a large
/// ensemble, and whether clients and probes notice.
@Command(
        name = "diagnosis",
        description =
                "Measures the first page of each diagnosis route with very many znodes and"
                        + " sessions, and the latency of a client and a probe meanwhile.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class DiagnosisBenchmark extends ClusterBenchmark {
    private static final int SESSION_MILLIS = 3_600_000;
    private static final int SESSIONS_PER_LOCK = 10;
    private static final int CONNECTING_THREADS = 64;
    private static final int MULTI_PARTS = 1000;
    private static final int REPEATS = 5;
    private static final int EPHEMERAL_SEQUENTIAL = 3;
    private static final int PERSISTENT_SEQUENTIAL = 2;

    @Option(
            names = "--znodes",
            paramLabel = "N",
            defaultValue = "10000000",
            description =
                    "Number of znodes, with the children below. Each member gets 500 bytes of heap"
                            + " for each (${DEFAULT-VALUE}).")
    private int znodes;

    @Option(
            names = "--children",
            paramLabel = "N",
            defaultValue = "500000",
            description = "Children of one znode (${DEFAULT-VALUE}).")
    private int children;

    @Option(
            names = "--sessions",
            paramLabel = "N",
            defaultValue = "50000",
            description = "Sessions, each with a lock znode and a watch (${DEFAULT-VALUE}).")
    private int sessions;

    @Option(
            names = "--connected",
            paramLabel = "N",
            defaultValue = "18000",
            description =
                    "How many of the sessions stay connected. Each needs an open file"
                            + " (${DEFAULT-VALUE}).")
    private int connected;

    private final Queue<RawConnection> connections = new ConcurrentLinkedQueue<>();
    private volatile long anySession;

    @Override
    void validate() {
        check("--znodes", znodes, 1, 100_000_000);
        check("--children", children, 1, znodes);
        check("--sessions", sessions, 1, 1_000_000);
        check("--connected", connected, 0, 1_000_000);
    }

    @Override
    void measure(Testbed testbed) throws Exception {
        EnsembleCluster members = testbed.ensemble();
        members.javaOptions("-Xmx" + Math.max(1000, Math.max(znodes / 2000, sessions / 50)) + "m");
        members.configure("maxSessionTimeout=" + SESSION_MILLIS + "\n");
        members.startAll();
        try (Client client = Requests.connect(members.address(1))) {
            fill(client);
            openSessions(members);
            System.out.printf(
                    "%,d znodes, %,d children of one, %,d sessions of which %,d are connected%n%n",
                    znodes, children, sessions, connections.size());
            long pid = members.process(1).pid();
            long heapBefore = ProcessUsage.liveHeapBytes(pid);
            System.out.println(
                    "| Request | First, ms | Median of "
                            + REPEATS
                            + ", ms | Complete | Slowest read, ms | Slowest probe, ms |");
            System.out.println("| --- | --- | --- | --- | --- | --- |");
            for (String target : targets()) {
                measure(members, client, target);
            }
            System.out.printf(
                    "%nLive heap of the member that was asked: %d MiB before, %d MiB after%n",
                    heapBefore >> 20, ProcessUsage.liveHeapBytes(pid) >> 20);
        } finally {
            for (RawConnection connection : connections) {
                connection.close();
            }
        }
    }

    private List<String> targets() {
        return List.of(
                "/v1/overview",
                "/v1/tree?path=/&sort=bytes",
                "/v1/tree?path=/queue",
                "/v1/tree?path=/queue&sort=modified",
                "/v1/tree?path=/queue&filter=77",
                "/v1/znode?path=/queue",
                "/v1/watchers?path=/locks",
                "/v1/sessions",
                "/v1/why?session=" + anySession,
                "/v1/locks",
                "/v1/top?view=clients",
                "/v1/top?view=paths",
                "/v1/top?view=watches",
                "/v1/top?view=slow");
    }

    private static Request.Create create(String path, int flags) {
        return new Request.Create(Request.CreateOp.CREATE, path, new byte[0], Acl.OPEN, flags, 0);
    }

    private void fill(Client client) throws IOException {
        Requests.fill(client, znodes - children);
        List<String> parents = List.of("/queue", "/locks");
        Requests.pipeline(client, parents.size(), 1, i -> create(parents.get(i), 0), true);
        Requests.pipeline(
                client,
                Math.ceilDiv(sessions, SESSIONS_PER_LOCK),
                100,
                i -> create("/locks/l" + i, 0),
                true);
        Requests.pipeline(
                client,
                Math.ceilDiv(children, MULTI_PARTS),
                4,
                i ->
                        new Request.Multi(
                                Collections.nCopies(
                                        Math.min(MULTI_PARTS, children - i * MULTI_PARTS),
                                        create("/queue/job-", PERSISTENT_SEQUENTIAL))),
                true);
    }

    private void openSessions(EnsembleCluster members)
            throws InterruptedException, ExecutionException {
        var next = new AtomicInteger();
        Callable<Boolean> opener =
                () -> {
                    for (int i = next.getAndIncrement(); i < sessions; i = next.getAndIncrement()) {
                        openSession(members.clientPort(i % members.ids().size() + 1), i);
                    }
                    return true;
                };
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<Boolean> each :
                    threads.invokeAll(Collections.nCopies(CONNECTING_THREADS, opener))) {
                each.get();
            }
        }
    }

    private void openSession(int port, int number) throws IOException {
        var connection = new RawConnection(port, 0);
        anySession = RawSessions.open(connection, SESSION_MILLIS).session();
        String lock = "/locks/l" + number / SESSIONS_PER_LOCK;
        RawSessions.call(connection, create(lock + "/lock-", EPHEMERAL_SEQUENTIAL));
        RawSessions.call(connection, new Request.Exists(lock + "/done-" + number, true));
        if (number < connected) {
            connections.add(connection);
        } else {
            connection.close();
        }
    }

    /// Prints one row. Meanwhile a client reads from the same member, and the member's probe is
    /// called.
    private static void measure(EnsembleCluster members, Client client, String target)
            throws Exception {
        var millis = new ArrayList<Double>();
        boolean isComplete = true;
        var isRunning = new AtomicBoolean(true);
        try (var threads = Executors.newCachedThreadPool()) {
            Future<Double> read =
                    threads.submit(() ->
                            slowestMillis(
                                    isRunning,
                                    () ->
                                            client.await(
                                                            client.send(
                                                                    new Request.Exists("/", false)))
                                                    .ok()));
            Future<Double> probe =
                    threads.submit(() -> slowestMillis(isRunning, () -> members.isReady(1)));
            try {
                for (int i = 0; i < REPEATS; i++) {
                    long startNanos = System.nanoTime();
                    String body = members.query(1, target);
                    millis.add((System.nanoTime() - startNanos) / 1e6);
                    Map<String, Object> reply = JSON.std.mapFrom(body);
                    isComplete &=
                            !Boolean.FALSE.equals(reply.get("complete"))
                                    && List.of().equals(reply.getOrDefault("missing", List.of()));
                }
            } finally {
                isRunning.set(false);
            }
            System.out.printf(
                    "| `%s` | %.0f | %.0f | %s | %.0f | %.0f |%n",
                    target.replaceAll("session=.*", "session=ID"),
                    millis.getFirst(),
                    Median.of(millis),
                    isComplete ? "yes" : "no",
                    read.get(),
                    probe.get());
        }
    }

    private static double slowestMillis(AtomicBoolean isRunning, Callable<Boolean> request)
            throws Exception {
        long slowestNanos = 0;
        do {
            long startNanos = System.nanoTime();
            if (!request.call()) {
                throw new IOException("a read or a probe failed during a query");
            }
            slowestNanos = Math.max(slowestNanos, System.nanoTime() - startNanos);
            Thread.sleep(5);
        } while (isRunning.get());
        return slowestNanos / 1e6;
    }
}
