package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.plan.Situation;
import dev.ensemble.operator.resources.RenderContext;

import java.time.Instant;

/// What one reconciliation has read.
///
/// @param situation the input of the plan; the other components are for executing and reporting its
///   step
/// @param members the members' responses
/// @param caUpdate what the operator's CA would write to its Secrets
record Observation(
        Instant now,
        Ensemble resource,
        ClusterSnapshot snapshot,
        Target target,
        FactsReader.Reading members,
        OperatorCa.Update caUpdate,
        Situation situation) {

    RenderContext context() {
        return target.context();
    }
}
