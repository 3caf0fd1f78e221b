package dev.ensemble.operator.certificates;

import dev.ensemble.operator.certificates.CertificateIssuer.CertificateAndKey;

import org.jspecify.annotations.Nullable;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/// Content of the two Secrets with an ensemble's keys: the CA's Secret, which only the operator
/// reads, and the members' Secret, which is mounted into their pods.
///
/// @param signingCertificate certificate of the signing CA; null before there is one
/// @param signingKey private key of that CA; null if it is lost. The CA is then still trusted, but
///   cannot sign
/// @param nextCa CA that will sign once all members trust it; null if none is prepared
/// @param previousCas PEM certificates of earlier CAs that are still trusted; empty if there are
///   none
/// @param rotationRequest value of `spec.tls.ca.rotatedAt` that was last acted on; empty if there
///   was none
/// @param trustBundle PEM certificates of the CAs that the members trust, as stored in their Secret
/// @param certificates each member's certificate with its private key, by file name
public record TlsSecrets(
        @Nullable String signingCertificate,
        @Nullable String signingKey,
        @Nullable CertificateAndKey nextCa,
        String previousCas,
        String rotationRequest,
        String trustBundle,
        Map<String, String> certificates) {
    /// File in both Secrets with the trusted CAs.
    public static final String TRUSTED = "ca.crt";

    private static final String CURRENT = "current.crt";
    private static final String CURRENT_KEY = "current.key";
    private static final String NEXT = "next.crt";
    private static final String NEXT_KEY = "next.key";
    private static final String PREVIOUS = "previous.crt";
    private static final String ROTATED_AT = "rotated-at";

    public TlsSecrets {
        certificates = Collections.unmodifiableMap(new TreeMap<>(certificates));
    }

    /// Returns the content of the two Secrets.
    ///
    /// @param ca entries of the CA's Secret; empty if there is none
    /// @param members entries of the members' Secret; empty if there is none
    public static TlsSecrets of(Map<String, String> ca, Map<String, String> members) {
        Map<String, String> leaves = new TreeMap<>(members);
        String bundle = leaves.remove(TRUSTED);
        String next = ca.get(NEXT);
        String nextKey = ca.get(NEXT_KEY);
        return new TlsSecrets(
                ca.get(CURRENT),
                ca.get(CURRENT_KEY),
                next == null || nextKey == null ? null : new CertificateAndKey(next, nextKey),
                ca.getOrDefault(PREVIOUS, ""),
                ca.getOrDefault(ROTATED_AT, ""),
                bundle == null ? "" : bundle,
                leaves);
    }

    /// Returns the entries of the CA's Secret.
    public Map<String, String> caEntries() {
        Map<String, String> entries = new TreeMap<>();
        put(entries, CURRENT, signingCertificate);
        put(entries, CURRENT_KEY, signingKey);
        put(entries, NEXT, nextCa == null ? null : nextCa.certificate());
        put(entries, NEXT_KEY, nextCa == null ? null : nextCa.key());
        put(entries, PREVIOUS, previousCas.isEmpty() ? null : previousCas);
        put(entries, ROTATED_AT, rotationRequest.isEmpty() ? null : rotationRequest);
        return entries;
    }

    /// Returns the entries of the members' Secret.
    public Map<String, String> memberEntries() {
        Map<String, String> entries = new TreeMap<>(certificates);
        entries.put(TRUSTED, trustBundle);
        return entries;
    }

    private static void put(Map<String, String> entries, String key, @Nullable String value) {
        if (value != null) {
            entries.put(key, value);
        }
    }

    /// Returns all CAs that members must trust: the current, the next and the previous ones.
    String allCas() {
        return (signingCertificate == null ? "" : signingCertificate)
                + (nextCa == null ? "" : nextCa.certificate())
                + previousCas;
    }

    /// Returns the CA that can sign; null if its key is lost.
    @Nullable CertificateAndKey signer() {
        return signingCertificate == null || signingKey == null
                ? null
                : new CertificateAndKey(signingCertificate, signingKey);
    }
}
