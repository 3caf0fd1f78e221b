package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.kube.ClusterWriter;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.Facts.Diagnosis;

import io.fabric8.kubernetes.api.model.Condition;

import org.jspecify.annotations.Nullable;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// Records Kubernetes events for changes in an ensemble's status: a new leader, a condition that
/// turned bad, readiness. Events about what the operator does come from [StepExecutor].
final class StatusEvents {
    private static final Set<ConditionReason> MEMBER_PROBLEMS =
            EnumSet.of(
                    ConditionReason.StorageClassMissing,
                    ConditionReason.VolumePending,
                    ConditionReason.ImagePullFailed,
                    ConditionReason.SecretMissing,
                    ConditionReason.Unschedulable,
                    ConditionReason.PodRefused,
                    ConditionReason.NameConflict,
                    ConditionReason.CrashLooping);

    private static final Set<ConditionReason> CERTIFICATE_PROBLEMS =
            EnumSet.of(
                    ConditionReason.CertificateExpired,
                    ConditionReason.CertificateExpiring,
                    ConditionReason.CertificateRefused);

    private final EventRecorder recorder;
    private final EnsembleMetrics metrics;
    private final ClusterWriter cluster;
    private final Ensemble resource;

    StatusEvents(Dependencies tools, ClusterWriter cluster, Ensemble resource) {
        this.recorder = tools.events();
        this.metrics = tools.metrics();
        this.cluster = cluster;
        this.resource = resource;
    }

    /// Compares two statuses and records the difference.
    ///
    /// @param before the previous status; null for a new Ensemble
    /// @param diagnosis found by the reconciliation itself, outside of any member
    void record(
            @Nullable EnsembleStatus before,
            EnsembleStatus status,
            List<String> invalid,
            @Nullable Diagnosis diagnosis) {
        if (invalid.isEmpty()) {
            recorder.clear(resource, EventRecorder.EventReason.SpecInvalid);
        } else {
            recorder.recordIfChanged(
                    cluster,
                    resource,
                    EventRecorder.EventReason.SpecInvalid,
                    EventRecorder.EventReason.SpecInvalid.name(),
                    String.join("; ", invalid));
        }
        Diagnosis problem = diagnosis != null ? diagnosis : problemFromReady(status);
        if (problem == null) {
            recorder.clear(resource, EventRecorder.EventReason.Hindered);
        } else {
            recorder.recordIfChanged(
                    cluster,
                    resource,
                    EventRecorder.EventReason.Hindered,
                    problem.reason().name(),
                    problem.message());
        }
        recordConfigurationEvents(before, status);
        recordConditionEvents(status);
        recordDataSource(before, status);
        recordRebalancing(before, status);
        EnsembleStatus.Leader leader = status.leader();
        EnsembleStatus.Leader last = before == null ? null : before.leader();
        if (leader != null && last != null && leader.myid() != last.myid()) {
            metrics.countLeaderChange(resource);
            recorder.record(
                    cluster,
                    resource,
                    EventRecorder.EventReason.LeaderChanged,
                    "%s became leader of epoch %d".formatted(leader.member(), leader.epoch()));
        }
        if (isTrue(status, "Ready") && !(before != null && isTrue(before, "Ready"))) {
            recorder.record(
                    cluster,
                    resource,
                    EventRecorder.EventReason.Ready,
                    "All members are ready, in sync and up to date");
        }
    }

    private void recordConfigurationEvents(@Nullable EnsembleStatus before, EnsembleStatus status) {
        recordWhileReason(
                status,
                "UpToDate",
                Set.of(ConditionReason.ConfigNotLoaded),
                EventRecorder.EventReason.ConfigNotLoaded);
        String last = before == null ? "" : reason(before, "UpToDate");
        boolean reloading =
                last.equals(ConditionReason.ConfigNotLoaded.name())
                        || last.equals(ConditionReason.ConfigReloading.name());
        if (reloading && reason(status, "UpToDate").equals(ConditionReason.AllCurrent.name())) {
            recorder.record(
                    cluster,
                    resource,
                    EventRecorder.EventReason.ConfigLoaded,
                    "Every member has loaded the changed configuration without a restart");
        }
    }

