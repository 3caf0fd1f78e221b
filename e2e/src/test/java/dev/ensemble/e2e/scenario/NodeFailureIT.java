package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.Cluster.NodeAction;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.readiness.Readiness;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

import java.time.Duration;
import java.util.Objects;
import java.util.Set;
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
                story.nodeNames().size() >= MEMBERS,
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
        story.say("all members have the digest " + ensemble.awaitSameDigest());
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

        /// Returns a node with a member, but without clients or operator.
        private String victim() {
            Set<String> spared =
                    story.operator().pods().stream()
                            .map(pod -> pod.getSpec().getNodeName())
                            .collect(Collectors.toSet());
            return ensemble.podsByNode().keySet().stream()
                    .skip(1)
                    .filter(node -> !spared.contains(node))
                    .findFirst()
                    .orElseThrow();
        }

        /// Transfers leadership to the member on the node that will fail.
        void lead() {
            String pod = Objects.requireNonNull(ensemble.podsByNode().get(victim()));
            if (!pod.equals(ensemble.leader())) {
                story.transferLeadership(ensemble, pod);
            }
            ensemble.awaitLeader(pod);
        }

        /// Makes a member's node fail for a while.
        void fault(String what, NodeAction off, NodeAction on) {
            String node = victim();
            String pod = Objects.requireNonNull(ensemble.podsByNode().get(node));
            String role = pod.equals(ensemble.leader()) ? "the leader" : "a follower";
            story.controlNode(node, off);
            try {
                ensemble.awaitSyncedBelow(MEMBERS);
                clients.awaitProgress();
                Await.until(
                        "the leader to report the voters",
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
            String pod = Objects.requireNonNull(ensemble.podsByNode().get(node));
            String uid = ensemble.uid(pod);
            story.controlNode(node, NodeAction.STOP);
            try {
                Await.until(
                        node + " to be reported as not ready",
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
                        () -> ensemble.uid(pod).equals(uid) ? "the old pod still exists" : "");
                clients.awaitProgress();
                assertEquals(MEMBERS, ensemble.voters(), "voters");
                story.say("waits: " + ensemble.missing("Ready"));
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
                            () -> ensemble.missingForHealth(MEMBERS));
            clients.awaitProgress();
            story.say("%s: healthy %s after its end".formatted(what, Report.seconds(took)));
        }
    }
}
