package dev.ensemble.operator.controller.ensemble;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.api.Ensemble;
import dev.ensemble.operator.api.EnsembleStatus;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.kube.ApiErrors;
import dev.ensemble.operator.plan.ConditionReason;
import dev.ensemble.operator.resources.ClusterTraits;
import dev.ensemble.operator.resources.PodDefaults;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.EventListBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicy;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.javaoperatorsdk.operator.OperatorException;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Reconciles an `Ensemble` from its formation to its deletion.
final class EnsembleReconcilerTest extends OperatorOnMockServer {

    /// Members may reject a configuration that the operator accepts, for example members of an
    /// earlier release. A later edit must still reach them.
    @Test
    void reloadableConfigurationRestartsNoMember() {
        createAndAwaitReady("replicas: 3");
        String revision = revision();
        edit("replicas: 3\nconfig: {maxClientCnxns: '-5'}");
        awaitCondition("SpecValid", "False Invalid");
        assertFalse(zooCfg().contains("maxClientCnxns"));
        members.rejectConfig("maxClientCnxns=5 is invalid: it must be at least 10");
        edit("replicas: 3\nconfig: {maxClientCnxns: '5'}");
        awaitCondition("UpToDate", "False ConfigNotLoaded");
        assertTrue(zooCfg().contains("maxClientCnxns=5\n"));
        await("the event", () -> events().contains("ConfigNotLoaded"));
        assertEquals("False NotUpToDate", condition("Ready"));
        edit("replicas: 3\nconfig: {maxClientCnxns: '100'}");
        await("the corrected file", () -> zooCfg().contains("maxClientCnxns=100\n"));
        members.rejectConfig(null);
        awaitCondition("UpToDate", "True AllCurrent");
        await("the event", () -> events().contains("ConfigLoaded"));
        assertEquals(revision, revision(), "no template has changed");
        edit("replicas: 3\nconfig: {tickTime: '1500'}");
        await("a restart", () -> !revision.equals(revision()));
    }

    /// Applies also if the earlier release did not record its defaults. New defaults take effect
    /// with the next restart that the spec asks for.
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void newOperatorReleaseRestartsNoMember(boolean recorded) {
        stop();
        var old = new PodDefaults(PodDefaults.FIRST_TEMPLATE, "ensemble-server", "0.1.0", "Never");
        start(new RenderContext.OperatorDefaults(old, "PEM\n", ""));
        String cpu = "podTemplate: {spec: {resources: {limits: {cpu: 1}}}}";
        createAndAwaitReady(cpu);
        awaitSteady();
        String revision = revision();
        stop();
        if (!recorded) {
            removeRecord(Labels.POD_DEFAULTS);
        }
        start(new RenderContext.OperatorDefaults("example.org/server", "0.2.0", null, "NEW\n"));
        await("a pass", () -> events().stream().filter("Applied"::equals).count() > 1);
        edit("{%s, replicas: 3, update: {minReadySeconds: 1}}".formatted(cpu));
        await("steady", () -> generation() == observedGeneration());
        assertEquals(revision, revision());
        assertEquals("ensemble-server:0.1.0", server().getImage());
        assertEquals(old.text(), annotation(statefulSet(), Labels.POD_DEFAULTS));

        edit("{%s, restartedAt: '2026-01-01T00:00:00Z'}".formatted(cpu));
        await("a restart", () -> !revision.equals(revision()));
        assertEquals("example.org/server:0.2.0", server().getImage());
        assertEquals(new Quantity("1Gi"), server().getResources().getLimits().get("memory"));
    }

    @Test
    void createsObjectsAndRecordsTheFormation() {
        create("replicas: 3");
        await("the StatefulSet", () -> statefulSet() != null);
        assertTrue(zooCfg().contains("bootstrap=unanimous"), zooCfg());
        assertNotNull(service(Labels.peers(NAME)));
        assertNotNull(service(Labels.client(NAME)));
        assertNotNull(object(PodDisruptionBudget.class, NAME).get());
        awaitCondition("Ready", "False Forming");

        runControllers();
        awaitCondition("Ready", "True AllMembersReady");
        EnsembleStatus status = Objects.requireNonNull(status());
        assertEquals("3/3", status.ready());
        assertEquals("Running", status.phase());
        assertEquals("orders-0", Objects.requireNonNull(status.leader()).member());
        assertNotNull(status.bootstrapped());
        await("the file", () -> zooCfg().contains("bootstrap=bootstrapped"));
        await("the record on the volumes", () -> annotation(pvc(2), Labels.BOOTSTRAPPED) != null);
        assertEquals(status.ensembleId(), annotation(pvc(2), Labels.ENSEMBLE_ID));
        assertEquals(
                "Prune=false,Delete=false", annotation(pvc(2), "argocd.argoproj.io/sync-options"));
        assertTrue(events().containsAll(List.of("Applied", "Bootstrapped", "Ready")));
    }

