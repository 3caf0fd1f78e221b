package dev.ensemble.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;

/// Stores of every type are loaded, and errors name the configuration key and the problem.
final class KeyStoresTest {
    @TempDir private Path directory = Path.of("");
    private TestCa ca;
    private TestCa.Issued issued;

    @BeforeEach
    void makeStores() throws Exception {
        ca = new TestCa("authority");
        issued = ca.issue("CN=server", "dns:localhost");
        issued.pem(directory.resolve("own.pem"));
        issued.pair(directory, "tls");
        issued.store(directory.resolve("own.jks"), "JKS", "secret");
        issued.store(directory.resolve("own.p12"), "PKCS12", "secret");
        ca.pem(directory.resolve("trusted.pem"));
        ca.trustStore(directory.resolve("trusted.jks"), "JKS", "secret");
        ca.trustStore(directory.resolve("trusted.p12"), "PKCS12", "secret");
        Files.writeString(directory.resolve("password"), "secret\n");
    }

    private TlsSettings settings(TlsSettings.Store keys, TlsSettings.@Nullable Store trusted) {
        return new TlsSettings(
                "ssl.",
                keys,
                trusted,
                new TlsSettings.Algorithms(List.of("TLSv1.3"), List.of()),
                trusted == null ? ClientAuth.NONE : ClientAuth.NEED,
                TlsSettings.Revocation.NONE,
                true,
                false,
                new TlsSettings.Handshakes(5000, 0),
                false);
    }

    private TlsSettings.Store store(
            String key, String file, String type, @Nullable String password) {
        return new TlsSettings.Store(key, directory.resolve(file), type, password, null);
    }

    private String rejection(TlsSettings settings) {
        String message = assertThrows(TlsFailure.class, () -> Tls.load(settings)).getMessage();
        assertFalse(Objects.requireNonNull(message).contains("secret"), message);
        return message;
    }

    @ParameterizedTest
    @CsvSource({
        "own.pem, PEM, trusted.pem, PEM,",
        "tls.crt, PEM, trusted.pem, PEM,",
        "own.jks, JKS, trusted.jks, JKS, secret",
        "own.p12, PKCS12, trusted.p12, PKCS12, secret",
        "own.p12, PKCS12, trusted.pem, PEM, secret",
    })
    void everyTypeIsLoaded(
            String keys, String keyType, String trusted, String trustType, String password)
            throws Exception {
        Tls tls =
                Tls.load(
                        settings(
                                store("ssl.keyStore.", keys, keyType, password),
                                store("ssl.trustStore.", trusted, trustType, password)));
        assertEquals(issued.certificate(), tls.certificate());
    }

    @Test
    void aPasswordCanBeInAFile() throws Exception {
        var fromFile =
                new TlsSettings.Store(
                        "ssl.keyStore.",
                        directory.resolve("own.p12"),
                        "PKCS12",
                        "not this one",
                        directory.resolve("password"));
        assertEquals(issued.certificate(), Tls.load(settings(fromFile, null)).certificate());
        var missing =
                new TlsSettings.Store(
                        "ssl.keyStore.",
                        directory.resolve("own.p12"),
                        "PKCS12",
                        null,
                        directory.resolve("nowhere"));
        assertEquals(
                "ssl.keyStore.passwordPath="
                        + directory.resolve("nowhere")
                        + " cannot be used: "
                        + directory.resolve("nowhere")
                        + " does not exist",
                rejection(settings(missing, null)));
    }

    @Test
    void aPrivateKeyMayBeEncrypted() throws Exception {
        issued.encryptedPem(directory.resolve("own.pem"), "secret");
        assertEquals(
                issued.certificate(),
                Tls.load(settings(store("ssl.keyStore.", "own.pem", "PEM", "secret"), null))
                        .certificate());
        assertTrue(
                rejection(settings(store("ssl.keyStore.", "own.pem", "PEM", "sekret"), null))
                        .contains("the password of the private key is wrong"));
    }

