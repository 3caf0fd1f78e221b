package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.VolumeNodeAffinity;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Restores a backup into a running ensemble on its existing volumes, with `kubectl ensemble
/// recover`.
///
/// Volumes of the test cluster are bound to nodes. The backup's volume is on the node of the last
/// member, so the operator has to choose that member's volume.
@ExtendWith(ScenarioExtension.class)
@Tag("long")
class RestoreInPlaceIT {
    @Test
    void runningEnsembleIsRestoredToItsBackup(Scenario story) {
        EnsembleView ensemble =
                story.apply("orders", "{replicas: 3, config: {heartbeatTimeoutMillis: \"2000\"}}");
        story.awaitHealthy(ensemble, 3);
        story.applyYaml(
                """
                apiVersion: v1
                kind: PersistentVolumeClaim
                metadata:
                  name: backups
                  annotations: {volume.kubernetes.io/selected-node: %s}
                spec:
                  accessModes: [ReadWriteOnce]
                  resources: {requests: {storage: 1Gi}}
                """
                        .formatted(ensemble.pods().getLast().getSpec().getNodeName()));
        String said = story.plugin("backup", "orders", "--claim=backups", "--wait=240");
        story.say("kubectl ensemble backup:\n" + said);
        String backup = found(said, "EnsembleBackup (\\S+)");
        int then = ensemble.znodes();
        story.checkClients(ensemble);
        int now = ensemble.znodes();
        assertTrue(now > then, now + " znodes after " + then);

        String plan = story.plugin("recover", "orders", "--from-backup", backup, "--wait=120");
        story.say("kubectl ensemble recover:\n" + plan);
        assertEquals(now, ensemble.znodes(), "a plan without approval changes nothing");
        String member = found(plan, "on the volume of (orders-[0-9])");
        assertEquals(
                where(story, "backups"),
                where(story, "data-" + member),
                "volumes on the same node");
        String approved =
                story.plugin("recover", "orders", "--approve", found(plan, "--approve (\\S+)"));
        String recovery = found(approved, "EnsembleRecovery (\\S+?);");
        Duration took =
                Await.until(
                        "the end of the recovery",
                        () -> {
                            GenericKubernetesResource is = recovery(story, recovery);
                            return "Recovered".equals(is.get("status", "phase"))
                                    ? ""
                                    : is.<String>get("status", "message");
                        });
        story.say("restored on the volume of %s in %s".formatted(member, Report.seconds(took)));
        story.awaitHealthy(ensemble, 3);
        assertEquals(then, ensemble.znodes(), "znodes as in the backup");
        assertEquals(3, ensemble.voters());
        story.checkClients(ensemble);
        story.assertHealthy(ensemble, 3, 0);
    }

    private static GenericKubernetesResource recovery(Scenario story, String name) {
        return story.client()
                .genericKubernetesResources("ensemble.dev/v1alpha1", "EnsembleRecovery")
                .inNamespace(story.namespace())
                .withName(name)
                .require();
    }

    /// Returns the nodes that can mount a PVC's volume.
    private static @Nullable VolumeNodeAffinity where(Scenario story, String pvc) {
        String volume =
                story.object(PersistentVolumeClaim.class, pvc).require().getSpec().getVolumeName();
        return story.client()
                .persistentVolumes()
                .withName(volume)
                .require()
                .getSpec()
                .getNodeAffinity();
    }

    private static String found(String text, String pattern) {
        Matcher matcher = Pattern.compile(pattern).matcher(text);
        assertTrue(matcher.find(), () -> "no '" + pattern + "' in: " + text);
        return matcher.group(1);
    }
}
