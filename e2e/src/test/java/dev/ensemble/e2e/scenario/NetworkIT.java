package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.Pod;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

import java.time.Duration;
import java.util.Map;

/// Clients continue while packets are lost: from the leader to one follower, 30% on one node,
/// between operator and members, and between operator and API server. A disconnected operator
/// changes nothing. `NodeFailureIT` disconnects the leader completely.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
@Isolated
class NetworkIT {
    private static final int MEMBERS = 3;
    private static final Duration A_WHILE = Duration.ofSeconds(20);
    private static final String TABLE = "inet ensemble_e2e";

    @Test
    void clientsContinueWhilePacketsAreLost(Scenario story) {
        EnsembleView ensemble =
                story.apply(
                        "orders",
                        """
                        replicas: 3
                        availability: {spread: {hosts: Required}}
                        config: {heartbeatTimeoutMillis: "2000"}
                        update: {minReadySeconds: 2}
                        """);
        story.awaitHealthy(ensemble, MEMBERS);
        try (Clients clients = story.clients(ensemble, Clients.Options.LONG_SESSIONS)) {
            var steps = new Steps(story, ensemble, clients);
            steps.oneWay();
            steps.loss();
            steps.withoutMembers();
            steps.withoutApiServer();
            clients.finishAndCheck();
        }
        story.assertHealthy(ensemble, MEMBERS, 0);
    }

    private record Steps(Scenario story, EnsembleView ensemble, Clients clients) {
        /// Drops the matching packets that a node forwards.
        private void lose(String node, String match) {
            try {
                nft(
                        node,
                        "nft add table %1$s; nft add chain %1$s forward".formatted(TABLE)
                                + " '{ type filter hook forward priority -300; }'; nft 'add rule %s forward %s drop'"
                                        .formatted(TABLE, match));
            } catch (IllegalStateException e) {
                abort("packets cannot be lost there: " + e.getMessage());
            }
        }

        private void mend(String node) {
            nft(node, "nft delete table " + TABLE);
        }

        private void nft(String node, String commands) {
            story.cluster().runOnNode(node, "sh", "-euc", commands);
        }

        private Pod pod(String name) {
            return story.object(Pod.class, name).require();
        }

        private static String node(Pod pod) {
            return pod.getSpec().getNodeName();
        }

        private static String address(Pod pod) {
            return pod.getStatus().getPodIP();
        }

        private void calm(String what) {
            Duration back =
                    Await.until(
                            "the ensemble to be healthy after " + what,
                            () -> ensemble.missingForHealth(MEMBERS));
            clients.awaitProgress();
            story.say("%s: healthy %s after its end".formatted(what, Report.seconds(back)));
        }

        /// One follower no longer receives packets from the leader, but the leader receives those
        /// of the follower.
        void oneWay() {
            Pod leader = pod(ensemble.leader());
            Pod follower = pod(ensemble.followers().getFirst());
            lose(
                    node(leader),
                    "ip saddr %s ip daddr %s".formatted(address(leader), address(follower)));
            try {
                ensemble.awaitSyncedBelow(MEMBERS);
                clients.awaitProgress();
                Await.sleep(A_WHILE);
                clients.awaitProgress();
            } finally {
                mend(node(leader));
            }
            calm("a follower that did not hear its leader");
        }

        /// Three of ten packets are lost on one node.
        void loss() {
            String node = node(pod(ensemble.followers().getFirst()));
            lose(node, "meta l4proto tcp numgen random mod 10 < 3");
            try {
                Await.sleep(A_WHILE);
                clients.awaitProgress();
                Await.sleep(A_WHILE);
            } finally {
                mend(node);
            }
            calm("a loss of 30 % of the packets of " + node);
        }

        private Pod operator() {
            return story.operator().pods().getFirst();
        }

        /// The state of members that do not respond is unknown, so the operator must not restart
        /// any.
        void withoutMembers() {
            Pod operator = operator();
            lose(node(operator), "ip saddr %s tcp dport 8080".formatted(address(operator)));
            Map<String, String> before;
            try {
                Await.until(
                        "the operator to report unreachable members",
                        () -> ensemble.missingReason("MembersUnreachable"));
                before = ensemble.requestRestart();
                nothingHappens(before);
                story.say("status during the fault: " + ensemble.missing("QuorumAvailable"));
            } finally {
                mend(node(operator));
            }
            rolled("an operator that could not ask the members", before);
        }

        void withoutApiServer() {
            Pod operator = operator();
            lose(node(operator), "ip saddr %s tcp dport 6443".formatted(address(operator)));
            Map<String, String> before;
            try {
                before = ensemble.requestRestart();
                nothingHappens(before);
            } finally {
                mend(node(operator));
            }
            rolled("an operator that could not ask the API server", before);
        }

        private void nothingHappens(Map<String, String> before) {
            Await.staysTrue(() -> assertEquals(before, ensemble.uids(), "no member restarts"));
            clients.awaitProgress();
        }

        private void rolled(String after, Map<String, String> before) {
            Duration took = ensemble.awaitRollout("all restarted after " + after, before, MEMBERS);
            clients.awaitProgress();
            story.say("rolled after %s: %s".formatted(after, Report.seconds(took)));
        }
    }
}
