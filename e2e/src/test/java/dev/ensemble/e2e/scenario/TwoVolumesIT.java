package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Service;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Members with separate volumes for log and snapshots: each volume is lost once, and each grows
/// without a restart. Then clients connect from outside of the cluster.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class TwoVolumesIT {
    private static final int MEMBERS = 3;
    private static final String SPEC =
            """
            replicas: 3
            config: {heartbeatTimeoutMillis: "2000"}
            update: {minReadySeconds: 2}
            storage: {log: {size: 1Gi}, snapshots: {size: 1Gi}}
            """;

    @Test
    void volumesAreLostAndGrowSeparately(Scenario story) {
        EnsembleView ensemble = story.apply("orders", SPEC);
        story.say("two volumes each: " + Report.seconds(story.awaitHealthy(ensemble, MEMBERS)));
        var steps = new Steps(story, ensemble);
        try (Clients clients = story.clients(ensemble)) {
            steps.lose("snapshots", clients);
            steps.lose("data", clients);
            steps.grow("{\"snapshots\":{\"size\":\"2Gi\"}}", "1Gi", "2Gi");
            steps.grow("{\"log\":{\"size\":\"3Gi\"}}", "3Gi", "2Gi");
            clients.awaitProgress();
            clients.finishAndCheck();
        }
        steps.clientsFromOutside();
        story.assertHealthy(ensemble, MEMBERS, 0);
    }

    private record Steps(Scenario story, EnsembleView ensemble) {
        /// Deletes one of a follower's two PVCs. The member cannot use the other volume alone and
        /// gets all data from the leader.
        void lose(String template, Clients clients) {
            String pod = ensemble.followers().getFirst();
            String pvc = template + "-" + pod;
            String incarnation = ensemble.incarnation(pod);
            String uid = ensemble.uid(pod);
            var pvcs = story.client().persistentVolumeClaims().inNamespace(story.namespace());
            String volume = pvcs.withName(pvc).require().getMetadata().getUid();
            pvcs.withName(pvc).delete();
            story.faults().delete(pod);
            Await.until(
                    pod + " with another volume",
                    () -> {
                        var now = pvcs.withName(pvc).get();
                        boolean another = now != null && !now.getMetadata().getUid().equals(volume);
                        return another && !uid.equals(ensemble.uids().get(pod)) ? "" : "not yet";
                    });
            Duration took = story.awaitHealthy(ensemble, MEMBERS);
            clients.awaitProgress();
            assertNotEquals(
                    incarnation, ensemble.incarnation(pod), "the member has a new incarnation");
            story.say("%s lost, healthy after %s".formatted(pvc, Report.seconds(took)));
        }

        /// Grows one kind of volume. No member may restart.
        void grow(String storage, String log, String snapshots) {
            Map<String, String> before = ensemble.uids();
            ensemble.setSpecField("storage", storage);
            List<Quantity> wanted =
                    Stream.of(log, log, log, snapshots, snapshots, snapshots)
                            .map(Quantity::new)
                            .toList();
            story.awaitVolumeSizes(wanted, Scenario.TIMEOUT);
            Duration took = story.awaitHealthy(ensemble, MEMBERS);
            assertEquals(before, ensemble.uids(), "no member restarts");
            story.say(
                    "volumes of %s and %s, healthy after %s"
                            .formatted(log, snapshots, Report.seconds(took)));
        }

        /// Clients connect to the nodes' addresses while the spec has an external listener.
        void clientsFromOutside() {
            Map<String, String> before = ensemble.uids();
            ensemble.setSpecField("listeners", "{\"external\":{\"type\":\"NodePort\"}}");
            Await.until("addresses", () -> external().isEmpty() ? "none yet" : "");
            story.checkClients(external());
            story.say("clients connected to " + external());
            ensemble.setSpecField("listeners", "{\"external\":{\"type\":\"None\"}}");
            Await.until(
                    "no Service for them",
                    () ->
                            story.object(Service.class, ensemble.name() + "-external").get() == null
                                    ? external()
                                    : "it is there");
            assertEquals(before, ensemble.uids(), "no member restarts");
        }

        private String external() {
            return ensemble.status().path("endpoints").path("external").asText();
        }
    }
}
