package dev.ensemble.operator.controller.backup;

import dev.ensemble.operator.api.EnsembleBackup;
import dev.ensemble.operator.api.EnsembleBackupSchedule;
import dev.ensemble.operator.api.EnsembleBackupScheduleSpec;
import dev.ensemble.operator.api.EnsembleBackupScheduleStatus;
import dev.ensemble.operator.api.EnsembleBackupSpec;
import dev.ensemble.operator.api.EnsembleBackupStatus;
import dev.ensemble.operator.kube.StatusPatch;
import dev.ensemble.operator.kube.UnreadableResources;
import dev.ensemble.operator.plan.BackupPlan;
import dev.ensemble.operator.plan.Cron;
import dev.ensemble.operator.plan.Readiness;
import dev.ensemble.operator.resources.OwnerReferences;
import dev.ensemble.operator.status.ReadyConditions;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;

import org.jspecify.annotations.Nullable;

import java.net.HttpURLConnection;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/// Controller of `EnsembleBackupSchedule`: creates an EnsembleBackup at each scheduled time, one at
/// a time, and deletes old EnsembleBackups. The backup files are deleted by the Job of a later
/// backup.
@ControllerConfiguration(name = "ensemble-backup-schedule")
@GradualRetry(maxAttempts = -1, initialInterval = 1000, maxInterval = 60_000)
public final class ScheduleReconciler implements Reconciler<EnsembleBackupSchedule> {
    /// Label of an EnsembleBackup with the name of its schedule.
    static final String SCHEDULE_LABEL = "ensemble.dev/schedule";

    private static final String INVALID = "Invalid";
    private static final String FAILING = "Failing";

    /// Time until the next reconciliation while a backup is in progress.
    private static final Duration INTERVAL = Duration.ofSeconds(20);

    /// Longest time between two reconciliations.
    private static final Duration IDLE = Duration.ofMinutes(10);

    /// A backup that is overdue by more than this is skipped.
    private static final Duration MAX_LATENESS = Duration.ofDays(1);

    private static final int FAILED_KEPT = 3;
    private static final int COMPLETE_KEPT = 7;
    private static final DateTimeFormatter NAME_SUFFIX =
            DateTimeFormatter.ofPattern("yyyyMMddHHmm").withZone(ZoneOffset.UTC);

    private final KubernetesClient client;
    private final Clock clock;

    public ScheduleReconciler(KubernetesClient client, Clock clock) {
        this.client = client;
        this.clock = clock;
    }

    @Override
    public UpdateControl<EnsembleBackupSchedule> reconcile(
            EnsembleBackupSchedule resource, @Nullable Context<EnsembleBackupSchedule> context) {
        if (UnreadableResources.isUnreadable(resource)) {
            return UnreadableResources.report(resource, EnsembleBackupScheduleStatus.class, clock);
        }
        if (resource.getMetadata().getDeletionTimestamp() != null) {
            return UpdateControl.noUpdate();
        }
        List<EnsembleBackup> backups = backupsOf(resource);
        EnsembleBackupScheduleStatus status =
                withConditions(resource, nextStatus(resource, backups));
        var control = StatusPatch.ifChanged(resource, status);
        return control.rescheduleAfter(control.isNoUpdate() ? pause(resource, backups) : INTERVAL);
    }

    /// Returns the time until the next reconciliation: until a backup is due, unless one is in
    /// progress.
    private Duration pause(EnsembleBackupSchedule resource, List<EnsembleBackup> backups) {
        EnsembleBackupScheduleSpec spec = Objects.requireNonNull(resource.getSpec());
        if (backups.stream().anyMatch(each -> !BackupPlan.isFinished(each.getStatus()))) {
            return INTERVAL;
        }
        if (spec.suspend() || Cron.problem(spec.cronExpression(), spec.zone()) != null) {
            return IDLE;
        }
        Instant now = clock.instant();
        return Duration.between(
                now, Cron.nextTime(spec.cronExpression(), spec.zone(), now, now.plus(IDLE)));
    }

    /// Adds the conditions. After a failed backup the next one may succeed, so only an invalid
    /// schedule is stalled. A suspended one does what its spec asks.
    private EnsembleBackupScheduleStatus withConditions(
            EnsembleBackupSchedule resource, EnsembleBackupScheduleStatus status) {
        EnsembleBackupScheduleSpec spec = Objects.requireNonNull(resource.getSpec());
        Readiness readiness =
                switch (String.valueOf(status.phase())) {
                    case INVALID -> Readiness.STALLED;
                    case FAILING -> Readiness.IN_PROGRESS;
                    default -> Readiness.READY;
                };
        return status.withConditions(
                spec.ensemble(),
                spec.cronExpression() + " " + spec.zone(),
                resource.getMetadata().getGeneration(),
                new ReadyConditions(readiness, status.phase(), status.message())
                        .of(resource, EnsembleBackupScheduleStatus::conditions, clock.instant()));
    }

