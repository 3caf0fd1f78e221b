package dev.ensemble.server.node;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.util.stream.Collectors.toSet;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.admin.AdminToken;
import dev.ensemble.server.admin.OperatorTokensTest;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.status.RunningParts;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.RawConnection;
import dev.ensemble.server.testkit.Repository;
import dev.ensemble.server.testkit.TestClients;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/// A standalone server in this process: the responses on its ports, and its data after a restart.
@Timeout(600)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class ServerNodeTest {
    private static final String PROMETHEUS =
            """
            metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
            metricsProvider.httpHost=127.0.0.1
            metricsProvider.httpPort=0
            """;

    @TempDir Path directory;

    private final HttpClient http = HttpClient.newHttpClient();

    private Config config(String more) throws IOException, InvalidConfig {
        Path file = directory.resolve("zoo.cfg");
        Files.writeString(
                file,
                "dataDir="
                        + directory.resolve("d")
                        + "\nclientPort=0\nclientPortAddress=127.0.0.1\ntickTime=500\n"
                        + "admin.serverAddress=127.0.0.1\nadmin.serverPort=0\n"
                        + "4lw.commands.whitelist=*\n"
                        + more);
        return Config.load(file, OptionalInt.empty());
    }

    @Test
    void dataOutlivesTheProcess() throws Exception {
        byte[] data = {1, 2, 3};
        try (ServerNode node = ServerNode.start(config(""));
                ZooKeeper client = connect(node)) {
            client.create("/a", data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            client.create("/e", data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
        }
        for (int restart = 0; restart < 2; restart++) {
            try (ServerNode node = ServerNode.start(config(""));
                    ZooKeeper client = connect(node)) {
                assertArrayEquals(data, client.getData("/a", false, null));
                assertNull(client.exists("/e", false), "closed with its session");
            }
        }
    }

    /// Checks that the store does not keep the recovered tree, and that the log in memory releases
    /// old entries at once.
    @Test
    void deletedZnodesAreFreed() throws Exception {
        byte[] million = new byte[1_000_000];
        long before = heldMegabytes();
        fill(100, million);
        try (ServerNode node = ServerNode.start(config(""));
                ZooKeeper client = connect(node)) {
            for (int i = 1; i < 100; i++) {
                client.delete("/a" + i, -1);
            }
            // Write enough log that another thread writes a checkpoint. Only that releases the old
            // tree, against which the checkpoint is compared.
            for (int i = 0; i < 70; i++) {
                client.setData("/a0", million, -1);
            }
            // Up to 32 MB of log stay in memory for learners that are behind.
            Await.until(
                    "end to what is held",
                    () -> heldMegabytes() - before <= 50,
                    60,
                    () -> heldMegabytes() - before + " MB are held for a znode of 1 MB");
        }
    }

    private void fill(int znodes, byte[] data) throws Exception {
        try (ServerNode node = ServerNode.start(config(""));
                ZooKeeper client = connect(node)) {
            for (int i = 0; i < znodes; i++) {
                client.create("/a" + i, data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            }
        }
    }

    private static long heldMegabytes() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() >> 20;
    }

    @Test
    void theAdminPortDescribesAStandaloneServer() throws Exception {
        try (ServerNode node = ServerNode.start(config(PROMETHEUS));
                ZooKeeper client = connect(node)) {
            assertNotNull(client.exists("/", false));
            Map<String, Object> status = json(node, "/v1/status");
            assertEquals("leader", status.get("role"));
            assertEquals("true", "" + status.get("serving"));
            assertEquals(1, status.get("leader"));
            assertTrue(status.containsKey("learners"), "what is null is there all the same");
            var configuration = (Map<?, ?>) Objects.requireNonNull(status.get("configuration"));
            assertTrue(configuration.get("featureLevel") instanceof Integer, status::toString);
            assertEquals(configuration.get("level"), configuration.get("featureLevel"));
            assertTrue(("" + status.get("safeToStop")).contains("value=false"), "the only one");

            Map<String, Object> stats = json(node, "/commands/srvr");
            assertEquals("server_stats", stats.get("command"));
            assertNull(stats.get("error"));
            assertEquals(5, stats.get("node_count"));
            assertEquals("Unknown command: x", json(node, "/commands/x").get("error"));
            assertEquals("", json(node, "/commands/zabstate").get("zabstate"));
            assertTrue(get(node.ports().admin(), "/commands").body().contains("/commands/ruok"));

            HttpResponse<String> page = get(node.ports().metrics(), "/metrics");
            assertTrue(page.body().contains("\nznode_count 5\n"), page.body());
            assertTrue(page.body().contains("# TYPE commit_count counter\n"), page.body());
            assertTrue(page.body().contains("# TYPE readlatency summary\n"), page.body());
            assertTrue(page.body().contains("\nreadlatency{quantile=\"0.99\"} "), page.body());
            // Pings count as reads, and a slow machine leaves the client time for some.
            assertTrue(
                    Pattern.compile("\nreadlatency_count [1-9]").matcher(page.body()).find(),
                    page.body());
            assertTrue(page.body().contains("\nfsynctime_sum "), page.body());
            assertTrue(
                    page.body().contains("\nlooking_count_per_reason{key=\"no_quorum\"} 0\n"),
                    page.body());
            assertTrue(
                    page.body().contains("\njvm_memory_bytes_used{area=\"heap\"} "), page.body());
            assertTrue(page.body().contains("jvm_memory_used_bytes"), page.body());
            assertEquals(404, get(node.ports().metrics(), "/").statusCode());

            assertTrue(word(node, "srvr").contains("\nMode: standalone\n"));
            assertTrue(word(node, "mntr").contains("\nzk_commit_count\t"));
            assertEquals("imok", word(node, "ruok"));
        }
    }

    /// The low-water mark is above the size of the disk, which therefore counts as full from the
    /// start.
    @Test
    void aFullDiskRejectsGrowthButAllowsDeletes() throws Exception {
        byte[] data = new byte[10];
        try (ServerNode node = ServerNode.start(config(""));
                ZooKeeper client = connect(node)) {
            client.create("/a", data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        }
        String full = "disk.lowWaterMegabytes=" + Integer.MAX_VALUE + "\n";
        try (ServerNode node = ServerNode.start(config(PROMETHEUS + full));
                ZooKeeper client = connect(node)) {
            Await.until("updated metrics", () -> page(node).contains("\ndisk_growth_refused 1\n"));
            assertThrows(
                    KeeperException.QuotaExceededException.class,
                    () ->
                            client.create(
                                    "/b",
                                    data,
                                    ZooDefs.Ids.OPEN_ACL_UNSAFE,
                                    CreateMode.PERSISTENT));
            assertThrows(
                    KeeperException.QuotaExceededException.class,
                    () -> client.setData("/a", new byte[11], -1));
            client.setData("/a", new byte[9], -1);
            client.delete("/a", -1);
            assertNull(client.exists("/a", false));
            String warnings = "" + json(node, "/v1/status").get("warnings");
            assertTrue(warnings.contains("the disk is nearly full: "), warnings);
            assertTrue(warnings.contains("rejected with QuotaExceeded"), warnings);
            assertTrue(page(node).contains("\ndisk_low 1\n"), "the metrics say so");
            assertEquals(200, get(node.ports().admin(), "/livez").statusCode());
        }
    }

    /// The chart's alerts and dashboard select every metric of a member by one of two label
    /// matchers.
    @ParameterizedTest
    @ValueSource(strings = {"alerts.yaml", "dashboards/members.json"})
    void exportsTheMetricsThatTheChartUses(String file) throws Exception {
        String text = Files.readString(Repository.file("charts/ensemble-operator/" + file));
        List<String> used =
                Pattern.compile("(\\w+)\\{(ensemble!=|namespace=)")
                        .matcher(text)
                        .results()
                        .map(found -> found.group(1))
                        .filter(name -> !name.equals("up")) // Prometheus adds this one.
                        .toList();
        assertTrue(used.size() > 5, used::toString);
        try (ServerNode node = ServerNode.start(config(PROMETHEUS))) {
            Await.until("updated metrics", () -> page(node).contains("\nleader_uptime "));
            Set<String> exported =
                    page(node).lines().map(line -> line.split("[ {]", 2)[0]).collect(toSet());
            assertEquals(
                    List.of(), used.stream().filter(name -> !exported.contains(name)).toList());
        }
    }

    private String page(ServerNode node) throws IOException, InterruptedException {
        return get(node.ports().metrics(), "/metrics").body();
    }

    @Test
    void aDrainWithoutATokenIsRejected() throws Exception {
        try (ServerNode node = ServerNode.start(config(""))) {
            URI uri = URI.create("http://127.0.0.1:" + node.ports().admin() + "/v1/drain");
            var post = HttpRequest.newBuilder(uri).POST(HttpRequest.BodyPublishers.noBody());
            assertEquals(
                    403,
                    http.send(post.build(), HttpResponse.BodyHandlers.ofString()).statusCode());
        }
        Path token = directory.resolve("token");
        try (ServerNode node = ServerNode.start(config("admin.tokenFile=" + token + "\n"))) {
            assertEquals(64, AdminToken.read(token).length());
            assertEquals(
                    "rw-------",
                    PosixFilePermissions.toString(Files.getPosixFilePermissions(token)));
            URI uri = URI.create("http://127.0.0.1:" + node.ports().admin() + "/v1/drain");
            var post =
                    HttpRequest.newBuilder(uri)
                            .header("Authorization", "Bearer " + "0".repeat(64))
                            .POST(HttpRequest.BodyPublishers.noBody());
            assertEquals(
                    401,
                    http.send(post.build(), HttpResponse.BodyHandlers.ofString()).statusCode());
        }
    }

    /// Load balancers and clients have already left a member that has been unready for a while.
    @Test
    void drainServesOnOnlyAsLongAsClientsMayStillCome() throws Exception {
        var clock = new AtomicLong();
        var source = new StatusSource(config(""), clock::get);
        var shutdown = new Shutdown(source);
        assertEquals(5000, shutdown.servingMillis());
        clock.set(TimeUnit.SECONDS.toNanos(2));
        assertEquals(3000, shutdown.servingMillis(), "not ready since its start");
        clock.set(TimeUnit.SECONDS.toNanos(9));
        assertEquals(0, shutdown.servingMillis());

        try (ServerNode node = ServerNode.start(config(""))) {
            StatusSource running = node.statusSource();
            Await.until(
                    "readiness",
                    () -> running.reasonNotReady() == null,
                    60,
                    () -> String.valueOf(running.reasonNotReady()));
            MemberStatus ready = Objects.requireNonNull(running.latest());
            RunningParts.copy(running, source);
            source.update(ready);
            clock.set(ready.takenNanos());
            assertEquals(5000, shutdown.servingMillis(), "ready until now");
            clock.addAndGet(TimeUnit.SECONDS.toNanos(12));
            assertEquals(3000, shutdown.servingMillis(), "not ready after 10 s out of sync");
            clock.addAndGet(TimeUnit.SECONDS.toNanos(9));
            assertEquals(0, shutdown.servingMillis());
        }
    }

    @Test
    void changesNeedATokenAndValidValues() throws Exception {
        try (ServerNode node = ServerNode.start(config(""))) {
            assertEquals(403, change(node, "/v1/members", "0", "{}").statusCode());
        }
        Path token = directory.resolve("token");
        Path keys = directory.resolve("keys.pem");
        KeyPair key = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
        Files.writeString(keys, OperatorTokensTest.pem(key.getPublic()));
        String lines = "admin.tokenFile=" + token + "\nadmin.operatorKeys=" + keys + "\n";
        try (ServerNode node = ServerNode.start(config(lines))) {
            String secret = AdminToken.read(token);
            assertEquals(405, get(node.ports().admin(), "/v1/members").statusCode());
            assertEquals(401, change(node, "/v1/members", "wrong", "{}").statusCode());
            for (String body :
                    List.of(
                            "[",
                            "[]",
                            "{\"joining\": 1}",
                            "{\"joining\": [\"server.300=h:1:2\"]}",
                            "{\"joining\": [\"server.2=h\"]}",
                            "{\"joining\": [\"h:1:2\"]}",
                            "{\"leaving\": [\"2\"]}",
                            "{\"leaving\": [0]}",
                            "{\"version\": 7}",
                            "{\"version\": \"0xfffffffffffffffff\"}",
                            "{\"leave\": [2]}")) {
                HttpResponse<String> rejected = change(node, "/v1/members", secret, body);
                assertEquals(400, rejected.statusCode(), body + " " + rejected.body());
                assertTrue(rejected.body().contains("reason"), rejected.body());
            }
            connect(node)
                    .close(); // The session is created after the first configuration was committed.
            HttpResponse<String> none = change(node, "/v1/leadership:transfer", secret, "");
            assertEquals(409, none.statusCode(), none.body());
            assertTrue(none.body().contains("no other voter"), none.body());
            HttpResponse<String> last = change(node, "/v1/members", secret, "{\"leaving\": [1]}");
            assertEquals(409, last.statusCode(), last.body());
            HttpResponse<String> absent =
                    change(
                            node,
                            "/v1/members",
                            secret,
                            "{\"joining\": [\"server.2=127.0.0.1:1:2;3\"]}");
            assertEquals(409, absent.statusCode(), absent.body());
            assertTrue(absent.body().contains("not connected"), absent.body());
            HttpResponse<String> same = change(node, "/v1/members", secret, "{}");
            assertEquals(200, same.statusCode(), same.body());

            // A token that an operator has signed for this ensemble is valid, too.
            String id = String.valueOf(json(node, "/v1/status").get("ensembleId"));
            String claims =
                    "{\"aud\":\"%s\",\"method\":\"POST\",\"path\":\"/v1/members\",\"exp\":%d,\"sha256\":\"%s\"}"
                            .formatted(
                                    id,
                                    System.currentTimeMillis() / 1000 + 50,
                                    Config.sha256("{}"));
            String signed = OperatorTokensTest.token(key, "{\"alg\":\"EdDSA\"}", claims);
            assertEquals(200, change(node, "/v1/members", signed, "{}").statusCode());
            assertEquals(401, change(node, "/v1/members", signed, "{ }").statusCode());
            assertEquals(401, change(node, "/v1/drain", signed, "{}").statusCode());
        }
    }

    private HttpResponse<String> change(ServerNode node, String path, String token, String body)
            throws Exception {
        URI uri = URI.create("http://127.0.0.1:" + node.ports().admin() + path);
        return http.send(
                HttpRequest.newBuilder(uri)
                        .header("Authorization", "Bearer " + token)
                        .POST(HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    @Test
    void tooLargeARequestIsRejected() throws Exception {
        try (ServerNode node = ServerNode.start(config(""))) {
            URI uri = URI.create("http://127.0.0.1:" + node.ports().admin() + "/v1/drain");
            var post =
                    HttpRequest.newBuilder(uri)
                            .POST(HttpRequest.BodyPublishers.ofByteArray(new byte[1 << 20]));
            assertEquals(
                    413,
                    http.send(post.build(), HttpResponse.BodyHandlers.ofString()).statusCode());
            assertEquals(200, get(node.ports().admin(), "/livez").statusCode());
        }
    }

    @Test
    void aTakenPortIsNamed() throws Exception {
        try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Config config = config("admin.serverPort=" + taken.getLocalPort() + "\n");
            var failure = assertThrows(StartFailure.class, () -> ServerNode.start(config));
            assertEquals(ExitCode.ADMIN_SERVER_FAILED, failure.code());
            assertTrue(
                    String.valueOf(failure.getMessage()).contains("" + taken.getLocalPort()),
                    failure::toString);
        }
    }

    @Test
    void aDirectoryThatCannotBeWrittenIsNamed() throws Exception {
        Path file = Files.writeString(directory.resolve("file"), "in the way");
        Config config = config("dataDir=" + file.resolve("d") + "\n");
        var failure = assertThrows(StartFailure.class, () -> ServerNode.start(config));
        assertEquals(ExitCode.DATA_DIR_INACCESSIBLE, failure.code());
        assertTrue(
                String.valueOf(failure.getMessage()).contains(file.toString()), failure::toString);
    }

    @Test
    void twoProcessesDoNotShareADirectory() throws Exception {
        try (ServerNode node = ServerNode.start(config(""))) {
            assertFalse(node.ended().isDone());
            Config config = config("");
            var failure = assertThrows(StartFailure.class, () -> ServerNode.start(config));
            assertEquals(ExitCode.DATA_DIR_INACCESSIBLE, failure.code());
        }
    }

    private Map<String, Object> json(ServerNode node, String path)
            throws IOException, InterruptedException {
        HttpResponse<String> response = get(node.ports().admin(), path);
        assertEquals(200, response.statusCode());
        return JSON.std.mapFrom(response.body());
    }

    private HttpResponse<String> get(int port, String path)
            throws IOException, InterruptedException {
        var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path));
        return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private static String word(ServerNode node, String word) throws IOException {
        return RawConnection.fourLetterWord(node.ports().client(), word);
    }

    private static ZooKeeper connect(ServerNode node) throws IOException, InterruptedException {
        return TestClients.connect(node.ports().client());
    }
}
