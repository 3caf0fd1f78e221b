package dev.ensemble.server.admin;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.admin.api.HistoryJson;
import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.auth.DigestScheme;
import dev.ensemble.server.http.Json;
import dev.ensemble.server.tool.CommandRun;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/// History, diff, undo and edits on the admin port of a running member: replies, access rules and
/// invalid input.
@TestInstance(Lifecycle.PER_CLASS)
@Timeout(600)
final class HistoryRoutesTest {
    private static final String SUPER = "digest super:secret";
    private static final String ALICE = "digest alice:a";

    private final AdminTestServer server;
    private final ZooKeeper alice;
    private final Path tokenFile;

    /// Sees everything, and may not write.
    private final String token;

    private record Reply(int status, String body) {
        <T> T as(Class<T> type) throws IOException {
            assertEquals(200, status, body);
            return Json.parse(type, body);
        }
    }

    HistoryRoutesTest(@TempDir Path directory) throws Exception {
        tokenFile = directory.resolve("token");
        server =
                new AdminTestServer(
                        directory.resolve("d"),
                        0,
                        "admin.tokenFile=" + tokenFile,
                        "DigestAuthenticationProvider.superDigest="
                                + DigestScheme.identityOf("SHA1", "super:secret".getBytes(UTF_8)));
        token = "Bearer " + AdminToken.read(tokenFile);
        alice = server.connect();
        alice.addAuthInfo("digest", "alice:a".getBytes(UTF_8));
    }

    @AfterAll
    void stop() throws InterruptedException {
        alice.close();
        server.close();
    }

    @Test
    void showsWhoChangedWhatAndTheValueBefore() throws Exception {
        create("/who", "a\nb\nc");
        alice.setData("/who", "a\nB\nc".getBytes(UTF_8), -1);
        List<HistoryJson.ChangeEntry> changes = history(token, "path=/who").changes();
        assertEquals(
                List.of("set", "create"),
                changes.stream().map(HistoryJson.ChangeEntry::operation).toList());
        HistoryJson.ChangeEntry set = changes.getFirst();
        assertEquals(
                new HistoryJson.Who(
                        "0x" + Long.toHexString(alice.getSessionId()),
                        1,
                        "127.0.0.1",
                        List.of("digest:alice"),
                        "client"),
                set.who());
        assertEquals(
                new HistoryJson.Znode(
                        new HistoryJson.Value(5, "a\nb\nc", null, false),
                        0,
                        List.of("digest:alice:cdrwa"),
                        "persistent",
                        null),
                set.before());
        var diff =
                get(token, "/v1/diff?path=/who&at=" + set.previousZxid() + "&to=" + set.zxid())
                        .as(HistoryJson.DiffPage.class);
        assertEquals(
                List.of("@@ -1,3 +1,3 @@", " a", "-b", "+B", " c"),
                diff.differences().getFirst().lines());
        assertEquals(1, history(token, "path=/who&since=" + set.previousZxid()).changes().size());
    }

    @Test
    void oldValuesNeedReadPermissionThenAndNow() throws Exception {
        create("/acl", "");
        alice.create(
                "/acl/hidden",
                "before".getBytes(UTF_8),
                aclOf("bob:b", ZooDefs.Perms.READ),
                CreateMode.PERSISTENT);
        alice.delete("/acl/hidden", -1);
        create("/acl/hidden", "mine");
        create("/acl/taken", "was mine");
        alice.setACL("/acl/taken", aclOf("bob:b", ZooDefs.Perms.READ), -1);

        HistoryJson.ChangePage page = history(ALICE, "path=/acl&recursive=true");
        assertEquals(
                List.of("/acl/hidden", "/acl"),
                page.changes().stream().map(HistoryJson.ChangeEntry::path).toList());
        assertEquals(
                new HistoryJson.Who(null, 1, null, List.of(), "client"),
                page.changes().getFirst().who());
        String start = page.changes().getLast().zxid();
        String diff = get(ALICE, "/v1/diff?path=/acl&at=" + start).body();
        assertTrue(diff.contains("mine") && !diff.contains("taken"), diff);
        assertEquals(6, history(token, "path=/acl&recursive=true").changes().size());
        assertEquals(403, get(ALICE, "/v1/history?path=/acl/taken").status());
        assertEquals(403, get("digest alice:wrong", "/v1/history?path=/acl").status());
        assertEquals(403, get(ALICE, "/v1/history?path=/&recursive=true").status());
    }

