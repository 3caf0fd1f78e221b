package dev.ensemble.operator.kube;

import dev.ensemble.operator.api.EnsembleMigration;
import dev.ensemble.operator.api.EnsembleMigrationStatus;
import dev.ensemble.operator.plan.MigrationPlan;

import io.fabric8.kubernetes.client.KubernetesClient;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.List;

/// What the controllers of `Ensemble` and `EnsembleMigration` must agree on.
public final class Migrations {
    /// A migration has this finalizer from its approval until the outcome of the cutover is known.
    public static final String FINALIZER = "ensemble.dev/finish-cut";

    private Migrations() {}

    /// Returns the migration to this Ensemble, the oldest one if there are several; null if there
    /// is none. A complete one belongs to an earlier Ensemble of this name.
    ///
    /// @throws IllegalStateException if its spec cannot be read
    public static @Nullable EnsembleMigration active(
            KubernetesClient client, String namespace, String ensemble) {
        return client
                .resources(EnsembleMigration.class)
                .inNamespace(namespace)
                .list()
                .getItems()
                .stream()
                .filter(each -> ensemble.equals(ensembleName(each)) && !isMoved(each.getStatus()))
                .min(
                        Comparator.comparing((EnsembleMigration each) ->
                                        each.getMetadata().getCreationTimestamp())
                                .thenComparing(each -> each.getMetadata().getName()))
                .map(UnreadableResources::requireReadable)
                .orElse(null);
    }

    private static @Nullable String ensembleName(EnsembleMigration migration) {
        if (migration.getSpec() != null) {
            return migration.getSpec().ensembleRef().name();
        }
        return migration.getStatus() == null ? null : migration.getStatus().ensemble();
    }

    public static boolean isMoved(@Nullable EnsembleMigrationStatus status) {
        return status != null && MigrationPlan.Phase.Moved.name().equals(status.phase());
    }

    /// Returns the ZooKeeper servers to mirror; empty if no mirror may run.
    public static List<String> servers(@Nullable EnsembleMigration migration) {
        EnsembleMigrationStatus status = migration == null ? null : migration.getStatus();
        return status == null || status.servers() == null ? List.of() : status.servers();
    }
}
