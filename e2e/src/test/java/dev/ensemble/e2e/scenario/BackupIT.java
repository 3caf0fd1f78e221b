package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;

/// Takes a backup to a PVC under load. Then the ensemble and all its volumes are deleted, and a new
/// ensemble starts from the backup.
@ExtendWith(ScenarioExtension.class)
class BackupIT {
    private static final String PVC =
            """
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: backups}
            spec:
              accessModes: [ReadWriteOnce]
              resources: {requests: {storage: 1Gi}}
            """;

    private static final String BACKUP =
            """
            apiVersion: ensemble.dev/v1alpha1
            kind: EnsembleBackup
            metadata: {name: before-the-fire}
            spec:
              ensemble: orders
              destination: {claim: {name: backups, path: daily}}
            """;

    @Test
    void backupRestoresAnEnsembleAfterLossOfAllVolumes(Scenario story) {
        EnsembleView before =
                story.apply("orders", "{replicas: 3, config: {heartbeatTimeoutMillis: \"2000\"}}");
        story.awaitHealthy(before, 3);
        int znodes;
        try (Clients clients = story.clients(before)) {
            clients.awaitProgress();
            story.applyYaml(PVC);
            story.applyYaml(BACKUP);
            Duration took = Await.until("the backup", () -> missing(status(story)));
            clients.awaitProgress();
            clients.finishAndCheck();
            story.say("a backup under load, verified, in " + Report.seconds(took));
        }
        Map<?, ?> backup = status(story);
        assertEquals("daily/before-the-fire.ensemble", backup.get("file"));
        znodes = ((Number) Objects.requireNonNull(backup.get("znodes"))).intValue();
        loseAll(story);

        EnsembleView after =
                story.apply(
                        "orders",
                        "{replicas: 3, config: {heartbeatTimeoutMillis: \"2000\"}, bootstrap:"
                                + " {fromBackup: {claim: backups, file:"
                                + " daily/before-the-fire.ensemble}}}");
        story.say(
                "an ensemble of the same name started from the backup in "
                        + Report.seconds(story.awaitHealthy(after, 3)));
        assertEquals(3, after.voters());
        int now = after.znodes();
        // The backup may contain ephemerals of old sessions, which are removed after the restore.
        // These clients have only a few.
        assertTrue(now > znodes / 2 && now <= znodes, now + " znodes of " + znodes);
        story.checkClients(after);
        story.assertHealthy(after, 3, 0);
    }

    private static void loseAll(Scenario story) {
        story.kubectl("delete", "ensemble", "orders", "--wait=true");
        Await.until(
                "the members to go",
                () -> {
                    String pods =
                            story.kubectl(
                                    "get",
                                    "pods",
                                    "-l",
                                    "app.kubernetes.io/name=ensemble",
                                    "-o",
                                    "name");
                    return pods.contains("pod/") ? pods : "";
                });
        story.kubectl("delete", "pvc", "-l", "app.kubernetes.io/name=ensemble", "--wait=true");
    }

    private static Map<?, ?> status(Scenario story) {
        GenericKubernetesResource found =
                story.client()
                        .genericKubernetesResources("ensemble.dev/v1alpha1", "EnsembleBackup")
                        .inNamespace(story.namespace())
                        .withName("before-the-fire")
                        .get();
        return found != null
                        && found.getAdditionalProperties().get("status") instanceof Map<?, ?> is
                ? is
                : Map.of();
    }

    private static String missing(Map<?, ?> status) {
        return "Complete".equals(status.get("phase")) ? "" : "the backup is " + status;
    }
}
