package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Operator;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.time.Duration;
import java.util.List;
import java.util.Objects;

/// Ensembles are deleted and recreated over their retained volumes, also while the operator is not
/// running. Other ensembles delete their volumes, or find a volume of a different ensemble.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class LifecycleIT {
    private static final String ID = "ensemble.dev/ensemble-id";

    @Test
    void ensemblesAreDeletedAndCreatedAgain(Scenario story) {
        var steps = new Steps(story);
        steps.madeAgain();
        steps.foreignVolumes();
        steps.volumesGoToo();
    }

    private record Steps(Scenario story) {

        /// Deletes and recreates the ensemble twice, the second time without a running operator.
        /// All data must still exist.
        void madeAgain() {
            EnsembleView ensemble = story.orders(3);
            story.awaitHealthy(ensemble, 3);
            String id = ensemble.status().path("ensembleId").asText();
            story.checkClients(ensemble);
            int znodes = ensemble.znodes();
            story.delete(ensemble);
            story.orders(3);
            Duration took = story.awaitHealthy(ensemble, 3);
            theSame(ensemble, id, znodes);
            story.say("deleted and created again: healthy after " + Report.seconds(took));
            scaleOperator(0);
            story.delete(ensemble);
            story.orders(3);
            scaleOperator(1);
            took = story.awaitHealthy(ensemble, 3);
            theSame(ensemble, id, znodes);
            story.say("the same without the operator: " + Report.seconds(took));
            try (Clients clients = story.clients(ensemble)) {
                clients.awaitProgress();
                clients.awaitProgress();
                clients.finishAndCheck();
            }
            story.assertHealthy(ensemble, 3, 0);
            story.delete(ensemble);
        }

        private static void theSame(EnsembleView ensemble, String id, int znodes) {
            assertEquals(id, ensemble.status().path("ensembleId").asText(), "the ensemble");
            assertEquals(znodes, ensemble.znodes(), "znodes");
        }

        private void scaleOperator(int replicas) {
            story.operator().markChanged();
            story.client()
                    .apps()
                    .deployments()
                    .inNamespace(Operator.NAMESPACE)
                    .list()
                    .getItems()
                    .forEach(deployment -> story.client().resource(deployment).scale(replicas));
            Await.until(
                    replicas + " operators",
                    () -> {
                        int there = story.operator().pods().size();
                        return there == replicas ? "" : there + " pods";
                    });
        }

        void volumesGoToo() {
            EnsembleView ensemble =
                    story.apply(
                            "passing",
                            """
                            replicas: 1
                            storage:
                              log: {size: 1Gi}
                              retention: {whenDeleted: Delete}
                            """);
            story.awaitHealthy(ensemble, 1);
            assertEquals(1, pvcs("passing").size());
            story.kubectl("delete", "ens", "passing", "--wait=false");
            Await.until(
                    "its volumes gone", () -> pvcs("passing").isEmpty() ? "" : "they are there");
            story.say("with whenDeleted: Delete the volumes went too");
        }

        private List<PersistentVolumeClaim> pvcs(String ensemble) {
            return story.list(PersistentVolumeClaim.class).stream()
                    .filter(c -> c.getMetadata().getName().startsWith("data-" + ensemble + "-"))
                    .toList();
        }

        /// The PVCs of `orders` still exist. One of them gets the id of another ensemble.
        void foreignVolumes() {
            assertEquals(3, pvcs("orders").size(), "volumes are kept");
            String id =
                    Objects.requireNonNull(
                            pvcs("orders").getFirst().getMetadata().getAnnotations().get(ID));
            mark("data-orders-1", "another-" + id);
            EnsembleView ensemble = story.orders(3);
            Await.until(
                    "the foreign volume to be refused",
                    () -> ensemble.missingReason("ForeignData"));
            Await.staysTrue(() ->
                    assertEquals(List.of(), ensemble.pods(), "members with a foreign volume"));
            mark("data-orders-1", id);
            Duration took = story.awaitHealthy(ensemble, 3);
            story.say(
                    "a foreign volume was refused; healthy after the correction in "
                            + Report.seconds(took));
            story.delete(ensemble);
        }

        private void mark(String pvc, String id) {
            story.kubectl("annotate", "--overwrite", "pvc", pvc, ID + "=" + id);
        }
    }
}
