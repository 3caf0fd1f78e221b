package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;

import dev.ensemble.e2e.harness.ApiWrites;
import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Memory;
import dev.ensemble.e2e.harness.Operator;
import dev.ensemble.e2e.harness.PodHistory;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.ResourceVersions;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Installs the chart, applies an `Ensemble` and connects clients through its Service. Then pods
/// are deleted, a volume is lost, all members are restarted and the operator is uninstalled.
/// Clients must lose nothing.
@ExtendWith(ScenarioExtension.class)
class InstallationIT {
    private static final int MEMBERS = 3;
    private static final String NAME = "orders";
    private static final int LOOKS_IN_A_MINUTE = 6;

    /// Allows five minutes, because probes may fail on a busy machine, which causes writes.
    private static final int MAX_LOOKS = 30;

    @Test
    void ensembleIsInstalledAndSurvivesFaults(Scenario story) {
        // The longer heartbeat timeout is for busy machines. The JVM options are the product's
        // defaults.
        EnsembleView ensemble =
                story.apply(
                        NAME,
                        """
                        replicas: %d
                        jvm: {}
                        config: {heartbeatTimeoutMillis: "2000"}
                        update: {minReadySeconds: 2}
                        """
                                .formatted(MEMBERS));
        story.say("from apply to Ready: " + Report.seconds(story.awaitHealthy(ensemble, MEMBERS)));
        columnsTellTheTruth(story, ensemble);
        idleMinute(story, ensemble);
        try (Clients clients = story.clients(ensemble);
                var diary = new PodHistory(story.client(), story.namespace(), NAME)) {
            var steps = new Steps(story, ensemble, clients);
            steps.deletePod(ensemble.leader());
            steps.loseVolume(ensemble.followers().getFirst());
            steps.rollingRestart(diary);
            columnsTellTheTruth(story, ensemble);
            steps.memory();
            steps.withoutOperator();
            clients.finishAndCheck();
        }
        story.say("all members have the digest " + ensemble.awaitSameDigest());
    }

    /// Compares `kubectl get ens` with the status that members report.
    private static void columnsTellTheTruth(Scenario story, EnsembleView ensemble) {
        Map<String, String> columns = ensemble.columns();
        story.say("kubectl get ens: " + columns);
        assertEquals(
                List.of("NAME", "READY", "LEADER", "QUORUM", "CANLOSE", "VERSION", "PHASE", "AGE"),
                List.copyOf(columns.keySet()));
        assertEquals(NAME, columns.get("NAME"));
        assertEquals("3/3", columns.get("READY"));
        String leader = ensemble.leader();
        assertEquals(leader, columns.get("LEADER"));
        var said = ensemble.memberStatus(leader);
        assertEquals("leader", said.path("role").asText());
        assertEquals("True", columns.get("QUORUM"));
        assertEquals(said.path("quorum").path("canLose").asText(), columns.get("CANLOSE"));
        assertEquals(said.path("version").asText(), columns.get("VERSION"));
        assertEquals(MEMBERS, ensemble.status().path("members").size());
    }

    /// Waits until none of our objects has been written for a minute, except the operator's Lease.
    ///
    /// Kubernetes updates endpoints and events after the pods are ready, and the status has rates
    /// over the last minute, which must drop to zero. Each such write restarts the minute.
    private static void idleMinute(Scenario story, EnsembleView ensemble) {
        ApiWrites writes = ApiWrites.now(story.client());
        ResourceVersions before = versions(story);
        int quietLooks = 0;
        for (int looks = 0; quietLooks < LOOKS_IN_A_MINUTE; looks++) {
            Await.sleep(Duration.ofMinutes(1).dividedBy(LOOKS_IN_A_MINUTE));
            ResourceVersions now = versions(story);
            List<String> changed =
                    now.changedSince(before).stream()
                            .filter(object -> !object.startsWith("leases "))
                            .toList();
            assertTrue(looks < MAX_LOOKS, () -> "still written to: " + changed);
            JsonNode figures = ensemble.status().path("metrics");
            if (changed.isEmpty()
                    && figures.path("p99Millis").asInt() == 0
                    && figures.path("writesPerSecond").asInt() == 0) {
                quietLooks++;
            } else {
                quietLooks = 0;
                writes = ApiWrites.now(story.client());
            }
            before = now;
        }
        story.say(
                "API writes in an idle minute, whole cluster: "
                        + ApiWrites.now(story.client()).since(writes).text());
    }

