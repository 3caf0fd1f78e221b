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
    private static final Duration A_WHILE = Duration.ofSeconds(20);
    private static final String ID = "ensemble.dev/ensemble-id";

    @Test
    void ensemblesAreDeletedAndCreatedAgain(Scenario story) {
        var steps = new Steps(story);
        steps.madeAgain();
        steps.foreignVolumes();
        steps.volumesGoToo();
    }

    private record Steps(Scenario story) {
        private static final String SPEC =
                "{replicas: 3, config: {heartbeatTimeoutMillis: \"2000\"}, update:"
                        + " {minReadySeconds: 2}}";

        /// Deletes and recreates the ensemble twice, the second time without a running operator.
        /// All data must still exist.
        void madeAgain() {
            EnsembleView ensemble = story.apply("orders", SPEC);
            story.awaitHealthy(ensemble, 3);
            String id = ensemble.status().path("ensembleId").asText();
            try (Clients clients = story.clients(ensemble)) {
                clients.awaitProgress();
                clients.finishAndCheck();
            }
            int znodes = ensemble.znodes();
            goodbye(ensemble);
            story.apply("orders", SPEC);
            Duration took = story.awaitHealthy(ensemble, 3);
            theSame(ensemble, id, znodes);
            story.report().say("deleted and created again: healthy after " + Report.seconds(took));
            scaleOperator(0);
            goodbye(ensemble);
            story.apply("orders", SPEC);
            scaleOperator(1);
            took = story.awaitHealthy(ensemble, 3);
            theSame(ensemble, id, znodes);
            story.report().say("the same without the operator: " + Report.seconds(took));
            try (Clients clients = story.clients(ensemble)) {
                clients.awaitProgress();
                clients.awaitProgress();
                clients.finishAndCheck();
            }
            story.assertHealthy(ensemble, 3, 0);
            goodbye(ensemble);
        }

        private static void theSame(EnsembleView ensemble, String id, int znodes) {
            assertEquals(id, ensemble.status().path("ensembleId").asText(), "the ensemble");
            assertEquals(znodes, ensemble.znodes(), "znodes");
        }

        private void goodbye(EnsembleView ensemble) {
            delete(ensemble.name());
            gone(ensemble);
        }

        private void delete(String name) {
            story.kubectl("delete", "ens", name, "--wait=false");
        }

        private void gone(EnsembleView ensemble) {
            Await.until(
                    ensemble.name() + " gone",
                    Scenario.TIMEOUT,
                    () -> ensemble.pods().isEmpty() ? "" : ensemble.uids().keySet() + " are there");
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
                    Scenario.TIMEOUT,
                    () -> {
                        int there =
                                story.client()
                                        .pods()
                                        .inNamespace(Operator.NAMESPACE)
                                        .list()
                                        .getItems()
                                        .size();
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
            delete("passing");
            Await.until(
                    "its volumes gone",
                    Scenario.TIMEOUT,
                    () -> pvcs("passing").isEmpty() ? "" : "they are there");
            story.report().say("with whenDeleted: Delete the volumes went too");
        }

        private List<PersistentVolumeClaim> pvcs(String ensemble) {
            return story
                    .client()
                    .persistentVolumeClaims()
                    .inNamespace(story.namespace())
                    .list()
                    .getItems()
                    .stream()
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
            EnsembleView ensemble = story.apply("orders", SPEC);
            Await.until(
                    "the foreign volume to be refused",
                    Scenario.TIMEOUT,
                    () -> ensemble.missingReason("ForeignData"));
            for (long i = 0; i < A_WHILE.toSeconds(); i++) {
                Await.sleep(Duration.ofSeconds(1));
                assertEquals(List.of(), ensemble.pods(), "members with a foreign volume");
            }
            mark("data-orders-1", id);
            Duration took = story.awaitHealthy(ensemble, 3);
            story.report()
                    .say(
                            "a foreign volume was refused; healthy after the correction in "
                                    + Report.seconds(took));
            goodbye(ensemble);
        }

        private void mark(String pvc, String id) {
            story.kubectl("annotate", "--overwrite", "pvc", pvc, ID + "=" + id);
        }
    }
}
