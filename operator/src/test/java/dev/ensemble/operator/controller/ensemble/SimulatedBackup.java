package dev.ensemble.operator.controller.ensemble;

import static dev.ensemble.operator.controller.ensemble.EnsembleFixture.terminated;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.api.EnsembleBackup;
import dev.ensemble.operator.api.EnsembleBackupSpec;
import dev.ensemble.operator.api.EnsembleBackupSpecDestinationBuilder;
import dev.ensemble.operator.api.EnsembleBackupStatus;
import dev.ensemble.operator.controller.backup.BackupReconciler;
import dev.ensemble.operator.memberclient.Audience;
import dev.ensemble.operator.memberclient.BackupClient;
import dev.ensemble.operator.memberclient.EnsembleClient.RequestOutcome;
import dev.ensemble.operator.plan.BackupPlan;
import dev.ensemble.operator.resources.jobs.BackupJob;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;

import org.jspecify.annotations.Nullable;

import java.net.URI;
import java.util.function.BiFunction;

/// Users take backups. Their Jobs succeed or fail, and expire once the backup has finished.
final class SimulatedBackup extends SimulatedWorkflow<EnsembleBackupStatus, EnsembleBackup>
        implements BackupClient {
    private static final String HASH = "5".repeat(64);

    private boolean permitted;
    private boolean succeeded;
    private boolean expired;

    SimulatedBackup(World world) {
        super(world);
    }

    @Override
    BiFunction<EnsembleBackup, Context<EnsembleBackup>, UpdateControl<EnsembleBackup>>
            startController() {
        var members =
                members(status ->
                        has(WorkflowMutation.BACKS_UP_THE_LEADER)
                                ? status.role("follower")
                                : status);
        return new BackupReconciler(environment, members, this, DEFAULTS, new SimpleMeterRegistry())
                ::reconcile;
    }

    @Override
    void act() {
        Job job = job();
        if (resource == null || expired) {
            if (oneIn(6)) {
                var fresh = new EnsembleBackup();
                fresh.setSpec(
                        new EnsembleBackupSpec(
                                "orders",
                                new EnsembleBackupSpecDestinationBuilder().withS3(BUCKET).build(),
                                null));
                create(fresh);
                permitted = succeeded = expired = false;
            }
        } else if (job == null || !within(2)) {
            return;
        } else if (isDone()) {
            cluster.remove(job);
            cluster.remove(pod(BackupJob.SECRET_CONTAINER, HASH));
            expired = true;
        } else if (job.getStatus() == null) {
            succeeded = permitted && !oneIn(4);
            cluster.put(
                    succeeded
                            ? pod(BackupJob.BACKUP_CONTAINER, "{}")
                            : pod(BackupJob.SECRET_CONTAINER, HASH));
            if (permitted) {
                finish(job, succeeded ? "Complete" : "Failed");
            }
        }
    }

    private @Nullable Job job() {
        return cluster.get(Job.class, "shop", "first");
    }

    private static Pod pod(String container, String message) {
        return new PodBuilder()
                .withNewMetadata()
                .withName("first-1")
                .addToLabels(BackupJob.LABEL, "first")
                .endMetadata()
                .withNewStatus()
                .withContainerStatuses(terminated(container, message))
                .endStatus()
                .build();
    }

    @Override
    void misread(EnsembleBackup copy) {
        if (has(WorkflowMutation.FORGETS_FINISHED_BACKUPS)) {
            copy.setStatus(null);
        }
    }

    @Override
    public RequestOutcome permitBackup(URI member, Audience audience, String sha256, int seconds) {
        int myid = SimulatedEnsemble.myid(member);
        assertEquals(HASH, sha256);
        // A deposed leader that was the only voter is indistinguishable from one that still leads.
        assertTrue(
                servers.voters().size() == 1
                        || (servers.isUpToDate(myid) && myid != servers.leader()),
                () -> "member " + myid + " must not serve a backup");
        cluster.write(() -> permitted = true);
        return new RequestOutcome.Done();
    }

    @Override
    void check() {
        assertFalse(expired && job() != null, "a finished backup is taken again");
        if (resource != null && isDone()) {
            assertEquals(succeeded ? "Complete" : "Failed", resource.getStatus().phase());
        }
    }

    @Override
    boolean isDone() {
        return resource == null || BackupPlan.isFinished(resource.getStatus());
    }
}
