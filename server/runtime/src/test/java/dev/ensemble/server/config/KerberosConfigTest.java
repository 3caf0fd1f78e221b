package dev.ensemble.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.util.Objects.requireNonNull;

import dev.ensemble.server.auth.kerberos.KerberosSettings;
import dev.ensemble.server.auth.login.KerberosLogin;
import dev.ensemble.server.auth.login.PasswordLogin;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/// The keys and JAAS sections of Kerberos and of SASL logins.
final class KerberosConfigTest {
    private static final String KRB5 = " { com.sun.security.auth.module.Krb5LoginModule required ";
    private static final String DIGEST =
            " { org.apache.zookeeper.server.auth.DigestLoginModule required ";
    private static final String SERVER =
            "Server" + KRB5 + "useKeyTab=true keyTab=\"FILE:/k\" principal=\"zk/h@R\"; };\n";
    private static final String LEARNER =
            "QuorumLearner" + DIGEST + "username=\"u\" password=\"p\"; };\n";
    private static final String OWN_KEYS = "kerberos.principal=zk/_HOST@R\nkerberos.keytab=/k\n";
    private static final String QUORUM_SASL =
            "quorum.auth.enableSasl=true\nquorum.auth.serverRequireSasl=true\n";

    @TempDir Path directory;

    private Config load(String lines) throws Exception {
        String members =
"""
initLimit=5
syncLimit=2
server.1=One.Example:1:2
server.2=two.example:1:2
server.3=three.example:1:2
""";
        return Config.load(
                Files.writeString(
                        directory.resolve("zoo.cfg"),
                        "dataDir=/d\nclientPort=2181\n" + members + lines),
                OptionalInt.of(1));
    }

    private String jaasFile(String text) throws IOException {
        return Files.writeString(directory.resolve("jaas.conf"), text).toString();
    }

    private String jaas(String text) throws IOException {
        return LoginConfig.JAAS_FILE + "=" + jaasFile(text) + "\n";
    }

    private static void assertRejected(String part, Executable action) {
        String message = "" + assertThrows(InvalidConfig.class, action).getMessage();
        assertTrue(message.contains(part), message);
    }

    private static void assertWarns(String part, Config config) {
        assertTrue(
                config.warnings().stream().anyMatch(each -> each.contains(part)),
                config.warnings()::toString);
    }

    @Test
    void serverSectionOfZooKeeperIsRead() throws Exception {
        Config config =
                load(
                        jaas(SERVER)
                                + "kerberos.removeHostFromPrincipal=true\n"
                                + "java.security.krb5.conf=/c\n");
        KerberosSettings kerberos = requireNonNull(config.auth().kerberos());
        assertEquals("zk/h@R", kerberos.principal().toString());
        assertEquals(Path.of("/k"), kerberos.keytab());
        assertEquals("/c", kerberos.krb5().file());
        assertEquals("a@R", kerberos.names().identity("a/b@R", "R"));
        assertEquals(List.of(), config.warnings());
    }

    @Test
    void hostPlaceholderIsTheMembersOwnHost() throws Exception {
        assertEquals(
                "zk/one.example@R",
                requireNonNull(load(OWN_KEYS).auth().kerberos()).principal().toString());
    }

    @Test
    void flagsAreReadAsZooKeeperReadsThem() throws Exception {
        Config config = load(OWN_KEYS + "kerberos.removeRealmFromPrincipal=True\n");
        assertEquals("a@R", requireNonNull(config.auth().kerberos()).names().identity("a@R", "R"));
        assertWarns("True means false", config);
        assertWarns("Kerberos is off", load("kerberos.removeHostFromPrincipal=true\n"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    kerberos.principal=zk@R         | invalid kerberos.principal 'zk@R': expected SERVICE/HOST@REALM
                    kerberos.keytab=                | kerberos.keytab is not set
                    security.auth_to_local=RULE:[1] | invalid security.auth_to_local: expected DEFAULT or RULE
                    """)
    void invalidValuesAreRejected(String line, String part) {
        assertRejected(part, () -> load(OWN_KEYS + line));
    }

    @Test
    void unusableSectionsAreRejected() {
        assertRejected(
                "must have useKeyTab=true",
                () -> load(jaas("Server" + KRB5 + "useTicketCache=true; };")));
        assertRejected("'*': expected SERVICE", () -> load(jaas(SERVER.replace("zk/h@R", "*"))));
        assertRejected("remove one", () -> load(jaas(SERVER) + OWN_KEYS));
    }

    @Test
    void quorumPortIsNotOpenedSilently() throws Exception {
        String lines = jaas(SERVER + LEARNER) + QUORUM_SASL;
        assertRejected("quorum.auth.mirrorOnly=true", () -> load(lines));
        Config accepted = load(lines + "quorum.auth.mirrorOnly=true\n");
        assertWarns("members do not authenticate each other", accepted);
        assertEquals(
                new PasswordLogin(PasswordLogin.Port.QUORUM, "u", "p"),
                accepted.auth().mirrorLogin());

        String tls =
"""
sslQuorum=true
ssl.quorum.keyStore.location=/k.pem
ssl.quorum.trustStore.location=/t.pem
""";
        assertEquals(List.of(), load(lines + tls).warnings());
        assertRejected("mirrorOnly", () -> load(lines + tls + "portUnification=true\n"));
    }

    @Test
    void mirrorLogsInOnlyWhereAFollowerWould() throws Exception {
        String lines = jaas(SERVER) + "quorum.auth.enableSasl=true\n";
        assertNull(load(lines).auth().mirrorLogin());
        assertRejected(
                "must have a section QuorumLearner",
                () -> load(lines + "quorum.auth.learnerRequireSasl=true\n"));
        Config member = load(OWN_KEYS + "java.security.krb5.conf=/a\n");
        assertRejected("invalid key 'x'", () -> LoginConfig.ofMirror(Map.of("x", "y"), member));
        assertRejected(
                "a process has one krb5.conf",
                () -> LoginConfig.ofMirror(Map.of("java.security.krb5.conf", "/b"), member));
    }

    @Test
    void clientLoginFollowsZooKeepersKeys() throws Exception {
        Map<String, String> flags =
                Map.of(
                        LoginConfig.JAAS_FILE,
                        jaasFile(SERVER + "Mine" + KRB5 + "useTicketCache=true; };"));
        assertNull(LoginConfig.ofClient(null, Map.of(), flags, false));
        Path file = directory.resolve("client.cfg");
        Files.writeString(file, "zookeeper.sasl.clientconfig=Mine\n");
        assertInstanceOf(KerberosLogin.class, LoginConfig.ofClient(file, Map.of(), flags, false));
        Files.writeString(file, "zookeeper.sasl.clientconfig=Mine\nzookeeper.sasl.client=false\n");
        assertNull(LoginConfig.ofClient(file, Map.of(), flags, false));
    }
}
