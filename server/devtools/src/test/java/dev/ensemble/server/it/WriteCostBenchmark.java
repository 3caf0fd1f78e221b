package dev.ensemble.server.it;

import dev.ensemble.server.bench.load.LoadGenerator;
import dev.ensemble.server.bench.load.LoadPlan;
import dev.ensemble.server.it.IdleBenchmark.Usage;
import dev.ensemble.server.shell.client.ConnectString;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;

/// Benchmark of single writes: processor time and wake-ups for each write, by role and thread, as
/// Linux counts them. Counts stay the same on a busy machine, where times do not.
///
/// `dev.ensemble.server.it.WriteCostBenchmark [seconds [clients]]`; see `docs/dev/testing.md`. Each
/// client has one write in flight.
final class WriteCostBenchmark {
    private static final int MEMBERS = 3;
    private static final int WARM_UP_SECONDS = 20;

    private record Cost(String role, String thread) {}

    private WriteCostBenchmark() {}

    private static long write(MemberProcesses members, int clients, int seconds) throws Exception {
        return LoadGenerator.run(
                        new LoadPlan(
                                ConnectString.parse(members.connectString()),
                                clients,
                                1,
                                0,
                                0,
                                100,
                                1000,
                                Duration.ZERO,
                                Duration.ofSeconds(seconds),
                                1,
                                members.pids(),
                                1))
                .operations();
    }

    /// {@return the usage since the start of all members by role and thread, those of one kind
    /// together}
    private static Map<Cost, Usage> usage(MemberProcesses members, int leader) throws IOException {
        var all =
                new TreeMap<Cost, Usage>(
                        Comparator.comparing(Cost::role).thenComparing(Cost::thread));
        for (int id : members.ids()) {
            String role = id == leader ? "leader" : "followers";
            IdleBenchmark.usage(members.process(id).pid())
                    .forEach((name, used) ->
                            all.merge(
                                    new Cost(role, name.replaceAll("[-#0-9 ]+$", "")),
                                    used,
                                    Usage::plus));
        }
        return all;
    }

    public static void main(String[] args) throws Exception {
        int seconds = args.length > 0 ? Integer.parseInt(args[0]) : 20;
        int clients = args.length > 1 ? Integer.parseInt(args[1]) : 1;
        Path folder = Files.createTempDirectory("writes");
        try (var members = new MemberProcesses(folder, MEMBERS)) {
            members.useLauncher(System.getProperty("ensemble.java", ""));
            members.startAll();
            members.awaitAllSynced();
            int leader = members.awaitLeader();
            write(members, clients, WARM_UP_SECONDS);
            Map<Cost, Usage> before = usage(members, leader);
            long writes = write(members, clients, seconds);
            Map<Cost, Usage> after = usage(members, leader);
            System.out.printf(
                    "%d writes%n%-10s %-16s %8s %8s%n", writes, "", "", "CPU us", "wakes");
            var none = new Usage(0, 0);
            var sum = new Usage(0, 0);
            for (Cost each : after.keySet()) {
                Usage used = after.get(each).minus(before.getOrDefault(each, none));
                sum = sum.plus(used);
                print(each.role(), each.thread(), used, writes);
            }
            print("all", "", sum, writes);
        }
    }

    private static void print(String role, String thread, Usage used, long writes) {
        double micros = used.nanos() / 1e3 / writes;
        double wakeUps = (double) used.wakeUps() / writes;
        if (role.equals("all") || micros >= 1 || wakeUps >= 0.05) {
            System.out.printf("%-10s %-16s %8.0f %8.2f%n", role, thread, micros, wakeUps);
        }
    }
}
