package dev.ensemble.operator.controller.ensemble;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

import dev.ensemble.operator.memberclient.EnsembleClient.StatusAnswer;
import dev.ensemble.operator.tool.Main;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Benchmarks one operator process with many idle ensembles: memory, CPU time and requests to the
/// API server.
///
/// Not part of the build; `docs/dev/testing.md` has the command. The system properties `ensembles`,
/// `minutes` and `megabytes` set its size. API server and members are simulated in this process.
/// Members listen on port 8080 of addresses in 127.0.0.0/8, so that port must be free.
final class ManyEnsemblesBenchmark {
    private static final int MEMBERS = 3;
    private static final int ADMIN_PORT = 8080;
    private static final int SUBNET = 250;
    private static final long KILOBYTES = 1024;
    private static final String ENSEMBLES = "/apis/ensemble.dev/v1alpha1/ensembles";
    private static final ObjectMapper JSON = new ObjectMapper();

    private final int number = Integer.getInteger("ensembles", 200);
    private final InMemoryApiServer api =
            new InMemoryApiServer(
                    new StatefulSetController(ManyEnsemblesBenchmark::address)::control);
    private final Map<String, FakeEnsembleClient> members = new ConcurrentHashMap<>();

    @Test
    void operatorStaysWithinItsMemoryLimit() throws Exception {
        int megabytes = Integer.getInteger("megabytes", 256);
        assertTrue(
                run(Integer.getInteger("minutes", 5), megabytes),
                "the operator used more than " + megabytes + " MB");
    }

    private static String namespace(int ensemble) {
        return "team-%03d".formatted(ensemble);
    }

    private boolean run(int minutes, int megabytes) throws IOException, InterruptedException {
        HttpServer admin = HttpServer.create(new InetSocketAddress(ADMIN_PORT), 0);
        admin.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
        admin.createContext("/v1/status", this::answer);
        admin.start();
        for (int i = 0; i < number; i++) {
            ObjectNode ensemble =
                    JSON.createObjectNode()
                            .put("apiVersion", "ensemble.dev/v1alpha1")
                            .put("kind", "Ensemble");
            ensemble.putObject("metadata").put("name", "orders").put("namespace", namespace(i));
            ObjectNode spec = ensemble.putObject("spec").put("replicas", MEMBERS);
            // Certificates take minutes of CPU time, once, and no memory afterwards.
            spec.putObject("tls").putObject("peer").put("mode", "Disabled");
            api.write(ENSEMBLES, ensemble);
        }
        Process operator = start(megabytes);
        Runtime.getRuntime().addShutdownHook(new Thread(operator::destroy));
        try {
            long pid = operator.pid();
            while (ready() < number) {
                if (!operator.isAlive()) {
                    throw new IllegalStateException(
                            "the operator has ended with " + operator.exitValue());
                }
                TimeUnit.SECONDS.sleep(1);
            }
            System.out.printf(
                    "%d ensembles are ready, after %.0f s of processor time and with %d MB%n",
                    number, processorNanos(operator) / 1e9, memory(pid, "VmHWM"));
            TimeUnit.MINUTES.sleep(1);
            api.takeRequests();
            long nanos = processorNanos(operator);
            TimeUnit.MINUTES.sleep(minutes);
            double seconds = (processorNanos(operator) - nanos) / 1e9;
            Map<String, Integer> requests = api.takeRequests();
            int all = requests.values().stream().mapToInt(Integer::intValue).sum();
            long peak = memory(pid, "VmHWM");
            System.out.printf(
                    "in %d minutes at rest: %d API requests a minute, %.2f for each ensemble %s%n",
                    minutes, all / minutes, (double) all / minutes / number, requests);
            System.out.printf("processor time: %.1f s a minute%n", seconds / minutes);
            System.out.printf(
                    "resident memory: %d MB, at most %d MB since the start (limit %d MB)%n",
                    memory(pid, "VmRSS"), peak, megabytes);
            System.out.println("heap after a collection:");
            command("jcmd", Long.toString(pid), "GC.run");
            command("jcmd", Long.toString(pid), "GC.heap_info");
            if (Boolean.getBoolean("histogram")) {
                command("jcmd", Long.toString(pid), "GC.class_histogram");
            }
            return peak <= megabytes;
        } finally {
            operator.destroy();
            operator.waitFor();
            admin.stop(0);
            api.close();
        }
    }

