package dev.ensemble.server.admin;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.jr.ob.JSON;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Stat;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.persistence.FileSnap;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// The admin commands `snapshot` and `restore`, on a standalone server with each kind of znode.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(600)
final class SnapshotCommandsTest {
    private static final byte[] DATA = {1, 2, 3};

    private final Path directory;
    private final AdminTestServer server;
    private final ZooKeeper client;

    SnapshotCommandsTest(@TempDir Path directory) throws Exception {
        this.directory = directory;
        server = new AdminTestServer(directory.resolve("d"), 0);
        client = server.connect();
        client.create("/a", DATA, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        client.create("/a/null", null, ZooDefs.Ids.READ_ACL_UNSAFE, CreateMode.PERSISTENT);
        client.create("/gone", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        client.delete("/gone", -1);
        client.setData("/a", DATA, 0);
        client.create("/e", DATA, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
        client.create("/container", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.CONTAINER);
        client.create(
                "/ttl",
                null,
                ZooDefs.Ids.OPEN_ACL_UNSAFE,
                CreateMode.PERSISTENT_WITH_TTL,
                new Stat(),
                60_000);
    }

    @AfterAll
    void stop() throws Exception {
        client.close();
        server.close();
    }

    @ParameterizedTest
    @CsvSource({
        "'', 401, Auth info is missing for the command",
        "digest, 401, Not authenticated",
        "nothing x, 401, Not authenticated",
        "digest super:secret, 200, ''",
        "ip, 200, ''",
    })
    void aSnapshotNeedsAnIdentity(String header, int status, String error) throws Exception {
        var request = server.request("/commands/snapshot");
        if (!header.isEmpty()) {
            request.header("Authorization", header);
        }
        HttpResponse<byte[]> response = server.send(request);
        assertEquals(status, response.statusCode());
        if (status != 200) {
            assertEquals(error, JSON.std.mapFrom(response.body()).get("error"));
        }
    }

    @Test
    void anIdentityThatMayNotDoEverythingWithTheRootIsRejected() throws Exception {
        client.addAuthInfo("digest", "u:p".getBytes(StandardCharsets.UTF_8));
        List<ACL> before = client.getACL("/", new Stat());
        client.setACL("/", ZooDefs.Ids.CREATOR_ALL_ACL, -1);
        try {
            var other = server.request("/commands/snapshot").header("Authorization", "digest o:p");
            assertEquals(403, server.send(other).statusCode());
            var owner = server.request("/commands/snapshot").header("Authorization", "digest u:p");
            assertEquals(200, server.send(owner).statusCode());
        } finally {
            client.setACL("/", before, -1);
        }
    }

    @Test
    void aRestoreIsRejectedWithAReason() throws Exception {
        var post =
                server.request("/commands/restore")
                        .header("Authorization", "ip")
                        .POST(HttpRequest.BodyPublishers.ofByteArray(DATA));
        HttpResponse<byte[]> response = server.send(post);
        assertEquals(503, response.statusCode());
        assertTrue(("" + JSON.std.mapFrom(response.body()).get("error")).contains("not supported"));
    }

    @Test
    void zooKeeperReadsASnapshot() throws Exception {
        HttpResponse<byte[]> response =
                server.send(server.request("/commands/snapshot").header("Authorization", "ip"));
        assertEquals(
                "application/octet-stream",
                response.headers().firstValue("content-type").orElse(""));
        assertEquals(
                "" + response.body().length,
                response.headers().firstValue("snapshot_size").orElse(""));
        String zxid = response.headers().firstValue("last_zxid").orElse("0x").substring(2);
        Path copy = Files.createDirectories(directory.resolve("copy"));
        Files.write(copy.resolve("snapshot." + zxid), response.body());

        var tree = new DataTree();
        var sessions = new HashMap<Long, Integer>();
        long found = new FileSnap(copy.toFile()).deserialize(tree, sessions);
        assertEquals(zxid, Long.toHexString(found));
        assertEquals(Map.of(client.getSessionId(), client.getSessionTimeout()), sessions);
        assertEquals(Set.of("/e"), tree.getEphemerals(client.getSessionId()));
        assertEquals(Set.of("/container"), tree.getContainers());
        // The owner of a TTL znode, as ZooKeeper's EphemeralType encodes it.
        assertEquals(
                0xff00_0000_0000_0000L | 60_000, tree.getNode("/ttl").stat.getEphemeralOwner());
        for (String path : new String[] {"/", "/a", "/a/null", "/e", "/zookeeper/quota"}) {
            var expected = new Stat();
            byte[] data = client.getData(path, false, expected);
            var actual = new Stat();
            byte[] copied = tree.getData(path, actual, null);
            assertEquals(expected, actual, path);
            assertArrayEquals(data, copied, path);
            assertEquals(client.getACL(path, new Stat()), tree.getACL(path, new Stat()), path);
        }
    }

    @Test
    void aSnapshotMayStayOnTheServer() throws Exception {
        HttpResponse<byte[]> response =
                server.send(
                        server.request("/commands/snapshot?streaming=false")
                                .header("Authorization", "ip"));
        assertEquals(200, response.statusCode());
        assertNull(JSON.std.mapFrom(response.body()).get("error"));
        String zxid = response.headers().firstValue("last_zxid").orElse("0x").substring(2);
        assertTrue(Files.size(directory.resolve("d").resolve("snapshot." + zxid)) > 0);
        try (var files = Files.list(directory.resolve("d"))) {
            assertFalse(files.anyMatch(file -> file.toString().endsWith(".tmp")));
        }
    }

    @Test
    void keptSnapshotsAreLimited() throws Exception {
        Path dir = Files.createDirectories(directory.resolve("kept"));
        for (int i = 0; i < SnapshotCommands.MAX_KEPT; i++) {
            Files.createFile(dir.resolve("snapshot." + Integer.toHexString(i)));
        }
        try (var full = new AdminTestServer(dir, 0)) {
            var request =
                    full.request("/commands/snapshot?streaming=false")
                            .header("Authorization", "ip");
            HttpResponse<byte[]> rejected = server.send(request);
            assertEquals(503, rejected.statusCode());
            assertEquals(
                    dir
                            + " has 10 snapshots already: move or delete some of its files"
                            + " snapshot.ZXID, or leave out streaming=false",
                    JSON.std.mapFrom(rejected.body()).get("error"));
            Files.delete(dir.resolve("snapshot.0"));
            assertEquals(200, server.send(request).statusCode());
        }
    }

    @Test
    void snapshotsAreLimited() throws Exception {
        try (var limited = new AdminTestServer(directory.resolve("limited"), 1_000_000)) {
            var request = limited.request("/commands/snapshot").header("Authorization", "ip");
            assertTrue(server.send(request).headers().firstValue("snapshot_size").isPresent());
            assertEquals(429, server.send(request).statusCode());
        }
    }
}
