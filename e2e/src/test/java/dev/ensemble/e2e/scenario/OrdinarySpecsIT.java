package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Operator;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicy;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyPeer;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Ordinary specs and cluster operations that must not stall the operator. Ensembles that need no
/// running member hibernate, which keeps these tests cheap.
@ExtendWith(ScenarioExtension.class)
@Isolated
class OrdinarySpecsIT {
    private static final String CRD = "ensembles.ensemble.dev";
    private static final String FUTURE_FIELD =
            "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/fromTheFuture";
    private static final String SMALL =
            "resources: {requests: {cpu: 100m, memory: 512Mi}, limits: {memory: 512Mi}}";

    @Test
    void valuesThatTheApiServerDropsDoNotStallFormationOrScaling(Scenario story) {
        EnsembleView ensemble =
                story.apply(
                        "orders",
                        """
                        replicas: 1
                        config: {heartbeatTimeoutMillis: "2000"}
                        update: {minReadySeconds: 2}
                        podTemplate:
                          spec:
                            hostNetwork: false
                            containers: [{name: server, env: [{name: EMPTY, value: ""}]}]
                            %s
                        """
                                .formatted(SMALL));
        story.awaitHealthy(ensemble, 1);
        ensemble.setSpecField("replicas", "3");
        story.awaitHealthy(ensemble, 3);
        awaitSettled(ensemble);
    }

    @Test
    void networkPolicyFollowsEveryRemovalFromClientsFrom(Scenario story) {
        String app = "podSelector: {matchLabels: {app: a}}";
        NetworkPolicyPeer peer =
                admitted(
                                story,
                                "[{%s, namespaceSelector: {matchLabels: {team: b}}}]"
                                        .formatted(app))
                        .getFirst();
        assertEquals(Map.of("team", "b"), peer.getNamespaceSelector().getMatchLabels());

        peer = admitted(story, "[{%s}]".formatted(app)).getFirst();
        assertNull(peer.getNamespaceSelector(), "only pods of the ensemble's own namespace");

        peer = admitted(story, "[{%s, namespaceSelector: {}}]".formatted(app)).getFirst();
        assertEquals(Map.of(), peer.getNamespaceSelector().getMatchLabels());

        assertEquals(List.of(), admitted(story, "[]"), "all clients");
    }

    /// Applies `clientsFrom` and returns the peers that the NetworkPolicy then admits as clients.
    private static List<NetworkPolicyPeer> admitted(Scenario story, String clientsFrom) {
        awaitSettled(
                story.apply(
                        "orders",
                        "{hibernate: true, networkPolicy: {clientsFrom: %s}}"
                                .formatted(clientsFrom)));
        return story.object(NetworkPolicy.class, "orders").require().getSpec().getIngress().stream()
                .filter(rule ->
                        rule.getPorts().stream()
                                .anyMatch(each -> each.getPort().getIntVal() == 2181))
                .findFirst()
                .orElseThrow()
                .getFrom();
    }

    /// The operator first sees both resources in a watch, and after its restart in a list.
    @Test
    void newerCrdAndUnreadableSpecAffectNoOtherEnsemble(Scenario story) throws IOException {
        patchCrd(story, "\"op\": \"add\", \"value\": {\"type\": \"integer\", \"default\": 1}");
        try {
            EnsembleView ensemble = story.apply("orders", "hibernate: true");
            Await.until(
                    "the default of the newer CRD",
                    () -> ensemble.resource().path("spec").has("fromTheFuture") ? "" : "missing");
            createDeeplyNested(story);
            awaitSettled(ensemble);
            Await.until(
                    "SpecValid=False",
                    () -> {
                        String valid =
                                story.field(
                                        "ens/deep", "{.status.conditions[?(@.type=='SpecValid')]}");
                        return valid.contains("\"False\"") && valid.contains("levels deep")
                                ? ""
                                : "it is " + valid;
                    });
            assertEquals(0, operatorRestarts(story));

            story.kubectl("delete", "pods", "--all", "--namespace", Operator.NAMESPACE);
            ensemble.setSpecField("config", "{\"maxClientCnxns\": \"77\"}");
            awaitSettled(ensemble);
            assertTrue(
                    story.kubectl("get", "configmap", "orders-config", "-o", "yaml")
                            .contains("maxClientCnxns=77"));
            assertEquals(0, operatorRestarts(story));
        } finally {
            story.kubectl("delete", "ens", "deep", "--ignore-not-found");
            patchCrd(story, "\"op\": \"remove\"");
        }
    }

