package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Quantity;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.util.Collections;
import java.util.List;
import java.util.Map;

/// Under load, the operator replaces the leader's volume on request, then all volumes by smaller
/// ones.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class VolumeReplacementIT {
    private static final int MEMBERS = 3;
    private static final String SPEC =
            """
            replicas: 3
            config: {heartbeatTimeoutMillis: "2000"}
            update: {minReadySeconds: 2}
            storage: {log: {size: 2Gi}}
            inheritedMetadata: {labels: {cost-center: shop}}
            """;

    @Test
    void volumesAreReplacedOneAtATime(Scenario story) {
        EnsembleView ensemble = story.apply("orders", SPEC);
        story.awaitHealthy(ensemble, MEMBERS);
        try (Clients clients = story.clients(ensemble, Clients.Options.LONG_SESSIONS)) {
            clients.awaitProgress();
            replaceOnRequest(story, ensemble);
            shrink(story, ensemble);
            clients.awaitProgress();
            clients.finishAndCheck();
        }
        story.assertHealthy(ensemble, MEMBERS, 0);
    }

    private static void replaceOnRequest(Scenario story, EnsembleView ensemble) {
        Map<String, String> before = ensemble.uids();
        String leader = ensemble.leader();
        var pvc = story.object(PersistentVolumeClaim.class, "data-" + leader);
        String uid = pvc.require().getMetadata().getUid();
        story.kubectl("annotate", "pvc", "data-" + leader, "ensemble.dev/replace=true");
        Await.until(
                "a new PVC for " + leader,
                () -> {
                    PersistentVolumeClaim now = pvc.get();
                    return now != null && !uid.equals(now.getMetadata().getUid()) ? "" : "not yet";
                });
        story.say(
                "one volume replaced, healthy after "
                        + Report.seconds(story.awaitHealthy(ensemble, MEMBERS)));
        assertEquals(
                MEMBERS - 1, ensemble.unchangedPods(before).size(), "no other member restarts");
        assertEquals("shop", pvc.require().getMetadata().getLabels().get("cost-center"));
    }

    private static void shrink(Scenario story, EnsembleView ensemble) {
        ensemble.setSpecField("storage", "{\"allowReplacement\":true,\"log\":{\"size\":\"1Gi\"}}");
        List<Quantity> wanted = Collections.nCopies(MEMBERS, new Quantity("1Gi"));
        story.awaitVolumeSizes(wanted, Scenario.ROLLOUT_TIMEOUT);
        story.say(
                "all volumes replaced, healthy after "
                        + Report.seconds(story.awaitHealthy(ensemble, MEMBERS)));
    }
}
