package dev.ensemble.operator.kube;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleBackupSchedule;
import dev.ensemble.operator.api.EnsembleMigration;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.resources.ObjectDiff;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.batch.v1.Job;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.Set;

/// The part of the Kubernetes API that a reconciliation needs. Destructive requests carry uid or
/// resourceVersion of the object that was read: if another object has that name now, or a newer
/// version exists, nothing happens.
public interface Cluster {
    /// {@return whether a reconciliation may change something. Otherwise it only looks, at objects
    /// that may be out of date}
    default boolean mayAct() {
        return true;
    }

    /// {@return the objects that decisions rest on}
    ClusterSnapshot read(String namespace, String name);

    /// {@return the object with the same kind and name from the informers' caches; null if they
    /// have none}
    <T extends HasMetadata> @Nullable T cached(T like);

    /// {@return another Ensemble whose data has this identity, from the informers' caches; null if
    /// there is none}
    @Nullable Ensemble otherWithId(String ensembleId, Ensemble self);

    /// {@return the backup schedules of this ensemble, from the informers' caches}
    Set<EnsembleBackupSchedule> schedules();

    /// {@return the EnsembleMigration whose servers an Ensemble mirrors, read from the API server
    /// now; null if there is none}
    @Nullable EnsembleMigration migration(String namespace, String ensemble);

    /// {@return whether an existing object has to be changed}
    default boolean differs(HasMetadata existing, HasMetadata wanted) {
        return ObjectDiff.difference(existing, wanted) != null;
    }

    /// Creates an object or changes it to the wanted state.
    ///
    /// @param existing the object as it was read; null if none is known
    /// @return whether anything was written, or the object must be read again
    /// @throws NameConflictException if the object belongs to somebody else
    <T extends HasMetadata> boolean apply(T wanted, @Nullable T existing);

    /// Deletes an object that is no longer wanted.
    ///
    /// @return whether it still had the version that was read
    boolean deleteObject(HasMetadata existing);

    /// {@return a Secret, read from the API server now; null if there is none}
    @Nullable Secret readSecret(String namespace, String name);

    /// Creates or replaces a Secret.
    ///
    /// @param existing the Secret as it was read; null if there was none
    /// @return whether it still had the version that was read
    boolean writeSecret(Secret wanted, @Nullable Secret existing);

    /// {@return whether the StatefulSet still has the version that was read}
    ///
    /// The API server compares the versions itself, so the answer cannot be stale.
    boolean isUnchanged(StatefulSet set);

    /// Lets the StatefulSet controller try at once to create missing pods. By itself it waits
    /// longer after each refusal, up to a quarter of an hour, also once a quota has been raised.
    ///
    /// @param time time of this attempt
    void retryPods(StatefulSet set, String time);

    /// Adds annotations to a volume claim.
    void annotateClaim(PersistentVolumeClaim claim, Map<String, String> annotations);

    /// Requests a larger size for a volume claim.
    ///
    /// @return null if the API server accepted it; otherwise why it refuses this for good
    @Nullable String growClaim(PersistentVolumeClaim claim, long bytes);

    /// Deletes a StatefulSet and keeps its pods and claims.
    ///
    /// @return whether it still had the version that was read
    boolean deleteKeepingPods(StatefulSet set);

    /// Evicts a pod. Does nothing if the pod is gone or another one has its name.
    ///
    /// @return null if the eviction was accepted or not needed; otherwise the reason of the refusal
    @Nullable String evictPod(String namespace, String pod, String uid);

    /// Deletes a pod.
    ///
    /// @return whether it was still the pod with this uid
    boolean deletePod(String namespace, String pod, String uid);

    /// Deletes a volume claim.
    ///
    /// @return whether it was still the claim with this uid
    boolean deleteClaim(String namespace, String claim, String uid);

    /// State of a restore.
    sealed interface RestoreState {
        /// @param waitingFor what the restore waits for
        record InProgress(String waitingFor) implements RestoreState {}

        /// The claims hold the restored data.
        ///
        /// @param report termination message of the Job's pod; empty if there is none
        record Done(String report) implements RestoreState {}

        /// @param why why the Job failed
        record Failed(String why) implements RestoreState {}
    }

    /// Creates claims and Job of a restore, unless they exist. {@return the state of the restore}
    RestoreState restore(List<PersistentVolumeClaim> claims, Job job);

    /// {@return which other pod uses a volume that the Job only reads; null if there is none} The
    /// data of a running program change while they are read, and afterwards.
    @Nullable String sourceInUse(Job job);

    /// Deletes a Job whose result is outdated. One that has failed stays, since its log says why.
    void discardResult(Job job);

    /// State of a certificate from cert-manager.
    sealed interface CertificateState {
        /// The Secret holds the certificate.
        record Issued() implements CertificateState {}

        /// @param waitingFor what cert-manager waits for
        record Pending(String waitingFor) implements CertificateState {}

        /// The API server does not know cert-manager's resources.
        record NoCertManager() implements CertificateState {}
    }

    /// Creates cert-manager's `Certificate`, unless it exists. {@return its state}
    ///
    /// @throws NameConflictException if a `Certificate` of that name belongs to somebody else
    CertificateState requestCertificate(GenericKubernetesResource certificate);

    /// {@return the events about an object}
    List<Event> events(HasMetadata about);

    /// Writes an event. A failure is only logged: no decision rests on events.
    void writeEvent(Event event);

    /// {@return whether an existing object may be changed: its owner is this Ensemble, or it has no
    /// owner and the labels that an operator gave it for an Ensemble of this name}
    static boolean isOurs(HasMetadata existing, HasMetadata wanted) {
        String uid = wanted.getMetadata().getOwnerReferences().getFirst().getUid();
        List<OwnerReference> owners = existing.getMetadata().getOwnerReferences();
        if (owners != null && owners.stream().anyMatch(each -> uid.equals(each.getUid()))) {
            return true;
        }
        Map<String, String> labels = existing.getMetadata().getLabels();
        return (owners == null || owners.isEmpty())
                && labels != null
                && Labels.MANAGER.equals(labels.get("app.kubernetes.io/managed-by"))
                && labels.entrySet().containsAll(wanted.getMetadata().getLabels().entrySet());
    }

    /// An object of a needed name exists and belongs to somebody else.
    final class NameConflictException extends RuntimeException {
        private static final long serialVersionUID = 1;

        public NameConflictException(HasMetadata object) {
            super(
                    "%s %s exists and does not belong to this Ensemble, which needs one of that name:"
                                    .formatted(object.getKind(), object.getMetadata().getName())
                            + " rename either");
        }
    }
}
