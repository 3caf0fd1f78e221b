package dev.ensemble.server.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.auth.DigestScheme;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.it.MemberProcesses;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.status.StatusSource;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The `Host` check, callers and permits on the admin port of a running member.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(600)
final class AdminCallersTest {
    private final AdminTestServer server;
    private final StatusSource statusSource;
    private final String adminToken;

    AdminCallersTest(@TempDir Path directory) throws Exception {
        Path tokenFile = directory.resolve("token");
        server =
                new AdminTestServer(
                        directory.resolve("d"),
                        0,
                        "admin.tokenFile=" + tokenFile,
                        "admin.hostNames=zk.example.org, *.example.net",
                        "DigestAuthenticationProvider.superDigest="
                                + DigestScheme.identityOf(
                                        "SHA1", "super:pässword".getBytes(UTF_8)));
        statusSource = server.node().statusSource();
        adminToken = "Bearer " + AdminToken.read(tokenFile);
    }

    @AfterAll
    void stop() {
        server.close();
    }

    @Test
    void superuserWithACertificateIsNamedByIt() {
        assertEquals(
                "x509:CN=root",
                CallerAuthentication.name(
                        List.of(new Id(Id.SUPER, ""), new Id("x509", "CN=root"))));
    }

    /// Sends headers that Java's HTTP client would not, and returns the whole response.
    private String rawGet(String path, String... headers) throws IOException {
        try (var socket =
                new Socket(InetAddress.getLoopbackAddress(), server.node().ports().admin())) {
            String request =
                    "GET %s HTTP/1.1\r\nConnection: close\r\n%s\r\n\r\n"
                            .formatted(path, String.join("\r\n", headers));
            socket.getOutputStream().write(request.getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    private static int status(String response) {
        return Integer.parseInt(response.substring(9, 12));
    }

    private Map<String, Object> send(
            int status, String path, String authorization, @Nullable String body) throws Exception {
        HttpRequest.Builder request = server.request(path).header("Authorization", authorization);
        if (body != null) {
            request.POST(HttpRequest.BodyPublishers.ofString(body));
        }
        var response = server.send(request);
        assertEquals(status, response.statusCode(), new String(response.body(), UTF_8));
        return JSON.std.mapFrom(response.body());
    }

    private static String permit(String secret, boolean write) {
        return "{\"sha256\":\"%s\",\"seconds\":3600,\"write\":%s}"
                .formatted(Config.sha256(secret), write);
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1:8080, 200",
        "[::1]:8080, 200",
        "LOCALHOST.:8080, 200",
        "orders, 200",
        "orders.shop.svc:8080, 200",
        "orders-0.orders-headless.shop.svc.cluster.local, 200",
        "zk.example.org, 200",
        "a.b.example.net, 200",
        "rebound.example.com:8080, 403",
        "127.0.0.1.example.com, 403",
        "localhost.example.com., 403",
        "badexample.net, 403"
    })
    void localCommandsNeedAKnownHostName(String host, int status) throws IOException {
        assertEquals(status, status(rawGet("/commands/dump", "Host: " + host)));
    }

    @Test
    void onlyProbesAnswerABrowserWithAnUnknownHostName() throws IOException {
        String host = "Host: rebound.example.com";
        assertEquals(200, status(rawGet("/v1/status", host)));
        assertEquals(200, status(rawGet("/startupz", host, "Accept-Language: en")));
        String refused = rawGet("/v1/status", host, "Accept-Language: en");
        assertEquals(403, status(refused));
        assertTrue(refused.contains("admin.hostNames"), refused);
    }

    @ParameterizedTest
    @CsvSource({"false, false, false", "true, false, true", "true, true, false"})
    void remoteProgramsAndHttpsMayUseAnyHostName(
            boolean isBrowser, boolean isEncrypted, boolean isRefused) {
        var headers = new HashMap<>(Map.of("host", "alias.example.com"));
        if (isBrowser) {
            headers.put("accept-language", "en");
        }
        var check = new HostCheck(statusSource::config);
        assertEquals(isRefused, check.commandRefusal(remote(headers, isEncrypted)) != null);
    }

    /// Builds a request as if from another host, whose address is reserved for examples.
    private static HttpServer.Request remote(Map<String, String> headers, boolean isEncrypted) {
        return new HttpServer.Request(
                "GET",
                "/",
                headers,
                isEncrypted,
                null,
                new InetSocketAddress("192.0.2.1", 1),
                new InetSocketAddress("192.0.2.2", 8080),
                Map.of(),
                new byte[0],
                () -> true);
    }

    @Test
    void remoteCallersCannotUseTheAdminTokenOrPasswordsInPlaintext() {
        var authentication =
                new CallerAuthentication(
                        statusSource,
                        new TokenAuthorization(statusSource, "token"),
                        new Permits(System::nanoTime));
        Map<String, String> password = Map.of("authorization", "digest alice:secret");
        assertEquals("digest:alice", authentication.authenticate(remote(password, true)).name());
        assertThrows(
                QueryFailure.class, () -> authentication.authenticate(remote(password, false)));
        assertThrows(
                QueryFailure.class,
                () ->
                        authentication.authenticate(
                                remote(Map.of("authorization", "Bearer token"), true)));
    }

    @ParameterizedTest
    @CsvSource({
        "/, 302, console/",
        "/console/, 200, default-src 'none'",
        "/console/views/data.js, 200, text/javascript",
        "/console/lib/lit-html.js, 200, BSD-3-Clause",
        "/console/lib/uplot.js, 200, MIT Licensed",
        "/console/lib/uplot.css, 200, text/css",
        "/console/missing.js, 404, nosniff",
        "/console/..%2Flogback.xml, 404, nosniff",
        "/console/views/../index.html, 404, nosniff"
    })
    void consoleServesOnlyItsOwnFiles(String path, int status, String expected) throws IOException {
        String response = rawGet(path, "Host: localhost");
        assertEquals(status, status(response));
        assertTrue(response.contains(expected), response);
    }

    @Test
    void everyCallerNeedsCredentials() throws Exception {
        assertEquals(401, status(rawGet("/v1/caller", "Host: localhost")));
        send(401, "/v1/caller", "ip", null);
        send(401, "/v1/caller", "x509", null);
        send(401, "/v1/caller", "Bearer wrong", null);
        assertEquals("limited", send(200, "/v1/caller", "digest super:wrong", null).get("access"));
        String superuser =
                rawGet("/v1/caller", "Host: localhost", "Authorization: digest super:pässword");
        assertTrue(superuser.contains("\"full\""), superuser);
    }

    @Test
    void linkWorksOnceAndCannotIssuePermits() throws Exception {
        send(401, "/v1/permits", "Bearer wrong", permit("link", false));
        send(400, "/v1/permits", adminToken, "null");
        send(200, "/v1/permits", adminToken, permit("link", false));
        String secret =
                "Bearer " + send(200, "/v1/permits:exchange", "Bearer link", "").get("token");
        send(401, "/v1/permits:exchange", "Bearer link", "");
        send(401, "/v1/caller", "Bearer link", null);

        Map<String, Object> caller = send(200, "/v1/caller", secret, null);
        assertEquals("full", caller.get("access"));
        assertEquals(false, caller.get("mayWrite"));
        send(401, "/v1/permits", secret, permit("second", false));
        assertNotEquals(
                200,
                server.send(server.request("/v1/backup").header("Authorization", secret))
                        .statusCode());
    }

    @Test
    void tokenWritesOnlyWhileTheKeyAllowsIt() throws Exception {
        Map<String, Object> before = send(200, "/v1/caller", adminToken, null);
        assertEquals(CallerAuthentication.WRITES_DISABLED, before.get("readOnlyReason"));
        send(403, "/v1/permits", adminToken, permit("writer", true));

        allowWrites(true);
        send(200, "/v1/permits", adminToken, permit("writer", true));
        send(200, "/v1/permits", adminToken, permit("reader", false));
        assertEquals(true, send(200, "/v1/caller", adminToken, null).get("mayWrite"));
        assertEquals(true, send(200, "/v1/caller", "Bearer writer", null).get("mayWrite"));
        assertEquals(false, send(200, "/v1/caller", "Bearer reader", null).get("mayWrite"));

        allowWrites(false);
        assertEquals(false, send(200, "/v1/caller", "Bearer writer", null).get("mayWrite"));
    }

    private void allowWrites(boolean allowed) throws Exception {
        var file = statusSource.config().file();
        Files.writeString(
                file.path(),
                file.text().replace("admin.tokenMayWrite=true\n", "")
                        + (allowed ? "admin.tokenMayWrite=true\n" : ""));
        MemberProcesses.await(
                "the reloaded key",
                () -> statusSource.config().admin().tokenMayWrite() == allowed,
                300,
                () -> "");
    }
}