    @Test
    void undoNeedsWritePermissionAndThePlanThatWasShown() throws Exception {
        create("/undo", "x");
        create("/undo/a", "y");
        alice.create("/undo/lock", null, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.EPHEMERAL);
        alice.create("/undo/box", null, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.CONTAINER);
        alice.create(
                "/undo/ttl",
                null,
                ZooDefs.Ids.CREATOR_ALL_ACL,
                CreateMode.PERSISTENT_WITH_TTL,
                null,
                86_400_000);
        for (String child : List.of("a", "lock", "box", "ttl")) {
            alice.delete("/undo/" + child, -1);
        }
        var deleted = get(ALICE, "/v1/history/deleted?path=/undo").as(HistoryJson.ChangePage.class);
        assertEquals(
                List.of("/undo/ttl", "/undo/box", "/undo/a"),
                deleted.changes().stream().map(HistoryJson.ChangeEntry::path).toList());

        String body = "{'path':'/undo','to':'last-delete'";
        assertEquals(403, post(ALICE, Route.UNDO.path(), body + "}").status());
        var plan = post(token, Route.UNDO.path(), body + "}").as(HistoryJson.Plan.class);
        assertEquals(new HistoryJson.Counts(3, 0, 0, 0, 1), plan.counts());
        assertEquals(new HistoryJson.KeptCounts(0, 0, 1), plan.kept());
        String approve = body + ",'approve':'" + plan.plan() + "'";
        assertEquals(403, post(token, Route.UNDO.path(), approve + "}").status());
        assertEquals(409, post(SUPER, Route.UNDO.path(), approve + ",'prune':true}").status());
        assertEquals(List.of(), alice.getChildren("/undo", false));

        assertEquals(
                3,
                post(SUPER, Route.UNDO.path(), approve + "}")
                        .as(HistoryJson.UndoResult.class)
                        .applied());
        List<HistoryJson.ChangeEntry> restored =
                history(token, "path=/undo&recursive=true&limit=3").changes();
        assertEquals(
                List.of("ttl", "container", "persistent"),
                restored.stream()
                        .map(each -> Objects.requireNonNull(each.after()).kind())
                        .toList());
        assertEquals("undo", restored.getFirst().who().via());
        assertEquals(alice.getACL("/undo", null), alice.getACL("/undo/a", null));
    }

