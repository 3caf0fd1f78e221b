package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.kube.ApiErrors;
import dev.ensemble.operator.kube.ClusterWriter;
import dev.ensemble.operator.kube.EventRecorder.EventReason;
import dev.ensemble.operator.plan.Step;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.KubernetesClientException;

/// Executes the steps that keep or delete the PVCs as `spec.storage.retention.whenDeleted` asks.
record RetentionSteps(Dependencies dependencies, ClusterWriter writer, Ensemble resource) {
    Step execute(Step.Retention step) {
        switch (step) {
            case Step.ReleaseVolumes release -> release(release);
            case Step.SetFinalizer(boolean present) when present -> addFinalizer();
            case Step.SetFinalizer _ -> writer.setFinalizer(resource, false);
            case Step.DeleteStatefulSets delete -> delete.sets().forEach(writer::deleteObject);
            case Step.DeleteAllVolumes delete -> deleteVolumes(delete);
        }
        return step;
    }

    /// The policy is changed first, or the StatefulSet controller would add its references again.
    private void release(Step.ReleaseVolumes step) {
        boolean released = true;
        for (StatefulSet set : step.sets()) {
            released &= writer.retainPvcs(set);
        }
        for (PersistentVolumeClaim pvc : step.pvcs()) {
            released &= writer.releasePvc(pvc);
        }
        if (released) {
            recordEvent(
                    EventReason.VolumesReleased,
                    "The StatefulSet no longer owns the PVCs: only spec.storage.retention decides"
                            + " when they are deleted");
        }
    }

    /// The roles of an earlier release do not allow this, which must not block the other steps.
    private void addFinalizer() {
        EventReason denied = EventReason.FinalizerDenied;
        try {
            writer.setFinalizer(resource, true);
            dependencies.events().clear(resource, denied);
        } catch (KubernetesClientException e) {
            if (!ApiErrors.isForbidden(e)) {
                throw e;
            }
            dependencies
                    .backoff()
                    .rejectionsOf(resource)
                    .recordFinalizerDenial(dependencies.clock().instant());
            String message =
                    "Cannot add the finalizer %s, so the PVCs would be kept if the Ensemble were deleted: %s"
                            .formatted(Labels.DELETE_VOLUMES, ApiErrors.diagnose(e).message());
            dependencies.events().recordIfChanged(writer, resource, denied, denied.name(), message);
        }
    }

    private void deleteVolumes(Step.DeleteAllVolumes step) {
        String namespace = resource.getMetadata().getNamespace();
        for (Pod pod : step.pods()) {
            writer.deletePod(namespace, pod.getMetadata().getName(), pod.getMetadata().getUid());
        }
        for (PersistentVolumeClaim pvc : step.pvcs()) {
            ObjectMeta metadata = pvc.getMetadata();
            if (writer.deletePvc(namespace, metadata.getName(), metadata.getUid())) {
                recordEvent(
                        EventReason.VolumeDeleted,
                        "Deleted PVC %s: the Ensemble was deleted, and"
                                        .formatted(metadata.getName())
                                + " spec.storage.retention.whenDeleted is Delete");
            }
        }
    }

    private void recordEvent(EventReason reason, String message) {
        dependencies.events().record(writer, resource, reason, message);
    }
}
