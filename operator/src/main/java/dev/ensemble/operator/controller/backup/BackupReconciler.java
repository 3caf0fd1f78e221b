package dev.ensemble.operator.controller.backup;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleBackup;
import dev.ensemble.operator.api.EnsembleBackupSpec;
import dev.ensemble.operator.api.EnsembleBackupStatus;
import dev.ensemble.operator.controller.Environment;
import dev.ensemble.operator.controller.backup.BackupObserver.Observation;
import dev.ensemble.operator.controller.ensemble.EnsembleMetrics;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.kube.Informers;
import dev.ensemble.operator.kube.StatusPatch;
import dev.ensemble.operator.kube.UnreadableResources;
import dev.ensemble.operator.memberclient.Audience;
import dev.ensemble.operator.memberclient.BackupClient;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.memberclient.EnsembleClient.RequestOutcome;
import dev.ensemble.operator.plan.BackupPlan;
import dev.ensemble.operator.plan.BackupPlan.Step;
import dev.ensemble.operator.plan.BackupReason;
import dev.ensemble.operator.plan.Readiness;
import dev.ensemble.operator.resources.InvalidSpecException;
import dev.ensemble.operator.resources.RenderContext;
import dev.ensemble.operator.resources.jobs.BackupJob;
import dev.ensemble.operator.status.ReadyConditions;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;
import io.micrometer.core.instrument.MeterRegistry;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/// Controller of `EnsembleBackup`: takes one backup by a Job, as [BackupPlan] decides.
@ControllerConfiguration(name = "ensemble-backup")
@GradualRetry(maxAttempts = -1, initialInterval = 1000, maxInterval = 60_000)
public final class BackupReconciler implements Reconciler<EnsembleBackup> {
    private static final Logger LOG = LoggerFactory.getLogger(BackupReconciler.class);

    /// Informers report changes of the Ensemble, the Job and its pod. This interval covers the
    /// rest: a permit must be renewed, and a missing PVC or Secret may appear.
    private static final Duration INTERVAL = Duration.ofSeconds(15);

    private static final int PERMIT_SECONDS = 60;

    private final Environment environment;
    private final BackupObserver observer;
    private final BackupClient backups;
    private final RenderContext.OperatorDefaults defaults;
    private final MeterRegistry metrics;

    /// @param defaults values for the Job that the Ensemble's spec omits
    public BackupReconciler(
            Environment environment,
            EnsembleClient members,
            BackupClient backups,
            RenderContext.OperatorDefaults defaults,
            MeterRegistry metrics) {
        this.environment = environment;
        this.observer = new BackupObserver(environment, members);
        this.backups = backups;
        this.defaults = defaults;
        this.metrics = metrics;
    }

    @Override
    public List<EventSource<?, EnsembleBackup>> prepareEventSources(
            EventSourceContext<EnsembleBackup> context) {
        return List.of(
                Informers.ensembles(
                        context,
                        backup ->
                                BackupPlan.isFinished(backup.getStatus())
                                        ? null
                                        : new ResourceID(
                                                backup.getSpec().ensemble(),
                                                backup.getMetadata().getNamespace())),
                Informers.labeled(
                        context, Job.class, BackupJob.LABEL, BackupReconciler::isLabeledFor),
                Informers.labeled(
                        context, Pod.class, BackupJob.LABEL, BackupReconciler::isLabeledFor));
    }

    private static boolean isLabeledFor(HasMetadata object, EnsembleBackup backup) {
        return backup.getMetadata()
                .getName()
                .equals(object.getMetadata().getLabels().get(BackupJob.LABEL));
    }

    @Override
    public UpdateControl<EnsembleBackup> reconcile(
            EnsembleBackup resource, @Nullable Context<EnsembleBackup> context) {
        if (resource.getMetadata().getDeletionTimestamp() != null) {
            return UpdateControl.noUpdate();
        }
        if (UnreadableResources.isUnreadable(resource)) {
            return UnreadableResources.report(
                    resource, EnsembleBackupStatus.class, environment.clock());
        }
        EnsembleBackupStatus before = resource.getStatus();
        EnsembleBackupSpec spec = Objects.requireNonNull(resource.getSpec());
        if (before != null && BackupPlan.isFinished(before)) {
            // A finished backup of an earlier release has no conditions yet.
            return report(resource, spec, before);
        }
        Observation seen = observer.observe(resource, spec);
        var plan = new BackupPlan(resource.getMetadata().getName(), spec, environment.now());
        EnsembleBackupStatus status =
                switch (plan.next(seen.facts())) {
                    case Step.Report report -> report.status();
                    case Step.CreateJob _ -> createJob(resource, spec, seen);
                    case Step.Permit permit -> permit(permit, seen);
                };
        return report(resource, spec, status);
    }

