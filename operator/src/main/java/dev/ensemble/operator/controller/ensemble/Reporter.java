package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleBackupSchedule;
import dev.ensemble.operator.api.EnsembleBackupScheduleStatus;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.VolumeKind;
import dev.ensemble.operator.kube.ClusterReader;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.ClusterWriter;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.kube.RetryBackoff;
import dev.ensemble.operator.kube.VolumeOwners;
import dev.ensemble.operator.plan.Decision;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Plan;
import dev.ensemble.operator.plan.Step;
import dev.ensemble.operator.resources.ClientService;
import dev.ensemble.operator.resources.ExternalService;
import dev.ensemble.operator.resources.MemberServices;
import dev.ensemble.operator.resources.RenderContext;
import dev.ensemble.operator.status.BackupSchedules;
import dev.ensemble.operator.status.CoarseMetrics;
import dev.ensemble.operator.status.DataSource;
import dev.ensemble.operator.status.StatusReport;

import io.fabric8.kubernetes.api.model.HostIP;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.api.model.Service;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Reports a reconciliation: builds the status, updates the metrics and records events.
record Reporter(
        Dependencies dependencies, ClusterReader reader, ClusterWriter writer, Observation seen) {

    EnsembleStatus report(Decision outcome) {
        Ensemble resource = seen.resource();
        Facts facts = seen.members().facts();
        EnsembleStatus before = resource.getStatus();
        EnsembleStatus status =
                StatusReport.of(
                        inputs(outcome), facts, outcome.step(), before, seen.now().toString());
        dependencies.metrics().update(resource, facts, outcome.step());
        dependencies.metrics().updateBackups(resource, status);
        new StatusEvents(dependencies, writer, resource)
                .record(before, status, seen.target().specProblems(), outcome.problem());
        reportLeaderZone(facts);
        return status;
    }

    private void reportLeaderZone(Facts facts) {
        Facts.LeaderZone zone = facts.goal().leaderZone();
        var kind = EventRecorder.EventReason.LeaderZoneEmpty;
        if (zone == null || facts.voters().stream().anyMatch(zone::contains)) {
            dependencies.events().clear(seen.resource(), kind);
        } else if (!facts.goal().hibernate() && Plan.voterProblems(facts).isEmpty()) {
            String message =
                    "No voter is known to run in zone %s (spec.availability.preferredLeaderZone). Check the label topology.kubernetes.io/zone of the nodes, and that the operator may get nodes"
                            .formatted(zone.name());
            dependencies
                    .events()
                    .recordIfChanged(writer, seen.resource(), kind, kind.name(), message);
        }
    }

    private StatusReport.Inputs inputs(Decision outcome) {
        RenderContext context = seen.context();
        boolean justFormed =
                outcome.step() instanceof Step.MarkBootstrapped
                        || outcome.step() instanceof Step.MarkRestored;
        String ensembleId = context.ensembleId();
        String bootstrapped = justFormed ? seen.now().toString() : context.bootstrappedAt();
        DataSource dataSource = null;
        if (!hasTakenOverVolumes()) {
            EnsembleStatus before = seen.resource().getStatus();
            ensembleId = ClusterSnapshot.recordedId(seen.resource());
            bootstrapped = before == null ? null : before.bootstrapped();
        } else if (bootstrapped != null) {
            dataSource =
                    new DataSource(
                            seen.resource(), ensembleId, bootstrapped, context.data().recovery());
        }
        return new StatusReport.Inputs(
                new StatusReport.Subject(
                        context.name(),
                        context.namespace(),
                        Objects.requireNonNullElse(
                                seen.resource().getMetadata().getGeneration(), 0L),
                        context.spec().paused()),
                new StatusReport.Obstacles(
                        seen.target().specProblems(),
                        outcome.problem(),
                        growthRejection(),
                        seen.situation().certificates().ca().rotationWaitsFor()),
                new StatusReport.Origin(ensembleId, bootstrapped, dataSource),
                new StatusReport.Addresses(
                        ClientService.endpoint(context),
                        ClientService.port(context),
                        externalEndpoint()),
                context.spec().superUserSecret(),
                backupSchedules(),
                seen.situation().rebalance(),
                metrics());
    }

    /// The status must not record the identity of PVCs that the Ensemble has rejected or not used
    /// yet. If a user then deleted them, it would wait for their data and never form.
    private boolean hasTakenOverVolumes() {
        Target target = seen.target();
        return target.foreignData() == null
                && !(target.isFrozen()
                        && new VolumeOwners(seen.resource(), seen.snapshot()).isNewEnsemble());
    }

    private EnsembleStatus.@Nullable Metrics metrics() {
        EnsembleStatus before = seen.resource().getStatus();
        EnsembleStatus.Metrics last = before == null ? null : before.metrics();
        EnsembleStatus.Metrics read = seen.members().metrics();
        return read == null ? last : CoarseMetrics.update(last, read);
    }

    private @Nullable String growthRejection() {
        RetryBackoff.Rejections rejections = dependencies.backoff().rejectionsOf(seen.resource());
        return Arrays.stream(VolumeKind.values())
                .map(each -> rejections.growthRejection(each, seen.now()))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    private @Nullable String externalEndpoint() {
        List<String> members = MemberServices.pods(seen.context());
        if (members.isEmpty()) {
            return endpoint(
                    Labels.external(seen.context().name()),
                    seen.snapshot().pods().values().stream());
        }
        String all =
                members.stream()
                        .map(pod ->
                                endpoint(
                                        Labels.external(pod),
                                        Stream.ofNullable(seen.snapshot().pods().get(pod))))
                        .filter(Objects::nonNull)
                        .collect(Collectors.joining(","));
        return all.isEmpty() ? null : all;
    }

    /// Returns the address of an external Service that routes to these pods; null while it has
    /// none.
    private @Nullable String endpoint(String serviceName, Stream<Pod> pods) {
        for (Service service : reader.cached(Service.class)) {
            if (service.getMetadata().getName().equals(serviceName)) {
                return ExternalService.endpoint(
                        seen.context(),
                        service,
                        pods.filter(each -> each.getStatus() != null)
                                .flatMap(each -> nodeAddresses(each.getStatus()))
                                .toList());
            }
        }
        return null;
    }

    /// Returns the addresses of a pod's node, one for each IP family. Kubernetes 1.29 may report
    /// only the first.
    private static Stream<String> nodeAddresses(PodStatus pod) {
        return pod.getHostIPs() == null || pod.getHostIPs().isEmpty()
                ? Stream.ofNullable(pod.getHostIP())
                : pod.getHostIPs().stream().map(HostIP::getIp);
    }

    private BackupSchedules backupSchedules() {
        return new BackupSchedules(
                reader.cached(EnsembleBackupSchedule.class).stream()
                        .filter(each -> !each.isMarkedForDeletion() && each.getSpec() != null)
                        .map(this::summary)
                        .sorted(Comparator.comparing(BackupSchedules.Schedule::name))
                        .toList());
    }

    private BackupSchedules.Schedule summary(EnsembleBackupSchedule schedule) {
        EnsembleBackupScheduleStatus status = schedule.getStatus();
        String created = schedule.getMetadata().getCreationTimestamp();
        String last = status == null ? null : status.lastCompleteTime();
        return new BackupSchedules.Schedule(
                schedule.getMetadata().getName(),
                schedule.getSpec().cronExpression(),
                schedule.getSpec().zone(),
                schedule.getSpec().suspend(),
                created == null ? seen.now() : Instant.parse(created),
                status == null ? null : status.lastComplete(),
                last == null ? null : Instant.parse(last),
                status == null || status.message() == null
                        ? "the operator has not processed it yet"
                        : status.message());
    }
}