    /// Starts the operator with a JVM that sizes itself as in a container with this limit.
    private Process start(int megabytes) throws IOException {
        Path kubeconfig = Files.createTempFile("kubeconfig", ".yaml");
        Files.writeString(kubeconfig, api.kubeconfig());
        kubeconfig.toFile().deleteOnExit();
        List<String> command = new ArrayList<>(List.of(tool("java")));
        command.addAll(chartOptions());
        Collections.addAll(
                command,
                "-XX:MaxRAM=" + megabytes + "m",
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                "operator",
                "--port",
                "0");
        ProcessBuilder builder =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(Path.of("target", "many-ensembles.log").toFile());
        builder.environment().put("KUBECONFIG", kubeconfig.toString());
        builder.environment().keySet().removeIf(each -> each.startsWith("JDK_JAVA"));
        return builder.start();
    }

    /// Returns the options that the chart gives to the operator's JVM.
    private static List<String> chartOptions() throws IOException {
        String name = "javaOptions:";
        return Files.readAllLines(Path.of("../charts/ensemble-operator/values.yaml")).stream()
                .filter(line -> line.startsWith(name))
                .map(line -> line.substring(name.length()).replace("\"", "").strip())
                .flatMap(line -> Stream.of(line.split(" ", -1)))
                .toList();
    }

    private static String tool(String name) {
        return Path.of(System.getProperty("java.home"), "bin", name).toString();
    }

    private static void command(String name, String... arguments)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(tool(name)));
        Collections.addAll(command, arguments);
        new ProcessBuilder(command).inheritIO().start().waitFor();
    }

    private static long processorNanos(Process process) {
        return process.info().totalCpuDuration().orElseThrow().toNanos();
    }

    /// Returns a line of `/proc/PID/status` in megabytes.
    private static long memory(long pid, String name) throws IOException {
        return Files.readAllLines(Path.of("/proc/" + pid + "/status")).stream()
                .filter(line -> line.startsWith(name + ":"))
                .mapToLong(line -> Long.parseLong(line.split("\\s+", -1)[1]) / KILOBYTES)
                .sum();
    }

    private int ready() {
        int ready = 0;
        for (int i = 0; i < number; i++) {
            ObjectNode ensemble =
                    Objects.requireNonNull(api.find(ENSEMBLES, namespace(i), "orders"));
            for (JsonNode condition : ensemble.path("status").path("conditions")) {
                if (condition.path("type").asText().equals("Ready")
                        && condition.path("status").asText().equals("True")) {
                    ready++;
                }
            }
        }
        return ready;
    }

    /// Responds as the member whose pod has the requested address.
    private void answer(HttpExchange exchange) throws IOException {
        String host = exchange.getRequestHeaders().getFirst("Host").replaceAll(":.*", "");
        String[] address = host.split("\\.", -1);
        String namespace =
                namespace(Integer.parseInt(address[1]) * SUBNET + Integer.parseInt(address[2]));
        int myid = Integer.parseInt(address[3]);
        FakeEnsembleClient ensemble =
                members.computeIfAbsent(
                        namespace,
                        _ -> {
                            var made = new FakeEnsembleClient();
                            made.readConfigFrom(() -> zooCfg(namespace));
                            return made;
                        });
        var known =
                (StatusAnswer.Known)
                        Objects.requireNonNull(
                                ensemble.askStatus(Map.of(myid, URI.create("http://" + host)))
                                        .get(myid));
        byte[] body = JSON.writeValueAsString(known.status()).getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(200, body.length);
        try (var out = exchange.getResponseBody()) {
            out.write(body);
        }
    }

    private String zooCfg(String namespace) {
        return Objects.requireNonNull(api.find("/api/v1/configmaps", namespace, "orders-config"))
                .path("data")
                .path("zoo.cfg")
                .asText();
    }

    private static String address(String namespace, int ordinal) {
        int ensemble = Integer.parseInt(namespace.replaceAll(".*-", ""));
        return "127.%d.%d.%d".formatted(ensemble / SUBNET, ensemble % SUBNET, ordinal + 1);
    }
}
