package dev.ensemble.operator.certificates;

import org.bouncycastle.util.IPAddress;

import java.io.ByteArrayInputStream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.TreeSet;

import javax.security.auth.x500.X500Principal;

/// The fields of a certificate that the operator needs.
///
/// @param fingerprint SHA-256 in hexadecimal, as the servers report it
/// @param subject distinguished name; each CA that the operator creates has a unique one
/// @param issuer distinguished name of the CA that signed it
/// @param names subject alternative names, sorted
public record CertificateInfo(
        String fingerprint,
        String subject,
        String issuer,
        Instant notBefore,
        Instant notAfter,
        List<String> names) {
    private static final int DNS = 2;
    private static final int URI = 6;
    private static final int IP = 7;

    /// Returns whether the certificate has this common name and exactly these alternative names.
    boolean has(String commonName, List<String> alternativeNames) {
        return new X500Principal(subject).equals(new X500Principal("CN=" + commonName))
                && names.equals(
                        alternativeNames.stream()
                                .map(CertificateInfo::canonical)
                                .distinct()
                                .sorted()
                                .toList());
    }

    /// An IPv6 address has many textual forms, and a certificate preserves none of them.
    private static String canonical(String name) {
        return IPAddress.isValid(name) ? InetAddress.ofLiteral(name).getHostAddress() : name;
    }

    /// Returns the certificates in a PEM text; empty if it contains none or cannot be read.
    public static List<CertificateInfo> all(String pem) {
        List<CertificateInfo> all = new ArrayList<>();
        try {
            // The private key comes before the certificates, and Java's reader accepts only
            // certificates.
            int begin = pem.indexOf("-----BEGIN CERTIFICATE-----");
            if (begin < 0) {
                return all;
            }
            byte[] text = pem.substring(begin).getBytes(StandardCharsets.US_ASCII);
            for (var each :
                    CertificateFactory.getInstance("X.509")
                            .generateCertificates(new ByteArrayInputStream(text))) {
                if (each instanceof X509Certificate certificate) {
                    all.add(of(certificate));
                }
            }
        } catch (CertificateException e) {
            all.clear();
        }
        return all;
    }

    static CertificateInfo of(X509Certificate certificate) {
        try {
            return new CertificateInfo(
                    HexFormat.of()
                            .formatHex(
                                    MessageDigest.getInstance("SHA-256")
                                            .digest(certificate.getEncoded())),
                    certificate.getSubjectX500Principal().getName(),
                    certificate.getIssuerX500Principal().getName(),
                    certificate.getNotBefore().toInstant(),
                    certificate.getNotAfter().toInstant(),
                    names(certificate));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("a certificate that was read can be written", e);
        }
    }

    private static List<String> names(X509Certificate certificate)
            throws CertificateParsingException {
        Collection<List<?>> names = certificate.getSubjectAlternativeNames();
        TreeSet<String> sorted = new TreeSet<>();
        if (names != null) {
            for (List<?> name : names) {
                if (name.get(0) instanceof Integer type
                        && (type == DNS || type == URI || type == IP)) {
                    sorted.add(canonical(String.valueOf(name.get(1))));
                }
            }
        }
        return List.copyOf(sorted);
    }
}
