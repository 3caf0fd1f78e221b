package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Scaling with obstacles: an even number of members is rejected, no node accepts new members, the
/// leader is among the removed members, a remaining member is down, and a rolling restart is in
/// progress.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
@ResourceLock(Scenario.NODES)
class ScalingIT {

    @Test
    void scalingIsSafeWhenSomethingFails(Scenario story) {
        EnsembleView ensemble = story.orders(3);
        story.awaitHealthy(ensemble, 3);
        try (Clients clients = story.clients(ensemble)) {
            var steps = new Steps(story, ensemble, clients);
            steps.evenNumber();
            steps.noNodeTakesThem();
            steps.scale(5);
            steps.leaderIsTheHighest();
            steps.scale(5);
            steps.deadMemberStays();
            steps.inTheMiddleOfARoll();
            clients.finishAndCheck();
        }
        story.assertHealthy(ensemble, 3, 0);
    }

    private record Steps(Scenario story, EnsembleView ensemble, Clients clients) {
        void evenNumber() {
            IllegalStateException rejection =
                    assertThrows(IllegalStateException.class, () -> kubectlScale(4));
            String said = String.valueOf(rejection.getMessage());
            assertTrue(said.contains("allowEvenReplicas"), said);
            assertEquals(3, ensemble.pods().size());
            story.say("kubectl scale --replicas=4 is refused: " + said);
        }

        private void kubectlScale(int replicas) {
            story.kubectl("scale", "ens", ensemble.name(), "--replicas=" + replicas);
        }

        void scale(int replicas) {
            kubectlScale(replicas);
            Duration took = story.awaitHealthy(ensemble, replicas);
            clients.awaitProgress();
            assertEquals(replicas, ensemble.voters(), "voters");
            story.say("kubectl scale to %d: %s".formatted(replicas, Report.seconds(took)));
        }

        /// New members that cannot run get no vote, and can be removed again.
        void noNodeTakesThem() {
            List<String> nodes = story.nodeNames();
            try {
                nodes.forEach(node -> story.faults().cordon(node, true));
                kubectlScale(5);
                Await.until(
                        "the new members to wait for a node",
                        () ->
                                ensemble.pods().size() == 5
                                        ? ensemble.missingReason("Unschedulable")
                                        : ensemble.pods().size() + " pods");
                Await.staysTrue(() -> assertEquals(3, ensemble.voters(), "voters"));
                clients.awaitProgress();
                kubectlScale(3);
                story.awaitHealthy(ensemble, 3);
            } finally {
                nodes.forEach(node -> story.faults().cordon(node, false));
            }
            assertEquals(3, ensemble.voters(), "voters");
            story.say("unschedulable new members got no vote and were removed");
        }

        void leaderIsTheHighest() {
            story.transferLeadership(ensemble, ensemble.name() + "-4");
            scale(3);
            story.say("the leader was among the removed members and handed over first");
        }

        /// While a remaining member is down, no healthy member loses its vote.
        void deadMemberStays() {
            String pod = ensemble.name() + "-0";
            String node = story.faults().node(pod);
            story.faults().cordon(node, true);
            try {
                story.faults().deleteAtOnce(pod);
                Await.until(
                        pod + " to be out",
                        () ->
                                ensemble.status().path("quorum").path("synced").asInt() == 4
                                        ? ""
                                        : "synced is not 4");
                kubectlScale(3);
                Await.until(
                        "the operator to report what it waits for",
                        () ->
                                ensemble.status()
                                                .path("operation")
                                                .path("waitingFor")
                                                .toString()
                                                .contains(pod)
                                        ? ""
                                        : ensemble.status().path("operation").toString());
                Await.staysTrue(() -> assertEquals(5, ensemble.voters(), "voters"));
                story.say("waits: " + ensemble.status().path("operation"));
                clients.awaitProgress();
            } finally {
                story.faults().cordon(node, false);
            }
            Duration took = story.awaitHealthy(ensemble, 3);
            assertEquals(3, ensemble.voters(), "voters");
            story.say("%s is back, to 3 in %s".formatted(pod, Report.seconds(took)));
        }

        /// Scales to 5 after the first of three restarts, and back to 3 while the new members
        /// start. All changes must complete.
        void inTheMiddleOfARoll() {
            Map<String, String> before = ensemble.requestRestart();
            ensemble.awaitFirstRestart(before);
            kubectlScale(5);
            Await.until(
                    "more members",
                    () -> ensemble.pods().size() == 5 ? "" : ensemble.pods().size() + " pods");
            kubectlScale(3);
            Duration took =
                    Await.until(
                            "three new members",
                            Scenario.ROLLOUT_TIMEOUT,
                            () -> {
                                if (!ensemble.unchangedPods(before).isEmpty()) {
                                    return ensemble.unchangedPods(before)
                                            + " were not restarted yet";
                                }
                                return ensemble.missingForReadiness(3);
                            });
            clients.awaitProgress();
            assertEquals(3, ensemble.voters(), "voters");
            story.say("3 to 5 to 3 during a rolling restart: %s".formatted(Report.seconds(took)));
        }
    }
}
