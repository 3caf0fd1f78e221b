package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleBackupSchedule;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.certificates.CertificateIssuer;
import dev.ensemble.operator.kube.ApiErrors;
import dev.ensemble.operator.kube.ClusterDetection;
import dev.ensemble.operator.kube.ClusterWriter;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.kube.KubeReader;
import dev.ensemble.operator.kube.KubeWriter;
import dev.ensemble.operator.kube.RecreatedResources;
import dev.ensemble.operator.kube.RetryBackoff;
import dev.ensemble.operator.kube.ServerSideApply;
import dev.ensemble.operator.kube.StatusPatch;
import dev.ensemble.operator.kube.UnreadableResources;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.plan.Facts.Diagnosis;
import dev.ensemble.operator.plan.Plan;
import dev.ensemble.operator.resources.EnsembleObjects;
import dev.ensemble.operator.resources.RenderContext;
import dev.ensemble.operator.status.FailureStatus;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceAccount;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicy;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.javaoperatorsdk.operator.api.config.informer.InformerEventSourceConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.ErrorStatusUpdateControl;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.MaxReconciliationInterval;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.RetryInfo;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.informer.InformerEventSource;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;
import io.micrometer.core.instrument.MeterRegistry;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Clock;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/// Controller of `Ensemble`. Each call runs one [Reconciliation], which executes at most one step
/// and never waits, then writes the status. The next call follows after a few seconds or after a
/// change in the cluster.
@ControllerConfiguration(
        name = Labels.MANAGER,
        // Includes deletions, so that the metrics of a deleted Ensemble are removed.
        triggerReconcilerOnAllEvents = true,
        maxReconciliationInterval =
                @MaxReconciliationInterval(interval = 5, timeUnit = TimeUnit.MINUTES))
@GradualRetry(maxAttempts = -1, initialInterval = 1000, maxInterval = 60_000)
public final class EnsembleReconciler implements Reconciler<Ensemble> {
    private static final Logger LOG = LoggerFactory.getLogger(EnsembleReconciler.class);

    /// Number of failed attempts on a busy API server that are not reported in `Ready`.
    private static final int SILENT_RETRIES = 2;

    /// Time until the next reconciliation if nothing changes in the cluster.
    ///
    /// @param active while something remains to be done
    /// @param idle otherwise
    record Intervals(Duration active, Duration idle) {
        static final Intervals DEFAULT =
                new Intervals(Duration.ofSeconds(2), Duration.ofSeconds(5));
    }

    private final KubernetesClient client;
    private final Clock clock;
    private final ServerSideApply applied;
    private final Intervals intervals;
    private final AtomicLong writes = new AtomicLong();
    private final Dependencies dependencies;

    /// @param defaults default image of the server
    public EnsembleReconciler(
            KubernetesClient client,
            EnsembleClient ensemble,
            RenderContext.OperatorDefaults defaults,
            MeterRegistry metrics,
            Clock clock) {
        this(
                client,
                ensemble,
                ClusterDetection.complete(client, defaults),
                metrics,
                clock,
                FactsReader.AdminAddress::inCluster,
                Intervals.DEFAULT);
    }

    EnsembleReconciler(
            KubernetesClient client,
            EnsembleClient ensemble,
            RenderContext.OperatorDefaults defaults,
            MeterRegistry metrics,
            Clock clock,
            FactsReader.AdminAddress address,
            Intervals intervals) {
        this.client = client;
        this.clock = clock;
        this.applied = new ServerSideApply(client);
        this.intervals = intervals;

        this.dependencies =
                new Dependencies(
                        new FactsReader(ensemble, address),
                        new EventRecorder(clock),
                        new EnsembleMetrics(metrics, writes),
                        new RetryBackoff(),
                        new CachePolicy(),
                        clock,
                        defaults,
                        new CertificateIssuer(),
                        EnsembleObjects::of,
                        Plan::next);
    }

    private ClusterWriter writer() {
        return new KubeWriter(client, applied, writes);
    }

    private static KubeReader.Caches caches(Context<Ensemble> context) {
        return new KubeReader.Caches() {
            @Override
            public <T> Set<T> objects(Class<T> type) {
                return context.getSecondaryResources(type);
            }

            @Override
            public Stream<Ensemble> ensembles() {
                return context.getPrimaryCache().list();
            }
        };
    }

    @Override
    public List<EventSource<?, Ensemble>> prepareEventSources(
            EventSourceContext<Ensemble> context) {
        List<EventSource<?, Ensemble>> sources = new ArrayList<>();
        sources.add(ownedObjects(StatefulSet.class, context));
        sources.add(ownedObjects(ConfigMap.class, context));
        sources.add(ownedObjects(Service.class, context));
        sources.add(ownedObjects(ServiceAccount.class, context));
        sources.add(ownedObjects(PodDisruptionBudget.class, context));
        sources.add(ownedObjects(NetworkPolicy.class, context));
        sources.add(labelledObjects(Pod.class, context));
        sources.add(labelledObjects(PersistentVolumeClaim.class, context));
        sources.add(schedules(context));
        sources.add(new RecreatedResources<>(context.getPrimaryCache()));
        return sources;
    }

