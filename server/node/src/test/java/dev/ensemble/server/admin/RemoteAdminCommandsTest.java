package dev.ensemble.server.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.http.HttpServer;

import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.data.Stat;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Access control of the admin commands for callers on other hosts.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(600)
final class RemoteAdminCommandsTest {
    private static final String OTHER_HOST = "192.0.2.2";

    private final Path directory;
    private final AdminTestServer server;
    private final ZooKeeper client;

    RemoteAdminCommandsTest(@TempDir Path directory) throws Exception {
        this.directory = directory;
        String trusted = "digest:" + DigestAuthenticationProvider.generateDigest("admin:pw");
        server =
                new AdminTestServer(
                        directory.resolve("d"),
                        0,
                        "admin.trustedIdentities=ip:10.0.0.0/8; " + trusted);
        client = server.connect();
    }

    @AfterAll
    void stop() throws Exception {
        client.close();
        server.close();
    }

    /// Sends a command as if from another host, whose address is reserved for examples (RFC 5737).
    private HttpServer.Response fromRemote(String name, @Nullable String header) throws Exception {
        return fromRemote(name, header, OTHER_HOST);
    }

    /// @param called the address of the admin port
    private HttpServer.Response fromRemote(String name, @Nullable String header, String called)
            throws Exception {
        return server.answer(remote(name, header, called));
    }

    private static HttpServer.Request remote(String name, @Nullable String header, String called) {
        return new HttpServer.Request(
                name.equals("shed") ? "POST" : "GET",
                "/commands/" + name,
                header == null ? Map.of() : Map.of("authorization", header),
                false,
                null,
                new InetSocketAddress("192.0.2.1", 1),
                new InetSocketAddress(called, 8080),
                Map.of(),
                "{\"percentage\": 0}".getBytes(StandardCharsets.UTF_8),
                () -> true);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "dump",
                "connections",
                "cons",
                "watches",
                "wchc",
                "watches_by_path",
                "wchp",
                "snapshot"
            })
    void remoteCallersNeedAKnownIdentityToSeeData(String name) throws Exception {
        HttpServer.Response unauthenticated = fromRemote(name, null);
        assertEquals(401, unauthenticated.status());
        assertTrue(unauthenticated.body().contains("admin.openCommands"), unauthenticated.body());
        for (String anyone : List.of("ip", "digest a:b")) {
            assertEquals(403, fromRemote(name, anyone).status(), anyone);
        }
        List<ACL> before = client.getACL("/", new Stat());
        var self = new Id("digest", DigestAuthenticationProvider.generateDigest("a:b"));
        client.addAuthInfo("digest", "a:b".getBytes(StandardCharsets.UTF_8));
        // A client can neither make itself trusted nor lock out trusted identities.
        client.setACL("/", new ArrayList<>(List.of(new ACL(ZooDefs.Perms.ALL, self))), -1);
        try {
            assertEquals(403, fromRemote(name, "digest a:b").status());
            HttpServer.Response answer = fromRemote(name, "digest admin:pw");
            assertEquals(200, answer.status());
            if (answer.file() != null) {
                Files.delete(answer.file());
            }
            assertEquals(403, fromRemote(name, "digest admin:wrong").status());
        } finally {
            client.setACL("/", before, -1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"world:anyone", "digest:nohash", "ip:host", "x509:", "admin"})
    void invalidTrustedIdentityStopsTheStart(String identity) {
        String line = "admin.trustedIdentities=x509:CN=a,O=b;" + identity;
        var invalid =
                assertThrows(
                        InvalidConfig.class,
                        () -> new AdminTestServer(directory.resolve("e"), 0, line).close());
        assertTrue(("" + invalid).contains("admin.trustedIdentities: entry 2"), "" + invalid);
    }

    @ParameterizedTest
    @CsvSource({"*, 403", "shed_connections, 200"})
    void accessForMonitoringDoesNotAllowShed(String open, int status) throws Exception {
        try (var member =
                new AdminTestServer(
                        directory.resolve("shed" + status),
                        0,
                        "admin.openCommands=" + open,
                        "admin.trustedIdentities=digest:"
                                + DigestAuthenticationProvider.generateDigest("monitor:pw"),
                        "DigestAuthenticationProvider.superDigest="
                                + DigestAuthenticationProvider.generateDigest("super:pw"))) {
            assertEquals(401, member.answer(remote("shed", null, OTHER_HOST)).status());
            assertEquals(
                    200, member.answer(remote("shed", "digest super:pw", OTHER_HOST)).status());
            for (String caller : List.of("digest monitor:pw", "digest a:b")) {
                assertEquals(
                        status, member.answer(remote("shed", caller, OTHER_HOST)).status(), caller);
            }
        }
    }

    @Test
    void aHostMayCallItselfByItsOwnAddress() throws Exception {
        assertEquals(200, fromRemote("dump", null, "192.0.2.1").status());
        assertEquals(401, fromRemote("dump", null, "192.0.2.2").status());
    }

    @Test
    void remoteCallersGetMetricsButNoSecrets() throws Exception {
        HttpServer.Response stats = fromRemote("stats", null);
        assertEquals(200, stats.status());
        Map<String, Object> fields = JSON.std.mapFrom(stats.body());
        assertTrue(fields.containsKey("server_stats"));
        assertFalse(fields.containsKey("connections"), "not even that there are none");
        assertEquals(200, fromRemote("monitor", null).status());
        System.setProperty("zookeeper.ssl.keyStore.password", "winter");
        try {
            assertEquals("***", server.json("sysp").get("zookeeper.ssl.keyStore.password"));
        } finally {
            System.clearProperty("zookeeper.ssl.keyStore.password");
        }
    }
}
