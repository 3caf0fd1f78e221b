package dev.ensemble.operator.kube;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleBackupSchedule;
import dev.ensemble.operator.api.EnsembleMigration;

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
import java.util.Set;

/// The cluster as the informers' caches show it. A reconciliation on it only looks: each attempt to
/// change something throws [ActionNeededException], because a cache may be behind. The same
/// reconciliation then runs again on objects read from the API server.
///
/// @param api for events, which no decision rests on
/// @param snapshot the ensemble's objects in the caches
public record CachedCluster(Cluster api, ClusterSnapshot snapshot) implements Cluster {
    /// A reconciliation that was only to look wants to change something.
    public static final class ActionNeededException extends RuntimeException {
        private static final long serialVersionUID = 1;

        public ActionNeededException() {
            super("needs a fresh read", null, false, false);
        }
    }

    @Override
    public boolean mayAct() {
        return false;
    }

    @Override
    public ClusterSnapshot read(String namespace, String name) {
        return snapshot;
    }

    @Override
    public <T extends HasMetadata> @Nullable T cached(T like) {
        return api.cached(like);
    }

    @Override
    public @Nullable Ensemble otherWithId(String ensembleId, Ensemble self) {
        return api.otherWithId(ensembleId, self);
    }

    @Override
    public Set<EnsembleBackupSchedule> schedules() {
        return api.schedules();
    }

    /// Never called: migrations have no informer, so an Ensemble that awaits one is always read
    /// from the API server.
    @Override
    public @Nullable EnsembleMigration migration(String namespace, String ensemble) {
        throw new ActionNeededException();
    }

    @Override
    public <T extends HasMetadata> boolean apply(T wanted, @Nullable T existing) {
        if (existing == null || api.differs(existing, wanted)) {
            throw new ActionNeededException();
        }
        return false;
    }

    /// {@return always `Issued`: caches are used only after all certificates have been issued}
    @Override
    public CertificateState requestCertificate(GenericKubernetesResource certificate) {
        return new CertificateState.Issued();
    }

    @Override
    public List<Event> events(HasMetadata about) {
        return api.events(about);
    }

    @Override
    public void writeEvent(Event event) {
        api.writeEvent(event);
    }

    @Override
    public boolean deleteObject(HasMetadata existing) {
        throw new ActionNeededException();
    }

    @Override
    public @Nullable Secret readSecret(String namespace, String name) {
        throw new ActionNeededException();
    }

    @Override
    public boolean writeSecret(Secret wanted, @Nullable Secret existing) {
        throw new ActionNeededException();
    }

    @Override
    public boolean isUnchanged(StatefulSet set) {
        throw new ActionNeededException();
    }

    @Override
    public void retryPods(StatefulSet set, String time) {
        throw new ActionNeededException();
    }

    @Override
    public void annotateClaim(PersistentVolumeClaim claim, Map<String, String> annotations) {
        throw new ActionNeededException();
    }

    @Override
    public @Nullable String growClaim(PersistentVolumeClaim claim, long bytes) {
        throw new ActionNeededException();
    }

    @Override
    public boolean deleteKeepingPods(StatefulSet set) {
        throw new ActionNeededException();
    }

    @Override
    public @Nullable String evictPod(String namespace, String pod, String uid) {
        throw new ActionNeededException();
    }

    @Override
    public boolean deletePod(String namespace, String pod, String uid) {
        throw new ActionNeededException();
    }

    @Override
    public boolean deleteClaim(String namespace, String claim, String uid) {
        throw new ActionNeededException();
    }

    @Override
    public RestoreState restore(List<PersistentVolumeClaim> claims, Job job) {
        throw new ActionNeededException();
    }

    @Override
    public @Nullable String sourceInUse(Job job) {
        throw new ActionNeededException();
    }

    @Override
    public void discardResult(Job job) {
        throw new ActionNeededException();
    }
}
