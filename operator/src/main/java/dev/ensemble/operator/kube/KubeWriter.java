package dev.ensemble.operator.kube;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.Labels;

import io.fabric8.kubernetes.api.model.DeleteOptionsBuilder;
import io.fabric8.kubernetes.api.model.DeletionPropagation;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.policy.v1.EvictionBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.HttpURLConnection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/// Writes to a real API server.
///
/// @param writes counts all writes except events: an idle ensemble must cause none
public record KubeWriter(KubernetesClient client, ServerSideApply applied, AtomicLong writes)
        implements ClusterWriter {
    private static final Logger LOG = LoggerFactory.getLogger(KubeWriter.class);
    private static final int UNPROCESSABLE = 422;

    /// A writer whose writes appear in no metric.
    public KubeWriter(KubernetesClient client) {
        this(client, new ServerSideApply(client), new AtomicLong());
    }

    @Override
    public void apply(HasMetadata desired, @Nullable HasMetadata existing) {
        if (applied.apply(desired, existing)) {
            writes.incrementAndGet();
        }
    }

    @Override
    public <T extends HasMetadata> T create(T object) {
        writes.incrementAndGet();
        return client.resource(object).create();
    }

    @Override
    public <T extends HasMetadata> T update(T object) {
        writes.incrementAndGet();
        return client.resource(object).update();
    }

    @Override
    public boolean deleteObject(HasMetadata existing) {
        return write(() ->
                client.resource(existing)
                        .lockResourceVersion(existing.getMetadata().getResourceVersion())
                        .delete());
    }

    @Override
    public boolean writeSecret(Secret desired, @Nullable Secret existing) {
        if (existing == null) {
            return write(() -> client.resource(desired).create());
        }
        Secret replacement =
                new SecretBuilder(desired)
                        .editMetadata()
                        .withResourceVersion(existing.getMetadata().getResourceVersion())
                        .endMetadata()
                        .build();
        return write(() -> client.resource(replacement).update());
    }

    @Override
    public void requestCertificate(GenericKubernetesResource certificate) {
        write(() -> CertManagerApi.request(client, certificate));
    }

    /// Changes an annotation, because the controller syncs a StatefulSet after each change.
    @Override
    public void retryPods(StatefulSet set, String time) {
        write(() ->
                client.apps()
                        .statefulSets()
                        .inNamespace(set.getMetadata().getNamespace())
                        .withName(set.getMetadata().getName())
                        .patch(
                                PatchContext.of(PatchType.JSON_MERGE),
                                annotationsPatch(Map.of(Labels.RETRIED, time))));
    }

    @Override
    public boolean deleteKeepingPods(StatefulSet set) {
        return write(() ->
                client.raw(
                        "/apis/apps/v1/namespaces/%s/statefulsets/%s"
                                .formatted(
                                        set.getMetadata().getNamespace(),
                                        set.getMetadata().getName()),
                        "DELETE",
                        new DeleteOptionsBuilder()
                                .withPropagationPolicy("Orphan")
                                .withNewPreconditions()
                                .withUid(set.getMetadata().getUid())
                                .withResourceVersion(set.getMetadata().getResourceVersion())
                                .endPreconditions()
                                .build()));
    }

    @Override
    public boolean retainPvcs(StatefulSet set) {
        Map<String, String> policy = Map.of("whenDeleted", "Retain", "whenScaled", "Retain");
        return patchVersion(set, "/spec/persistentVolumeClaimRetentionPolicy", policy);
    }

    @Override
    public boolean releasePvc(PersistentVolumeClaim pvc) {
        List<OwnerReference> others =
                pvc.getMetadata().getOwnerReferences().stream()
                        .filter(each -> !VolumeOwners.isWorkload(each))
                        .toList();
        return patchVersion(pvc, "/metadata/ownerReferences", others);
    }

    @Override
    public void setFinalizer(Ensemble resource, boolean present) {
        List<String> finalizers = new ArrayList<>(resource.getFinalizers());
        finalizers.remove(Labels.DELETE_VOLUMES);
        if (present) {
            finalizers.add(Labels.DELETE_VOLUMES);
        }
        patchVersion(resource, "/metadata/finalizers", finalizers);
    }

    /// Sets one field of an object, and returns whether it still had the version that was read.
    private boolean patchVersion(HasMetadata object, String path, Object value) {
        var serialization = client.getKubernetesSerialization();
        List<Map<String, Object>> patch =
                List.of(
                        Map.of(
                                "op", "replace",
                                "path", "/metadata/resourceVersion",
                                "value", object.getMetadata().getResourceVersion()),
                        Map.of("op", "add", "path", path, "value", value));
        return write(() ->
                client.resource(object)
                        .patch(PatchContext.of(PatchType.JSON), serialization.asJson(patch)));
    }

    @Override
    public @Nullable String evictPod(String namespace, String name, String uid) {
        writes.incrementAndGet();
        var eviction =
                new EvictionBuilder()
                        .withNewMetadata()
                        .withName(name)
                        .withNamespace(namespace)
                        .endMetadata()
                        .withDeleteOptions(
                                new DeleteOptionsBuilder()
                                        .withNewPreconditions()
                                        .withUid(uid)
                                        .endPreconditions()
                                        .build())
                        .build();
        try {
            // Fabric8 returns false for status 429, which means that the disruption budget denies
            // it.
            return client.pods().inNamespace(namespace).withName(name).evict(eviction)
                    ? null
                    : "the disruption budget does not allow it";
        } catch (KubernetesClientException e) {
            String message = ApiErrors.message(e);
            return switch (e.getCode()) {
                case HttpURLConnection.HTTP_NOT_FOUND, HttpURLConnection.HTTP_CONFLICT -> null;
                case HttpURLConnection.HTTP_INTERNAL_ERROR -> message;
                case HttpURLConnection.HTTP_FORBIDDEN -> {
                    // Either the operator may not evict, or no pod can satisfy the budget.
                    if (message.contains("cannot create resource")) {
                        throw e;
                    }
                    yield message;
                }
                default -> throw e;
            };
        }
    }

    @Override
    public boolean deletePod(String namespace, String name, String uid) {
        return deleteByUid(client.pods().inNamespace(namespace).withName(name).get(), uid);
    }

    @Override
    public void annotatePvc(PersistentVolumeClaim pvc, Map<String, String> annotations) {
        writes.incrementAndGet();
        pvc(pvc.getMetadata().getNamespace(), pvc.getMetadata().getName())
                .patch(PatchContext.of(PatchType.JSON_MERGE), annotationsPatch(annotations));
    }

    @Override
    public void patchPvcMetadata(
            PersistentVolumeClaim pvc,
            Map<String, @Nullable String> labels,
            Map<String, @Nullable String> annotations) {
        // A JSON tree keeps its nulls, which the client's serialization would drop from a map.
        ObjectNode patch = JsonNodeFactory.instance.objectNode();
        ObjectNode metadata = patch.putObject("metadata");
        labels.forEach(metadata.putObject("labels")::put);
        annotations.forEach(metadata.putObject("annotations")::put);
        write(() ->
                pvc(pvc.getMetadata().getNamespace(), pvc.getMetadata().getName())
                        .patch(PatchContext.of(PatchType.JSON_MERGE), patch.toString()));
    }

    @Override
    public @Nullable String growPvc(PersistentVolumeClaim pvc, long bytes) {
        writes.incrementAndGet();
        try {
            pvc(pvc.getMetadata().getNamespace(), pvc.getMetadata().getName())
                    .edit(it -> {
                        it.getSpec()
                                .getResources()
                                .getRequests()
                                .put("storage", new Quantity(Long.toString(bytes)));
                        return it;
                    });
            return null;
        } catch (KubernetesClientException e) {
            // Kubernetes also returns 403 if the StorageClass does not allow expansion.
            if (e.getCode() == UNPROCESSABLE || ApiErrors.isForbidden(e)) {
                return ApiErrors.message(e);
            }
            throw e;
        }
    }

    @Override
    public boolean deletePvc(String namespace, String name, String uid) {
        return deleteByUid(pvc(namespace, name).get(), uid);
    }

    @Override
    public void startJob(List<PersistentVolumeClaim> pvcs, Job job) {
        pvcs.forEach(this::createIfMissing);
        createIfMissing(job);
    }

    @Override
    public void deleteJob(String namespace, String name) {
        write(() ->
                client.batch()
                        .v1()
                        .jobs()
                        .inNamespace(namespace)
                        .withName(name)
                        .withPropagationPolicy(DeletionPropagation.BACKGROUND)
                        .delete());
    }

    @Override
    public void writeEvent(Event event) {
        try {
            client.resource(event).create();
        } catch (KubernetesClientException e) {
            if (e.getCode() != HttpURLConnection.HTTP_CONFLICT) {
                LOG.atWarn()
                        .addKeyValue("reason", event.getReason())
                        .setCause(e)
                        .log("cannot write an event");
            }
        }
    }

    private Resource<PersistentVolumeClaim> pvc(String namespace, String name) {
        return client.persistentVolumeClaims().inNamespace(namespace).withName(name);
    }

    private void createIfMissing(HasMetadata desired) {
        if (client.resource(desired).get() == null) {
            write(() -> client.resource(desired).create());
        }
    }

    private boolean deleteByUid(@Nullable HasMetadata current, String uid) {
        return current != null
                && uid.equals(current.getMetadata().getUid())
                && deleteObject(current);
    }

    /// The patch names no resourceVersion, because Kubernetes' controllers change the object too.
    private String annotationsPatch(Map<String, String> annotations) {
        return client.getKubernetesSerialization()
                .asJson(Map.of("metadata", Map.of("annotations", annotations)));
    }

    private boolean write(Runnable request) {
        writes.incrementAndGet();
        return ApiErrors.unlessChanged(request);
    }
}
