package dev.ensemble.server.it;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.shell.client.Client;
import dev.ensemble.server.shell.client.ConnectString;
import dev.ensemble.server.shell.client.Response;

import org.HdrHistogram.Histogram;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/// Benchmark of writes to an ensemble with very many znodes, while its members store their state
/// and while they do not: latency, counted from the time at which each write was due.
///
/// `dev.ensemble.server.it.StoringBenchmark [znodes [seconds [writes a second [options]]]]`, the
/// last for the JVM of each member.
final class StoringBenchmark {
    private static final int MEMBERS = 3;
    private static final int SESSION_MILLIS = 60_000;
    private static final int CHILDREN = 1000;
    private static final int IN_FLIGHT = 8;
    private static final int MAX_PENDING = 5000;
    private static final int WARM_UP_SECONDS = 30;

    /// A line that a member logs when it has stored its state.
    private static final Pattern STORED =
            Pattern.compile("time=(\\S+) .* millis=\"(\\d+)\" msg=state stored");

    /// @param dueMillis when the write was due, in ms since 1970
    private record Write(long dueMillis, long nanos) {}

    /// A time in which some member stored its state, in ms since 1970.
    private record Storing(long from, long to) {
        boolean contains(Write write) {
            return write.dueMillis >= from && write.dueMillis <= to;
        }
    }

    private StoringBenchmark() {}

    private static String path(int number) {
        return "/m" + number / CHILDREN + "/" + number % CHILDREN;
    }

    private static Request.Write create(String path) {
        return new Request.Create(Request.CreateOp.CREATE, path, new byte[100], Acl.OPEN, 0, 0);
    }

    /// Creates the znodes, all children of one parent by one request.
    private static void fill(Client client, int znodes) throws IOException {
        var inFlight = new ArrayDeque<CompletableFuture<Response>>();
        for (int first = 0; first < znodes; first += CHILDREN) {
            if (inFlight.size() == IN_FLIGHT) {
                check(client.await(inFlight.remove()));
            }
            List<Request.Write> parts = new ArrayList<>();
            parts.add(create("/m" + first / CHILDREN));
            IntStream.range(first, Math.min(znodes, first + CHILDREN))
                    .forEach(number -> parts.add(create(path(number))));
            inFlight.add(client.send(new Request.Multi(parts)));
        }
        while (!inFlight.isEmpty()) {
            check(client.await(inFlight.remove()));
        }
    }

    private static void check(Response answer) {
        if (!answer.ok()) {
            throw new IllegalStateException("a request failed: " + answer.codeName());
        }
    }

    /// Writes to random znodes at a steady rate.
    private static List<Write> write(Client client, int znodes, int seconds, int rate)
            throws InterruptedException {
        var random = new SplittableRandom(1);
        int count = seconds * rate;
        long[] nanos = new long[count];
        long start = System.nanoTime();
        long startMillis = System.currentTimeMillis();
        var free = new Semaphore(MAX_PENDING);
        for (int i = 0; i < count; i++) {
            int number = i;
            long due = start + TimeUnit.SECONDS.toNanos(1) * i / rate;
            while (System.nanoTime() < due) {
                LockSupport.parkNanos(due - System.nanoTime());
            }
            var set = new Request.SetData(path(random.nextInt(znodes)), new byte[100], -1);
            free.acquire();
            var _ =
                    client.send(set)
                            .whenComplete((answer, failure) -> {
                                nanos[number] =
                                        failure == null && answer.ok()
                                                ? System.nanoTime() - due
                                                : -1;
                                free.release();
                            });
        }
        free.acquire(MAX_PENDING);
        if (LongStream.of(nanos).anyMatch(each -> each < 0)) {
            throw new IllegalStateException("some writes failed");
        }
        return IntStream.range(0, count)
                .mapToObj(i -> new Write(startMillis + 1000L * i / rate, nanos[i]))
                .toList();
    }

    private static List<Storing> storing(MemberProcesses members) throws IOException {
        List<Storing> all = new ArrayList<>();
        for (int id : members.ids()) {
            for (String line : Files.readAllLines(members.logFile(id))) {
                Matcher stored = STORED.matcher(line);
                if (stored.find()) {
                    long end = Instant.parse(stored.group(1)).toEpochMilli();
                    all.add(new Storing(end - Long.parseLong(stored.group(2)), end));
                }
            }
        }
        return all;
    }

    private static void print(
            String name, List<Write> writes, List<Storing> storing, boolean isStoring) {
        var latency = new Histogram(3);
        for (Write write : writes) {
            if (storing.stream().anyMatch(each -> each.contains(write)) == isStoring) {
                latency.recordValue(write.nanos);
            }
        }
        System.out.printf(
                "%s: %d writes, p50 %.2f ms, p99 %.1f ms, p99.9 %.1f ms, longest %.0f ms%n",
                name,
                latency.getTotalCount(),
                latency.getValueAtPercentile(50) / 1e6,
                latency.getValueAtPercentile(99) / 1e6,
                latency.getValueAtPercentile(99.9) / 1e6,
                latency.getMaxValue() / 1e6);
    }

    public static void main(String[] args) throws Exception {
        int znodes = args.length > 0 ? Integer.parseInt(args[0]) : 10_000_000;
        int seconds = args.length > 1 ? Integer.parseInt(args[1]) : 180;
        int rate = args.length > 2 ? Integer.parseInt(args[2]) : 2000;
        Path folder = Files.createTempDirectory("storing");
        try (var members = new MemberProcesses(folder, MEMBERS)) {
            members.useLauncher(
                    "-Xmx"
                            + Math.max(1000, znodes / 2000)
                            + "m "
                            + (args.length > 3 ? args[3] : ""));
            members.startAll().awaitAllSynced();
            var where = ConnectString.parse("127.0.0.1:" + members.clientPort(1));
            try (Client client =
                    Client.start(where, SESSION_MILLIS, new ZooKeeperBenchmark.Silent())) {
                client.awaitConnected(SESSION_MILLIS);
                long start = System.nanoTime();
                fill(client, znodes);
                System.out.printf(
                        "%d znodes created in %.0f s%n", znodes, (System.nanoTime() - start) / 1e9);
                write(client, znodes, WARM_UP_SECONDS, rate);
                double before = processorMillis(members);
                List<Write> writes = write(client, znodes, seconds, rate);
                System.out.printf(
                        "processor time of all members for each write: %.0f us%n",
                        (processorMillis(members) - before) * 1e3 / writes.size());
                List<Storing> storing = storing(members);
                print("while a member stores its state", writes, storing, true);
                print("otherwise", writes, storing, false);
            }
        }
    }

    private static double processorMillis(MemberProcesses members) {
        return members.ids().stream()
                .mapToDouble(id -> StartupBenchmark.processorMillis(members.process(id)))
                .sum();
    }
}
