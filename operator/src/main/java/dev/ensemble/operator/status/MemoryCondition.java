package dev.ensemble.operator.status;

import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.Facts;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.Objects;

/// Computes the condition `MemoryHealthy`: how much of its memory limit the tree uses.
final class MemoryCondition {
    /// Members log a warning at the same threshold.
    private static final int WARNING_PERCENT = 80;

    /// The percentage is rounded down to a multiple of this, so that the status rarely changes.
    private static final int STEP_PERCENT = 5;

    private static final String ADVICE = " Delete znodes, or raise the memory in spec.resources.";

    private MemoryCondition() {}

    /// Returns null if no member reports its usage: none runs, or their release has no limit.
    static @Nullable ConditionState of(Facts facts) {
        Facts.TreeUsage usage =
                facts.expectedMembers().stream()
                        .map(each -> each.report() == null ? null : each.report().health().tree())
                        .filter(Objects::nonNull)
                        .max(
                                Comparator.comparing(Facts.TreeUsage::full)
                                        .thenComparingInt(Facts.TreeUsage::percent)
                                        .thenComparing(Facts.TreeUsage::overcommitted))
                        .orElse(null);
        if (usage == null) {
            return null;
        }
        int from = usage.percent() / STEP_PERCENT * STEP_PERCENT;
        String used =
                "The tree uses %d to %d %% of its memory limit."
                        .formatted(from, from + STEP_PERCENT);
        if (usage.full()) {
            return ConditionState.falseBecause(
                    ConditionReason.TreeFull, used + " Writes that grow it are rejected." + ADVICE);
        }
        if (usage.overcommitted() && usage.percent() < WARNING_PERCENT) {
            return ConditionState.falseBecause(
                    ConditionReason.QuotasOvercommitted,
                    used
                            + " The quotas of the tenants add up to more than that limit, so a"
                            + " tenant's writes can fail within its quota. Lower quotas, or raise"
                            + " the memory in spec.resources.");
        }
        return usage.percent() >= WARNING_PERCENT
                ? ConditionState.falseBecause(
                        ConditionReason.TreeNearLimit,
                        used + " At the limit, writes that grow it are rejected." + ADVICE)
                : ConditionState.trueBecause(ConditionReason.TreeWithinLimit, used);
    }
}