    @Test
    void commandOverwritesPrunesAndReportsWhatItSkips() throws Exception {
        create("/cli", "");
        create("/cli/a", "good");
        create("/cli/b", "good");
        String to = history(token, "path=/cli/b").changes().getFirst().zxid();
        alice.setData("/cli/a", "bad\u001b[2J".getBytes(UTF_8), -1);
        alice.setData("/cli/b", "bad".getBytes(UTF_8), -1);
        create("/cli/new", "");
        create("/cli/new/deep", "");
        String shown =
                command("diff", "/cli", "--at", to).output()
                        + command("history", "/cli", "-r").output();
        assertTrue(shown.contains("+bad\\u001b[2J") && !shown.contains("\u001b"), shown);
        assertTrue(command("undo", "/cli", "--to", to).output().contains("nothing to do"));

        var plan =
                Json.parse(
                        HistoryJson.Plan.class,
                        command("undo", "/cli", "--to", to, "--overwrite", "--prune", "-o", "json")
                                .output());
        assertEquals(new HistoryJson.Counts(0, 2, 2, 0, 8), plan.counts());
        alice.setData("/cli/b", "fixed by hand".getBytes(UTF_8), -1);
        String body =
                "{'path':'/cli','overwrite':true,'prune':true,'approve':'"
                        + plan.plan()
                        + "','cursor':'c/cli/b'}";
        assertEquals(
                0,
                post(SUPER, Route.UNDO.path(), body).as(HistoryJson.UndoResult.class).applied(),
                "a cursor leaves out the earlier steps");
        assertEquals(
                1,
                command("undo", "/cli", "--overwrite", "--prune", "--approve", plan.plan()).code(),
                "the token may not write");

        var result =
                post(SUPER, Route.UNDO.path(), body.replace(",'cursor':'c/cli/b'", ""))
                        .as(HistoryJson.UndoResult.class);
        assertEquals(
                List.of(new HistoryJson.Skipped("/cli/b", "changed since the plan")),
                result.skipped());
        assertEquals(Set.of("a", "b"), Set.copyOf(alice.getChildren("/cli", false)));
        assertArrayEquals("good".getBytes(UTF_8), alice.getData("/cli/a", false, null));
        assertArrayEquals("fixed by hand".getBytes(UTF_8), alice.getData("/cli/b", false, null));
    }

    @Test
    void historyHasEveryWriteThatWasAcknowledged() throws Exception {
        for (int i = 0; i < 100; i++) {
            create("/acknowledged-" + i, "");
            assertEquals(1, history(token, "path=/acknowledged-" + i).changes().size());
        }
    }

    @Test
    void diffAndPlanShowAnotherKindAndTheUndoResetsIt() throws Exception {
        create("/kind", "same");
        String to = history(token, "path=/kind").changes().getFirst().zxid();
        alice.delete("/kind", -1);
        alice.create(
                "/kind", "same".getBytes(UTF_8), ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.CONTAINER);
        String diff = command("diff", "/kind", "--at", to).output();
        assertTrue(diff.contains("kind: persistent -> container"), diff);
        String shown = command("undo", "/kind", "--to", to).output();
        assertTrue(
                shown.contains("WARNING: /kind has changed from persistent to container"), shown);

        String body = "{'path':'/kind','overwrite':true,'to':'" + to + "'";
        var plan = post(token, Route.UNDO.path(), body + "}").as(HistoryJson.Plan.class);
        assertEquals(List.of(new HistoryJson.Step("kind", "/kind", 0)), plan.steps());
        var result =
                post(SUPER, Route.UNDO.path(), body + ",'approve':'" + plan.plan() + "'}")
                        .as(HistoryJson.UndoResult.class);
        assertEquals(1, result.applied());
        diff = command("diff", "/kind", "--at", to).output();
        assertTrue(diff.contains("0 znodes differ"), diff);
    }

    /// JSON needs six characters for each of these bytes.
    @Test
    void pagesOfLargeValuesEndEarlyAndLoseNothing() throws Exception {
        create("/large", "");
        String start = history(token, "path=/large").changes().getFirst().zxid();
        var paths = new ArrayList<String>();
        for (int i = 10; i < 70; i++) {
            paths.add("/large/" + i);
            create(paths.getLast(), "\u0001".repeat(4096));
        }
        String query = "?path=/large&recursive=true&limit=500&valueBytes=4096&";
        var changed = new ArrayList<String>();
        for (String cursor = ""; cursor != null; ) {
            var page =
                    smallPage("/v1/history" + query + "since=" + start + "&cursor=" + cursor)
                            .as(HistoryJson.ChangePage.class);
            page.changes().forEach(each -> changed.add(each.path()));
            cursor = page.next();
        }
        assertEquals(paths.reversed(), changed);
        var different = new ArrayList<String>();
        for (String cursor = ""; cursor != null; ) {
            var page =
                    smallPage("/v1/diff" + query + "at=" + start + "&cursor=" + cursor)
                            .as(HistoryJson.DiffPage.class);
            page.differences().forEach(each -> different.add(each.path()));
            cursor = page.next();
        }
        assertEquals(paths, different);
    }