    /// Reconciles the Ensemble that a changed backup schedule names.
    private static EventSource<?, Ensemble> schedules(EventSourceContext<Ensemble> context) {
        return new InformerEventSource<>(
                InformerEventSourceConfiguration.from(EnsembleBackupSchedule.class, Ensemble.class)
                        .withSecondaryToPrimaryMapper(each ->
                                each.getSpec() == null
                                        ? Set.of()
                                        : Set.of(
                                                new ResourceID(
                                                        each.getSpec().ensemble(),
                                                        each.getMetadata().getNamespace())))
                        .build(),
                context);
    }

    private static <T extends HasMetadata> EventSource<?, Ensemble> ownedObjects(
            Class<T> type, EventSourceContext<Ensemble> context) {
        return new InformerEventSource<>(
                InformerEventSourceConfiguration.from(type, Ensemble.class)
                        .withLabelSelector("app.kubernetes.io/managed-by=" + Labels.MANAGER)
                        .build(),
                context);
    }

    /// Pods are owned by the StatefulSet and PVCs have no owner, so a label maps them to their
    /// Ensemble.
    private static <T extends HasMetadata> EventSource<?, Ensemble> labelledObjects(
            Class<T> type, EventSourceContext<Ensemble> context) {
        return new InformerEventSource<>(
                InformerEventSourceConfiguration.from(type, Ensemble.class)
                        .withLabelSelector("app.kubernetes.io/name=ensemble")
                        .withSecondaryToPrimaryMapper(each ->
                                Set.of(
                                        new ResourceID(
                                                each.getMetadata()
                                                        .getLabels()
                                                        .get("app.kubernetes.io/instance"),
                                                each.getMetadata().getNamespace())))
                        .build(),
                context);
    }

    @Override
    public UpdateControl<Ensemble> reconcile(Ensemble resource, Context<Ensemble> context) {
        if (context.isPrimaryResourceDeleted()) {
            dependencies.forget(resource);
            applied.forget(resource);
            return UpdateControl.noUpdate();
        }
        if (UnreadableResources.isUnreadable(resource)) {
            dependencies.forget(resource); // Its metrics would stay at their last values.
            return UnreadableResources.report(resource, EnsembleStatus.class, clock);
        }
        Reconciliation.Result result =
                new Reconciliation(
                                dependencies,
                                new KubeReader(client, caches(context), applied),
                                writer())
                        .run(resource);
        if (result == null) {
            UpdateControl<Ensemble> deleted = UpdateControl.noUpdate();
            return resource.hasFinalizer(Labels.DELETE_VOLUMES)
                    ? deleted.rescheduleAfter(intervals.active())
                    : deleted;
        }
        return StatusPatch.ifChanged(result.resource(), result.status())
                .rescheduleAfter(result.settled() ? intervals.idle() : intervals.active());
    }

    /// Reports a failed reconciliation in `Ready` and keeps all other conditions.
    @Override
    public ErrorStatusUpdateControl<Ensemble> updateErrorStatus(
            Ensemble resource, Context<Ensemble> context, Exception failure) {
        int retries = context.getRetryInfo().map(RetryInfo::getAttemptCount).orElse(0);
        if (retries < SILENT_RETRIES && ApiErrors.isTransient(failure)) {
            LOG.atInfo()
                    .addKeyValue("namespace", resource.getMetadata().getNamespace())
                    .addKeyValue("name", resource.getMetadata().getName())
                    .addKeyValue("why", ApiErrors.diagnose(failure).message())
                    .log("the API server is busy or unreachable; retrying");
            return ErrorStatusUpdateControl.noStatusUpdate();
        }
        Diagnosis diagnosis = ApiErrors.diagnose(failure);
        LOG.atWarn()
                .addKeyValue("namespace", resource.getMetadata().getNamespace())
                .addKeyValue("name", resource.getMetadata().getName())
                .setCause(failure)
                .log("reconciliation failed; retrying");
        dependencies
                .events()
                .recordIfChanged(
                        writer(),
                        resource,
                        EventRecorder.EventReason.Hindered,
                        diagnosis.reason().name(),
                        diagnosis.message());
        EnsembleStatus before = resource.getStatus();
        EnsembleStatus status =
                FailureStatus.of(
                        resource,
                        diagnosis,
                        clock.instant().truncatedTo(ChronoUnit.SECONDS).toString());
        return status.equals(before)
                ? ErrorStatusUpdateControl.noStatusUpdate()
                : ErrorStatusUpdateControl.patchStatus(StatusPatch.of(resource, status));
    }
}
