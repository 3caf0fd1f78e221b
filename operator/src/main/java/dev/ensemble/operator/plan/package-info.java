/// The operator's decisions: from the observed facts to one next step. Pure code, tested by tables
/// and simulated histories. Start with [EnsemblePlan], then [Plan] and [RestartPlan].
@NullMarked
package dev.ensemble.operator.plan;

import org.jspecify.annotations.NullMarked;
