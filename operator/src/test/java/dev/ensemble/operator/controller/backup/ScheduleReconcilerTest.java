package dev.ensemble.operator.controller.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.api.EnsembleBackup;
import dev.ensemble.operator.api.EnsembleBackupSchedule;
import dev.ensemble.operator.api.EnsembleBackupScheduleSpec;
import dev.ensemble.operator.api.EnsembleBackupScheduleStatus;
import dev.ensemble.operator.api.EnsembleBackupSpec;
import dev.ensemble.operator.api.EnsembleBackupStatus;
import dev.ensemble.operator.api.S3Bucket;
import dev.ensemble.operator.controller.ensemble.MockApiServer;

import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Objects;

/// Runs [ScheduleReconciler] against a mock API server.
final class ScheduleReconcilerTest extends MockApiServer {

    private @Nullable EnsembleBackupScheduleStatus status;
    private String schedule = "0 */6 * * *";
    private String timeZone = "UTC";
    private @Nullable String cron;
    private @Nullable String tz;
    private boolean suspend;
    private long pauseSeconds;
    private EnsembleBackupSpec.Destination destination =
            new EnsembleBackupSpec.Destination(
                    new EnsembleBackupSpec.Claim("backups", "all"), null);

    private EnsembleBackupScheduleStatus at(String now) {
        EnsembleBackupSchedule resource = named(new EnsembleBackupSchedule(), "nightly");
        resource.getMetadata().setUid("77");
        resource.getMetadata().setCreationTimestamp("2026-01-31T05:10:00Z");
        resource.setSpec(
                new EnsembleBackupScheduleSpec(
                        "orders",
                        cron == null ? schedule : null,
                        tz == null ? timeZone : null,
                        suspend,
                        destination,
                        new EnsembleBackupSpec.Retention(2, null),
                        cron,
                        tz));
        resource.getMetadata().setGeneration(3L);
        resource.setStatus(status);
        UpdateControl<EnsembleBackupSchedule> control =
                new ScheduleReconciler(client, Clock.fixed(Instant.parse(now), ZoneOffset.UTC))
                        .reconcile(resource, null);
        control.getResource().ifPresent(each -> status = each.getStatus());
        pauseSeconds = control.getScheduleDelay().orElse(0L) / 1000;
        return Objects.requireNonNull(status);
    }

    private List<EnsembleBackup> backups() {
        return list(EnsembleBackup.class);
    }

    private List<String> names() {
        return backups().stream().map(each -> each.getMetadata().getName()).sorted().toList();
    }

    private void endBackup(String name, String phase, @Nullable String time) {
        EnsembleBackup backup = object(EnsembleBackup.class, name).get();
        backup.setStatus(
                new EnsembleBackupStatus(
                        phase,
                        "x",
                        "so it is",
                        null,
                        null,
                        null,
                        time,
                        null,
                        null,
                        null,
                        null,
                        null));
        client.resource(backup).update();
    }

    @Test
    void operatorLooksAgainWhenABackupIsDue() {
        at("2026-01-31T05:15:00Z");
        at("2026-01-31T05:15:00Z");
        assertEquals(600, pauseSeconds);
        at("2026-01-31T05:59:10Z");
        assertEquals(50, pauseSeconds);
        at("2026-01-31T06:00:00Z");
        assertEquals(20, pauseSeconds, "a backup is under way");
    }

    @Test
    void backupsRunOneAtATimeAndOldOnesAreDeleted() {
        assertEquals("Active", at("2026-01-31T05:59:59Z").phase());
        assertEquals(List.of(), names());
        at("2026-01-31T06:00:05Z");
        assertEquals(List.of("nightly-202601310600"), names());
        EnsembleBackupSpec spec = Objects.requireNonNull(backups().getFirst().getSpec());
        assertEquals("all/nightly/x", spec.destination().file("x"));
        assertEquals("backups", Objects.requireNonNull(spec.destination().claim()).name());
        assertEquals(new EnsembleBackupSpec.Retention(2, null), spec.retention());
        at("2026-01-31T06:00:25Z");
        // The next backup is due, but waits for the running one.
        at("2026-01-31T12:03:00Z");
        assertEquals(1, names().size());
        endBackup("nightly-202601310600", "Complete", "2026-01-31T06:00:09Z");
        at("2026-01-31T12:04:00Z");
        assertEquals(List.of("nightly-202601310600", "nightly-202601311200"), names());
        endBackup("nightly-202601311200", "Complete", "2026-01-31T12:04:09Z");
        EnsembleBackupScheduleStatus done = at("2026-01-31T12:05:00Z");
        assertEquals("nightly-202601311200", done.lastComplete());
        assertEquals("2026-01-31T12:04:09Z", done.lastCompleteTime());
        at("2026-01-31T18:00:00Z");
        endBackup("nightly-202601311800", "Complete", "2026-01-31T18:00:09Z");
        at("2026-01-31T18:01:00Z");
        assertEquals(List.of("nightly-202601311200", "nightly-202601311800"), names());
    }

