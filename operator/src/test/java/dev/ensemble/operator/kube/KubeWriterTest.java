package dev.ensemble.operator.kube;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.controller.ensemble.SharedSerialization;
import dev.ensemble.operator.plan.CertificateFacts.IssueState;
import dev.ensemble.operator.plan.ConditionReason;

import io.fabric8.kubernetes.api.model.APIResourceListBuilder;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.GenericKubernetesResourceBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Status;
import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// Error codes of the API server: some are returned to the caller; all others are thrown, and the
/// framework retries.
@EnableKubernetesMockClient(
        https = false,
        kubernetesClientBuilderCustomizer = SharedSerialization.class)
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class KubeWriterTest {
    private static final String PODS = "/api/v1/namespaces/shop/pods/orders-0";
    private static final String PVCS =
            "/api/v1/namespaces/shop/persistentvolumeclaims/data-orders-0";
    private static final String SETS = "/apis/apps/v1/namespaces/shop/statefulsets/orders";

    @SuppressWarnings("NullAway.Init") // Set by the extension.
    private KubernetesMockServer server;

    @SuppressWarnings("NullAway.Init") // Set by the extension.
    private KubernetesClient client;

    private KubeWriter cluster() {
        // No retries, since the mock server has one response for each request.
        client.getConfiguration().setRequestRetryBackoffLimit(0);
        return new KubeWriter(client);
    }

    private static Status status(int code, String message) {
        return new StatusBuilder().withCode(code).withMessage(message).build();
    }

    private void expectPod(String uid) {
        server.expect()
                .get()
                .withPath(PODS)
                .andReturn(
                        200,
                        new PodBuilder()
                                .withNewMetadata()
                                .withName("orders-0")
                                .withNamespace("shop")
                                .withUid(uid)
                                .withResourceVersion("7")
                                .endMetadata()
                                .build())
                .always();
    }

    private static final String CERTIFICATES =
            "/apis/cert-manager.io/v1/namespaces/shop/certificates";

    private static GenericKubernetesResource certificate() {
        return new GenericKubernetesResourceBuilder()
                .withApiVersion("cert-manager.io/v1")
                .withKind("Certificate")
                .withNewMetadata()
                .withName("orders-tls-peer-1")
                .withNamespace("shop")
                .addNewOwnerReference()
                .withUid("99")
                .endOwnerReference()
                .endMetadata()
                .build();
    }

    @Test
    void missingCertManagerCausesNoWrite() {
        assertEquals(ConditionReason.CertManagerMissing, certificateProblem());
        assertTrue(requests().stream().allMatch(each -> each.startsWith("GET")));
    }

    @Test
    void certificateIsRequestedOnceAndAwaited() {
        server.expect()
                .get()
                .withPath("/apis/cert-manager.io/v1")
                .andReturn(200, new APIResourceListBuilder().withGroupVersion("x").build())
                .once();
        server.expect().post().withPath(CERTIFICATES).andReturn(201, certificate()).once();
        assertEquals(new IssueState.NotRequested(), CertManagerApi.state(client, certificate()));
        cluster().requestCertificate(certificate());
        assertTrue(requests().getLast().startsWith("POST " + CERTIFICATES));
        GenericKubernetesResource there = certificate();
        expectCertificate(there);
        assertEquals(
                new IssueState.Pending("cert-manager has not processed it yet"),
                CertManagerApi.state(client, certificate()));
        there = certificate();
        there.setAdditionalProperty("status", ready("False", "no such issuer"));
        expectCertificate(there);
        assertEquals(
                new IssueState.Pending("no such issuer"),
                CertManagerApi.state(client, certificate()));
        there = certificate();
        there.setAdditionalProperty("status", ready("True", "up to date"));
        expectCertificate(there);
        assertEquals(new IssueState.Issued(), CertManagerApi.state(client, certificate()));
        there = certificate();
        there.getMetadata().setOwnerReferences(List.of());
        expectCertificate(there);
        assertEquals(ConditionReason.NameConflict, certificateProblem());
    }

    private ConditionReason certificateProblem() {
        return assertInstanceOf(
                        IssueState.Blocked.class, CertManagerApi.state(client, certificate()))
                .problem()
                .reason();
    }

    private static Map<String, Object> ready(String is, String message) {
        return Map.of(
                "conditions", List.of(Map.of("type", "Ready", "status", is, "message", message)));
    }

    /// Makes the next read return the certificate, with the hash that the operator wrote into it.
    private void expectCertificate(GenericKubernetesResource there) {
        there.getMetadata()
                .setAnnotations(Map.of(Labels.REVISION, ServerSideApply.hash(certificate())));
        server.expect()
                .get()
                .withPath(CERTIFICATES + "/orders-tls-peer-1")
                .andReturn(200, there)
                .once();
    }

    @ParameterizedTest
    @CsvSource({"shop, ../ensemblebackups/b", "shop/ensemblebackups/b?, orders", "shop, ''"})
    void namesThatWouldChangeTheUrlAreNotSent(String namespace, String name) {
        assertNull(Ensembles.get(client, namespace, name));
        assertEquals(List.of(), requests());
    }

    @Test
    void rejectionByTheBudgetIsReturned() {
        server.expect()
                .post()
                .withPath(PODS + "/eviction")
                .andReturn(429, status(429, "budget"))
                .once();
        assertEquals(
                "the disruption budget does not allow it",
                cluster().evictPod("shop", "orders-0", "uid"));
    }

    /// 403: no pod can satisfy the budget. 500: two budgets select the pod. 404 and 409: it is not
    /// the pod that was read.
    @ParameterizedTest
    @CsvSource({"403, no", "404,", "409,", "500, no"})
    void rejectedEvictionsAreReturned(int code, @Nullable String says) {
        server.expect()
                .post()
                .withPath(PODS + "/eviction")
                .andReturn(code, status(code, "no"))
                .always();
        assertEquals(says, cluster().evictPod("shop", "orders-0", "uid"));
    }

    @ParameterizedTest
    @ValueSource(ints = {403, 422})
    void otherEvictionErrorsAreThrown(int code) {
        server.expect()
                .post()
                .withPath(PODS + "/eviction")
                .andReturn(code, status(code, "cannot create resource pods/eviction"))
                .always();
        var error =
                assertThrows(
                        KubernetesClientException.class,
                        () -> cluster().evictPod("shop", "orders-0", "uid"));
        assertEquals(code, error.getCode());
    }

    @Test
    void podWithAnotherUidIsNotDeleted() {
        expectPod("another");
        assertFalse(cluster().deletePod("shop", "orders-0", "uid"));
        assertTrue(requests().stream().noneMatch(each -> each.startsWith("DELETE")));
    }

    @ParameterizedTest
    @ValueSource(ints = {409})
    void changedPodIsNotDeleted(int code) {
        expectPod("uid");
        server.expect().delete().withPath(PODS).andReturn(code, status(code, "no")).always();
        assertFalse(cluster().deletePod("shop", "orders-0", "uid"));
    }

    @Test
    void failedDeletionIsThrown() {
        expectPod("uid");
        server.expect().delete().withPath(PODS).andReturn(500, status(500, "etcd")).always();
        var error =
                assertThrows(
                        KubernetesClientException.class,
                        () -> cluster().deletePod("shop", "orders-0", "uid"));
        assertEquals(ConditionReason.ApiError, ApiErrors.diagnose(error).reason());
        assertEquals("etcd", ApiErrors.diagnose(error).message());
    }

    private static StatefulSet set() {
        return new StatefulSetBuilder()
                .withNewMetadata()
                .withName("orders")
                .withNamespace("shop")
                .withUid("uid")
                .withResourceVersion("7")
                .addNewOwnerReference()
                .withUid("owner")
                .endOwnerReference()
                .endMetadata()
                .withNewSpec()
                .withReplicas(3)
                .endSpec()
                .build();
    }

    @Test
    void statefulSetIsOrphanedByUidAndVersion() {
        server.expect().delete().withPath(SETS).andReturn(200, status(200, "")).once();
        assertTrue(cluster().deleteKeepingPods(set()));
        String body = bodies();
        assertTrue(body.contains("\"propagationPolicy\":\"Orphan\""), body);
        assertTrue(body.contains("\"resourceVersion\":\"7\""), body);
        assertTrue(body.contains("\"uid\":\"uid\""), body);
    }

    @Test
    void changedStatefulSetIsNotDeleted() {
        server.expect().delete().withPath(SETS).andReturn(409, status(409, "no")).always();
        assertFalse(cluster().deleteKeepingPods(set()));
    }

    private static StatefulSet larger() {
        return new StatefulSetBuilder(set()).editSpec().withReplicas(5).endSpec().build();
    }

    /// The new number of members was computed from the version that was read, so it must not
    /// replace a newer one.
    @Test
    void conflictOnTheStatefulSetIsLeftToTheNextPass() {
        server.expect()
                .patch()
                .withPath(SETS + "?fieldManager=ensemble-operator&force=true")
                .andReturn(409, status(409, "no"))
                .always();
        cluster().apply(larger(), set());
        String body = bodies();
        assertTrue(body.contains("\"resourceVersion\":\"7\""), body);
    }

    @Test
    void missingPermissionIsReported() {
        server.expect()
                .patch()
                .withPath(SETS + "?fieldManager=ensemble-operator&force=true")
                .andReturn(403, status(403, "statefulsets is forbidden: cannot patch"))
                .always();
        var error =
                assertThrows(
                        KubernetesClientException.class, () -> cluster().apply(larger(), set()));
        var trouble = ApiErrors.diagnose(error);
        assertEquals(ConditionReason.PermissionDenied, trouble.reason());
        assertEquals("statefulsets is forbidden: cannot patch", trouble.message());
    }

    /// After a stale read the recorded number of members is unknown, so nothing may be written.
    @Test
    void existingStatefulSetIsNotOverwrittenAfterAStaleRead() {
        server.expect().get().withPath(SETS).andReturn(200, set()).always();
        cluster().apply(larger(), null);
        assertTrue(requests().stream().noneMatch(each -> each.startsWith("PATCH")));
    }

    @Test
    void objectOfAnotherOwnerIsNotOverwritten() {
        ConfigMap theirs =
                new ConfigMapBuilder()
                        .withNewMetadata()
                        .withName("orders-config")
                        .withNamespace("shop")
                        .endMetadata()
                        .build();
        server.expect()
                .get()
                .withPath("/api/v1/namespaces/shop/configmaps/orders-config")
                .andReturn(200, theirs)
                .always();
        ConfigMap ours =
                new ConfigMapBuilder(theirs)
                        .editMetadata()
                        .addNewOwnerReference()
                        .withUid("owner")
                        .endOwnerReference()
                        .endMetadata()
                        .build();
        assertEquals(Drift.FOREIGN, new ServerSideApply(client).drift(ours, null));
    }

    private static PersistentVolumeClaim pvc() {
        return new PersistentVolumeClaimBuilder()
                .withNewMetadata()
                .withName("data-orders-0")
                .withNamespace("shop")
                .withUid("uid")
                .withResourceVersion("7")
                .endMetadata()
                .withNewSpec()
                .withNewResources()
                .addToRequests("storage", new Quantity("1Gi"))
                .endResources()
                .endSpec()
                .build();
    }

    @ParameterizedTest
    @ValueSource(ints = {403, 422})
    void rejectedVolumeGrowthIsReturned(int code) {
        server.expect().get().withPath(PVCS).andReturn(200, pvc()).always();
        server.expect()
                .put()
                .withPath(PVCS)
                .andReturn(code, status(code, "the class does not allow it"))
                .always();
        server.expect()
                .patch()
                .withPath(PVCS)
                .andReturn(code, status(code, "the class does not allow it"))
                .always();
        assertEquals("the class does not allow it", cluster().growPvc(pvc(), 2L << 30));
    }

    @Test
    void volumeClaimGrows() {
        server.expect().get().withPath(PVCS).andReturn(200, pvc()).always();
        server.expect().put().withPath(PVCS).andReturn(200, pvc()).always();
        server.expect().patch().withPath(PVCS).andReturn(200, pvc()).always();
        assertNull(cluster().growPvc(pvc(), 2L << 30));
        String body = bodies();
        assertTrue(body.contains("2147483648"), body);
    }

    @Test
    void pvcWithAnotherUidIsNotDeleted() {
        server.expect().get().withPath(PVCS).andReturn(200, pvc()).always();
        assertFalse(cluster().deletePvc("shop", "data-orders-0", "another"));
        assertTrue(requests().stream().noneMatch(each -> each.startsWith("DELETE")));
    }

    /// No decision depends on events.
    @ParameterizedTest
    @ValueSource(ints = {403, 409, 500})
    void failedEventWriteIsIgnored(int code) {
        server.expect()
                .post()
                .withPath("/api/v1/namespaces/shop/events")
                .andReturn(code, status(code, "no"))
                .always();
        cluster()
                .writeEvent(
                        new io.fabric8.kubernetes.api.model.EventBuilder()
                                .withNewMetadata()
                                .withName("orders.1")
                                .withNamespace("shop")
                                .endMetadata()
                                .addToAdditionalProperties(Map.of())
                                .build());
    }

    /// Returns all requests since the last call.
    private List<String> requests() {
        List<String> made = new ArrayList<>();
        for (int left = server.getRequestCount(); left > 0; left--) {
            try {
                var request = server.takeRequest(1, TimeUnit.SECONDS);
                if (request == null) {
                    break;
                }
                made.add(
                        "%s %s %s"
                                .formatted(
                                        request.getMethod(),
                                        request.getPath(),
                                        request.getBody().readUtf8()));
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }
        return made;
    }

    private String bodies() {
        return String.join("\n", requests());
    }
}
