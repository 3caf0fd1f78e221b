package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleBackupSchedule;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.certificates.CertificateIssuer;
import dev.ensemble.operator.kube.CachedCluster;
import dev.ensemble.operator.kube.Cluster;
import dev.ensemble.operator.kube.ClusterDetection;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.kube.KubeCluster;
import dev.ensemble.operator.kube.RecreatedResources;
import dev.ensemble.operator.kube.RetryBackoff;
import dev.ensemble.operator.kube.StatusPatch;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.plan.Facts.Diagnosis;
import dev.ensemble.operator.plan.Plan;
import dev.ensemble.operator.resources.EnsembleObjects;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.ConditionBuilder;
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
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.javaoperatorsdk.operator.OperatorException;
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

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.HttpURLConnection;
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
        // Deletion too, so that metrics of a deleted Ensemble are removed.
        triggerReconcilerOnAllEvents = true,
        maxReconciliationInterval =
                @MaxReconciliationInterval(interval = 5, timeUnit = TimeUnit.MINUTES))
@GradualRetry(maxAttempts = -1, initialInterval = 1000, maxInterval = 60_000)
public final class EnsembleReconciler implements Reconciler<Ensemble> {
    private static final Logger LOG = LoggerFactory.getLogger(EnsembleReconciler.class);
    private static final int TOO_MANY_REQUESTS = 429;

    /// Failed attempts on a busy API server that are not reported in `Ready`.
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
    private final boolean serverSideApply;
    private final Intervals intervals;
    private final AtomicLong writes = new AtomicLong();
    private final Reconciliation.Dependencies dependencies;
    private final CachePolicy fullReads;

    /// @param defaults default image of the server
    /// @param serverSideApply whether to use server-side apply; false only for Fabric8's mock
    ///   server, which lacks it
    public EnsembleReconciler(
            KubernetesClient client,
            EnsembleClient ensemble,
            RenderContext.OperatorDefaults defaults,
            MeterRegistry metrics,
            Clock clock,
            boolean serverSideApply) {
        this(
                client,
                ensemble,
                ClusterDetection.complete(client, defaults),
                metrics,
                clock,
                serverSideApply,
                FactsReader.AdminAddress::inCluster,
                Intervals.DEFAULT);
    }

    EnsembleReconciler(
            KubernetesClient client,
            EnsembleClient ensemble,
            RenderContext.OperatorDefaults defaults,
            MeterRegistry metrics,
            Clock clock,
            boolean serverSideApply,
            FactsReader.AdminAddress address,
            Intervals intervals) {
        this.client = client;
        this.clock = clock;
        this.serverSideApply = serverSideApply;
        this.intervals = intervals;
        this.fullReads = new CachePolicy(client);
        this.dependencies =
                new Reconciliation.Dependencies(
                        ensemble,
                        new FactsReader(ensemble, address),
                        new EventRecorder(clock),
                        new EnsembleMetrics(metrics, writes),
                        new RetryBackoff(),
                        clock,
                        defaults,
                        new CertificateIssuer(),
                        EnsembleObjects::of,
                        Plan::next);
    }

    private Cluster cluster(Context<Ensemble> context) {
        return new KubeCluster(client, caches(context), serverSideApply, writes);
    }

