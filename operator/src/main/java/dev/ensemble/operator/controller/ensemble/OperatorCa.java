package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.TlsStage;
import dev.ensemble.operator.certificates.CertificateIssuer;
import dev.ensemble.operator.certificates.CertificateRotation;
import dev.ensemble.operator.certificates.KeyPasswords;
import dev.ensemble.operator.certificates.TlsSecrets;
import dev.ensemble.operator.kube.ApiErrors;
import dev.ensemble.operator.kube.ClusterReader;
import dev.ensemble.operator.kube.ClusterSnapshot;
import dev.ensemble.operator.kube.ClusterWriter;
import dev.ensemble.operator.kube.Ownership;
import dev.ensemble.operator.kube.ServerSideApply;
import dev.ensemble.operator.plan.CertificateFacts;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Facts.Diagnosis;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// The Secrets of the operator's own CA: its key, the certificates that it signs for members, and
/// the passwords of their private keys.

record OperatorCa(
        ClusterReader reader, CertificateIssuer issuer, RenderContext context, Instant now) {

    /// @param existing the Secret as it was read; null if there is none
    record Write(Secret desired, @Nullable Secret existing) {}

    /// The next content of the Secrets.
    ///
    /// @param writes the Secrets that change, in the order in which they must be stored
    /// @param description what changes, for an event; null if no certificate does
    /// @param published the ConfigMap with the CAs that clients must trust, if they need one
    /// @param rotationWaitsFor what the next step of a rotation waits for; null if there is none
    /// @param problem why the operator cannot use the Secrets; null if it can
    record Update(
            List<Write> writes,
            @Nullable String description,
            List<HasMetadata> published,
            @Nullable String rotationWaitsFor,
            boolean waitsForMembers,
            @Nullable Diagnosis problem) {
        static final Update NONE = new Update(List.of(), null, List.of(), null, false, null);

        static Update blocked(Diagnosis problem) {
            return new Update(List.of(), null, List.of(), null, false, problem);
        }

        CertificateFacts.Ca facts(ClusterSnapshot snapshot, RenderContext context) {
            boolean newToPods =
                    !snapshot.createsPodsWithPassword()
                            && (snapshot.members() == null
                                    || !context.keyOwners(context.tls().stage()).isEmpty());
            return new CertificateFacts.Ca(
                    !writes.isEmpty(), rotationWaitsFor, waitsForMembers, problem, newToPods);
        }

        /// Stores the Secrets, and returns false at the first one that has changed since it was
        /// read. Members therefore never get certificates of a CA whose key was not stored.
        boolean store(ClusterWriter writer) {
            for (Write write : writes) {
                if (!writer.writeSecret(write.desired(), write.existing())) {
                    return false;
                }
            }
            return true;
        }
    }

    /// Reads the Secrets and computes their next content. Nothing is written.
    ///
    /// @param stage TLS stage that the members have, or will have next
    /// @param loaded certificates that members report as loaded
    Update prepare(TlsStage stage, CertificateRotation.LoadedCertificates loaded) {
        if (context.certificateNames(stage).isEmpty()) {
            return Update.NONE;
        }
        List<String> names = new ArrayList<>(List.of(caName(), Labels.keys(context.name())));
        if (!context.keyOwners(stage).isEmpty()) {
            names.add(Labels.keyPasswords(context.name()));
        }
        Map<String, Secret> stored = new TreeMap<>();
        for (String name : names) {
            Secret secret;
            try {
                secret = reader.secret(context.namespace(), name);
            } catch (KubernetesClientException e) {
                if (ApiErrors.isForbidden(e)) {
                    return Update.blocked(ApiErrors.diagnose(e));
                }
                throw e;
            }
            if (secret != null) {
                if (!Ownership.isOurs(secret, context.secret(name, Map.of()))) {
                    return Update.blocked(Ownership.conflict(secret));
                }
                stored.put(name, secret);
            }
        }
        return next(stage, loaded, stored);
    }

    private Update next(
            TlsStage stage,
            CertificateRotation.LoadedCertificates loaded,
            Map<String, Secret> stored) {
        String keysName = Labels.keys(context.name());
        Map<String, String> ca = entries(stored.get(caName()));
        Map<String, String> owners = context.keyOwners(stage);
        Map<String, Map<String, String>> content = new LinkedHashMap<>();

        KeyPasswords passwords = null;
        if (!owners.isEmpty()) {
            // Existing passwords stay, because running members keep theirs.
            String name = Labels.keyPasswords(context.name());
            Map<String, String> entries = entries(stored.get(name));
            passwords = KeyPasswords.of(entries.get(KeyPasswords.SEED), ca.get(KeyPasswords.SEED));
            entries.putAll(passwords.entries(owners.values()));
            content.put(name, entries);
        }
        CertificateRotation.Decision next =
                CertificateRotation.next(
                        issuer,
                        TlsSecrets.of(ca, entries(stored.get(keysName))),
                        requirements(stage, passwords),
                        loaded,
                        now);
        TlsSecrets secrets = next.secrets();
        content.put(
                caName(),
                passwords == null ? secrets.caEntries() : passwords.addTo(secrets.caEntries()));
        content.put(keysName, secrets.memberEntries());

        List<Write> writes = new ArrayList<>();
        content.forEach((name, entries) -> {
            Secret desired = secret(name, entries);
            if (!isCurrent(stored.get(name), desired)) {
                writes.add(new Write(desired, stored.get(name)));
            }
        });
        return new Update(
                writes,
                writes.isEmpty() ? null : next.change(),
                stage.clients().ours()
                        ? List.of(context.trustedCertificates(secrets.trustBundle()))
                        : List.of(),
                next.waitingFor(),
                next.waitsForMembers(),
                null);
    }

    private CertificateRotation.Requirements requirements(
            TlsStage stage, @Nullable KeyPasswords passwords) {
        EnsembleSpec.Authority spec =
                context.spec().tls() == null ? null : context.spec().tls().authority();
        Duration overlap =
                spec == null ? Duration.ofDays(1) : Duration.ofSeconds(spec.overlapSeconds());
        return new CertificateRotation.Requirements(
                context.name() + "." + context.namespace(),
                context.certificateNames(stage),
                spec == null || spec.rotatedAt() == null ? "" : spec.rotatedAt(),
                stage.clients().ours() ? overlap : Duration.ZERO,
                passwords == null || context.tls().podsWithoutPasswordLeft()
                        ? Map.of()
                        : passwords.byFile(context.keyOwners(stage)),
                context.commonName(stage));
    }

    /// The annotation is a hash of the desired metadata. It reveals that an adopted Secret needs
    /// its new owner, or that labels in the spec have changed, regardless of what other tools have
    /// added.
    private Secret secret(String name, Map<String, String> entries) {
        Secret secret = context.secret(name, entries);
        return new SecretBuilder(secret)
                .editMetadata()
                .addToAnnotations(
                        Labels.REVISION, ServerSideApply.hash(context.secret(name, Map.of())))
                .endMetadata()
                .build();
    }

    private static boolean isCurrent(@Nullable Secret existing, Secret desired) {
        return existing != null
                && entries(existing).equals(entries(desired))
                && Ownership.hasOwner(existing, desired)
                && Objects.equals(
                        ClusterSnapshot.annotation(existing, Labels.REVISION),
                        ClusterSnapshot.annotation(desired, Labels.REVISION));
    }

    private String caName() {
        return Labels.authority(context.name());
    }

    private static Map<String, String> entries(@Nullable Secret secret) {
        Map<String, String> entries = new TreeMap<>();
        if (secret != null && secret.getData() != null) {
            secret.getData()
                    .forEach((key, value) ->
                            entries.put(
                                    key,
                                    new String(
                                            Base64.getDecoder().decode(value),
                                            StandardCharsets.UTF_8)));
        }
        return entries;
    }

    /// Returns the certificates of this CA that members report as loaded.
    static CertificateRotation.LoadedCertificates loaded(Facts facts) {
        TlsStage stage = facts.tls().current();
        boolean allReported = true;
        List<String> fingerprints = new ArrayList<>();
        List<Set<String>> trusted = new ArrayList<>();
        for (Facts.Member member : facts.allMembers()) {
            boolean hasPod = member.pod() != null;
            boolean isExpected =
                    facts.expectedMembers().contains(member) && !facts.goal().hibernate();
            if (!hasPod && !isExpected) {
                continue;
            }
            Facts.MemberReport report = member.report();
            if (stage.peers().ours()) {
                Facts.CertificateInUse peerCertificate =
                        report == null ? null : report.certificates().peerCertificate();
                allReported &= peerCertificate != null;
                if (peerCertificate != null) {
                    fingerprints.add(peerCertificate.fingerprint());
                    trusted.add(new TreeSet<>(peerCertificate.trustedFingerprints()));
                }
            }
            if (stage.clients().ours()) {
                Facts.CertificateInUse clientCertificate =
                        report == null ? null : report.certificates().clientCertificate();
                allReported &= clientCertificate != null;
                if (clientCertificate != null) {
                    fingerprints.add(clientCertificate.fingerprint());
                }
            }
        }
        return new CertificateRotation.LoadedCertificates(allReported, fingerprints, trusted);
    }
}
