package dev.ensemble.operator.status;

import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Plan;
import dev.ensemble.operator.plan.RebalanceFacts;
import dev.ensemble.operator.plan.RebalancePlan;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Objects;

/// Computes the condition `ClientsBalanced`: the result of the rebalancing that followed the last
/// restart or scaling.
final class BalanceCondition {
    private BalanceCondition() {}

    /// Returns null unless the operator rebalances clients.
    static @Nullable ConditionState of(Facts facts, RebalanceFacts rebalance, String ensemble) {
        if (!rebalance.enabled() || facts.goal().hibernate()) {
            return null;
        }
        RebalanceFacts.Run run = RebalancePlan.currentRun(facts, rebalance);
        if (run != null) {
            return of(run, ensemble);
        }
        List<Facts.Member> old = RebalancePlan.unsupported(facts, rebalance);
        String awaited = RebalancePlan.awaited(facts);
        // A member that is still loading its data omits this report, just as an earlier release
        // does.
        if (awaited == null && !old.isEmpty()) {
            return ConditionState.falseBecause(
                    ConditionReason.RebalanceUnsupported,
                    "The release of %s cannot rebalance clients: upgrade the members"
                            .formatted(Plan.names(old)));
        }
        return ConditionState.unknownBecause(
                ConditionReason.RebalancePending,
                "Waiting for " + Objects.requireNonNullElse(awaited, "the operator's other work"));
    }

    private static ConditionState of(RebalanceFacts.Run run, String ensemble) {
        return switch (run.state()) {
            case "running" ->
                    ConditionState.unknownBecause(
                            ConditionReason.Rebalancing, "Idle clients are being moved.");
            case "balanced" ->
                    ConditionState.trueBecause(
                            ConditionReason.Balanced,
                            "The sessions were spread evenly after the last restart or scaling.");
            case "lost" ->
                    ConditionState.falseBecause(
                            ConditionReason.SessionLost,
                            "Rebalancing has ended: %s. `kubectl ensemble why %s --session ID` shows the client. Unset spec.availability.rebalanceClients if it cannot resume sessions"
                                    .formatted(run.message(), ensemble));
            case "stopped" ->
                    ConditionState.unknownBecause(
                            ConditionReason.RebalancePending,
                            "Rebalancing was interrupted and will be retried: " + run.message());
            default ->
                    ConditionState.falseBecause(
                            ConditionReason.Uneven, "Rebalancing has ended: " + run.message());
        };
    }
}
