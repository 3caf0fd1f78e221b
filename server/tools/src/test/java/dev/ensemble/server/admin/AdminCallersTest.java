package dev.ensemble.server.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.admin.api.AdminJson.Failure;
import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.admin.api.StatusJson;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.auth.DigestScheme;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.http.Json;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.status.StatusReport;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.Repository;
import dev.ensemble.server.tool.ConsoleLink;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

import picocli.CommandLine;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpRequest;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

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
                        "admin.trustedIdentities=digest:"
                                + DigestScheme.identityOf("SHA1", "ops:pw".getBytes(UTF_8)),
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
                Authenticator.name(List.of(new Id(Id.SUPER, ""), new Id("x509", "CN=root"))));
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
        String rejected = rawGet("/v1/status", host, "Accept-Language: en");
        assertEquals(403, status(rejected));
        assertTrue(rejected.contains("admin.hostNames"), rejected);
    }

    @ParameterizedTest
    @CsvSource({"false, false, false", "true, false, true", "true, true, false"})
    void remoteProgramsAndHttpsMayUseAnyHostName(
            boolean isBrowser, boolean isEncrypted, boolean isRejected) {
        var headers = new HashMap<>(Map.of("host", "alias.example.com"));
        if (isBrowser) {
            headers.put("accept-language", "en");
        }
        var check = new HostCheck(statusSource::config);
        assertEquals(isRejected, check.commandRejection(remote(headers, isEncrypted)) != null);
    }

    private static HttpServer.Request remote(Map<String, String> headers, boolean isEncrypted) {
        return AdminTestServer.remote("/", headers, isEncrypted);
    }

    @Test
    void remoteCallersCannotUseTheAdminTokenOrPasswordsInPlaintext() {
        var authentication =
                new Authenticator(statusSource::config, "token", () -> null, statusSource::schemes);
        Map<String, String> password = Map.of("authorization", "digest alice:secret");
        assertEquals(
                "digest:alice",
                authentication.caller(Route.CALLER.permission(), remote(password, true)).name());
        assertThrows(
                QueryFailure.class,
                () -> authentication.caller(Route.CALLER.permission(), remote(password, false)));
        assertThrows(
                QueryFailure.class,
                () ->
                        authentication.caller(
                                Route.CALLER.permission(),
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
    }

    /// Python and ZooKeeper's own AdminServer use Latin-1 for headers, most other programs UTF-8.
    @ParameterizedTest
    @CsvSource({"UTF-8", "ISO-8859-1"})
    void nonAsciiPasswordWorksForQueriesAndCommands(Charset charset) throws Exception {
        String header = "digest " + new String("super:pässword".getBytes(charset), ISO_8859_1);
        var caller = AdminTestServer.remote("/v1/caller", Map.of("authorization", header), true);
        assertTrue(server.answer(caller).body().contains("\"full\""));
        var command = AdminTestServer.remote("/commands/dump", caller.headers(), true);
        assertEquals(200, server.answer(command).status());
    }

    /// Sends an invalid body, so that a request that is let through changes nothing.
    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"MIRROR", "CUT", "CONSOLE", "COMMANDS", "DRAIN"})
    void everyRouteAdmitsExactlyTheCallersOfItsPermission(Route route) throws Exception {
        send(
                200,
                "/v1/backup",
                adminToken,
                "{\"sha256\":\"%s\",\"seconds\":3600}".formatted(Config.sha256("backup")));
        send(200, "/v1/permits", adminToken, permit("link-" + route, false));
        issueAsThePlugin("reusable-" + route, "--minutes=10");
        issueAsThePlugin("rebalance-" + route, "--rebalance");
        Map<String, String> callers =
                new TreeMap<>(
                        Map.of(
                                "anybody",
                                "",
                                "token",
                                adminToken,
                                "backup",
                                "Bearer backup",
                                "link",
                                "Bearer link-" + route,
                                "permit",
                                exchanged("permit-" + route, false),
                                "reusable",
                                "Bearer reusable-" + route,
                                "rebalance",
                                "Bearer rebalance-" + route,
                                "password",
                                "digest a:b",
                                "trusted",
                                "digest ops:pw"));
        Set<String> expected =
                switch (route.permission()) {
                    case PROBE, PUBLIC, COMMAND -> callers.keySet();
                    case LOCAL_TOKEN, TOKEN, ISSUER -> Set.of("token");
                    case MANAGER -> Set.of("token", "rebalance");
                    case BACKUP -> Set.of("token", "backup");
                    case LINK -> Set.of("link", "reusable", "rebalance");
                    // Other tests show that ACLs and admin.tokenMayWrite narrow this further.
                    case LIMITED ->
                            Set.of(
                                    "token",
                                    "permit",
                                    "reusable",
                                    "rebalance",
                                    "trusted",
                                    "password");
                    case TRUSTED -> Set.of("token", "permit", "reusable", "rebalance", "trusted");
                    case FULL -> Set.of("token", "permit", "reusable", "rebalance");
                };
        for (var caller : callers.entrySet()) {
            var body = HttpRequest.BodyPublishers.ofString(route.method().equals("GET") ? "" : "[");
            var response =
                    server.send(
                            server.request(route.path())
                                    .method(route.method(), body)
                                    .header("Authorization", caller.getValue()));
            String text = new String(response.body(), UTF_8);
            boolean isRejected =
                    response.statusCode() == 401 || text.contains("this request needs");
            assertEquals(
                    !expected.contains(caller.getKey()), isRejected, caller.getKey() + ": " + text);
            assertNotEquals(404, response.statusCode(), text);
            if (isRejected) {
                assertNotNull(Json.parse(Failure.class, text).reason());
            }
        }
    }

    private String exchanged(String link, boolean write) throws Exception {
        send(200, "/v1/permits", adminToken, permit(link, write));
        return "Bearer " + send(200, "/v1/permits:exchange", "Bearer " + link, "").get("token");
    }

    @Test
    void openApiDescriptionIsCurrent() throws Exception {
        String served = new String(server.send(server.request("/v1/openapi.json")).body(), UTF_8);
        assertEquals("3.1.0", JSON.std.mapFrom(served).get("openapi"));
        Path generated =
                Files.createDirectories(Path.of("target", "declared")).resolve("openapi.json");
        Files.writeString(generated, served);
        assertTrue(
                served.equals(Files.readString(Repository.file("docs/openapi.json"))),
                "docs/openapi.json is outdated; run: cp server/" + generated + " docs/");
    }

    /// The commands read the status of starting members and of earlier releases.
    @Test
    void statusWithFewerFieldsIsReadable() throws IOException {
        Record starting = StatusReport.of(new StatusSource(statusSource.config(), () -> 0));
        StatusJson status = Json.parse(StatusJson.class, Json.compact(starting));
        assertEquals("looking", status.role());
        assertNull(status.configuration());
    }

    @Test
    void linkWorksOnceAndCannotIssuePermits() throws Exception {
        send(401, "/v1/permits", "Bearer wrong", permit("link", false));
        send(400, "/v1/permits", adminToken, "null");
        String secret = exchanged("link", false);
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

    /// Earlier kubectl plugins send their secret without an exchange, and do not know the option.
    @ParameterizedTest
    @CsvSource({"--single-use, 401", "--minutes=10, 200"})
    void pluginsSecretNeedsAnExchangeOnlyIfItIsForALink(String option, int status)
            throws Exception {
        issueAsThePlugin(option, option);
        Object reason = send(status, "/v1/caller", "Bearer " + option, null).get("reason");
        assertEquals(status == 401, ("" + reason).contains(Route.EXCHANGE.path()));
    }

    private void issueAsThePlugin(String secret, String option) {
        String[] arguments = {
            "--admin=127.0.0.1:" + server.node().ports().admin(),
            "--token-file=" + statusSource.config().admin().access().tokenFile(),
            "--sha256=" + Config.sha256(secret),
            option
        };
        assertEquals(0, new CommandLine(new ConsoleLink()).execute(arguments));
    }

    @Test
    void tokenWritesOnlyWhileTheKeyAllowsIt() throws Exception {
        Map<String, Object> before = send(200, "/v1/caller", adminToken, null);
        assertEquals(Authenticator.WRITES_DISABLED, before.get("readOnlyReason"));
        send(403, "/v1/permits", adminToken, permit("writer", true));

        allowWrites(true);
        String writer = exchanged("writer", true);
        String reader = exchanged("reader", false);
        assertEquals(true, send(200, "/v1/caller", adminToken, null).get("mayWrite"));
        assertEquals(true, send(200, "/v1/caller", writer, null).get("mayWrite"));
        assertEquals(false, send(200, "/v1/caller", reader, null).get("mayWrite"));

        allowWrites(false);
        assertEquals(false, send(200, "/v1/caller", writer, null).get("mayWrite"));
    }

    private void allowWrites(boolean allowed) throws Exception {
        var file = statusSource.config().file();
        Files.writeString(
                file.path(),
                file.text().replace("admin.tokenMayWrite=true\n", "")
                        + (allowed ? "admin.tokenMayWrite=true\n" : ""));
        Await.until(
                "the reloaded key",
                () -> statusSource.config().admin().access().tokenMayWrite() == allowed);
    }
}
