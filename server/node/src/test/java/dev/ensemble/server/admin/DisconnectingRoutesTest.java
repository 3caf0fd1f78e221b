package dev.ensemble.server.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.client.PartialDrain;
import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.TestClients;

import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.util.Map;

/// The command `shed` and the routes of a rebalancing: who may use them, and with what input.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(600)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class DisconnectingRoutesTest {
    private static final String ANYONE = "digest a:b";

    private final KeyPair operatorKey = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
    private final AdminTestServer server;
    private final String token;

    DisconnectingRoutesTest(@TempDir Path directory) throws Exception {
        Path keys = directory.resolve("keys.pem");
        Files.writeString(keys, OperatorTokensTest.pem(operatorKey.getPublic()));
        Path tokenFile = directory.resolve("token");
        server =
                new AdminTestServer(
                        directory.resolve("data"),
                        0,
                        "admin.tokenFile=" + tokenFile,
                        "admin.operatorKeys=" + keys);
        token = "Bearer " + AdminToken.read(tokenFile);
    }

    @AfterAll
    void stop() {
        server.close();
    }

    private HttpResponse<byte[]> post(String path, @Nullable String authorization, String body)
            throws Exception {
        var request = server.request(path).POST(HttpRequest.BodyPublishers.ofString(body));
        return server.send(
                authorization == null ? request : request.header("Authorization", authorization));
    }

    private Map<String, Object> shed(String name, int percentage) throws Exception {
        var response = post("/commands/" + name, ANYONE, "{\"percentage\": " + percentage + "}");
        assertEquals(200, response.statusCode());
        return JSON.std.mapFrom(response.body());
    }

    private long count(ClientCounter counter) {
        var counters = server.node().statusSource().clients().stats().counters();
        return counters.getOrDefault(counter, 0L);
    }

    @Test
    void shedClosesAShareOfTheConnectionsAndKeepsTheirSessions() throws Exception {
        try (ZooKeeper first = server.connect();
                ZooKeeper second = server.connect()) {
            Await.until(
                    "idle sessions",
                    () -> drain().count(Long.MAX_VALUE).toCompletableFuture().join().idle() == 2);
            assertEquals(0, releaseResumed());
            assertEquals(401, post("/commands/shed", null, "{\"percentage\": 50}").statusCode());
            assertEquals(0, shed("shed_connections", 0).get("connections_shed"));
            Map<String, Object> reply = shed("shed", 50);
            assertEquals(1, reply.get("connections_shed"));
            assertEquals(50, reply.get("percentage_requested"));
            assertEquals("shed_connections", reply.get("command"));
            Await.until(
                    "resumed session", () -> count(ClientCounter.CONNECTION_REVALIDATE_COUNT) > 0);
            TestClients.retried(() -> first.exists("/", false));
            TestClients.retried(() -> second.exists("/", false));
            assertEquals(1, count(ClientCounter.CONNECTIONS_SHED));
            Await.until("release of the resumed session", () -> releaseResumed() == 1);
        }
    }

    private PartialDrain drain() {
        return server.node().statusSource().clients().partialDrain();
    }

    private int releaseResumed() {
        return drain().releaseIdle(new PartialDrain.Quota(2, 0), Long.MAX_VALUE)
                .toCompletableFuture()
                .join()
                .size();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "/commands/shed | {\"percentage\": 101}         | from 0 to 100",
                "/commands/shed | {\"percentage\": -1}          | from 0 to 100",
                "/commands/shed | {}                            | 'percentage'",
                "/commands/shed | ''                            | JSON object",
                "/v1/rebalance:start | {}                            | 'id'",
                "/v1/rebalance:start | {\"id\":\"a\",\"batch\":0}    | from 1 to 1000",
                "/v1/rebalance:start | {\"id\":\"a\",\"dryRun\":1}   | true or false",
                "/v1/rebalance:start | {\"id\":\"a\",\"dryrun\":true} | invalid field"
            })
    void invalidInputIsRejected(String path, String body, String reason) throws Exception {
        var response = post(path, path.startsWith("/v1") ? token : ANYONE, body);
        String text = new String(response.body(), StandardCharsets.UTF_8);
        assertEquals(400, response.statusCode(), text);
        assertTrue(text.contains(reason), text);
    }

    @Test
    void theOperatorStartsADetachedRunAndReadsItsResultFromTheStatus() throws Exception {
        assertEquals("none", rebalanceStatus().get("state"));
        String body = "{\"id\": \"pods-1\", \"detached\": true}";
        String claims =
                "{\"aud\":\"%s\",\"method\":\"POST\",\"path\":\"/v1/rebalance:start\",\"sha256\":\"%s\",\"exp\":%d}"
                        .formatted(
                                status().get("ensembleId"),
                                Config.sha256(body),
                                System.currentTimeMillis() / 1000 + 60);
        String signed =
                "Bearer " + OperatorTokensTest.token(operatorKey, "{\"alg\":\"EdDSA\"}", claims);
        assertEquals(200, post("/v1/rebalance:start", signed, body).statusCode());
        assertEquals(401, post("/v1/rebalance:stop", signed, body).statusCode());
        assertEquals("pods-1", rebalanceStatus().get("id"));
    }

    private Map<String, Object> status() throws Exception {
        return JSON.std.mapFrom(server.send(server.request("/v1/status")).body());
    }

    private Map<?, ?> rebalanceStatus() throws Exception {
        return (Map<?, ?>) status().getOrDefault("rebalance", Map.of());
    }
}
