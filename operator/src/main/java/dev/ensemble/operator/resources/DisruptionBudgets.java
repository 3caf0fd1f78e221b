package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.Labels;

import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudgetBuilder;

import java.util.Map;

/// The PodDisruptionBudgets of voters and observers: at most one pod of each kind may be
/// unavailable. With the policy `IfHealthyBudget` a pod that is not ready can be evicted only while
/// all others are ready, so `kubectl drain` and the operator never stop two voters at once.
///
/// The observers have their own budget. The quorum does not need them, but a drain should move
/// their clients one member at a time.
public final class DisruptionBudgets {
    private DisruptionBudgets() {}

    /// Returns the budget of the voters.
    public static PodDisruptionBudget of(RenderContext context) {
        return of(context, context.name(), Labels.selector(context.name()));
    }

    static PodDisruptionBudget ofObservers(RenderContext context) {
        return of(context, Labels.observers(context.name()), Labels.observersOf(context.name()));
    }

    private static PodDisruptionBudget of(
            RenderContext context, String name, Map<String, String> pods) {
        return new PodDisruptionBudgetBuilder()
                .withMetadata(context.metadata(name))
                .withNewSpec()
                .withMaxUnavailable(new IntOrString(1))
                .withUnhealthyPodEvictionPolicy("IfHealthyBudget")
                .withNewSelector()
                .withMatchLabels(pods)
                .endSelector()
                .endSpec()
                .build();
    }
}