    private EnsembleBackupStatus createJob(
            EnsembleBackup resource, EnsembleBackupSpec spec, Observation seen) {
        Ensemble ensemble = Objects.requireNonNull(seen.ensemble());
        String bootstrapped = Objects.requireNonNull(seen.snapshot().bootstrappedAt(ensemble));
        RenderContext context = seen.snapshot().renderContext(ensemble, bootstrapped, defaults);
        try {
            environment.writer().create(BackupJob.of(resource, spec, context));
        } catch (InvalidSpecException e) {
            return BackupPlan.pending(BackupReason.JobRefused, e.problem().toString());
        } catch (KubernetesClientException e) {
            // A conflict means that the earlier read was stale, and the Job exists.
            if (e.getCode() != HttpURLConnection.HTTP_CONFLICT) {
                return BackupPlan.pending(BackupReason.JobRefused, String.valueOf(e.getMessage()));
            }
        }
        return BackupPlan.running(
                BackupReason.PodStarting, "the Job was created", environment.now().toString());
    }

    private EnsembleBackupStatus permit(Step.Permit step, Observation seen) {
        Ensemble ensemble = Objects.requireNonNull(seen.ensemble());
        RequestOutcome outcome =
                backups.permitBackup(
                        Objects.requireNonNull(seen.roots().get(step.myid())),
                        Audience.of(ensemble, ClusterSnapshot.recordedId(ensemble)),
                        seen.secretHash(),
                        PERMIT_SECONDS);
        String message =
                switch (outcome) {
                    case RequestOutcome.Done _ -> " serves the backup";
                    case RequestOutcome.Rejected(String why) -> " rejects the request: " + why;
                    case RequestOutcome.Unknown(String why) -> ": " + why;
                };
        BackupReason reason =
                outcome instanceof RequestOutcome.Done
                        ? BackupReason.Taking
                        : BackupReason.NoMember;
        return BackupPlan.running(reason, step.pod() + message, step.started());
    }

    private UpdateControl<EnsembleBackup> report(
            EnsembleBackup resource, EnsembleBackupSpec spec, EnsembleBackupStatus status) {
        EnsembleBackupStatus before = resource.getStatus();
        String phase = String.valueOf(status.phase());
        Readiness readiness =
                switch (phase) {
                    case BackupPlan.COMPLETE -> Readiness.READY;
                    case BackupPlan.FAILED -> Readiness.STALLED;
                    default -> Readiness.IN_PROGRESS;
                };
        var conditions =
                new ReadyConditions(readiness, status.reason(), status.message())
                        .of(resource, EnsembleBackupStatus::conditions, environment.now());
        var control =
                StatusPatch.ifChanged(
                        resource,
                        status.withConditions(
                                spec.ensemble(),
                                resource.getMetadata().getGeneration(),
                                conditions));
        if (control.isNoUpdate()) {
            return BackupPlan.isFinished(status) ? control : control.rescheduleAfter(INTERVAL);
        }
        LOG.atInfo()
                .addKeyValue("namespace", resource.getMetadata().getNamespace())
                .addKeyValue("name", resource.getMetadata().getName())
                .addKeyValue("phase", phase)
                .addKeyValue("reason", status.reason())
                .log("backup: {}", status.message());
        if (!phase.equals(BackupPlan.PENDING)
                && (before == null || !phase.equals(before.phase()))) {
            recordPhase(resource, spec.ensemble(), readiness, status);
        }
        return control.rescheduleAfter(INTERVAL);
    }

    /// If the operator stops before the status is written, the event appears twice.
    private void recordPhase(
            EnsembleBackup resource,
            String ensemble,
            Readiness readiness,
            EnsembleBackupStatus status) {
        EventRecorder.EventReason reason =
                switch (readiness) {
                    case READY -> EventRecorder.EventReason.BackupComplete;
                    case STALLED -> EventRecorder.EventReason.BackupFailed;
                    case IN_PROGRESS -> EventRecorder.EventReason.BackupBegun;
                };
        String result =
                readiness == Readiness.READY
                        ? "complete"
                        : readiness == Readiness.STALLED ? "failed" : null;
        EnsembleMetrics.countBackup(
                metrics, resource.getMetadata().getNamespace(), ensemble, result);
        environment.recordEvent(
                resource, reason, "Backup of Ensemble " + ensemble + ": " + status.message());
    }
}
