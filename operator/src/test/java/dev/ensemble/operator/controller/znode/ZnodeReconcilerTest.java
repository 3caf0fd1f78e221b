package dev.ensemble.operator.controller.znode;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.EnsembleZnode;
import dev.ensemble.operator.api.EnsembleZnodeSpec;
import dev.ensemble.operator.api.EnsembleZnodeStatus;
import dev.ensemble.operator.api.StatusCondition;
import dev.ensemble.operator.controller.ManualClock;
import dev.ensemble.operator.controller.TestContext;
import dev.ensemble.operator.controller.ensemble.MemberStatusBuilder;
import dev.ensemble.operator.controller.ensemble.MockApiServer;
import dev.ensemble.operator.controller.ensemble.ReadOnlyEnsembleClient;
import dev.ensemble.operator.memberclient.Audience;
import dev.ensemble.operator.memberclient.EnsembleClient.StatusAnswer;
import dev.ensemble.operator.memberclient.MemberStatus;
import dev.ensemble.operator.memberclient.ZnodeClient;
import dev.ensemble.operator.memberclient.ZnodeClient.TenantRequest;
import dev.ensemble.operator.memberclient.ZnodeClient.ZnodeAnswer;
import dev.ensemble.operator.resources.ZnodeSecret;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.dsl.Resource;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// Runs [ZnodeReconciler] against a mock API server and members that record their requests.
final class ZnodeReconcilerTest extends MockApiServer {
    private static final String TEAM = "search";
    private static final String SECRET = "solr-znode";

    private final FakeLeader leader = new FakeLeader();
    private final ManualClock clock = new ManualClock(Instant.parse("2026-01-31T12:00:00Z"));
    private @Nullable ZnodeReconciler reconciler;

    /// Three members in sync, of which the last one leads.
    private static final class FakeLeader implements ReadOnlyEnsembleClient, ZnodeClient {
        private final List<TenantRequest> registrations = new ArrayList<>();
        private final List<String> deletions = new ArrayList<>();
        private ZnodeAnswer answer = new ZnodeAnswer.Done();
        private boolean leads = true;
        private List<Tenant> tenants = List.of();
        private final List<String> restrictions = new ArrayList<>();

        @Override
        public Map<Integer, StatusAnswer> askStatus(Map<Integer, URI> members) {
            return ReadOnlyEnsembleClient.answers(members, this::status);
        }

        private MemberStatus status(int myid) {
            return MemberStatusBuilder.of(myid)
                    .role(leads && myid == 3 ? "leader" : "follower")
                    .build();
        }

        @Override
        public ZnodeAnswer registerTenant(URI root, Audience audience, TenantRequest registration) {
            assertEquals("3 id", root.getPort() + " " + audience.ensembleId());
            registrations.add(registration);
            return answer;
        }

        @Override
        public ZnodeAnswer deleteZnode(URI root, Audience audience, String path, String owner) {
            assertEquals("3 id", root.getPort() + " " + audience.ensembleId());
            deletions.add(path + " of " + owner);
            return answer;
        }

        @Override
        public List<Tenant> listTenants(URI root, Audience audience) {
            return tenants;
        }

        @Override
        public ZnodeAnswer revokeTenant(URI root, Audience audience, Tenant tenant) {
            restrictions.add(tenant.owner() + " revoked");
            return answer;
        }

        @Override
        public ZnodeAnswer limitTenant(
                URI root, Audience audience, Tenant tenant, Map<String, Long> limits) {
            restrictions.add(tenant.owner() + " " + limits);
            return answer;
        }
    }

    @BeforeEach
    void createNamespaces() {
        for (String each : List.of(TEAM, NAMESPACE)) {
            client.resource(
                            new NamespaceBuilder()
                                    .withNewMetadata()
                                    .withName(each)
                                    .addToLabels("team", each)
                                    .endMetadata()
                                    .build())
                    .create();
        }
    }

    /// Creates the ensemble.
    ///
    /// @param znodes value of `spec.znodes` as JSON
    private void createEnsemble(String znodes) {
        fixture.create(3);
        replaceEnsemble(znodes);
    }

    private void replaceEnsemble(String znodes) {
        object(Ensemble.class, NAME).delete();
        fixture.createResource(parse(EnsembleSpec.class, "{replicas: 3, znodes: " + znodes + "}"));
    }

