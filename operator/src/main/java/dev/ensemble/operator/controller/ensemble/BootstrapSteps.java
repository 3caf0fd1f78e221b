package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.kube.EventRecorder;
import dev.ensemble.operator.plan.Step;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.batch.v1.Job;

import java.util.Collection;
import java.util.List;
import java.util.Map;

/// Executes the steps that give a new ensemble its initial data and record its formation.
record BootstrapSteps(Execution execution) {
    Step restore() {
        return start(source().pvcs(), source().restoreJob(), "the restore of the backup");
    }

    Step inspect(Step.InspectZooKeeper step) {
        for (int server : step.servers()) {
            execution.writer().startJob(List.of(), source().inspectionJob(server));
        }
        return new Step.Wait(List.of("the import from ZooKeeper: its data is being inspected"));
    }

    Step importData(Step.ImportZooKeeper step) {
        return start(
                source().pvcs(),
                source().importJob(step.server(), step.afterEpoch()),
                "the import from ZooKeeper");
    }

    private Step start(List<PersistentVolumeClaim> pvcs, Job job, String purpose) {
        execution.writer().startJob(pvcs, job);
        return new Step.Wait(
                List.of("%s: Job %s was created".formatted(purpose, job.getMetadata().getName())));
    }

    Step deleteJobs(Step.DeleteJobs step) {
        step.jobs()
                .forEach(job -> execution.writer().deleteJob(execution.context().namespace(), job));
        return step;
    }

    Step markRestored(Step.MarkRestored step) {
        String name = execution.context().name();
        mark(execution.snapshot().pvcs(name, 0));
        EnsembleSpec.FromBackup backup = source().source().fromBackup();
        EnsembleSpec.FromVolume copy = source().source().fromVolume();
        if (copy != null) {
            execution.recordEvent(
                    EventRecorder.EventReason.Restored,
                    "The ensemble starts with the data of PVC " + copy.claim());
        } else if (backup != null) {
            execution.recordEvent(
                    EventRecorder.EventReason.Restored,
                    "The ensemble starts with the restored " + backup.text());
        } else {
            execution.recordEvent(
                    EventRecorder.EventReason.Imported,
                    "The ensemble starts with the data of ZooKeeper; the log of Job "
                            + name
                            + "-import shows what was imported");
        }
        return step;
    }

    Step markBootstrapped(Step.MarkBootstrapped step) {
        mark(execution.snapshot().pvcs().values());
        execution.recordEvent(
                EventRecorder.EventReason.Bootstrapped,
                "The ensemble has formed; it never forms a second time");
        return step;
    }

    /// The PVCs are marked first, because they outlive the resource and all other objects.
    private void mark(Collection<PersistentVolumeClaim> pvcs) {
        Map<String, String> record = Map.of(Labels.BOOTSTRAPPED, execution.seen().now().toString());
        pvcs.forEach(pvc -> execution.writer().annotatePvc(pvc, record));
    }

    private BootstrapSource source() {
        return new BootstrapSource(execution.context());
    }
}
