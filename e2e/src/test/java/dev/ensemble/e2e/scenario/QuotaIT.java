package dev.ensemble.e2e.scenario;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.time.Duration;

/// A namespace whose ResourceQuota requires CPU and memory limits for every container. The
/// condition names the missing field; once it is set, members start and a backup Job runs.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class QuotaIT {
    @Test
    void quotaNamesTheFieldsThatItNeeds(Scenario story) {
        story.applyYaml(
                """
                apiVersion: v1
                kind: ResourceQuota
                metadata: {name: team}
                spec: {hard: {limits.cpu: "8", limits.memory: 8Gi, requests.memory: 8Gi}}
                ---
                apiVersion: v1
                kind: PersistentVolumeClaim
                metadata: {name: backups}
                spec:
                  accessModes: [ReadWriteOnce]
                  resources: {requests: {storage: 1Gi}}
                """);
        EnsembleView ensemble = story.orders(1);
        Await.untilContains(
                "the refusal",
                "Set spec.resources.limits.cpu",
                () ->
                        story.field(
                                "ens/orders",
                                "{.status.conditions[?(@.type==\"Ready\")].message}"));
        // The scenario sets other resources in the pod template, and only one of the two places is
        // valid.
        ensemble.setSpecField(
                "podTemplate", "{\"spec\":{\"resources\":{\"limits\":{\"cpu\":\"1\"}}}}");
        Duration took = story.awaitHealthy(ensemble, 1);
        story.say("healthy " + Report.seconds(took) + " after the limit was set");
        story.applyYaml(
                """
                apiVersion: ensemble.dev/v1alpha1
                kind: EnsembleBackup
                metadata: {name: now}
                spec:
                  ensembleRef: {name: orders}
                  destination: {claim: {name: backups}}
                """);
        story.kubectl("wait", "--for=condition=Ready", "ensbak/now", Scenario.TIMEOUT_OPTION);
        story.say("a backup ran under the quota");
    }
}
