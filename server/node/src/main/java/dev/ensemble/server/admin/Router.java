package dev.ensemble.server.admin;

import dev.ensemble.server.admin.api.OpenApi;
import dev.ensemble.server.admin.api.Permission;
import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.config.Config;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.http.HttpServer.Handler;
import dev.ensemble.server.http.HttpServer.Request;
import dev.ensemble.server.http.HttpServer.Response;
import dev.ensemble.server.tls.Tls;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Serves the admin port of a member or a mirror: finds the [Route] of a request, enforces its
/// permission, and calls its handler. A handler rejects a request by throwing [QueryFailure].
///
/// Handlers are added before [#listen], and run on the admin port's thread.
public final class Router {
    /// @param checksMethod false if the handler gets requests with any method
    private record Binding(
            Route route, Predicate<String> paths, boolean checksMethod, Handler handler) {}

    private final List<Binding> bindings = new ArrayList<>();
    private final Authenticator authenticator;
    private final HostCheck hostCheck;
    private final String notFound;

    /// @param notFound the reply to an unknown path
    public Router(Supplier<Config> config, Authenticator authenticator, String notFound) {
        this.authenticator = authenticator;
        this.hostCheck = new HostCheck(config);
        this.notFound = notFound;
        addAsync(
                Route.OPENAPI,
                _ -> CompletableFuture.supplyAsync(OpenApi::document).thenApply(Response::json));
    }

    public void add(Route route, Function<Request, Response> handler) {
        addAsync(route, request -> done(handler.apply(request)));
    }

    public void addAsync(Route route, Handler handler) {
        bindings.add(new Binding(route, route.path()::equals, true, handler));
    }

    /// Adds a handler that checks the method itself, or accepts any.
    public void addForAnyMethod(Route route, Predicate<String> paths, Handler handler) {
        bindings.add(new Binding(route, paths, false, handler));
    }

    /// @param tls null if the port does not serve HTTPS
    public HttpServer listen(Config config, @Nullable Tls tls) throws IOException {
        return new HttpServer(
                "admin-http",
                config.admin().endpoint().toSocketAddress(),
                config.admin().idleTimeoutMillis(),
                this::answer,
                tls,
                config.tls().admin() != Config.Https.ONLY);
    }

    CompletionStage<Response> answer(Request request) {
        List<Binding> ofPath =
                bindings.stream().filter(each -> each.paths().test(request.path())).toList();
        Response wrongHost =
                checkHost(
                        ofPath.isEmpty()
                                ? Permission.PUBLIC
                                : ofPath.getFirst().route().permission(),
                        request);
        if (wrongHost != null) {
            return done(wrongHost);
        }
        var methods = new TreeSet<String>();
        for (Binding binding : ofPath) {
            if (!binding.checksMethod() || binding.route().method().equals(request.method())) {
                return call(binding, request);
            }
            methods.add(binding.route().method());
        }
        return done(
                methods.isEmpty()
                        ? Response.text(404, notFound)
                        : wrongMethod(String.join(" or ", methods)));
    }

    private CompletionStage<Response> call(Binding binding, Request request) {
        try {
            authenticator.require(binding.route().permission(), request);
            return binding.handler().answer(request);
        } catch (QueryFailure e) {
            return done(e.toResponse());
        }
    }

    private @Nullable Response checkHost(Permission permission, Request request) {
        return switch (permission) {
            case PROBE, LOCAL_TOKEN, TOKEN, BACKUP -> null;
            case COMMAND -> hostCheck.commandRejection(request);
            case PUBLIC, ISSUER, LINK, LIMITED, TRUSTED, FULL, MANAGER ->
                    hostCheck.browserRejection(request);
        };
    }

    /// Returns the reply of a health check.
    ///
    /// @param problem null if the check passes
    public static Response probe(@Nullable String problem) {
        return problem == null ? Response.text(200, "ok") : Response.text(503, problem);
    }

    static Response wrongMethod(String expected) {
        return Response.text(405, "the method must be " + expected);
    }

    public static CompletionStage<Response> done(Response response) {
        return CompletableFuture.completedStage(response);
    }
}