    private Reply smallPage(String target) throws Exception {
        Reply reply = get(token, target);
        assertTrue(reply.body().length() < 600_000, reply.body().length() + " characters");
        return reply;
    }

    /// The container's data fills the first transaction. Alone, it would be eligible for cleanup.
    @Test
    void containerIsRestoredTogetherWithItsFirstChild() throws Exception {
        create("/batch", "x".repeat(40_000));
        alice.create(
                "/batch/box", new byte[30_000], ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.CONTAINER);
        create("/batch/box/item", "");
        String to = history(token, "path=/batch/box/item").changes().getFirst().zxid();
        assertEquals(
                200,
                write(SUPER, "'delete','path':'/batch','version':0,'recursive':true").status());
        String body = "{'path':'/batch','to':'" + to + "'";
        var plan = post(token, Route.UNDO.path(), body + "}").as(HistoryJson.Plan.class);
        assertEquals(
                200,
                post(SUPER, Route.UNDO.path(), body + ",'approve':'" + plan.plan() + "'}")
                        .status());
        alice.sync("/batch");
        assertEquals(
                alice.exists("/batch/box", false).getCzxid(),
                alice.exists("/batch/box/item", false).getCzxid());
    }

    private CommandRun command(String... arguments) {
        var all = new ArrayList<>(List.of(arguments));
        all.addAll(
                List.of(
                        "--admin",
                        "127.0.0.1:" + server.node().ports().admin(),
                        "--token-file",
                        tokenFile.toString()));
        return CommandRun.of(all.toArray(String[]::new));
    }

    @Test
    void editsFollowAclsAndVersions() throws Exception {
        create("/edit", "");
        assertEquals(403, write(token, "'create','path':'/edit/a','text':'1'").status());
        assertEquals(403, write("digest bob:b", "'create','path':'/edit/a','text':'1'").status());
        assertEquals(403, write(ALICE, "'create','path':'/open','text':'1'").status());
        assertEquals(200, write(ALICE, "'create','path':'/edit/a','text':'1'").status());
        assertEquals(alice.getACL("/edit", null), alice.getACL("/edit/a", null));
        assertEquals(409, write(ALICE, "'create','path':'/edit/a','text':'1'").status());
        assertEquals(409, write(ALICE, "'set','path':'/edit/a','text':'2','version':7").status());
        assertEquals(
                1,
                write(ALICE, "'set','path':'/edit/a','base64':'AP8=','version':0")
                        .as(HistoryJson.EditResult.class)
                        .version());
        assertArrayEquals(new byte[] {0, -1}, alice.getData("/edit/a", false, null));
        HistoryJson.ChangeEntry set = history(token, "path=/edit/a").changes().getFirst();
        assertEquals(
                new HistoryJson.Who(null, null, "127.0.0.1", List.of("digest:alice"), "edit"),
                set.who());
        assertEquals("AP8=", Objects.requireNonNull(set.after()).value().base64());

        assertEquals(409, write(SUPER, "'delete','path':'/edit','version':0").status());
        assertEquals(
                409, write(SUPER, "'delete','path':'/edit','version':1,'recursive':true").status());
        assertNotNull(alice.exists("/edit/a", false));
        assertEquals(
                2,
                write(SUPER, "'delete','path':'/edit','version':0,'recursive':true")
                        .as(HistoryJson.EditResult.class)
                        .applied());
        assertNull(alice.exists("/edit", false));
        assertEquals(
                2,
                post(token, Route.UNDO.path(), "{'path':'/edit','to':'last-delete'}")
                        .as(HistoryJson.Plan.class)
                        .counts()
                        .create());
    }

