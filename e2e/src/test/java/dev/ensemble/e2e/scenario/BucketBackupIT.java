package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Bucket;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.util.List;

/// Backups in an S3 bucket: by a schedule, by `kubectl ensemble backup` under load, while the
/// leader is killed, and with a wrong access key. Another ensemble then starts from one of them.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class BucketBackupIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String SPEC =
            "{replicas: 3, config: {heartbeatTimeoutMillis: \"2000\"}%s}";

    private static final String WRONG =
            """
            apiVersion: v1
            kind: Secret
            metadata: {name: wrong-key}
            stringData: {AWS_ACCESS_KEY_ID: somebody, AWS_SECRET_ACCESS_KEY: something}
            """;

    @Test
    void backupInABucketStartsAnotherEnsemble(Scenario story) throws JsonProcessingException {
        try (Bucket bucket = story.bucket()) {
            EnsembleView orders = story.apply("orders", SPEC.formatted(""));
            story.awaitHealthy(orders, 3);
            story.applyYaml(
                    """
                    apiVersion: ensemble.dev/v1alpha1
                    kind: EnsembleBackupSchedule
                    metadata: {name: often}
                    spec:
                      ensemble: orders
                      cron: "* * * * *"
                      destination: {s3: {bucket: %s, prefix: orders, endpoint: "%s", secretName: %s}}
                      retention: {count: 1}
                    """
                            .formatted(Bucket.NAME, bucket.endpoint(), Bucket.SECRET));
            JsonNode backup;
            try (Clients clients = story.clients(orders)) {
                backup = take(story, bucket);
                leaderDies(story, bucket, orders);
                twoByTheSchedule(story);
                clients.awaitProgress();
                clients.finishAndCheck();
            }
            story.kubectl("delete", "ensbaksched", "often");
            story.applyYaml(WRONG);
            String rejected = rejected(story, bucket);
            assertTrue(rejected.contains("Failed"), rejected);
            story.say("with a wrong key: " + rejected.strip().lines().toList().getLast());
            story.assertHealthy(orders, 3, 1); // One restart: the leader that was killed.

            EnsembleView copy =
                    story.apply(
                            "copy",
                            SPEC.formatted(
                                    ", bootstrap: {fromBackup: {s3: {bucket: %s, endpoint: \"%s\", secretName: %s}, file: %s}}"
                                            .formatted(
                                                    Bucket.NAME,
                                                    bucket.endpoint(),
                                                    Bucket.SECRET,
                                                    backup.path("file").asText())));
            story.say(
                    "another ensemble started from the backup in the bucket in "
                            + Report.seconds(story.awaitHealthy(copy, 3)));
            assertEquals(3, copy.voters());
            int held = backup.path("znodes").asInt();
            int now = copy.znodes();
            // Ephemerals of the old sessions were removed.
            assertTrue(now > held / 2 && now <= held, now + " znodes of " + held);
            story.checkClients(copy);
            story.assertHealthy(copy, 3, 0);
        }
    }

    /// Kills the leader during a backup, which must complete.
    private static void leaderDies(Scenario story, Bucket bucket, EnsembleView orders) {
        story.applyYaml(
                """
                apiVersion: ensemble.dev/v1alpha1
                kind: EnsembleBackup
                metadata: {name: meanwhile}
                spec:
                  ensemble: orders
                  destination: {s3: {bucket: %s, prefix: meanwhile, endpoint: "%s", secretName: %s}}
                """
                        .formatted(Bucket.NAME, bucket.endpoint(), Bucket.SECRET));
        Await.until("the backup to run", () -> phase(story).equals("Running") ? "" : phase(story));
        String leader = orders.leader();
        story.faults().kill(story.cluster(), leader);
        Await.until(
                "the backup to be complete",
                () -> {
                    String now = phase(story);
                    if (now.equals("Failed")) {
                        throw new AssertionError(story.kubectl("describe", "ensbak", "meanwhile"));
                    }
                    return now.equals("Complete") ? "" : now;
                });
        Await.until(leader + " to be back", () -> orders.missingForHealth(3));
        story.say("a backup, while %s, which led, was killed: complete".formatted(leader));
    }

    private static String phase(Scenario story) {
        return story.kubectl("get", "ensbak", "meanwhile", "-o", "jsonpath={.status.phase}");
    }

    /// Returns the status of a backup that the plugin takes.
    private static JsonNode take(Scenario story, Bucket bucket) throws JsonProcessingException {
        String said = plugin(story, bucket, Bucket.SECRET);
        story.say("kubectl ensemble backup:\n" + said);
        String name =
                said.lines()
                        .filter(each -> each.startsWith("EnsembleBackup "))
                        .findFirst()
                        .orElseThrow()
                        .substring("EnsembleBackup ".length());
        JsonNode status =
                JSON.readTree(story.kubectl("get", "ensbak", name, "-o", "json")).path("status");
        assertEquals("Complete", status.path("phase").asText(), status::toString);
        assertEquals("by-hand/" + name + ".ensemble", status.path("file").asText());
        return status;
    }

    /// Returns the plugin's output with a wrong access key.
    private static String rejected(Scenario story, Bucket bucket) {
        try {
            return plugin(story, bucket, "wrong-key");
        } catch (IllegalStateException e) {
            return String.valueOf(e.getMessage());
        }
    }

    private static String plugin(Scenario story, Bucket bucket, String secret) {
        return story.plugin(
                "backup",
                "orders",
                "--bucket=" + Bucket.NAME,
                "--prefix=by-hand",
                "--endpoint=" + bucket.endpoint(),
                "--secret=" + secret,
                "--wait=240");
    }

    /// The schedule takes two backups, and the retention deletes the first one.
    private static void twoByTheSchedule(Scenario story) {
        Await.until(
                "a backup of the schedule",
                () -> complete(story).isEmpty() ? "none is complete" : "");
        String first = complete(story).getFirst();
        Await.until(
                "a later backup in its place",
                () -> {
                    List<String> now = complete(story);
                    return now.isEmpty() || now.contains(first) ? "there are " + now : "";
                });
        story.say("the schedule took a backup and replaced it by a later one");
    }

    private static List<String> complete(Scenario story) {
        return story.kubectl(
                        "get",
                        "ensbak",
                        "-l",
                        "ensemble.dev/schedule=often",
                        "-o",
                        "jsonpath={range"
                            + " .items[?(@.status.phase==\"Complete\")]}{.metadata.name}{\"\\n\"}{end}")
                .lines()
                .filter(each -> !each.isBlank())
                .toList();
    }
}
