package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.ResourceQuota;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/// Rolling restarts that cannot continue: a missing image, a crash at startup, a quota that denies
/// the next pod. At most one member is down, and fixing the cause is enough to continue.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class StuckRolloutIT {
    private static final int MEMBERS = 3;

    @Test
    void stuckRolloutStopsAfterOneMember(Scenario story) {
        EnsembleView ensemble = story.orders(3);
        story.awaitHealthy(ensemble, MEMBERS);
        try (Clients clients = story.clients(ensemble)) {
            var steps = new Steps(story, ensemble, clients);
            steps.badImage();
            steps.crash();
            steps.quota();
            clients.finishAndCheck();
        }
        story.assertHealthy(ensemble, MEMBERS, 0);
    }

    private record Steps(Scenario story, EnsembleView ensemble, Clients clients) {
        void badImage() {
            Map<String, String> before = ensemble.uids();
            ensemble.setSpecField("version", "\"0.0.0-none\"");
            stopsAfterOne(
                    "an image that is not there",
                    before,
                    () -> ensemble.missingReason("ImagePullFailed"));
            ensemble.setSpecField("version", "\"%s\"".formatted(story.settings().version()));
            rollsOn("the image", before, 1);
        }

        void crash() {
            Map<String, String> before = ensemble.uids();
            ensemble.setSpecField("jvm", "{\"options\":[\"-XX:NoSuchOption\"]}");
            stopsAfterOne(
                    "a start that crashes", before, () -> ensemble.missingReason("CanaryFailed"));
            ensemble.setSpecField("jvm", Scenario.FAST_START_JVM);
            rollsOn("the option", before, 1);
        }

        /// The quota keeps the three existing pods and denies new ones.
        void quota() {
            story.applyYaml(
                    """
                    apiVersion: v1
                    kind: ResourceQuota
                    metadata: {name: too-small}
                    spec: {hard: {pods: "2"}}
                    """);
            Await.until(
                    "the quota to be counted",
                    () ->
                            story.object(ResourceQuota.class, "too-small")
                                            .require()
                                            .getStatus()
                                            .getUsed()
                                            .containsKey("pods")
                                    ? ""
                                    : "no count yet");
            Map<String, String> before = ensemble.requestRestart();
            stopsAfterOne(
                    "a quota that refuses its pod",
                    before,
                    () -> ensemble.missingReason("PodRefused"));
            story.object(ResourceQuota.class, "too-small").delete();
            rollsOn("the quota", before, MEMBERS);
        }

        private int restarted(Map<String, String> before) {
            return MEMBERS - ensemble.unchangedPods(before).size();
        }

        /// One member is down, a condition gives the reason, and the other members are not
        /// restarted.
        private void stopsAfterOne(
                String what, Map<String, String> before, Supplier<String> reason) {
            Await.until(what + " in the status", reason);
            List<String> untouched = ensemble.unchangedPods(before);
            assertEquals(MEMBERS - 1, untouched.size(), "members that were not restarted");
            Await.staysTrue(() ->
                    assertEquals(
                            untouched, ensemble.unchangedPods(before), "no other member restarts"));
            clients.awaitProgress();
            story.say("%s: stopped after one member, and clients continued".formatted(what));
        }

        /// After the fix the restart continues, and no user has to delete pods.
        ///
        /// @param atLeast minimum number of restarted members
        private void rollsOn(String what, Map<String, String> before, int atLeast) {
            Duration took =
                    Await.until(
                            "all well with %s corrected".formatted(what),
                            Scenario.ROLLOUT_TIMEOUT,
                            () -> {
                                if (restarted(before) < atLeast) {
                                    return "%d of %d restarted"
                                            .formatted(restarted(before), atLeast);
                                }
                                String missing = ensemble.missing("UpToDate");
                                return missing.isEmpty()
                                        ? ensemble.missingForHealth(MEMBERS)
                                        : missing;
                            });
            clients.awaitProgress();
            story.say("%s corrected: healthy after %s".formatted(what, Report.seconds(took)));
        }
    }
}