    private static void patchCrd(Scenario story, String operation) {
        story.kubectl(
                "patch",
                "crd",
                CRD,
                "--type=json",
                "-p",
                "[{%s, \"path\": \"%s\"}]".formatted(operation, FUTURE_FIELD));
    }

    /// The API server accepts this depth, and Jackson by default does not.
    private static void createDeeplyNested(Scenario story) throws IOException {
        Path file = Files.createDirectories(story.directory()).resolve("deep.json");
        Files.writeString(
                file,
                """
                {"apiVersion": "ensemble.dev/v1alpha1", "kind": "Ensemble",
                 "metadata": {"name": "deep"}, "spec": {"podTemplate": {"spec": %s}}}
                """
                        .formatted("{\"a\":".repeat(1500) + "1" + "}".repeat(1500)));
        story.kubectl("create", "-f", file.toString());
    }

    private static int operatorRestarts(Scenario story) {
        return story.operator().pods().stream()
                .flatMap(pod -> pod.getStatus().getContainerStatuses().stream())
                .mapToInt(each -> each.getRestartCount())
                .sum();
    }

    /// Velero also restores objects without their owners, and the Ensemble with a new uid.
    @Test
    void orphanedObjectsAreAdoptedWithoutARestart(Scenario story) {
        String spec = "{replicas: 1, tls: {client: {}}}";
        EnsembleView ensemble = story.apply("orders", spec);
        story.awaitHealthy(ensemble, 1);
        awaitSettled(ensemble);
        Map<String, String> pods = ensemble.uids();
        String keys = story.kubectl("get", "secrets", "-o", "jsonpath={.items[*].data}");
        String id = ensemble.status().path("ensembleId").asText();

        story.kubectl("delete", "ens", "orders", "--cascade=orphan");
        story.apply("orders", spec);
        story.awaitHealthy(ensemble, 1);
        awaitSettled(ensemble);

        assertEquals(pods, ensemble.uids());
        assertEquals(id, ensemble.status().path("ensembleId").asText());
        assertTrue(
                keys.equals(story.kubectl("get", "secrets", "-o", "jsonpath={.items[*].data}")),
                "the same keys");
        String uid = ensemble.resource().at("/metadata/uid").asText();
        String owners =
                story.kubectl(
                        "get",
                        "secrets,configmaps,services,serviceaccounts,statefulsets,pdb,networkpolicies",
                        "--selector=app.kubernetes.io/instance=orders",
                        "--no-headers",
                        "-o",
                        "custom-columns=KIND:.kind,NAME:.metadata.name,OWNER:.metadata.ownerReferences[*].uid");
        assertTrue(owners.contains("orders-authority") && owners.contains("orders-ca"), owners);
        assertEquals(List.of(), owners.lines().filter(each -> !each.contains(uid)).toList());
    }

    @Test
    void backupJobGetsTheNodeSelectorOfThePodTemplate(Scenario story) {
        EnsembleView ensemble =
                story.apply(
                        "orders",
                        "{replicas: 1, podTemplate: {spec: {nodeSelector: {kubernetes.io/os: linux}, %s}}}"
                                .formatted(SMALL));
        story.awaitHealthy(ensemble, 1);
        story.applyYaml(
                """
                apiVersion: v1
                kind: PersistentVolumeClaim
                metadata: {name: backups}
                spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
                ---
                apiVersion: ensemble.dev/v1alpha1
                kind: EnsembleBackup
                metadata: {name: first}
                spec: {ensembleRef: {name: orders}, destination: {claim: {name: backups}}}
                """);
        story.kubectl(
                "wait", "--for=condition=Ready", "ensemblebackup/first", Scenario.TIMEOUT_OPTION);
        Job job = story.object(Job.class, "first").require();
        assertEquals(
                Map.of("kubernetes.io/os", "linux"),
                job.getSpec().getTemplate().getSpec().getNodeSelector());
    }

    /// Waits until a reconciliation of the current spec has found nothing to do.
    static void awaitSettled(EnsembleView ensemble) {
        Await.until(
                "the operator to have nothing to do",
                () -> ensemble.missingReason("Progressing", "Settled"));
        assertEquals("", ensemble.missing("SpecValid"));
    }
}
