package dev.ensemble.operator.plan;

import dev.ensemble.operator.plan.Facts.Diagnosis;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;

/// How the Kubernetes objects of an ensemble differ from the desired ones.
///
/// @param prerequisites changes of the objects that must exist before the StatefulSets, in order
/// @param statefulSets changes of the StatefulSets
/// @param pvcs missing labels and annotations of PVCs
/// @param leftovers objects of a deleted Ensemble of the same name, such as `Service orders-peers`,
///   which the garbage collector has yet to delete
/// @param conflict names an object of another owner that has a name which the ensemble needs. The
///   lists omit the objects that come after it
/// @param voterSetExists whether the voters' StatefulSet exists
/// @param statefulSetDeleting whether a StatefulSet is being deleted
/// @param templateComplete false until the ConfigMap exists, if the pod template needs its uid as
///   the key of a hash
/// @param rejectedPods pods that the StatefulSet controller cannot create; null if there are none
public record ObjectFacts(
        List<Change> prerequisites,
        List<Change> statefulSets,
        List<Change> pvcs,
        List<String> leftovers,
        @Nullable Diagnosis conflict,
        boolean voterSetExists,
        boolean statefulSetDeleting,
        boolean templateComplete,
        @Nullable RejectedPods rejectedPods) {

    /// A write that brings one object to its desired state.
    public sealed interface Change {
        /// @param existing the object as it was read; null if there is none
        record Apply(HasMetadata desired, @Nullable HasMetadata existing) implements Change {}

        record Delete(HasMetadata existing) implements Change {}

        /// Sets a PVC's inherited labels and annotations; null removes a key.
        record Inherit(
                PersistentVolumeClaim pvc,
                Map<String, @Nullable String> labels,
                Map<String, @Nullable String> annotations)
                implements Change {}

        record Annotate(PersistentVolumeClaim pvc, Map<String, String> annotations)
                implements Change {}
    }

    /// @param observers whether these are the observers' pods and not the voters'
    /// @param retryDue whether the last retry is long enough ago
    public record RejectedPods(boolean observers, Diagnosis reason, boolean retryDue) {}
}
