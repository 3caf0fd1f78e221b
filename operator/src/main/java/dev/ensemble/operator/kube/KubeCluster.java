package dev.ensemble.operator.kube;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleBackupSchedule;
import dev.ensemble.operator.api.EnsembleMigration;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.controller.migration.MigrationReconciler;
import dev.ensemble.operator.resources.ObjectDiff;
import dev.ensemble.operator.resources.jobs.RestoreJob;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.DeleteOptionsBuilder;
import io.fabric8.kubernetes.api.model.DeletionPropagation;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimVolumeSource;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetBuilder;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.policy.v1.EvictionBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.NonDeletingOperation;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.dsl.base.ResourceDefinitionContext;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.HttpURLConnection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Access to a real API server. Counts all writes except those of status and events: an idle
/// ensemble must cause none.
///
/// @param caches caches of the informers
/// @param serverSideApply whether to use server-side apply; false only for Fabric8's mock server,
///   which lacks it
/// @param writes number of writes so far
public record KubeCluster(
        KubernetesClient client, Caches caches, boolean serverSideApply, AtomicLong writes)
        implements Cluster {
    /// Cached objects that belong to the ensemble.
    public interface Caches {
        <T> Set<T> objects(Class<T> type);

        /// {@return all Ensembles that the operator watches}
        default Stream<Ensemble> ensembles() {
            throw new UnsupportedOperationException("no informer for Ensembles");
        }
    }

    private static final ResourceDefinitionContext CERTIFICATES =
            new ResourceDefinitionContext.Builder()
                    .withGroup("cert-manager.io")
                    .withVersion("v1")
                    .withKind("Certificate")
                    .withPlural("certificates")
                    .withNamespaced(true)
                    .build();

    private static final Logger LOG = LoggerFactory.getLogger(KubeCluster.class);
    private static final int UNPROCESSABLE = 422;

    @Override
    public ClusterSnapshot read(String namespace, String name) {
        return ClusterSnapshot.read(client, namespace, name);
    }

    @Override
    @SuppressWarnings("unchecked") // Objects of one class have one kind.
    public <T extends HasMetadata> @Nullable T cached(T like) {
        return caches.objects((Class<T>) like.getClass()).stream()
                .filter(each -> each.getMetadata().getName().equals(like.getMetadata().getName()))
                .findFirst()
                .orElse(null);
    }

    @Override
    public @Nullable Ensemble otherWithId(String ensembleId, Ensemble self) {
        return caches.ensembles()
                .filter(each ->
                        !each.getMetadata().getUid().equals(self.getMetadata().getUid())
                                && (ensembleId.equals(each.getMetadata().getUid())
                                        || (each.getStatus() != null
                                                && ensembleId.equals(
                                                        each.getStatus().ensembleId()))))
                .findFirst()
                .orElse(null);
    }

    @Override
    public Set<EnsembleBackupSchedule> schedules() {
        return caches.objects(EnsembleBackupSchedule.class);
    }

    @Override
    public @Nullable EnsembleMigration migration(String namespace, String ensemble) {
        return MigrationReconciler.inCharge(client, namespace, ensemble);
    }

    @Override
    public <T extends HasMetadata> boolean apply(T wanted, @Nullable T existing) {
        String difference = existing == null ? "missing" : ObjectDiff.difference(existing, wanted);
        if (difference == null) {
            return false;
        }
        if (existing != null && !mayTakeOver(existing, wanted)) {
            return true;
        }
        if (existing == null) {
            T live = client.resource(wanted).get();
            if (live != null && !mayTakeOver(live, wanted)) {
                return true;
            }
            if (live instanceof StatefulSet || live instanceof ConfigMap) {
                return true; // The earlier read was stale. The next reconciliation reads again.
            }
        }
        LOG.atInfo()
                .addKeyValue("kind", wanted.getKind())
                .addKeyValue("namespace", wanted.getMetadata().getNamespace())
                .addKeyValue("name", wanted.getMetadata().getName())
                .addKeyValue("differs", difference)
                .log("apply");
        writes.incrementAndGet();
        if (!serverSideApply) {
            client.resource(wanted).createOr(NonDeletingOperation::update);
            return true;
        }
        try {
            client.resource(existing == null ? wanted : withVersionOf(wanted, existing))
                    .fieldManager(Labels.MANAGER)
                    .forceConflicts()
                    .serverSideApply();
        } catch (KubernetesClientException e) {
            if (e.getCode() != HttpURLConnection.HTTP_CONFLICT) {
                throw e;
            }
            LOG.atInfo()
                    .addKeyValue("kind", wanted.getKind())
                    .addKeyValue("name", wanted.getMetadata().getName())
                    .log("changed since it was read; the next reconciliation reads it again");
        }
        return true;
    }

    /// {@return whether the operator may change an object; false if its owner is an earlier
    /// Ensemble of this name, whose objects Kubernetes is still deleting}
    ///
    /// @throws NameConflictException if it belongs to somebody else
    private static boolean mayTakeOver(HasMetadata existing, HasMetadata wanted) {
        if (Cluster.isOurs(existing, wanted)) {
            return true;
        }
        OwnerReference owner = wanted.getMetadata().getOwnerReferences().getFirst();
        if (existing.getMetadata().getOwnerReferences().stream()
                .anyMatch(each ->
                        each.getKind().equals(owner.getKind())
                                && each.getName().equals(owner.getName()))) {
            return false;
        }
        throw new NameConflictException(existing);
    }

    /// Adds the version that was read to a StatefulSet or ConfigMap, so that the API server refuses
    /// the write if there is a newer one. Both contain the number of members, which was computed
    /// from what was read. Other objects come from caches that may be behind, and their content
    /// does not depend on their earlier state.
    @SuppressWarnings("unchecked") // The copy has the same class.
    private static <T extends HasMetadata> T withVersionOf(T wanted, T existing) {
        String version = existing.getMetadata().getResourceVersion();
        return switch (wanted) {
            case StatefulSet set ->
                    (T)
                            new StatefulSetBuilder(set)
                                    .editMetadata()
                                    .withResourceVersion(version)
                                    .endMetadata()
                                    .build();
            case ConfigMap config ->
                    (T)
                            new ConfigMapBuilder(config)
                                    .editMetadata()
                                    .withResourceVersion(version)
                                    .endMetadata()
                                    .build();
            default -> wanted;
        };
    }

    @Override
    public boolean deleteObject(HasMetadata existing) {
        writes.incrementAndGet();
        return succeeds(() ->
                client.resource(existing)
                        .lockResourceVersion(existing.getMetadata().getResourceVersion())
                        .delete());
    }

    @Override
    public @Nullable Secret readSecret(String namespace, String name) {
        return client.secrets().inNamespace(namespace).withName(name).get();
    }

    @Override
    public boolean writeSecret(Secret wanted, @Nullable Secret existing) {
        writes.incrementAndGet();
        return succeeds(() -> {
            if (existing == null) {
                client.resource(wanted).create();
            } else {
                client.resource(
                                new SecretBuilder(wanted)
                                        .editMetadata()
                                        .withResourceVersion(
                                                existing.getMetadata().getResourceVersion())
                                        .endMetadata()
                                        .build())
                        .update();
            }
        });
    }

    /// Sends a patch as a dry run: the API server compares the versions as for a real write.
    @Override
    public boolean isUnchanged(StatefulSet set) {
        try {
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
                                            set.getMetadata().getResourceVersion()));
            return true;
        } catch (KubernetesClientException e) {
            if (Set.of(HttpURLConnection.HTTP_CONFLICT, HttpURLConnection.HTTP_NOT_FOUND)
                    .contains(e.getCode())) {
                return false;
            }
            throw e;
        }
    }

    /// Changes an annotation, since the controller looks at a StatefulSet again after each change.
    @Override
    public void retryPods(StatefulSet set, String time) {
        writes.incrementAndGet();
        succeeds(() ->
                client.apps()
                        .statefulSets()
                        .inNamespace(set.getMetadata().getNamespace())
                        .withName(set.getMetadata().getName())
                        .patch(
                                PatchContext.of(PatchType.JSON_MERGE),
                                annotationsPatch(Map.of(Labels.RETRIED, time))));
    }

    @Override
    public void annotateClaim(PersistentVolumeClaim claim, Map<String, String> annotations) {
        writes.incrementAndGet();
        client.persistentVolumeClaims()
                .inNamespace(claim.getMetadata().getNamespace())
                .withName(claim.getMetadata().getName())
                .patch(PatchContext.of(PatchType.JSON_MERGE), annotationsPatch(annotations));
    }

    /// {@return a JSON merge patch that sets these annotations} It names no resource version, since
    /// Kubernetes' own controllers change the object, too.
    private String annotationsPatch(Map<String, String> annotations) {
        return client.getKubernetesSerialization()
                .asJson(Map.of("metadata", Map.of("annotations", annotations)));
    }

    @Override
    public @Nullable String growClaim(PersistentVolumeClaim claim, long bytes) {
        writes.incrementAndGet();
        try {
            client.persistentVolumeClaims()
                    .inNamespace(claim.getMetadata().getNamespace())
                    .withName(claim.getMetadata().getName())
                    .edit(it -> {
                        it.getSpec()
                                .getResources()
                                .getRequests()
                                .put("storage", new Quantity(Long.toString(bytes)));
                        return it;
                    });
            return null;
        } catch (KubernetesClientException e) {
            // Kubernetes also answers 403 if the StorageClass does not allow expansion.
            if (e.getCode() == UNPROCESSABLE || e.getCode() == HttpURLConnection.HTTP_FORBIDDEN) {
                return e.getStatus() == null || e.getStatus().getMessage() == null
                        ? String.valueOf(e.getMessage())
                        : e.getStatus().getMessage();
            }
            throw e;
        }
    }

    @Override
    public boolean deleteKeepingPods(StatefulSet set) {
        writes.incrementAndGet();
        return succeeds(() ->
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
    public @Nullable String evictPod(String namespace, String name, String uid) {
        writes.incrementAndGet();
        try {
            boolean allowed =
                    client.pods()
                            .inNamespace(namespace)
                            .withName(name)
                            .evict(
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
                                            .build());
            // Fabric8 returns false for status 429, by which the disruption budget refuses.
            return allowed ? null : "the disruption budget does not allow it";
        } catch (KubernetesClientException e) {
            String says =
                    e.getStatus() == null || e.getStatus().getMessage() == null
                            ? String.valueOf(e.getMessage())
                            : e.getStatus().getMessage();
            return switch (e.getCode()) {
                case HttpURLConnection.HTTP_NOT_FOUND, HttpURLConnection.HTTP_CONFLICT -> null;
                case HttpURLConnection.HTTP_INTERNAL_ERROR -> says;
                case HttpURLConnection.HTTP_FORBIDDEN -> {
                    // Two cases of 403: the operator lacks the permission to evict, or no pod can
                    // satisfy the budget.
                    if (says.contains("cannot create resource")) {
                        throw e;
                    }
                    yield says;
                }
                default -> throw e;
            };
        }
    }

    @Override
    public boolean deletePod(String namespace, String name, String uid) {
        Pod pod = client.pods().inNamespace(namespace).withName(name).get();
        if (pod == null || !Objects.equals(pod.getMetadata().getUid(), uid)) {
            return false;
        }
        writes.incrementAndGet();
        return succeeds(() ->
                client.resource(pod)
                        .lockResourceVersion(pod.getMetadata().getResourceVersion())
                        .delete());
    }

    @Override
    public boolean deleteClaim(String namespace, String name, String uid) {
        PersistentVolumeClaim claim =
                client.persistentVolumeClaims().inNamespace(namespace).withName(name).get();
        if (claim == null || !Objects.equals(claim.getMetadata().getUid(), uid)) {
            return false;
        }
        writes.incrementAndGet();
        return succeeds(() ->
                client.resource(claim)
                        .lockResourceVersion(claim.getMetadata().getResourceVersion())
                        .delete());
    }

    /// {@return whether the object still had the version that was read}
    private static boolean succeeds(Runnable request) {
        try {
            request.run();
            return true;
        } catch (KubernetesClientException e) {
            if (Set.of(HttpURLConnection.HTTP_CONFLICT, HttpURLConnection.HTTP_NOT_FOUND)
                    .contains(e.getCode())) {
                return false;
            }
            throw e;
        }
    }

    @Override
    public RestoreState restore(List<PersistentVolumeClaim> claims, Job job) {
        String namespace = job.getMetadata().getNamespace();
        String name = job.getMetadata().getName();
        for (PersistentVolumeClaim claim : claims) {
            createIfMissing(
                    claim,
                    client.persistentVolumeClaims()
                            .inNamespace(namespace)
                            .withName(claim.getMetadata().getName())
                            .get());
        }
        Job existing = client.batch().v1().jobs().inNamespace(namespace).withName(name).get();
        createIfMissing(job, existing);
        if (existing == null) {
            return new RestoreState.InProgress("Job %s was created".formatted(name));
        }
        if (!Cluster.isOurs(existing, job)) {
            return new RestoreState.InProgress(
                    "Job %s belongs to a deleted Ensemble and has to go first".formatted(name));
        }
        Pod pod = JobPods.newestPod(client, namespace, RestoreJob.LABEL, name);
        if (JobPods.hasCondition(existing, "Complete")) {
            String report =
                    pod == null
                            ? null
                            : JobPods.terminationMessage(pod, RestoreJob.RESTORE_CONTAINER);
            return new RestoreState.Done(Objects.requireNonNullElse(report, ""));
        }
        if (JobPods.hasCondition(existing, "Failed")) {
            String why =
                    pod == null
                            ? null
                            : JobPods.terminationMessage(pod, RestoreJob.RESTORE_CONTAINER);
            return new RestoreState.Failed(
                    "Job %s failed%s"
                            .formatted(
                                    name,
                                    ": "
                                            + (why == null || why.isEmpty()
                                                    ? JobPods.failureMessage(existing)
                                                    : why)));
        }
        return new RestoreState.InProgress(
                "Job %s%s"
                        .formatted(
                                name,
                                pod == null ? podRefusal(existing) : JobPods.waitingReason(pod)));
    }

    /// {@return why Kubernetes creates no pod for the Job, such as a quota, after a colon; empty if
    /// it gives no reason}
    private String podRefusal(Job job) {
        return events(job).stream()
                .filter(each -> "FailedCreate".equals(each.getReason()))
                .map(each -> ": " + each.getMessage())
                .reduce("", (_, last) -> last);
    }

    private static boolean isRestore(Pod pod) {
        return pod.getMetadata().getLabels() != null
                && pod.getMetadata().getLabels().containsKey(RestoreJob.LABEL);
    }

    @Override
    public void discardResult(Job job) {
        Job existing =
                client.batch()
                        .v1()
                        .jobs()
                        .inNamespace(job.getMetadata().getNamespace())
                        .withName(job.getMetadata().getName())
                        .get();
        if (existing != null
                && Cluster.isOurs(existing, job)
                && !JobPods.hasCondition(existing, "Failed")) {
            writes.incrementAndGet();
            client.resource(existing)
                    .withPropagationPolicy(DeletionPropagation.BACKGROUND)
                    .delete();
        }
    }

    @Override
    public @Nullable String sourceInUse(Job job) {
        Set<String> read =
                job.getSpec().getTemplate().getSpec().getVolumes().stream()
                        .map(Volume::getPersistentVolumeClaim)
                        .filter(each -> each != null && Boolean.TRUE.equals(each.getReadOnly()))
                        .map(PersistentVolumeClaimVolumeSource::getClaimName)
                        .collect(Collectors.toSet());
        if (read.isEmpty()) {
            return null;
        }
        return client
                .pods()
                .inNamespace(job.getMetadata().getNamespace())
                .list()
                .getItems()
                .stream()
                .filter(each -> !JobPods.hasEnded(each) && !isRestore(each))
                .flatMap(pod ->
                        pod.getSpec().getVolumes().stream()
                                .map(Volume::getPersistentVolumeClaim)
                                .filter(each -> each != null && read.contains(each.getClaimName()))
                                .map(each ->
                                        "pod %s has to stop, since it uses claim %s"
                                                .formatted(
                                                        pod.getMetadata().getName(),
                                                        each.getClaimName())))
                .findFirst()
                .orElse(null);
    }

    @Override
    public CertificateState requestCertificate(GenericKubernetesResource certificate) {
        String name = certificate.getMetadata().getName();
        var all =
                client.genericKubernetesResources(CERTIFICATES)
                        .inNamespace(certificate.getMetadata().getNamespace());
        GenericKubernetesResource existing = all.withName(name).get();
        if (existing == null) {
            // Look first whether cert-manager is installed, so that without it nothing is written.
            if (client.getApiResources(certificate.getApiVersion()) == null) {
                return new CertificateState.NoCertManager();
            }
            writes.incrementAndGet();
            all.resource(certificate).create();
            return new CertificateState.Pending("it was requested just now");
        }
        if (!Cluster.isOurs(existing, certificate)) {
            throw new NameConflictException(existing);
        }
        Object conditions = existing.get("status", "conditions");
        return certificateState(conditions);
    }

    private static CertificateState certificateState(@Nullable Object conditions) {
        if (conditions instanceof List<?> list) {
            for (Object each : list) {
                if (each instanceof Map<?, ?> condition && "Ready".equals(condition.get("type"))) {
                    return "True".equals(condition.get("status"))
                            ? new CertificateState.Issued()
                            : new CertificateState.Pending(
                                    String.valueOf(condition.get("message")));
                }
            }
        }
        return new CertificateState.Pending("cert-manager has not processed it yet");
    }

    private void createIfMissing(HasMetadata wanted, @Nullable HasMetadata existing) {
        if (existing != null) {
            return;
        }
        writes.incrementAndGet();
        try {
            client.resource(wanted).create();
        } catch (KubernetesClientException e) {
            // The earlier read was stale: the object exists.
            if (e.getCode() != HttpURLConnection.HTTP_CONFLICT) {
                throw e;
            }
        }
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

    @Override
    public void writeEvent(Event event) {
        writeEvent(client, event);
    }

    public static void writeEvent(KubernetesClient client, Event event) {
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
}
