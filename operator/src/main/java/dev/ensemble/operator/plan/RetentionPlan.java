package dev.ensemble.operator.plan;

import dev.ensemble.operator.plan.RetentionFacts.Deletion;

import org.jspecify.annotations.Nullable;

/// Carries out `spec.storage.retention.whenDeleted` (safety rule 22).
///
/// PVCs have no owner, so the garbage collector never deletes one. An owner reference would apply
/// the last value that the operator has seen: a change to `Retain` followed at once by the
/// deletion, or made while no operator runs, would lose the data. Instead an Ensemble with `Delete`
/// has a finalizer, and the operator decides by the spec of the deleted Ensemble itself.
public final class RetentionPlan {
    private RetentionPlan() {}

    /// Returns the next step; null if there is none.
    public static Step.@Nullable Retention next(RetentionFacts facts) {
        if (facts.deletion() == Deletion.CASCADING && facts.deleteWithEnsemble()) {
            return facts.hasFinalizer() ? deleteData(facts) : null;
        }
        // Earlier releases passed `Delete` on to the StatefulSets.
        if (!facts.owningSets().isEmpty() || !facts.ownedPvcs().isEmpty()) {
            return new Step.ReleaseVolumes(facts.owningSets(), facts.ownedPvcs());
        }
        boolean needsFinalizer = facts.deleteWithEnsemble() && facts.deletion() == Deletion.NONE;
        if (needsFinalizer == facts.hasFinalizer()
                || (needsFinalizer && !facts.mayAddFinalizer())) {
            return null;
        }
        return new Step.SetFinalizer(needsFinalizer);
    }

    /// The StatefulSets go first, because they would create the PVCs again. The finalizer goes
    /// last, so a new Ensemble of this name finds no PVC that is not being deleted.
    private static Step.Retention deleteData(RetentionFacts facts) {
        if (!facts.sets().isEmpty()) {
            return new Step.DeleteStatefulSets(facts.sets());
        }
        return facts.pods().isEmpty() && facts.pvcs().isEmpty()
                ? new Step.SetFinalizer(false)
                : new Step.DeleteAllVolumes(facts.pods(), facts.pvcs());
    }
}
