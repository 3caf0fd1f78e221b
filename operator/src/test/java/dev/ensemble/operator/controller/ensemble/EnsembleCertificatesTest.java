package dev.ensemble.operator.controller.ensemble;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.resources.ClusterTraits;
import dev.ensemble.operator.resources.PodDefaults;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceAccount;
import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicy;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.dsl.base.ResourceDefinitionContext;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/// Certificates of an `Ensemble`: from the operator's own CA and from cert-manager.
final class EnsembleCertificatesTest extends OperatorOnMockServer {

    /// Members of a new ensemble use TLS among each other, unless the spec disables it.
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{} | true",
                "{tls: {client: {}}} | true",
                "{tls: {peer: {mode: Disabled}}} | false"
            })
    void membersOfANewEnsembleUseTls(String spec, boolean secure) {
        stop();
        start(DEFAULTS.withCluster(ClusterTraits.COMMON));
        create(spec);
        await("the StatefulSet", () -> statefulSet() != null);
        assertEquals(secure, zooCfg().contains("sslQuorum=true\n"));
        assertFalse(zooCfg().contains("portUnification=true"));
        assertEquals(secure, secret(NAME + "-authority") != null);
    }

    /// A change of the default would restart all members of all ensembles.
    @Test
    void existingEnsembleKeepsPlaintextBetweenItsMembers() {
        createAndAwaitReady("{}");
        await("the file", () -> zooCfg().contains("bootstrap=bootstrapped"));
        String revision = revision();
        stop();
        start(DEFAULTS.withCluster(ClusterTraits.COMMON));
        edit("{replicas: 3, update: {minReadySeconds: 1}}");
        await("a pass", () -> generation() == observedGeneration());
        assertEquals(revision, revision());
        assertFalse(zooCfg().contains("sslQuorum"));
        assertEquals("True TLSOff", condition("TLSReady"));
    }

    private @Nullable Secret secret(String name) {
        return object(Secret.class, name).get();
    }

    @Test
    void ownCaSignsACertificateForEachMember() {
        create("tls: {peer: {}, client: {}}");
        await("the StatefulSet", () -> statefulSet() != null);
        Secret ca = Objects.requireNonNull(secret(NAME + "-authority"));
        assertEquals(Set.of("current.crt", "current.key", "seed"), ca.getData().keySet());
        Secret keys = Objects.requireNonNull(secret(NAME + "-tls"));
        assertEquals(
                Set.of(
                        "1.pem", "2.pem", "3.pem", "4.pem", "5.pem", "6.pem", "7.pem", "8.pem",
                        "9.pem", "ca.crt"),
                keys.getData().keySet());
        await(
                "whom clients have to trust",
                () -> object(ConfigMap.class, NAME + "-ca").get() != null);
        object(Secret.class, NAME + "-tls").delete();
        awaitInTime("new certificates", Duration.ofMinutes(3), () -> secret(NAME + "-tls") != null);
        assertEquals(
                keys.getData().get("ca.crt"),
                Objects.requireNonNull(secret(NAME + "-tls")).getData().get("ca.crt"));
        awaitCondition("TLSReady", "Unknown CertificatesUnknown");
    }

    /// Members created by an earlier release share their keys. They must be able to read them until
    /// the last one has restarted.
    @Test
    void keysAreEncryptedOnceEveryMemberHasItsPassword() {
        stop();
        var earlier = new PodDefaults(3, "ensemble-server", "0.1.0", "IfNotPresent");
        start(new RenderContext.OperatorDefaults(earlier, "PEM\n", ""));
        createAndAwaitReady("{replicas: 3, tls: {peer: {}, client: {}}}");
        assertFalse(isEncrypted("1.pem"));
        assertTrue(entry("clients.pem") != null);
        stop();
        start(DEFAULTS);
        String revision = revision();
        edit("{replicas: 3, tls: {peer: {}, client: {}}, restartedAt: '2026-01-01T00:00:00Z'}");
        await("the new template", () -> !revision.equals(revision()));
        assertTrue(secret(NAME + "-tls-passwords") != null, "before a pod needs it");
        assertFalse(isEncrypted("1.pem"), "running members have no password");
        for (int i = 0; i < 3; i++) {
            object(Pod.class, NAME + "-" + i).delete();
        }
        runControllers();
        await("encrypted keys", () -> isEncrypted("1.pem"));
        assertNull(entry("clients.pem"), "a key that all members could read");
    }

    private boolean isEncrypted(String file) {
        return String.valueOf(entry(file)).startsWith("-----BEGIN ENCRYPTED PRIVATE KEY-----");
    }

    private @Nullable String entry(String file) {
        Secret keys = secret(NAME + "-tls");
        String value = keys == null ? null : keys.getData().get(file);
        return value == null
                ? null
                : new String(Base64.getDecoder().decode(value), StandardCharsets.US_ASCII);
    }

    @Test
    void secretOfAnotherOwnerIsNotOverwritten() {
        store(Secret.class, NAME + "-tls", "data: {tls.crt: YQ==}");
        create("tls: {peer: {}}");
        awaitCondition("Ready", "False NameConflict");
        assertEquals(
                Map.of("tls.crt", "YQ=="), Objects.requireNonNull(secret(NAME + "-tls")).getData());
    }

    /// As after `kubectl delete --cascade=orphan`, or a restore by Velero.
    @Test
    void orphanedObjectsAreAdoptedWithTheirKeys() {
        String spec = "tls: {peer: {}, client: {}}";
        createAndAwaitReady(spec);
        await("the file", () -> zooCfg().contains("bootstrap=bootstrapped"));
        stop();
        String certificate = entry("1.pem");
        String revision = revision();
        object(Ensemble.class, NAME).delete();
        for (HasMetadata each : generatedObjects()) {
            each.getMetadata().setOwnerReferences(List.of());
            client.resource(each).update();
        }

        start(DEFAULTS);
        String uid = create(spec).getMetadata().getUid();
        await(
                "the new owner",
                () -> generatedObjects().stream().allMatch(each -> each.hasOwnerReferenceFor(uid)));
        await("Ready", () -> condition("Ready").startsWith("True"));
        assertEquals(certificate, entry("1.pem"));
        assertEquals(revision, revision());
    }

    private List<HasMetadata> generatedObjects() {
        return Stream.of(
                        Secret.class,
                        ConfigMap.class,
                        Service.class,
                        ServiceAccount.class,
                        StatefulSet.class,
                        NetworkPolicy.class,
                        PodDisruptionBudget.class)
                .<HasMetadata>flatMap(type ->
                        client.resources(type).inNamespace(NAMESPACE).list().getItems().stream())
                .toList();
    }

    private static final int MANY = 10_000;

    private static final String ISSUED = "tls: {peer: {issuerRef: {name: ours}}}";

    private static final ResourceDefinitionContext CERTIFICATES =
            new ResourceDefinitionContext.Builder()
                    .withGroup("cert-manager.io")
                    .withVersion("v1")
                    .withKind("Certificate")
                    .withPlural("certificates")
                    .withNamespaced(true)
                    .build();

    private List<GenericKubernetesResource> certificates() {
        return client.genericKubernetesResources(CERTIFICATES)
                .inNamespace(NAMESPACE)
                .list()
                .getItems();
    }

    /// Makes the mock server, which otherwise knows every resource, report cert-manager as missing.
    private void certManagerIsAbsent(int times) {
        server.expect()
                .get()
                .withPath("/apis/cert-manager.io/v1")
                .andReturn(404, new StatusBuilder().withCode(404).build())
                .times(times);
    }

    /// No member is created before its certificate exists, and a later installation of cert-manager
    /// is noticed.
    @Test
    void membersStartOnceCertManagerHasIssuedTheirCertificate() {
        certManagerIsAbsent(3);
        create(ISSUED);
        await("the event", () -> events().contains("CertManagerMissing"));
        assertNull(statefulSet());
        await("the Certificate", () -> !certificates().isEmpty());
        GenericKubernetesResource certificate = certificates().getFirst();
        assertEquals(List.of("*.orders-peers.shop.svc"), certificate.get("spec", "dnsNames"));
        assertEquals(
                Map.of("name", "ours", "kind", "Issuer", "group", "cert-manager.io"),
                certificate.get("spec", "issuerRef"));
        assertEquals("PKCS8", certificate.get("spec", "privateKey", "encoding"));
        awaitCondition("Ready", "False Forming");
        assertNull(statefulSet());

        certificate.setAdditionalProperty(
                "status", Map.of("conditions", List.of(Map.of("type", "Ready", "status", "True"))));
        client.genericKubernetesResources(CERTIFICATES)
                .inNamespace(NAMESPACE)
                .resource(certificate)
                .update();
        await("the StatefulSet", () -> statefulSet() != null);
        assertEquals(
                List.of(String.valueOf(certificate.<String>get("spec", "secretName"))), secrets());
        assertTrue(
                zooCfg().contains("ssl.quorum.keyStore.location=/etc/ensemble-tls/peer/tls.crt"));

        edit("tls: {peer: {issuerRef: {name: ours}, commonName: zk}}");
        await("an update", () -> "zk".equals(certificates().getFirst().get("spec", "commonName")));
        assertEquals(
                certificate.getMetadata().getUid(),
                certificates().getFirst().getMetadata().getUid());
    }

    /// Returns the names of the Secrets that members mount.
    private List<String> secrets() {
        return podSpec().getVolumes().stream()
                .filter(each -> each.getSecret() != null)
                .map(each -> each.getSecret().getSecretName())
                .toList();
    }

    @Test
    void runningMembersAreKeptWithoutCertManager() {
        certManagerIsAbsent(MANY);
        createAndAwaitReady("update: {minReadySeconds: 0}");
        await("the file", () -> zooCfg().contains("bootstrap=bootstrapped"));
        edit("{update: {minReadySeconds: 0}, %s}".formatted(ISSUED));
        awaitCondition("Ready", "False CertManagerMissing");
        assertEquals(List.of(), secrets());
        assertFalse(zooCfg().contains("ssl."), zooCfg());
    }
}
