package dev.ensemble.operator.memberclient;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;

import dev.ensemble.operator.memberclient.EnsembleClient.StatusAnswer;
import dev.ensemble.operator.memberclient.MirrorClient.MirrorAnswer;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

final class HttpEnsembleClientTest {
    private static final String LEADER =
            """
            {"myid": 2, "version": "0.1.0", "configHash": "abc", "ensembleId": "u", "role": "leader",
             "leader": 2, "epoch": 3, "acceptedEpoch": 3, "serving": true, "draining": false,
             "outOfSyncMillis": 0, "zxid": {"committed": "0x300000001"},
             "identity": {"state": "member", "incarnation": "0x1f", "starts": 4},
             "configuration": {"version": "0x100000000", "pending": false, "members":
               [{"myid": 1, "role": "participant", "address": "a:1", "clientAddress": null,
                 "incarnation": "0x1e"}]},
             "quorum": {"configured": 3, "needed": 2, "synced": 3, "canLose": 1},
             "voters": [{"myid": 1, "connected": true, "synced": true, "lag": 0,
               "incarnation": "0x1e", "safeToStop": true, "reasons": []}],
             "learners": [], "safeToStop": null, "warnings": [],
             "metrics": {"znodes": 5, "connections": 1, "sessions": 1, "watches": 0,
               "ephemerals": 0, "writesPerSecond": 0.5, "p99Millis": 1.25},
             "file": {"waiting": ["tickTime"], "refused": null, "new": 1},
             "superUser": {"known": false, "problem": "nothing is in /x"},
             "somethingNew": {"a": 1}}
            """;

    private final HttpEnsembleClient client = new HttpEnsembleClient(Duration.ofMinutes(5));
    private final List<HttpServer> servers = new ArrayList<>();

    @AfterEach
    void stop() {
        client.close();
        servers.forEach(server -> server.stop(0));
    }

    private URI server(int code, String body) throws IOException {
        HttpServer server =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext(
                "/v1/status",
                exchange -> {
                    byte[] bytes = body.getBytes(UTF_8);
                    exchange.sendResponseHeaders(code, bytes.length);
                    try (var out = exchange.getResponseBody()) {
                        out.write(bytes);
                    }
                });
        server.start();
        servers.add(server);
        return URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    }

    @Test
    void readsTheStatusOfALeader() throws IOException {
        StatusAnswer answer = client.askStatus(Map.of(2, server(200, LEADER))).get(2);
        MemberStatus status = assertInstanceOf(StatusAnswer.Known.class, answer).status();
        assertTrue(status.leads());
        assertEquals(new MemberStatus.Quorum(3, 2, 3, 1), status.quorum());
        assertEquals(new MemberStatus.ConfigFile(List.of("tickTime"), null), status.file());
        assertEquals(new MemberStatus.SuperUser(false, "nothing is in /x"), status.superUser());
        assertNull(status.safeToStop(), "a fact that the member does not know is null");
    }

    @ParameterizedTest(name = "{0} {1}")
    @CsvSource(
            delimiter = '|',
            value = {
                "503 | {}             | HTTP status 503",
                "200 | <html>         | an invalid status",
                "200 | {\"myid\": 7}  | reports myid 7",
                "200 | ''             | an invalid status"
            })
    void anInvalidAnswerIsUnknown(int code, String body, String why) throws IOException {
        StatusAnswer answer = client.askStatus(Map.of(2, server(code, body))).get(2);
        String says = assertInstanceOf(StatusAnswer.Unknown.class, answer).reason();
        assertTrue(says.contains(why), says);
    }

    @Test
    void aMemberThatDoesNotRunIsUnknownAndTheOthersAreKnown() throws IOException {
        int closed;
        try (var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            closed = socket.getLocalPort();
        }
        Map<Integer, StatusAnswer> answers =
                client.askStatus(
                        Map.of(
                                1, URI.create("http://127.0.0.1:" + closed),
                                2, server(200, LEADER)));
        assertInstanceOf(StatusAnswer.Unknown.class, answers.get(1));
        assertInstanceOf(StatusAnswer.Known.class, answers.get(2));
    }

    /// The socket accepts connections and never responds.
    @Test
    void aMemberThatHangsIsUnknown() throws IOException {
        try (var impatient = new HttpEnsembleClient(Duration.ofMillis(100));
                var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            URI root = URI.create("http://127.0.0.1:" + socket.getLocalPort());
            assertInstanceOf(
                    StatusAnswer.Unknown.class, impatient.askStatus(Map.of(1, root)).get(1));
        }
    }

    /// All other requests take the same code path as one of these two.
    @Test
    @Timeout(value = 5, unit = TimeUnit.MINUTES)
    void aMemberThatStallsInTheBodyIsDisconnected() throws Exception {
        try (var impatient = new HttpEnsembleClient(Duration.ofSeconds(1));
                var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            URI root = URI.create("http://127.0.0.1:" + socket.getLocalPort());
            var member = threads.submit(() -> stallUntilDisconnected(socket));
            assertInstanceOf(MirrorAnswer.Unknown.class, impatient.askMirror(root));
            member.get();
            member = threads.submit(() -> stallUntilDisconnected(socket));
            assertInstanceOf(
                    StatusAnswer.Unknown.class, impatient.askStatus(Map.of(1, root)).get(1));
            member.get();
        }
    }

    private static byte[] stallUntilDisconnected(ServerSocket socket) throws IOException {
        try (var connection = socket.accept()) {
            connection
                    .getOutputStream()
                    .write("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{".getBytes(UTF_8));
            return connection.getInputStream().readAllBytes();
        } catch (java.net.SocketException e) {
            return new byte[0]; // The client reset the connection.
        }
    }
}
