package dev.ensemble.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Status of an [EnsembleBackup].
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonClassDescription("Progress and result of the backup.")
@JsonIgnoreProperties(ignoreUnknown = true)
public record EnsembleBackupStatus(
        @JsonPropertyDescription("Pending, Running, Complete or Failed.") @Nullable String phase,
        @JsonPropertyDescription("Machine-readable reason for the phase.") @Nullable String reason,
        @JsonPropertyDescription("Human-readable reason for the phase.") @Nullable String message,
        @JsonPropertyDescription("When the Job of the backup was created.")
                @Nullable String startedAt,
        @JsonPropertyDescription("When the backup completed or failed.")
                @Nullable String completedAt,
        @JsonPropertyDescription(
                        "Path of the file in the volume, or its key in the bucket. Use it as"
                                + " fromBackup.file to restore the backup.")
                @Nullable String file,
        @JsonPropertyDescription(
                        "Point in time that the backup contains, by the clock of the member that it"
                                + " was taken from.")
                @Nullable String time,
        @JsonPropertyDescription("zxid of the last transaction in the backup.")
                @Nullable String zxid,
        @JsonPropertyDescription(
                        "Identity of the ensemble whose data the backup contains, as in"
                                + " status.ensembleId of the Ensemble.")
                @Nullable String ensembleId,
        @JsonPropertyDescription("Number of znodes in the backup.") @Nullable Long znodes,
        @JsonPropertyDescription("Size of the file in bytes.") @Nullable Long bytes,
        @JsonPropertyDescription("Whether a trial restore gave the same data as the member had.")
                @Nullable Boolean verified,
        @JsonPropertyDescription("Generation of the spec that this status describes.")
                @Nullable Long observedGeneration,
        @JsonPropertyDescription("Conditions, by type: Ready and Stalled.")
                @Nullable List<StatusCondition> conditions,
        @JsonPropertyDescription("Name of the Ensemble.") @Nullable String ensemble) {

    /// Returns the status of a backup that is not complete.
    public static EnsembleBackupStatus of(
            String phase,
            String reason,
            String message,
            @Nullable String startedAt,
            @Nullable String completedAt) {
        return new EnsembleBackupStatus(
                phase,
                reason,
                message,
                startedAt,
                completedAt,
                null,
                null,
                null,
                null,
                null,
                null,
                null);
    }

    /// A status without conditions.
    public EnsembleBackupStatus(
            @Nullable String phase,
            @Nullable String reason,
            @Nullable String message,
            @Nullable String startedAt,
            @Nullable String completedAt,
            @Nullable String file,
            @Nullable String time,
            @Nullable String zxid,
            @Nullable String ensembleId,
            @Nullable Long znodes,
            @Nullable Long bytes,
            @Nullable Boolean verified) {
        this(
                phase,
                reason,
                message,
                startedAt,
                completedAt,
                file,
                time,
                zxid,
                ensembleId,
                znodes,
                bytes,
                verified,
                null,
                null,
                null);
    }

    /// Returns a copy with these conditions.
    ///
    /// @param about name of the Ensemble
    /// @param generation generation of the spec that the status describes
    public EnsembleBackupStatus withConditions(
            String about, @Nullable Long generation, List<StatusCondition> others) {
        return new EnsembleBackupStatus(
                phase,
                reason,
                message,
                startedAt,
                completedAt,
                file,
                time,
                zxid,
                ensembleId,
                znodes,
                bytes,
                verified,
                generation,
                others,
                about);
    }
}
