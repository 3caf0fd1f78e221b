package dev.ensemble.operator.plan;

import dev.ensemble.operator.plan.Facts.Diagnosis;

import org.jspecify.annotations.Nullable;

/// The result of planning: one step, and what the status reports as the ensemble's problem.
///
/// @param problem what blocks the ensemble as a whole; null if nothing does

public record Decision(Step step, @Nullable Diagnosis problem) {
    /// Returns whether executing this decision changes the cluster or a member.
    public boolean acts() {
        return step instanceof Step.Action;
    }
}
