package dev.ensemble.operator.plan;

import dev.ensemble.operator.plan.Facts.Diagnosis;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// Decides which of the differing objects are applied now.
final class ObjectPlan {
    private ObjectPlan() {}

    /// Returns null if the objects need nothing that other steps would have to wait for.
    static @Nullable Step next(Situation situation) {
        ObjectFacts objects = situation.objects();
        List<ObjectFacts.Change> changes = new ArrayList<>();
        if (!CertificatePlan.lacksSecretsForPods(situation.certificates())) {
            changes.addAll(objects.prerequisites());
            if (mayApplyStatefulSets(situation)) {
                changes.addAll(objects.statefulSets());
            }
        }
        changes.addAll(objects.pvcs());
        if (!changes.isEmpty()) {
            return new Step.ApplyObjects(changes);
        }
        if (!objects.leftovers().isEmpty()) {
            return new Step.Wait(
                    "the deletion of %s, whose Ensemble was deleted"
                            .formatted(String.join(", ", objects.leftovers())));
        }
        if (objects.statefulSetDeleting()) {
            return new Step.Wait("the deletion of the old StatefulSet");
        }
        ObjectFacts.RejectedPods rejected = objects.rejectedPods();
        return rejected != null && rejected.retryDue()
                ? new Step.RetryPods(rejected.observers(), rejected.reason().message())
                : null;
    }

    private static boolean mayApplyStatefulSets(Situation situation) {
        ObjectFacts objects = situation.objects();
        return !objects.statefulSetDeleting()
                && objects.templateComplete()
                && BootstrapPlan.allowsPods(situation.bootstrap(), objects.voterSetExists())
                && CertificatePlan.allowsPods(situation);
    }

    static @Nullable Diagnosis podProblem(ObjectFacts objects) {
        ObjectFacts.RejectedPods rejected = objects.rejectedPods();
        return rejected == null ? null : rejected.reason();
    }

    /// Prepends the reason why pods are rejected to the reasons of a wait.
    static Step explainWait(ObjectFacts objects, Step step) {
        Diagnosis problem = podProblem(objects);
        if (problem == null || !(step instanceof Step.Wait wait)) {
            return step;
        }
        List<String> reasons = new ArrayList<>(List.of(problem.message()));
        reasons.addAll(wait.waitingFor());
        return new Step.Wait(reasons);
    }
}
