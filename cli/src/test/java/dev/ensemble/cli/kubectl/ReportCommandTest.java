package dev.ensemble.cli.kubectl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;

import dev.ensemble.cli.SharedSerialization;
import dev.ensemble.server.tool.common.CommandFailure;

import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import picocli.CommandLine;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.ZipFile;

/// `kubectl ensemble report` against a mock API server. Every credential in it contains `hunter2`.
@EnableKubernetesMockClient(
        https = false,
        kubernetesClientBuilderCustomizer = SharedSerialization.class)
final class ReportCommandTest {
    private static final String CUSTOM = "/apis/ensemble.dev/v1alpha1/namespaces/shop/";
    private static final String CORE = "/api/v1/namespaces/shop/";
    private static final String OF_ORDERS = "?labelSelector=app.kubernetes.io%2Finstance%3Dorders";

    private static final String ENSEMBLE =
            """
            {apiVersion: ensemble.dev/v1alpha1, kind: Ensemble,
             metadata: {name: orders, namespace: shop,
               annotations: {kubectl.kubernetes.io/last-applied-configuration: hunter2}},
             spec: {config: {tickTime: "1234", ssl.keyStore.password: hunter2},
               jvm: {options: [-Djavax.net.ssl.trustStorePassword=hunter2]}},
             status: {phase: Degraded}}
            """;

    private static final String PODS =
            """
            items:
            - metadata: {name: orders-0, labels: {app.kubernetes.io/name: ensemble}}
              spec:
                volumes: [{name: tls, secret: {secretName: orders-keys}}]
                containers:
                - name: server
                  args: [--password, hunter2, --url, "https://me:hunter2@example.com"]
                  env: [{name: ANYTHING, value: hunter2}, {name: JDK_JAVA_OPTIONS, value: -Xmx77m}]
              status: {phase: Running, containerStatuses: [{name: server, restartCount: 1}]}
            - metadata: {name: unrelated-application, labels: {app.kubernetes.io/name: web}}
            """;

    @SuppressWarnings("NullAway.Init") // Set by the extension.
    private KubernetesMockServer server;

    @TempDir private Path directory;
    private final StringWriter err = new StringWriter();

    @BeforeEach
    void fillCluster() throws IOException {
        serveYaml(CUSTOM + "ensembles/orders", ENSEMBLE);
        serveYaml(
                CUSTOM + "ensembles", "{items: [" + ENSEMBLE + ", {metadata: {name: unrelated}}]}");
        serveYaml(
                CUSTOM + "ensemblebackups",
                """
                items:
                - {metadata: {name: nightly}, spec: {ensembleRef: {name: orders}}}
                - {metadata: {name: unrelated-backup}, spec: {ensemble: other}}
                """);
        serveYaml(CORE + "pods" + OF_ORDERS, PODS);
        serveYaml(
                CORE + "events",
                """
                items:
                - {involvedObject: {name: orders-0}, reason: BackOff}
                - {involvedObject: {name: unrelated-application}, reason: Pulled}
                """);
        String log = CORE + "pods/orders-0/log?container=server&tailLines=10000";
        serve(log, 200, "started with db.password=hunter2\nleading in epoch 7\n");
        serve(log + "&previous=true", 200, "out of memory\n");
        serve(CORE + "pods/orders-0:8080/proxy/v1/status", 200, "{\"role\": \"leader\"}");
        serve(
                CORE + "services" + OF_ORDERS,
                403,
                new StatusBuilder().withCode(403).withMessage("services is forbidden").build());
        serveYaml(
                "/api/v1/namespaces/ensemble-system/pods?labelSelector=app.kubernetes.io%2Fname%3Densemble-operator",
                "{items: [{metadata: {name: op}, status: {containerStatuses: [{name:"
                        + " operator}]}}]}");
        serve(
                "/api/v1/namespaces/ensemble-system/pods/op/log?container=operator&tailLines=10000",
                200,
                "reconciled\n");
    }

    @Test
    void containsObjectsEventsStatusesAndLogs() throws IOException {
        Map<String, String> files = report();
        Map.of(
                        "objects/ensembles.yaml", "Degraded",
                        "objects/ensemblebackups.yaml", "nightly",
                        "objects/pods.yaml", "orders-keys",
                        "events.yaml", "BackOff",
                        "members/orders-0.json", "leader",
                        "logs/orders-0/server.log", "leading in epoch 7",
                        "logs/orders-0/server.previous.log", "out of memory",
                        "operator/logs/op/operator.log", "reconciled",
                        "missing.txt", "services is forbidden")
                .forEach((file, text) ->
                        assertTrue(
                                files.getOrDefault("orders/" + file, "").contains(text),
                                () -> file + " in " + files));
        assertFalse(files.toString().contains("unrelated"), files::toString);
        assertTrue(err.toString().contains("services is forbidden"), err::toString);
    }

    @Test
    void containsNoCredentialsAndReadsNoSecret() throws Exception {
        String all = report().toString();
        assertFalse(all.contains("hunter2"), all);
        assertTrue(all.contains("1234") && all.contains("-Xmx77m"), all);
        for (int i = server.getRequestCount(); i > 0; i--) {
            assertFalse(server.takeRequest().getPath().contains("secrets"));
        }
    }

    @Test
    void keepsAnExistingFile() throws IOException {
        Path file = Files.writeString(directory.resolve("report.zip"), "mine");
        assertEquals(1, run(file));
        assertTrue(err.toString().contains("already exists"), err::toString);
        assertEquals("mine", Files.readString(file));
    }

    private Map<String, String> report() throws IOException {
        Path file = directory.resolve("report.zip");
        assertEquals(0, run(file), err::toString);
        assertEquals(List.of("report.zip"), List.of(directory.toFile().list()));
        var files = new TreeMap<String, String>();
        try (var zip = new ZipFile(file.toFile())) {
            for (var entry : Collections.list(zip.entries())) {
                files.put(
                        entry.getName(),
                        new String(zip.getInputStream(entry).readAllBytes(), UTF_8));
            }
        }
        return files;
    }

    private int run(Path file) {
        var plugin = new KubectlPlugin(_ -> server.createClient(new SharedSerialization()));
        return CommandFailure.reportedBy(new CommandLine(plugin))
                .setOut(new PrintWriter(new StringWriter()))
                .setErr(new PrintWriter(err, true))
                .execute("-n", "shop", "report", "orders", "--output", file.toString());
    }

    private void serveYaml(String path, String yaml) throws IOException {
        serve(path, 200, new YAMLMapper().readTree(yaml).toString());
    }

    private void serve(String path, int code, Object body) {
        server.expect().get().withPath(path).andReturn(code, body).always();
    }
}
