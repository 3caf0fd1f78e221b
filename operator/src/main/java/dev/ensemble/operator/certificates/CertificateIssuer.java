package dev.ensemble.operator.certificates;

import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.CertIOException;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;
import org.jspecify.annotations.Nullable;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;

import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.PBEParameterSpec;

/// Creates CAs and signs certificates, with P-256 keys and SHA-256 signatures.
public final class CertificateIssuer {
    /// Maximum clock skew between two nodes. Certificates are backdated by this much.
    static final Duration CLOCK_SKEW = Duration.ofMinutes(5);

    private static final int SERIAL_BITS = 127;
    private static final int LINE = 64;
    private static final int MAX_NAME = 40;
    private static final String ENCRYPTED = "ENCRYPTED PRIVATE KEY";
    private static final String ENCRYPTION = "PBEWithHmacSHA256AndAES_256";
    private static final int SALT_BYTES = 16;
    private static final int BLOCK_BYTES = 16;
    private static final int ITERATIONS = 2048;

    private final SecureRandom random = new SecureRandom();

    /// A certificate and its private key, both in PEM.
    public record CertificateAndKey(String certificate, String key) {}

    /// Returns a new, self-signed CA.
    ///
    /// @param name name of the ensemble, for display. A random number in the subject distinguishes
    ///   two CAs of one ensemble
    public CertificateAndKey ca(String name, Instant now, Duration life) {
        BigInteger serial = serial();
        String number = serial.toString(36).substring(0, 12);
        X500Name subject = subject(commonName(name) + " authority " + number);
        return make(subject, null, serial, List.of(), now, life);
    }

    /// Returns a certificate with these subject alternative names, signed by a CA.
    public CertificateAndKey leaf(
            CertificateAndKey ca,
            String commonName,
            List<String> names,
            Instant now,
            Duration life) {
        return make(subject(commonName), ca, serial(), names, now, life);
    }

    /// Turns any text into a common name, well below the limit of 64 characters.
    static String commonName(String text) {
        return text.substring(0, Math.min(text.length(), MAX_NAME))
                .replaceAll("[^A-Za-z0-9. -]", "-");
    }

    private static X500Name subject(String commonName) {
        return new X500Name("CN=" + commonName);
    }

    private BigInteger serial() {
        return new BigInteger(SERIAL_BITS, random).setBit(SERIAL_BITS - 1);
    }

