package dev.ensemble.server.bench;

import dev.ensemble.server.bench.cluster.EnsembleCluster;
import dev.ensemble.server.bench.cluster.Library;
import dev.ensemble.server.bench.cluster.ServiceProxy;
import dev.ensemble.server.bench.cluster.Testbed;
import dev.ensemble.server.bench.load.StockClient;
import dev.ensemble.server.testkit.SteadyWriter;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/// `ensemble bench rolling-restart`. The clients reach the members through one address, like a
/// Kubernetes Service.
@Command(
        name = "rolling-restart",
        description =
                "Drains and restarts three members one after the other, the leader last, and counts"
                    + " the requests that fail for clients of ZooKeeper's Java library, Curator and"
                    + " kazoo.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class RollingRestartBenchmark extends ClusterBenchmark {
    private static final String KAZOO_SCRIPT = "kazoo_writers.py";

    @Option(
            names = "--restarts",
            paramLabel = "N",
            defaultValue = "10",
            description = "Rolling restarts (${DEFAULT-VALUE}).")
    private int restarts;

    @Option(
            names = "--clients",
            paramLabel = "N",
            defaultValue = "16",
            description = "Clients of each library (${DEFAULT-VALUE}).")
    private int clients;

    @Option(
            names = "--pause",
            paramLabel = "MILLIS",
            defaultValue = "0",
            description = "Pause of a client between two requests (${DEFAULT-VALUE}).")
    private int pauseMillis;

    @Option(
            names = "--kazoo",
            description = "Also run clients of kazoo. Needs python3 with the package kazoo.")
    private boolean withKazoo;

    @Override
    void validate() {
        check("--restarts", restarts, 1, 1000);
        check("--clients", clients, 1, 1000);
        check("--pause", pauseMillis, 0, 10_000);
    }

    @Override
    List<Library> libraries() {
        return List.of(Library.ZOOKEEPER, Library.CURATOR);
    }

    @Override
    void measure(Testbed testbed) throws Exception {
        EnsembleCluster members = testbed.ensemble();
        members.startAll();
        try (var service = new ServiceProxy(members)) {
            awaitEndpoints(members, service);
            Process kazoo = withKazoo ? startKazoo(testbed, service.address()) : null;
            List<StockClient> java = new ArrayList<>();
            List<StockClient> curator = new ArrayList<>();
            for (int i = 0; i < clients; i++) {
                java.add(StockClient.java(service.address(), "/java-" + i, pauseMillis));
                curator.add(StockClient.curator(service.address(), "/curator-" + i, pauseMillis));
            }
            List<SteadyWriter> all =
                    Stream.concat(java.stream(), curator.stream())
                            .map(StockClient::writer)
                            .toList();
            all.forEach(SteadyWriter::start);
            members.await("writes", () -> all.stream().allMatch(each -> each.acknowledged() > 0));
            for (int i = 0; i < restarts; i++) {
                restartAll(members, service);
            }
            print("ZooKeeper's Java client", finish(java));
            print("Curator", finish(curator));
            if (kazoo != null) {
                print("kazoo", finish(kazoo));
            }
        }
    }

    private static void restartAll(EnsembleCluster members, ServiceProxy service)
            throws IOException {
        int leader = members.awaitLeader();
        for (int id :
                members.ids().stream().sorted(Comparator.comparing(id -> id == leader)).toList()) {
            members.order(id, "/v1/drain", "");
            var _ = members.terminate(id);
            members.start(id);
            members.awaitReady();
            awaitEndpoints(members, service);
        }
    }

    private static void awaitEndpoints(EnsembleCluster members, ServiceProxy service)
            throws IOException {
        members.await("ready members", () -> service.ready().equals(members.ids()));
    }

    private Process startKazoo(Testbed testbed, String address) throws IOException {
        Path script = testbed.directory().resolve(KAZOO_SCRIPT);
        try (InputStream in = RollingRestartBenchmark.class.getResourceAsStream(KAZOO_SCRIPT)) {
            Files.copy(Objects.requireNonNull(in, KAZOO_SCRIPT), script);
        }
        return testbed.start(
                new ProcessBuilder(
                                "python3",
                                script.toString(),
                                address,
                                "" + clients,
                                "" + pauseMillis)
                        .redirectError(ProcessBuilder.Redirect.INHERIT));
    }

    private static StockClient.Totals finish(List<StockClient> clients) throws Exception {
        var totals = new StockClient.Totals(0, 0, 0, 0);
        List<String> problems = new ArrayList<>();
        for (StockClient client : clients) {
            totals = totals.plus(client.finish(problems::add));
        }
        if (!problems.isEmpty()) {
            throw new IOException("a client has given up: " + problems.getFirst());
        }
        return totals;
    }

    private static StockClient.Totals finish(Process kazoo)
            throws IOException, InterruptedException {
        kazoo.getOutputStream().close();
        String counts = new String(kazoo.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (kazoo.waitFor() != 0) {
            throw new IOException("the kazoo clients exited with status " + kazoo.exitValue());
        }
        long[] sums = Arrays.stream(counts.strip().split(" ")).mapToLong(Long::parseLong).toArray();
        return new StockClient.Totals(sums[0], sums[1], sums[2], sums[3]);
    }

    private static void print(String library, StockClient.Totals totals) {
        System.out.printf(
                "%s: %d writes, %d connections closed, %d requests failed, %d of them were done%n",
                library,
                totals.acknowledged(),
                totals.disconnects(),
                totals.failed(),
                totals.done());
    }
}
