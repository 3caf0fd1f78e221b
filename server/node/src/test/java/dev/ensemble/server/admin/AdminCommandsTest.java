package dev.ensemble.server.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.memory.MemoryShare;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/// ZooKeeper's admin commands over HTTP, on a standalone server with one client.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(600)
final class AdminCommandsTest {
    private final AdminTestServer server;
    private final ZooKeeper client;

    AdminCommandsTest(@TempDir Path directory) throws Exception {
        server = new AdminTestServer(directory.resolve("d"), 0);
        client = server.connect();
        client.create("/a", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        client.create("/e", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
        client.exists("/a", true);
        client.exists("/b", true);
    }

    @AfterAll
    void stop() throws Exception {
        client.close();
        server.close();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "configuration | conf config | client_port client_port_listen_backlog data_dir"
                        + " data_log_dir max_client_cnxns max_session_timeout min_session_timeout"
                        + " server_id tick_time",
                "connections | cons | connections secure_connections",
                "connection_stat_reset | crst | ''",
                "hash | '' | digests",
                "dirs | '' | datadir_size logdir_size",
                "dump | '' | expiry_time_to_session_ids session_id_to_ephemeral_paths",
                "environment | env envi | host.name java.class.path java.compiler java.home"
                        + " java.io.tmpdir java.library.path java.vendor java.version os.arch"
                        + " os.memory.free os.memory.max os.memory.total os.name os.version"
                        + " user.dir user.home user.name zookeeper.version",
                "get_trace_mask | gtmk | tracemask",
                "initial_configuration | icfg | initial_configuration",
                "is_read_only | isro | read_only",
                "last_snapshot | lsnp | timestamp zxid",
                "leader | lead | ''",
                "observers | obsr | observers synced_observers",
                "observer_connection_stat_reset | orst | ''",
                "ruok | '' | ''",
                "server_stats | srvr | client_response node_count read_only server_stats version",
                "stats | stat | client_response connections node_count read_only"
                        + " secure_connections server_stats version",
                "stat_reset | srst | ''",
                "voting_view | '' | current_config",
                "watches | wchc | session_id_to_watched_paths",
                "watches_by_path | wchp | path_to_session_ids",
                "watch_summary | wchs | num_connections num_paths num_total_watches",
                "zabstate | '' | voting zabstate",
            })
    void commandsReturnTheFieldsOfZooKeeper(String name, String aliases, String fields)
            throws Exception {
        Set<String> expected = new TreeSet<>(words(fields));
        expected.add("command");
        expected.add("error");
        assertEquals(expected, new TreeSet<>(server.json(name).keySet()));
        for (String alias : words(aliases)) {
            Map<String, Object> answer = server.json(alias);
            assertEquals(expected, new TreeSet<>(answer.keySet()));
            assertEquals(name, answer.get("command"));
        }
    }

    private static List<String> words(String text) {
        return text.isEmpty() ? List.of() : Arrays.asList(text.split(" ", -1));
    }

    @Test
    void theIndexNamesEveryCommand() throws Exception {
        String page =
                new String(
                        server.send(server.request("/commands/")).body(), StandardCharsets.UTF_8);
        assertEquals(29, page.split("<br/>", -1).length - 1, page);
        assertTrue(page.contains("<a href=\"/commands/snapshot\">snapshot</a><br/>"), page);
    }

    @Test
    void aReportThatDoesNotFitIntoMemoryIsRejected() throws Exception {
        MemoryShare clients =
                server.node().statusSource().metricSources().memory().pool().requests();
        long taken = clients.limitBytes() / 10 * 9;
        clients.reserve(taken);
        try {
            assertEquals(503, server.send(server.request("/commands/wchs")).statusCode());
        } finally {
            clients.release(taken);
        }
        assertEquals(200, server.send(server.request("/commands/wchs")).statusCode());
    }

    @Test
    void aConnectionIsDescribed() throws Exception {
        var all = (List<?>) server.json("connections").get("connections");
        assertNotNull(all);
        assertEquals(1, all.size());
        var one = (Map<?, ?>) all.getFirst();
        assertEquals(
                Set.of(
                        "remote_socket_address",
                        "interest_ops",
                        "outstanding_requests",
                        "packets_received",
                        "packets_sent",
                        "session_id",
                        "last_operation",
                        "established",
                        "session_timeout",
                        "last_cxid",
                        "last_zxid",
                        "last_response_time",
                        "last_latency",
                        "min_latency",
                        "avg_latency",
                        "max_latency"),
                one.keySet());
        assertEquals(client.getSessionId(), one.get("session_id"));
    }

    @Test
    void watchesAndEphemeralsAreListedBySession() throws Exception {
        String session = Long.toString(client.getSessionId());
        assertEquals(
                Map.of(session, List.of("/a", "/b")),
                server.json("watches").get("session_id_to_watched_paths"));
        List<Long> watchers = List.of(client.getSessionId());
        assertEquals(
                Map.of("/a", watchers, "/b", watchers),
                server.json("watches_by_path").get("path_to_session_ids"));
        assertEquals(2, server.json("watch_summary").get("num_total_watches"));
        Map<String, Object> dump = server.json("dump");
        assertEquals(Map.of(session, List.of("/e")), dump.get("session_id_to_ephemeral_paths"));
        var expiring = (Map<?, ?>) dump.get("expiry_time_to_session_ids");
        assertNotNull(expiring);
        assertEquals(1, expiring.size());
    }

    @Test
    void aTraceMaskIsSet() throws Exception {
        assertEquals(12, server.json("set_trace_mask?traceMask=12").get("tracemask"));
        assertEquals(12, server.json("get_trace_mask").get("tracemask"));
        assertNotNull(server.json("stmk").get("error"));
        assertNotNull(server.json("stmk?traceMask=x").get("error"));
    }

    @Test
    void aWrongMethodIsRejected() throws Exception {
        var nothing = HttpRequest.BodyPublishers.noBody();
        assertEquals(405, server.send(server.request("/commands/stat").POST(nothing)).statusCode());
        assertEquals(
                405,
                server.send(server.request("/commands/stat").method("TRACE", nothing))
                        .statusCode());
        assertEquals(405, server.send(server.request("/commands/restore")).statusCode());
    }

    @Test
    void idleConnectionsDoNotKeepHealthChecksOut() throws Exception {
        var idle = new ArrayList<Socket>();
        try {
            for (int i = 0; i < 300; i++) {
                idle.add(
                        new Socket(
                                InetAddress.getLoopbackAddress(), server.node().ports().admin()));
            }
            HttpRequest.Builder check = server.request("/livez");
            assertEquals(
                    200,
                    HttpClient.newHttpClient()
                            .send(check.build(), HttpResponse.BodyHandlers.ofString())
                            .statusCode());
        } finally {
            for (Socket each : idle) {
                each.close();
            }
        }
    }
}
