package dev.ensemble.server.admin;

import dev.ensemble.server.admin.query.Caller;
import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.admin.query.QueryRoutes;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.http.JsonObject;
import dev.ensemble.server.status.StatusSource;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Authenticates queries and passes them to the [QueryRoutes]. Also issues permits, and tells a
/// caller what it may do (`docs/console.md`). Owned by the admin server's thread.
final class QueryHandler {
    private static final Logger LOG = LoggerFactory.getLogger(QueryHandler.class);
    private static final String PERMITS = "/v1/permits";
    private static final String EXCHANGE = "/v1/permits:exchange";
    private static final String CALLER = "/v1/caller";
    private static final Set<String> OWN_PATHS = Set.of(PERMITS, EXCHANGE, CALLER);

    private final StatusSource statusSource;
    private final TokenAuthorization tokens;
    private final QueryRoutes routes;
    private final Permits permits = new Permits(System::nanoTime);
    private final CallerAuthentication authentication;

    QueryHandler(StatusSource statusSource, TokenAuthorization tokens, QueryRoutes routes) {
        this.statusSource = statusSource;
        this.tokens = tokens;
        this.routes = routes;
        this.authentication = new CallerAuthentication(statusSource, tokens, permits);
    }

    boolean handles(String path) {
        return OWN_PATHS.contains(path) || routes.handles(path);
    }

    CompletionStage<HttpServer.Response> answer(HttpServer.Request request) {
        try {
            if (statusSource.latest() == null) {
                throw new QueryFailure(503, "this member is still starting");
            }
            if (OWN_PATHS.contains(request.path())) {
                return CompletableFuture.completedStage(answerOwn(request));
            }
            return routes.run(
                    new Query(
                            request.method(),
                            request.path(),
                            request.parameters(),
                            request.body(),
                            authentication.authenticate(request),
                            request.isConnected()));
        } catch (QueryFailure e) {
            return CompletableFuture.completedStage(e.toResponse());
        }
    }

    private HttpServer.Response answerOwn(HttpServer.Request request) {
        String method = request.path().equals(CALLER) ? "GET" : "POST";
        if (!request.method().equals(method)) {
            return AdminServer.wrongMethod(method);
        }
        return switch (request.path()) {
            case PERMITS -> issue(request);
            case EXCHANGE -> exchange(request);
            default -> describe(authentication.authenticate(request));
        };
    }

    private HttpServer.Response issue(HttpServer.Request request) {
        HttpServer.Response refusal = tokens.changeRefusal(request);
        if (refusal != null) {
            throw new QueryFailure(refusal.status(), refusal.body().strip());
        }
        Map<String, Object> body = Query.parseObject(request.body());
        PermitRequest wanted;
        try {
            wanted = PermitRequest.parse(body, "sha256", "seconds", "write");
        } catch (IllegalArgumentException e) {
            throw new QueryFailure(400, String.valueOf(e.getMessage()));
        }
        Object writeField = body.getOrDefault("write", false);
        if (!(writeField instanceof Boolean write)) {
            throw QueryFailure.invalid("write", String.valueOf(writeField), "true or false");
        }
        if (write && !statusSource.config().admin().tokenMayWrite()) {
            throw new QueryFailure(403, CallerAuthentication.WRITES_DISABLED);
        }
        boolean renewed = permits.issue(wanted.sha256(), wanted.seconds(), write);
        if (!renewed) {
            LOG.atInfo()
                    .addKeyValue("write", write)
                    .addKeyValue("seconds", wanted.seconds())
                    .addKeyValue("to", request.remote())
                    .log("issued a permit for the console");
        }
        return HttpServer.Response.json(
                200, new JsonObject().put("console", statusSource.config().admin().console()));
    }

    private HttpServer.Response exchange(HttpServer.Request request) {
        String linkSecret = TokenAuthorization.bearer(request);
        String secret = linkSecret == null ? null : permits.exchange(linkSecret);
        if (secret == null) {
            throw new QueryFailure(401, "this link has expired or has already been used");
        }
        return HttpServer.Response.json(200, new JsonObject().put("token", secret));
    }

    private static HttpServer.Response describe(Caller caller) {
        return HttpServer.Response.json(
                200,
                new JsonObject()
                        .put("name", caller.name())
                        .put("access", caller.access().name().toLowerCase(Locale.ROOT))
                        .put("mayWrite", caller.readOnlyReason() == null)
                        .put("readOnlyReason", caller.readOnlyReason()));
    }
}
