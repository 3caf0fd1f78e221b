package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Scales from 1 to 7 members and from 7 to 3, each with one edit, under load. The number of voters
/// changes by two at a time and is never even.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class LargeScalingIT {
    @Test
    void votersChangeTwoAtATime(Scenario story) {
        EnsembleView ensemble = story.orders(1);
        story.awaitHealthy(ensemble, 1);
        try (Clients clients = story.clients(ensemble)) {
            leap(story, ensemble, clients, 7, List.of(1, 3, 5, 7));
            leap(story, ensemble, clients, 3, List.of(7, 5, 3));
            clients.finishAndCheck();
        }
        story.assertHealthy(ensemble, 3, 0);
    }

    private static void leap(
            Scenario story, EnsembleView ensemble, Clients clients, int to, List<Integer> way) {
        story.kubectl("scale", "ens", ensemble.name(), "--replicas=" + to);
        List<Integer> seen = new ArrayList<>();
        Duration took =
                Await.until(
                        "%d members".formatted(to),
                        Scenario.ROLLOUT_TIMEOUT,
                        () -> {
                            int voters =
                                    ensemble.status().path("quorum").path("configured").asInt();
                            if (voters > 0 && (seen.isEmpty() || seen.getLast() != voters)) {
                                seen.add(voters);
                            }
                            return ensemble.missingForReadiness(to);
                        });
        clients.awaitProgress();
        assertEquals(to, ensemble.voters(), "voters");
        List<Integer> strange = seen.stream().filter(each -> !way.contains(each)).toList();
        assertEquals(List.of(), strange, () -> "numbers of voters during scaling: " + seen);
        story.say("to %d in %s, voters %s".formatted(to, Report.seconds(took), seen));
    }
}