    private static KubeCluster.Caches caches(Context<Ensemble> context) {
        return new KubeCluster.Caches() {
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

    /// Writes the status by an update if the API server lacks server-side apply.
    ///
    /// @return whether it was written; otherwise the framework has to apply it
    private boolean updateStatusWithoutApply(Ensemble fresh) {
        if (!serverSideApply) {
            client.resources(Ensemble.class)
                    .inNamespace(fresh.getMetadata().getNamespace())
                    .withName(fresh.getMetadata().getName())
                    .editStatus(current -> {
                        current.setStatus(fresh.getStatus());
                        return current;
                    });
        }
        return !serverSideApply;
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

    /// Wakes the Ensemble that a changed backup schedule names.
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

    /// Pods and claims belong to the StatefulSet, so a label leads to their Ensemble.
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
            dependencies.metrics().forget(resource);
            dependencies.backoff().forget(resource);
            dependencies.events().forget(resource);
            fullReads.forget(resource);
            return UpdateControl.noUpdate();
        }
        UpdateControl<Ensemble> looked = lookAtCaches(resource, context);
        if (looked != null) {
            return looked;
        }
        Ensemble current = readCurrent(resource);
        if (current == null || current.getMetadata().getDeletionTimestamp() != null) {
            return UpdateControl.noUpdate();
        }
        Reconciliation reconciliation = new Reconciliation(dependencies, cluster(context), current);
        EnsembleStatus status = reconciliation.run();
        fullReads.record(current, reconciliation, clock.instant());
        return update(current, status, reconciliation);
    }

    /// Reconciles with the informers' caches alone. {@return the result; null if something has to
    /// be done, which needs a fresh read}
    private @Nullable UpdateControl<Ensemble> lookAtCaches(
            Ensemble resource, Context<Ensemble> context) {
        if (resource.getMetadata().getDeletionTimestamp() != null
                || !fullReads.mayUseCaches(resource, clock.instant())) {
            return null;
        }
        ClusterSnapshot snapshot =
                ClusterSnapshot.ofCaches(
                        context::getSecondaryResources, resource.getMetadata().getName());
        Reconciliation look =
                new Reconciliation(
                        dependencies, new CachedCluster(cluster(context), snapshot), resource);
        try {
            return update(resource, look.run(), look);
        } catch (CachedCluster.ActionNeededException e) {
            return null;
        }
    }

    private UpdateControl<Ensemble> update(
            Ensemble resource, EnsembleStatus status, Reconciliation reconciliation) {
        Duration next = reconciliation.isSettled() ? intervals.idle() : intervals.active();
        if (status.equals(resource.getStatus())) {
            return UpdateControl.<Ensemble>noUpdate().rescheduleAfter(next);
        }
        Ensemble fresh = StatusPatch.of(resource, new Ensemble(), status);
        return updateStatusWithoutApply(fresh)
                ? UpdateControl.<Ensemble>noUpdate().rescheduleAfter(next)
                : UpdateControl.patchStatus(fresh).rescheduleAfter(next);
    }

    /// {@return the Ensemble as the API server has it now}
    ///
    /// The cache may be minutes old after a connection was lost without notice. With it, a
    /// reconciliation could act on a spec that a person has corrected or paused since.
    private @Nullable Ensemble readCurrent(Ensemble cached) {
        return client.resources(Ensemble.class)
                .inNamespace(cached.getMetadata().getNamespace())
                .withName(cached.getMetadata().getName())
                .get();
    }

    /// Reports a failed reconciliation in `Ready` and keeps all other conditions.
    @Override
    public ErrorStatusUpdateControl<Ensemble> updateErrorStatus(
            Ensemble resource, Context<Ensemble> context, Exception failure) {
        int retries = context.getRetryInfo().map(RetryInfo::getAttemptCount).orElse(0);
        if (retries < SILENT_RETRIES && isTransient(failure)) {
            LOG.atInfo()
                    .addKeyValue("namespace", resource.getMetadata().getNamespace())
                    .addKeyValue("name", resource.getMetadata().getName())
                    .addKeyValue("why", problem(failure).message())
                    .log("the API server is busy or unreachable; retrying");
            return ErrorStatusUpdateControl.noStatusUpdate();
        }
        Diagnosis diagnosis = problem(failure);
        LOG.atWarn()
                .addKeyValue("namespace", resource.getMetadata().getNamespace())
                .addKeyValue("name", resource.getMetadata().getName())
                .setCause(failure)
                .log("reconciliation failed; retrying");
        dependencies
                .events()
                .recordIfChanged(
                        cluster(context),
                        resource,
                        EventRecorder.EventReason.Hindered,
                        diagnosis.reason().name(),
                        diagnosis.message());
        EnsembleStatus before = resource.getStatus();
        EnsembleStatus status = withFailedReady(resource, before, diagnosis);
        return status.equals(before)
                ? ErrorStatusUpdateControl.noStatusUpdate()
                : ErrorStatusUpdateControl.patchStatus(
                        StatusPatch.of(resource, new Ensemble(), status));
    }

    /// {@return whether a failure usually disappears by the next attempt: the API server is busy,
    /// starting or unreachable} It says nothing about the ensemble.
    static boolean isTransient(Throwable failure) {
        if (failure instanceof OperatorException && failure.getCause() != null) {
            return isTransient(failure.getCause());
        }
        return failure instanceof KubernetesClientException api
                && (api.getCode() == TOO_MANY_REQUESTS
                        || api.getCode() >= HttpURLConnection.HTTP_INTERNAL_ERROR
                        || api.getCause() instanceof IOException);
    }

    /// {@return reason and message of a failure} The framework wraps exceptions, so the cause
    /// counts.
    public static Diagnosis problem(Throwable failure) {
        if (failure instanceof OperatorException && failure.getCause() != null) {
            return problem(failure.getCause());
        }
        String message = failure.getMessage() == null ? failure.toString() : failure.getMessage();
        if (failure instanceof KubernetesClientException api) {
            String says =
                    api.getStatus() == null || api.getStatus().getMessage() == null
                            ? message
                            : api.getStatus().getMessage();
            return api.getCode() == HttpURLConnection.HTTP_FORBIDDEN
                    ? new Diagnosis(ConditionReason.PermissionDenied, says)
                    : new Diagnosis(ConditionReason.ApiError, says);
        }
        return new Diagnosis(ConditionReason.ApiError, message);
    }

    private EnsembleStatus withFailedReady(
            Ensemble resource, @Nullable EnsembleStatus before, Diagnosis diagnosis) {
        List<Condition> conditions = new ArrayList<>();
        String since = clock.instant().truncatedTo(ChronoUnit.SECONDS).toString();
        if (before != null) {
            for (Condition each : StatusEvents.conditions(before).toList()) {
                if (!each.getType().equals("Ready")) {
                    conditions.add(each);
                } else if ("False".equals(each.getStatus())) {
                    since = each.getLastTransitionTime();
                }
            }
        }
        conditions.addFirst(
                new ConditionBuilder()
                        .withType("Ready")
                        .withStatus("False")
                        .withReason(diagnosis.reason().name())
                        .withMessage(diagnosis.message())
                        .withObservedGeneration(resource.getMetadata().getGeneration())
                        .withLastTransitionTime(since)
                        .build());
        return before == null
                ? new EnsembleStatus(
                        null,
                        "Degraded",
                        null,
                        null,
                        null,
                        null,
                        null,
                        null,
                        null,
                        null,
                        null,
                        null,
                        null,
                        null,
                        null,
                        null,
                        null,
                        conditions)
                : before.with(
                        "Running".equals(before.phase()) ? "Degraded" : before.phase(), conditions);
    }
}