    private static ResourceVersions versions(Scenario story) {
        return ResourceVersions.now(story.client(), story.namespace(), Operator.NAMESPACE);
    }

    /// All steps run under load.
    private record Steps(Scenario story, EnsembleView ensemble, Clients clients) {

        void deletePod(String pod) {
            String role = pod.equals(ensemble.leader()) ? "the leader" : "a follower";
            long failed = clients.failed();
            String uid = ensemble.uid(pod);
            story.faults().delete(pod);
            Duration back = ensemble.awaitSuccessor(pod, uid, MEMBERS);
            clients.awaitProgress();
            story.say(
                    "%s deleted, %s: all in sync again after %s, %d requests failed meanwhile"
                            .formatted(pod, role, Report.seconds(back), clients.failed() - failed));
        }

        void loseVolume(String pod) {
            String incarnation = ensemble.incarnation(pod);
            long failed = clients.failed();
            String uid = ensemble.uid(pod);
            assertEquals(1, story.faults().loseVolume(pod), "claims of " + pod);
            Duration back = ensemble.awaitSuccessor(pod, uid, MEMBERS);
            clients.awaitProgress();
            assertNotEquals(
                    incarnation,
                    ensemble.incarnation(pod),
                    "a member that lost its disk is another incarnation");
            story.say(
                    "%s lost its volume: all in sync again after %s, %d requests failed meanwhile"
                            .formatted(pod, Report.seconds(back), clients.failed() - failed));
        }

        void rollingRestart(PodHistory diary) {
            String leader = ensemble.leader();
            long failed = clients.failed();
            long closed = clients.disconnects();
            int births = diary.created().size();
            Map<String, String> before = ensemble.requestRestart();
            Duration took = ensemble.awaitRollout("rolling restart", before, MEMBERS);
            clients.awaitProgress();
            List<String> order =
                    diary.created().stream().skip(births).map(PodHistory.CreatedPod::pod).toList();
            assertEquals(
                    MEMBERS, order.size(), "each member is restarted once, and it was " + order);
            assertEquals(
                    leader, order.getLast(), "the leader is restarted last, and it was " + order);
            long lost = clients.failed() - failed;
            long ended = clients.disconnects() - closed;
            story.say(
                    "rolling restart in %s, in the order %s, %d connections ended and %d requests failed meanwhile"
                            .formatted(Report.seconds(took), order, ended, lost));
            // Each client has one pending request at a time, so each closed connection explains at
            // most one failed request.
            assertTrue(lost <= ended, () -> lost + " failed requests, " + ended + " ends");
            assertTrue(
                    ended <= (long) Clients.COUNT * MEMBERS,
                    () -> "a client loses its connection only to a member that restarts: " + ended);
        }

        void memory() {
            story.say(
                    "memory of the members, MB: "
                            + Memory.megabytes(story.client(), story.namespace()));
            story.say(
                    "memory of the operator, MB: "
                            + Memory.megabytes(story.client(), Operator.NAMESPACE));
        }

        /// Members need no operator to run: a deleted pod must come back without it.
        void withoutOperator() {
            String pod = ensemble.followers().getFirst();
            story.operator().uninstall();
            String uid = ensemble.uid(pod);
            story.faults().delete(pod);
            Duration back =
                    Await.until(
                            "the members without operator",
                            () ->
                                    uid.equals(ensemble.uids().get(pod))
                                            ? pod + " was not replaced yet"
                                            : missingWithoutOperator());
            clients.awaitProgress();
            story.say(
                    "operator deleted, then %s: all in sync again after %s"
                            .formatted(pod, Report.seconds(back)));
        }

        private String missingWithoutOperator() {
            for (String pod : ensemble.uids().keySet()) {
                var said = ensemble.memberStatus(pod);
                if (said.path("role").asText().equals("leader")) {
                    int synced = said.path("quorum").path("synced").asInt();
                    return synced == MEMBERS ? "" : synced + " voters in sync";
                }
            }
            return "no leader";
        }
    }
}
