package dev.ensemble.operator.memberclient;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

import dev.ensemble.operator.memberclient.EnsembleClient.MembershipChange;
import dev.ensemble.operator.memberclient.EnsembleClient.RequestOutcome;
import dev.ensemble.operator.memberclient.MirrorClient.MirrorAnswer;
import dev.ensemble.operator.memberclient.ZnodeClient.TenantRequest;
import dev.ensemble.operator.memberclient.ZnodeClient.ZnodeAnswer;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.security.KeyFactory;
import java.security.MessageDigest;
import java.security.Signature;
import java.security.spec.X509EncodedKeySpec;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Tests requests that change an ensemble, against a server that behaves as `docs/http-api.md`
/// describes.
final class SignedRequestsTest {
    private static final Audience AUDIENCE = new Audience("id", "orders-peers.shop.svc");

    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
    private static final ObjectMapper JSON = new ObjectMapper();

    private final RequestSigner tokens = RequestSigner.generate(Clock.fixed(NOW, ZoneOffset.UTC));
    private final HttpEnsembleClient client = new HttpEnsembleClient(Duration.ofMinutes(5), tokens);

    @SuppressWarnings("NullAway.Init") // Set before each test.
    private HttpServer server;

    private int code = 200;
    private String answer = "{}";
    private String path = "";
    private String token = "";
    private String body = "";

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::take);
        server.start();
    }

    @AfterEach
    void stop() {
        client.close();
        server.stop(0);
    }

    private void take(HttpExchange exchange) throws IOException {
        path = exchange.getRequestURI().toString();
        token = exchange.getRequestHeaders().getFirst("Authorization");
        body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
        byte[] bytes = answer.getBytes(UTF_8);
        exchange.sendResponseHeaders(code, bytes.length);
        exchange.getResponseBody().write(bytes);
        exchange.close();
    }

    private URI root() {
        return URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    }

    private RequestOutcome add() {
        var add = new TreeMap<Integer, String>();
        add.put(5, "e-4.e-peers.ns.svc:2888:3888:participant;0.0.0.0:2181");
        add.put(4, "e-3.e-peers.ns.svc:2888:3888:participant;0.0.0.0:2181");
        return client.changeMembers(root(), AUDIENCE, new MembershipChange("0x1f", add, List.of()));
    }

    @Test
    void addsVoters() throws Exception {
        assertInstanceOf(RequestOutcome.Done.class, add());
        assertEquals("/v1/members", path);
        assertEquals(
                JSON.readTree(
                        """
                        {"version": "0x1f", "joining": [
                          "server.4=e-3.e-peers.ns.svc:2888:3888:participant;0.0.0.0:2181",
                          "server.5=e-4.e-peers.ns.svc:2888:3888:participant;0.0.0.0:2181"]}
                        """),
                JSON.readTree(body));
    }

    @Test
    void removesVoters() throws Exception {
        var change = new MembershipChange("0x1f", new TreeMap<>(), List.of(5, 4));
        assertInstanceOf(RequestOutcome.Done.class, client.changeMembers(root(), AUDIENCE, change));
        assertEquals(
                JSON.readTree("{\"version\": \"0x1f\", \"leaving\": [5, 4]}"), JSON.readTree(body));
    }

    @Test
    void transfersLeadership() throws Exception {
        assertInstanceOf(RequestOutcome.Done.class, client.transferLeadership(root(), AUDIENCE, 2));
        assertEquals("/v1/leadership:transfer", path);
        assertEquals(JSON.readTree("{\"to\": 2}"), JSON.readTree(body));
    }

    @Test
    void registersAndDeletesTenants() throws Exception {
        answer = "{\"done\": true}";
        var request =
                new TenantRequest(
                        "/a/b",
                        "a/b",
                        Map.of("digests", List.of("a.b:hash")),
                        true,
                        Map.of("znodes", 9L));
        assertEquals(new ZnodeAnswer.Done(), client.registerTenant(root(), AUDIENCE, request));
        assertEquals("/v1/znodes", path);
        assertEquals(
                JSON.readTree(
                        """
                        {"path": "/a/b", "owner": "a/b", "digests": ["a.b:hash"],
                         "keepOthers": true, "znodes": 9}
                        """),
                JSON.readTree(body));
        answer = "{\"done\": false}";
        assertEquals(
                new ZnodeAnswer.Unfinished(), client.deleteZnode(root(), AUDIENCE, "/a/b", "a/b"));
        assertEquals("/v1/znodes:delete", path);
        assertEquals(
                JSON.readTree("{\"path\": \"/a/b\", \"owner\": \"a/b\"}"), JSON.readTree(body));
    }

    @ParameterizedTest
    @CsvSource({"409, Rejected", "400, Rejected", "404, Unsupported", "503, Unavailable"})
    void theStatusSaysWhatBecameOfAZnode(int status, String kind) {
        code = status;
        answer = "{\"reason\": \"x\"}";
        assertEquals(
                kind, client.deleteZnode(root(), AUDIENCE, "/a", "a").getClass().getSimpleName());
    }

    @Test
    void listsLimitsAndRevokesTenants() throws Exception {
        answer =
                """
                {"tenants": [{"path": "/a", "owner": "a/b", "revoked": false, "znodes": 2,
                              "bytes": 4, "limits": {"watches": 7}}]}
                """;
        var tenant = new ZnodeClient.Tenant("/a", "a/b", false, Map.of("watches", 7L));
        assertEquals(List.of(tenant), client.listTenants(root(), AUDIENCE));
        assertEquals("/v1/znodes:list", path);
        answer = "{\"done\": true}";
        assertEquals(new ZnodeAnswer.Done(), client.revokeTenant(root(), AUDIENCE, tenant));
        assertEquals("/v1/znodes:revoke", path);
        assertEquals(
                new ZnodeAnswer.Done(),
                client.limitTenant(root(), AUDIENCE, tenant, Map.of("watches", 3L)));
        assertEquals("/v1/znodes:limit", path);
        assertEquals(3, JSON.readTree(body).get("watches").asInt());

        code = 404;
        assertEquals(List.of(), client.listTenants(root(), AUDIENCE));
        code = 400;
        answer = "{\"reason\": \"watches is not known; valid are [path, owner]\"}";
        var request = new TenantRequest("/a", "a/b", Map.of(), false, tenant.limits());
        assertEquals(
                new ZnodeAnswer.Unsupported(), client.registerTenant(root(), AUDIENCE, request));
    }

    @Test
    void asksAndCutsAMirror() {
        answer =
                """
                {"state": "mirroring", "leader": "zk-1:2888", "epoch": 3, "lag": 7,
                 "digest": "equal", "cutting": false, "reason": null}
                """;
        assertEquals(
                new MirrorAnswer.Mirroring(
                        new MirrorStatus("mirroring", "zk-1:2888", 7L, "equal", false, null)),
                client.askMirror(root()));
        assertEquals("/v1/mirror", path);
        assertInstanceOf(RequestOutcome.Done.class, client.cutOver(root(), AUDIENCE));
        assertEquals("/v1/mirror:cut", path);
        code = 404;
        assertInstanceOf(MirrorAnswer.NoMirror.class, client.askMirror(root()));
        code = 503;
        assertInstanceOf(MirrorAnswer.Unknown.class, client.askMirror(root()));
    }

    @Test
    void aTokenIsValidForOneRequestOnly() throws Exception {
        add();
        String[] parts = token.substring("Bearer ".length()).split("\\.", -1);
        assertEquals(3, parts.length);
        assertEquals("{\"alg\":\"EdDSA\"}", text(parts[0]));
        JsonNode claims = JSON.readTree(text(parts[1]));
        assertEquals("id", claims.path("aud").asText());
        assertEquals("orders-peers.shop.svc", claims.path("domain").asText());
        assertEquals("POST", claims.path("method").asText());
        assertEquals("/v1/members", claims.path("path").asText());
        assertEquals(
                HexFormat.of()
                        .formatHex(
                                MessageDigest.getInstance("SHA-256").digest(body.getBytes(UTF_8))),
                claims.path("sha256").asText());
        long life = claims.path("exp").asLong() - NOW.getEpochSecond();
        assertTrue(life > 0 && life <= 60, "lives " + life);
        Signature verifier = Signature.getInstance("Ed25519");
        verifier.initVerify(
                KeyFactory.getInstance("Ed25519")
                        .generatePublic(new X509EncodedKeySpec(pem(tokens.pem()))));
        verifier.update((parts[0] + "." + parts[1]).getBytes(US_ASCII));
        assertTrue(verifier.verify(Base64.getUrlDecoder().decode(parts[2])));
    }

    private static String text(String part) {
        return new String(Base64.getUrlDecoder().decode(part), UTF_8);
    }

    private static byte[] pem(String text) {
        assertTrue(text.startsWith("-----BEGIN PUBLIC KEY-----\n"), text);
        assertTrue(text.endsWith("\n-----END PUBLIC KEY-----\n"), text);
        return Base64.getMimeDecoder().decode(text.replaceAll("-----[A-Z ]+-----", ""));
    }

    @Test
    void aRejectionContainsTheReason() {
        code = 409;
        answer = "{\"reason\": \"another version\", \"version\": \"0x20\"}";
        RequestOutcome outcome = add();
        assertEquals(
                "another version (HTTP status 409)", ((RequestOutcome.Rejected) outcome).reason());
        code = 503;
        answer = "no JSON";
        assertEquals("HTTP status 503", ((RequestOutcome.Rejected) add()).reason());
    }

    @Test
    void withoutAnAnswerTheOutcomeIsUnknown() {
        URI nobody = root();
        server.stop(0);
        RequestOutcome outcome = client.transferLeadership(nobody, AUDIENCE, 2);
        assertInstanceOf(RequestOutcome.Unknown.class, outcome);
    }

    @Test
    void aStoredKeyCanBeUsedAgain() {
        RequestSigner again =
                RequestSigner.of(tokens.privateKey(), tokens.publicKey(), Clock.systemUTC());
        assertArrayEquals(tokens.publicKey(), again.publicKey());
        assertEquals(tokens.pem(), again.pem());
        byte[] other = RequestSigner.generate(Clock.systemUTC()).publicKey();
        assertThrows(
                IllegalArgumentException.class,
                () -> RequestSigner.of(tokens.privateKey(), other, Clock.systemUTC()));
        assertThrows(
                IllegalArgumentException.class,
                () -> RequestSigner.of(new byte[3], other, Clock.systemUTC()));
    }
}
