package dev.ensemble.operator.plan;

import dev.ensemble.operator.api.VolumeKind;
import dev.ensemble.operator.plan.Facts.Leadership;
import dev.ensemble.operator.plan.Facts.Member;
import dev.ensemble.operator.plan.Facts.VolumeState;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;

/// Decides on the members' volumes. Volumes grow when the spec asks for a larger size. They are
/// deleted only after their member was removed, and only if the spec allows it.
public final class VolumePlan {
    private VolumePlan() {}

    /// Expands volumes. Needs neither a quorum nor running members, because a full disk may be the
    /// reason why there are none.
    ///
    /// @return null if all volumes request the desired size
    static @Nullable Step grow(Facts facts) {
        for (Member member : facts.allMembers()) {
            for (VolumeState volume : member.volumes()) {
                if (!volume.deleting() && volume.isTooSmall(facts.goal())) {
                    return new Step.GrowVolume(volume.pvc(), facts.goal().bytes(volume.kind()));
                }
            }
        }
        boolean members = isOutdated(facts.volumeTemplates(), facts.goal());
        if (!hasOutdatedTemplate(facts)) {
            return null;
        }
        // While the StatefulSet is deleted, no controller would recreate a terminating pod.
        List<String> ending =
                facts.allMembers().stream()
                        .filter(each -> each.pod() != null && each.pod().terminating())
                        .map(each -> each.name() + " to terminate")
                        .toList();
        return ending.isEmpty() ? new Step.ReplaceStatefulSet(!members) : new Step.Wait(ending);
    }

    /// Returns whether a StatefulSet must be recreated, because it would create the wrong volumes.
    static boolean hasOutdatedTemplate(Facts facts) {
        return isOutdated(facts.volumeTemplates(), facts.goal())
                || isOutdated(facts.observers().volumeTemplates(), facts.goal());
    }

    private static boolean isOutdated(
            Map<VolumeKind, Facts.VolumeShape> templates, Facts.Goal goal) {
        return templates.entrySet().stream()
                .anyMatch(each ->
                        each.getValue().bytes() < goal.bytes(each.getKey())
                                || !each.getValue()
                                        .equals(
                                                goal.replaceWith()
                                                        .getOrDefault(
                                                                each.getKey(), each.getValue())));
    }

    /// Returns a wait for volumes that are still being resized; null if there are none. Other steps
    /// do not wait for it.
    static @Nullable Step awaitResize(Facts facts) {
        List<String> waiting =
                facts.allMembers().stream()
                        .flatMap(each -> each.volumes().stream())
                        .filter(each ->
                                each.capacityBytes() > 0
                                        && each.capacityBytes() < each.requestedBytes())
                        .map(each ->
                                each.pvc()
                                        + " to grow"
                                        + (each.resizeProblem() == null
                                                ? ""
                                                : ": " + each.resizeProblem()))
                        .toList();
        return waiting.isEmpty() ? null : new Step.Wait(waiting);
    }

    /// Returns the members whose PVC a user has deleted while their pod still uses it.
    public static List<Member> withDeletedVolumes(Facts facts) {
        List<Member> replacing = ReplacementPlan.candidates(facts);
        return facts.expectedMembers().stream()
                .filter(each -> each.pod() != null && !each.pod().terminating())
                .filter(each -> each.isLosingVolume() && !replacing.contains(each))
                .toList();
    }

    /// Withholds a restart that could destroy the last copy of the data (safety rule 22): that of a
    /// member whose PVC is deleted, unless a confirmed leader has a quorum without it.
    ///
    /// @return the step; null if it is withheld
    static @Nullable Step unlessDataIsLost(Facts facts, @Nullable Step step) {
        if (!(step instanceof Step.Restart restart)
                || facts.members().stream()
                        .noneMatch(
                                each -> each.myid() == restart.myid() && each.isLosingVolume())) {
            return step;
        }
        Leadership.Leader leader = facts.leader();
        long others =
                facts.voters().stream()
                        .filter(each -> each.myid() != restart.myid() && each.synced())
                        .count();
        return leader != null && leader.confirmed() && others >= leader.quorumSize() ? step : null;
    }

    /// Returns the deletion of a removed member's volume; null if there is none or the spec keeps
    /// it. While a voter is out of sync or losing its volume, that copy may yet be needed.
    static @Nullable Step deleteUnused(Facts facts) {
        Leadership.Leader leader = facts.leader();
        if (!facts.goal().deleteUnusedVolumes()
                || leader == null
                || !leader.confirmed()
                || leader.configuration().pending()
                || facts.voters().stream()
                        .anyMatch(each -> !each.synced() || each.isLosingVolume())) {
            return null;
        }
        for (VolumeState volume : facts.unusedVolumes()) {
            int myid = facts.goal().firstMyid() + volume.ordinal();
            boolean used =
                    leader.configuration().voters().contains(myid)
                            || volume.ordinal() < facts.size()
                            || volume.ordinal() < facts.goal().replicas()
                            || facts.members().stream()
                                    .anyMatch(each -> each.myid() == myid && each.pod() != null);
            if (!used && !volume.deleting()) {
                return new Step.DeleteVolume(volume.pvc(), volume.uid());
            }
        }
        Facts.ObserverFacts observers = facts.observers();
        for (VolumeState volume : observers.unusedVolumes()) {
            int myid = observers.firstMyid() + volume.ordinal();
            boolean used =
                    observers.configuredMyids().contains(myid)
                            || observers.isWanted(myid)
                            || observers.members().stream()
                                    .anyMatch(each -> each.myid() == myid && each.pod() != null);
            if (!used && !volume.deleting()) {
                return new Step.DeleteVolume(volume.pvc(), volume.uid());
            }
        }
        return null;
    }
}
