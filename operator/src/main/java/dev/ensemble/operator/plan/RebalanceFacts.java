package dev.ensemble.operator.plan;

import org.jspecify.annotations.Nullable;

import java.util.Map;

/// What [RebalancePlan] knows beyond the members' [Facts].
///
/// @param enabled `spec.availability.rebalanceClients`
/// @param mayAsk false soon after a member has rejected a request to start or stop
/// @param runs the latest run that each member has coordinated, by myid. A member is missing if it
///   does not respond, or its release cannot rebalance
public record RebalanceFacts(boolean enabled, boolean mayAsk, Map<Integer, Run> runs) {
    public static final RebalanceFacts DISABLED = new RebalanceFacts(false, true, Map.of());

    /// @param state as in the member's HTTP API
    /// @param id null if the member has coordinated none
    /// @param ageSeconds since its last progress, or its end
    public record Run(String state, @Nullable String id, String message, long ageSeconds) {
        boolean isRunning() {
            return state.equals("running");
        }
    }
}
