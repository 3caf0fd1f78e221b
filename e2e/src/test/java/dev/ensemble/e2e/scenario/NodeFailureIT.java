package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.Cluster.NodeAction;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Operator;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.readiness.Readiness;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Clients continue while nodes fail: the leader's node loses its network, then its power, and
/// finally a node is marked as out of service.
///
/// Clients run on the first node, so the faults affect other nodes, and never the operator's.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
@Isolated
class NodeFailureIT {
    private static final int MEMBERS = 3;

    @Test
    void clientsContinueWhileNodesFail(Scenario story) {
        assumeTrue(
                story.client().nodes().list().getItems().size() >= MEMBERS,
                "skipped: the cluster has fewer than three nodes");
        EnsembleView ensemble =
                story.apply(
                        "orders",
                        """
                        replicas: 3
                        availability: {spread: {hosts: Required}}
                        config: {heartbeatTimeoutMillis: "2000"}
                        """);
        story.awaitHealthy(ensemble, MEMBERS);
        // A node that fails does not close its connections.
        try (Clients clients =
                story.clients(ensemble.memberConnectString(), Clients.Options.LONG_SESSIONS)) {
            var steps = new Steps(story, ensemble, clients);
            steps.lead();
            steps.fault("cut off", NodeAction.CUT, NodeAction.MEND);
            steps.fault("without power", NodeAction.STOP, NodeAction.START);
            steps.outOfService();
            clients.finishAndCheck();
        }
        story.awaitHealthy(ensemble, MEMBERS);
        story.report().say("all members have the digest " + ensemble.awaitSameDigest());
    }

    /// Sets the taints of a node. With `out-of-service`, Kubernetes deletes the node's pods without
    /// waiting for its kubelet.
    private static void taint(Scenario story, String node, String taints) {
        story.client()
                .nodes()
                .withName(node)
                .patch(
                        PatchContext.of(PatchType.JSON_MERGE),
                        "{\"spec\":{\"taints\":%s}}".formatted(taints));
    }

    private record Steps(Scenario story, EnsembleView ensemble, Clients clients) {
        /// Returns the member on each node.
        Map<String, String> nodes() {
            var nodes = new TreeMap<String, String>();
            ensemble.pods().stream()
                    .sorted(Comparator.comparing((Pod pod) -> pod.getMetadata().getName()))
                    .forEach(pod ->
                            nodes.put(pod.getSpec().getNodeName(), pod.getMetadata().getName()));
            return nodes;
        }

        /// Returns a node with a member, but without clients or operator.
        private String victim() {
            Set<String> spared =
                    story.client().pods().inNamespace(Operator.NAMESPACE).list().getItems().stream()
                            .map(pod -> pod.getSpec().getNodeName())
                            .collect(Collectors.toSet());
            return nodes().keySet().stream()
                    .skip(1)
                    .filter(node -> !spared.contains(node))
                    .findFirst()
                    .orElseThrow();
        }

        /// Transfers leadership to the member on the node that will fail.
        void lead() {
            String pod = Objects.requireNonNull(nodes().get(victim()));
            if (!pod.equals(ensemble.leader())) {
                story.plugin(
                        "transfer-leader",
                        "--operator-namespace",
                        Operator.NAMESPACE,
                        ensemble.name(),
                        pod.substring(pod.lastIndexOf('-') + 1));
            }
            Await.until(
                    pod + " to lead",
                    Scenario.TIMEOUT,
                    () -> ensemble.leader().equals(pod) ? "" : ensemble.leader());
        }

        /// Makes a member's node fail for a while.
        void fault(String what, NodeAction off, NodeAction on) {
            String node = victim();
            String pod = Objects.requireNonNull(nodes().get(node));
            String role = pod.equals(ensemble.leader()) ? "the leader" : "a follower";
            story.controlNode(node, off);
            try {
                Await.until(
                        "the status to show the missing member",
                        Scenario.TIMEOUT,
                        () ->
                                ensemble.status().path("quorum").path("synced").asInt() < MEMBERS
                                        ? ""
                                        : "all are in sync");
                clients.awaitProgress();
                Await.until(
                        "the leader to report the voters",
                        Scenario.TIMEOUT,
                        () -> ensemble.voters() > 0 ? "" : "none");
                assertEquals(
                        MEMBERS,
                        ensemble.voters(),
                        "voters: a node that fails is no reason to change them");
            } finally {
                story.controlNode(node, on);
            }
            back("%s, with %s, %s".formatted(node, role, what));
        }

        /// Marks a powered-off node as out of service. Kubernetes recreates the member's pod
        /// immediately, but the pod has to wait for the node with its volume. The member keeps its
        /// vote.
        void outOfService() {
            String node = victim();
            String pod = Objects.requireNonNull(nodes().get(node));
            String uid = ensemble.uid(pod);
            story.controlNode(node, NodeAction.STOP);
            try {
                Await.until(
                        node + " to be reported as not ready",
                        Scenario.TIMEOUT,
                        () ->
                                Readiness.isNodeReady(
                                                story.client().nodes().withName(node).require())
                                        ? "it is still ready"
                                        : "");
                taint(
                        story,
                        node,
                        """
                        [{"key": "node.kubernetes.io/out-of-service", "value": "nodeshutdown", "effect": "NoExecute"}]\
                        """);
                Await.until(
                        pod + " to be created again",
                        Scenario.TIMEOUT,
                        () -> ensemble.uid(pod).equals(uid) ? "the old pod still exists" : "");
                clients.awaitProgress();
                assertEquals(MEMBERS, ensemble.voters(), "voters");
                story.report().say("waits: " + ensemble.missing("Ready"));
            } finally {
                story.controlNode(node, NodeAction.START);
                taint(story, node, "null");
            }
            back("%s, with %s, out of service".formatted(node, pod));
        }

        /// Waits until the ensemble is healthy after a fault.
        private void back(String what) {
            Duration took =
                    Await.until(
                            "the ensemble to be healthy again",
                            Scenario.TIMEOUT,
                            () -> ensemble.missingForHealth(MEMBERS));
            clients.awaitProgress();
            story.report()
                    .say("%s: healthy %s after its end".formatted(what, Report.seconds(took)));
        }
    }
}
