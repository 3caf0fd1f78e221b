package dev.ensemble.server.admin;

import static org.apache.zookeeper.CreateMode.EPHEMERAL;
import static org.apache.zookeeper.CreateMode.EPHEMERAL_SEQUENTIAL;
import static org.apache.zookeeper.CreateMode.PERSISTENT;
import static org.apache.zookeeper.ZooDefs.Ids.CREATOR_ALL_ACL;
import static org.apache.zookeeper.ZooDefs.Ids.OPEN_ACL_UNSAFE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.diagnosis.api.Locks;
import dev.ensemble.server.diagnosis.api.Overview;
import dev.ensemble.server.diagnosis.api.SessionInfo;
import dev.ensemble.server.diagnosis.api.SessionPage;
import dev.ensemble.server.diagnosis.api.TreePage;
import dev.ensemble.server.diagnosis.api.Units;
import dev.ensemble.server.diagnosis.api.Watchers;
import dev.ensemble.server.diagnosis.api.Why;
import dev.ensemble.server.diagnosis.api.ZnodeDetails;
import dev.ensemble.server.http.Json;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.TestClients;
import dev.ensemble.server.tool.CommandRun;
import dev.ensemble.server.tool.common.AdminClient;

import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The diagnosis routes of one server: paging, what each caller may see, and invalid input.
@Timeout(600)
@SuppressWarnings({"NullAway.Init", "try"})
final class DiagnosisRoutesTest {
    private static final String KNOWN = "digest oncall:secret";
    private static final String ALICE = "digest alice:secret";

