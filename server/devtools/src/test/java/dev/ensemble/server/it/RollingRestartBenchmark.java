package dev.ensemble.server.it;

import dev.ensemble.server.Repository;
import dev.ensemble.server.admin.AdminToken;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Benchmark of planned restarts: the requests that applications see fail while the three members
/// are drained and restarted one after the other, the leader last. The clients are of ZooKeeper's
/// Java library, Curator and kazoo, and reach the members through one address, like a Service of
/// Kubernetes.
///
/// `dev.ensemble.server.it.RollingRestartBenchmark [restarts [clients [pauseMillis]]]`; kazoo needs
/// `python3` with the package `kazoo`. See `docs/clients.md`.
final class RollingRestartBenchmark implements AutoCloseable {
    private static final String KAZOO = "server/src/test/foreign/kazoo_writers.py";

    private static final int TIMEOUT_SECONDS = 600;

    private final MemberProcesses members;
    private final ServiceProxy service;
    private final Map<String, List<RestartWriter>> writers = new LinkedHashMap<>();
    private @Nullable Process kazoo;

    private RollingRestartBenchmark(Path folder) throws IOException {
        members = new MemberProcesses(folder, 3);
        service = new ServiceProxy(members);
    }

    private void start(int clients, int pauseMillis) throws Exception {
        members.startAll();
        awaitReady();
        kazoo =
                new ProcessBuilder(
                                "python3",
                                Repository.file(KAZOO).toString(),
                                service.address(),
                                "" + clients,
                                "" + pauseMillis)
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
        List<RestartWriter> java = new ArrayList<>();
        List<RestartWriter> curator = new ArrayList<>();
        for (int i = 0; i < clients; i++) {
            java.add(RestartWriter.java(service.address(), "/java-" + i, pauseMillis));
            curator.add(RestartWriter.curator(service.address(), "/curator-" + i, pauseMillis));
        }
        writers.put("ZooKeeper's Java client", java);
        writers.put("Curator", curator);
        writers.values().forEach(each -> each.forEach(Thread::start));
    }

    private void restartAll() throws Exception {
        List<Integer> order = new ArrayList<>(members.ids());
        int leader = members.awaitLeader();
        order.removeIf(id -> id == leader);
        order.add(leader);
        for (int id : order) {
            drain(id);
            members.terminate(id);
            members.start(id);
            awaitReady();
        }
    }

    private void awaitReady() throws InterruptedException {
        members.await(
                "ready members",
                () -> service.ready().size() == members.ids().size(),
                TIMEOUT_SECONDS);
    }

    private void drain(int id) throws IOException, InterruptedException {
        HttpResponse<String> answer =
                members.send(
                        id,
                        "/v1/drain",
                        HttpRequest.newBuilder()
                                .header(
                                        "Authorization",
                                        "Bearer " + AdminToken.read(members.tokenFile(id)))
                                .POST(HttpRequest.BodyPublishers.noBody()));
        if (answer.statusCode() != 200) {
            throw new IllegalStateException("refused: " + answer.body());
        }
    }

    private void report() throws Exception {
        Process python = Objects.requireNonNull(kazoo);
        for (var each : writers.entrySet()) {
            var totals = new RestartWriter.Totals(0, 0, 0, 0);
            for (RestartWriter writer : each.getValue()) {
                totals = totals.plus(writer.finish());
            }
            report(each.getKey(), totals);
        }
        python.getOutputStream().close();
        String counts = new String(python.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (python.waitFor() == 0) {
            long[] sums =
                    Arrays.stream(counts.strip().split(" ")).mapToLong(Long::parseLong).toArray();
            report("kazoo", new RestartWriter.Totals(sums[0], sums[1], sums[2], sums[3]));
        }
    }

    private static void report(String library, RestartWriter.Totals totals) {
        System.out.printf(
                "%s: %d writes, %d connections ended, %d requests failed, %d of them were done%n",
                library,
                totals.acknowledged(),
                totals.disconnects(),
                totals.failed(),
                totals.done());
    }

    @Override
    public void close() throws IOException {
        if (kazoo != null) {
            kazoo.destroy();
        }
        service.close();
        members.close();
    }

    public static void main(String[] args) throws Exception {
        int restarts = args.length > 0 ? Integer.parseInt(args[0]) : 10;
        int clients = args.length > 1 ? Integer.parseInt(args[1]) : 16;
        int pauseMillis = args.length > 2 ? Integer.parseInt(args[2]) : 0;
        Path folder = Files.createTempDirectory("rolling-restart");
        System.out.println("members' logs: " + folder);
        try (var benchmark = new RollingRestartBenchmark(folder)) {
            benchmark.start(clients, pauseMillis);
            for (int i = 0; i < restarts; i++) {
                benchmark.restartAll();
            }
            benchmark.report();
        }
    }
}
