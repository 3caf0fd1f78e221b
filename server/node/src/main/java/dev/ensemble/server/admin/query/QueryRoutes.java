package dev.ensemble.server.admin.query;

import dev.ensemble.server.admin.api.Permission;
import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.http.HttpServer.Response;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.stream.Stream;

/// The routes that need an authenticated [Caller], and the thread that runs their handlers.
///
/// One low-priority thread runs all handlers, so queries use at most one core and never delay the
/// probes on the admin port's own thread. A handler that waits for another thread or member must be
/// asynchronous. Thread-safe.
public final class QueryRoutes implements AutoCloseable {
    /// The routes whose handlers run here. `/v1/caller` is so cheap that it need not queue.
    public static final List<Route> ROUTES =
            Stream.of(Route.values())
                    .filter(route -> route.permission().identifiesCaller() && route != Route.CALLER)
                    .toList();

    /// Queries that may wait for the thread; more are rejected with status 429.
    static final int MAX_QUEUED = 64;

    /// The part of the queue that limited callers may fill. Anyone can become one, so they must not
    /// be able to lock out administrators.
    static final int MAX_QUEUED_LIMITED = 8;

    private static final Logger LOG = LoggerFactory.getLogger(QueryRoutes.class);

    private final Map<Route, Function<Query, CompletionStage<Response>>> handlers =
            new ConcurrentHashMap<>();
    private final Semaphore limitedSlots = new Semaphore(MAX_QUEUED_LIMITED);
    private final Semaphore otherSlots = new Semaphore(MAX_QUEUED - MAX_QUEUED_LIMITED);

    @SuppressWarnings("ThreadPriorityCheck") // Only a hint: nothing depends on the priority.
    private final ExecutorService thread =
            Executors.newSingleThreadExecutor(
                    Thread.ofPlatform()
                            .name("admin-query")
                            .priority(Thread.MIN_PRIORITY)
                            .daemon()
                            .factory());

    public void add(Route route, Function<Query, CompletionStage<Response>> handler) {
        if (!ROUTES.contains(route) || handlers.putIfAbsent(route, handler) != null) {
            throw new IllegalStateException(route + " is not a query, or is registered twice");
        }
    }

    /// Returns the query thread, for the later steps of asynchronous handlers. These steps do not
    /// count against the limit of the queue.
    public Executor executor() {
        return thread;
    }

    /// Checks the caller's access and queues the query. The result never completes exceptionally.
    public CompletionStage<Response> run(Query query) {
        CompletionStage<Response> response;
        try {
            response = submit(authorizedHandler(query), query);
        } catch (QueryFailure e) {
            response = CompletableFuture.failedStage(e);
        }
        return response.exceptionally(failure -> errorResponse(query, failure));
    }

    private Function<Query, CompletionStage<Response>> authorizedHandler(Query query) {
        for (var entry : handlers.entrySet()) {
            if (entry.getKey().path().equals(query.path())) {
                check(entry.getKey(), query);
                return entry.getValue();
            }
        }
        throw new QueryFailure(404, "no such route: " + query.path());
    }

    private static void check(Route route, Query query) {
        if (!route.method().equals(query.method())) {
            throw new QueryFailure(405, "the method must be " + route.method());
        }
        String denied = "permission denied: this request needs the superuser, the admin token";
        if ((route.permission() == Permission.FULL || route.permission() == Permission.MANAGER)
                && query.caller().access() != Caller.Access.FULL) {
            throw new QueryFailure(403, denied + " or a permit");
        }
        if (route.permission() == Permission.TRUSTED && !query.caller().seesClients()) {
            throw new QueryFailure(
                    403,
                    denied
                            + ", a permit, or an identity that may run the sensitive admin"
                            + " commands");
        }
    }

    private CompletionStage<Response> submit(
            Function<Query, CompletionStage<Response>> handler, Query query) {
        Semaphore slots = query.caller().seesClients() ? otherSlots : limitedSlots;
        if (!slots.tryAcquire()) {
            throw new QueryFailure(429, "too many queries are waiting on this member; try again");
        }
        try {
            return CompletableFuture.supplyAsync(
                            () -> {
                                slots.release();
                                return handler.apply(query);
                            },
                            thread)
                    .thenCompose(Function.identity());
        } catch (RejectedExecutionException _) {
            slots.release();
            throw new QueryFailure(503, "this member is shutting down");
        }
    }

    private static Response errorResponse(Query query, Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null
                        ? failure.getCause()
                        : failure;
        if (cause instanceof QueryFailure rejected) {
            return rejected.toResponse();
        }
        LOG.atError()
                .setCause(cause)
                .addKeyValue("route", query.path())
                .log("internal error: a query failed");
        return new QueryFailure(500, "internal error; see the member's log").toResponse();
    }

    @Override
    public void close() {
        // No interrupt: it would close a file channel that a handler shares with the member.
        thread.shutdown();
    }
}
