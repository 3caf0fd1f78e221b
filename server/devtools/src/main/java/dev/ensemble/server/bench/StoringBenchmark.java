package dev.ensemble.server.bench;

import dev.ensemble.server.bench.cluster.EnsembleCluster;
import dev.ensemble.server.bench.cluster.ProcessUsage;
import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.bench.load.Requests;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.shell.client.Client;

import org.HdrHistogram.Histogram;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/// `ensemble bench storing`. Latency is measured from the time at which each write was due.
@Command(
        name = "storing",
        description =
                "Measures the latency of writes to an ensemble with very many"
                        + " znodes, while its members write a checkpoint and otherwise.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class StoringBenchmark extends ClusterBenchmark {
    @Option(
            names = "--znodes",
            paramLabel = "N",
            defaultValue = "10000000",
            description =
                    "Number of znodes. Each member gets 500 bytes of heap for each"
                            + " (${DEFAULT-VALUE}).")
    private int znodes;

    @Option(
            names = "--seconds",
            paramLabel = "N",
            defaultValue = "180",
            description = "Duration of the measurement (${DEFAULT-VALUE}).")
    private int seconds;

    @Option(
            names = "--warm-up",
            paramLabel = "SECONDS",
            defaultValue = "30",
            description = "Load before the measurement (${DEFAULT-VALUE}).")
    private int warmUp;

    @Option(
            names = "--rate",
            paramLabel = "N",
            defaultValue = "2000",
            description = "Writes per second (${DEFAULT-VALUE}).")
    private int rate;

    @Option(
            names = "--java-options",
            paramLabel = "OPTIONS",
            description = "More JVM options for the members, separated by blanks.")
    private String javaOptions = "";

    private static final int MAX_PENDING = 5000;

    /// The line that a member logs after it has written a checkpoint.
    private static final Pattern STORED =
            Pattern.compile("time=(\\S+) .* millis=\"(\\d+)\" msg=checkpoint written");

    /// @param dueMillis when the write was due, in ms since 1970
    private record Write(long dueMillis, long nanos) {}

    /// An interval in which some member wrote a checkpoint, in ms since 1970.
    private record Storing(long from, long to) {
        boolean contains(Write write) {
            return write.dueMillis >= from && write.dueMillis <= to;
        }
    }

    /// Writes to random znodes at a steady rate.
    private List<Write> write(Client client, int duration)
            throws IOException, InterruptedException {
        var random = new SplittableRandom(1);
        int count = duration * rate;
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
            var set = new Request.SetData(Requests.path(random.nextInt(znodes)), new byte[100], -1);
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
            throw new IOException("some writes failed");
        }
        return IntStream.range(0, count)
                .mapToObj(i -> new Write(startMillis + 1000L * i / rate, nanos[i]))
                .toList();
    }

    private static List<Storing> storing(EnsembleCluster members) throws IOException {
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

    @Override
    void validate() {
        check("--znodes", znodes, 1, 100_000_000);
        check("--seconds", seconds, 1, 3600);
        check("--warm-up", warmUp, 0, 3600);
        check("--rate", rate, 1, 100_000);
    }

    @Override
    void measure(Testbed testbed) throws IOException, InterruptedException {
        EnsembleCluster members = testbed.ensemble();
        members.javaOptions("-Xmx" + Math.max(1000, znodes / 2000) + "m " + javaOptions);
        members.startAll();
        try (Client client = Requests.connect(members.address(1))) {
            long start = System.nanoTime();
            Requests.fill(client, znodes);
            System.out.printf(
                    "%d znodes created in %.0f s%n", znodes, (System.nanoTime() - start) / 1e9);
            var _ = write(client, warmUp);
            double before = cpuMillis(members);
            List<Write> writes = write(client, seconds);
            System.out.printf(
                    "CPU time of all members for each write: %.0f us%n",
                    (cpuMillis(members) - before) * 1e3 / writes.size());
            List<Storing> storing = storing(members);
            print("while a member stores its state", writes, storing, true);
            print("otherwise", writes, storing, false);
        }
    }

    private static double cpuMillis(EnsembleCluster members) {
        return members.ids().stream()
                .mapToDouble(id -> ProcessUsage.cpuMillis(members.process(id)))
                .sum();
    }
}
