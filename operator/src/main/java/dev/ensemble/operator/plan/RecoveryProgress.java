package dev.ensemble.operator.plan;

import dev.ensemble.operator.api.EnsembleRecoveryStatus;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.Labels;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Decides the next step of an approved recovery: the decision is recorded on every PVC, and the
/// Ensemble's controller passes it to the members, the chosen member first.
///
/// A restore has three steps. Each is visible in the cluster, so the operator may stop between any
/// two:
///
/// 1. Annotate every PVC with [Labels#RESTORING]: no member may run.
/// 2. When no pod is left, a Job replaces the data on the chosen member's volume.
/// 3. Replace that annotation by [Labels#RECOVERY] on every PVC: the members start.
///
/// @param status the stored status, which has the decision
public record RecoveryProgress(
        RecoveryFacts facts, EnsembleRecoveryStatus status, RecoveryDecision decision) {
    public sealed interface Step {
        /// Changes nothing but the status.
        record Report(EnsembleRecoveryStatus status) implements Step {}

        /// Annotates PVCs in this order, then reports the status.
        record Annotate(
                List<String> pvcs, Map<String, String> annotations, EnsembleRecoveryStatus status)
                implements Step {}

        /// Starts the Job that replaces a member's data, unless it exists. [#afterJob] continues.
        record RunJob(EnsembleSpec.FromBackup source, int ordinal, long afterEpoch)
                implements Step {}
    }

    /// @param source the backup in the spec; null if the ensemble continues with a member's data
    public Step next(EnsembleSpec.@Nullable FromBackup source) {
        if (source == null) {
            return recordDecision();
        }
        String last = facts.lastRecovery();
        if (!facts.formed()) {
            return waiting("the PVCs were deleted: there is no volume to restore to");
        }
        if (decision.predates(facts.ensemble())) {
            return waiting("the Ensemble was created again after this decision: nothing is done");
        }
        if (last != null && last.compareTo(decision.text()) > 0) {
            return waiting(
                    "the later recovery %s replaces this one: nothing is done".formatted(last));
        }
        return isThis(last) ? startMembers() : restore(source);
    }

    private Step restore(EnsembleSpec.FromBackup source) {
        List<String> unmarked = facts.pvcsThat(each -> !isThis(each.restoring()));
        if (unmarked.isEmpty() && facts.pods().isEmpty() && facts.scaledToZero()) {
            return new Step.RunJob(
                    source,
                    decision.myid() - facts.firstMyid(),
                    Objects.requireNonNullElse(status.afterEpoch(), 0L));
        }
        return new Step.Annotate(
                unmarked,
                Map.of(Labels.RESTORING, decision.text()),
                recovering("waiting for members to stop: " + String.join(", ", facts.pods())));
    }

    /// @param unschedulable why no node accepts the Job's pod; null if that is not its problem
    public Step afterJob(JobState job, @Nullable String unschedulable) {
        return switch (job.phase()) {
            case MISSING, LEFTOVER, RUNNING ->
                    waiting(
                            "the backup is being restored: "
                                    + job.describe()
                                    + (unschedulable == null ? "" : "; " + unschedulable));
            case FAILED ->
                    waiting(
                            "the restore of the backup failed: "
                                    + job.describe()
                                    + ". Fix this problem and delete the Job to retry the restore");
            case COMPLETE -> startMembers();
        };
    }

    /// Both annotations change in one write. If a PVC lost the first without getting the second,
    /// its member could start with the data that the backup replaces.
    private Step startMembers() {
        List<String> pvcs =
                facts.pvcsThat(each -> !isThis(each.recovery()) || isThis(each.restoring()));
        return pvcs.isEmpty()
                ? recordDecision()
                : new Step.Annotate(
                        pvcs,
                        Map.of(Labels.RECOVERY, decision.text(), Labels.RESTORING, ""),
                        recovering("the backup is restored; the members are being started"));
    }

    private Step recordDecision() {
        List<String> pvcs =
                facts.pvcsThat(each ->
                        each.recovery() == null || each.recovery().compareTo(decision.text()) < 0);
        if (!pvcs.isEmpty()) {
            return new Step.Annotate(pvcs, Map.of(Labels.RECOVERY, decision.text()), status);
        }
        return isThis(facts.voterSetRecovery()) && isReady(facts.ensemble().getStatus())
                ? new Step.Report(
                        status.with(
                                RecoveryPlan.RECOVERED,
                                "all members are running; replaced data was kept on their volumes",
                                decision.text()))
                : waiting("see the status of the Ensemble for the progress");
    }

    private static boolean isReady(@Nullable EnsembleStatus ensemble) {
        return ensemble != null
                && ensemble.conditions() != null
                && ensemble.conditions().stream()
                        .anyMatch(each ->
                                each.getType().equals("Ready") && "True".equals(each.getStatus()));
    }

    private boolean isThis(@Nullable String annotation) {
        return decision.text().equals(annotation);
    }

    public Step waiting(String message) {
        return new Step.Report(recovering(message));
    }

    private EnsembleRecoveryStatus recovering(String message) {
        return status.with(RecoveryPlan.RECOVERING, message, decision.text());
    }
}
