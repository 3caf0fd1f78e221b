package dev.ensemble.e2e.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.ensemble.e2e.harness.Certificates;
import dev.ensemble.e2e.harness.Clients;
import dev.ensemble.e2e.harness.EnsembleView;
import dev.ensemble.e2e.harness.Report;
import dev.ensemble.e2e.harness.Scenario;
import dev.ensemble.e2e.harness.ScenarioExtension;

import io.fabric8.kubernetes.api.model.Secret;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// cert-manager issues the certificates for members and clients, and renews them under load,
/// without restarts and failed requests. Skipped if the cluster has no cert-manager.
@Tag("long")
@ExtendWith(ScenarioExtension.class)
class CertManagerIT {
    private static final String ISSUERS =
            """
            apiVersion: cert-manager.io/v1
            kind: Issuer
            metadata: {name: itself}
            spec: {selfSigned: {}}
            ---
            apiVersion: cert-manager.io/v1
            kind: Certificate
            metadata: {name: authority}
            spec:
              isCA: true
              commonName: authority of the story
              secretName: authority
              privateKey: {algorithm: ECDSA}
              issuerRef: {name: itself}
            ---
            apiVersion: cert-manager.io/v1
            kind: Issuer
            metadata: {name: authority}
            spec: {ca: {secretName: authority}}
            """;

    @Test
    void certManagerCertificatesAreRenewedUnderLoad(Scenario story) {
        assumeTrue(
                story.client()
                                .apiextensions()
                                .v1()
                                .customResourceDefinitions()
                                .withName("certificates.cert-manager.io")
                                .get()
                        != null,
                "skipped: the cluster has no cert-manager");
        story.applyYaml(ISSUERS);
        EnsembleView ensemble = story.orders(3);
        story.awaitHealthy(ensemble, 3);
        try (Clients clients = story.clients(ensemble)) {
            ensemble.setSpecField(
                    "tls",
                    "{\"peer\": {\"issuerRef\": {\"name\": \"authority\"}}, \"client\":"
                            + " {\"issuerRef\": {\"name\": \"authority\"}}}");
            Duration took = ensemble.awaitTls("from plaintext");
            clients.awaitProgress();
            clients.finishAndCheck();
            story.say("from plaintext to TLS in " + Report.seconds(took));
        }
        List<Secret> made = made(story);
        assertEquals(2, made.size(), "certificates that cert-manager made");
        Path trusted = story.directory().resolve("trusted.pem");
        Certificates.trust(trusted, ca(made.getFirst()));
        var secure = new Clients.Options(Clients.SESSION_MILLIS, trusted);
        try (Clients clients = story.clients(ensemble, secure)) {
            Map<String, String> uids = ensemble.uids();
            Set<String> before = ensemble.certificates();
            made.forEach(each -> story.client().resource(each).delete());
            Duration took = ensemble.awaitNewCertificates(before);
            clients.awaitProgress();
            assertEquals(uids, ensemble.uids(), "no member restarts");
            assertEquals(0, clients.failed(), "failed requests");
            clients.finishAndCheck();
            story.say("renewed certificates are in use after " + Report.seconds(took));
        }
        story.assertHealthy(ensemble, 3, 0);
    }

    /// Returns the Secrets that cert-manager created for the ensemble.
    private static List<Secret> made(Scenario story) {
        return story.list(Secret.class).stream()
                .filter(each -> each.getMetadata().getName().startsWith("orders-tls-"))
                .toList();
    }

    private static String ca(Secret secret) {
        String encoded = secret.getData().get("ca.crt");
        assertNotNull(encoded, "ca.crt");
        return new String(Base64.getDecoder().decode(encoded), StandardCharsets.UTF_8);
    }
}
