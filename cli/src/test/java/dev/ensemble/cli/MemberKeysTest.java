package dev.ensemble.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;

import dev.ensemble.operator.api.EnsembleSpec;
import dev.ensemble.operator.api.TlsStage;
import dev.ensemble.operator.certificates.CertificateIssuer;
import dev.ensemble.operator.certificates.CertificateRotation;
import dev.ensemble.operator.certificates.KeyPasswords;
import dev.ensemble.operator.certificates.TlsSecrets;
import dev.ensemble.operator.resources.PvcTemplate;
import dev.ensemble.operator.resources.RenderContext;
import dev.ensemble.operator.resources.ZooCfg;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.tls.Tls;
import dev.ensemble.server.tls.TlsFailure;
import dev.ensemble.server.tls.TlsSettings;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;

/// Servers can read the keys and the `zoo.cfg` that the operator generates, and each can read only
/// its own key.
final class MemberKeysTest {
    private static final String MOUNTED = "/etc/ensemble-tls";

    @TempDir private Path directory = Path.of("");

    @Test
    void memberCanReadOnlyItsOwnKey() throws Exception {
        EnsembleSpec spec =
                new ObjectMapper(new YAMLFactory())
                        .readValue("tls: {peer: {}, client: {}}", EnsembleSpec.class);
        RenderContext context =
                new RenderContext(
                        "orders",
                        "shop",
                        "uid",
                        spec,
                        "id",
                        null,
                        3,
                        PvcTemplate.of(spec),
                        new RenderContext.OperatorDefaults("server", "1", null, "PEM\n"));
        TlsStage stage = context.tls().stage();
        Map<String, String> owners = context.keyOwners(stage);
        KeyPasswords passwords = KeyPasswords.of(null, null);
        Files.createDirectories(directory.resolve("own"));
        for (Map.Entry<String, String> file : sign(context, passwords.byFile(owners)).entrySet()) {
            Files.writeString(directory.resolve("own").resolve(file.getKey()), file.getValue());
        }
        String text = context.zooCfg().text().replace(MOUNTED, directory.toString());
        assertTrue(text.contains("sslQuorum=true\n"), text);
        Path config = Files.writeString(directory.resolve("zoo.cfg"), text);

        Map<String, String> mounted = passwords.entries(owners.values());
        Files.writeString(
                directory.resolve("password"), Objects.requireNonNull(mounted.get("orders-1")));
        Config second = Config.load(config, OptionalInt.of(2));
        TlsSettings members = Objects.requireNonNull(second.tls().members());
        TlsSettings clients = Objects.requireNonNull(second.tls().clients());
        assertEquals(Tls.load(members).certificate(), Tls.load(clients).certificate());
        TlsSettings first =
                Objects.requireNonNull(Config.load(config, OptionalInt.of(1)).tls().members());
        assertThrows(TlsFailure.class, () -> Tls.load(first));
    }

    /// Returns the files that the members mount.
    private static Map<String, String> sign(RenderContext context, Map<String, String> passwords) {
        var issuer = new CertificateIssuer();
        var want =
                new CertificateRotation.Requirements(
                        "orders.shop",
                        context.certificateNames(context.tls().stage()),
                        "",
                        Duration.ZERO,
                        passwords,
                        null);
        TlsSecrets secrets = TlsSecrets.of(Map.of(), Map.of());
        for (int i = 0; i < 2; i++) {
            secrets =
                    CertificateRotation.next(
                                    issuer,
                                    secrets,
                                    want,
                                    CertificateRotation.LoadedCertificates.UNKNOWN,
                                    Instant.now())
                            .secrets();
        }
        return secrets.memberEntries();
    }

    /// The operator compares the two hashes to see whether a member has loaded the configuration.
    @Test
    void operatorAndServerComputeTheSameHash() throws Exception {
        ZooCfg file =
                ZooCfg.of(
                        new ZooCfg.HostSettings(
                                directory.toString(),
                                null,
                                8080,
                                7000,
                                directory.resolve("token").toString(),
                                null),
                        Map.of(
                                "maxClientCnxns",
                                " 7 ",
                                "zookeeper.jute.maxbuffer",
                                "2000000",
                                "DigestAuthenticationProvider.superDigest",
                                "super:aGFzaA==",
                                "clientPort",
                                "2181"),
                        ZooCfg.voters("orders", "shop", 1, 3),
                        ZooCfg.Bootstrap.UNANIMOUS,
                        "id");
        Path config = Files.writeString(directory.resolve("zoo.cfg"), file.text());
        assertEquals(Config.load(config, OptionalInt.of(1)).hash(), file.hash());
    }
}
