package dev.ensemble.operator.plan;

import dev.ensemble.operator.api.Ensemble;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/// What an `EnsembleRecovery` observes of its ensemble in Kubernetes. Decisions appear as they are
/// annotated: see [RecoveryDecision].
///
/// @param ensembleIds more than one means that PVCs of different ensembles were mixed up
/// @param formed whether any object records that the ensemble has formed
/// @param lastRecovery the latest decision on any object
/// @param restoreInProgress the decision for which no member may run now
/// @param voterSetRecovery the decision that the voters' StatefulSet passes to new pods
/// @param pods names of the members' pods, including terminating ones
/// @param scaledToZero whether no StatefulSet would create a pod
public record RecoveryFacts(
        Ensemble ensemble,
        List<String> ensembleIds,
        boolean formed,
        @Nullable String lastRecovery,
        @Nullable String restoreInProgress,
        @Nullable String voterSetRecovery,
        List<Pvc> pvcs,
        Set<String> pods,
        boolean scaledToZero) {

    /// A member's PVC.
    ///
    /// @param recovery its annotation [Labels#RECOVERY]
    /// @param restoring its annotation [Labels#RESTORING]
    public record Pvc(
            String name, boolean deleted, @Nullable String recovery, @Nullable String restoring) {}

    String name() {
        return ensemble.getMetadata().getName();
    }

    int firstMyid() {
        return ensemble.specOrDefaults().firstMyid();
    }

    List<String> pvcsThat(Predicate<Pvc> condition) {
        return pvcs.stream().filter(condition).map(Pvc::name).toList();
    }
}
