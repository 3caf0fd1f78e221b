package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.PodHistory;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Observers are added, serve clients of their own, are restarted before the voters, and are
/// removed. Voters are not restarted for that, and no request fails.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class ObserversIT {
    private static final List<Integer> MYIDS = List.of(101, 102);

    @Test
    void observersAreAddedRestartedAndRemoved(Scenario story) {
        EnsembleView ensemble = story.orders(3);
        story.awaitHealthy(ensemble, 3);
        try (Clients clients = story.clients(ensemble)) {
            var steps = new Steps(story, ensemble, clients);
            steps.come();
            try (Clients theirs = story.clients(steps.observers(), Clients.Options.PLAIN)) {
                steps.oneIsAway(theirs);
                steps.roll();
                theirs.awaitProgress();
                story.say("all members have the digest " + ensemble.awaitSameDigest());
                theirs.finishAndCheck();
            }
            steps.go();
            clients.finishAndCheck();
        }
        story.assertHealthy(ensemble, 3, 0);
    }

    private record Steps(Scenario story, EnsembleView ensemble, Clients clients) {
        void come() {
            Map<String, String> voters = ensemble.uids();
            Duration took = number(2);
            clients.awaitProgress();
            assertEquals(MYIDS, ensemble.configuredMembers("observer"));
            assertEquals(3, ensemble.voters());
            assertEquals("5/5", ensemble.columns().get("READY"));
            assertEquals("1", ensemble.columns().get("CANLOSE"));
            assertEquals(voters, ensemble.uids(), "voters were restarted");
            for (String pod : names()) {
                assertEquals("observer", ensemble.memberStatus(pod).path("role").asText());
            }
            story.say("two observers were added in " + Report.seconds(took));
        }

        /// Scales the observers.
        ///
        /// @return how long it took until the ensemble was ready
        private Duration number(int observers) {
            ensemble.setSpecField("observers", "{\"replicas\":%d}".formatted(observers));
            return Await.until(
                    observers + " observers",
                    () -> {
                        int there = ensemble.observers().size();
                        return there == observers
                                ? ensemble.missing("Ready")
                                : there + " observers are there";
                    });
        }

        private List<String> names() {
            return ensemble.observers().stream().map(pod -> pod.getMetadata().getName()).toList();
        }

        /// Returns a connect string with only the observers.
        String observers() {
            return ensemble.connectString(ensemble.observers());
        }

        /// A missing observer must not affect the voters.
        void oneIsAway(Clients theirs) {
            String pod = names().getFirst();
            String uid = ensemble.uid(pod);
            Map<String, String> voters = ensemble.uids();
            story.faults().delete(pod);
            Await.until(
                    pod + " to be back",
                    () -> {
                        assertEquals(
                                3, ensemble.status().path("quorum").path("configured").asInt());
                        boolean old =
                                ensemble.observers().stream()
                                        .anyMatch(each -> each.getMetadata().getUid().equals(uid));
                        return old || ensemble.observers().size() < 2
                                ? pod + " was not created again"
                                : ensemble.missing("Ready");
                    });
            theirs.awaitProgress();
            assertEquals(voters, ensemble.uids(), "voters were restarted");
            story.say("an observer was deleted, and is back");
        }

        void roll() {
            try (var diary = new PodHistory(story.client(), story.namespace(), ensemble.name())) {
                Await.until(
                        "the existing pods",
                        () -> diary.created().size() == 5 ? "" : diary.created().toString());
                String leader = ensemble.leader();
                Map<String, String> before = ensemble.requestRestart();
                Duration took = ensemble.awaitRollout("a rolling restart", before, 3);
                List<String> order =
                        diary.created().stream().skip(5).map(PodHistory.CreatedPod::pod).toList();
                assertEquals(names(), order.subList(0, 2), "observers come first: " + order);
                assertEquals(5, order.size(), "each is restarted once: " + order);
                assertEquals(leader, order.getLast(), "the leader is the last: " + order);
                clients.awaitProgress();
                story.say("restarted in %s: %s".formatted(Report.seconds(took), order));
            }
        }

        void go() {
            Map<String, String> voters = ensemble.uids();
            Duration took = number(0);
            clients.awaitProgress();
            assertEquals(List.of(), ensemble.configuredMembers("observer"));
            assertEquals("3/3", ensemble.columns().get("READY"));
            assertEquals(voters, ensemble.uids(), "voters were restarted");
            story.say("the observers were removed in " + Report.seconds(took));
        }
    }
}
