package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Certificates;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.PreviousRelease;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.apps.StatefulSet;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Ensembles, a backup and a schedule that the previous release created keep working under the new
/// operator. Upgrading the operator restarts no member. Then the members are upgraded to the new
/// server and downgraded again, under load.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
@Isolated
class UpgradeIT {
    /// Uses only fields that the previous release has. The longer heartbeat timeout and the JVM
    /// option are for busy machines.
    private static final String RESOURCES =
            """
            apiVersion: ensemble.dev/v1alpha1
            kind: Ensemble
            metadata: {name: orders}
            spec:
              config: {heartbeatTimeoutMillis: "2000"}
              jvm: {options: ["-XX:TieredStopAtLevel=1"]}
              update: {minReadySeconds: 2}
            ---
            apiVersion: ensemble.dev/v1alpha1
            kind: Ensemble
            metadata: {name: secure}
            spec:
              replicas: 3
              config: {heartbeatTimeoutMillis: "2000"}
              jvm: {options: ["-XX:TieredStopAtLevel=1"]}
              update: {minReadySeconds: 2, maintenanceWindows: [{cron: "* * * * *", duration: 1h}]}
              tls: {peer: {}, client: {mode: Required}}
            ---
            apiVersion: ensemble.dev/v1alpha1
            kind: Ensemble
            metadata: {name: small}
            spec:
              replicas: 1
              observers: {replicas: 1}
              jvm: {options: ["-XX:TieredStopAtLevel=1"]}
              podTemplate:
                metadata: {labels: {team: payments}}
                spec:
                  nodeSelector: {kubernetes.io/os: linux}
                  tolerations: [{key: dedicated, operator: Exists}]
                  resources: {requests: {cpu: 100m, memory: 512Mi}, limits: {memory: 512Mi}}
            ---
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: backups}
            spec:
              accessModes: [ReadWriteOnce]
              resources: {requests: {storage: 1Gi}}
            ---
            apiVersion: ensemble.dev/v1alpha1
            kind: EnsembleBackupSchedule
            metadata: {name: often}
            spec:
              ensemble: orders
              cron: "* * * * *"
              tz: Europe/Berlin
              destination: {claim: {name: backups, path: often}}
              retention: {count: 2}
            """;

    private static final String BACKUP =
            """
            apiVersion: ensemble.dev/v1alpha1
            kind: EnsembleBackup
            metadata: {name: before}
            spec:
              ensemble: orders
              destination: {claim: {name: backups}}
            """;

    private static final Map<String, Integer> VOTERS = Map.of("orders", 3, "secure", 3, "small", 1);

    @Test
    void resourcesOfThePreviousReleaseLiveOn(Scenario story) {
        PreviousRelease previous = PreviousRelease.require(story.settings());
        story.operator().install(previous);
        story.say("operator of release " + previous.version());
        story.applyYaml(RESOURCES);
        var steps = new Steps(story, previous.version());
        steps.awaitAllHealthy();
        story.applyYaml(BACKUP);
        steps.awaitPhase("EnsembleBackup", "before", "Complete");
        steps.awaitScheduledBackup();

        try (Clients clients = story.clients(steps.view("orders"))) {
            steps.upgradeOperator();
            clients.awaitProgress();
            assertEquals(0, clients.failed(), "failed requests");
            steps.awaitScheduledBackup();
            steps.upgradeMembers(clients);
            clients.finishAndCheck();
        }
        steps.upgradeWithTls();
        steps.awaitAllHealthy();
        // The third one has had no writes, and so has no digests to compare.
        story.assertHealthy(steps.view("orders"), 3, 0);
        story.assertHealthy(steps.view("secure"), 3, 0);
    }

    /// @param previous version of the previous release
    private record Steps(Scenario story, String previous) {
        EnsembleView view(String name) {
            return new EnsembleView(story.client(), story.namespace(), name);
        }

        void awaitAllHealthy() {
            VOTERS.forEach((name, voters) -> story.awaitHealthy(view(name), voters));
        }

