package dev.ensemble.server.admin;

import static dev.ensemble.server.testkit.TestClients.connect;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.auth.DigestScheme;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.node.ServerNode;
import dev.ensemble.server.tree.Tenant;
import dev.ensemble.server.tree.TenantLimits;
import dev.ensemble.server.tree.Tree;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/// Two applications on one server, as an operator sets them up over the admin port and as
/// ZooKeeper's own client sees them.
@Timeout(600)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class TenantHandlerTest {
    private static final byte[] DATA = "data".getBytes(StandardCharsets.UTF_8);

    @TempDir Path directory;

    private final HttpClient http = HttpClient.newHttpClient();
    private final List<ZooKeeper> clients = new ArrayList<>();
    private ServerNode node;
    private String token = "";

    @SuppressWarnings("NullAway.Init") // Set before each test.
    TenantHandlerTest() {}

    @BeforeEach
    void start() throws Exception {
        Path file = directory.resolve("zoo.cfg");
        Path secret = directory.resolve("token");
        Files.writeString(
                file,
                "dataDir="
                        + directory.resolve("d")
                        + "\nclientPort=0\nclientPortAddress=127.0.0.1\ntickTime=500\n"
                        + "admin.serverAddress=127.0.0.1\nadmin.serverPort=0\nadmin.tokenFile="
                        + secret
                        + "\n");
        node = ServerNode.start(Config.load(file, OptionalInt.empty()));
        token = AdminToken.read(secret);
        client("", "nobody:x"); // The server is serving once a client has connected.
    }

    @AfterEach
    void stop() throws Exception {
        for (ZooKeeper each : clients) {
            each.close();
        }
        node.close();
        http.close();
    }

    private ZooKeeper client(String chroot, String credentials) throws Exception {
        ZooKeeper client = connect("127.0.0.1:" + node.ports().client() + chroot);
        clients.add(client);
        client.addAuthInfo("digest", credentials.getBytes(StandardCharsets.UTF_8));
        return client;
    }

    private HttpResponse<String> post(String path, String body) throws Exception {
        URI uri = URI.create("http://127.0.0.1:" + node.ports().admin() + path);
        return http.send(
                HttpRequest.newBuilder(uri)
                        .header("Authorization", "Bearer " + token)
                        .POST(HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private static String digest(String credentials) {
        return DigestScheme.identityOf("SHA1", credentials.getBytes(StandardCharsets.UTF_8));
    }

    private void registration(String name, String credentials, String more) throws Exception {
        HttpResponse<String> response =
                post(
                        "/v1/znodes",
                        "{\"path\":\"/%s\",\"owner\":\"%s\",\"digests\":[\"%s\"]%s}"
                                .formatted(name, name, digest(credentials), more));
        assertDone(response);
    }

    private static void assertDone(HttpResponse<String> response) throws IOException {
        assertEquals(200, response.statusCode(), response.body());
        assertEquals(Map.of("done", true), JSON.std.mapFrom(response.body()));
    }

    @Test
    void twoApplicationsDoNotSeeEachOther() throws Exception {
        registration("search/solr", "solr:1", ",\"znodes\":3");
        registration("shop/solr", "shop:1", "");
        ZooKeeper search = client("/search/solr", "solr:1");
        ZooKeeper shop = client("/shop/solr", "shop:1");
        search.create("/configs", DATA, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        search.create("/live", DATA, Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
        shop.create("/configs", DATA, Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
        assertEquals(List.of("configs"), shop.getChildren("/", false));

        ZooKeeper curious = client("", "shop:1");
        for (String path : List.of("/search", "/search/solr", "/search/solr/configs")) {
            assertThrows(
                    KeeperException.NoAuthException.class,
                    () -> curious.getChildren(path, false),
                    path);
            assertThrows(
                    KeeperException.NoAuthException.class,
                    () -> curious.getData(path, false, null),
                    path);
        }
        assertThrows(
                KeeperException.NoAuthException.class,
                () -> curious.delete("/search/solr/configs", -1));
        assertThrows(
                KeeperException.QuotaExceededException.class,
                () -> search.create("/more", DATA, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT));
    }

    @Test
    void aNewPasswordReachesAllZnodesAndTheOldOneEndsLater() throws Exception {
        registration("solr", "solr:1", "");
        ZooKeeper old = client("/solr", "solr:1");
        for (int i = 0; i < 450; i++) {
            old.create("/" + i, DATA, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        }
        registration("solr", "solr:2", ",\"keepOthers\":true");
        ZooKeeper latest = client("/solr", "solr:2");
        assertArrayEquals(DATA, latest.getData("/449", false, null));
        assertArrayEquals(DATA, old.getData("/0", false, null));
        latest.create("/by-new", DATA, Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
        assertNotNull(old.exists("/by-new", false));

        registration("solr", "solr:2", "");
        assertArrayEquals(DATA, latest.getData("/0", false, null));
        assertThrows(
                KeeperException.NoAuthException.class, () -> old.getData("/by-new", false, null));
        assertThrows(KeeperException.NoAuthException.class, () -> old.getData("/0", false, null));

        assertEquals(
                409,
                post("/v1/znodes:delete", "{\"path\":\"/solr\",\"owner\":\"x\"}").statusCode());
        String delete = "{\"path\":\"/solr\",\"owner\":\"solr\"}";
        assertDone(post("/v1/znodes:delete", delete));
        assertEquals(List.of("zookeeper"), client("", "x:1").getChildren("/", false));
        assertDone(post("/v1/znodes:delete", delete));
    }

    @Test
    void revocationOverridesWhatTheTenantGrantedToItself() throws Exception {
        registration("solr", "solr:1", ",\"bytes\":100,\"watches\":7");
        ZooKeeper solr = client("/solr", "solr:1");
        solr.addAuthInfo("digest", "spare:1".getBytes(StandardCharsets.UTF_8));
        solr.create("/a", DATA, Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
        ZooKeeper spare = client("/solr", "spare:1");
        assertArrayEquals(DATA, spare.getData("/a", false, null));

        assertDone(post("/v1/znodes:revoke", "{\"path\":\"/solr\",\"owner\":\"solr\"}"));
        for (ZooKeeper each : List.of(solr, spare)) {
            assertThrows(KeeperException.NoAuthException.class, () -> each.setData("/a", DATA, -1));
            assertThrows(
                    KeeperException.NoAuthException.class, () -> each.getData("/a", false, null));
        }
        assertEquals(
                JSON.std.mapFrom(
                        """
                        {"tenants": [{"path": "/solr", "owner": "solr", "revoked": true,
                          "znodes": 2, "bytes": 4, "limits": {"bytes": 100, "watches": 7}}]}
                        """),
                JSON.std.mapFrom(post("/v1/znodes:list", "").body()));

        registration("solr", "solr:2", ",\"keepOthers\":true");
        assertArrayEquals(DATA, client("/solr", "solr:2").getData("/a", false, null));

        assertDone(
                post("/v1/znodes:limit", "{\"path\":\"/solr\",\"owner\":\"solr\",\"znodes\":2}"));
        assertThrows(
                KeeperException.QuotaExceededException.class,
                () ->
                        client("/solr", "solr:2")
                                .create("/b", DATA, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT));
    }

    @Test
    void aPasswordIsReplacedByCertificateAndSaslNames() throws Exception {
        registration("solr", "solr:1", "");
        ZooKeeper old = client("/solr", "solr:1");
        old.create("/a", DATA, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        assertDone(
                post(
                        "/v1/znodes",
                        """
                        {"path": "/solr", "owner": "solr", "x509": ["CN=solr"], "sasl": ["solr"]}
                        """));
        assertEquals(
                JSON.std.mapFrom(
                        """
                        {"tenants": [{"path": "/solr", "owner": "solr", "revoked": false,
                          "znodes": 2, "bytes": 4, "limits": {},
                          "x509": ["CN=solr"], "sasl": ["solr"]}]}
                        """),
                JSON.std.mapFrom(post("/v1/znodes:list", "").body()));
        old.sync("/");
        assertThrows(KeeperException.NoAuthException.class, () -> old.getData("/a", false, null));
        Tree tree = node.statusSource().clients().tree();
        var names = List.of(new Id("x509", "CN=solr"), new Id("sasl", "solr"));
        assertEquals(
                List.of(new Tenant("/solr", "solr", names, List.of(), TenantLimits.NONE)),
                tree.tenants().all());
        assertEquals(names.stream().map(id -> new Acl(Acl.ALL, id)).toList(), tree.acl("/solr/a"));
    }

    @Test
    void aLocalCallerGetsNoSnapshotOfTenants() throws Exception {
        registration("solr", "solr:1", "");
        URI uri = URI.create("http://127.0.0.1:" + node.ports().admin() + "/commands/snapshot");
        HttpResponse<String> response =
                http.send(
                        HttpRequest.newBuilder(uri).header("Authorization", "digest a:b").build(),
                        HttpResponse.BodyHandlers.ofString());
        assertEquals(403, response.statusCode());
        assertTrue(response.body().contains("admin.trustedIdentities"), response.body());
    }

    @Test
    void invalidRequestsAreExplained() throws Exception {
        String valid = "{\"path\":\"/a\",\"owner\":\"a\",\"digests\":[\"a:b\"]}";
        for (String[] change :
                new String[][] {
                    {"\"/a\"", "\"a\"", "path=a"},
                    {"\"/a\"", "\"/\"", "path=/"},
                    {"\"/a\"", "\"/a/\"", "path=/a/"},
                    {"\"/a\"", "\"/zookeeper/quota\"", "/zookeeper is reserved"},
                    {"\"/a\"", "7", "path=7"},
                    {"\"owner\":\"a\",", "", "owner=null"},
                    {"[\"a:b\"]", "[]", "digests"},
                    {"[\"a:b\"]", "[\"a\"]", "digests"},
                    {"[\"a:b\"]", "[\"a:b\",\"b:b\"]", "the same user"},
                    {"}", ",\"keepOthers\":1}", "keepOthers=1"},
                    {"}", ",\"znodes\":0}", "znodes=0"},
                    {"}", ",\"bytes\":\"1Gi\"}", "bytes=1Gi"},
                    {"}", ",\"watches\":0}", "watches=0"},
                    {"}", ",\"sasl\":\"a\"}", "sasl=a"},
                    {"\"/a\"", "\"/a/zookeeper_stats\"", "reserved"},
                    {"}", ",\"quota\":1}", "quota is unknown"},
                }) {
            HttpResponse<String> rejected = post("/v1/znodes", valid.replace(change[0], change[1]));
            assertEquals(400, rejected.statusCode(), rejected.body());
            String reason = "" + JSON.std.mapFrom(rejected.body()).get("reason");
            assertTrue(reason.contains(change[2]), reason);
        }
        token = "0";
        assertEquals(401, post("/v1/znodes", valid).statusCode());
    }
}
