package dev.ensemble.e2e.scenario;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Faults;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.Pod;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// Clients continue after members are killed with SIGKILL (a follower, the leader, all) and after
/// pods are deleted (two, all), with and without a grace period.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class KilledMembersIT {
    private static final int MEMBERS = 3;

    @Test
    void clientsContinueAfterKillsAndDeletions(Scenario story) {
        EnsembleView ensemble =
                story.apply("orders", "{replicas: 3, config: {heartbeatTimeoutMillis: \"2000\"}}");
        story.awaitHealthy(ensemble, MEMBERS);
        try (Clients clients = story.clients(ensemble, Clients.Options.LONG_SESSIONS)) {
            var steps = new Steps(story, ensemble, clients, story.faults());
            steps.kill("a follower", List.of(ensemble.followers().getFirst()));
            steps.kill("the leader", List.of(ensemble.leader()));
            steps.kill("all of them", List.copyOf(ensemble.uids().keySet()));
            steps.delete("two, the leader among them", steps.leaderAndAnother(), true);
            steps.delete("two without grace", steps.leaderAndAnother(), false);
            steps.delete("all", List.copyOf(ensemble.uids().keySet()), true);
            steps.delete("all without grace", List.copyOf(ensemble.uids().keySet()), false);
            clients.finishAndCheck();
        }
        story.assertHealthy(ensemble, MEMBERS, 0);
    }

    private record Steps(Scenario story, EnsembleView ensemble, Clients clients, Faults faults) {

        List<String> leaderAndAnother() {
            return List.of(ensemble.leader(), ensemble.followers().getFirst());
        }

        void kill(String whom, List<String> pods) {
            Map<String, Integer> before = starts(ensemble.pods());
            pods.forEach(pod -> faults.kill(story.cluster(), pod));
            Duration back =
                    Await.until(
                            whom + " killed, all well again",
                            () -> {
                                Map<String, Integer> now = starts(ensemble.pods());
                                for (String pod : pods) {
                                    if (Objects.equals(now.get(pod), before.get(pod))) {
                                        return pod + " has not ended yet";
                                    }
                                }
                                return ensemble.missingForHealth(MEMBERS);
                            });
            clients.awaitProgress();
            story.say("kill -9 of %s: healthy after %s".formatted(whom, Report.seconds(back)));
        }

        private static Map<String, Integer> starts(List<Pod> pods) {
            var starts = new TreeMap<String, Integer>();
            pods.forEach(pod ->
                    starts.put(
                            pod.getMetadata().getName(),
                            pod.getStatus().getContainerStatuses().getFirst().getRestartCount()));
            return starts;
        }

        void delete(String which, List<String> pods, boolean grace) {
            Map<String, String> before = ensemble.uids();
            pods.forEach(pod -> {
                if (grace) {
                    faults.delete(pod);
                } else {
                    faults.deleteAtOnce(pod);
                }
            });
            Duration back =
                    Await.until(
                            which + " deleted, all well again",
                            () -> {
                                var old = new ArrayList<>(ensemble.unchangedPods(before));
                                old.retainAll(pods);
                                return old.isEmpty()
                                        ? ensemble.missingForHealth(MEMBERS)
                                        : old + " were not restarted yet";
                            });
            clients.awaitProgress();
            story.say("pods deleted, %s: healthy after %s".formatted(which, Report.seconds(back)));
        }
    }
}
