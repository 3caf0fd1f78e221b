package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Faults;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Day-two operations: an ensemble scales between 1 and 5 members under load, hibernates and
/// resumes, and is recovered after a permanent loss of its majority.
@ExtendWith(ScenarioExtension.class)
class DayTwoIT {
    @Test
    void ensembleScalesHibernatesAndIsRecovered(Scenario story) {
        EnsembleView ensemble = story.orders(1);
        story.say("from apply to Ready: " + Report.seconds(story.awaitHealthy(ensemble, 1)));
        var steps = new Steps(story, ensemble);
        try (Clients clients = story.clients(ensemble)) {
            for (int replicas : List.of(3, 5, 1, 3)) {
                steps.scale(clients, replicas);
            }
            clients.finishAndCheck();
        }
        steps.sleepAndWake();
        steps.loseMajorityAndRecover();
        story.checkClients(ensemble);
        story.assertHealthy(ensemble, 3, 0);
    }

    private record Steps(Scenario story, EnsembleView ensemble) {
        void scale(Clients clients, int replicas) {
            long failed = clients.failed();
            ensemble.setSpecField("replicas", Integer.toString(replicas));
            Duration took = story.awaitHealthy(ensemble, replicas);
            clients.awaitProgress();
            assertEquals(replicas, ensemble.voters(), "voters of the committed configuration");
            story.say(
                    "to %d members in %s, %d requests failed meanwhile"
                            .formatted(replicas, Report.seconds(took), clients.failed() - failed));
        }

        void sleepAndWake() {
            int before = ensemble.znodes();
            ensemble.setSpecField("storage", "{\"retention\": {\"whenDeleted\": \"Delete\"}}");
            ensemble.setSpecField("hibernate", "true");
            ensemble.awaitNoPods();
            // The data's lifetime is tied to the Ensemble, so it must survive the StatefulSet.
            story.kubectl("delete", "sts", ensemble.name());
            ensemble.setSpecField("storage", "{\"retention\": {\"whenDeleted\": \"Retain\"}}");
            ensemble.setSpecField("hibernate", "false");
            Duration took = story.awaitHealthy(ensemble, 3);
            int after = ensemble.znodes();
            assertEquals(before, after, "znodes before and after");
            story.say("resumed in " + Report.seconds(took));
        }

        /// Two of three members lose their volumes. The operator must wait for an approval, then
        /// continue with the data of the remaining member.
        void loseMajorityAndRecover() {
            int before = ensemble.znodes();
            String survivor = ensemble.name() + "-0";
            Map<String, String> uids = ensemble.uids();
            Faults faults = story.faults();
            for (int ordinal = 1; ordinal < 3; ordinal++) {
                assertEquals(1, faults.loseVolume(ensemble.name() + "-" + ordinal), "claims of it");
            }
            Await.until("the loss in the status", () -> ensemble.missing("RecoveryRequired"));
            story.say("a majority has lost its volumes, and RecoveryRequired says so");
            story.applyYaml(
                    """
                    apiVersion: ensemble.dev/v1alpha1
                    kind: EnsembleRecovery
                    metadata: {name: after-the-fire}
                    spec: {ensemble: %s}
                    """
                            .formatted(ensemble.name()));
            awaitPhase("Planned");
            assertEquals(survivor, recovery("status", "survivor", "member"));
            assertEquals(
                    uids.get(survivor),
                    ensemble.uid(survivor),
                    "a plan without approval changes nothing");
            story.say("plan: " + recovery("status", "message"));
            Await.until("an approved plan", this::approve);
            Duration took = story.awaitHealthy(ensemble, 3);
            awaitPhase("Recovered");
            int after = ensemble.znodes();
            assertEquals(before, after, "znodes before and after");
            assertEquals(3, ensemble.voters(), "voters after the recovery");
            story.say("recovered in " + Report.seconds(took));
        }

        private void awaitPhase(String phase) {
            Await.until(
                    "the recovery to be " + phase,
                    () ->
                            recovery("status", "phase").equals(phase)
                                    ? ""
                                    : recovery("status", "message"));
        }

        /// Approves the current plan. The plan changes when members report new facts, so this is
        /// retried until the approval is accepted.
        private String approve() {
            if (!recovery("status", "phase").equals("Planned")) {
                return "";
            }
            String plan = recovery("status", "plan");
            resource()
                    .patch(
                            PatchContext.of(PatchType.JSON_MERGE),
                            "{\"spec\":{\"approvedPlan\":\"%s\"}}".formatted(plan));
            return "approved: " + plan;
        }

        private Resource<GenericKubernetesResource> resource() {
            return story.client()
                    .genericKubernetesResources("ensemble.dev/v1alpha1", "EnsembleRecovery")
                    .inNamespace(story.namespace())
                    .withName("after-the-fire");
        }

        private String recovery(Object... path) {
            Object there = resource().require().get(path);
            return there == null ? "nothing yet" : there.toString();
        }
    }
}
