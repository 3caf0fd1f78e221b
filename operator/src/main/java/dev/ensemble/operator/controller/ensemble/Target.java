package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.plan.BootstrapFacts;
import dev.ensemble.operator.plan.CertificateFacts;
import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Facts.Diagnosis;
import dev.ensemble.operator.plan.ObjectFacts;
import dev.ensemble.operator.plan.RebalanceFacts;
import dev.ensemble.operator.plan.RetentionFacts;
import dev.ensemble.operator.plan.Situation;
import dev.ensemble.operator.resources.EnsembleObjects;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.api.model.apps.StatefulSet;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Objects;

/// The desired state of an ensemble: its spec, combined with the progress that its objects record.
///
/// @param objects the desired objects; null if the spec cannot be rendered
/// @param specProblems what is wrong with the spec; empty if it is valid
/// @param foreignData why the volumes do not belong to this Ensemble; null if they do
record Target(
        RenderContext context,
        @Nullable EnsembleObjects objects,
        List<String> specProblems,
        @Nullable Diagnosis foreignData) {

    /// Returns whether the operator must leave the ensemble as it is.
    boolean isFrozen() {
        return context.spec().paused() || !specProblems.isEmpty() || foreignData != null;
    }

    /// Returns this target, frozen until objects of a deleted Ensemble are gone.
    Target awaiting(List<String> leftovers) {
        String message =
                "Waiting for the deletion of %s, left from an earlier Ensemble of this name"
                        .formatted(String.join(", ", leftovers));
        return new Target(
                context,
                objects,
                specProblems,
                new Diagnosis(ConditionReason.AwaitingDeletion, message));
    }

    /// Returns this target, frozen because its heap is too small for the tree; null if it is not.
    @Nullable Target frozenForHeap(ClusterSnapshot snapshot, Facts members) {
        StatefulSet present = snapshot.members();
        String problem =
                objects == null || present == null || isFrozen() || !snapshot.changesPods(objects)
                        ? null
                        : HeapReduction.problem(
                                present, snapshot.pods().values(), objects.voterSet(), members);
        return problem == null ? null : new Target(context, objects, List.of(problem), foreignData);
    }

    /// Returns the revision that pods should have. While the ensemble is frozen this is the
    /// revision of the existing StatefulSet, so that no pod counts as outdated.
    String revision(ClusterSnapshot snapshot) {
        StatefulSet set = objects == null || isFrozen() ? snapshot.members() : objects.voterSet();
        return Objects.requireNonNullElse(ClusterSnapshot.annotation(set, Labels.REVISION), "");
    }

    Situation situation(
            ClusterSnapshot snapshot,
            RetentionFacts retention,
            ObjectFacts objectFacts,
            CertificateFacts certificates,
            BootstrapFacts bootstrap,
            Facts members,
            RebalanceFacts rebalance) {
        return new Situation(
                isFrozen(),
                foreignData,
                snapshot.restoreInProgress(),
                retention,
                objectFacts,
                certificates,
                bootstrap,
                members,
                rebalance);
    }
}
