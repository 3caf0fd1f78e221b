package dev.ensemble.operator.plan;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;

import java.util.List;

/// What decides whether the PVCs of an Ensemble outlive it.
///
/// @param deleteWithEnsemble whether the spec asks for the deletion of the PVCs with the Ensemble
/// @param hasFinalizer whether the Ensemble has the finalizer that waits for that deletion
/// @param mayAddFinalizer false until the Ensemble has taken over the PVCs that it found, and for a
///   while after the API server has denied the finalizer
/// @param owningSets the StatefulSets whose retention policy lets Kubernetes delete PVCs
/// @param ownedPvcs the PVCs that Kubernetes would delete with a StatefulSet or pod
/// @param sets the Ensemble's StatefulSets, except those that are being deleted
/// @param pods its pods, except those that are being deleted
/// @param pvcs the PVCs with its ensemble id, except those that are being deleted
public record RetentionFacts(
        boolean deleteWithEnsemble,
        boolean hasFinalizer,
        boolean mayAddFinalizer,
        Deletion deletion,
        List<StatefulSet> owningSets,
        List<PersistentVolumeClaim> ownedPvcs,
        List<StatefulSet> sets,
        List<Pod> pods,
        List<PersistentVolumeClaim> pvcs) {

    /// Facts that lead to no step.
    public static final RetentionFacts SETTLED =
            new RetentionFacts(
                    false,
                    false,
                    false,
                    Deletion.NONE,
                    List.of(),
                    List.of(),
                    List.of(),
                    List.of(),
                    List.of());

    /// Whether and how the Ensemble is being deleted.
    public enum Deletion {
        NONE,
        /// With its objects, in the background or in the foreground.
        CASCADING,
        /// With `--cascade=orphan`: the members keep running.
        ORPHANING
    }
}
