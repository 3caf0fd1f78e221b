package dev.ensemble.operator.kube;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleMigration;
import dev.ensemble.operator.plan.CertificateFacts;
import dev.ensemble.operator.plan.JobState;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.batch.v1.Job;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.Set;

/// What a reconciliation reads from Kubernetes. No method changes anything. Methods whose names
/// begin with `cached` use the informers' caches, which may be minutes behind.
public interface ClusterReader {
    /// Returns the Ensemble as the API server has it now; null if it was deleted.
    @Nullable Ensemble ensemble(String namespace, String name);

    ClusterSnapshot snapshot(String namespace, String name);

    ClusterSnapshot cachedSnapshot(String name);

    /// Returns the objects of one kind that belong to the ensemble.
    <T extends HasMetadata> Set<T> cached(Class<T> type);

    /// Returns another Ensemble whose data has this id; null if there is none.
    @Nullable Ensemble cachedOtherWithId(String ensembleId, Ensemble self);

    /// Returns the object with the same kind and name; null if there is none.
    @Nullable HasMetadata current(HasMetadata like);

    /// Returns an object; null if there is none.
    ///
    /// @param namespace null for a cluster-scoped kind
    <T extends HasMetadata> @Nullable T get(Class<T> type, @Nullable String namespace, String name);

    /// Returns the objects of one kind that have all these labels.
    <T extends HasMetadata> List<T> list(
            Class<T> type, String namespace, Map<String, String> labels);

    /// Returns whether an object is known to be in its desired state, without a request.
    boolean isApplied(HasMetadata desired, @Nullable HasMetadata existing);

    /// Compares an object with its desired state, asking the API server if necessary.
    ///
    /// @param existing the object as it was read; null if none was found
    Drift drift(HasMetadata desired, @Nullable HasMetadata existing);

    /// Returns whether the StatefulSet still has the version that was read. The API server compares
    /// the versions itself, so the result cannot be stale.
    boolean isUnchanged(StatefulSet set);

    /// Returns the migration whose servers an Ensemble mirrors; null if there is none.
    @Nullable EnsembleMigration migration(String namespace, String ensemble);

    @Nullable Secret secret(String namespace, String name);

    /// Returns the state of the Job with the same name.
    JobState job(Job desired);

    /// Returns the ensemble's restore and import Jobs that have succeeded.
    List<Job> completeRestoreJobs(String namespace, String ensemble);

    /// Returns the name of another pod that uses a volume which the Job only reads; null if there
    /// is none.
    @Nullable String sourceInUse(Job job);

    /// Returns the state of the cert-manager `Certificate` with the same name.
    CertificateFacts.IssueState certificate(GenericKubernetesResource desired);

    /// Returns the zone of a node; empty if it has none, or the operator may not read nodes.
    String zoneOf(String node);

    /// Returns the events about an object.
    List<Event> events(HasMetadata about);
}
