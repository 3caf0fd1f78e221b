package dev.ensemble.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.testkit.FreePorts;
import dev.ensemble.server.testkit.Pause;
import dev.ensemble.server.tls.TestCa;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.function.Predicate;

import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/// The keys for TLS between members, and the admin port of the first of three members, in this
/// process. [TlsMigrationIT] moves an ensemble to TLS.
@Timeout(600)
final class QuorumTlsTest {
    private static final int SIZE = 3;

    @TempDir private Path directory = Path.of("");

    private @Nullable ServerNode node;

    @BeforeEach
    void makeKeys() throws Exception {
        var ca = new TestCa("authority");
        ca.pem(directory.resolve("ca.pem"));
        ca.trustStore(directory.resolve("ca.jks"), "JKS", "secret");
        ca.issue("CN=zk-1", "ip:127.0.0.1").pair(directory, "zk-1");
        ca.issue("CN=admin").store(directory.resolve("admin.p12"), "PKCS12", "secret");
    }

    @AfterEach
    void stop() {
        if (node != null) {
            node.close();
        }
    }

    private void start(String tls) throws Exception {
        int[] ports = FreePorts.take(2 * SIZE);
        var text = new StringBuilder();
        text.append("dataDir=").append(directory.resolve("d")).append('\n');
        text.append(
                """
                tickTime=500
                initLimit=60
                syncLimit=20
                heartbeatTimeoutMillis=5000
                failoverWarmup=false
                admin.serverAddress=127.0.0.1
                admin.serverPort=0
                """);
        for (int i = 1; i <= SIZE; i++) {
            text.append("server.").append(i).append("=127.0.0.1:").append(ports[i - 1]);
            text.append(":1:participant;127.0.0.1:").append(ports[SIZE + i - 1]).append('\n');
        }
        text.append("ssl.quorum.keyStore.location=")
                .append(directory.resolve("zk-{myid}.crt"))
                .append('\n');
        text.append("ssl.quorum.trustStore.location=")
                .append(directory.resolve("ca.pem"))
                .append('\n');
        text.append(tls);
        Path file = Files.writeString(directory.resolve("zoo.cfg"), text);
        node = ServerNode.start(Config.load(file, OptionalInt.of(1)));
    }

    private int adminPort() {
        return Objects.requireNonNull(node).ports().admin();
    }

    private SSLContext context(boolean withKey) throws Exception {
        KeyStore keys = load("admin.p12", "PKCS12");
        var keyManagers = KeyManagerFactory.getInstance("SunX509");
        keyManagers.init(keys, "secret".toCharArray());
        var trustManagers = TrustManagerFactory.getInstance("PKIX");
        trustManagers.init(load("ca.jks", "JKS"));
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(
                withKey ? keyManagers.getKeyManagers() : null,
                trustManagers.getTrustManagers(),
                null);
        return context;
    }

    private KeyStore load(String name, String type) throws Exception {
        KeyStore store = KeyStore.getInstance(type);
        try (InputStream in = Files.newInputStream(directory.resolve(name))) {
            store.load(in, "secret".toCharArray());
        }
        return store;
    }

    private int status(String scheme, boolean withKey) throws Exception {
        URI uri = URI.create(scheme + "://127.0.0.1:" + adminPort() + "/livez");
        try (HttpClient http = HttpClient.newBuilder().sslContext(context(withKey)).build()) {
            return http.send(
                            HttpRequest.newBuilder(uri).build(),
                            HttpResponse.BodyHandlers.ofString())
                    .statusCode();
        }
    }

    @Test
    void theAdminPortSpeaksHttpsToo() throws Exception {
        start("admin.portUnification=true\n");
        assertEquals(200, status("http", false));
        assertEquals(200, status("https", false));
    }

    @Test
    void theAdminPortSpeaksHttpsOnly() throws Exception {
        start("admin.forceHttps=true\nadmin.needClientAuth=true\n");
        assertThrows(IOException.class, () -> status("http", false));
        assertThrows(IOException.class, () -> status("https", false));
        assertEquals(200, status("https", true));
    }

