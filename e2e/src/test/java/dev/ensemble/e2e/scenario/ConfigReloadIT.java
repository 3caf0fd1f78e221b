package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.LocalPortForward;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/// Changes that need no restart, under load: limits in the configuration, a value that the server
/// would reject, and the superuser's Secret, which is missing at first.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
class ConfigReloadIT {
    private static final int MEMBERS = 3;
    private static final int CLIENT_PORT = 2181;
    private static final String SECRET = "orders-super";
    private static final String MINE = "/mine";

    /// The longer heartbeat timeout is for busy machines.
    private static final String SPEC =
            """
            replicas: 3
            config: {heartbeatTimeoutMillis: "2000"}
            auth: {superUser: {secretName: orders-super}}
            """;

    @Test
    void configurationAndSuperuserChangeWithoutRestart(Scenario story) throws Exception {
        EnsembleView ensemble = story.apply("orders", SPEC);
        story.awaitHealthy(ensemble, MEMBERS);
        Map<String, String> uids = ensemble.uids();
        try (Clients clients = story.clients(ensemble)) {
            var steps = new Steps(story, ensemble);
            steps.limits();
            clients.awaitProgress();
            steps.superuser();
            clients.awaitProgress();
            assertEquals(uids, ensemble.uids(), "no member restarts");
            steps.rejection();
            clients.awaitProgress();
            clients.finishAndCheck();
        }
        story.assertHealthy(ensemble, MEMBERS, 0);
    }

    private record Steps(Scenario story, EnsembleView ensemble) {
        private void config(String live) {
            ensemble.setSpecField(
                    "config", "{\"heartbeatTimeoutMillis\":\"2000\",%s}".formatted(live));
        }

        void limits() {
            config("\"maxClientCnxns\":\"100\",\"4lw.commands.whitelist\":\"ruok\"");
            Duration took =
                    Await.until(
                            "every member to say that it has the new limits",
                            Scenario.TIMEOUT,
                            () -> ensemble.missing("UpToDate"));
            for (String pod : ensemble.uids().keySet()) {
                assertEquals(
                        ensemble.status().path("members").path(0).path("configHash").asText(),
                        ensemble.memberStatus(pod).path("configHash").asText());
            }
            Await.until("the event", Scenario.TIMEOUT, () -> missingEvent("ConfigLoaded"));
            story.report().say("new limits are in force after " + Report.seconds(took));
        }

        /// A value that servers would reject must not reach their configuration, so that a
        /// restarted member still starts.
        void rejection() {
            config("\"maxClientCnxns\":\"many\"");
            Await.until(
                    "the refusal in the status",
                    Scenario.TIMEOUT,
                    () -> {
                        String missing = ensemble.missing("SpecValid");
                        return missing.contains("spec.config[maxClientCnxns]: 'many' is invalid")
                                ? ""
                                : "the status is: " + missing;
                    });
            String pod = ensemble.pods().getFirst().getMetadata().getName();
            String before = ensemble.uid(pod);
            story.faults().delete(pod);
            Await.until(
                    pod + " to be created again and to serve",
                    Scenario.TIMEOUT,
                    () -> {
                        if (ensemble.uid(pod).equals(before)) {
                            return "the old pod still exists";
                        }
                        return ensemble.memberStatus(pod).path("serving").asBoolean()
                                ? ""
                                : "it does not serve";
                    });
            config("\"maxClientCnxns\":\"60\"");
            Await.until(
                    "the corrected configuration",
                    Scenario.TIMEOUT,
                    () -> ensemble.missing("UpToDate"));
            story.report().say("an invalid limit was refused and delayed nothing");
        }

        void superuser() throws Exception {
            Await.until(
                    "the missing Secret in the status",
                    Scenario.TIMEOUT,
                    () -> {
                        String missing = ensemble.missing("SuperUserReady");
                        return missing.contains("SuperUserMissing") && missing.contains(SECRET)
                                ? missingEvent("SuperUserMissing")
                                : missing;
                    });
            mine();
            assertFalse(reads("super:one"));
            secret("one");
            Duration first = untilReads("super:one");
            Await.until(
                    "the new Secret in the status",
                    Scenario.TIMEOUT,
                    () -> ensemble.missing("SuperUserReady"));
            secret("two");
            Duration second = untilReads("super:two");
            Await.until(
                    "the old password to be refused",
                    Scenario.TIMEOUT,
                    () -> says(() -> reads("super:one") ? "it is still accepted" : ""));
            story.report()
                    .say(
                            "the superuser's Secret is in use %s after its creation and %s after its change"
                                    .formatted(Report.seconds(first), Report.seconds(second)));
        }

        private Duration untilReads(String who) {
            return Await.until(
                    who.substring(who.length() - 3) + " to be the superuser's password",
                    Scenario.TIMEOUT,
                    () -> says(() -> reads(who) ? "" : "not yet"));
        }

        private interface Asked {
            String ask() throws Exception;
        }

        /// Returns the result, or the exception as text. A connection may break on a busy machine.
        private static String says(Asked question) {
            try {
                return question.ask();
            } catch (Exception e) {
                return e.toString();
            }
        }

        /// Returns whether this user may read the znode of another user on the last member.
        private boolean reads(String who) throws Exception {
            try (LocalPortForward to = toLast();
                    ZooKeeper client = connect(to)) {
                client.addAuthInfo("digest", who.getBytes(StandardCharsets.UTF_8));
                client.getData(MINE, false, null);
                return true;
            } catch (KeeperException.NoAuthException _) {
                return false;
            }
        }

        /// Creates a znode that only its creator may read.
        private void mine() throws Exception {
            try (LocalPortForward to = toLast();
                    ZooKeeper client = connect(to)) {
                client.addAuthInfo("digest", "owner:x".getBytes(StandardCharsets.UTF_8));
                client.create(
                        MINE, new byte[0], ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
            }
        }

        private LocalPortForward toLast() {
            return story.client()
                    .pods()
                    .inNamespace(story.namespace())
                    .withName("orders-" + (MEMBERS - 1))
                    .portForward(CLIENT_PORT);
        }

        private static ZooKeeper connect(LocalPortForward to) throws IOException {
            return new ZooKeeper("127.0.0.1:" + to.getLocalPort(), 10_000, _ -> {});
        }

        private void secret(String password) {
            story.client()
                    .resource(
                            new SecretBuilder()
                                    .withNewMetadata()
                                    .withName(SECRET)
                                    .withNamespace(story.namespace())
                                    .endMetadata()
                                    .addToData(
                                            "password",
                                            Base64.getEncoder()
                                                    .encodeToString(
                                                            password.getBytes(
                                                                    StandardCharsets.UTF_8)))
                                    .build())
                    .serverSideApply();
        }

        private String missingEvent(String reason) {
            List<String> there =
                    story
                            .client()
                            .v1()
                            .events()
                            .inNamespace(story.namespace())
                            .list()
                            .getItems()
                            .stream()
                            .map(Event::getReason)
                            .toList();
            return there.contains(reason) ? "" : "no event " + reason + " among " + there;
        }
    }
}