    private EnsembleZnode create(String spec) {
        EnsembleZnode resource = new EnsembleZnode();
        resource.getMetadata().setName("solr");
        resource.getMetadata().setNamespace(TEAM);
        resource.getMetadata().setUid("1234");
        resource.getMetadata().setGeneration(1L);
        resource.setSpec(spec(spec));
        return client.resource(resource).create();
    }

    /// Creates an ensemble that admits all namespaces, and a resource that gets its znode.
    private void provide(String spec) {
        createEnsemble("{\"namespaceSelector\": {}}");
        create(spec);
        assertEquals("Provided", reconcile());
    }

    private EnsembleZnodeSpec spec(String more) {
        return client.getKubernetesSerialization()
                .unmarshal(
                        "{\"ensembleRef\": {\"name\": \"%s\", \"namespace\": \"%s\"}%s}"
                                .formatted(NAME, NAMESPACE, more),
                        EnsembleZnodeSpec.class);
    }

    private Resource<EnsembleZnode> znode() {
        return client.resources(EnsembleZnode.class).inNamespace(TEAM).withName("solr");
    }

    private EnsembleZnode stored() {
        return znode().require();
    }

    /// Returns the reason in the status after one reconciliation.
    private String reconcile() {
        return reconcile(stored());
    }

    private String reconcile(EnsembleZnode resource) {
        if (reconciler == null) {
            reconciler = new ZnodeReconciler(fixture.environment(clock), leader, leader);
        }
        EnsembleZnodeStatus status =
                reconciler
                        .reconcile(resource, TestContext.of(client, resource))
                        .getResource()
                        .map(EnsembleZnode::getStatus)
                        .orElse(resource.getStatus());
        znode().editStatus(latest -> {
            latest.setStatus(status);
            return latest;
        });
        return status == null ? "" : condition(status, "Ready").reason();
    }

    private List<String> lastDigests() {
        return leader.registrations.getLast().identities().getOrDefault("digests", List.of());
    }

    private void changeSpec(String spec) {
        EnsembleZnode resource = stored();
        resource.setSpec(spec(spec));
        client.resource(resource).update();
    }

    private static StatusCondition condition(EnsembleZnodeStatus status, String type) {
        return Objects.requireNonNull(status.conditions()).stream()
                .filter(each -> each.type().equals(type))
                .findFirst()
                .orElseThrow();
    }

    private String message() {
        return condition(Objects.requireNonNull(stored().getStatus()), "Ready").message();
    }

    private Map<String, String> secret() {
        Secret secret = client.secrets().inNamespace(TEAM).withName(SECRET).require();
        Map<String, String> entries = new TreeMap<>();
        secret.getData()
                .forEach((key, value) ->
                        entries.put(key, new String(Base64.getDecoder().decode(value), UTF_8)));
        return entries;
    }

