package dev.ensemble.operator.controller.migration;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleMigration;
import dev.ensemble.operator.api.EnsembleMigrationSpec;
import dev.ensemble.operator.api.EnsembleMigrationStatus;
import dev.ensemble.operator.controller.Environment;
import dev.ensemble.operator.kube.ApiErrors;
import dev.ensemble.operator.kube.ClusterReader;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.kube.Informers;
import dev.ensemble.operator.kube.Migrations;
import dev.ensemble.operator.kube.RecreatedResources;
import dev.ensemble.operator.kube.StatusPatch;
import dev.ensemble.operator.kube.UnreadableResources;
import dev.ensemble.operator.memberclient.Audience;
import dev.ensemble.operator.memberclient.EnsembleClient.RequestOutcome;
import dev.ensemble.operator.memberclient.MirrorClient;
import dev.ensemble.operator.memberclient.MirrorClient.MirrorAnswer;
import dev.ensemble.operator.memberclient.MirrorStatus;
import dev.ensemble.operator.plan.MigrationFacts;
import dev.ensemble.operator.plan.MigrationFacts.Mirror;
import dev.ensemble.operator.plan.MigrationPlan;
import dev.ensemble.operator.plan.MigrationPlan.Step;
import dev.ensemble.operator.plan.Readiness;
import dev.ensemble.operator.status.ReadyConditions;
import dev.ensemble.operator.status.StatusReport;

import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;

import org.jspecify.annotations.Nullable;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/// Controller of `EnsembleMigration`: replaces a running ZooKeeper with an Ensemble, as
/// [MigrationPlan] decides. Once ZooKeeper is stopped, the names of its pods resolve to the members
/// ([ZooKeeperPodNames]) for as long as the resource exists.
@ControllerConfiguration(name = "ensemble-migration", triggerReconcilerOnAllEvents = true)
@GradualRetry(maxAttempts = -1, initialInterval = 1000, maxInterval = 60_000)
public final class MigrationReconciler implements Reconciler<EnsembleMigration> {

    /// Polling interval for a mirror that is starting, copying or cutting over. No informer reports
    /// its progress.
    private static final Duration INTERVAL = Duration.ofSeconds(3);

    /// Polling interval while a user has to act, which may take days. An approval or a change of
    /// the Ensemble is reconciled immediately.
    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(30);

    /// Interval after the migration, when only the names of ZooKeeper's pods are kept up to date.
    /// That may last for years, and each reconciliation takes three requests to the API server.
    private static final Duration NAMES_INTERVAL = Duration.ofSeconds(10);

    private final Environment environment;
    private final MirrorClient mirrors;
    private final ZooKeeperPodNames podNames;

    /// @param root root URI of the first member's admin port; null unless it was queried
    /// @param mirror its response; null unless it is a mirror
    private record Observation(
            MigrationFacts facts, @Nullable URI root, @Nullable MirrorStatus mirror) {}

    /// @param client writes the EndpointSlice with the names of ZooKeeper's pods
    public MigrationReconciler(
            Environment environment, MirrorClient mirrors, KubernetesClient client) {
        this.environment = environment;
        this.mirrors = mirrors;
        this.podNames = new ZooKeeperPodNames(client);
    }

    @Override
    public List<EventSource<?, EnsembleMigration>> prepareEventSources(
            EventSourceContext<EnsembleMigration> context) {
        return List.of(
                new RecreatedResources<>(context.getPrimaryCache()),
                Informers.ensembles(
                        context,
                        migration ->
                                new ResourceID(
                                        migration.getSpec().ensembleRef().name(),
                                        migration.getMetadata().getNamespace())));
    }

