package dev.ensemble.server.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.admin.OperatorTokensTest;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.FreePorts;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;

/// An operator cuts a mirror over through its admin port.
@Timeout(600)
final class MirrorAdminTest {
    private static final String EMPTY_SHA256 =
            "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

    @TempDir Path directory;

    private static String token(KeyPair key, String ensemble) throws Exception {
        return OperatorTokensTest.token(
                key,
                "{\"alg\":\"EdDSA\"}",
                "{\"aud\":\"%s\",\"method\":\"POST\",\"path\":\"/v1/mirror:cut\",\"sha256\":\"%s\",\"exp\":%d}"
                        .formatted(ensemble, EMPTY_SHA256, System.currentTimeMillis() / 1000 + 30));
    }

    private static HttpResponse<String> cut(MirrorNode mirror, String token) throws Exception {
        try (HttpClient http = HttpClient.newHttpClient()) {
            return http.send(
                    HttpRequest.newBuilder(root(mirror).resolve("/v1/mirror:cut"))
                            .header("Authorization", "Bearer " + token)
                            .POST(HttpRequest.BodyPublishers.noBody())
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
        }
    }

    private static URI root(MirrorNode mirror) {
        return URI.create("http://127.0.0.1:" + mirror.adminPort());
    }

    private Config config(KeyPair operator, int clientPort, int adminPort) throws Exception {
        Path keys = directory.resolve("keys.pem");
        Files.writeString(keys, OperatorTokensTest.pem(operator.getPublic()));
        Path file = directory.resolve("zoo.cfg");
        Files.writeString(
                file,
                """
                initLimit=10
                syncLimit=5
                dataDir=%s
                clientPort=%d
                clientPortAddress=127.0.0.1
                admin.serverAddress=127.0.0.1
                admin.serverPort=%d
                admin.operatorKeys=%s
                ensembleId=orders
                standaloneEnabled=false
                server.1=127.0.0.1:%d:%d
                """
                        .formatted(
                                directory,
                                clientPort,
                                adminPort,
                                keys,
                                FreePorts.take(),
                                FreePorts.take()));
        return Config.load(file, OptionalInt.of(1));
    }

    /// The mirror has no identity yet, so its configuration determines which ensemble a token must
    /// be for.
    @Test
    void aTokenForTheDeclaredEnsembleMayCut() throws Exception {
        KeyPair key = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
        Config config = config(key, FreePorts.take(), FreePorts.take());
        try (var leader = new ScriptedLeader();
                MirrorNode mirror = mirrorOf(leader, config)) {
            HttpResponse<String> other = cut(mirror, token(key, "invoices"));
            assertEquals(401, other.statusCode());
            assertTrue(other.body().contains("this is orders"), other::body);

            assertEquals(false, status(mirror).get("cutting"));

            Await.until(
                    "mirror",
                    () -> mirror.follower().progress().phase() == MirrorFollower.Phase.MIRRORING,
                    60,
                    () -> "" + mirror.follower().progress());
            leader.end(2); // These two are not among the mirror's sources.
            leader.end(3);
            HttpResponse<String> answer = cut(mirror, token(key, "orders"));
            // The scripted leader answers no sync, so nothing is changed.
            assertEquals(409, answer.statusCode(), answer::body);
            assertTrue(answer.body().contains("did not respond to all requests"), answer::body);
            assertEquals(false, status(mirror).get("cutting"));
        }
    }

    @Test
    void aClosedConnectionCancelsAWaitingCut() throws Exception {
        KeyPair key = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
        Config config = config(key, FreePorts.take(), FreePorts.take());
        try (var leader = new ScriptedLeader();
                MirrorNode mirror = mirrorOf(leader, config)) {
            Await.until("mirror", () -> mirror.follower().progress().reason() == null);
            try (var socket = new Socket(InetAddress.getLoopbackAddress(), mirror.adminPort())) {
                socket.getOutputStream()
                        .write(
                                ("POST /v1/mirror:cut?whenStopped=99 HTTP/1.1\r\n"
                                                + "Authorization: Bearer "
                                                + token(key, "orders")
                                                + "\r\nContent-Length: 0\r\n\r\n")
                                        .getBytes(StandardCharsets.US_ASCII));
                awaitCutting(mirror, true);
            }

            awaitCutting(mirror, false);
            assertEquals("mirroring", status(mirror).get("state"));
        }
    }

    /// Gives up before the request's own timeout could cancel the cutover.
    private static void awaitCutting(MirrorNode mirror, boolean expected)
            throws InterruptedException {
        Await.until(
                "cutting=" + expected,
                () -> {
                    try {
                        return Objects.equals(expected, status(mirror).get("cutting"));
                    } catch (Exception e) {
                        throw new AssertionError(e);
                    }
                });
    }

    @Test
    void aMirrorWithoutItsAdminPortLeavesNothingOpen() throws Exception {
        KeyPair key = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
        int clientPort = FreePorts.take();
        try (var occupied = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Config config = config(key, clientPort, occupied.getLocalPort());
            StartFailure failure =
                    assertThrows(
                            StartFailure.class,
                            () ->
                                    MirrorNode.start(
                                            config, List.of(new MirrorSource("127.0.0.1", 1, 1))));
            assertEquals(ExitCode.ADMIN_SERVER_FAILED, failure.code());
        }
        // Otherwise this port would be in use.
        new ServerSocket(clientPort, 1, InetAddress.getLoopbackAddress()).close();
    }

    private static Map<String, Object> status(MirrorNode mirror) throws Exception {
        try (HttpClient http = HttpClient.newHttpClient()) {
            return JSON.std.mapFrom(
                    http.send(
                                    HttpRequest.newBuilder(root(mirror).resolve("/v1/mirror"))
                                            .build(),
                                    HttpResponse.BodyHandlers.ofString())
                            .body());
        }
    }

    private static MirrorNode mirrorOf(ScriptedLeader leader, Config config) throws Exception {
        var source = new MirrorSource("127.0.0.1", leader.quorumPort(), leader.clientPort());
        return MirrorNode.start(config, List.of(source));
    }
}
