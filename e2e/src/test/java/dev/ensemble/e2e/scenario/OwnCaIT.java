package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Certificates;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServicePort;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// An ensemble changes from plaintext to TLS with the operator's own CA, under load. Then
/// certificates are renewed and the CA is rotated, without restarts or failed requests. Finally the
/// plaintext port is closed.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class OwnCaIT {
    private static final String NAME = "orders";

    @Test
    void ownCaIsRotatedUnderLoad(Scenario story) {
        EnsembleView ensemble = story.orders(3);
        story.say("from apply to Ready: " + Report.seconds(story.awaitHealthy(ensemble, 3)));
        var steps = new Steps(story, ensemble, story.directory().resolve("trusted.pem"));
        try (Clients clients = story.clients(ensemble)) {
            steps.toTls(clients);
            clients.finishAndCheck();
        }
        steps.trust();
        var secure = new Clients.Options(Clients.SESSION_MILLIS, steps.trustFile());
        try (Clients clients = story.clients(ensemble, secure)) {
            steps.signAnew(clients);
            steps.replaceCa(clients);
            steps.closePlaintext(clients);
            clients.finishAndCheck();
        }
        story.assertHealthy(ensemble, 3, 0);
    }

    /// @param trustFile PEM file with the CAs that clients trust
    private record Steps(Scenario story, EnsembleView ensemble, Path trustFile) {
        void toTls(Clients clients) {
            tls("{\"peer\": {}, \"client\": {}, \"authority\": {\"overlap\": \"0s\"}}");
            Duration took = ensemble.awaitTls("from plaintext");
            clients.awaitProgress();
            story.say("from plaintext to TLS in " + Report.seconds(took));
            ensemble.assertNoMemberAcceptsPlaintext();
        }

        void signAnew(Clients clients) {
            Map<String, String> uids = ensemble.uids();
            Set<String> before = ensemble.certificates();
            story.object(Secret.class, NAME + "-tls").delete();
            Duration took = ensemble.awaitNewCertificates(before);
            clients.awaitProgress();
            assertEquals(uids, ensemble.uids(), "no member restarts");
            assertEquals(0, clients.failed(), "failed requests");
            story.say("renewed certificates are in use after " + Report.seconds(took));
        }

        void replaceCa(Clients clients) {
            Map<String, String> uids = ensemble.uids();
            String before = trust();
            tls(
                    "{\"peer\": {}, \"client\": {}, \"authority\": {\"overlap\": \"0s\","
                            + " \"rotatedAt\": \"2026-01-01T00:00:00Z\"}}");
            Duration took =
                    Await.until(
                            "only the new authority to be trusted",
                            Scenario.ROLLOUT_TIMEOUT,
                            () -> {
                                String now = trust();
                                int number = now.split("BEGIN CERTIFICATE", -1).length - 1;
                                return now.equals(before) || number != 1
                                        ? number + " authorities are trusted"
                                        : ensemble.missingReason("TLSReady", "CertificatesInUse");
                            });
            clients.awaitProgress();
            assertEquals(uids, ensemble.uids(), "no member restarts");
            assertEquals(0, clients.failed(), "failed requests");
            story.say("the authority was replaced in " + Report.seconds(took));
        }

        void closePlaintext(Clients clients) {
            tls("{\"peer\": {}, \"client\": {\"mode\": \"Required\"}}");
            Duration took = ensemble.awaitTls("to TLS only");
            clients.awaitProgress();
            Await.until(
                    "the Service to have no port for plaintext",
                    () -> ports().equals(List.of("secure-client")) ? "" : ports().toString());
            for (String pod : ensemble.uids().keySet()) {
                assertTrue(
                        ensemble.memberStatus(pod).path("tls").path("clients").isObject(),
                        () -> pod + " has no TLS for clients");
            }
            story.say("the port for plaintext is closed after " + Report.seconds(took));
        }

        private List<String> ports() {
            return story.object(Service.class, NAME + "-client").get().getSpec().getPorts().stream()
                    .map(ServicePort::getName)
                    .toList();
        }

        private void tls(String json) {
            ensemble.setSpecField("tls", json);
        }

        /// Copies the current CAs to the clients' file, which they read for each connection.
        ///
        /// @return the CAs in PEM
        String trust() {
            String trusted =
                    Objects.requireNonNull(
                            story.object(ConfigMap.class, NAME + "-ca")
                                    .require()
                                    .getData()
                                    .get("ca.crt"));
            Certificates.trust(trustFile, trusted);
            return trusted;
        }
    }
}