    private @Nullable Service service(String name) {
        return object(Service.class, name).get();
    }

    /// The API server does not store these values.
    @Test
    void emptyValuesInThePodTemplateDoNotStallTheFormation() {
        createAndAwaitReady(
                "podTemplate: {spec: {hostNetwork: false, containers: [{name: server, env: [{name:"
                        + " A, value: ''}]}]}}");
        awaitSteady();
    }

    @Test
    void selectorRemovedFromTheSpecLeavesTheNetworkPolicy() {
        String spec = "networkPolicy: {clientsFrom: [{podSelector: {matchLabels: {app: a}}%s}]}";
        create(spec.formatted(", namespaceSelector: {matchLabels: {team: other}}"));
        await("the selector", () -> String.valueOf(networkPolicy()).contains("team=other"));
        edit(spec.formatted(""));
        await("its removal", () -> !String.valueOf(networkPolicy()).contains("team=other"));
    }

    @Test
    void idleEnsembleCausesNoWrites() {
        createAndAwaitReady("{replicas: 3, update: {minReadySeconds: 0}}");
        awaitSteady();
        String before = version();
        double writes = metrics.get(EnsembleMetrics.WRITES).functionCounter().count();
        // The new leader appears in the status only after another reconciliation.
        members.leader(2);
        await(
                "the new leader",
                () -> {
                    EnsembleStatus status = status();
                    return status != null && status.leader() != null && status.leader().myid() == 2;
                });
        assertFalse(version().equals(before), "the change of leader was written");
        assertEquals(writes, metrics.get(EnsembleMetrics.WRITES).functionCounter().count());
    }

    private String version() {
        return object(Ensemble.class, NAME).require().getMetadata().getResourceVersion();
    }

    /// Includes the members' peer certificates, which the operator monitors.
    @Test
    void idleEnsembleCostsAtMostOneRequestAMinute() throws InterruptedException {
        stop();
        start(DEFAULTS.withCluster(ClusterTraits.COMMON), Duration.ofMillis(5));
        createAndAwaitReady("{replicas: 3, update: {minReadySeconds: 0}}");
        awaitSteady();
        String file = zooCfg();
        members.readConfigFrom(() -> file); // Keeps the test's own reads out of the count.
        members.awaitLooks();
        int before = server.getRequestCount();
        int minutes = 65; // With one full read, which is due each hour.
        for (int i = 0; i < minutes; i++) {
            clock.advance(Duration.ofMinutes(1));
            members.awaitLooks();
        }
        int requests = server.getRequestCount() - before;
        assertTrue(requests <= minutes, () -> requests + " requests in " + minutes + " minutes");
        assertTrue(requests > 0, "caches alone may be out of date");
    }

    /// On its own, the StatefulSet controller waits up to 15 minutes before it retries.
    @Test
    void podsRejectedByAQuotaAreTriedAgain() {
        create("replicas: 3");
        await("the StatefulSet", () -> statefulSet() != null);
        String rejection =
                "create Pod orders-0 in StatefulSet orders failed error: pods \"orders-0\" is"
                        + " forbidden: exceeded quota: small";
        StatefulSet set = Objects.requireNonNull(statefulSet());
        // The mock server cannot select events by the object that they are about.
        server.expect()
                .get()
                .withPath(
                        "/api/v1/namespaces/shop/events?fieldSelector=involvedObject.name%3Dorders")
                .andReturn(
                        HttpURLConnection.HTTP_OK,
                        new EventListBuilder()
                                .addNewItem()
                                .withNewInvolvedObject()
                                .withName(NAME)
                                .withUid(set.getMetadata().getUid())
                                .endInvolvedObject()
                                .withReason("FailedCreate")
                                .withMessage(rejection)
                                .withLastTimestamp("2026-01-01T00:00:00Z")
                                .endItem()
                                .build())
                .always();
        awaitCondition("Ready", "False PodRefused");
        await("a retry", () -> retried() != null);
        String first = retried();
        awaitInTime("another one", Duration.ofMinutes(2), () -> !Objects.equals(first, retried()));
        assertTrue(
                Objects.requireNonNull(Objects.requireNonNull(status()).conditions()).stream()
                        .anyMatch(each -> each.getMessage().contains("exceeded quota: small")));
    }

