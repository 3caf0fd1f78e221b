package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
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

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Rolling restarts wait for an approval, or until a maintenance window opens.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class RolloutApprovalIT {
    private static final int MEMBERS = 3;

    @Test
    void rolloutWaitsForApprovalAndWindow(Scenario story) {
        EnsembleView ensemble = story.orders(3);
        story.awaitHealthy(ensemble, MEMBERS);
        try (Clients clients = story.clients(ensemble)) {
            var steps = new Steps(story, ensemble, clients);
            steps.manual();
            steps.window();
            clients.finishAndCheck();
        }
        story.assertHealthy(ensemble, MEMBERS, 0);
    }

    private record Steps(Scenario story, EnsembleView ensemble, Clients clients) {
        void manual() {
            ensemble.setSpecField("update", "{\"strategy\":\"Manual\"}");
            Map<String, String> before = ensemble.requestRestart();
            Await.until(
                    "the request for an approval", () -> ensemble.missingReason("ManualUpdate"));
            nothingHappens(before);
            Matcher revision =
                    Pattern.compile("ensemble\\.dev/approved=(\\w+)")
                            .matcher(ensemble.missing("UpToDate"));
            assertTrue(revision.find(), () -> ensemble.missing("UpToDate"));
            story.kubectl("annotate", "ens", ensemble.name(), revision.group());
            rolls("it was approved", before);
            ensemble.setSpecField("update", "{\"strategy\":\"Automatic\"}");
        }

        void window() {
            int far = (Instant.now().atOffset(ZoneOffset.UTC).getHour() + 12) % 24;
            ensemble.setSpecField(
                    "update",
                    "{\"maintenanceWindows\":[{\"cron\":\"0 %d * * *\",\"duration\":\"1h\"}]}"
                            .formatted(far));
            Map<String, String> before = ensemble.requestRestart();
            Await.until(
                    "the planned restart in the status",
                    () ->
                            ensemble.missing("UpToDate").startsWith("UpToDate is False")
                                    ? ""
                                    : "not seen yet");
            nothingHappens(before);
            story.say("closed window: " + ensemble.status().path("operation"));
            ensemble.setSpecField("update", "{\"maintenanceWindows\":[{\"cron\":\"* * * * *\"}]}");
            rolls("the window is open", before);
        }

        private void nothingHappens(Map<String, String> before) {
            Await.staysTrue(() -> assertEquals(before, ensemble.uids(), "no member restarts"));
        }

        private void rolls(String since, Map<String, String> before) {
            Duration took = ensemble.awaitRollout("all restarted since " + since, before, MEMBERS);
            clients.awaitProgress();
            story.say("rolled since %s: %s".formatted(since, Report.seconds(took)));
        }
    }
}