    @Test
    void editsShowARevokedTenantNoNames() throws Exception {
        String tenant = "{'path':'/revoked','owner':'bob'";
        String digest = aclOf("bob:b", 0).getFirst().getId().getId();
        assertEquals(
                200, post(token, "/v1/znodes", tenant + ",'digests':['" + digest + "']}").status());
        // A tenant can grant its znodes to a second password of its own.
        List<ACL> second = aclOf("alice:a", ZooDefs.Perms.ALL);
        ZooKeeper bob = server.connect();
        try {
            bob.addAuthInfo("digest", "bob:b".getBytes(UTF_8));
            bob.create("/revoked/a", null, second, CreateMode.PERSISTENT);
        } finally {
            bob.close();
        }
        create("/revoked/a/b", "");
        create("/revoked/a/b/secret", "");
        assertEquals(200, post(token, "/v1/znodes:revoke", tenant + "}").status());

        Reply reply = write(ALICE, "'delete','path':'/revoked/a/b','version':-1,'recursive':true");
        assertEquals(403, reply.status());
        assertFalse(reply.body().contains("secret"), reply.body());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    /v1/history?path=a                  |                                                            | invalid path 'a'
                    /v1/history?cursor=1                |                                                            | invalid cursor '1'
                    /v1/history?since=yesterday         |                                                            | invalid since 'yesterday'
                    /v1/diff                            |                                                            | missing parameter 'at'
                    /v1/diff?at=0x7fffffffffffffff      |                                                            | a zxid up to the latest one
                    /v1/diff?at=2999-01-01T00:00:00Z    |                                                            | a time in the past
                    /v1/diff?at=1h&path=/a&cursor=/b    |                                                            | invalid cursor '/b'
                    /v1/tree:undo                       | {'path':'/zookeeper/quota','to':'1h'}                      | outside /zookeeper
                    /v1/tree:undo                       | {'path':'/a','to':'1h','purne':true}                       | invalid field 'purne'
                    /v1/tree:undo                       | {'path':'/a','approve':'yes'}                              | invalid plan 'yes'
                    /v1/tree:write                      | {'operation':'set','path':'/a','text':''}                  | missing field 'version'
                    /v1/tree:write                      | {'operation':'create','path':'/a','base64':'*'}            | invalid base64
                    /v1/tree:write                      | {'operation':'delete','path':'/','version':-1}             | a znode below the root
                    """)
    void invalidInputIsExplained(String target, @Nullable String body, String reason)
            throws Exception {
        Reply reply = body == null ? get(SUPER, target) : post(SUPER, target, body);
        assertEquals(400, reply.status(), reply.body());
        assertTrue(
                String.valueOf(JSON.std.mapFrom(reply.body()).get("reason")).contains(reason),
                reply.body());
    }

    private void create(String path, String data) throws Exception {
        alice.create(
                path, data.getBytes(UTF_8), ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
    }

    private static List<ACL> aclOf(String credentials, int perms) {
        var id = new Id("digest", DigestScheme.identityOf("SHA1", credentials.getBytes(UTF_8)));
        return new ArrayList<>(List.of(new ACL(perms, id)));
    }

    private HistoryJson.ChangePage history(String caller, String parameters) throws Exception {
        return get(caller, "/v1/history?" + parameters).as(HistoryJson.ChangePage.class);
    }

    private Reply write(String caller, String fields) throws Exception {
        return post(caller, Route.WRITE.path(), "{'operation':" + fields + "}");
    }

    private Reply get(String caller, String target) throws Exception {
        return send(caller, server.request(target));
    }

    private Reply post(String caller, String target, String body) throws Exception {
        return send(
                caller,
                server.request(target)
                        .POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"'))));
    }

    private Reply send(String caller, HttpRequest.Builder request) throws Exception {
        HttpResponse<byte[]> response = server.send(request.header("Authorization", caller));
        return new Reply(response.statusCode(), new String(response.body(), UTF_8));
    }
}
