package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Certificates;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.SecretBuilder;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Migrates a running ZooKeeper to an ensemble with the commands of `docs/migrate-kubernetes.md`,
/// after a first attempt that is rolled back. Its clients keep the connect string and their
/// sessions.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class MigrationIT {
    private static final String MIGRATION =
            """
            apiVersion: ensemble.dev/v1alpha1
            kind: EnsembleMigration
            metadata: {name: from-zookeeper}
            spec:
              ensembleRef: {name: orders}
              from: {statefulSet: zookeeper%s}
            """;

    private static final String TLS = ", tls: {secretName: zookeeper-quorum}";

    @Test
    void zooKeeperMovesWithItsSessions(Scenario story) throws IOException {
        createCertificate(story);
        story.startZooKeeper("zookeeper-quorum");
        String servers = "zookeeper.%s.svc:2181".formatted(story.namespace());
        try (Clients clients = story.clients(servers, Clients.Options.LONG_SESSIONS)) {
            EnsembleView orders =
                    story.apply(
                            "orders",
                            """
                            replicas: 3
                            config: {heartbeatTimeoutMillis: "2000"}
                            update: {minReadySeconds: 2}
                            bootstrap: {fromMigration: true}
                            """);
            story.applyYaml(MIGRATION.formatted(""));
            Await.untilContains(
                    "the demand for a certificate",
                    "sslQuorum=true",
                    () -> field(story, "{.status.message}"));
            story.kubectl("delete", "ensmig/from-zookeeper");

            story.applyYaml(MIGRATION.formatted(TLS));
            awaitPhase(story, "Mirroring");
            clients.awaitProgress();

            story.kubectl("delete", "ensmig/from-zookeeper");
            Await.until(
                    "the mirror to end", () -> orders.allPods().isEmpty() ? "" : "it has a pod");
            clients.awaitProgress();
            story.say("the first try was undone; ZooKeeper's clients went on");

            story.applyYaml(MIGRATION.formatted(TLS));
            awaitPhase(story, "Mirroring");
            moveClients(story);
            clients.awaitProgress();
            story.say("all clients are served by the mirror");

            String plan = field(story, "{.status.plan}");
            story.kubectl(
                    "patch",
                    "ensmig/from-zookeeper",
                    "--type=merge",
                    "-p",
                    "{\"spec\": {\"approvedPlan\": \"%s\"}}".formatted(plan));
            awaitPhase(story, "Moved");
            story.kubectl("scale", "statefulset/zookeeper", "--replicas=0");
            clients.awaitProgress();
            story.awaitHealthy(orders, 3);
            assertEquals(3, orders.voters());
            clients.awaitProgress();
            clients.finishAndCheck();
            story.assertHealthy(orders, 3, 0);
        }
        connectByOldNames(story);
    }

    /// Creates the Secret that servers and mirror share. ZooKeeper reads key and certificate from
    /// one file.
    private static void createCertificate(Scenario story) throws IOException {
        String suffix = ".%s.svc.cluster.local".formatted(story.namespace());
        Map<String, String> signed =
                new Certificates(story.directory().resolve("authority"))
                        .sign(
                                "*.zookeeper-headless",
                                "*.zookeeper-headless" + suffix,
                                "*.orders-peers" + suffix);
        Base64.Decoder decoder = Base64.getDecoder();
        story.cluster()
                .client()
                .resource(
                        new SecretBuilder()
                                .withNewMetadata()
                                .withName("zookeeper-quorum")
                                .withNamespace(story.namespace())
                                .endMetadata()
                                .withData(signed)
                                .addToStringData(
                                        "tls.pem",
                                        new String(
                                                        decoder.decode(signed.get("tls.key")),
                                                        StandardCharsets.US_ASCII)
                                                + new String(
                                                        decoder.decode(signed.get("tls.crt")),
                                                        StandardCharsets.US_ASCII))
                                .build())
                .create();
    }

    /// A client whose connect string names ZooKeeper's pods reaches the members.
    private static void connectByOldNames(Scenario story) {
        Await.untilContains(
                "the old names", "resolve to its members", () -> field(story, "{.status.message}"));
        String servers =
                IntStream.range(0, 3)
                        .mapToObj(each ->
                                "zookeeper-%d.zookeeper-headless.%s.svc:2181"
                                        .formatted(each, story.namespace()))
                        .collect(Collectors.joining(","));
        story.checkClients(servers);
        story.say("clients connected by the names of ZooKeeper's pods");
    }

    private static void moveClients(Scenario story) {
        story.kubectl(
                "patch",
                "service",
                "zookeeper",
                "--type=json",
                "-p",
                "[{\"op\": \"replace\", \"path\": \"/spec/selector\", \"value\":"
                        + " {\"app.kubernetes.io/name\": \"ensemble\","
                        + " \"app.kubernetes.io/instance\": \"orders\"}}]");
        story.kubectl("rollout", "restart", "statefulset/zookeeper");
        story.kubectl("rollout", "status", "statefulset/zookeeper", Scenario.TIMEOUT_OPTION);
    }

    private static String field(Scenario story, String path) {
        return story.field("ensmig/from-zookeeper", path);
    }

    private static void awaitPhase(Scenario story, String wanted) {
        Await.until(
                "the phase " + wanted,
                () -> {
                    List<String> now =
                            List.of(
                                    field(story, "{.status.phase}|{.status.message}")
                                            .split("\\|", 2));
                    return now.getFirst().equals(wanted) ? "" : String.join(": ", now);
                });
    }
}