    @Test
    void aCertificateIsAnIdentityForTheAdminPort() throws Exception {
        start(
                "admin.portUnification=true\nadmin.needClientAuth=true\nauthProvider.1="
                        + "org.apache.zookeeper.server.auth.X509AuthenticationProvider\n");
        assertEquals("Not authenticated", command("http", false).get("error"));
        Map<String, Object> answer = command("https", true);
        assertEquals(7, answer.get("tracemask"), answer::toString);

        URI caller = URI.create("https://127.0.0.1:" + adminPort() + "/v1/caller");
        try (HttpClient http = HttpClient.newBuilder().sslContext(context(true)).build()) {
            // A browser presents its certificate automatically, even in a request that another site
            // forges.
            HttpRequest.Builder request = HttpRequest.newBuilder(caller);
            assertEquals(
                    401,
                    http.send(request.build(), HttpResponse.BodyHandlers.ofString()).statusCode());
            String body =
                    http.send(
                                    request.header("Authorization", "x509").build(),
                                    HttpResponse.BodyHandlers.ofString())
                            .body();
            assertEquals("limited", JSON.std.mapFrom(body).get("access"), body);
            assertTrue(body.contains("x509:CN="), body);
        }
    }

    /// Returns the reply to a command that needs an identity, sent with or without a client
    /// certificate.
    private Map<String, Object> command(String scheme, boolean withKey) throws Exception {
        URI uri = URI.create(scheme + "://127.0.0.1:" + adminPort() + "/commands/stmk?traceMask=7");
        HttpRequest request = HttpRequest.newBuilder(uri).header("Authorization", "x509").build();
        try (HttpClient http = HttpClient.newBuilder().sslContext(context(withKey)).build()) {
            while (true) {
                String body = http.send(request, HttpResponse.BodyHandlers.ofString()).body();
                if (!body.contains("not currently serving")) { // The member has only just started.
                    return JSON.std.mapFrom(body);
                }
                Pause.millis(20);
            }
        }
    }

    /// Returns the certificates of the links in the status, once they match.
    private Map<?, ?> links(Predicate<Map<?, ?>> wanted) throws Exception {
        URI uri = URI.create("http://127.0.0.1:" + adminPort() + "/v1/status");
        try (HttpClient http = HttpClient.newHttpClient()) {
            while (true) {
                String body =
                        http.send(
                                        HttpRequest.newBuilder(uri).build(),
                                        HttpResponse.BodyHandlers.ofString())
                                .body();
                if (JSON.std.mapFrom(body).get("tls") instanceof Map<?, ?> tls
                        && tls.get("members") instanceof Map<?, ?> members
                        && wanted.test(members)) {
                    assertNull(tls.get("clients"));
                    return members;
                }
                Pause.millis(20);
            }
        }
    }

    private static int trusted(Map<?, ?> links) {
        return Objects.requireNonNull((List<?>) links.get("trusted")).size();
    }

    @Test
    void theStatusShowsTheCertificatesInUse() throws Exception {
        start("sslQuorum=true\nsslQuorumReloadCertFiles=true\n");
        Map<?, ?> first = links(_ -> true);
        assertEquals(1, trusted(first));
        assertTrue(Instant.parse("" + first.get("notAfter")).isAfter(Instant.now()));

        var other = new TestCa("other");
        String both = Files.readString(directory.resolve("ca.pem"));
        other.pem(directory.resolve("ca.pem"));
        Files.writeString(
                directory.resolve("ca.pem"), both + Files.readString(directory.resolve("ca.pem")));
        Map<?, ?> second = links(each -> trusted(each) == 2);
        assertEquals(first.get("fingerprint"), second.get("fingerprint"));

        other.issue("CN=zk-1", "ip:127.0.0.1").pair(directory, "zk-1");
        links(each -> !Objects.equals(first.get("fingerprint"), each.get("fingerprint")));

        Files.writeString(directory.resolve("ca.pem"), "nothing");
        Map<?, ?> rejected = links(each -> each.get("refused") != null);
        assertTrue(("" + rejected.get("refused")).contains("there is no certificate in it"));
        assertEquals(2, trusted(rejected));
        Files.writeString(directory.resolve("ca.pem"), both);
        Map<?, ?> back = links(each -> trusted(each) == 1);
        assertNull(back.get("refused"));
    }

    @Test
    void keysThatCannotBeReadStopTheStart() throws Exception {
        Files.writeString(directory.resolve("zk-1.key"), "nothing");
        StartFailure failure = assertThrows(StartFailure.class, () -> start("sslQuorum=true\n"));
        assertEquals(ExitCode.INVALID_INVOCATION, failure.code());
        assertTrue(
                ("" + failure.getMessage())
                        .startsWith(
                                "ssl.quorum.keyStore.location="
                                        + directory.resolve("zk-1.crt")
                                        + " cannot be used: there is no private key"));
    }
}