    @Override
    public UpdateControl<EnsembleMigration> reconcile(
            EnsembleMigration resource, Context<EnsembleMigration> context) {
        if (context.isPrimaryResourceDeleted()) {
            return UpdateControl.noUpdate();
        }
        if (UnreadableResources.isUnreadable(resource)) {
            return UnreadableResources.report(
                    resource, EnsembleMigrationStatus.class, environment.clock());
        }
        if (resource.getMetadata().getDeletionTimestamp() != null) {
            return deleted(context, resource);
        }
        EnsembleMigrationStatus before = resource.getStatus();
        if (before != null && Migrations.isMoved(before)) {
            context.resourceOperations().removeFinalizer(Migrations.FINALIZER);
            return serveOldNames(resource, before);
        }
        Observation seen = observe(resource);
        Step done = execute(MigrationPlan.next(seen.facts()), seen, context);
        return report(resource, done, done.servers() == null ? null : seen.mirror());
    }

    private UpdateControl<EnsembleMigration> serveOldNames(
            EnsembleMigration resource, EnsembleMigrationStatus before) {
        EnsembleMigrationSpec spec = Objects.requireNonNull(resource.getSpec());
        List<String> servers = Objects.requireNonNullElse(before.servers(), List.of());
        // An installation may forbid the operator to write EndpointSlices.
        ZooKeeperPodNames.State names =
                ApiErrors.unlessForbidden(
                        () -> podNames.update(resource, spec.ensembleRef().name(), servers));
        if (names == null || names == ZooKeeperPodNames.State.NONE) {
            return UpdateControl.noUpdate();
        }
        Step moved = MigrationPlan.moved(spec, servers, names == ZooKeeperPodNames.State.SERVED);
        return report(resource, moved, null).rescheduleAfter(NAMES_INTERVAL);
    }

    private UpdateControl<EnsembleMigration> deleted(
            Context<EnsembleMigration> context, EnsembleMigration resource) {
        if (resource.hasFinalizer(Migrations.FINALIZER)) {
            Step waiting = MigrationPlan.awaitOutcome(observe(resource).facts());
            if (waiting != null) {
                return report(resource, waiting, null);
            }
            context.resourceOperations().removeFinalizer(Migrations.FINALIZER);
        }
        return UpdateControl.noUpdate();
    }

    /// Reads only what can matter in the current state. A deletion does not depend on other
    /// migrations, which may be unreadable.
    private Observation observe(EnsembleMigration resource) {
        ClusterReader reader = environment.reader();
        EnsembleMigrationSpec spec = Objects.requireNonNull(resource.getSpec());
        String namespace = resource.getMetadata().getNamespace();
        String name = spec.ensembleRef().name();
        Ensemble ensemble = reader.ensemble(namespace, name);
        ClusterSnapshot snapshot =
                ensemble == null ? ClusterSnapshot.EMPTY : environment.snapshot(ensemble);
        boolean formed = ensemble != null && snapshot.bootstrappedAt(ensemble) != null;
        boolean deleted = resource.isMarkedForDeletion();
        boolean migrates =
                ensemble != null && !formed && !deleted && MigrationFacts.awaitsMigration(ensemble);
        boolean hasServers = resource.getStatus() != null && resource.getStatus().servers() != null;

        EnsembleMigration first = migrates ? reader.migration(namespace, name) : null;
        String setName = migrates && !hasServers ? spec.from().statefulSet() : null;
        StatefulSet set =
                setName == null ? null : reader.get(StatefulSet.class, namespace, setName);
        URI root =
                (migrates && hasServers) || (deleted && !formed)
                        ? environment.address().roots(snapshot.pods().values(), name, 0).get(0)
                        : null;
        MirrorAnswer answer =
                root == null
                        ? new MirrorAnswer.Unknown("does not run yet; see Ensemble " + name)
                        : mirrors.askMirror(root);
        Mirror mirror =
                switch (answer) {
                    case MirrorAnswer.Unknown(String why) -> new Mirror.Unknown(why);
                    case MirrorAnswer.NoMirror _ -> new Mirror.Member();
                    case MirrorAnswer.Mirroring(MirrorStatus it) ->
                            new Mirror.Running(it.state(), it.digest(), it.cutting(), it.reason());
                };
        return new Observation(
                new MigrationFacts(
                        resource,
                        ensemble,
                        formed,
                        first == null ? null : first.getMetadata().getName(),
                        set == null ? null : set.getSpec(),
                        mirror),
                root,
                answer instanceof MirrorAnswer.Mirroring(MirrorStatus status) ? status : null);
    }

