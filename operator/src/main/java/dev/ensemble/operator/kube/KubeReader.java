package dev.ensemble.operator.kube;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleMigration;
import dev.ensemble.operator.plan.CertificateFacts.IssueState;
import dev.ensemble.operator.plan.JobState;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/// Reads from a real API server and from the informers' caches.
public record KubeReader(KubernetesClient client, Caches caches, ServerSideApply applied)
        implements ClusterReader {
    /// The informers' caches, as seen from one ensemble.
    public interface Caches {
        /// Returns the objects of one kind that belong to the ensemble.
        <T> Set<T> objects(Class<T> type);

        /// Returns all Ensembles that the operator watches.
        Stream<Ensemble> ensembles();
    }

    private record NoCaches() implements Caches {
        @Override
        public <T> Set<T> objects(Class<T> type) {
            throw new IllegalStateException("this controller has no caches");
        }

        @Override
        public Stream<Ensemble> ensembles() {
            return objects(Ensemble.class).stream();
        }
    }

    /// A reader for a controller that never reads from caches.
    public KubeReader(KubernetesClient client) {
        this(client, new NoCaches(), new ServerSideApply(client));
    }

    @Override
    public <T extends HasMetadata> @Nullable T get(
            Class<T> type, @Nullable String namespace, String name) {
        var all = client.resources(type);
        return (namespace == null ? all : all.inNamespace(namespace)).withName(name).get();
    }

    @Override
    public <T extends HasMetadata> List<T> list(
            Class<T> type, String namespace, Map<String, String> labels) {
        return client.resources(type).inNamespace(namespace).withLabels(labels).list().getItems();
    }

    @Override
    public @Nullable Ensemble ensemble(String namespace, String name) {
        return Ensembles.get(client, namespace, name);
    }

    @Override
    public String zoneOf(String node) {
        Node found = ApiErrors.unlessForbidden(() -> get(Node.class, null, node));
        Map<String, String> labels = found == null ? null : found.getMetadata().getLabels();
        return labels == null ? "" : labels.getOrDefault(NodeZones.LABEL, "");
    }

    @Override
    public ClusterSnapshot snapshot(String namespace, String name) {
        return ClusterSnapshot.read(client, namespace, name);
    }

    @Override
    public ClusterSnapshot cachedSnapshot(String name) {
        return ClusterSnapshot.ofCaches(caches, name);
    }

    @Override
    public <T extends HasMetadata> Set<T> cached(Class<T> type) {
        return caches.objects(type);
    }

    @Override
    public @Nullable Ensemble cachedOtherWithId(String ensembleId, Ensemble self) {
        return caches.ensembles()
                .filter(each -> !each.getMetadata().getUid().equals(self.getMetadata().getUid()))
                .filter(each ->
                        ensembleId.equals(each.getMetadata().getUid())
                                || (each.getStatus() != null
                                        && ensembleId.equals(each.getStatus().ensembleId())))
                .findFirst()
                .orElse(null);
    }

    @Override
    public @Nullable HasMetadata current(HasMetadata like) {
        return client.resource(like).get();
    }

    @Override
    public boolean isApplied(HasMetadata desired, @Nullable HasMetadata existing) {
        return applied.isApplied(desired, existing);
    }

    @Override
    public Drift drift(HasMetadata desired, @Nullable HasMetadata existing) {
        return applied.drift(desired, existing);
    }

    /// Sends a patch as a dry run: the API server compares the versions as for a real write.
    @Override
    public boolean isUnchanged(StatefulSet set) {
        return ApiErrors.unlessChanged(() ->
                client.apps()
                        .statefulSets()
                        .inNamespace(set.getMetadata().getNamespace())
                        .withName(set.getMetadata().getName())
                        .patch(
                                new PatchContext.Builder()
                                        .withPatchType(PatchType.JSON_MERGE)
                                        .withDryRun(List.of("All"))
                                        .build(),
                                "{\"metadata\":{\"uid\":\"%s\",\"resourceVersion\":\"%s\"}}"
                                        .formatted(
                                                set.getMetadata().getUid(),
                                                set.getMetadata().getResourceVersion())));
    }

    @Override
    public @Nullable EnsembleMigration migration(String namespace, String ensemble) {
        return Migrations.active(client, namespace, ensemble);
    }

    @Override
    public @Nullable Secret secret(String namespace, String name) {
        return client.secrets().inNamespace(namespace).withName(name).get();
    }

    @Override
    public JobState job(Job desired) {
        return RestoreJobs.state(this, desired);
    }

    @Override
    public List<Job> completeRestoreJobs(String namespace, String ensemble) {
        return RestoreJobs.complete(client, namespace, ensemble);
    }

    @Override
    public @Nullable String sourceInUse(Job job) {
        return RestoreJobs.sourceInUse(client, job);
    }

    @Override
    public IssueState certificate(GenericKubernetesResource desired) {
        return CertManagerApi.state(client, desired);
    }

    @Override
    public List<Event> events(HasMetadata about) {
        return client.v1()
                .events()
                .inNamespace(about.getMetadata().getNamespace())
                .withField("involvedObject.name", about.getMetadata().getName())
                .list()
                .getItems();
    }
}