        /// Replaces the operator and its CRDs. No member may restart, and every resource must be
        /// valid.
        void upgradeOperator() {
            Map<String, String> pods = pods();
            Map<String, Long> generations = generations();
            story.operator().install();
            Await.until(
                    "today's operator to have seen all ensembles",
                    () ->
                            statefulSets().stream()
                                            .allMatch(each ->
                                                    each.getMetadata()
                                                            .getAnnotations()
                                                            .containsKey(
                                                                    "ensemble.dev/pod-defaults"))
                                    ? ""
                                    : "a StatefulSet is as before");
            awaitAllHealthy();
            // Long enough to notice a restart that the new operator would start.
            Await.sleep(Duration.ofSeconds(30));
            awaitAllHealthy();
            assertEquals(pods, pods(), "no member restarts");
            assertEquals(generations, generations(), "no pod template changes");
            VOTERS.keySet()
                    .forEach(name -> {
                        EnsembleView ensemble = view(name);
                        assertEquals("", ensemble.missing("UpToDate"), name);
                        assertEquals(
                                previous, ensemble.status().at("/version/current").asText(), name);
                    });
            // On any change, the whole resource is validated against the new CRD.
            story.applyYaml(RESOURCES);
            story.kubectl(
                    "label", "ensemble,ensemblebackup,ensemblebackupschedule", "--all", "seen=1");
            story.say("operator upgraded: no member restarted");
        }

        /// Upgrades the members to the new server, downgrades them, and upgrades them again.
        void upgradeMembers(Clients clients) {
            for (String version :
                    List.of(story.settings().version(), previous, story.settings().version())) {
                EnsembleView ensemble = view("orders");
                Map<String, String> before = ensemble.uids();
                long failed = clients.failed();
                long closed = clients.disconnects();
                ensemble.setSpecField("version", "\"" + version + "\"");
                Duration took = ensemble.awaitRollout("the members to run " + version, before, 3);
                clients.awaitProgress();
                assertEquals(version, ensemble.status().at("/version/current").asText());
                story.say(
                        "all members run %s after %s; %d connections ended and %d requests failed meanwhile"
                                .formatted(
                                        version,
                                        Report.seconds(took),
                                        clients.disconnects() - closed,
                                        clients.failed() - failed));
            }
        }

        /// A requested restart upgrades members whose spec names no version to the new server.
        void upgradeWithTls() {
            EnsembleView ensemble = view("secure");
            Path trusted = story.directory().resolve("trusted.pem");
            Certificates.trust(trusted, story.field("configmap/secure-ca", "{.data.ca\\.crt}"));
            try (Clients clients =
                    story.clients(ensemble, new Clients.Options(Clients.SESSION_MILLIS, trusted))) {
                Map<String, String> before = ensemble.requestRestart();
                ensemble.awaitRollout("the members with TLS to run the new release", before, 3);
                clients.awaitProgress();
                clients.finishAndCheck();
            }
            assertEquals(
                    story.settings().version(), ensemble.status().at("/version/current").asText());
            story.say("a requested restart brought today's server");
        }

        void awaitPhase(String kind, String name, String phase) {
            Await.until(
                    "%s %s to be %s".formatted(kind, name, phase),
                    () -> {
                        String now = field(kind, name, "phase");
                        return now.equals(phase) ? "" : "it is " + now;
                    });
        }

        /// Waits for one more backup of the schedule.
        void awaitScheduledBackup() {
            String before = field("EnsembleBackupSchedule", "often", "lastComplete");
            Await.until(
                    "a backup of the schedule",
                    () -> {
                        String now = field("EnsembleBackupSchedule", "often", "lastComplete");
                        return now.equals(before) ? "the last one is '%s'".formatted(now) : "";
                    });
            assertEquals("Active", field("EnsembleBackupSchedule", "often", "phase"));
        }

        private String field(String kind, String name, String field) {
            return story.kubectl("get", kind, name, "-o", "jsonpath={.status." + field + "}");
        }

        private Map<String, String> pods() {
            Map<String, String> uids = new TreeMap<>();
            VOTERS.keySet().stream()
                    .flatMap(name -> view(name).allPods().stream())
                    .forEach(pod ->
                            uids.put(pod.getMetadata().getName(), pod.getMetadata().getUid()));
            return uids;
        }

        private List<StatefulSet> statefulSets() {
            return story.list(StatefulSet.class);
        }

        private Map<String, Long> generations() {
            Map<String, Long> generations = new TreeMap<>();
            statefulSets()
                    .forEach(each ->
                            generations.put(
                                    each.getMetadata().getName(),
                                    each.getMetadata().getGeneration()));
            return generations;
        }
    }
}
