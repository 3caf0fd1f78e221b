package dev.ensemble.operator.certificates;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/// Decides which keys and certificates the Secrets of an ensemble should contain next. Apart from
/// key generation this is a pure function: the Secrets show what was done before, and the members
/// report what they have loaded.
///
/// A CA is rotated in three steps. Each starts when every member has loaded the result of the
/// previous one:
///
/// 1. The members trust the next CA in addition to the current one.
/// 2. The next CA signs, and each member gets a new certificate.
/// 3. The members no longer trust the previous CA.
///
/// So two members always accept each other's certificates, whichever of them has loaded the newest
/// files.
public final class CertificateRotation {
    static final Duration CA_LIFE = Duration.ofDays(5 * 365L);

    /// Rotate a CA this long before it expires.
    static final Duration RENEW_CA_BEFORE = Duration.ofDays(365);

    static final Duration LEAF_LIFE = Duration.ofDays(90);

    /// Renew a member's certificate this long before it expires.
    static final Duration RENEW_LEAF_BEFORE = Duration.ofDays(30);

    private final CertificateIssuer issuer;
    private final Requirements required;
    private final Instant now;
    private boolean waitsForClients;

    /// Requirements of the spec.
    ///
    /// @param name name of the ensemble, for the subject of its certificates
    /// @param certificateNames subject alternative names of each certificate, sorted, by file name
    /// @param rotationRequest a change of this value requests a new CA; empty for no request
    /// @param overlap time between the creation of a new CA and its first signature. Clients need
    ///   it to pick up the CA, since they do not report which CAs they trust
    /// @param passwords password of each private key, by file name; a key without one is not
    ///   encrypted
    /// @param commonName common name of all certificates; null to derive one from name and file
    public record Requirements(
            String name,
            Map<String, List<String>> certificateNames,
            String rotationRequest,
            Duration overlap,
            Map<String, String> passwords,
            @Nullable String commonName) {}

    /// Certificates and CAs that the members report as loaded.
    ///
    /// @param complete whether all members that run or should run have reported
    /// @param inUse fingerprints of the certificates in use, one for each member and kind of
    ///   connection
    /// @param trusted fingerprints of the trusted CAs, one set for each member
    public record LoadedCertificates(
            boolean complete, List<String> inUse, List<Set<String>> trusted) {
        /// No member has reported.
        public static final LoadedCertificates UNKNOWN =
                new LoadedCertificates(false, List.of(), List.of());
    }

    /// The next content of the Secrets.
    ///
    /// @param change human-readable description of the change; null if nothing changes
    /// @param waitingFor what must become true before the next step of a rotation; null if none is
    ///   in progress
    /// @param waitsForMembers whether that is an action of the members, and not only the passing of
    ///   time
    public record Decision(
            TlsSecrets secrets,
            @Nullable String change,
            @Nullable String waitingFor,
            boolean waitsForMembers) {}

    private CertificateRotation(CertificateIssuer issuer, Requirements required, Instant now) {
        this.issuer = issuer;
        this.required = required;
        this.now = now;
    }

    public static Decision next(
            CertificateIssuer issuer,
            TlsSecrets secrets,
            Requirements required,
            LoadedCertificates loaded,
            Instant now) {
        return new CertificateRotation(issuer, required, now).next(secrets, loaded);
    }

    private Decision next(TlsSecrets secrets, LoadedCertificates loaded) {
        List<String> changes = new ArrayList<>();
        String[] waiting = {null};
        TlsSecrets rotated = rotateCa(secrets, loaded, changes, waiting);
        TlsSecrets signed = signMissing(rotated, changes);
        TlsSecrets complete =
                new TlsSecrets(
                        signed.signingCertificate(),
                        signed.signingKey(),
                        signed.nextCa(),
                        signed.previousCas(),
                        signed.rotationRequest(),
                        signed.allCas(),
                        signed.certificates());
        String change =
                changes.isEmpty()
                        ? complete.equals(secrets) ? null : "Restored the certificate files"
                        : String.join("; ", changes);
        return new Decision(complete, change, waiting[0], waiting[0] != null && !waitsForClients);
    }

    private TlsSecrets rotateCa(
            TlsSecrets secrets, LoadedCertificates loaded, List<String> changes, String[] waiting) {
        if (secrets.signingCertificate() == null) {
            CertificateIssuer.CertificateAndKey created = issuer.ca(required.name(), now, CA_LIFE);
            changes.add("Created a certificate authority");
            List<String> trusted = splitBundle(secrets.trustBundle());
            return trusted.isEmpty()
                    ? with(
                            secrets,
                            created.certificate(),
                            created.key(),
                            null,
                            "",
                            required.rotationRequest())
                    // Without the CA's Secret its key is lost, but the members still trust its
                    // certificate.
                    : with(
                            secrets,
                            trusted.getFirst(),
                            null,
                            created,
                            String.join("", trusted.subList(1, trusted.size())),
                            required.rotationRequest());
        }
        CertificateIssuer.CertificateAndKey nextCa = secrets.nextCa();
        if (nextCa != null) {
            String wait = awaitTrust(nextCa, loaded);
            if (wait != null) {
                waiting[0] = wait;
                return secrets;
            }
            changes.add("The new certificate authority signs from now on: every member trusts it");
            return with(
                    secrets,
                    nextCa.certificate(),
                    nextCa.key(),
                    null,
                    secrets.signingCertificate() + secrets.previousCas(),
                    secrets.rotationRequest());
        }
        if (!secrets.previousCas().isEmpty()) {
            String wait = awaitUse(secrets, loaded);
            if (wait != null) {
                waiting[0] = wait;
                return secrets;
            }
            changes.add("The old certificate authority is no longer trusted: no member uses it");
            return with(
                    secrets,
                    secrets.signingCertificate(),
                    secrets.signingKey(),
                    null,
                    "",
                    secrets.rotationRequest());
        }
        boolean requested =
                !required.rotationRequest().isEmpty()
                        && !required.rotationRequest().equals(secrets.rotationRequest());
        if (requested
                || secrets.signingKey() == null
                || endsWithin(secrets.signingCertificate(), RENEW_CA_BEFORE)) {
            changes.add(
                    "Created a new certificate authority, which members trust in"
                            + " addition to the current one");
            CertificateIssuer.CertificateAndKey created = issuer.ca(required.name(), now, CA_LIFE);
            return with(
                    secrets,
                    secrets.signingCertificate(),
                    secrets.signingKey(),
                    created,
                    "",
                    required.rotationRequest());
        }
        return secrets;
    }