    private EnsembleBackupScheduleStatus nextStatus(
            EnsembleBackupSchedule resource, List<EnsembleBackup> backups) {
        EnsembleBackupScheduleSpec spec = Objects.requireNonNull(resource.getSpec());
        EnsembleBackupScheduleStatus before =
                resource.getStatus() == null
                        ? new EnsembleBackupScheduleStatus(null, null, null, null, null, null)
                        : resource.getStatus();
        deleteOld(backups, spec.retention());
        String problem = Cron.problem(spec.cronExpression(), spec.zone());
        if (problem != null) {
            return status(INVALID, "spec." + problem, before.lastScheduled(), before, backups);
        }
        if (spec.suspend()) {
            return status(
                    "Suspended", "spec.suspend is set", before.lastScheduled(), before, backups);
        }
        Instant now = clock.instant();
        Instant due =
                Cron.lastTime(
                        spec.cronExpression(),
                        spec.zone(),
                        lastRunOrCreation(resource, before, now),
                        now);
        boolean busy = backups.stream().anyMatch(each -> !BackupPlan.isFinished(each.getStatus()));
        if (due == null || busy) {
            return status(
                    backups.isEmpty() || !hasPhase(backups.getLast(), BackupPlan.FAILED)
                            ? "Active"
                            : FAILING,
                    backups.isEmpty() ? "no backup was due yet" : describe(backups.getLast()),
                    before.lastScheduled(),
                    before,
                    backups);
        }
        EnsembleBackup created = createBackup(resource, spec, due);
        return new EnsembleBackupScheduleStatus(
                "Active",
                "%s was created".formatted(created.getMetadata().getName()),
                due.toString(),
                created.getMetadata().getName(),
                before.lastComplete(),
                before.lastCompleteTime());
    }

    private static Instant lastRunOrCreation(
            EnsembleBackupSchedule resource, EnsembleBackupScheduleStatus before, Instant now) {
        String last =
                before.lastScheduled() != null
                        ? before.lastScheduled()
                        : resource.getMetadata().getCreationTimestamp();
        Instant since = last == null ? now : Instant.parse(last);
        Instant earliest = now.minus(MAX_LATENESS);
        return since.isBefore(earliest) ? earliest : since;
    }

    private static String describe(EnsembleBackup backup) {
        EnsembleBackupStatus status = backup.getStatus();
        return "%s is %s"
                .formatted(
                        backup.getMetadata().getName(),
                        status == null || status.phase() == null
                                ? "new"
                                : status.phase() + ": " + status.message());
    }

    private static EnsembleBackupScheduleStatus status(
            String phase,
            String message,
            @Nullable String scheduled,
            EnsembleBackupScheduleStatus before,
            List<EnsembleBackup> backups) {
        EnsembleBackup complete = null;
        for (EnsembleBackup each : backups) {
            complete = hasPhase(each, BackupPlan.COMPLETE) ? each : complete;
        }
        return new EnsembleBackupScheduleStatus(
                phase,
                message,
                scheduled,
                before.lastBackup(),
                complete == null ? before.lastComplete() : complete.getMetadata().getName(),
                complete == null || complete.getStatus() == null
                        ? before.lastCompleteTime()
                        : complete.getStatus().time());
    }

    private static boolean hasPhase(EnsembleBackup backup, String phase) {
        return backup.getStatus() != null && phase.equals(backup.getStatus().phase());
    }

    /// Returns the EnsembleBackups of this schedule, newest last. The name ends with the time, so
    /// it sorts by time.
    private List<EnsembleBackup> backupsOf(EnsembleBackupSchedule resource) {
        return client
                .resources(EnsembleBackup.class)
                .inNamespace(resource.getMetadata().getNamespace())
                .withLabel(SCHEDULE_LABEL, resource.getMetadata().getName())
                .list()
                .getItems()
                .stream()
                .filter(each -> each.getMetadata().getDeletionTimestamp() == null)
                .sorted(Comparator.comparing(each -> each.getMetadata().getName()))
                .toList();
    }

    private EnsembleBackup createBackup(
            EnsembleBackupSchedule resource, EnsembleBackupScheduleSpec spec, Instant due) {
        String schedule = resource.getMetadata().getName();
        EnsembleBackup backup = new EnsembleBackup();
        backup.setMetadata(
                new ObjectMetaBuilder()
                        .withName(schedule + "-" + NAME_SUFFIX.format(due))
                        .withNamespace(resource.getMetadata().getNamespace())
                        .addToLabels(SCHEDULE_LABEL, schedule)
                        .withOwnerReferences(OwnerReferences.to(resource))
                        .build());
        backup.setSpec(
                new EnsembleBackupSpec(
                        spec.ensemble(), spec.destination().within(schedule), spec.retention()));
        try {
            return client.resource(backup).create();
        } catch (KubernetesClientException e) {
            // An earlier attempt created it and could not write the status.
            if (e.getCode() == HttpURLConnection.HTTP_CONFLICT) {
                return backup;
            }
            throw e;
        }
    }

    /// Deletes EnsembleBackups whose files the retention does not keep, and all but the latest
    /// failed ones. Deleting an EnsembleBackup deletes no file.
    private void deleteOld(
            List<EnsembleBackup> backups, EnsembleBackupSpec.@Nullable Retention retention) {
        int count =
                retention == null || retention.count() == null ? COMPLETE_KEPT : retention.count();
        Instant oldest =
                retention == null || retention.days() == null
                        ? Instant.MIN
                        : clock.instant().minus(retention.days(), ChronoUnit.DAYS);
        int complete = 0;
        int failed = 0;
        for (EnsembleBackup each : backups.reversed()) {
            boolean isOld = false;
            if (hasPhase(each, BackupPlan.COMPLETE)) {
                complete++;
                isOld = complete > 1 && (complete > count || takenAt(each).isBefore(oldest));
            } else if (hasPhase(each, BackupPlan.FAILED)) {
                isOld = ++failed > FAILED_KEPT;
            }
            if (isOld) {
                client.resource(each).delete();
            }
        }
    }

    private static Instant takenAt(EnsembleBackup backup) {
        String time = backup.getStatus() == null ? null : backup.getStatus().time();
        return time == null ? Instant.MAX : Instant.parse(time);
    }
}
