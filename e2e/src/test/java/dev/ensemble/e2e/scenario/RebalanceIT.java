package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.io.IOException;
import java.util.List;

/// Clients behind the Service spread over new members once the operator is asked to rebalance.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class RebalanceIT {
    private static final Clients.Options MOSTLY_IDLE =
            new Clients.Options(Clients.LONG_SESSION_MILLIS, null, 18, 3000);

    @Test
    void operatorSpreadsClientsOverNewMembers(Scenario story) throws IOException {
        EnsembleView ensemble = story.orders(1);
        story.awaitHealthy(ensemble, 1);
        try (Clients clients = story.clients(ensemble, MOSTLY_IDLE)) {
            ensemble.setSpecField("replicas", "3");
            story.awaitHealthy(ensemble, 3);
            assertEquals(List.of(18, 0, 0), sessions(story));
            long failed = clients.failed();

            ensemble.setSpecField("availability", "{\"rebalanceClients\": true}");
            Await.until(
                    "the clients to be spread",
                    Scenario.ROLLOUT_TIMEOUT,
                    () -> ensemble.missing("ClientsBalanced"));
            List<Integer> sessions = sessions(story);
            assertTrue(sessions.stream().allMatch(n -> n >= 5 && n <= 7), sessions::toString);
            story.say(
                    "sessions by member: %s; %d requests failed meanwhile"
                            .formatted(sessions, clients.failed() - failed));
            story.say("kubectl ensemble rebalance:\n" + story.plugin("rebalance", "orders"));
            clients.finishAndCheck();
        }
        story.assertHealthy(ensemble, 3, 0);
    }

    private static List<Integer> sessions(Scenario story) throws IOException {
        String report = story.plugin("rebalance", "orders", "--dry-run", "-o", "json");
        // The first call builds the plugin, and says so before the report.
        String json = report.substring(report.indexOf('{'));
        JsonNode members = new ObjectMapper().readTree(json).path("members");
        return members.valueStream().map(member -> member.path("sessions").asInt()).toList();
    }
}
