package dev.ensemble.operator.plan;

import dev.ensemble.operator.plan.Facts.Member;
import dev.ensemble.operator.plan.Facts.PodState;
import dev.ensemble.operator.plan.RebalanceFacts.Run;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;

/// Starts one rebalancing of the clients for each set of server processes. It is the last of all
/// plans and never waits: a member does the work, and stops by itself when another one restarts.
///
/// The id of a run is a hash of the pods and their restart counts, and the coordinating member
/// reports the id with the result. So the operator needs no memory of its own to know that it has
/// already tried, and a run that lost a session is not repeated until a member restarts, joins or
/// leaves.
public final class RebalancePlan {
    /// Time before a run that was stopped, for example by an election, is started again.
    static final long RETRY_SECONDS = 300;

    /// Distinguishes the operator's runs from those that users start, which it never stops.
    private static final String ID_PREFIX = "operator-";

    private RebalancePlan() {}

    /// Returns null if there is nothing to start or stop.
    static @Nullable Step next(Facts facts, RebalanceFacts rebalance) {
        if (!rebalance.mayAsk()) {
            return null;
        }
        for (Map.Entry<Integer, Run> each : rebalance.runs().entrySet()) {
            String id = each.getValue().id();
            if (each.getValue().isRunning() && id != null) {
                boolean isUnwanted = !rebalance.enabled() && id.startsWith(ID_PREFIX);
                return isUnwanted ? new Step.StopRebalance(each.getKey(), id) : null;
            }
        }
        Run last = currentRun(facts, rebalance);
        boolean isDue =
                last == null
                        || (last.state().equals("stopped") && last.ageSeconds() >= RETRY_SECONDS);
        return rebalance.enabled()
                        && isDue
                        && awaited(facts) == null
                        && unsupported(facts, rebalance).isEmpty()
                ? new Step.StartRebalance(facts.expectedMembers().getFirst().myid(), runId(facts))
                : null;
    }

    /// Returns the run for the current server processes; null if none has been started.
    public static @Nullable Run currentRun(Facts facts, RebalanceFacts rebalance) {
        String id = runId(facts);
        return rebalance.runs().values().stream()
                .filter(each -> id.equals(each.id()))
                .findAny()
                .orElse(null);
    }

    /// Returns what must become true before a run starts; null if nothing.
    public static @Nullable String awaited(Facts facts) {
        if (facts.leader() == null
                || facts.expectedMembers().isEmpty()
                || !facts.expectedMembers().stream().allMatch(RebalancePlan::isQuiet)) {
            return "all members to be ready for " + LeaderZonePlan.QUIET_SECONDS + " s";
        }
        return facts.goal().restarts().closedWindow() == null ? null : "a maintenance window";
    }

    /// Returns the members whose release cannot rebalance.
    public static List<Member> unsupported(Facts facts, RebalanceFacts rebalance) {
        return facts.expectedMembers().stream()
                .filter(each -> each.report() != null && !rebalance.runs().containsKey(each.myid()))
                .toList();
    }

    private static boolean isQuiet(Member member) {
        PodState pod = member.pod();
        return pod != null
                && member.ready()
                && member.report() != null
                && pod.readinessAgeSeconds() >= LeaderZonePlan.QUIET_SECONDS;
    }

    private static String runId(Facts facts) {
        return ID_PREFIX
                + PlanId.of(
                        facts.expectedMembers().stream()
                                .map(Member::pod)
                                .map(pod -> pod == null ? "" : pod.uid() + "/" + pod.restarts())
                                .toArray(String[]::new));
    }
}
