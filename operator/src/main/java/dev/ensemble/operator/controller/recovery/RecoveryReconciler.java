package dev.ensemble.operator.controller.recovery;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleRecovery;
import dev.ensemble.operator.api.EnsembleRecoverySpec;
import dev.ensemble.operator.api.EnsembleRecoveryStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.controller.Environment;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.Informers;
import dev.ensemble.operator.kube.StatusPatch;
import dev.ensemble.operator.kube.UnreadableResources;
import dev.ensemble.operator.memberclient.EnsembleClient;
import dev.ensemble.operator.plan.JobState;
import dev.ensemble.operator.plan.Readiness;
import dev.ensemble.operator.plan.RecoveryDecision;
import dev.ensemble.operator.plan.RecoveryFacts;
import dev.ensemble.operator.plan.RecoveryPlan;
import dev.ensemble.operator.plan.RecoveryProgress;
import dev.ensemble.operator.plan.RecoveryProgress.Step;
import dev.ensemble.operator.resources.InvalidSpecException;
import dev.ensemble.operator.resources.RenderContext;
import dev.ensemble.operator.resources.jobs.RestoreJob;
import dev.ensemble.operator.status.ReadyConditions;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.List;
import java.util.Objects;

/// Controller of `EnsembleRecovery`: recovers an ensemble after a permanent loss of its quorum, or
/// restores a backup in place. [RecoveryPlan] decides until the approval, then [RecoveryProgress].
@ControllerConfiguration(name = "ensemble-recovery")
@GradualRetry(maxAttempts = -1, initialInterval = 1000, maxInterval = 60_000)
public final class RecoveryReconciler implements Reconciler<EnsembleRecovery> {
    private static final Logger LOG = LoggerFactory.getLogger(RecoveryReconciler.class);

    /// Time between two steps of an approved recovery, unless an informer reports a change earlier.
    private static final Duration STEP_INTERVAL = Duration.ofSeconds(5);

    /// Time between two queries of the members while a user has to act, which may take days. An
    /// approval is reconciled immediately and checked against a new plan.
    private static final Duration PLAN_INTERVAL = Duration.ofSeconds(30);

    private final Environment environment;
    private final RecoveryObserver observer;
    private final RenderContext.OperatorDefaults defaults;

    /// @param defaults values for the restore Job that the Ensemble's spec omits
    public RecoveryReconciler(
            Environment environment,
            EnsembleClient members,
            RenderContext.OperatorDefaults defaults) {
        this.environment = environment;
        this.observer = new RecoveryObserver(environment, members);
        this.defaults = defaults;
    }

    @Override
    public List<EventSource<?, EnsembleRecovery>> prepareEventSources(
            EventSourceContext<EnsembleRecovery> context) {
        return List.of(
                Informers.ensembles(
                        context,
                        recovery ->
                                new ResourceID(
                                        recovery.getSpec().ensemble(),
                                        recovery.getMetadata().getNamespace())),
                Informers.labeled(
                        context,
                        Job.class,
                        "app.kubernetes.io/name=ensemble",
                        (job, recovery) ->
                                recovery.getSpec()
                                        .ensemble()
                                        .equals(
                                                job.getMetadata()
                                                        .getLabels()
                                                        .get("app.kubernetes.io/instance"))));
    }

    @Override
    public UpdateControl<EnsembleRecovery> reconcile(
            EnsembleRecovery resource, @Nullable Context<EnsembleRecovery> context) {
        if (resource.getMetadata().getDeletionTimestamp() != null) {
            return UpdateControl.noUpdate();
        }
        if (UnreadableResources.isUnreadable(resource)) {
            return UnreadableResources.report(
                    resource, EnsembleRecoveryStatus.class, environment.clock());
        }
        EnsembleRecoveryStatus before = resource.getStatus();
        if (before == null || !RecoveryPlan.RECOVERED.equals(before.phase())) {
            return report(resource, advance(resource));
        }
        return report(resource, before);
    }