    @Test
    void scheduleHasItsOwnPrefixInABucket() {
        destination =
                new EnsembleBackupSpec.Destination(
                        null, new S3Bucket("vault", null, "http://s3", "eu-1", true, "keys"));
        at("2026-01-31T06:00:05Z");
        assertEquals(
                new EnsembleBackupSpec.Destination(
                        null, new S3Bucket("vault", "nightly", "http://s3", "eu-1", true, "keys")),
                Objects.requireNonNull(backups().getFirst().getSpec()).destination());
    }

    @Test
    void missedBackupIsTakenWithinADay() {
        at("2026-02-05T08:00:00Z");
        assertEquals(List.of("nightly-202602050600"), names());
    }

    @Test
    void failedBackupIsReportedAndTheNextOneRuns() {
        at("2026-01-31T06:00:05Z");
        endBackup("nightly-202601310600", "Failed", null);
        EnsembleBackupScheduleStatus failing = at("2026-01-31T06:10:00Z");
        assertEquals("Failing", failing.phase());
        assertEquals("nightly-202601310600 is Failed: so it is", failing.message());
        assertEquals("Active", at("2026-01-31T12:00:00Z").phase());
        assertEquals(2, names().size());
    }

    private static List<String> conditions(EnsembleBackupScheduleStatus status) {
        assertEquals(3, status.observedGeneration());
        return Objects.requireNonNull(status.conditions()).stream()
                .map(each ->
                        "%s=%s %s %s"
                                .formatted(
                                        each.type(),
                                        each.status(),
                                        each.reason(),
                                        each.lastTransitionTime()))
                .toList();
    }

    @Test
    void conditionsSayWhetherTheScheduleWorks() {
        assertEquals(
                List.of(
                        "Ready=True Active 2026-01-31T06:00:05Z",
                        "Stalled=False Active 2026-01-31T06:00:05Z"),
                conditions(at("2026-01-31T06:00:05Z")));
        endBackup("nightly-202601310600", "Failed", null);
        assertEquals(
                List.of(
                        "Ready=False Failing 2026-01-31T06:10:00Z",
                        "Stalled=False Failing 2026-01-31T06:00:05Z"),
                conditions(at("2026-01-31T06:10:00Z")));
        schedule = "0 25 * * *";
        assertEquals(
                List.of(
                        "Ready=False Invalid 2026-01-31T06:10:00Z",
                        "Stalled=True Invalid 2026-01-31T06:20:00Z"),
                conditions(at("2026-01-31T06:20:00Z")));
    }

    @Test
    void earlierNamesOfTheTimesAreAccepted() {
        cron = "30 7 * * *";
        tz = "Europe/Berlin";
        EnsembleBackupScheduleStatus made = at("2026-01-31T06:31:00Z");
        assertEquals("30 7 * * * Europe/Berlin", made.schedule());
        assertEquals(List.of("nightly-202601310630"), names());
    }

    /// Stored schedules have `tz: UTC`, the default of older CRDs.
    @Test
    void timeZoneCountsMoreThanItsEarlierName() {
        var spec =
                new EnsembleBackupScheduleSpec(
                        "orders",
                        "30 7 * * *",
                        "Europe/Berlin",
                        false,
                        destination,
                        new EnsembleBackupSpec.Retention(2, null),
                        null,
                        "UTC");
        assertEquals("Europe/Berlin", spec.zone());
    }

    @Test
    void suspendedOrInvalidScheduleTakesNoBackup() {
        suspend = true;
        assertEquals("Suspended", at("2026-01-31T06:00:05Z").phase());
        suspend = false;
        schedule = "0 25 * * *";
        EnsembleBackupScheduleStatus invalid = at("2026-01-31T06:00:05Z");
        assertEquals("Invalid", invalid.phase());
        assertTrue(
                String.valueOf(invalid.message()).startsWith("spec.schedule '0 25 * * *'"),
                invalid::toString);
        assertEquals(List.of(), names());
    }
}
