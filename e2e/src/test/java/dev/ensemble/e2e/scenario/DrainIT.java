package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Faults;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Nodes are drained under load, first one after the other, then all at once.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
@ResourceLock(Scenario.NODES)
class DrainIT {
    private static final int MEMBERS = 3;

    @Test
    void drainTakesOneMemberAtATime(Scenario story) {
        assumeTrue(
                story.nodeNames().size() >= MEMBERS,
                "skipped: the cluster has fewer than three nodes");
        EnsembleView ensemble =
                story.apply(
                        // The name is unique because `kubectl drain` evicts all matching pods on
                        // the node, including those of other scenarios.
                        "drained",
                        """
                        replicas: 3
                        availability: {spread: {hosts: Required}}
                        config: {heartbeatTimeoutMillis: "2000"}
                        """);
        story.awaitHealthy(ensemble, MEMBERS);
        try (Clients clients = story.clients(ensemble)) {
            var steps = new Steps(story, ensemble, clients, story.faults());
            for (String node : List.copyOf(ensemble.podsByNode().keySet())) {
                steps.drain(node);
            }
            steps.drainAll();
            clients.finishAndCheck();
        }
        story.assertHealthy(ensemble, MEMBERS, 0);
    }

    private record Steps(Scenario story, EnsembleView ensemble, Clients clients, Faults faults) {

        /// Drains a node and makes it schedulable again.
        void drain(String node) {
            String pod = Objects.requireNonNull(ensemble.podsByNode().get(node));
            String uid = ensemble.uid(pod);
            try {
                story.kubectl(
                        "drain",
                        node,
                        "--pod-selector",
                        "app.kubernetes.io/instance=" + ensemble.name(),
                        "--delete-emptydir-data",
                        Scenario.TIMEOUT_OPTION);
            } finally {
                faults.cordon(node, false);
            }
            Duration back = ensemble.awaitSuccessor(pod, uid, MEMBERS);
            clients.awaitProgress();
            story.say(
                    "%s drained of %s: healthy %s after it was schedulable again"
                            .formatted(node, pod, Report.seconds(back)));
        }

        /// Evicts all members at once. The disruption budget allows one eviction, and the next only
        /// when that member is back.
        void drainAll() {
            Map<String, String> nodes = ensemble.podsByNode();
            Map<String, String> before = ensemble.uids();
            nodes.keySet().forEach(node -> faults.cordon(node, true));
            List<String> gone = new ArrayList<>();
            try {
                while (gone.size() < MEMBERS) {
                    int so = gone.size();
                    Await.until(
                            "the budget to allow an eviction",
                            () -> {
                                nodes.values().stream()
                                        .filter(pod -> !gone.contains(pod))
                                        .filter(faults::evict)
                                        .forEach(gone::add);
                                return gone.size() > so ? "" : "no eviction was allowed";
                            });
                    // Retry the evictions of the other members while this one is down.
                    for (int i = 0; i < 20; i++) {
                        List<String> more =
                                nodes.values().stream()
                                        .filter(pod -> !gone.contains(pod))
                                        .filter(faults::evict)
                                        .toList();
                        assertEquals(List.of(), more, "members evicted in addition to " + gone);
                        Await.sleep(Duration.ofMillis(250));
                    }
                    assertEquals(so + 1, gone.size(), "evicted members: " + gone);
                    String last = gone.getLast();
                    nodes.forEach((node, pod) -> {
                        if (pod.equals(last)) {
                            faults.cordon(node, false);
                        }
                    });
                    Await.until(
                            last + " to be back",
                            () ->
                                    back(before, last)
                                            ? ensemble.missingForHealth(MEMBERS)
                                            : last + " is not back");
                }
            } finally {
                nodes.keySet().forEach(node -> faults.cordon(node, false));
            }
            clients.awaitProgress();
            story.say("all nodes drained at once: one member was evicted at a time, " + gone);
        }

        private boolean back(Map<String, String> before, String pod) {
            String now = ensemble.uids().get(pod);
            return now != null && !now.equals(before.get(pod));
        }
    }
}
