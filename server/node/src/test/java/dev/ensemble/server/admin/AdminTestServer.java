package dev.ensemble.server.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.admin.query.QueryRoutes;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.node.ServerNode;
import dev.ensemble.server.status.CompatStatus;
import dev.ensemble.server.status.Metrics;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.TestClients;

import org.apache.zookeeper.ZooKeeper;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// A standalone server in the test's JVM, and HTTP requests to its admin port.
final class AdminTestServer implements AutoCloseable {
    /// Commands that change state, and so need an identity.
    private static final Set<String> CHANGING =
            Set.of(
                    "connection_stat_reset",
                    "crst",
                    "observer_connection_stat_reset",
                    "orst",
                    "set_trace_mask",
                    "stmk",
                    "stat_reset",
                    "srst");

    private final ServerNode node;
    private final HttpClient http = HttpClient.newHttpClient();

    /// @param snapshotIntervalMillis minimum time between two snapshots
    /// @param lines additional configuration lines
    AdminTestServer(Path dataDir, int snapshotIntervalMillis, String... lines) throws Exception {
        Path file = dataDir.resolveSibling(dataDir.getFileName() + ".cfg");
        Files.writeString(
                file,
                "dataDir="
                        + dataDir
                        + "\nclientPort=0\nclientPortAddress=127.0.0.1\n"
                        + "admin.serverAddress=127.0.0.1\nadmin.serverPort=0\n"
                        + "extendedTypesEnabled=true\n"
                        + "admin.rateLimiterIntervalInMS="
                        + snapshotIntervalMillis
                        + "\n"
                        + String.join("\n", lines)
                        + "\n");
        node = ServerNode.start(Config.load(file, OptionalInt.empty()));
        // Commands use the member's status, which may lag behind a client's connection.
        Await.until("status that says serving", this::serves);
    }

    private boolean serves() {
        MemberStatus status = node.statusSource().latest();
        return status != null && status.serving();
    }

    ServerNode node() {
        return node;
    }

    ZooKeeper connect() throws IOException, InterruptedException {
        return TestClients.connect(node.ports().client());
    }

    /// Passes a request to a second router of this member, without a socket.
    HttpServer.Response answer(HttpServer.Request request) {
        StatusSource source = node.statusSource();
        var metrics = new Metrics(source, false);
        Path directory = source.config().dataDir();
        var reports =
                new AdminReports(
                        source, new CompatStatus(source, metrics, directory, directory), metrics);
        return new MemberRoutes(source, null)
                .router(reports, new ChangeHandler(), new QueryRoutes(), CompletableFuture::new)
                .answer(request)
                .toCompletableFuture()
                .join();
    }

    /// Builds a request as if from another host, whose address is reserved for examples (RFC 5737).
    static HttpServer.Request remote(
            String path, Map<String, String> headers, boolean isEncrypted) {
        return new HttpServer.Request(
                "GET",
                path,
                headers,
                isEncrypted,
                null,
                new InetSocketAddress("192.0.2.1", 1),
                new InetSocketAddress("192.0.2.2", 8080),
                Map.of(),
                new byte[0],
                () -> true);
    }

    HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + node.ports().admin() + path));
    }

    HttpResponse<byte[]> send(HttpRequest.Builder request)
            throws IOException, InterruptedException {
        return http.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
    }

    /// Returns the fields of a command that must succeed.
    Map<String, Object> json(String command) throws IOException, InterruptedException {
        HttpRequest.Builder request = request("/commands/" + command);
        if (CHANGING.contains(command.split("\\?", 2)[0])) {
            assertEquals(401, send(request).statusCode());
            request.header("Authorization", "ip");
        }
        HttpResponse<byte[]> response = send(request);
        assertEquals(200, response.statusCode());
        assertEquals("application/json", response.headers().firstValue("content-type").orElse(""));
        return JSON.std.mapFrom(response.body());
    }

    @Override
    public void close() {
        node.close();
    }
}
