package dev.ensemble.server.admin;

import dev.ensemble.server.admin.query.QueryRoutes;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.http.JsonObject;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.status.ScrubReport;
import dev.ensemble.server.status.StatusReport;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.tls.Tls;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/// The admin port: health, status, drain, changes of the ensemble, backups, scrubbing, queries, and
/// ZooKeeper's admin commands (`docs/http-api.md`).
public final class AdminServer implements AutoCloseable {
    public static final String SCRUB = "/v1/scrub";

    private static final Set<String> PROBES = Set.of("/livez", "/startupz", "/readyz");

    private final StatusSource statusSource;
    private final AdminCommands commands;
    private final String commandUrl;
    private final TokenAuthorization authorization;
    private final ChangeHandler changes;
    private final BackupHandler backups;
    private final QueryHandler queries;
    private final HostCheck hostCheck;
    private final Supplier<CompletionStage<?>> drain;
    private final HttpServer server;

    /// @param token secret that a drain must present; null if there is no drain over HTTP
    /// @param changes handles hand-overs and changes of the membership
    /// @param drain begins a drain, or joins the one that is running
    /// @param tls null if the port does not speak HTTPS
    public AdminServer(
            StatusSource statusSource,
            AdminCommands commands,
            @Nullable String token,
            ChangeHandler changes,
            QueryRoutes queryRoutes,
            Supplier<CompletionStage<?>> drain,
            @Nullable Tls tls)
            throws IOException {
        Config.Admin admin = statusSource.config().admin();
        this.statusSource = statusSource;
        this.commands = commands;
        this.commandUrl = admin.commandUrl();
        this.authorization = new TokenAuthorization(statusSource, token);
        this.changes = changes;
        this.backups = new BackupHandler(statusSource, authorization);
        this.queries = new QueryHandler(statusSource, authorization, queryRoutes);
        this.hostCheck = new HostCheck(statusSource::config);
        this.drain = drain;
        this.server =
                new HttpServer(
                        "admin-http",
                        admin.endpoint().toSocketAddress(),
                        admin.idleTimeoutMillis(),
                        this::answer,
                        tls,
                        statusSource.config().tls().admin() != Config.Https.ONLY);
    }

    public int port() {
        return server.port();
    }

    @Override
    public void close() {
        server.close();
    }

    private CompletionStage<HttpServer.Response> answer(HttpServer.Request request) {
        String path = request.path();
        if (path.equals("/v1/drain")) {
            return request.method().equals("POST") ? drain(request) : done(wrongMethod("POST"));
        }
        if (path.equals(ChangeHandler.TRANSFER)
                || path.equals(ChangeHandler.MEMBERS)
                || path.equals(ChangeHandler.FEATURE_LEVEL)
                || ClaimHandler.handles(path)) {
            return request.method().equals("POST") ? change(request) : done(wrongMethod("POST"));
        }
        if (path.equals(SCRUB)) {
            return request.method().equals("POST") ? scrub(request) : done(wrongMethod("POST"));
        }
        if (path.equals(BackupHandler.PATH)) {
            return done(backups.answer(request));
        }
        if (PROBES.contains(path)) {
            return done(request.isGet() ? health(path) : wrongMethod("GET"));
        }
        boolean isCommand = path.equals(commandUrl) || path.startsWith(commandUrl + "/");
        HttpServer.Response refusal =
                isCommand ? hostCheck.commandRefusal(request) : hostCheck.browserRefusal(request);
        if (refusal != null) {
            return done(refusal);
        }
        if (isCommand) {
            return command(request);
        }
        if (path.equals("/v1/status")) {
            return done(request.isGet() ? health(path) : wrongMethod("GET"));
        }
        if (ConsoleFiles.handles(path) && statusSource.config().admin().console()) {
            return request.isGet() ? ConsoleFiles.answer(path) : done(wrongMethod("GET"));
        }
        if (queries.handles(path)) {
            return queries.answer(request);
        }
        return done(HttpServer.Response.text(404, "this path does not exist"));
    }

    private HttpServer.Response health(String path) {
        MemberStatus status = statusSource.latest();
        return switch (path) {
            case "/livez" -> {
                String reason = statusSource.stuckThread();
                yield reason == null
                        ? HttpServer.Response.text(200, "ok")
                        : HttpServer.Response.text(503, reason);
            }
            case "/startupz" ->
                    status == null
                            ? HttpServer.Response.text(503, "starting")
                            : HttpServer.Response.text(200, "ok");
            case "/readyz" -> {
                String reason = statusSource.reasonNotReady();
                yield reason == null
                        ? HttpServer.Response.text(200, "ok")
                        : HttpServer.Response.text(503, reason);
            }
            default ->
                    HttpServer.Response.json(
                            (status == null
                                            ? StatusReport.starting(statusSource.config())
                                            : StatusReport.of(statusSource, status))
                                    .toString());
        };
    }

    private CompletionStage<HttpServer.Response> command(HttpServer.Request request) {
        String path = request.path();
        String name = path.substring(Math.min(path.length(), commandUrl.length() + 1));
        if (!name.isEmpty()) {
            return commands.run(name, request);
        }
        return done(request.isGet() ? commands.index(commandUrl) : wrongMethod("GET"));
    }

    private CompletionStage<HttpServer.Response> drain(HttpServer.Request request) {
        HttpServer.Response refusal = authorization.drainRefusal(request);
        return refusal != null
                ? done(refusal)
                : drain.get().thenApply(_ -> HttpServer.Response.text(200, "drained"));
    }

    private CompletionStage<HttpServer.Response> change(HttpServer.Request request) {
        HttpServer.Response refusal = authorization.changeRefusal(request);
        return refusal != null ? done(refusal) : changes.answer(request);
    }

    private CompletionStage<HttpServer.Response> scrub(HttpServer.Request request) {
        HttpServer.Response refusal = authorization.changeRefusal(request);
        if (refusal != null) {
            return done(refusal);
        }
        if (statusSource.latest() == null) {
            return done(unavailable("the member is still starting"));
        }
        return statusSource
                .parts()
                .scrubber()
                .runNow()
                .thenApply(status -> HttpServer.Response.json(200, ScrubReport.json(status)))
                .exceptionally(_ -> unavailable("the member is stopping"));
    }

    private static HttpServer.Response unavailable(String reason) {
        return HttpServer.Response.json(503, new JsonObject().put("reason", reason));
    }

    public static HttpServer.Response wrongMethod(String right) {
        return HttpServer.Response.text(405, "the method must be " + right);
    }

    private static CompletionStage<HttpServer.Response> done(HttpServer.Response response) {
        return CompletableFuture.completedStage(response);
    }
}
