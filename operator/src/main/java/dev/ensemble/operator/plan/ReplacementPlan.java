package dev.ensemble.operator.plan;

import dev.ensemble.operator.plan.Facts.Leadership;
import dev.ensemble.operator.plan.Facts.Member;
import dev.ensemble.operator.plan.Facts.PodState;
import dev.ensemble.operator.plan.Facts.VolumeState;
import dev.ensemble.operator.plan.Step.RestartMethod;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.List;

/// Decides which member gets new volumes next. That member loses its data and copies it from the
/// leader (safety rule 7), so a healthy voter is replaced only while all other voters are in sync
/// and the leader reports that it is safe to stop (safety rule 16).
///
/// Example with members 1, 2 and 3, where 1 leads and the StorageClass has changed: replace 2, wait
/// until it votes again, replace 3, wait, then transfer leadership away from 1 and replace it. If 2
/// does not come back, for example because the class does not exist, 1 and 3 keep their volumes.
public final class ReplacementPlan {
    private ReplacementPlan() {}

    /// Replaces the volumes of a member that serves nobody; null if there is none. The leader
    /// commits without that member, so its disk holds nothing that the quorum lacks.
    static @Nullable Step repairBroken(Facts facts) {
        Leadership.Leader leader = facts.leader();
        if (leader == null || blocker(facts, leader) != null) {
            return null;
        }
        return candidates(facts).stream()
                .filter(each -> isBroken(facts, each))
                .filter(each -> !facts.voters().contains(each) || areOthersIntact(facts, each))
                .findFirst()
                .map(each ->
                        replace(
                                facts,
                                each,
                                each.ready() ? RestartMethod.EVICT : RestartMethod.DELETE))
                .orElse(null);
    }

    /// A member that merely lags keeps its volumes unless a user requests their replacement,
    /// because it recovers faster with its data.
    private static boolean isBroken(Facts facts, Member member) {
        if (member.synced() || facts.observers().isInSync(member)) {
            return false;
        }
        return isRequested(member)
                || (member.pod() != null && member.pod().stuck())
                || member.volumes().stream().anyMatch(each -> each.capacityBytes() == 0);
    }

    /// Returns whether all other voters are in sync and keep their volumes. Two bad disks out of
    /// five would wait for each other, so a voter may be out of sync if a user has marked both
    /// members for replacement.
    private static boolean areOthersIntact(Facts facts, Member member) {
        return facts.voters().stream()
                .filter(each -> each.myid() != member.myid())
                .allMatch(each ->
                        !each.isLosingVolume()
                                && (each.synced() || (isRequested(member) && isRequested(each))));
    }

    /// Returns the next step for healthy members; null if none needs new volumes, or if the only
    /// ones can never be replaced ([#isPossible]).
    static @Nullable Step next(Facts facts) {
        Leadership.Leader leader = facts.leader();
        if (leader == null) {
            return null;
        }
        Member next =
                candidates(facts).stream()
                        .filter(each -> isPossible(facts, each))
                        .min(
                                Comparator.comparing((Member each) -> !each.isLosingVolume())
                                        .thenComparing(each -> each.voter() != null)
                                        .thenComparing(each -> each.myid() == leader.myid())
                                        .thenComparingInt(Member::myid))
                        .orElse(null);
        if (next == null) {
            return null;
        }
        Step wait = awaitSafety(facts, leader, next);
        if (wait != null) {
            return wait;
        }
        if (next.myid() == leader.myid() && facts.goal().restarts().transferFirst()) {
            Member successor =
                    facts.voters().stream()
                            .filter(each -> each.myid() != next.myid())
                            .min(RestartPlan.BEST_SUCCESSOR)
                            .orElseThrow();
            return new Step.TransferLeadership(
                    leader.myid(), successor.myid(), "the leader's volumes are replaced next");
        }
        return replace(facts, next, RestartMethod.EVICT);
    }

    /// Returns whether a quorum remains without the member. With one or two voters it does not.
    public static boolean isPossible(Facts facts, Member member) {
        return !facts.voters().contains(member) || facts.voters().size() >= 3;
    }

    private static @Nullable Step awaitSafety(Facts facts, Leadership.Leader leader, Member next) {
        List<String> problems = Plan.voterProblems(facts);
        if (problems.isEmpty()) {
            problems = ObserverPlan.observerProblems(facts);
        }
        if (!problems.isEmpty()) {
            return new Step.Wait(problems);
        }
        if (facts.goal().restarts().closedWindow() != null) {
            return Step.Wait.planned(facts.goal().restarts().closedWindow());
        }
        for (Member each : facts.expectedMembers()) {
            if (each.myid() != next.myid() && each.isLosingVolume() && !next.isLosingVolume()) {
                return new Step.Wait(
                        "the deletion of the PVC of %s: delete its pod, which loses its copy of the data"
                                .formatted(each.name()));
            }
            Step wait =
                    each.pod() == null
                            ? new Step.Wait(each.name() + " to be created")
                            : RestartPlan.awaitMinReady(facts, each);
            if (wait != null) {
                return wait;
            }
        }
        String blocker = blocker(facts, leader);
        if (blocker != null) {
            return new Step.Wait(blocker);
        }
        return next.voter() == null || next.voter().safeToStop()
                ? null
                : new Step.Wait(
                        "the leader to report that %s is safe to stop".formatted(next.name()));
    }

    /// Returns what every replacement waits for; null if nothing.
    private static @Nullable String blocker(Facts facts, Leadership.Leader leader) {
        if (!leader.confirmed() || leader.syncedVoters() < leader.quorumSize()) {
            return "a majority of the voters to confirm the leader";
        }
        if (leader.configuration().pending()) {
            return "a change of the configuration to be committed";
        }
        // Otherwise the new PVC would be created from the old template, and be replaced again.
        return facts.rollout().templateObserved() && !VolumePlan.hasOutdatedTemplate(facts)
                ? null
                : "the StatefulSet controller to see the new template";
    }

    /// Returns the members that need new volumes.
    public static List<Member> candidates(Facts facts) {
        return facts.expectedMembers().stream()
                .filter(member ->
                        member.volumes().stream()
                                .anyMatch(each -> each.needsReplacement(facts.goal())))
                .filter(member -> !isUnderWay(member))
                .toList();
    }

    /// Returns whether the member's pod and PVCs are already being deleted.
    private static boolean isUnderWay(Member member) {
        return member.volumes().stream().allMatch(VolumeState::deleting)
                && (member.pod() == null || member.pod().terminating());
    }

    private static boolean isRequested(Member member) {
        return member.volumes().stream().anyMatch(VolumeState::replacementRequested);
    }

    /// All volumes of the member are replaced: a log is useless without its snapshots, and vice
    /// versa.
    private static Step replace(Facts facts, Member member, RestartMethod method) {
        PodState pod = member.pod();
        return new Step.ReplaceVolumes(
                member.myid(),
                member.name(),
                pod == null || pod.terminating() ? null : pod.uid(),
                method,
                member.volumes().stream()
                        .filter(each -> !each.deleting())
                        // The PVC that caused the replacement is deleted last, so that a crash in
                        // between does not lose the request.
                        .sorted(Comparator.comparing(each -> each.needsReplacement(facts.goal())))
                        .map(each -> new Step.DeleteVolume(each.pvc(), each.uid()))
                        .toList(),
                isRequested(member)
                        ? "requested by an annotation"
                        : "spec.storage asks for another StorageClass or a smaller size");
    }
}
