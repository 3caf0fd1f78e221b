package dev.ensemble.operator.status;

import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.Cron;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/// The schedules that back up one ensemble. Decides whether each of them has its latest backup.
public record BackupSchedules(List<Schedule> schedules) {
    public static final BackupSchedules NONE = new BackupSchedules(List.of());

    /// Time that a backup may take before it counts as missing.
    static final Duration GRACE_PERIOD = Duration.ofHours(1);

    /// The time in a backup is taken from a member's clock, which may be this much behind.
    private static final Duration CLOCK_SKEW = Duration.ofMinutes(5);

    /// Older scheduled times do not count as missing, because the search proceeds minute by minute.
    private static final Duration LOOK_BACK = Duration.ofDays(40);

    public BackupSchedules {
        schedules = List.copyOf(schedules);
    }

    /// One `EnsembleBackupSchedule`.
    ///
    /// @param createdAt creation time of the schedule; nothing was due before
    /// @param lastBackup name of its latest complete backup; null if there is none
    /// @param lastBackupTime point in time that this backup contains
    /// @param statusMessage the message in the schedule's own status
    public record Schedule(
            String name,
            String cron,
            String tz,
            boolean suspended,
            Instant createdAt,
            @Nullable String lastBackup,
            @Nullable Instant lastBackupTime,
            String statusMessage) {

        /// Returns a message that names the backup that is missing; null if none is.
        @Nullable String overdue(Instant now) {
            String problem = Cron.problem(cron, tz);
            if (problem != null) {
                return "schedule %s: %s".formatted(name, problem);
            }
            Instant back = now.minus(LOOK_BACK);
            Instant due =
                    Cron.lastTime(
                            cron,
                            tz,
                            createdAt.isBefore(back) ? back : createdAt,
                            now.minus(GRACE_PERIOD));
            boolean there =
                    due == null
                            || (lastBackupTime != null
                                    && !lastBackupTime.plus(CLOCK_SKEW).isBefore(due));
            return there
                    ? null
                    : "schedule %s has no backup for %s: %s".formatted(name, due, statusMessage);
        }
    }

    /// Returns the schedule with the newest complete backup; null if there is none.
    @Nullable Schedule newest() {
        return schedules.stream()
                .filter(each -> each.lastBackup() != null && each.lastBackupTime() != null)
                .max(
                        Comparator.comparing(
                                (Schedule each) -> Objects.requireNonNull(each.lastBackupTime())))
                .orElse(null);
    }

    /// Returns the condition `BackupCurrent`: whether every active schedule has its latest backup.
    ConditionState condition(Instant now) {
        List<Schedule> active = schedules.stream().filter(each -> !each.suspended()).toList();
        if (active.isEmpty()) {
            return ConditionState.unknownBecause(
                    ConditionReason.BackupsSuspended, "Every schedule is suspended.");
        }
        List<String> missing =
                active.stream().map(each -> each.overdue(now)).filter(Objects::nonNull).toList();
        if (!missing.isEmpty()) {
            return ConditionState.falseBecause(
                    ConditionReason.BackupOverdue, "Overdue: " + String.join("; ", missing));
        }
        Schedule newest = newest();
        return newest == null
                ? ConditionState.trueBecause(
                        ConditionReason.BackupNotDue, "No backup has been due for an hour yet.")
                : ConditionState.trueBecause(
                        ConditionReason.BackupFresh,
                        "The last backup is %s, of %s."
                                .formatted(newest.lastBackup(), newest.lastBackupTime()));
    }
}
