package dev.ensemble.operator.resources;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.TlsStage;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.GenericKubernetesResourceBuilder;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// The `Certificate` objects that ask cert-manager for a certificate for the members and one for
/// clients. cert-manager writes each certificate to a Secret of the same name and renews it there;
/// the members use that Secret like one from `spec.tls.*.secretName`.
public final class CertManagerCertificate {
    public static final String VERSION = "cert-manager.io/v1";
    public static final String KIND = "Certificate";

    private static final int MAX_COMMON_NAME = 64;
    private static final Pattern ADDRESS = Pattern.compile("[0-9.]+|.*:.*");

    private CertManagerCertificate() {}

    /// Returns the certificates that the spec asks an issuer for.
    public static List<GenericKubernetesResource> of(RenderContext context) {
        EnsembleSpec.Tls tls = context.spec().tls();
        TlsStage target = context.tlsTarget();
        List<GenericKubernetesResource> certificates = new ArrayList<>();
        if (tls != null && tls.peer() != null) {
            String wildcard = "*" + TlsFiles.hostSuffix(context);
            add(
                    certificates,
                    context,
                    target.peers(),
                    tls.peer().issuerRef(),
                    List.of(wildcard),
                    commonName(tls.peer().commonName(), wildcard, Labels.peers(context.name())));
        }
        if (tls != null && tls.client() != null) {
            String service = Labels.client(context.name());
            add(
                    certificates,
                    context,
                    target.clients(),
                    tls.client().issuerRef(),
                    TlsFiles.clientNames(context),
                    commonName(
                            tls.client().commonName(),
                            service + "." + context.namespace() + ".svc",
                            service));
        }
        return certificates;
    }

    /// Vault and Venafi require a common name, and Java rejects a self-signed certificate without
    /// one.
    private static String commonName(@Nullable String given, String preferred, String shorter) {
        if (given != null) {
            return given;
        }
        return preferred.length() <= MAX_COMMON_NAME ? preferred : shorter;
    }

    private static void add(
            List<GenericKubernetesResource> certificates,
            RenderContext context,
            TlsStage.Side side,
            EnsembleSpec.@Nullable IssuerRef issuer,
            List<String> names,
            String commonName) {
        String secret = side.secret();
        if (issuer == null || secret == null) {
            return;
        }
        Map<String, Object> spec = new TreeMap<>();
        spec.put("secretName", secret);
        spec.put("commonName", commonName);
        spec.put("dnsNames", names.stream().filter(ADDRESS.asMatchPredicate().negate()).toList());
        List<String> addresses = names.stream().filter(ADDRESS.asMatchPredicate()).toList();
        if (!addresses.isEmpty()) {
            spec.put("ipAddresses", addresses);
        }
        spec.put(
                "usages",
                List.of("digital signature", "key encipherment", "server auth", "client auth"));
        // Members read private keys only as PKCS #8.
        spec.put(
                "privateKey",
                Map.of("algorithm", "ECDSA", "encoding", "PKCS8", "rotationPolicy", "Always"));
        spec.put(
                "issuerRef",
                Map.of("name", issuer.name(), "kind", issuer.kind(), "group", issuer.group()));
        ExtraMetadata extra = ExtraMetadata.of(context.spec());
        if (!extra.equals(ExtraMetadata.NONE)) {
            spec.put(
                    "secretTemplate",
                    Map.of("labels", extra.labels(), "annotations", extra.annotations()));
        }
        certificates.add(
                new GenericKubernetesResourceBuilder()
                        .withApiVersion(VERSION)
                        .withKind(KIND)
                        .withMetadata(context.metadata(secret))
                        .addToAdditionalProperties("spec", spec)
                        .build());
    }
}
