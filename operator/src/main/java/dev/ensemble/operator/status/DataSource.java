package dev.ensemble.operator.status;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.RecoveryDecision;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;

/// Where the data of an ensemble came from, as the condition `DataSourceMatches` reports it.
///
/// @param bootstrapped time at which the ensemble first formed
/// @param recovery the latest recovery, as the text of a [RecoveryDecision]; null if there was none
public record DataSource(
        Ensemble resource, String ensembleId, String bootstrapped, @Nullable String recovery) {
    private static final DateTimeFormatter RECOVERY_TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmssX");

    ConditionState condition() {
        EnsembleSpec.Bootstrap bootstrap = resource.specOrDefaults().bootstrap();
        RecoveryDecision decision = RecoveryDecision.parse(recovery);
        if (decision != null && isAfterCreation(decision.time(), RECOVERY_TIME)) {
            return ConditionState.trueBecause(
                    ConditionReason.Recovered,
                    decision.restoresBackup()
                            ? "An EnsembleRecovery replaced the data with a backup."
                            : "An EnsembleRecovery continued with the data of one member.");
        }
        // An ensemble's id is the uid of the Ensemble that created its first PVC. If that one was
        // deleted after a failed restore, this one may still have filled the PVC.
        boolean formedHere =
                ensembleId.equals(resource.getMetadata().getUid())
                        || (bootstrap != null
                                && isAfterCreation(
                                        bootstrapped, DateTimeFormatter.ISO_OFFSET_DATE_TIME));
        return formedHere ? requested(bootstrap) : existing(bootstrap);
    }

    private static ConditionState requested(EnsembleSpec.@Nullable Bootstrap bootstrap) {
        return bootstrap == null
                ? ConditionState.trueBecause(
                        ConditionReason.StartedEmpty, "The ensemble started empty.")
                : ConditionState.trueBecause(
                        ConditionReason.BootstrapUsed,
                        "The ensemble started with %s.".formatted(describe(bootstrap)));
    }

    private ConditionState existing(EnsembleSpec.@Nullable Bootstrap bootstrap) {
        String found =
                "The ensemble continues with the data on the existing PVCs (ensemble id %s, formed at %s)."
                        .formatted(ensembleId, bootstrapped);
        if (bootstrap == null) {
            return ConditionState.trueBecause(ConditionReason.ExistingVolumes, found);
        }
        String remedy =
                bootstrap.fromBackup() != null
                        ? "To replace the data with the backup, create an EnsembleRecovery with"
                                + " spec.fromBackup; it moves the present data aside."
                        : "To start from that source, create an Ensemble with another name.";
        return ConditionState.falseBecause(
                ConditionReason.BootstrapIgnored,
                "spec.bootstrap was not used: it asks for %s. %s %s"
                        .formatted(describe(bootstrap), found, remedy));
    }

    private static String describe(EnsembleSpec.Bootstrap bootstrap) {
        if (bootstrap.fromBackup() != null) {
            return "the backup " + bootstrap.fromBackup().text();
        }
        if (bootstrap.fromVolume() != null) {
            return "the data of PVC " + bootstrap.fromVolume().claim();
        }
        return bootstrap.awaitsMigration()
                ? "the data of a running ZooKeeper, by an EnsembleMigration"
                : "the data of stopped ZooKeeper servers";
    }

    /// The times come from annotations, which anybody may have edited.
    private boolean isAfterCreation(String time, DateTimeFormatter format) {
        String created = resource.getMetadata().getCreationTimestamp();
        try {
            return created != null
                    && OffsetDateTime.parse(time, format)
                            .toInstant()
                            .isAfter(Instant.parse(created));
        } catch (DateTimeParseException _) {
            return false;
        }
    }
}
