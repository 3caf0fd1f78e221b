package dev.ensemble.operator.plan;

import dev.ensemble.operator.plan.Facts.Leadership;
import dev.ensemble.operator.plan.Facts.Member;
import dev.ensemble.operator.plan.Facts.PodState;
import dev.ensemble.operator.plan.Facts.VoterState;
import dev.ensemble.operator.plan.Step.RestartMethod;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/// Decides which outdated member restarts next: broken members first, then observers, then
/// followers, the leader last. A healthy voter restarts only if the leader reports that it is safe
/// to stop.
///
/// Example with members 1, 2 and 3, all outdated and healthy, where 1 leads: restart 2, wait until
/// it is ready and in sync, restart 3, then transfer leadership to 2 or 3 and restart 1.
final class RestartPlan {
    /// Orders the candidates for a leadership transfer: first those that reach the most members,
    /// since the leader rejects others; then those that will not be restarted soon; then by
    /// smallest lag.
    static final Comparator<Member> BEST_SUCCESSOR =
            Comparator.comparingLong(Member::unreachedMembers)
                    .thenComparing(each -> !each.upToDate())
                    .thenComparingLong(RestartPlan::lag)
                    .thenComparingInt(Member::myid);

    private RestartPlan() {}

    /// Restarts an outdated member that never started or is crash-looping. It serves nobody, so its
    /// restart is safe even without a quorum; this is how a corrected spec replaces a bad image.
    /// The same is true for a member that has no vote and is not ready.
    ///
    /// @return null if there is no such member
    static @Nullable Step repairBroken(Facts facts) {
        Step survivor = restartRecoverySurvivor(facts);
        if (survivor != null) {
            return survivor;
        }
        if (!mayRestart(facts)) {
            return null;
        }
        for (Member member : outdated(facts)) {
            PodState pod = Objects.requireNonNull(member.pod());
            if (pod.stuck() && !pod.ready()) {
                return restart(
                        member, RestartMethod.DELETE, "it does not run, and the spec has changed");
            }
            if (facts.leader() != null
                    && !facts.voters().contains(member)
                    && !facts.observers().isInSync(member)
                    && !pod.ready()) {
                return restart(
                        member, RestartMethod.DELETE, "it has no vote, and the spec has changed");
            }
        }
        return null;
    }

    /// Restarts the member that a user chose to continue with after a quorum loss, before any
    /// other: the restart passes the decision to it. The other members restart once it leads, and
    /// then replace their own data. Without a leader this member serves nobody, so the restart
    /// costs nothing.
    private static @Nullable Step restartRecoverySurvivor(Facts facts) {
        if (facts.goal().recoverySurvivor() == 0
                || facts.leader() != null
                || !facts.rollout().templateObserved()) {
            return null;
        }
        return outdated(facts).stream()
                .filter(each -> each.myid() == facts.goal().recoverySurvivor())
                .findFirst()
                .map(each ->
                        restart(
                                each,
                                RestartMethod.DELETE,
                                "the recovery with its data was approved"))
                .orElse(null);
    }

    private static List<Member> outdated(Facts facts) {
        return facts.expectedMembers().stream().filter(Member::outdated).toList();
    }

    private static boolean mayRestart(Facts facts) {
        return facts.rollout().templateObserved()
                && (!facts.goal().restarts().needsApproval() || facts.goal().restarts().approved());
    }

    /// Returns the next step of a rolling restart; null if no member is outdated.
    static @Nullable Step next(Facts facts) {
        List<Member> outdated = outdated(facts);
        if (outdated.isEmpty()) {
            return null;
        }
        if (facts.goal().restarts().needsApproval() && !facts.goal().restarts().approved()) {
            return Step.Wait.planned(
                    "approval to restart %s (spec.update.strategy is Manual): annotate the Ensemble with %s=%s"
                            .formatted(
                                    Plan.names(outdated),
                                    "ensemble.dev/approved",
                                    facts.rollout().targetRevision()));
        }
        if (!facts.rollout().templateObserved()) {
            return new Step.Wait("the StatefulSet controller to see the new template");
        }
        Leadership.Leader leader = facts.leader();
        if (leader == null) {
            return new Step.Wait(Plan.missingLeader(facts.leadership()));
        }
        Step broken = restartOutOfSync(facts, outdated);
        return broken != null ? broken : restartInSync(facts, outdated, leader);
    }

    /// Restarts an outdated voter that is out of sync, since the quorum already works without it.
    /// If kubelet still reports it as ready, it is evicted and not deleted, because the disruption
    /// budget counts ready pods.
    private static @Nullable Step restartOutOfSync(Facts facts, List<Member> outdated) {
        List<Member> outOfSync = facts.voters().stream().filter(each -> !each.synced()).toList();
        if (outOfSync.isEmpty()) {
            return null;
        }
        for (Member member : outdated) {
            if (!member.synced() && facts.members().contains(member)) {
                return restart(
                        member,
                        member.ready() ? RestartMethod.EVICT : RestartMethod.DELETE,
                        "it is out of sync, and the spec has changed");
            }
        }
        List<String> waiting = Plan.voterProblems(facts);
        return new Step.Wait(
                waiting.isEmpty() ? List.of(Plan.names(outOfSync) + " to be in sync") : waiting);
    }

