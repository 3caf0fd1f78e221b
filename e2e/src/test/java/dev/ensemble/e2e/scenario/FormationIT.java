package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.Pod;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

import java.time.Duration;
import java.util.List;

/// Formation with obstacles: one node too few, names that do not resolve, crash-looping members
/// that are hibernated and resumed. Also five members at once.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
@Isolated
class FormationIT {

    @Test
    void ensemblesFormDespiteObstacles(Scenario story) {
        var steps = new Steps(story);
        steps.oneNodeTooFew();
        steps.namesDoNotResolve();
        steps.crashLoopingAndAsleep();
        steps.five();
    }

    private record Steps(Scenario story) {

        /// Two of three members must not form an ensemble.
        void oneNodeTooFew() {
            List<String> nodes = story.nodeNames();
            EnsembleView ensemble;
            story.faults().cordon(nodes.getLast(), true);
            try {
                ensemble =
                        story.apply(
                                "orders",
                                """
                                replicas: 3
                                availability: {spread: {hosts: Required}}
                                config: {heartbeatTimeoutMillis: "2000"}
                                """);
                Await.until(
                        "two members to run, and one to wait",
                        () -> {
                            long running =
                                    ensemble.pods().stream().filter(Steps::isRunning).count();
                            return running == nodes.size() - 1
                                    ? ensemble.missingReason("Unschedulable")
                                    : running + " run";
                        });
                Await.staysTrue(() -> {
                    assertEquals("", ensemble.leader(), "no leader with two of three members");
                    assertEquals("", ensemble.status().path("bootstrapped").asText(), "formed");
                });
            } finally {
                story.faults().cordon(nodes.getLast(), false);
            }
            Duration took = story.awaitHealthy(ensemble, 3);
            story.say(
                    "two of three did not form; with the third %s".formatted(Report.seconds(took)));
            story.delete(ensemble);
        }

        private static boolean isRunning(Pod pod) {
            return "Running".equals(pod.getStatus().getPhase());
        }

        /// No name resolves while the ensemble is created.
        void namesDoNotResolve() {
            var slice =
                    story.client()
                            .discovery()
                            .v1()
                            .endpointSlices()
                            .inNamespace("kube-system")
                            .withName("kube-dns");
            List<String> addresses =
                    slice.get() == null
                            ? List.of()
                            : slice.get().getEndpoints().getFirst().getAddresses();
            if (addresses.isEmpty()) {
                story.say("cluster DNS is no endpoint slice: that part is left out");
                return;
            }
            EnsembleView ensemble;
            answerFrom("10.77.0.250");
            try {
                ensemble = story.apply("nameless", 3);
                Await.until(
                        "three members to run",
                        () ->
                                ensemble.pods().size() == 3
                                                && ensemble.pods().stream()
                                                        .allMatch(Steps::isRunning)
                                        ? ""
                                        : "not yet");
                Await.staysTrue(() ->
                        assertEquals("", ensemble.leader(), "no leader without name resolution"));
            } finally {
                answerFrom(addresses.getFirst());
            }
            Duration took = story.awaitHealthy(ensemble, 3);
            story.say("without DNS none formed; with it " + Report.seconds(took));
            story.delete(ensemble);
        }

        private void answerFrom(String address) {
            story.client()
                    .discovery()
                    .v1()
                    .endpointSlices()
                    .inNamespace("kube-system")
                    .withName("kube-dns")
                    .edit(slice -> {
                        slice.getEndpoints().getFirst().setAddresses(List.of(address));
                        return slice;
                    });
        }

        void crashLoopingAndAsleep() {
            EnsembleView ensemble =
                    story.apply(
                            "broken",
                            """
                            replicas: 3
                            jvm: {options: ["-XX:NoSuchOption"]}
                            config: {heartbeatTimeoutMillis: "2000"}
                            """);
            Await.until("crash loops", () -> ensemble.missingReason("CrashLooping"));
            ensemble.setSpecField("hibernate", "true");
            ensemble.awaitNoPods();
            ensemble.setSpecField("hibernate", "false");
            Await.until("crash loops", () -> ensemble.missingReason("CrashLooping"));
            ensemble.setSpecField("hibernate", "true");
            ensemble.awaitNoPods();
            ensemble.setSpecField("jvm", "{\"options\":null}");
            ensemble.setSpecField("hibernate", "false");
            Duration took = story.awaitHealthy(ensemble, 3);
            story.say("crash-looping, asleep, corrected, awake: " + Report.seconds(took));
            story.delete(ensemble);
        }

        void five() {
            EnsembleView ensemble =
                    story.apply(
                            "five", "{replicas: 5, config: {heartbeatTimeoutMillis: \"2000\"}}");
            Duration took = story.awaitHealthy(ensemble, 5);
            assertEquals(5, ensemble.voters());
            story.say("five from the start: " + Report.seconds(took));
        }
    }
}
