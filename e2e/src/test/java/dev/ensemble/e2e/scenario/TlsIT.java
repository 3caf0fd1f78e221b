package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.ensemble.e2e.harness.Await;
import dev.ensemble.e2e.harness.Certificates;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;
import dev.ensemble.e2e.harness.TlsProbe;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.PodSpecBuilder;
import io.fabric8.kubernetes.api.model.SecretBuilder;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

import javax.net.ssl.SSLException;

/// An ensemble that accepts only TLS, with certificates from Secrets. Connections in plaintext,
/// without a certificate, or with one from another CA are rejected, and so is a member with a
/// certificate for another name. Then certificates are renewed under load, without restarts or
/// failed requests.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class TlsIT {
    private static final String NAME = "orders";
    private static final int PLAIN_PORT = 2181;
    private static final int SECURE_PORT = 2281;
    private static final int PEER_PORT = 2888;
    private static final String OUTSIDER = "stranger.example";

    /// The longer heartbeat timeout is for busy machines. The impostor uses the configuration of a
    /// real member but does not have its address, so members listen on all addresses.
    private static final String SPEC =
            """
            replicas: 3
            config: {heartbeatTimeoutMillis: "2000", quorumListenOnAllIPs: "true"}
            tls:
              peer: {secretName: orders-peer}
              client: {secretName: orders-client, mode: Required, clientAuth: Want}
            """;

    @Test
    void onlyTrustedCertificatesAreAccepted(Scenario story)
            throws IOException, GeneralSecurityException {
        new Steps(
                        story,
                        new EnsembleView(story.client(), story.namespace(), NAME),
                        new Certificates(story.directory().resolve("keys")))
                .tell();
    }

    private record Steps(Scenario story, EnsembleView ensemble, Certificates ca) {
        void tell() throws IOException, GeneralSecurityException {
            Map<String, String> peers =
                    ca.sign("*.%s-peers.%s.svc".formatted(NAME, story.namespace()));
            Map<String, String> forClients = ca.sign(host());
            secret("orders-peer", peers);
            secret("orders-client", forClients);
            story.apply(NAME, SPEC);
            story.say(
                    "from apply to Ready, with TLS: "
                            + Report.seconds(story.awaitHealthy(ensemble, 3)));
            ensemble.assertNoMemberAcceptsPlaintext();
            var first = new AtomicReference<@Nullable X509Certificate>();
            Await.until(
                    "an answer by TLS",
                    () -> {
                        try {
                            first.set(shown(forClients));
                            return "";
                        } catch (IOException | GeneralSecurityException e) {
                            return e.toString();
                        }
                    });
            story.say("a client spoke TLS and was answered");
            clientsRejected(forClients);
            membersRejected(peers);
            impostorRejected();
            Path trusted =
                    Files.write(
                            story.directory().resolve("trusted.pem"),
                            Base64.getDecoder()
                                    .decode(Objects.requireNonNull(forClients.get("ca.crt"))));
            try (Clients clients =
                    story.clients(ensemble, new Clients.Options(Clients.SESSION_MILLIS, trusted))) {
                renew(Objects.requireNonNull(first.get()), clients);
                clients.finishAndCheck();
            }
            story.assertHealthy(ensemble, 3, 0);
        }

        private String host() {
            return "%s-client.%s.svc.cluster.local".formatted(NAME, story.namespace());
        }

        /// Returns a certificate for this name from another CA with the same name as the trusted
        /// one.
        private Map<String, String> otherCa(String name) throws IOException {
            return new Certificates(story.directory().resolve("others")).sign(name);
        }

        private TlsProbe caller(Map<String, String> trusted, @Nullable Map<String, String> own) {
            return new TlsProbe(story.client(), story.namespace(), trusted, own);
        }

        private static boolean greets(TlsProbe caller, int port) {
            try {
                caller.handshake(NAME + "-0", port);
                return true;
            } catch (IOException | GeneralSecurityException e) {
                return false;
            }
        }

        private static void greeted(TlsProbe caller, int port) {
            Await.until(
                    "the right certificate to be accepted",
                    () -> greets(caller, port) ? "" : "it is not");
        }

        private void clientsRejected(Map<String, String> forClients) throws IOException {
            Map<String, String> others = otherCa(host());
            assertThrows(
                    SSLException.class,
                    () -> shown(others),
                    "a client refuses a foreign server certificate");
            greeted(caller(forClients, forClients), SECURE_PORT);
            assertFalse(greets(caller(forClients, others), SECURE_PORT), "a foreign certificate");
            greeted(caller(forClients, forClients), SECURE_PORT);
            for (int port : new int[] {PLAIN_PORT, SECURE_PORT}) {
                String answer = caller(forClients, null).requestInPlaintext(NAME + "-0", port);
                assertFalse(answer.contains("Zookeeper"), answer);
            }
            story.say("clients refused: with a foreign certificate, and without TLS at all");
        }

        private void membersRejected(Map<String, String> peers) throws IOException {
            Map<String, String> others =
                    otherCa("*.%s-peers.%s.svc".formatted(NAME, story.namespace()));
            greeted(caller(peers, peers), PEER_PORT);
            assertFalse(greets(caller(peers, others), PEER_PORT), "a foreign certificate");
            assertFalse(greets(caller(peers, null), PEER_PORT), "no certificate");
            greeted(caller(peers, peers), PEER_PORT);
            assertEquals("", caller(peers, null).requestInPlaintext(NAME + "-0", PEER_PORT));
            story.say(
                    "refused at the members' port: a foreign certificate, none, and no TLS"
                            + " at all");
        }

        /// Starts a pod with the image, configuration and trusted CA of a member, but with a
        /// certificate for another name.
        private void impostorRejected() {
            secret("impostor", ca.sign(OUTSIDER));
            Pod member = story.object(Pod.class, NAME + "-1").require();
            PodSpec spec =
                    new PodSpecBuilder(member.getSpec())
                            .withNodeName(null)
                            .withHostname(null)
                            .withSubdomain(null)
                            .editMatchingVolume(each -> each.getName().equals("data"))
                            .withPersistentVolumeClaim(null)
                            .withNewEmptyDir()
                            .endEmptyDir()
                            .endVolume()
                            .editMatchingVolume(each -> each.getName().equals("tls-peer"))
                            .editSecret()
                            .withSecretName("impostor")
                            .endSecret()
                            .endVolume()
                            .build();
            story.client()
                    .resource(
                            new PodBuilder()
                                    .withNewMetadata()
                                    .withName("impostor")
                                    .withNamespace(story.namespace())
                                    .addToLabels("apps.kubernetes.io/pod-index", "1")
                                    .endMetadata()
                                    .withSpec(spec)
                                    .build())
                    .create();
            rejected("member 2 is linked with another disk");
            // While the real member is down, only the certificate shows that the other pod is not a
            // member.
            story.faults().deleteAtOnce(NAME + "-1");
            rejected("the certificate of member 2 is for " + OUTSIDER);
            story.object(Pod.class, "impostor").withGracePeriod(0).delete();
            Await.until("the ensemble to be healthy again", () -> ensemble.missingForHealth(3));
            assertEquals(3, ensemble.voters());
            story.say("a pod with a certificate for another name was refused as a member");
        }

        /// Waits until the impostor logs why the others reject it.
        private void rejected(String why) {
            Await.untilContains(
                    "the false member to log: " + why,
                    why,
                    () -> story.kubectl("logs", "impostor"));
        }

        private void renew(X509Certificate first, Clients clients) {
            Map<String, String> uids = ensemble.uids();
            Map<String, String> next = ca.sign(host());
            secret("orders-client", next);
            secret("orders-peer", ca.sign("*.%s-peers.%s.svc".formatted(NAME, story.namespace())));
            Duration took =
                    Await.until(
                            "the renewed certificate",
                            () -> {
                                try {
                                    return shown(next).equals(first) ? "the old one is shown" : "";
                                } catch (IOException | GeneralSecurityException e) {
                                    return e.toString();
                                }
                            });
            story.say("renewed certificates are in use after " + Report.seconds(took));
            Await.until("the ensemble to be healthy again", () -> ensemble.missingForHealth(3));
            clients.awaitProgress();
            assertEquals(uids, ensemble.uids(), "no member restarts");
            assertEquals(0, clients.failed(), "failed requests");
        }

        /// Returns the certificate that a member presents to a client that trusts this CA.
        private X509Certificate shown(Map<String, String> trusted)
                throws IOException, GeneralSecurityException {
            return caller(trusted, null).requestByTls(NAME + "-0", SECURE_PORT);
        }

        private void secret(String name, Map<String, String> data) {
            story.client()
                    .resource(
                            new SecretBuilder()
                                    .withNewMetadata()
                                    .withName(name)
                                    .withNamespace(story.namespace())
                                    .endMetadata()
                                    .withType("kubernetes.io/tls")
                                    .withData(data)
                                    .build())
                    .serverSideApply();
        }
    }
}