    private static String digest(String password) {
        try {
            return ZnodeSecret.digest("search.solr", password, "SHA1");
        } catch (java.security.NoSuchAlgorithmException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void anApplicationGetsItsZnodeAndSecret() {
        create(", \"quota\": {\"znodes\": 100, \"data\": \"2Ki\"}");
        assertEquals("EnsembleMissing", reconcile());
        createEnsemble("{}");
        assertEquals("NotAllowed", reconcile());
        assertEquals(
                StatusCondition.Status.True,
                condition(Objects.requireNonNull(stored().getStatus()), "Stalled").status());
        replaceEnsemble("{\"namespaceSelector\": {\"matchLabels\": {\"team\": \"search\"}}}");
        leader.leads = false;
        assertEquals("NoLeader", reconcile());
        leader.leads = true;
        assertEquals(List.of(), leader.registrations);
        assertEquals("Provided", reconcile());

        Map<String, String> secret = secret();
        String password = Objects.requireNonNull(secret.remove("password"));
        assertEquals(32, password.length());
        assertEquals(
                Map.of(
                        "connectString", "orders-client.shop.svc:2181/search/solr",
                        "hosts", "orders-client.shop.svc:2181",
                        "chroot", "/search/solr",
                        "username", "search.solr",
                        "tls", "false"),
                secret);
        assertEquals(
                List.of(
                        new ZnodeClient.TenantRequest(
                                "/search/solr",
                                "search/solr",
                                Map.of("digests", List.of(digest(password))),
                                true,
                                Map.of("znodes", 100L, "bytes", 2048L))),
                leader.registrations);
        assertEquals("Provided", reconcile());
        assertEquals(1, leader.registrations.size(), "a resource at rest asks no member");
        assertEquals(List.of(), stored().getFinalizers(), "deleted without the operator");
    }

    /// The new password is valid before it is in the Secret, and the old one for some time after.
    @Test
    void thePasswordIsReplacedWithoutAnOutage() {
        provide(", \"overlap\": \"1h\"");
        String first = secret().get("password");
        clock.advance(Duration.ofDays(9));
        assertEquals("Provided", reconcile());
        assertEquals(false, leader.registrations.getLast().keepOthers(), "no old password is left");

        EnsembleZnode resource = stored();
        resource.setSpec(spec(", \"overlap\": \"1h\", \"rotatedAt\": \"2026-02-01T00:00:00Z\""));
        resource.getMetadata().setGeneration(2L);
        client.resource(resource).update();
        leader.answer = new ZnodeClient.ZnodeAnswer.Unfinished();
        assertEquals("UpdatingAcls", reconcile());
        assertEquals(first, secret().get("password"), "the new one is not valid everywhere yet");
        leader.answer = new ZnodeClient.ZnodeAnswer.Done();
        assertEquals("Provided", reconcile());
        String second = Objects.requireNonNull(secret().get("password"));
        assertNotEquals(first, second);
        assertEquals(List.of(digest(second)), lastDigests());
        assertEquals(
                leader.registrations.get(leader.registrations.size() - 2),
                leader.registrations.getLast(),
                "repeated with the same password");
        assertTrue(leader.registrations.getLast().keepOthers());

        clock.advance(Duration.ofHours(1));
        assertEquals("Provided", reconcile());
        assertEquals(List.of(digest(second)), lastDigests());
        assertEquals(false, leader.registrations.getLast().keepOthers());

        client.secrets().inNamespace(TEAM).withName(SECRET).delete();
        assertEquals("Provided", reconcile());
        assertNotEquals(second, secret().get("password"), "a deleted Secret gets another one");
        assertTrue(leader.registrations.getLast().keepOthers());
    }

    @Test
    void problemsAreNamed() {
        createEnsemble("{\"namespaceSelector\": {}}");
        create("");
        leader.answer = new ZnodeClient.ZnodeAnswer.Rejected("/search/solr belongs to shop/solr");
        assertEquals("PathNotAvailable", reconcile());
        assertEquals("/search/solr belongs to shop/solr", message());
        leader.answer = new ZnodeClient.ZnodeAnswer.Unsupported();
        assertEquals("ServerTooOld", reconcile());
        leader.answer = new ZnodeClient.ZnodeAnswer.Unavailable("is starting");
        assertEquals("NoLeader", reconcile());
        client.resource(
                        new SecretBuilder()
                                .withNewMetadata()
                                .withName(SECRET)
                                .withNamespace(TEAM)
                                .endMetadata()
                                .build())
                .create();
        assertEquals("SecretConflict", reconcile());
    }

    /// Velero restores objects without their owners.
    @Test
    void orphanedSecretIsAdoptedWithItsPassword() {
        provide("");
        String password = secret().get("password");
        var stored = client.secrets().inNamespace(TEAM).withName(SECRET);
        stored.edit(it -> {
            it.getMetadata().setOwnerReferences(List.of());
            return it;
        });
        assertEquals("Provided", reconcile());
        assertEquals(password, secret().get("password"));
        assertTrue(stored.require().hasOwnerReferenceFor(stored().getMetadata().getUid()));
    }

    @Test
    void changeOfTheEnsembleTakesEffectAtOnce() {
        provide("");
        replaceEnsemble("{}");
        assertEquals("AccessRevoked", reconcile());
    }

    @Test
    void dataIsDeletedOnlyWhereTheSpecSaysSo() {
        provide(", \"reclaimPolicy\": \"Delete\"");
        assertEquals(List.of(ZnodeReconciler.FINALIZER), stored().getFinalizers());
        client.resource(stored()).delete();
        leader.leads = false;
        assertEquals("Deleting", reconcile());
        leader.leads = true;
        leader.answer = new ZnodeClient.ZnodeAnswer.Unfinished();
        assertEquals("Deleting", reconcile());
        leader.answer = new ZnodeClient.ZnodeAnswer.Done();
        EnsembleZnode last = stored();
        Objects.requireNonNull(reconciler).reconcile(last, TestContext.of(client, last));
        assertEquals(
                List.of("/search/solr of search/solr", "/search/solr of search/solr"),
                leader.deletions);
        assertNull(znode().get());
    }

    @Test
    void revokedTenantCannotDeleteItsData() {
        provide(", \"reclaimPolicy\": \"Delete\"");
        replaceEnsemble("{\"namespaceSelector\": {}, \"revoked\": [{\"namespace\": \"search\"}]}");
        assertDeletionKeepsTheData();
        assertEquals(List.of("search.solr:revoked"), lastDigests());

        // Nor can a new resource of the same name delete it, in a namespace that is no longer
        // selected.
        replaceEnsemble("{}");
        create(", \"reclaimPolicy\": \"Delete\"");
        assertEquals("NotAllowed", reconcile());
        assertDeletionKeepsTheData();
    }

    private void assertDeletionKeepsTheData() {
        client.resource(stored()).delete();
        Objects.requireNonNull(reconciler).reconcile(stored(), TestContext.of(client, stored()));
        assertNull(znode().get());
        assertEquals(List.of(), leader.deletions);
    }

    @Test
    void deletionDoesNotWaitForAnEnsembleThatIsGone() {
        provide(", \"reclaimPolicy\": \"Delete\"");
        client.resources(Ensemble.class).inNamespace(NAMESPACE).delete();
        assertDeletionKeepsTheData();
    }

    /// The ensemble will never have a leader again, so a user changes the policy of the deleted
    /// resource.
    @Test
    void theWaitEndsWhenThePolicyIsChanged() {
        provide(", \"reclaimPolicy\": \"Delete\"");
        client.resource(stored()).delete();
        leader.leads = false;
        assertEquals("Deleting", reconcile());
        assertTrue(message().contains("spec.reclaimPolicy: Retain"), message());
        EnsembleZnode changed = stored();
        changed.setSpec(spec(""));
        Objects.requireNonNull(reconciler)
                .reconcile(client.resource(changed).update(), TestContext.of(client, stored()));
        assertNull(znode().get());
        assertEquals(List.of(), leader.deletions);
        assertEquals(
                List.of(),
                client.v1().events().inNamespace(TEAM).list().getItems().stream()
                        .map(Event::getReason)
                        .toList());
    }

    /// Returns the reason after the next full check.
    private String reconcileLater() {
        clock.advance(Duration.ofHours(1));
        return reconcile();
    }

    @Test
    void accessEndsWithTheAdmissionAndReturnsWithIt() {
        provide("");
        List<String> valid = lastDigests();
        replaceEnsemble("{}");
        leader.answer = new ZnodeClient.ZnodeAnswer.Unfinished();
        assertEquals("UpdatingAcls", reconcileLater());
        leader.answer = new ZnodeClient.ZnodeAnswer.Done();
        assertEquals("AccessRevoked", reconcile());
        assertEquals(List.of("search.solr:revoked"), lastDigests());
        assertFalse(leader.registrations.getLast().keepOthers());
        assertEquals("AccessRevoked", reconcile());
        assertEquals(3, leader.registrations.size(), "access is revoked once");
        assertEquals(List.of(), leader.deletions);
        replaceEnsemble("{\"namespaceSelector\": {}}");
        assertEquals("Provided", reconcile());
        assertEquals(valid, lastDigests());
    }

    @Test
    void unreadableLabelsNeitherGrantNorRevokeAccess() {
        createEnsemble(
                "{\"namespaceSelector\": {\"matchExpressions\": [{\"key\": \"blocked\","
                        + " \"operator\": \"DoesNotExist\"}]}}");
        create("");
        assertEquals("Provided", reconcile());
        forbid("/api/v1/namespaces/" + TEAM);
        assertEquals("NotAllowed", reconcileLater());
        assertEquals(1, leader.registrations.size());
    }

    @Test
    void foreignPathNeedsPermissionOnlyAtCreation() {
        createEnsemble("{\"namespaceSelector\": {}}");
        create(", \"path\": \"/solr\"");
        assertEquals("PathNotAllowed", reconcile());
        assertEquals(List.of(), leader.registrations);
        replaceEnsemble(
                "{\"namespaceSelector\": {}, \"extraPaths\": [{\"namespace\": \"search\", \"path\":"
                        + " \"/solr\"}]}");
        assertEquals("Provided", reconcile());
        replaceEnsemble("{\"namespaceSelector\": {}}");
        assertEquals("Provided", reconcileLater());
    }

    @Test
    void newMaximumBindsAnExistingZnode() {
        provide(", \"quota\": {\"znodes\": 100}");
        replaceEnsemble(
                "{\"namespaceSelector\": {}, \"maxQuota\": {\"znodes\": 10, \"data\": \"1Ki\"}}");
        assertEquals("Provided", reconcileLater());
        assertEquals(
                Map.of("znodes", 10L, "bytes", 1024L), leader.registrations.getLast().limits());
        assertTrue(message().contains("capped"), message());
    }

    @Test
    void limitsAndTheNumberOfTenantsReachTheLeader() {
        createEnsemble(
                """
                {"namespaceSelector": {}, "maxPerNamespace": 2,
                 "defaultLimits": {"watches": 5, "connections": 6},
                 "maxLimits": {"requestsPerSecond": 100, "bytesPerSecond": "1Mi"}}
                """);
        create(", \"limits\": {\"requestsPerSecond\": 500, \"connections\": 9}");
        assertEquals("Provided", reconcile());
        assertEquals(
                Map.of(
                        "requestsPerSecond",
                        100L,
                        "bytesPerSecond",
                        1L << 20,
                        "watches",
                        5L,
                        "connections",
                        9L,
                        "maxTenants",
                        2L),
                leader.registrations.getLast().limits());
        assertTrue(message().contains("capped"), message());
    }

    @Test
    void allowedIdentitiesReplaceThePassword() {
        String identities =
                """
                , "identities": [{"type": "Certificate", "name": "CN=solr,O=search"},
                                 {"type": "SASL", "name": "search"}]
                """;
        createEnsemble("{\"namespaceSelector\": {}}");
        create(identities + ", \"password\": true");
        assertEquals("IdentityNotAllowed", reconcile());
        assertEquals(List.of(), leader.registrations);
        replaceEnsemble(
                """
                {"namespaceSelector": {}, "allowedIdentities": [
                  {"type": "Certificate", "name": "CN=*,O=$(NAMESPACE)"},
                  {"type": "SASL", "name": "$(NAMESPACE)"}]}
                """);
        assertEquals("Provided", reconcile());
        assertEquals(
                List.of(digest(Objects.requireNonNull(secret().get("password")))), lastDigests());

        changeSpec(identities);
        assertEquals("Provided", reconcileLater());
        assertEquals(
                Map.of("x509", List.of("CN=solr,O=search"), "sasl", List.of("search")),
                leader.registrations.getLast().identities());
        assertEquals(
                List.of("chroot", "connectString", "hosts", "tls"), List.copyOf(secret().keySet()));

        replaceEnsemble("{\"namespaceSelector\": {}}");
        assertEquals("AccessRevoked", reconcile());
        assertEquals(
                Map.of("digests", List.of("search.solr:revoked")),
                leader.registrations.getLast().identities());
    }

    @Test
    void ownerRevokesOneTenant() {
        String revoked =
                """
                {"namespaceSelector": {}, "revoked": [{"namespace": "search", "name": "%s"}]}
                """;
        createEnsemble(revoked.formatted("other"));
        create("");
        assertEquals("Provided", reconcile());
        replaceEnsemble(revoked.formatted("solr"));
        assertEquals("AccessRevoked", reconcile());
        assertEquals(List.of("search.solr:revoked"), lastDigests());
    }

    @Test
    void policyBindsTenantsWithoutAnEnsembleZnode() {
        createEnsemble(
                """
                {"namespaceSelector": {"matchLabels": {"team": "search"}},
                 "revoked": [{"namespace": "search", "name": "listed"}], "maxQuota": {"znodes": 10}}
                """);
        client.resource(
                        new NamespaceBuilder()
                                .withNewMetadata()
                                .withName("other")
                                .endMetadata()
                                .build())
                .create();
        Map<String, Long> small = Map.of("znodes", 5L);
        leader.tenants =
                List.of(
                        new ZnodeClient.Tenant("/a", "search/small", false, small),
                        new ZnodeClient.Tenant("/b", "search/listed", false, small),
                        new ZnodeClient.Tenant("/c", "search/large", false, Map.of("watches", 3L)),
                        new ZnodeClient.Tenant("/d", "other/unselected", false, small),
                        new ZnodeClient.Tenant("/e", "other/done", true, small),
                        new ZnodeClient.Tenant("/f", "unreadable/labels", false, small),
                        new ZnodeClient.Tenant("/g", "by hand", false, Map.of()));
        leader.leads = false;
        assertEquals(TenantPolicyReconciler.RETRY, enforcePolicy());
        leader.leads = true;
        assertEquals(TenantPolicyReconciler.NEXT_CHECK, enforcePolicy());
        assertEquals(
                List.of(
                        "search/listed revoked",
                        "search/large {watches=3, znodes=10}",
                        "other/unselected revoked"),
                leader.restrictions);
        leader.answer = new ZnodeClient.ZnodeAnswer.Unavailable("is starting");
        assertEquals(TenantPolicyReconciler.RETRY, enforcePolicy());
    }

    @Test
    void retainedTenantLosesAnIdentityThatIsNoLongerAllowed() {
        createEnsemble(
                """
                {"namespaceSelector": {},
                 "allowedIdentities": [{"type": "SASL", "name": "$(NAMESPACE)-solr"}]}
                """);
        List<String> own = List.of("search-solr");
        leader.tenants =
                List.of(
                        new ZnodeClient.Tenant("/a", "search/allowed", false, Map.of(), null, own),
                        new ZnodeClient.Tenant("/b", "search/type", false, Map.of(), own, null),
                        new ZnodeClient.Tenant("/c", "other/name", false, Map.of(), null, own));
        assertEquals(TenantPolicyReconciler.NEXT_CHECK, enforcePolicy());
        assertEquals(List.of("search/type revoked", "other/name revoked"), leader.restrictions);
    }

    /// Returns the time until the next pass.
    private Duration enforcePolicy() {
        Ensemble ensemble = object(Ensemble.class, NAME).require();
        return Duration.ofMillis(
                new TenantPolicyReconciler(fixture.environment(clock), leader, leader)
                        .reconcile(ensemble, TestContext.of(client, ensemble))
                        .getScheduleDelay()
                        .orElseThrow());
    }

    @Test
    void secretKeepsWhatOtherToolsAdded() {
        provide("");
        var secret = client.secrets().inNamespace(TEAM).withName(SECRET);
        secret.edit(it ->
                new SecretBuilder(it)
                        .editMetadata()
                        .addToAnnotations("copy-to", "b")
                        .addToLabels("backup", "yes")
                        .endMetadata()
                        .addToData("own", "YQ==")
                        .addToData("chroot", "YQ==")
                        .addToData("ca.crt", "YQ==")
                        .build());
        assertEquals("Provided", reconcileLater());
        Secret repaired = secret.require();
        assertEquals("b", repaired.getMetadata().getAnnotations().get("copy-to"));
        assertEquals("yes", repaired.getMetadata().getLabels().get("backup"));
        assertEquals("a", secret().get("own"));
        assertEquals("/search/solr", secret().get("chroot"));
        assertNull(secret().get("ca.crt"), "the ensemble has no TLS");
        assertEquals("Provided", reconcileLater());
        assertEquals(repaired, secret.require(), "no further write");
    }

    @Test
    void deletionDoesNotWaitForAnEnsembleThatMayNotBeRead() {
        create(", \"reclaimPolicy\": \"Delete\"");
        forbid("/apis/ensemble.dev/v1alpha1/namespaces/%s/ensembles/%s".formatted(NAMESPACE, NAME));
        assertEquals("EnsembleMissing", reconcile());
        assertDeletionKeepsTheData();
    }
}