    private @Nullable String awaitTrust(
            CertificateIssuer.CertificateAndKey nextCa, LoadedCertificates loaded) {
        CertificateInfo certificate = CertificateInfo.all(nextCa.certificate()).getFirst();
        if (!loaded.complete()
                || !loaded.trusted().stream()
                        .allMatch(each -> each.contains(certificate.fingerprint()))) {
            return "every member to trust the new certificate authority";
        }
        Instant until =
                certificate.notBefore().plus(CertificateIssuer.CLOCK_SKEW).plus(required.overlap());
        waitsForClients = now.isBefore(until);
        return waitsForClients
                ? "clients to learn of the new certificate authority, until " + until
                : null;
    }

    private @Nullable String awaitUse(TlsSecrets secrets, LoadedCertificates loaded) {
        List<String> signed =
                secrets.certificates().values().stream()
                        .flatMap(each -> CertificateInfo.all(each).stream().limit(1))
                        .map(CertificateInfo::fingerprint)
                        .toList();
        boolean all = loaded.complete() && signed.containsAll(loaded.inUse());
        return all
                        && signMissing(secrets, new ArrayList<>())
                                .certificates()
                                .equals(secrets.certificates())
                ? null
                : "every member to use a certificate of the new CA";
    }

    private static TlsSecrets with(
            TlsSecrets secrets,
            @Nullable String signingCertificate,
            @Nullable String signingKey,
            CertificateIssuer.@Nullable CertificateAndKey nextCa,
            String previousCas,
            String rotationRequest) {
        return new TlsSecrets(
                signingCertificate,
                signingKey,
                nextCa,
                previousCas,
                rotationRequest,
                secrets.trustBundle(),
                secrets.certificates());
    }

    private TlsSecrets signMissing(TlsSecrets secrets, List<String> changes) {
        CertificateIssuer.CertificateAndKey signer = secrets.signer();
        if (signer == null) {
            return secrets;
        }
        Map<String, String> certificates = new TreeMap<>();
        List<String> renewed = new ArrayList<>();
        required.certificateNames()
                .forEach((file, names) -> {
                    String existing = secrets.certificates().get(file);
                    String password = required.passwords().get(file);
                    String commonName =
                            required.commonName() != null
                                    ? required.commonName()
                                    : CertificateIssuer.commonName(required.name() + " " + file);
                    if (existing != null
                            && isCurrent(existing, signer, commonName, names)
                            && CertificateIssuer.isReadable(existing, password)) {
                        certificates.put(file, existing);
                    } else {
                        CertificateIssuer.CertificateAndKey created =
                                issuer.leaf(signer, commonName, names, now, LEAF_LIFE);
                        String key =
                                password == null
                                        ? created.key()
                                        : issuer.encrypt(created.key(), password);
                        certificates.put(file, key + created.certificate());
                        renewed.add(file);
                    }
                });
        if (!renewed.isEmpty()) {
            changes.add("Signed " + String.join(", ", renewed));
        }
        return new TlsSecrets(
                secrets.signingCertificate(),
                secrets.signingKey(),
                secrets.nextCa(),
                secrets.previousCas(),
                secrets.rotationRequest(),
                secrets.trustBundle(),
                certificates);
    }

    private boolean isCurrent(
            String leaf,
            CertificateIssuer.CertificateAndKey signer,
            String commonName,
            List<String> names) {
        List<CertificateInfo> existing = CertificateInfo.all(leaf);
        String caName = CertificateInfo.all(signer.certificate()).getFirst().subject();
        return !existing.isEmpty()
                && Objects.equals(existing.getFirst().issuer(), caName)
                && existing.getFirst().has(commonName, names)
                && !endsWithin(leaf, RENEW_LEAF_BEFORE);
    }

    private boolean endsWithin(String pem, Duration remaining) {
        return CertificateInfo.all(pem).stream()
                .limit(1)
                .anyMatch(each -> now.isAfter(each.notAfter().minus(remaining)));
    }

    /// Splits a PEM bundle into its certificates.
    private static List<String> splitBundle(String bundle) {
        List<String> each = new ArrayList<>();
        for (String part : bundle.split("(?=-----BEGIN CERTIFICATE-----)", -1)) {
            if (part.startsWith("-----BEGIN CERTIFICATE-----")) {
                each.add(part);
            }
        }
        return each;
    }
}
