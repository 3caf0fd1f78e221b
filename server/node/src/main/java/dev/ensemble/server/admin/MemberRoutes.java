package dev.ensemble.server.admin;

import static dev.ensemble.server.admin.Router.done;

import dev.ensemble.server.admin.api.AdminJson.ConsolePermit;
import dev.ensemble.server.admin.api.AdminJson.Token;
import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.admin.query.QueryRoutes;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.http.HttpServer.Request;
import dev.ensemble.server.http.HttpServer.Response;
import dev.ensemble.server.status.ScrubReport;
import dev.ensemble.server.status.StatusReport;
import dev.ensemble.server.status.StatusSource;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/// Connects the routes of a member to their handlers. Queries get theirs in [QueryRoutes], once the
/// member has loaded its data.
public final class MemberRoutes {
    private static final Logger LOG = LoggerFactory.getLogger(MemberRoutes.class);

    private final StatusSource statusSource;
    private final Authenticator authenticator;

    /// @param token the admin token; null without `admin.tokenFile`
    public MemberRoutes(StatusSource statusSource, @Nullable String token) {
        this.statusSource = statusSource;
        this.authenticator =
                new Authenticator(
                        statusSource::config,
                        token,
                        () -> StatusReport.ensembleId(statusSource.latest()),
                        () -> statusSource.latest() == null ? null : statusSource.schemes());
    }

    /// @param drain starts a drain, or joins the one in progress
    public Router router(
            AdminReports reports,
            ChangeHandler changes,
            QueryRoutes queries,
            Supplier<CompletionStage<?>> drain) {
        var router = new Router(statusSource::config, authenticator, "this path does not exist");
        router.add(Route.LIVEZ, _ -> Router.probe(statusSource.stuckThread()));
        router.add(
                Route.STARTUPZ,
                _ -> Router.probe(statusSource.latest() == null ? "starting" : null));
        router.add(Route.READYZ, _ -> Router.probe(statusSource.reasonNotReady()));
        router.add(Route.STATUS, _ -> Response.json(StatusReport.of(statusSource)));
        router.addAsync(
                Route.DRAIN, _ -> drain.get().thenApply(_ -> Response.text(200, "drained")));
        router.addAsync(Route.SCRUB, _ -> scrub());
        router.add(Route.PERMITS, this::issuePermit);
        router.add(
                Route.EXCHANGE,
                request -> Response.json(new Token(authenticator.exchange(request))));
        router.add(
                Route.CALLER,
                request ->
                        Response.json(
                                authenticator.caller(Route.CALLER.permission(), request).info()));
        for (Route route : QueryRoutes.ROUTES) {
            router.addForAnyMethod(
                    route, route.path()::equals, request -> queries.run(query(route, request)));
        }
        changes.addTo(router);
        new BackupHandler(
                        new BackupHandler.MemberTree(statusSource),
                        statusSource.config().myid(),
                        authenticator)
                .addTo(router);
        new AdminCommands(statusSource, reports, authenticator).addTo(router);
        router.addForAnyMethod(
                Route.CONSOLE,
                path -> ConsoleFiles.handles(path) && statusSource.config().admin().console(),
                request ->
                        request.isGet()
                                ? ConsoleFiles.answer(request.path())
                                : done(Router.wrongMethod("GET")));
        return router;
    }

    private Query query(Route route, Request request) {
        return new Query(
                request.method(),
                request.path(),
                request.parameters(),
                request.body(),
                authenticator.caller(route.permission(), request),
                request.isConnected());
    }

    private CompletionStage<Response> scrub() {
        if (statusSource.latest() == null) {
            throw new QueryFailure(503, "the member is still starting");
        }
        return statusSource
                .storage()
                .scrubber()
                .runNow()
                .thenApply(status -> Response.json(ScrubReport.json(status)))
                .exceptionally(_ -> new QueryFailure(503, "the member is stopping").toResponse());
    }

    private Response issuePermit(Request request) {
        Config.Admin admin = statusSource.config().admin();
        var wanted = PermitRequest.parse(Route.PERMITS, request.body());
        if (wanted.write() && !admin.access().tokenMayWrite()) {
            throw new QueryFailure(403, Authenticator.WRITES_DISABLED);
        }
        boolean isRenewal = authenticator.permits().issue(Permits.Purpose.CONSOLE, wanted);
        if (!isRenewal) {
            LOG.atInfo()
                    .addKeyValue("write", wanted.write())
                    .addKeyValue("seconds", wanted.seconds())
                    .addKeyValue("to", request.remote())
                    .log("issued a permit for the console");
        }
        return Response.json(new ConsolePermit(admin.console()));
    }
}
