package dev.ensemble.operator.kube;

import dev.ensemble.operator.api.Ensemble;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.batch.v1.Job;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;

/// What a reconciliation changes in Kubernetes. Destructive requests carry the uid or
/// resourceVersion that was read, so they have no effect if another object has taken the name or a
/// newer version exists.
public interface ClusterWriter {
    /// Creates an object or brings it to the desired state. A StatefulSet or ConfigMap that has
    /// changed since it was read is left to the next reconciliation.
    ///
    /// @param existing the object as it was read; null if none was found
    void apply(HasMetadata desired, @Nullable HasMetadata existing);

    /// Creates an object and returns it as stored. Throws if it exists.
    <T extends HasMetadata> T create(T object);

    /// Replaces an object and returns it as stored. Throws if it has changed since it was read.
    <T extends HasMetadata> T update(T object);

    /// Deletes an object and returns whether it still had the version that was read.
    boolean deleteObject(HasMetadata existing);

    /// Creates or replaces a Secret and returns whether it still had the version that was read.
    ///
    /// @param existing the Secret as it was read; null if there was none
    boolean writeSecret(Secret desired, @Nullable Secret existing);

    /// Creates or updates cert-manager's `Certificate`.
    void requestCertificate(GenericKubernetesResource certificate);

    /// Makes the StatefulSet controller retry missing pods immediately. On its own it backs off for
    /// up to 15 minutes, even after a quota has been raised.
    ///
    /// @param time time of this attempt
    void retryPods(StatefulSet set, String time);

    /// Deletes a StatefulSet without its pods and PVCs, and returns whether it still had the
    /// version that was read.
    boolean deleteKeepingPods(StatefulSet set);

    /// Sets a StatefulSet's retention policy for PVCs to `Retain`, and returns whether it still had
    /// the version that was read.
    boolean retainPvcs(StatefulSet set);

    /// Removes StatefulSets and pods from the owners of a PVC, and returns whether it still had the
    /// version that was read.
    boolean releasePvc(PersistentVolumeClaim pvc);

    /// Adds or removes the operator's finalizer, unless the Ensemble has changed since it was read.
    void setFinalizer(Ensemble resource, boolean present);

    /// Evicts a pod. Does nothing if the pod is gone or another one has its name.
    ///
    /// @return null if the eviction was accepted or not needed; otherwise why it was denied
    @Nullable String evictPod(String namespace, String pod, String uid);

    /// Deletes a pod and returns whether it was still the one with this uid.
    boolean deletePod(String namespace, String pod, String uid);

    void annotatePvc(PersistentVolumeClaim pvc, Map<String, String> annotations);

    /// Sets labels and annotations of a PVC; null removes a key.
    void patchPvcMetadata(
            PersistentVolumeClaim pvc,
            Map<String, @Nullable String> labels,
            Map<String, @Nullable String> annotations);

    /// Requests a larger size for a PVC.
    ///
    /// @return null if the API server accepted it; otherwise why it is denied permanently
    @Nullable String growPvc(PersistentVolumeClaim pvc, long bytes);

    /// Deletes a PVC and returns whether it was still the one with this uid.
    boolean deletePvc(String namespace, String pvc, String uid);

    /// Creates those of the PVCs and the Job that do not exist.
    void startJob(List<PersistentVolumeClaim> pvcs, Job job);

    /// Deletes a Job with its pods.
    void deleteJob(String namespace, String name);

    /// Writes an event. A failure is only logged, because no decision depends on events.
    void writeEvent(Event event);
}