    private @Nullable String retried() {
        return annotation(statefulSet(), Labels.RETRIED);
    }

    /// The mock server cannot evict. So the test uses a member that is out of sync, whose pod is
    /// deleted directly.
    @Test
    void brokenMemberIsRestartedFirst() {
        createAndAwaitReady("{replicas: 3, update: {minReadySeconds: 0}}");
        Pod before = Objects.requireNonNull(pod(2));
        members.outOfSync(3, true);
        object(Pod.class, before.getMetadata().getName())
                .editStatus(it -> {
                    it.getStatus().getConditions().getFirst().setStatus("False");
                    return it;
                });
        patchSpec(
                "{replicas: 3, update: {minReadySeconds: 0}, restartedAt: '2026-01-01T00:00:00Z'}");
        await(
                "the new template",
                () ->
                        !Objects.equals(
                                revision(statefulSet()),
                                before.getMetadata().getAnnotations().get(Labels.REVISION)));
        runControllers();
        await("the deletion", () -> pod(2) == null);
        assertNotNull(pod(0));
        assertNotNull(pod(1));
        await("the event", () -> events().contains("MemberDeleted"));
    }

    @Test
    void noMemberIsRestartedWhileNoneAnswers() {
        createAndAwaitReady("{replicas: 3, update: {minReadySeconds: 0}}");
        members.silent(true);
        patchSpec(
                "{replicas: 3, update: {minReadySeconds: 0}, restartedAt: '2026-01-01T00:00:00Z'}");
        awaitCondition("QuorumAvailable", "Unknown MembersUnreachable");
        runControllers();
        awaitCondition("UpToDate", "False RollingRestart");
        for (int i = 0; i < 3; i++) {
            assertNotNull(pod(i));
        }
    }

    @Test
    void invalidSpecIsReportedAndMembersKeepRunning() {
        createAndAwaitReady("replicas: 3");
        String revision = revision(statefulSet());
        patchSpec("{replicas: 3, podTemplate: {spec: {resources: {limits: 7}}}}");
        awaitCondition("SpecValid", "False Invalid");
        assertEquals(revision, revision(statefulSet()));
        await("the event", () -> events().contains("SpecInvalid"));
        assertEquals("True AllMembersReady", condition("Ready"));
    }

    @Test
    void pausedEnsembleIsNotChanged() {
        createAndAwaitReady("replicas: 3");
        String revision = revision(statefulSet());
        patchSpec("{replicas: 3, paused: true, config: {tickTime: '1000'}}");
        awaitCondition("UpToDate", "Unknown Paused");
        assertEquals(revision, revision(statefulSet()));
    }

    /// A leftover metric would report the lost quorum of a deleted ensemble forever.
    @Test
    void metricsOfADeletedEnsembleAreRemoved() {
        createAndAwaitReady("replicas: 3");
        await("the record", () -> !metrics.find(EnsembleMetrics.QUORUM).gauges().isEmpty());
        object(Ensemble.class, NAME).delete();
        await("nothing", () -> metrics.find(EnsembleMetrics.VOTERS).gauges().isEmpty());
        assertTrue(metrics.find(EnsembleMetrics.QUORUM).gauges().isEmpty());
    }

    private String external() {
        EnsembleStatus status = status();
        return status == null || status.endpoints() == null
                ? ""
                : Objects.requireNonNullElse(status.endpoints().external(), "");
    }

