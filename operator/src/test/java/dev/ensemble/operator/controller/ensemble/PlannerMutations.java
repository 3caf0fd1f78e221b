package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.VolumeKind;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Facts.Configuration;
import dev.ensemble.operator.plan.Facts.Goal;
import dev.ensemble.operator.plan.Facts.Leadership;
import dev.ensemble.operator.plan.Facts.LearnerState;
import dev.ensemble.operator.plan.Facts.Member;
import dev.ensemble.operator.plan.Facts.PodState;
import dev.ensemble.operator.plan.Facts.VoterState;
import dev.ensemble.operator.plan.ReplacementPlan;
import dev.ensemble.operator.plan.Step;

import org.jspecify.annotations.Nullable;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.UnaryOperator;

/// Faulty planners for [SimulationTest]: most change the facts before the real planner decides,
/// some choose a step of their own.
final class PlannerMutations {
    private PlannerMutations() {}

    static Facts allInSync(Facts seen) {
        return members(
                leadership(seen, it -> it),
                each -> {
                    PodState pod = each.pod();
                    return with(
                            each,
                            pod == null || pod.terminating()
                                    ? pod
                                    : new PodState(
                                            pod.uid(),
                                            false,
                                            true,
                                            1000,
                                            false,
                                            pod.upToDate(),
                                            0,
                                            null,
                                            null),
                            each.voter() == null ? null : new VoterState(true, 0L, true, List.of()),
                            each.learner());
                });
    }

    static Facts noPodStuck(Facts seen) {
        return members(
                seen,
                each -> {
                    PodState pod = each.pod();
                    return with(
                            each,
                            pod == null
                                    ? null
                                    : new PodState(
                                            pod.uid(),
                                            pod.terminating(),
                                            pod.ready(),
                                            pod.readinessAgeSeconds(),
                                            false,
                                            pod.upToDate() || !pod.ready(),
                                            0,
                                            null,
                                            null),
                            each.voter(),
                            each.learner());
                });
    }

    static Facts learnersInSync(Facts seen) {
        return members(
                seen,
                each ->
                        with(
                                each,
                                each.pod(),
                                each.voter(),
                                each.voter() == null ? new LearnerState(true, 0L) : null));
    }

    static Facts leaderConfirmed(Facts seen) {
        return leadership(
                seen,
                it ->
                        new Leadership.Leader(
                                it.myid(),
                                it.epoch(),
                                it.voterCount(),
                                it.quorumSize(),
                                it.syncedVoters(),
                                it.canLose(),
                                true,
                                it.configuration(),
                                it.ensembleId()));
    }

    static Facts noPendingChange(Facts seen) {
        return leadership(
                seen,
                it ->
                        new Leadership.Leader(
                                it.myid(),
                                it.epoch(),
                                it.voterCount(),
                                it.quorumSize(),
                                it.syncedVoters(),
                                it.canLose(),
                                it.confirmed(),
                                new Configuration(
                                        it.configuration().version(),
                                        false,
                                        it.configuration().voters(),
                                        it.configuration().withClientPort()),
                                it.ensembleId()));
    }

    static Facts disruptionsAllowed(Facts seen) {
        Goal it = seen.goal();
        return wish(
                seen,
                new Goal(
                        it.replicas(),
                        it.firstMyid(),
                        new Facts.RestartPolicy(
                                false,
                                true,
                                null,
                                it.restarts().transferFirst(),
                                it.restarts().minReadySeconds(),
                                it.restarts().memberTimeoutSeconds()),
                        it.hibernate(),
                        it.volumeBytes(),
                        it.deleteUnusedVolumes(),
                        0,
                        it.replaceWith(),
                        it.leaderZone()));
    }

    static Facts onlyVolumesGrow(Facts seen, Set<VolumeKind> only) {
        Goal it = seen.goal();
        Map<VolumeKind, Long> bytes = new EnumMap<>(it.volumeBytes());
        bytes.keySet().retainAll(only);
        return wish(
                seen,
                new Goal(
                        it.replicas(),
                        it.firstMyid(),
                        it.restarts(),
                        it.hibernate(),
                        bytes,
                        it.deleteUnusedVolumes(),
                        0,
                        it.replaceWith(),
                        it.leaderZone()));
    }

    /// Hides the observers until every voter has the new revision.
    static Facts observersLast(Facts seen) {
        boolean outdated =
                seen.members().stream()
                        .map(Member::pod)
                        .anyMatch(pod -> pod != null && !pod.upToDate());
        return outdated
                ? with(
                        seen,
                        seen.goal(),
                        seen.leadership(),
                        seen.members(),
                        Facts.ObserverFacts.NONE)
                : seen;
    }