    private CertificateAndKey make(
            X500Name subject,
            @Nullable CertificateAndKey ca,
            BigInteger serial,
            List<String> names,
            Instant now,
            Duration life) {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"), random);
            KeyPair keys = generator.generateKeyPair();
            X509Certificate caCertificate = ca == null ? null : certificate(ca);
            PrivateKey signer = ca == null ? keys.getPrivate() : key(ca);
            X500Name issuer =
                    caCertificate == null
                            ? subject
                            : X500Name.getInstance(
                                    caCertificate.getSubjectX500Principal().getEncoded());
            var extensions = new JcaX509ExtensionUtils();
            var builder =
                    new JcaX509v3CertificateBuilder(
                            issuer,
                            serial,
                            Date.from(now.minus(CLOCK_SKEW)),
                            Date.from(now.plus(life)),
                            subject,
                            keys.getPublic());
            builder.addExtension(
                    Extension.basicConstraints, true, new BasicConstraints(caCertificate == null));
            builder.addExtension(
                    Extension.subjectKeyIdentifier,
                    false,
                    extensions.createSubjectKeyIdentifier(keys.getPublic()));
            if (caCertificate == null) {
                builder.addExtension(
                        Extension.keyUsage,
                        true,
                        new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
            } else {
                builder.addExtension(
                        Extension.authorityKeyIdentifier,
                        false,
                        extensions.createAuthorityKeyIdentifier(caCertificate));
                builder.addExtension(
                        Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature));
                builder.addExtension(
                        Extension.extendedKeyUsage,
                        false,
                        new ExtendedKeyUsage(
                                new KeyPurposeId[] {
                                    KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth
                                }));
                builder.addExtension(
                        Extension.subjectAlternativeName,
                        false,
                        new GeneralNames(
                                names.stream()
                                        .map(CertificateIssuer::name)
                                        .toArray(GeneralName[]::new)));
            }
            X509CertificateHolder certificate =
                    builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(signer));
            return new CertificateAndKey(
                    pem("CERTIFICATE", certificate.getEncoded()),
                    pem("PRIVATE KEY", keys.getPrivate().getEncoded()));
        } catch (GeneralSecurityException | OperatorCreationException | CertIOException e) {
            throw new IllegalStateException("cannot issue a certificate: " + e.getMessage(), e);
        } catch (IOException e) {
            throw new IllegalStateException("cannot write a certificate: " + e.getMessage(), e);
        }
    }

    private static GeneralName name(String name) {
        if (IPAddress.isValid(name)) {
            return new GeneralName(GeneralName.iPAddress, name);
        }
        return new GeneralName(
                name.contains("://") ? GeneralName.uniformResourceIdentifier : GeneralName.dNSName,
                name);
    }

    private static X509Certificate certificate(CertificateAndKey pair)
            throws GeneralSecurityException {
        return (X509Certificate)
                CertificateFactory.getInstance("X.509")
                        .generateCertificate(
                                new ByteArrayInputStream(
                                        pair.certificate().getBytes(StandardCharsets.US_ASCII)));
    }

    private static PrivateKey key(CertificateAndKey pair) throws GeneralSecurityException {
        return KeyFactory.getInstance("EC")
                .generatePrivate(new PKCS8EncodedKeySpec(decode(pair.key())));
    }

    private static byte[] decode(String pem) {
        return Base64.getDecoder()
                .decode(pem.replaceAll("-----[A-Z ]+-----", "").replaceAll("\\s", ""));
    }

    /// Returns whether the private key in a PEM text is encrypted with this password; without a
    /// password, whether it is not encrypted.
    static boolean isReadable(String pem, @Nullable String password) {
        String end = "-----END " + ENCRYPTED + "-----";
        int length = pem.indexOf(end);
        if (length < 0 || password == null) {
            return length < 0 && password == null;
        }
        try {
            var key = new EncryptedPrivateKeyInfo(decode(pem.substring(0, length)));
            Cipher cipher = Cipher.getInstance(ENCRYPTION);
            cipher.init(Cipher.DECRYPT_MODE, secretKey(password), key.getAlgParameters());
            return key.getKeySpec(cipher) != null;
        } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
            return false;
        }
    }

    private static SecretKey secretKey(String password) throws GeneralSecurityException {
        return SecretKeyFactory.getInstance(ENCRYPTION)
                .generateSecret(new PBEKeySpec(password.toCharArray()));
    }

    /// Returns a private key, encrypted with PBES2 (PKCS #5).
    ///
    /// @param key PEM text of the key
    /// @param password random, so that few iterations suffice
    String encrypt(String key, String password) {
        try {
            byte[] salt = random(SALT_BYTES);
            var parameters =
                    new PBEParameterSpec(
                            salt, ITERATIONS, new IvParameterSpec(random(BLOCK_BYTES)));
            Cipher cipher = Cipher.getInstance(ENCRYPTION);
            cipher.init(Cipher.ENCRYPT_MODE, secretKey(password), parameters);
            // Java knows the scheme's OID only by this name.
            AlgorithmParameters scheme = AlgorithmParameters.getInstance("PBES2");
            scheme.init(cipher.getParameters().getEncoded());
            return pem(
                    ENCRYPTED,
                    new EncryptedPrivateKeyInfo(scheme, cipher.doFinal(decode(key))).getEncoded());
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException("cannot encrypt a key: " + e.getMessage(), e);
        }
    }

    private byte[] random(int bytes) {
        byte[] made = new byte[bytes];
        random.nextBytes(made);
        return made;
    }

    private static String pem(String type, byte[] encoded) {
        return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
                .formatted(
                        type,
                        Base64.getMimeEncoder(LINE, new byte[] {'\n'}).encodeToString(encoded),
                        type);
    }
}
