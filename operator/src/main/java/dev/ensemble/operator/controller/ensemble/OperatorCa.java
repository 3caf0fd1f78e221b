package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.Labels;
import dev.ensemble.operator.api.TlsStage;
import dev.ensemble.operator.certificates.CertificateIssuer;
import dev.ensemble.operator.certificates.CertificateRotation;
import dev.ensemble.operator.certificates.KeyPasswords;
import dev.ensemble.operator.certificates.TlsSecrets;
import dev.ensemble.operator.kube.Cluster;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.resources.RenderContext;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.Secret;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Keeps the Secrets of the operator's own certificate authority: its key, and the certificates
/// that it signs for members.
final class OperatorCa {
    private final Cluster cluster;
    private final CertificateIssuer issuer;
    private final RenderContext context;
    private final Instant now;

    /// Result of one update.
    ///
    /// @param changes description of the changes; null if there were none
    /// @param rotationWaitsFor what the next step of a rotation waits for; null if no rotation is
    ///   in progress
    /// @param waitsForMembers whether members have to do something for that, such as load a
    ///   certificate
    record UpdateResult(
            @Nullable String changes, @Nullable String rotationWaitsFor, boolean waitsForMembers) {
        static final UpdateResult NOTHING = new UpdateResult(null, null, false);
    }

    OperatorCa(Cluster cluster, CertificateIssuer issuer, RenderContext context, Instant now) {
        this.cluster = cluster;
        this.issuer = issuer;
        this.context = context;
        this.now = now;
    }

    /// Brings the Secrets up to date, as far as that is possible now.
    ///
    /// The authority's Secret is written first. Certificates are signed only after it has been read
    /// back: otherwise members could get certificates of an authority whose key was never stored.
    ///
    /// @param stage TLS stage that the members have, or will have next
    /// @param loaded certificates that members report as loaded
    /// @throws NameConflictException if a Secret of that name belongs to somebody else
    UpdateResult update(TlsStage stage, CertificateRotation.LoadedCertificates loaded) {
        Map<String, List<String>> leaves = context.certificateNames(stage);
        if (leaves.isEmpty()) {
            return UpdateResult.NOTHING;
        }
        KeyPasswords passwords = null;
        Map<String, String> owners = context.keyOwners(stage);
        if (!owners.isEmpty()) {
            passwords = storePasswords(owners.values());
            if (passwords == null) {
                return new UpdateResult(null, "the current version of the passwords' Secret", true);
            }
        }
        List<String> changes = new ArrayList<>();
        EnsembleSpec.Authority authoritySpec =
                context.spec().tls() == null ? null : context.spec().tls().authority();
        CertificateRotation.Requirements want =
                new CertificateRotation.Requirements(
                        context.name() + "." + context.namespace(),
                        leaves,
                        authoritySpec == null || authoritySpec.rotatedAt() == null
                                ? ""
                                : authoritySpec.rotatedAt(),
                        stage.clients().ours()
                                ? Duration.ofSeconds(
                                        authoritySpec == null
                                                ? Duration.ofDays(1).toSeconds()
                                                : authoritySpec.overlapSeconds())
                                : Duration.ZERO,
                        passwords == null || context.tls().podsWithoutPasswordLeft()
                                ? Map.of()
                                : passwords.byFile(owners));
        while (true) {
            Secret authority = readSecret(Labels.authority(context.name()));
            Secret members = readSecret(Labels.keys(context.name()));
            CertificateRotation.Decision next =
                    CertificateRotation.next(
                            issuer,
                            TlsSecrets.of(entries(authority), entries(members)),
                            want,
                            loaded,
                            now);
            Map<String, String> authorityEntries =
                    passwords == null
                            ? next.secrets().authorityEntries()
                            : passwords.addTo(next.secrets().authorityEntries());
            boolean authorityChanged = !authorityEntries.equals(entries(authority));
            boolean membersChanged =
                    !authorityChanged && !next.secrets().memberEntries().equals(entries(members));
            if ((authorityChanged || membersChanged) && next.change() != null) {
                changes.add(next.change());
            }
            if (authorityChanged
                    && !cluster.writeSecret(
                            context.secret(Labels.authority(context.name()), authorityEntries),
                            authority)) {
                return new UpdateResult(
                        null, "the current version of the authority's Secret", true);
            }
            if (authorityChanged && changes.size() <= 2) {
                continue;
            }
            if (membersChanged) {
                cluster.writeSecret(
                        context.secret(Labels.keys(context.name()), next.secrets().memberEntries()),
                        members);
            }
            if (stage.clients().ours()) {
                ConfigMap trusted = context.trustedCertificates(next.secrets().trustBundle());
                if (cluster.apply(trusted, cluster.cached(trusted))) {
                    changes.add("ConfigMap " + trusted.getMetadata().getName());
                }
            }
            return new UpdateResult(
                    changes.isEmpty() ? null : String.join("; ", changes),
                    next.waitingFor(),
                    next.waitsForMembers());
        }
    }

    /// Creates missing passwords. Existing ones stay, since running members keep theirs.
    ///
    /// @param pods names of the pods that need one
    /// @return all passwords; null if somebody else has just changed the Secret
    private @Nullable KeyPasswords storePasswords(Collection<String> pods) {
        String name = Labels.keyPasswords(context.name());
        Secret existing = readSecret(name);
        Map<String, String> entries = entries(existing);
        KeyPasswords passwords =
                KeyPasswords.of(
                        entries.get(KeyPasswords.SEED),
                        entries(readSecret(Labels.authority(context.name())))
                                .get(KeyPasswords.SEED));
        Map<String, String> wanted = new TreeMap<>(entries);
        wanted.putAll(passwords.entries(pods));
        return wanted.equals(entries) || cluster.writeSecret(context.secret(name, wanted), existing)
                ? passwords
                : null;
    }

    private @Nullable Secret readSecret(String name) {
        Secret existing = cluster.readSecret(context.namespace(), name);
        if (existing != null && !isOurs(existing)) {
            throw new Cluster.NameConflictException(existing);
        }
        return existing;
    }

    private boolean isOurs(Secret existing) {
        return existing.getMetadata().getOwnerReferences() != null
                && existing.getMetadata().getOwnerReferences().stream()
                        .anyMatch(each -> each.getUid().equals(context.uid()));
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

    /// {@return the certificates of this authority that members report as loaded}
    static CertificateRotation.LoadedCertificates loadedCertificates(Facts facts) {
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
                        report == null ? null : report.peerCertificate();
                allReported &= peerCertificate != null;
                if (peerCertificate != null) {
                    fingerprints.add(peerCertificate.fingerprint());
                    trusted.add(new TreeSet<>(peerCertificate.trustedFingerprints()));
                }
            }
            if (stage.clients().ours()) {
                Facts.CertificateInUse clientCertificate =
                        report == null ? null : report.clientCertificate();
                allReported &= clientCertificate != null;
                if (clientCertificate != null) {
                    fingerprints.add(clientCertificate.fingerprint());
                }
            }
        }
        return new CertificateRotation.LoadedCertificates(allReported, fingerprints, trusted);
    }
}
