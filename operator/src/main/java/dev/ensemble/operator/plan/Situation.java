package dev.ensemble.operator.plan;

import dev.ensemble.operator.plan.Facts.Diagnosis;

import org.jspecify.annotations.Nullable;

/// Everything that [EnsemblePlan] knows about an ensemble.
///
/// @param frozen whether the operator must change nothing but the retention of the volumes: the
///   Ensemble is paused, its spec is invalid, or its volumes hold foreign data
/// @param foreignData why the volumes do not belong to this Ensemble; null if they do
/// @param restoreInPlace the recovery that is replacing the members' data; null if there is none

public record Situation(
        boolean frozen,
        @Nullable Diagnosis foreignData,
        @Nullable String restoreInPlace,
        RetentionFacts retention,
        ObjectFacts objects,
        CertificateFacts certificates,
        BootstrapFacts bootstrap,
        Facts members,
        RebalanceFacts rebalance) {}