    private void recordRebalancing(@Nullable EnsembleStatus before, EnsembleStatus status) {
        String type = "ClientsBalanced";
        recordWhileReason(
                status,
                type,
                Set.of(
                        ConditionReason.Uneven,
                        ConditionReason.SessionLost,
                        ConditionReason.RebalanceUnsupported),
                EventRecorder.EventReason.RebalanceIncomplete);
        if (isTrue(status, type) && !(before != null && isTrue(before, type))) {
            recorder.record(
                    cluster,
                    resource,
                    EventRecorder.EventReason.Rebalanced,
                    "The clients are spread evenly over the members");
        }
    }

    /// The events for the other sources come from the steps that fill the volumes.
    private void recordDataSource(@Nullable EnsembleStatus before, EnsembleStatus status) {
        String type = "DataSourceMatches";
        String last = before == null ? "" : reason(before, type);
        for (EventRecorder.EventReason kind :
                List.of(
                        EventRecorder.EventReason.ExistingVolumes,
                        EventRecorder.EventReason.BootstrapIgnored)) {
            conditions(status)
                    .filter(each -> each.getType().equals(type) && !each.getReason().equals(last))
                    .filter(each -> each.getReason().equals(kind.name()))
                    .forEach(each -> recorder.record(cluster, resource, kind, each.getMessage()));
        }
    }

    private static String reason(EnsembleStatus status, String type) {
        return conditions(status)
                .filter(each -> each.getType().equals(type))
                .map(Condition::getReason)
                .findFirst()
                .orElse("");
    }

    private void recordConditionEvents(EnsembleStatus status) {
        recordWhileReason(
                status,
                "StorageHealthy",
                Set.of(ConditionReason.VolumeDeleting),
                EventRecorder.EventReason.VolumeDeleting);
        recordWhileReason(
                status,
                "MemoryHealthy",
                Set.of(ConditionReason.TreeNearLimit, ConditionReason.TreeFull),
                EventRecorder.EventReason.MemoryLow);
        recordWhileReason(
                status,
                "TLSReady",
                CERTIFICATE_PROBLEMS,
                EventRecorder.EventReason.CertificateTrouble);
        recordWhileReason(
                status,
                "SuperUserReady",
                Set.of(ConditionReason.SuperUserMissing),
                EventRecorder.EventReason.SuperUserMissing);
        recordWhileReason(
                status,
                "BackupCurrent",
                Set.of(ConditionReason.BackupOverdue),
                EventRecorder.EventReason.BackupOverdue);
    }

    /// Records an event once while the condition has one of these reasons.
    private void recordWhileReason(
            EnsembleStatus status,
            String type,
            Set<ConditionReason> problemReasons,
            EventRecorder.EventReason kind) {
        Condition found =
                conditions(status)
                        .filter(each -> each.getType().equals(type))
                        .filter(each ->
                                problemReasons.contains(ConditionReason.valueOf(each.getReason())))
                        .findFirst()
                        .orElse(null);
        if (found == null) {
            recorder.clear(resource, kind);
        } else {
            recorder.recordIfChanged(
                    cluster, resource, kind, found.getReason(), found.getMessage());
        }
    }

    /// Returns the problem that `Ready` reports about a member's pod or volume; null if there is
    /// none.
    private static @Nullable Diagnosis problemFromReady(EnsembleStatus status) {
        return conditions(status)
                .filter(each -> each.getType().equals("Ready"))
                .filter(each -> MEMBER_PROBLEMS.contains(ConditionReason.valueOf(each.getReason())))
                .map(each ->
                        new Diagnosis(ConditionReason.valueOf(each.getReason()), each.getMessage()))
                .findFirst()
                .orElse(null);
    }

    private static boolean isTrue(EnsembleStatus status, String type) {
        return conditions(status)
                .anyMatch(each -> each.getType().equals(type) && "True".equals(each.getStatus()));
    }

    static Stream<Condition> conditions(EnsembleStatus status) {
        return status.conditions() == null ? Stream.of() : status.conditions().stream();
    }
}
