package dev.ensemble.operator.controller.ensemble;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import dev.ensemble.operator.api.EnsembleMigration;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.kube.ClusterReader;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.Migrations;
import dev.ensemble.operator.plan.BootstrapFacts;
import dev.ensemble.operator.plan.JobState;
import dev.ensemble.operator.resources.InvalidSpecException;
import dev.ensemble.operator.resources.MirrorSet;
import dev.ensemble.operator.resources.RenderContext;
import dev.ensemble.operator.resources.jobs.RestoreJob;
import dev.ensemble.operator.resources.jobs.ZooKeeperImportJob;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.batch.v1.Job;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// The source of a new ensemble's initial data (`spec.bootstrap`). Observes it for `BootstrapPlan`,
/// and renders the Jobs that the plan starts.
record BootstrapSource(RenderContext context) {
    private static final ObjectMapper JSON = new ObjectMapper();

    private interface JobRenderer {
        Job render() throws InvalidSpecException;
    }

    /// @param migration the migration whose servers the first member mirrors; null if there is none
    BootstrapFacts observe(
            ClusterReader reader, ClusterSnapshot snapshot, @Nullable EnsembleMigration migration) {
        EnsembleSpec.Bootstrap source = context.spec().bootstrap();
        if (source == null || context.bootstrappedAt() != null) {
            return new BootstrapFacts.None();
        }
        if (source.awaitsMigration()) {
            Pod mirror = snapshot.pods().get(Labels.pod(context.name(), 0));
            StatefulSet set = snapshot.members();
            return new BootstrapFacts.Migration(
                    migration == null ? null : migration.getMetadata().getName(),
                    !Migrations.servers(migration).isEmpty(),
                    migration != null && migration.hasFinalizer(Migrations.FINALIZER),
                    mirror != null && set != null && MirrorSet.isOutdated(mirror, set));
        }
        List<String> pvcs = pvcs().stream().map(each -> each.getMetadata().getName()).toList();
        boolean pvcsExist = snapshot.pvcs().keySet().containsAll(pvcs);
        if (source.fromZooKeeper() == null) {
            Job job = restoreJob();
            return new BootstrapFacts.Restore(
                    reader.job(job),
                    pvcsExist,
                    source.fromVolume() == null ? null : reader.sourceInUse(job));
        }
        // The import Job is read first, so the later reads see a server that ran during the import.
        JobState importJob = reader.job(importJob(0, 0));
        List<BootstrapFacts.Source> servers = new ArrayList<>();
        for (int i = 0; i < zooKeeper().given(); i++) {
            Job job = inspectionJob(i);
            JobState state = reader.job(job);
            servers.add(new BootstrapFacts.Source(state, reader.sourceInUse(job), history(state)));
        }
        return new BootstrapFacts.Import(servers, importJob, pvcs, pvcsExist);
    }

    /// Parses the report of `ensemble inspect zookeeper`; null if there is no valid one.
    private static BootstrapFacts.@Nullable History history(JobState inspection) {
        if (inspection.phase() != JobState.Phase.COMPLETE) {
            return null;
        }
        try {
            JsonNode report = JSON.readTree(inspection.detail());
            return new BootstrapFacts.History(
                    report.path("currentEpoch").asLong(),
                    report.path("acceptedEpoch").asLong(),
                    Long.decode(report.path("lastZxid").asText()));
        } catch (JsonProcessingException | NumberFormatException _) {
            return null;
        }
    }

    /// Returns the PVCs of the first member.
    List<PersistentVolumeClaim> pvcs() {
        return RestoreJob.pvcs(context, 0);
    }

    Job restoreJob() {
        EnsembleSpec.FromVolume copy = source().fromVolume();
        if (copy != null) {
            return valid(() -> RestoreJob.of(context, copy));
        }
        return valid(() -> RestoreJob.of(context, Objects.requireNonNull(source().fromBackup())));
    }

    Job inspectionJob(int server) {
        return valid(() -> ZooKeeperImportJob.inspection(context, zooKeeper(), server));
    }

    Job importJob(int server, long afterEpoch) {
        return valid(() -> ZooKeeperImportJob.of(context, zooKeeper(), server, afterEpoch));
    }

    EnsembleSpec.Bootstrap source() {
        return Objects.requireNonNull(context.spec().bootstrap());
    }

    private EnsembleSpec.FromZooKeeper zooKeeper() {
        return Objects.requireNonNull(source().fromZooKeeper());
    }

    private static Job valid(JobRenderer job) {
        try {
            return job.render();
        } catch (InvalidSpecException e) {
            throw new IllegalStateException(e.problem().toString(), e);
        }
    }
}
