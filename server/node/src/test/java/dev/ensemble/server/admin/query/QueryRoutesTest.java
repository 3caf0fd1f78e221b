package dev.ensemble.server.admin.query;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.util.concurrent.CompletableFuture.completedStage;

import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.admin.query.Caller.Access;
import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.http.HttpServer.Response;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

@Timeout(300)
final class QueryRoutesTest {
    private static final Id ALICE = new Id("digest", "alice:hash");

    @AutoClose private final QueryRoutes routes = new QueryRoutes();

    private static Caller caller(Access access) {
        return new Caller(access, List.of(ALICE), "digest:alice", "127.0.0.1", null);
    }

    private CompletableFuture<Response> get(String path, Access access, String limit) {
        return routes.run(
                        new Query("GET", path, Map.of("limit", limit), new byte[0], caller(access)))
                .toCompletableFuture();
    }

    @Test
    void checksRouteMethodAccessAndParameters() {
        routes.add(
                Route.TOP,
                query -> completedStage(Response.text(200, "" + query.integer("limit", 5, 1, 9))));
        routes.add(Route.WRITE, _ -> completedStage(Response.text(200, "")));
        assertEquals("5\n", get("/v1/top", Access.KNOWN, "").join().body());
        assertEquals("9\n", get("/v1/top", Access.FULL, "9").join().body());
        assertEquals(403, get("/v1/top", Access.LIMITED, "").join().status());
        assertEquals(405, get("/v1/tree:write", Access.FULL, "").join().status());
        assertEquals(404, get("/c", Access.FULL, "").join().status());
        Response invalid = get("/v1/top", Access.FULL, "10").join();
        assertEquals(400, invalid.status());
        assertTrue(invalid.body().contains("invalid limit '10': expected an integer from 1 to 9"));
    }

    @Test
    void fullQueueRejectsQueriesAndKeepsRoomForAdministrators() {
        var release = new CompletableFuture<Boolean>();
        routes.executor().execute(release::join);
        routes.add(Route.TREE, _ -> completedStage(Response.text(200, "")));
        var limited =
                Stream.generate(() -> get("/v1/tree", Access.LIMITED, ""))
                        .limit(QueryRoutes.MAX_QUEUED_LIMITED)
                        .toList();
        assertEquals(429, get("/v1/tree", Access.LIMITED, "").join().status());
        var full =
                Stream.generate(() -> get("/v1/tree", Access.FULL, ""))
                        .limit(QueryRoutes.MAX_QUEUED - QueryRoutes.MAX_QUEUED_LIMITED)
                        .toList();
        assertEquals(429, get("/v1/tree", Access.FULL, "").join().status());

        release.complete(true);
        Stream.concat(limited.stream(), full.stream())
                .forEach(each -> assertEquals(200, each.join().status()));
        assertEquals(200, get("/v1/tree", Access.LIMITED, "").join().status());
    }

    @Test
    void openAclGrantsNothingToAnInventedPassword() {
        var schemes = new AuthSchemes(false, null);
        List<Acl> open = List.of(new Acl(Acl.READ, Id.ANYONE));
        List<Acl> own = List.of(new Acl(Acl.READ, ALICE));
        List<Acl> foreign = List.of(new Acl(Acl.READ, new Id("digest", "bob:hash")));
        assertFalse(caller(Access.LIMITED).mayRead(schemes, open));
        assertTrue(caller(Access.LIMITED).mayRead(schemes, own));
        assertFalse(caller(Access.LIMITED).may(schemes, own, Acl.WRITE));
        assertTrue(caller(Access.KNOWN).mayRead(schemes, open));
        assertFalse(caller(Access.KNOWN).mayRead(schemes, foreign));
        assertTrue(caller(Access.FULL).mayRead(schemes, foreign));
    }
}
