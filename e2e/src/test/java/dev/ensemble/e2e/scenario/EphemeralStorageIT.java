package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.util.List;

/// A single member without a PVC starts again empty after its pod is deleted, and clients reach it
/// through its own external Service.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class EphemeralStorageIT {
    private static final String SPEC =
            """
            replicas: 1
            storage: {type: Ephemeral}
            listeners: {external: {type: NodePort, perMember: {}}}
            """;

    @Test
    void ensembleFormsAgainAfterLosingItsPod(Scenario story) {
        EnsembleView ensemble = story.apply("orders", SPEC);
        story.awaitHealthy(ensemble, 1);
        assertEquals(List.of(), story.volumeSizes());

        String uid = ensemble.uid("orders-0");
        story.faults().delete("orders-0");
        Await.until(
                "a new pod",
                () -> uid.equals(ensemble.uids().getOrDefault("orders-0", uid)) ? "not yet" : "");
        story.awaitHealthy(ensemble, 1);

        String external = ensemble.status().path("endpoints").path("external").asText();
        story.checkClients(external);
    }
}