    private EnsembleRecoveryStatus advance(EnsembleRecovery resource) {
        EnsembleRecoverySpec spec = Objects.requireNonNull(resource.getSpec());
        Ensemble ensemble =
                environment
                        .reader()
                        .ensemble(resource.getMetadata().getNamespace(), spec.ensemble());
        if (ensemble == null) {
            return RecoveryPlan.notPossible("there is no Ensemble " + spec.ensemble(), null);
        }
        ClusterSnapshot snapshot = environment.snapshot(ensemble);
        RecoveryFacts facts = RecoveryObserver.facts(ensemble, snapshot);
        EnsembleRecoveryStatus before = resource.getStatus();
        if (before == null || before.decision() == null) {
            return RecoveryPlan.propose(
                    resource,
                    facts,
                    observer.members(ensemble, snapshot),
                    observer.restore(spec.fromBackup(), ensemble, snapshot),
                    environment.now());
        }
        RecoveryDecision decision = RecoveryDecision.parse(before.decision());
        if (decision == null) {
            String why =
                    "status.decision '%s' is not of the form TIME.UID,MYID,ZXID: nothing is done"
                            .formatted(before.decision());
            return before.with(RecoveryPlan.RECOVERING, why, before.decision());
        }
        var progress = new RecoveryProgress(facts, before, decision);
        return execute(progress.next(spec.fromBackup()), progress, snapshot);
    }

    private EnsembleRecoveryStatus execute(
            Step step, RecoveryProgress progress, ClusterSnapshot snapshot) {
        return switch (step) {
            case Step.Report(var status) -> status;
            case Step.RunJob job -> execute(runJob(job, progress, snapshot), progress, snapshot);
            case Step.Annotate(var pvcs, var annotations, var status) -> {
                for (String name : pvcs) {
                    environment
                            .writer()
                            .annotatePvc(
                                    Objects.requireNonNull(snapshot.pvcs().get(name)), annotations);
                }
                if (!pvcs.isEmpty() && !annotations.containsKey(Labels.RESTORING)) {
                    ObjectMeta ensemble = progress.facts().ensemble().getMetadata();
                    LOG.atInfo()
                            .addKeyValue("namespace", ensemble.getNamespace())
                            .addKeyValue("name", ensemble.getName())
                            .addKeyValue("decision", progress.decision().text())
                            .log("the recovery was approved");
                }
                yield status;
            }
        };
    }

    private Step runJob(Step.RunJob step, RecoveryProgress progress, ClusterSnapshot snapshot) {
        Ensemble ensemble = progress.facts().ensemble();
        RenderContext context =
                snapshot.renderContext(
                        ensemble,
                        Objects.requireNonNull(snapshot.bootstrappedAt(ensemble)),
                        defaults);
        Job job;
        try {
            job =
                    RestoreJob.inPlace(
                            context,
                            step.source(),
                            step.ordinal(),
                            progress.decision().id(),
                            step.afterEpoch());
        } catch (InvalidSpecException e) {
            return progress.waiting(e.problem().toString());
        }
        environment.writer().startJob(RestoreJob.pvcs(context, step.ordinal()), job);
        JobState state = environment.reader().job(job);
        return progress.afterJob(state, observer.explainUnschedulable(step, state, context));
    }

    /// An impossible recovery may become possible when members respond again, and a planned one is
    /// waiting for approval, so neither is stalled.
    private UpdateControl<EnsembleRecovery> report(
            EnsembleRecovery resource, EnsembleRecoveryStatus status) {
        boolean recovered = RecoveryPlan.RECOVERED.equals(status.phase());
        var conditions =
                new ReadyConditions(
                                recovered ? Readiness.READY : Readiness.IN_PROGRESS,
                                status.phase(),
                                status.message())
                        .of(resource, EnsembleRecoveryStatus::conditions, environment.now());
        var control =
                StatusPatch.ifChanged(
                        resource,
                        status.withConditions(
                                Objects.requireNonNull(resource.getSpec()).ensemble(),
                                resource.getMetadata().getGeneration(),
                                conditions));
        return recovered && control.isNoUpdate()
                ? control
                : control.rescheduleAfter(
                        RecoveryPlan.RECOVERING.equals(status.phase())
                                ? STEP_INTERVAL
                                : PLAN_INTERVAL);
    }
}
