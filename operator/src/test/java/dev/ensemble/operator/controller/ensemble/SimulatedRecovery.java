package dev.ensemble.operator.controller.ensemble;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.api.EnsembleRecovery;
import dev.ensemble.operator.api.EnsembleRecoverySpec;
import dev.ensemble.operator.api.EnsembleRecoveryStatus;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.controller.recovery.RecoveryReconciler;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.JobPods;
import dev.ensemble.operator.plan.RecoveryDecision;
import dev.ensemble.operator.resources.jobs.RestoreJob;

import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;

/// A majority of the voters loses its disks. Users create recoveries, with and without a backup and
/// whether or not they are needed, approve their plans, and recreate them as GitOps tools do.
final class SimulatedRecovery extends SimulatedWorkflow<EnsembleRecoveryStatus, EnsembleRecovery> {
    private static final EnsembleSpec.FromBackup BACKUP =
            new EnsembleSpec.FromBackup(null, BUCKET, "noon.ensemble");

    private boolean quorumLost;

    /// The uid of the resource and the plan that the user approved last.
    private String approval = "";

    /// The latest decision that was stored in a status.
    private @Nullable RecoveryDecision decision;

    SimulatedRecovery(World world) {
        super(world);
    }

    @Override
    BiFunction<EnsembleRecovery, Context<EnsembleRecovery>, UpdateControl<EnsembleRecovery>>
            startController() {
        var members =
                members(status -> {
                    if (has(WorkflowMutation.OVERLOOKS_THE_QUORUM)) {
                        return status.quorum(null).identity("member", "0x9");
                    }
                    return has(WorkflowMutation.IGNORES_ZXIDS) ? status.zxid("0x1") : status;
                });
        return new RecoveryReconciler(environment, members, DEFAULTS)::reconcile;
    }

    @Override
    void act() {
        runJob();
        if (phase().equals("Recovering")) {
            return;
        }
        if (servers.leader() != 0 && servers.voters().size() == cluster.size() && oneIn(12)) {
            loseQuorum();
        }
        EnsembleRecovery stored = resource;
        if (stored == null || phase().equals("Recovered")) {
            if (quorumLost ? within(3) : oneIn(12)) {
                create(new EnsembleRecoverySpec("orders", null, oneIn(3) ? BACKUP : null));
            }
        } else if (phase().equals("Planned") && within(3)) {
            approve(stored);
        }
        if (stored != null && oneIn(10)) {
            create(stored.getSpec());
        }
    }

    private void create(EnsembleRecoverySpec spec) {
        var fresh = new EnsembleRecovery();
        fresh.setSpec(spec);
        create(fresh);
    }

    /// The manual tells the user to make sure that no unreachable member still has data.
    private void approve(EnsembleRecovery stored) {
        String plan = stored.getStatus().plan();
        EnsembleSpec.FromBackup backup = stored.getSpec().fromBackup();
        if (backup != null || !String.valueOf(stored.getStatus().members()).contains("unknown")) {
            approval = uid(stored) + plan;
            stored.setSpec(new EnsembleRecoverySpec("orders", plan, backup));
        }
    }

    private void loseQuorum() {
        List<Integer> lost = new ArrayList<>(servers.voters());
        Collections.shuffle(lost, world.random());
        // Members that lag behind survive first, so that the choice of the data matters.
        lost.sort(Comparator.comparing(myid -> !servers.isInSync(myid)));
        int majority = lost.size() / 2 + 1;
        if (majority < lost.size() && servers.isInSync(lost.get(majority))) {
            lost = lost.subList(0, majority);
            world.log().accept("members " + lost + " lose their disks");
            lost.forEach(myid -> cluster.destroyVolumes(myid - 1));
            quorumLost = true;
        }
    }

    /// A Job takes some turns and may fail. The user deletes a failed one to retry the restore.
    private void runJob() {
        RecoveryDecision current = decision;
        Job job =
                current == null
                        ? null
                        : cluster.get(
                                Job.class, "shop", RestoreJob.inPlace("orders", current.id()));
        if (current == null || job == null || JobPods.hasCondition(job, "Complete")) {
            return;
        }
        assertFalse(cluster.hasPods(), "safety 16: restores while members run");
        if (!within(3)) {
            return;
        }
        if (job.getStatus() != null) {
            cluster.remove(job);
        } else if (oneIn(3)) {
            finish(
                    job,
                    has(WorkflowMutation.TAKES_FAILED_RESTORE_FOR_COMPLETE)
                            ? "Complete"
                            : "Failed");
        } else {
            List<String> arguments =
                    job.getSpec().getTemplate().getSpec().getContainers().getFirst().getArgs();
            cluster.disk(current.myid() - 1).restoredFor =
                    arguments.get(arguments.indexOf("--recovery") + 1);
            finish(job, "Complete");
        }
    }

    @Override
    void misread(EnsembleRecovery copy) {
        if (has(WorkflowMutation.RECOVERS_WITHOUT_APPROVAL) && copy.getStatus() != null) {
            copy.setSpec(
                    new EnsembleRecoverySpec(
                            "orders", copy.getStatus().plan(), copy.getSpec().fromBackup()));
        } else if (has(WorkflowMutation.RECOVERY_APPROVAL_CARRIES_OVER)) {
            copy.getMetadata().setUid("same");
        } else if (has(WorkflowMutation.RESTORES_UNDER_RUNNING_MEMBERS)
                && phase().equals("Recovering")) {
            cluster.misreadSnapshot =
                    it ->
                            new ClusterSnapshot(
                                    it.members(), it.observers(), it.config(), Map.of(), it.pvcs());
        }
    }

    @Override
    void check() {
        EnsembleRecovery stored = resource;
        EnsembleRecoveryStatus status = stored == null ? null : stored.getStatus();
        RecoveryDecision next = status == null ? null : RecoveryDecision.parse(status.decision());
        if (stored != null && status != null && next != null && !next.equals(decision)) {
            assertEquals(
                    approval,
                    uid(stored) + status.plan(),
                    "safety 16: nobody approved this recovery");
            if (!next.restoresBackup()) {
                assertTrue(quorumLost, "safety 16: recovers although a leader has a quorum");
                assertTrue(servers.hasNewestData(next.myid()), "another member has newer data");
            }
            approval = "";
            decision = next;
            quorumLost = false;
        }
        String latest = cluster.latestDecision();
        assertTrue(
                latest.isEmpty() || (decision != null && latest.compareTo(decision.text()) <= 0),
                "safety 16: a PVC has a decision that no status records");
        if (next != null && phase().equals("Recovered")) {
            assertEquals(next.id(), servers.recovery(), "reports a recovery that did not happen");
        }
    }

    @Override
    boolean isDone() {
        return !quorumLost && !phase().equals("Planned") && !phase().equals("Recovering");
    }

    private String phase() {
        return resource == null || resource.getStatus() == null
                ? ""
                : String.valueOf(resource.getStatus().phase());
    }
}
