package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Status of an [EnsembleBackupSchedule].
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonClassDescription("Results of the schedule.")
@JsonIgnoreProperties(ignoreUnknown = true)
public record EnsembleBackupScheduleStatus(
        @JsonPropertyDescription(
                        "Active, Suspended, Invalid (the message shows what is wrong)"
                                + " or Failing (the latest backup failed).")
                @Nullable String phase,
        @JsonPropertyDescription("Human-readable explanation of the phase.")
                @Nullable String message,
        @JsonPropertyDescription("Scheduled time of the latest backup.")
                @Nullable String lastScheduled,
        @JsonPropertyDescription("Name of the latest EnsembleBackup.") @Nullable String lastBackup,
        @JsonPropertyDescription("Name of the latest EnsembleBackup that is complete.")
                @Nullable String lastComplete,
        @JsonPropertyDescription("Point in time that the latest complete backup contains.")
                @Nullable String lastCompleteTime,
        @JsonPropertyDescription(
                        "The cron expression in effect and its time zone, such as 0 2"
                                + " * * * UTC.")
                @Nullable String schedule,
        @JsonPropertyDescription("Generation of the spec that this status describes.")
                @Nullable Long observedGeneration,
        @JsonPropertyDescription("Conditions, by type: Ready and Stalled.")
                @Nullable List<StatusCondition> conditions,
        @JsonPropertyDescription("Name of the Ensemble.") @Nullable String ensemble) {

    /// A status without conditions.
    public EnsembleBackupScheduleStatus(
            @Nullable String phase,
            @Nullable String message,
            @Nullable String lastScheduled,
            @Nullable String lastBackup,
            @Nullable String lastComplete,
            @Nullable String lastCompleteTime) {
        this(
                phase,
                message,
                lastScheduled,
                lastBackup,
                lastComplete,
                lastCompleteTime,
                null,
                null,
                null,
                null);
    }

    /// Returns a copy with these conditions.
    ///
    /// @param about name of the Ensemble
    /// @param times the effective cron expression and its time zone
    /// @param generation generation of the spec that the status describes
    public EnsembleBackupScheduleStatus withConditions(
            String about, String times, @Nullable Long generation, List<StatusCondition> others) {
        return new EnsembleBackupScheduleStatus(
                phase,
                message,
                lastScheduled,
                lastBackup,
                lastComplete,
                lastCompleteTime,
                times,
                generation,
                others,
                about);
    }
}
