package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;

import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;

import org.jspecify.annotations.Nullable;

/// Spec of an [EnsembleBackupSchedule].
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonClassDescription("Which ensemble to back up, when, and where the backups go.")
@ValidationRule(
        value = "has(self.schedule) != has(self.cron)",
        message = "spec.schedule is required: when to take a backup, such as 0 2 * * *")
@ValidationRule(value = LocalEnsembleRef.RULE, message = LocalEnsembleRef.MESSAGE)
@JsonIgnoreProperties(ignoreUnknown = true)
public record EnsembleBackupScheduleSpec(
        @JsonPropertyDescription(LocalEnsembleRef.EARLIER)
                @Size(min = 1, max = 45)
                @Pattern(LocalEnsembleRef.DNS_LABEL)
                String ensemble,
        @JsonPropertyDescription(
                        "When to take a backup, as in a crontab: minute, hour, day of the month,"
                            + " month and day of the week. Examples: 0 2 * * MON-FRI, @daily. A"
                            + " backup that was missed because the operator did not run is taken"
                            + " later, within a day.")
                @Size(min = 6, max = 100)
                @Nullable String schedule,
        @JsonPropertyDescription("Time zone of schedule, such as Europe/Berlin. Default: UTC.")
                @Size(min = 1, max = 64)
                @Nullable String timeZone,
        @JsonPropertyDescription(
                        "Whether to stop taking backups. A backup that has already"
                                + " started is completed. Default: false.")
                @Default("false")
                Boolean suspend,
        @JsonPropertyDescription(
                        "Where backups are stored: in a directory named after the"
                                + " schedule, inside this destination. Exactly one of claim and"
                                + " s3 must be set.")
                @Required
                EnsembleBackupSpec.Destination destination,
        @JsonPropertyDescription("Which backups of the schedule are kept. Default: all.")
                EnsembleBackupSpec.@Nullable Retention retention,
        @JsonPropertyDescription("Deprecated alias of schedule.") @Size(min = 6, max = 100)
                @Nullable String cron,
        @JsonPropertyDescription("Deprecated alias of timeZone.") @Size(min = 1, max = 64)
                @Nullable String tz,
        @JsonPropertyDescription("The Ensemble, in the same namespace.")
                @Nullable LocalEnsembleRef ensembleRef) {
    @SuppressWarnings("NullAway") // Jackson passes null for omitted fields.
    public EnsembleBackupScheduleSpec {
        ensemble = LocalEnsembleRef.name(ensemble, ensembleRef);
        suspend = suspend == null ? Boolean.FALSE : suspend;
    }

    /// Creates a schedule with `cron` and `tz`, the earlier names of `schedule` and `timeZone`.
    public EnsembleBackupScheduleSpec(
            String ensemble,
            String cron,
            @Nullable String tz,
            Boolean suspend,
            EnsembleBackupSpec.Destination destination,
            EnsembleBackupSpec.@Nullable Retention retention) {
        this(ensemble, null, null, suspend, destination, retention, cron, tz, null);
    }

    /// A schedule for the ensemble with this name.
    public EnsembleBackupScheduleSpec(
            String ensemble,
            @Nullable String schedule,
            @Nullable String timeZone,
            Boolean suspend,
            EnsembleBackupSpec.Destination destination,
            EnsembleBackupSpec.@Nullable Retention retention,
            @Nullable String cron,
            @Nullable String tz) {
        this(ensemble, schedule, timeZone, suspend, destination, retention, cron, tz, null);
    }

    /// Returns the cron expression, from either of its two fields.
    public String cronExpression() {
        return first(schedule, cron, "");
    }

    /// Returns the time zone of the expression, from either of its two fields. Older CRDs default
    /// `tz`, so a stored object may have both; `timeZone` is then the one that the user set.
    public String zone() {
        return first(timeZone, tz, "UTC");
    }

    /// Returns the value of a field that has two names.
    static String first(@Nullable String value, @Nullable String earlier, String otherwise) {
        return value != null ? value : earlier != null ? earlier : otherwise;
    }
}