    private static AdminTestServer server;
    private static Path tokenFile;
    private static String token;
    private static ZooKeeper alice;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        tokenFile = directory.resolve("token");
        server =
                new AdminTestServer(
                        directory.resolve("data"),
                        0,
                        "admin.tokenFile=" + tokenFile,
                        "admin.trustedIdentities=digest:"
                                + DigestAuthenticationProvider.generateDigest("oncall:secret"));
        token = "Bearer " + AdminToken.read(tokenFile);
        alice = server.connect();
        alice.addAuthInfo("digest", "alice:secret".getBytes(StandardCharsets.UTF_8));
    }

    @AfterAll
    static void stop() throws InterruptedException {
        alice.close();
        server.close();
    }

    private static HttpResponse<byte[]> send(String authorization, String target) throws Exception {
        return server.send(server.request(target).header("Authorization", authorization));
    }

    private static String text(String authorization, String target) throws Exception {
        HttpResponse<byte[]> response = send(authorization, target);
        String body = new String(response.body(), StandardCharsets.UTF_8);
        assertEquals(200, response.statusCode(), body);
        return body;
    }

    private static <T> T get(Class<T> type, String path, @Nullable Object... parameters)
            throws Exception {
        return Json.parse(type, text(token, AdminClient.target(path, parameters)));
    }

    private static void create(String path, int bytes) throws Exception {
        alice.create(path, new byte[bytes], OPEN_ACL_UNSAFE, PERSISTENT);
    }

    private static List<String> allPages(String order, @Nullable String filter) throws Exception {
        var names = new ArrayList<String>();
        String after = null;
        do {
            TreePage page =
                    get(
                            TreePage.class,
                            "/v1/tree",
                            "path",
                            "/paged",
                            "sort",
                            order,
                            "filter",
                            filter,
                            "limit",
                            2,
                            "after",
                            after);
            page.children().forEach(child -> names.add(child.name()));
            after = page.next();
        } while (after != null);
        return names;
    }

    @Test
    void pagesHaveEachChildOnceInEachOrder() throws Exception {
        create("/paged", 1);
        create("/paged/b-0000000003", 10);
        create("/paged/a:0000000004", 10);
        create("/paged/e-0000000001", 30);
        create("/paged/c", 0);
        create("/paged/c/x", 100);
        create("/paged/d-0000000002", 10);

        assertEquals(
                List.of("a:0000000004", "b-0000000003", "c", "d-0000000002", "e-0000000001"),
                allPages("name", null));
        assertEquals(
                List.of("c", "e-0000000001", "a:0000000004", "b-0000000003", "d-0000000002"),
                allPages("bytes", null));
        assertEquals(
                List.of("e-0000000001", "d-0000000002", "b-0000000003"), allPages("sequence", "-"));
        TreePage page =
                get(TreePage.class, "/v1/tree", "path", "/paged", "sort", "znodes", "limit", 1);
        assertEquals(
                List.of(7L, 161L, 5L),
                List.of(page.znode().znodes(), page.znode().bytes(), (long) page.matching()));
        assertEquals("/paged/c", page.children().getFirst().path());
    }

    @Test
    void longNamesMakeShortPagesAndShortCursors() throws Exception {
        create("/long", 0);
        var expected = new HashSet<String>();
        for (int i = 0; i < 3; i++) {
            expected.add("n".repeat(600_000) + i);
            create("/long/" + "n".repeat(600_000) + i, 0);
        }
        var listed = new HashSet<String>();
        String after = null;
        do {
            TreePage page = get(TreePage.class, "/v1/tree", "path", "/long", "after", after);
            assertTrue(page.children().size() <= 1);
            page.children().forEach(child -> listed.add(child.name()));
            after = page.next();
        } while (after != null);
        assertTrue(expected.equals(listed));
    }

    @Test
    void sessionThatIsClosedInStepsHasAllItsEphemeralsCounted() throws Exception {
        create("/many", 0);
        long session;
        try (ZooKeeper client = server.connect()) {
            session = client.getSessionId();
            client.multi(
                    Collections.nCopies(
                            5000,
                            Op.create(
                                    "/many/e-",
                                    new byte[0],
                                    OPEN_ACL_UNSAFE,
                                    EPHEMERAL_SEQUENTIAL)));
        }
        SessionInfo closed =
                get(Why.class, "/v1/why", "session", session).sessions().getFirst().session();
        assertEquals("closed 5000", closed.state() + " " + closed.ephemerals());
    }

    @Test
    void callersSeeOnlyWhatTheAclsAllow() throws Exception {
        alice.create(
                "/private",
                "payload".getBytes(StandardCharsets.UTF_8),
                CREATOR_ALL_ACL,
                PERSISTENT);
        alice.create("/private/merger", new byte[0], OPEN_ACL_UNSAFE, PERSISTENT);
        alice.create("/private/merger/lock-", new byte[0], OPEN_ACL_UNSAFE, EPHEMERAL_SEQUENTIAL);
        alice.create("/private/lock-", new byte[0], OPEN_ACL_UNSAFE, EPHEMERAL_SEQUENTIAL);
        alice.getChildren("/private/merger", true);

        for (String target :
                List.of(
                        "/v1/top?view=paths&limit=500",
                        "/v1/top?view=watches",
                        "/v1/locks",
                        "/v1/why?session=" + alice.getSessionId())) {
            assertTrue(text(token, target).contains("merger"), target);
            assertFalse(text(KNOWN, target).contains("merger"), target);
        }
        assertEquals(403, send(KNOWN, "/v1/znode?path=/private").statusCode());
        assertEquals(403, send(KNOWN, "/v1/tree?path=/private/missing").statusCode());
        assertEquals(404, send(ALICE, "/v1/tree?path=/private/missing").statusCode());
        TreePage.Entry hidden =
                Json.parse(TreePage.class, text(KNOWN, "/v1/tree?filter=private"))
                        .children()
                        .getFirst();
        assertEquals(
                new TreePage.Entry(
                        "private", "/private", "persistent", false, 0, 0, 0, 0, 0, null, null),
                hidden);

        ZnodeDetails own = Json.parse(ZnodeDetails.class, text(ALICE, "/v1/znode?path=/private"));
        assertEquals("cGF5bG9hZA==", own.dataBase64());
        assertEquals(List.of(new ZnodeDetails.AclEntry("digest", "alice:x", "cdrwa")), own.acl());
        String locks = text(ALICE, "/v1/locks");
        assertTrue(locks.contains("\"/private\"") && !locks.contains("127.0.0.1"), locks);
        for (String target :
                List.of(
                        "/v1/tree",
                        "/v1/top",
                        "/v1/sessions",
                        "/v1/why?session=1",
                        "/v1/watchers?path=/private")) {
            assertEquals(403, send(ALICE, target).statusCode(), target);
        }
        assertEquals(List.of(), Json.parse(Overview.class, text(ALICE, "/v1/overview")).events());
        assertFalse(get(Overview.class, "/v1/overview").events().isEmpty());
    }

    @Test
    void readersBeforeTheFirstWriterHoldALock() throws Exception {
        create("/rw", 0);
        create("/rw/lock", 0);
        create("/rw/services", 0);
        for (String name : List.of("z__READ__", "y__READ__", "x__WRIT__", "w__READ__")) {
            alice.create("/rw/lock/" + name, new byte[0], OPEN_ACL_UNSAFE, EPHEMERAL_SEQUENTIAL);
        }
        alice.create("/rw/services/host-1", new byte[0], OPEN_ACL_UNSAFE, EPHEMERAL);

        List<Locks.Lock> locks = get(Locks.class, "/v1/locks", "path", "/rw").locks();
        assertEquals(1, locks.size());
        assertEquals(
                List.of("holds", "holds", "waits", "waits"),
                locks.getFirst().entries().stream().map(Locks.Contender::state).toList());
        Locks first = get(Locks.class, "/v1/locks", "path", "/rw", "all", true, "limit", 1);
        Locks second =
                get(
                        Locks.class,
                        "/v1/locks",
                        "path",
                        "/rw",
                        "all",
                        true,
                        "limit",
                        1,
                        "after",
                        first.next());
        assertEquals("owns", second.locks().getFirst().entries().getFirst().state());
        assertNull(second.next());
    }

    @Test
    void watchersIncludeRecursiveWatchesOfAncestors() throws Exception {
        create("/watched", 0);
        create("/watched/a", 0);
        alice.addWatch("/watched", _ -> {}, AddWatchMode.PERSISTENT_RECURSIVE);
        alice.getChildren("/watched", true);
        alice.getData("/watched/a", true, null);

        assertEquals(
                List.of("/watched/a [data]", "/watched [recursive]"),
                get(Watchers.class, "/v1/watchers", "path", "/watched/a").watchers().stream()
                        .map(each -> each.path() + " " + each.kinds())
                        .toList());
    }

    @Test
    void sessionsAreListedUntilAndAfterTheirEnd() throws Exception {
        var clients = new ArrayList<ZooKeeper>();
        for (int i = 0; i < 3; i++) {
            clients.add(server.connect());
            clients.getLast()
                    .addAuthInfo("digest", "batch:secret".getBytes(StandardCharsets.UTF_8));
            clients.getLast().exists("/", false);
        }
        List<String> ids = clients.stream().map(each -> Units.hex(each.getSessionId())).toList();
        assertEquals(ids, sessionIds("open"));

        clients.get(0).close();
        clients.get(1).close();
        TestClients.abandon(clients.get(2));
        Await.until(
                "ends of the connections",
                () -> server.node().statusSource().clients().stats().connections() == 1);

        assertEquals(List.of(ids.get(1), ids.get(0)), sessionIds("ended"));
        assertEquals(List.of(), sessionIds("expired"));
        assertEquals(
                "closedByClient",
                get(Why.class, "/v1/why", "session", ids.get(0)).sessions().getFirst().cause());
        assertEquals(
                "disconnected",
                get(Why.class, "/v1/why", "session", ids.get(2)).sessions().getFirst().cause());
        assertEquals(List.of(), get(Why.class, "/v1/why", "session", "0xdead").sessions());
    }

    private static List<String> sessionIds(String state) throws Exception {
        var ids = new ArrayList<String>();
        String after = null;
        do {
            SessionPage page =
                    get(
                            SessionPage.class,
                            "/v1/sessions",
                            "state",
                            state,
                            "filter",
                            "batch",
                            "limit",
                            1,
                            "after",
                            after);
            page.sessions().forEach(session -> ids.add(session.id()));
            after = page.next();
        } while (after != null);
        return ids;
    }

    private static CommandRun command(String arguments) {
        String[] connection = {
            "--admin",
            "127.0.0.1:" + server.node().ports().admin(),
            "--token-file",
            tokenFile.toString()
        };
        return CommandRun.of(
                Stream.concat(Stream.of(arguments.split(" ")), Stream.of(connection))
                        .toArray(String[]::new));
    }

    @Test
    void controlCharactersStayVisibleText() throws Exception {
        try (ZooKeeper client = server.connect()) {
            client.addAuthInfo("digest", "e\033[2J\u009b\rve:x".getBytes(StandardCharsets.UTF_8));
            client.create("/lock-\u202e", new byte[0], OPEN_ACL_UNSAFE, EPHEMERAL_SEQUENTIAL);
            for (String arguments :
                    List.of(
                            "top",
                            "top paths --limit 500",
                            "locks",
                            "du",
                            "why " + client.getSessionId())) {
                for (String format : List.of(" -o table", " -o json")) {
                    CommandRun run = command(arguments + format);
                    assertEquals(0, run.code(), run.output());
                    assertTrue(run.output().contains("\\u202e"), run.output());
                    assertFalse(
                            Pattern.compile("[\033\u009b\r\u202e]").matcher(run.output()).find(),
                            run.output());
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    top cpu             | 2 | invalid view 'cpu': expected one of clients, paths, watches, slow
                    top --last 1h       | 2 | invalid --last '1h': expected a duration from 1s to 15m
                    top --limit 0       | 2 | invalid limit '0': expected an integer from 1 to 500
                    why 0xzz            | 2 | invalid session '0xzz': expected an id
                    du jobs             | 2 | invalid path 'jobs'
                    du /missing         | 1 | no such znode: /missing
                    locks -o yaml       | 2 | expected table or json
                    locks --config a    | 2 | use only one of
                    locks --user a      | 2 | either --token-file FILE or --user NAME
                    """)
    void invalidInputIsExplained(String arguments, int code, String message) {
        CommandRun run = command(arguments);
        assertTrue(run.output().contains(message), run.output());
        assertEquals(code, run.code());
    }
}