    private static Step restartInSync(
            Facts facts, List<Member> outdated, Leadership.Leader leader) {
        List<String> waiting = Plan.voterProblems(facts);
        if (!waiting.isEmpty()) {
            return new Step.Wait(waiting);
        }
        String closedWindow = facts.goal().restarts().closedWindow();
        if (closedWindow != null) {
            return Step.Wait.planned(closedWindow);
        }
        for (Member member : facts.voters()) {
            Step wait = awaitMinReady(facts, member);
            if (wait != null) {
                return wait;
            }
        }
        if (!leader.confirmed()) {
            return new Step.Wait("a majority of the voters to confirm the leader");
        }
        Step observer = restartObserver(facts);
        if (observer != null) {
            return observer;
        }
        Member next =
                outdated.stream()
                        .min(
                                Comparator.comparing((Member each) -> each.myid() == leader.myid())
                                        .thenComparingLong(each -> -lag(each))
                                        .thenComparingInt(Member::myid))
                        .orElseThrow();
        VoterState voter = next.voter();
        boolean alone = leader.voterCount() == 1;
        if (voter != null && !voter.safeToStop() && !alone) {
            return new Step.Wait(
                    "the leader to report that %s may stop%s"
                            .formatted(
                                    next.name(),
                                    voter.reasons().isEmpty()
                                            ? ""
                                            : ": " + String.join(", ", voter.reasons())));
        }
        List<String> damaged =
                next.report() == null ? List.of() : next.report().health().unrepairedFiles();
        if (alone && !damaged.isEmpty()) {
            return new Step.Wait(
                    "%s to repair %s: it is the only voter, and a restart would lose the good copy in its memory"
                            .formatted(next.name(), String.join(", ", damaged)));
        }
        boolean leads = next.myid() == leader.myid();
        if (leads && !alone && facts.goal().restarts().transferFirst()) {
            Optional<Member> successor =
                    facts.voters().stream()
                            .filter(each ->
                                    each.myid() != next.myid() && each.synced() && each.upToDate())
                            .min(BEST_SUCCESSOR);
            if (successor.isPresent()) {
                return new Step.TransferLeadership(
                        leader.myid(),
                        successor.get().myid(),
                        "the spec has changed, and the leader is the last to restart");
            }
        }
        return restart(
                next,
                RestartMethod.EVICT,
                alone
                        ? "the spec has changed; it is the only member, so clients wait meanwhile"
                        : leads
                                ? "the spec has changed; it leads, so it is the last"
                                : "the spec has changed");
    }

    /// Returns a wait for a member that has not been ready for `minReadySeconds` yet; null if it
    /// has.
    static @Nullable Step awaitMinReady(Facts facts, Member member) {
        PodState pod = Objects.requireNonNull(member.pod());
        return pod.readinessAgeSeconds() >= facts.goal().restarts().minReadySeconds()
                ? null
                : new Step.Wait(
                        "%s to be ready for %d s"
                                .formatted(
                                        member.name(), facts.goal().restarts().minReadySeconds()));
    }

    /// Restarts outdated observers before any voter, as canaries for the new revision: if one does
    /// not come back, no voter is restarted. An observer that is not in the configuration yet
    /// cannot be ready, and is not waited for.
    ///
    /// @return null if the voters may restart
    private static @Nullable Step restartObserver(Facts facts) {
        List<Member> observers = facts.observers().expected();
        Member outdated =
                observers.stream()
                        .filter(Member::outdated)
                        .min(Comparator.comparing(Member::ready))
                        .orElse(null);
        if (outdated != null && !outdated.ready()) {
            return restart(
                    outdated, RestartMethod.EVICT, "it is not ready, and the spec has changed");
        }
        for (Member member : observers) {
            if (facts.observers().configuredMyids().contains(member.myid())) {
                String problem = Plan.podProblem(member);
                if (problem != null) {
                    return new Step.Wait(problem);
                }
                Step wait = awaitMinReady(facts, member);
                if (wait != null) {
                    return wait;
                }
            }
        }
        return outdated == null
                ? null
                : restart(outdated, RestartMethod.EVICT, "the spec has changed; it has no vote");
    }

    private static long lag(Member member) {
        Long lag = member.voter() == null ? null : member.voter().lag();
        return lag == null ? 0 : lag;
    }

    private static Step restart(Member member, RestartMethod method, String reason) {
        PodState pod = Objects.requireNonNull(member.pod());
        return new Step.Restart(member.myid(), member.name(), pod.uid(), method, reason);
    }
}
