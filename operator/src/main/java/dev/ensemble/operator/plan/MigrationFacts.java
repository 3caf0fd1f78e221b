package dev.ensemble.operator.plan;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleMigration;
import dev.ensemble.operator.api.EnsembleMigrationSpec;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;

import io.fabric8.kubernetes.api.model.apps.StatefulSetSpec;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Objects;

/// What an `EnsembleMigration` observes.
///
/// @param ensemble null if it does not exist
/// @param formed whether any object records that the ensemble has formed
/// @param active name of the oldest migration to the ensemble; null if that does not matter
/// @param zooKeeper the StatefulSet in `spec.from`; null if it is missing or no longer needed
/// @param mirror what the first member reports
public record MigrationFacts(
        EnsembleMigration resource,
        @Nullable Ensemble ensemble,
        boolean formed,
        @Nullable String active,
        @Nullable StatefulSetSpec zooKeeper,
        Mirror mirror) {

    public sealed interface Mirror {
        /// @param reason text for the status that starts with a verb
        record Unknown(String reason) implements Mirror {}

        /// The cutover is done, and the mirror has become a member.
        record Member() implements Mirror {}

        /// The fields of `GET /v1/mirror` that decisions depend on.
        record Running(String state, String digest, boolean cutting, @Nullable String reason)
                implements Mirror {}
    }

    public static boolean awaitsMigration(Ensemble ensemble) {
        EnsembleSpec.Bootstrap bootstrap = ensemble.specOrDefaults().bootstrap();
        return bootstrap != null && bootstrap.awaitsMigration();
    }

    EnsembleMigrationSpec spec() {
        return Objects.requireNonNull(resource.getSpec());
    }

    String name() {
        return spec().ensembleRef().name();
    }

    String firstPod() {
        return Labels.pod(name(), 0);
    }

    /// Returns the ZooKeeper servers in the stored status; null if they are not known yet.
    @Nullable List<String> servers() {
        return resource.getStatus() == null ? null : resource.getStatus().servers();
    }

    boolean isCutting() {
        return resource.getStatus() != null
                && MigrationPlan.Phase.Cutting.name().equals(resource.getStatus().phase());
    }
}