    static @Nullable Step leaderFirst(Facts seen) {
        if (!(seen.leadership() instanceof Leadership.Leader leader)
                || leader.syncedVoters() < leader.voterCount()
                || seen.goal().restarts().needsApproval()
                || seen.goal().restarts().closedWindow() != null
                || !seen.rollout().templateObserved()) {
            return null;
        }
        return seen.members().stream()
                .filter(each -> each.myid() == leader.myid())
                .filter(each -> {
                    PodState pod = each.pod();
                    return pod != null && !pod.upToDate() && !pod.terminating();
                })
                .<Step>map(each -> restart(each, Step.RestartMethod.EVICT))
                .findFirst()
                .orElse(null);
    }

    static @Nullable Step restartCurrent(Facts seen) {
        return seen.members().stream()
                .filter(each -> {
                    PodState pod = each.pod();
                    return pod != null
                            && pod.upToDate()
                            && pod.ready()
                            && pod.readinessAgeSeconds() > 60;
                })
                .<Step>map(each -> restart(each, Step.RestartMethod.EVICT))
                .findFirst()
                .orElse(null);
    }

    static @Nullable Step removeAllVotersAtOnce(Facts seen) {
        if (!(seen.leadership() instanceof Leadership.Leader leader)
                || leader.configuration().pending()) {
            return null;
        }
        int wanted = seen.goal().replicas();
        List<Integer> leaving =
                leader.configuration().voters().stream()
                        .filter(each -> each > wanted && each != leader.myid())
                        .toList();
        return leaving.size() < 3 || leader.syncedVoters() < leader.voterCount()
                ? null
                : new Step.ChangeVoters(
                        leader.myid(),
                        String.valueOf(leader.configuration().version()),
                        List.of(),
                        leaving);
    }

    static @Nullable Step deleteVolumesEarly(Facts seen) {
        return seen.members().stream()
                .flatMap(each -> each.volumes().stream())
                .filter(each -> each.ordinal() >= seen.goal().replicas())
                .<Step>map(each -> new Step.DeleteVolume(each.pvc(), each.uid()))
                .findFirst()
                .orElse(null);
    }

    /// Replaces the volumes of the first voter that needs it and is in sync, or out of sync.
    static @Nullable Step replaceAtOnce(Facts seen, boolean inSync) {
        if (seen.goal().restarts().closedWindow() != null || seen.goal().hibernate()) {
            return null;
        }
        for (Member each : ReplacementPlan.candidates(seen)) {
            PodState pod = each.pod();
            if (pod != null
                    && pod.upToDate()
                    && each.voter() != null
                    && each.voter().synced() == inSync
                    && ReplacementPlan.isPossible(seen, each)) {
                return new Step.ReplaceVolumes(
                        each.myid(),
                        each.name(),
                        pod.uid(),
                        inSync ? Step.RestartMethod.EVICT : Step.RestartMethod.DELETE,
                        each.volumes().stream()
                                .map(it -> new Step.DeleteVolume(it.pvc(), it.uid()))
                                .toList(),
                        "a mutant");
            }
        }
        return null;
    }

    private static Step restart(Member each, Step.RestartMethod how) {
        PodState pod = Objects.requireNonNull(each.pod());
        return new Step.Restart(each.myid(), each.name(), pod.uid(), how, "a mutant");
    }

    private static Member with(
            Member each,
            @Nullable PodState pod,
            @Nullable VoterState voter,
            @Nullable LearnerState learner) {
        return new Member(
                each.myid(),
                each.name(),
                pod,
                voter,
                learner,
                each.report(),
                each.unreachableReason(),
                each.volumes());
    }

    private static Facts members(Facts seen, UnaryOperator<Member> change) {
        return with(
                seen, seen.goal(), seen.leadership(), seen.members().stream().map(change).toList());
    }

    private static Facts leadership(Facts seen, UnaryOperator<Leadership.Leader> change) {
        return with(
                seen,
                seen.goal(),
                seen.leadership() instanceof Leadership.Leader known
                        ? change.apply(known)
                        : seen.leadership(),
                seen.members());
    }

    private static Facts wish(Facts seen, Goal wish) {
        return with(seen, wish, seen.leadership(), seen.members());
    }

    private static Facts with(Facts seen, Goal wish, Leadership leadership, List<Member> members) {
        return with(seen, wish, leadership, members, seen.observers());
    }

    private static Facts with(
            Facts seen,
            Goal wish,
            Leadership leadership,
            List<Member> members,
            Facts.ObserverFacts observers) {
        return new Facts(
                wish,
                seen.bootstrapped(),
                seen.size(),
                seen.rollout(),
                seen.volumeTemplates(),
                leadership,
                seen.tls(),
                members,
                observers,
                seen.unusedVolumes());
    }
}
