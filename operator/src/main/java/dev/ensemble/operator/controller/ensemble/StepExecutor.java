package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.VolumeKind;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.ClusterWriter;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.plan.Decision;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Step;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.Objects;

/// Executes the one step that the plan chose. It makes no decisions of its own: it only turns a
/// step that Kubernetes or the leader rejects into a wait.
final class StepExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(StepExecutor.class);

    private final Execution execution;
    private final ClusterWriter writer;
    private final ClusterSnapshot snapshot;
    private final RenderContext context;

    StepExecutor(Execution execution) {
        this.execution = execution;
        this.writer = execution.writer();
        this.snapshot = execution.snapshot();
        this.context = execution.context();
    }

    /// Returns the decision as the status reports it: with the executed step, or with what that
    /// step is waiting for.
    Decision execute(Decision decision) {
        if (!(decision.step() instanceof Step.Action action)) {
            return decision;
        }
        Decision outcome = execute(action);
        return outcome.problem() != null
                ? outcome
                : new Decision(outcome.step(), decision.problem());
    }

    private Decision execute(Step.Action action) {
        var objects = new ObjectSteps(execution);
        var leader = new LeaderSteps(execution);
        var bootstrap = new BootstrapSteps(execution);
        var retention =
                new RetentionSteps(execution.dependencies(), writer, execution.seen().resource());
        return switch (action) {
            case Step.UpdateCertificates _ -> done(objects.updateCertificates());
            case Step.RequestCertificate step -> done(objects.requestCertificate(step));
            case Step.ApplyObjects step -> done(objects.apply(step));
            case Step.ScaleVoterPods step -> objects.scaleVoters(step);
            case Step.ScaleObserverPods step -> objects.scaleObservers(step);
            case Step.AdvanceTls step -> objects.advanceTls(step);
            case Step.RestoreBackup _ -> done(bootstrap.restore());
            case Step.InspectZooKeeper step -> done(bootstrap.inspect(step));
            case Step.ImportZooKeeper step -> done(bootstrap.importData(step));
            case Step.DeleteJobs step -> done(bootstrap.deleteJobs(step));
            case Step.MarkRestored step -> done(bootstrap.markRestored(step));
            case Step.MarkBootstrapped step -> done(bootstrap.markBootstrapped(step));
            case Step.ChangeVoters step -> done(leader.changeVoters(step));
            case Step.ChangeObservers step -> done(leader.changeObservers(step));
            case Step.RemoveClientPorts step -> done(leader.removeClientPorts(step));
            case Step.TransferLeadership step -> done(leader.transferLeadership(step));
            case Step.StartRebalance step -> done(new RebalanceSteps(execution).start(step));
            case Step.StopRebalance step -> done(new RebalanceSteps(execution).stop(step));
            case Step.Restart step -> done(restart(step));
            case Step.RetryPods step -> done(retryPods(step));
            case Step.GrowVolume step -> done(growVolume(step));
            case Step.ReplaceStatefulSet step -> done(replaceStatefulSet(step));
            case Step.ReplaceVolumes step -> done(replaceVolumes(step));
            case Step.DeleteVolume step -> done(deleteVolume(step));
            case Step.Retention step -> done(retention.execute(step));
        };
    }

    private static Decision done(Step step) {
        return new Decision(step, null);
    }

    // Pods.

    private Step restart(Step.Restart restart) {
        boolean evicts = restart.method() == Step.RestartMethod.EVICT;
        String rejection =
                evicts ? writer.evictPod(context.namespace(), restart.pod(), restart.uid()) : null;
        boolean done =
                evicts
                        ? rejection == null
                        : writer.deletePod(context.namespace(), restart.pod(), restart.uid());
        LOG.atInfo()
                .addKeyValue("namespace", context.namespace())
                .addKeyValue("pod", restart.pod())
                .addKeyValue("how", restart.method())
                .addKeyValue("done", done)
                .log(restart.reason());
        if (rejection != null) {
            return execution.waitAfterRejection(
                    EventRecorder.EventReason.BudgetRefused,
                    "Kubernetes refuses to evict %s now: %s".formatted(restart.pod(), rejection));
        }
        if (done) {
            recordRestart(restart);
        }
        return restart;
    }

    private void recordRestart(Step.Restart restart) {
        execution.clearRejection(EventRecorder.EventReason.BudgetRefused);
        execution
                .dependencies()
                .metrics()
                .countRestart(execution.seen().resource(), restart.method());
        boolean isOnlyVoter =
                execution.seen().members().facts().leadership()
                                instanceof Facts.Leadership.Leader known
                        && known.voterCount() == 1
                        && known.myid() == restart.myid();
        execution.recordEvent(
                isOnlyVoter
                        ? EventRecorder.EventReason.OnlyMember
                        : restart.method() == Step.RestartMethod.EVICT
                                ? EventRecorder.EventReason.MemberEvicted
                                : EventRecorder.EventReason.MemberDeleted,
                "Restarting %s: %s".formatted(restart.pod(), restart.reason()));
    }

    private Step retryPods(Step.RetryPods retry) {
        execution.rejections().recordPodRetry(execution.seen().now());
        writer.retryPods(statefulSet(retry.observers()), execution.seen().now().toString());
        return new Step.Wait(List.of(retry.reason()));
    }

    private StatefulSet statefulSet(boolean observers) {
        return Objects.requireNonNull(observers ? snapshot.observers() : snapshot.members());
    }

    // Volumes.

    private Step growVolume(Step.GrowVolume grow) {
        PersistentVolumeClaim pvc = Objects.requireNonNull(snapshot.pvcs().get(grow.pvc()));
        String rejection = writer.growPvc(pvc, grow.bytes());
        VolumeKind kind = VolumeKind.of(grow.pvc());
        if (rejection != null) {
            execution.rejections().recordGrowthRejection(kind, execution.seen().now(), rejection);
            return new Step.Wait(List.of(grow.pvc() + " to grow: " + rejection));
        }
        execution.recordEvent(
                EventRecorder.EventReason.VolumeGrows,
                "PVC %s now requests %s"
                        .formatted(grow.pvc(), context.spec().storage().sizes().get(kind)));
        return grow;
    }

    private Step replaceStatefulSet(Step.ReplaceStatefulSet replace) {
        if (writer.deleteKeepingPods(statefulSet(replace.observers()))) {
            execution.recordEvent(
                    EventRecorder.EventReason.SetReplaced,
                    "The StatefulSet is replaced without restarting its pods, so that new volumes"
                            + " have the size and class of the spec");
        }
        return replace;
    }

    /// A ready pod is evicted before its PVCs are deleted: the budget may deny the eviction, and a
    /// deleted PVC cannot be restored. Any other pod is deleted last, because it may disappear
    /// immediately, and its successor would use the old PVCs. After a crash in between, the plan
    /// chooses the same member again.
    private Step replaceVolumes(Step.ReplaceVolumes replace) {
        String uid = replace.uid();
        boolean evicts = replace.method() == Step.RestartMethod.EVICT;
        if (uid != null && evicts) {
            Step outcome =
                    restart(
                            new Step.Restart(
                                    replace.myid(),
                                    replace.pod(),
                                    uid,
                                    replace.method(),
                                    "its volumes are replaced"));
            if (outcome instanceof Step.Wait) {
                return outcome;
            }
            if (!isStopping(replace.pod(), uid)) {
                return new Step.Wait(List.of("the current state of " + replace.pod()));
            }
        }
        for (Step.DeleteVolume pvc : replace.pvcs()) {
            if (writer.deletePvc(context.namespace(), pvc.pvc(), pvc.uid())) {
                execution.recordEvent(
                        EventRecorder.EventReason.VolumesReplaced,
                        "Deleted PVC %s, so that %s gets a new one: %s"
                                .formatted(pvc.pvc(), replace.pod(), replace.reason()));
            }
        }
        if (uid != null && !evicts) {
            writer.deletePod(context.namespace(), replace.pod(), uid);
        }
        return replace;
    }

    /// An eviction also succeeds if another pod has taken the name, and that pod keeps running.
    private boolean isStopping(String pod, String uid) {
        HasMetadata current =
                execution.reader().current(Objects.requireNonNull(snapshot.pods().get(pod)));
        return current == null
                || (current.isMarkedForDeletion() && uid.equals(current.getMetadata().getUid()));
    }

    private Step deleteVolume(Step.DeleteVolume delete) {
        if (writer.deletePvc(context.namespace(), delete.pvc(), delete.uid())) {
            execution.recordEvent(
                    EventRecorder.EventReason.VolumeDeleted,
                    "Deleted PVC %s: its member was removed, and".formatted(delete.pvc())
                            + " spec.storage.retention.whenScaled is Delete");
        }
        return delete;
    }
}