    /// Returns the step with the message to report.
    private Step execute(Step step, Observation seen, Context<EnsembleMigration> context) {
        switch (step.action()) {
            case NONE -> {}
            case REMOVE_FINALIZER ->
                    context.resourceOperations().removeFinalizer(Migrations.FINALIZER);
            case ADD_FINALIZER -> context.resourceOperations().addFinalizer(Migrations.FINALIZER);
            case CUT -> {
                EnsembleMigration stored =
                        context.resourceOperations().addFinalizer(Migrations.FINALIZER);
                if (stored.hasFinalizer(Migrations.FINALIZER)) {
                    return new Step(
                            step.action(), step.phase(), cut(seen), step.servers(), step.plan());
                }
            }
        }
        return step;
    }

    private String cut(Observation seen) {
        Ensemble ensemble = Objects.requireNonNull(seen.facts().ensemble());
        Audience audience = Audience.of(ensemble, ClusterSnapshot.recordedId(ensemble));
        return switch (mirrors.cutOver(Objects.requireNonNull(seen.root()), audience)) {
            case RequestOutcome.Done _ -> "the cutover is done; the first member is starting";
            case RequestOutcome.Rejected(String why) -> "waiting to retry: " + why;
            case RequestOutcome.Unknown(String why) -> "the outcome is not known: " + why;
        };
    }

    private UpdateControl<EnsembleMigration> report(
            EnsembleMigration resource, Step step, @Nullable MirrorStatus mirror) {
        EnsembleMigrationStatus before = resource.getStatus();
        String phase = step.phase().name();
        Readiness readiness =
                switch (step.phase()) {
                    case Moved -> Readiness.READY;
                    case Failed -> Readiness.STALLED;
                    case Pending, Copying, Mirroring, Cutting -> Readiness.IN_PROGRESS;
                };
        var status =
                new EnsembleMigrationStatus(
                        phase,
                        step.message(),
                        step.plan(),
                        step.servers(),
                        mirror == null ? null : mirror.leader(),
                        mirror == null || mirror.lag() == null
                                ? null
                                : StatusReport.lagRange(mirror.lag()),
                        mirror == null ? null : mirror.digest(),
                        resource.getMetadata().getGeneration(),
                        new ReadyConditions(readiness, phase, step.message())
                                .of(
                                        resource,
                                        EnsembleMigrationStatus::conditions,
                                        environment.now()),
                        Objects.requireNonNull(resource.getSpec()).ensembleRef().name());
        if (before == null || !phase.equals(before.phase())) {
            recordPhase(resource, step);
        }
        return StatusPatch.ifChanged(resource, status).rescheduleAfter(interval(step));
    }

    private static Duration interval(Step step) {
        return switch (step.phase()) {
            case Copying, Cutting, Moved -> INTERVAL;
            case Pending -> step.servers() == null ? IDLE_INTERVAL : INTERVAL;
            case Mirroring, Failed -> IDLE_INTERVAL;
        };
    }

    private void recordPhase(EnsembleMigration resource, Step step) {
        EventRecorder.EventReason reason =
                switch (step.phase()) {
                    case Pending, Copying -> null;
                    case Mirroring -> EventRecorder.EventReason.MigrationPlanned;
                    case Cutting -> EventRecorder.EventReason.MigrationApproved;
                    case Moved -> EventRecorder.EventReason.MigrationComplete;
                    case Failed -> EventRecorder.EventReason.MigrationFailed;
                };
        if (reason != null) {
            environment.recordEvent(resource, reason, step.message());
        }
    }
}