    @ParameterizedTest
    @CsvSource({"own.jks, JKS", "own.p12, PKCS12"})
    void errorNamesTheWrongPassword(String file, String type) {
        assertEquals(
                "ssl.keyStore.location="
                        + directory.resolve(file)
                        + " cannot be used: the password in ssl.keyStore.password is wrong",
                rejection(settings(store("ssl.keyStore.", file, type, "sekret"), null)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"PEM", "JKS", "PKCS12"})
    void errorNamesTheMissingFile(String type) {
        assertEquals(
                "ssl.keyStore.location="
                        + directory.resolve("nowhere")
                        + " cannot be used: "
                        + directory.resolve("nowhere")
                        + " does not exist (read as "
                        + type
                        + ")",
                rejection(settings(store("ssl.keyStore.", "nowhere", type, "secret"), null)));
    }

    @Test
    void keyStoreWithoutPrivateKeyIsRejected() throws Exception {
        assertTrue(
                rejection(settings(store("ssl.keyStore.", "trusted.pem", "PEM", null), null))
                        .endsWith("there is no private key in it"));
        assertTrue(
                rejection(settings(store("ssl.keyStore.", "trusted.p12", "PKCS12", "secret"), null))
                        .endsWith("there is no private key in it"));
        Files.writeString(
                directory.resolve("old.pem"),
                TestCa.block("EC PRIVATE KEY", new byte[] {1})
                        + TestCa.block("CERTIFICATE", issued.certificate().getEncoded()));
        assertTrue(
                rejection(settings(store("ssl.keyStore.", "old.pem", "PEM", null), null))
                        .contains("openssl pkcs8 -topk8"));
    }

    @Test
    void keyMustMatchItsCertificate() throws Exception {
        ca.issue("CN=server").pair(directory, "other");
        Files.copy(
                directory.resolve("other.key"),
                directory.resolve("tls.key"),
                StandardCopyOption.REPLACE_EXISTING);
        assertTrue(
                rejection(settings(store("ssl.keyStore.", "tls.crt", "PEM", null), null))
                        .endsWith("its private key does not match its first certificate"));
    }

    @Test
    void anEmptyTrustStoreIsRejected() throws Exception {
        Files.writeString(directory.resolve("trusted.pem"), "nothing\n");
        assertEquals(
                "ssl.trustStore.location="
                        + directory.resolve("trusted.pem")
                        + " cannot be used: there is no certificate in it",
                rejection(
                        settings(
                                store("ssl.keyStore.", "own.pem", "PEM", null),
                                store("ssl.trustStore.", "trusted.pem", "PEM", null))));
    }

    @Test
    void unknownProtocolsAndCiphersAreNamed() {
        TlsSettings from = settings(store("ssl.keyStore.", "own.pem", "PEM", null), null);
        assertTrue(
                rejection(with(from, List.of("TLSv1.3", "TLSv9"), List.of()))
                        .startsWith(
                                "ssl.enabledProtocols=TLSv1.3,TLSv9 cannot be used: TLSv9 is"
                                        + " unknown; this Java knows"));
        assertTrue(
                rejection(with(from, List.of("TLSv1.3"), List.of("TLS_NONE")))
                        .startsWith("ssl.ciphersuites=TLS_NONE cannot be used"));
    }

    private static TlsSettings with(
            TlsSettings from, List<String> protocols, List<String> ciphers) {
        return new TlsSettings(
                from.prefix(),
                from.keyStore(),
                from.trustStore(),
                new TlsSettings.Algorithms(protocols, ciphers),
                from.clientAuth(),
                from.revocation(),
                from.verifyServer(),
                from.verifyClient(),
                from.handshakes(),
                from.reload());
    }

    @ParameterizedTest
    @CsvSource({
        "dns:zk-1.example, zk-1.example, true",
        "dns:zk-1.example, ZK-1.Example., true",
        "dns:zk-1.example, zk-2.example, false",
        "dns:*.zk.example, zk-1.zk.example, true",
        "dns:*.zk.example, a.zk-1.zk.example, false",
        "dns:*.zk.example, zk.example, false",
        "ip:10.0.0.1, 10.0.0.1, true",
        "ip:10.0.0.1, 10.0.0.2, false",
        "dns:10.0.0.1, 10.0.0.1, false",
        "uri:ensemble://e/1, server, false",
        ", server, true",
        ", other, false",
    })
    void certificateMatchesOnlyNamedHosts(String name, String host, boolean matches)
            throws Exception {
        var certificate =
                name == null
                        ? issued("CN=server,O=tests")
                        : ca.issue("CN=server,O=tests", name).certificate();
        assertEquals(matches, CertificateNames.of(certificate).hasHost(host));
    }

    private X509Certificate issued(String subject) throws Exception {
        return ca.issue(subject).certificate();
    }
}
