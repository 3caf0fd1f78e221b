package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.TlsStage;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.GenericKubernetesResourceBuilder;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// The `Certificate` objects that ask cert-manager for a certificate for the members and one for
/// clients. cert-manager writes each certificate to a Secret of the same name and renews it there;
/// the members use that Secret like one from `spec.tls.*.secretName`.
public final class CertManagerCertificate {
    public static final String VERSION = "cert-manager.io/v1";
    public static final String KIND = "Certificate";

    private CertManagerCertificate() {}

    /// {@return the certificates that the spec asks an issuer for}
    public static List<GenericKubernetesResource> of(RenderContext context) {
        EnsembleSpec.Tls tls = context.spec().tls();
        TlsStage target = context.tlsTarget();
        List<GenericKubernetesResource> certificates = new ArrayList<>();
        if (tls != null && tls.peer() != null) {
            add(certificates, context, target.peers(), tls.peer().issuerRef(), peerNames(context));
        }
        if (tls != null && tls.client() != null) {
            add(
                    certificates,
                    context,
                    target.clients(),
                    tls.client().issuerRef(),
                    TlsFiles.clientNames(context));
        }
        return certificates;
    }

    private static List<String> peerNames(RenderContext context) {
        return List.of("*" + TlsFiles.hostSuffix(context));
    }

    private static void add(
            List<GenericKubernetesResource> certificates,
            RenderContext context,
            TlsStage.Side side,
            EnsembleSpec.@Nullable IssuerRef issuer,
            List<String> names) {
        String secret = side.secret();
        if (issuer == null || secret == null) {
            return;
        }
        certificates.add(
                new GenericKubernetesResourceBuilder()
                        .withApiVersion(VERSION)
                        .withKind(KIND)
                        .withMetadata(context.metadata(secret))
                        .addToAdditionalProperties(
                                "spec",
                                Map.of(
                                        "secretName",
                                        secret,
                                        "dnsNames",
                                        names,
                                        "usages",
                                        List.of(
                                                "digital signature",
                                                "key encipherment",
                                                "server auth",
                                                "client auth"),
                                        // Members read private keys only as PKCS #8.
                                        "privateKey",
                                        Map.of(
                                                "algorithm",
                                                "ECDSA",
                                                "encoding",
                                                "PKCS8",
                                                "rotationPolicy",
                                                "Always"),
                                        "issuerRef",
                                        Map.of(
                                                "name",
                                                issuer.name(),
                                                "kind",
                                                issuer.kind(),
                                                "group",
                                                issuer.group())))
                        .build());
    }
}