    @Test
    void externalServiceExistsWhileTheSpecAsksForIt() {
        createAndAwaitReady("listeners: {external: {type: NodePort, annotations: {a: b}}}");
        Service made = Objects.requireNonNull(service(Labels.external(NAME)));
        assertEquals("NodePort", made.getSpec().getType());
        assertEquals("", external());
        client.resource(made)
                .edit(it -> {
                    it.getSpec().getPorts().getFirst().setNodePort(30123);
                    it.getSpec().setIpFamilies(List.of("IPv4"));
                    return it;
                });
        await("the nodes", () -> external().equals("10.0.0.0:30123,10.0.0.1:30123,10.0.0.2:30123"));
        client.resource(Objects.requireNonNull(service(Labels.external(NAME))))
                .edit(it -> {
                    it.getSpec().setIpFamilies(List.of("IPv6"));
                    return it;
                });
        await(
                "the nodes' other addresses",
                () -> external().equals("[fd00::0]:30123,[fd00::1]:30123,[fd00::2]:30123"));
        patchSpec("{listeners: {external: {type: None}}}");
        await("none", () -> service(Labels.external(NAME)) == null);
        await("no address", () -> external().isEmpty());
        assertNotNull(service(Labels.client(NAME)));
    }

    @Test
    void networkPolicyExistsWhileTheSpecAsksForIt() {
        createAndAwaitReady("replicas: 3");
        await("the policy", () -> networkPolicy() != null);
        edit("networkPolicy: {enabled: false}");
        await("its deletion", () -> networkPolicy() == null);
        edit("networkPolicy: {enabled: true}");
        await("another one", () -> networkPolicy() != null);
    }

    private @Nullable NetworkPolicy networkPolicy() {
        return object(NetworkPolicy.class, NAME).get();
    }

    @Test
    void restartsCanBeApprovedInTheSpec() {
        createAndAwaitReady("update: {strategy: Manual, minReadySeconds: 0}");
        awaitCondition("UpToDate", "True AllCurrent");
        String change =
                "update: {strategy: Manual, minReadySeconds: 0%s}\n"
                        + "restartedAt: '2026-01-01T00:00:00Z'";
        edit(change.formatted(""));
        awaitCondition("UpToDate", "False ManualUpdate");
        edit(change.formatted(", approvedRevision: '" + revision() + "'"));
        awaitCondition("UpToDate", "False RollingRestart");
    }

    @Test
    void serviceOfAnotherOwnerIsNotOverwritten() {
        store(Service.class, Labels.client(NAME), "{}");
        create("replicas: 3");
        awaitCondition("Ready", "False NameConflict");
        assertNull(Objects.requireNonNull(service(Labels.client(NAME))).getSpec());
        assertNull(statefulSet());
    }

    /// An application with the same name may own objects of the same name.
    @Test
    void configMapOfAnotherOwnerIsNotOverwritten() {
        store(ConfigMap.class, Labels.config(NAME), "data: {theirs: '1'}");
        create("replicas: 3");
        awaitCondition("Ready", "False NameConflict");
        assertEquals(
                Map.of("theirs", "1"),
                object(ConfigMap.class, Labels.config(NAME)).require().getData());
    }

    /// Such an error implies nothing about the ensemble and usually clears before the next attempt.
    @Test
    void busyApiServerIsATransientProblem() {
        for (int code : new int[] {429, 500, 503}) {
            var busy = new KubernetesClientException("busy", code, null);
            assertTrue(ApiErrors.isTransient(new OperatorException(busy)), "" + code);
        }
        assertTrue(
                ApiErrors.isTransient(
                        new KubernetesClientException("lost", new IOException("reset"))));
        assertFalse(ApiErrors.isTransient(new KubernetesClientException("forbidden", 403, null)));
        assertFalse(ApiErrors.isTransient(new IllegalStateException()));
    }

    @Test
    void missingPermissionIsReported() {
        var forbidden =
                new KubernetesClientException(
                        "no",
                        403,
                        new io.fabric8.kubernetes.api.model.StatusBuilder()
                                .withMessage("services is forbidden: cannot patch")
                                .build());
        // The framework wraps the exception like this.
        var trouble = ApiErrors.diagnose(new OperatorException(forbidden));
        assertEquals(ConditionReason.PermissionDenied, trouble.reason());
        assertEquals("services is forbidden: cannot patch", trouble.message());
    }
}
