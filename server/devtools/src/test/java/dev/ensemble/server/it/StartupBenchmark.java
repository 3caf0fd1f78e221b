package dev.ensemble.server.it;

import dev.ensemble.server.bench.load.WriteProber;
import dev.ensemble.server.shell.client.Client;
import dev.ensemble.server.shell.client.ConnectString;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/// Benchmark of the start of a follower in an ensemble of three with znodes, started by the
/// launcher: the time until the follower acknowledges a write, its processor time until then and
/// until a while later, and its resident memory at that point.
///
/// `dev.ensemble.server.it.StartupBenchmark [rounds [znodes [options]...]]`; see
/// `docs/dev/testing.md`. Each argument after the number of znodes is a set of JVM options; the
/// sets take turns.
final class StartupBenchmark {
    private static final int MEMBERS = 3;
    private static final int SESSION_MILLIS = 60_000;

    /// Time after which work that a start postpones is done.
    private static final int LATER_SECONDS = 10;

    /// Measured values by set of options and name.
    private final Map<String, Map<String, List<Double>>> figures = new LinkedHashMap<>();

    private StartupBenchmark() {}

    private void note(String options, String figure, double value) {
        figures.computeIfAbsent(options, _ -> new LinkedHashMap<>())
                .computeIfAbsent(figure, _ -> new ArrayList<>())
                .add(value);
    }

    static double processorMillis(Process process) {
        return process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos() / 1e6;
    }

    private void restart(MemberProcesses members, String options) throws Exception {
        int follower = members.awaitLeader() == 1 ? 2 : 1;
        members.terminate(follower);
        members.useLauncher(options);
        long begin = System.nanoTime();
        members.start(follower);
        try (var prober = new WriteProber(members.clientPort(follower), "/w" + follower)) {
            while (prober.seen().acknowledged() == 0) {
                LockSupport.parkNanos(1_000_000);
            }
        }
        Process process = members.process(follower);
        note(options, "ms until a write", (System.nanoTime() - begin) / 1e6);
        note(options, "ms of processor until then", processorMillis(process));
        String threads = threads(process.pid());
        IdleBenchmark.pause(LATER_SECONDS);
        note(options, "ms of processor " + LATER_SECONDS + " s later", processorMillis(process));
        note(options, "MB resident then", ZooKeeperBenchmark.residentBytes(process.pid()) / 1e6);
        members.awaitAllSynced();
        System.out.printf("%s%n    %s%n", options, threads);
        figures.getOrDefault(options, Map.of())
                .forEach((figure, values) ->
                        System.out.printf("    %s: %.0f%n", figure, values.getLast()));
    }

    /// {@return the threads with the most processor time, in ms}
    private static String threads(long pid) throws IOException {
        return IdleBenchmark.usage(pid).entrySet().stream()
                .sorted(Comparator.comparingLong(each -> -each.getValue().nanos()))
                .limit(12)
                .map(each -> each.getKey() + " " + each.getValue().nanos() / 1_000_000)
                .collect(Collectors.joining(", "));
    }

    private void print() {
        figures.forEach((options, all) -> {
            System.out.printf("%nmedians with '%s'%n", options);
            all.forEach((figure, values) ->
                    System.out.printf(
                            "    %-40s %8.0f%n", figure, ZooKeeperBenchmark.median(values)));
        });
    }

    public static void main(String[] args) throws Exception {
        int rounds = args.length > 0 ? Integer.parseInt(args[0]) : 5;
        int znodes = args.length > 1 ? Integer.parseInt(args[1]) : 100_000;
        List<String> sets = args.length > 2 ? List.of(args).subList(2, args.length) : List.of("");
        Path folder = Files.createTempDirectory("starts");
        System.out.println("members' logs: " + folder);
        try (var members = new MemberProcesses(folder, MEMBERS)) {
            members.useLauncher("");
            members.startAll().awaitAllSynced();
            var where = ConnectString.parse(members.connectString());
            try (Client client =
                    Client.start(where, SESSION_MILLIS, new ZooKeeperBenchmark.Silent())) {
                client.awaitConnected(SESSION_MILLIS);
                ZooKeeperBenchmark.fill(client, znodes);
            }
            var starts = new StartupBenchmark();
            for (int round = 0; round < rounds; round++) {
                for (String options : sets) {
                    starts.restart(members, options);
                }
            }
            starts.print();
        }
    }
}
