package dev.ensemble.server.admin.query;

import dev.ensemble.server.http.HttpServer.Response;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Map;
import java.util.TreeSet;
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

/// The routes that need an authenticated [Caller], and the thread that runs their handlers.
///
/// One low-priority thread runs all handlers, so queries use at most one core and never delay the
/// probes on the admin port's own thread. A handler that waits for another thread or member must be
/// asynchronous. Thread-safe.
public final class QueryRoutes implements AutoCloseable {
    /// Queries that may wait for the thread; more are rejected with status 429.
    static final int MAX_QUEUED = 64;

    /// The part of the queue that limited callers may fill. Anybody can become one, and must not be
    /// able to lock the administrators out.
    static final int MAX_QUEUED_LIMITED = 8;

    private static final Logger LOG = LoggerFactory.getLogger(QueryRoutes.class);

    private record Route(
            Caller.Access access, Function<Query, CompletionStage<Response>> handler) {}

    private final Map<String, Map<String, Route>> byPathAndMethod = new ConcurrentHashMap<>();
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

    /// Registers a handler for callers with at least this access.
    public void get(String path, Caller.Access access, Function<Query, Response> handler) {
        getAsync(path, access, handler.andThen(CompletableFuture::completedStage));
    }

    public void post(String path, Caller.Access access, Function<Query, Response> handler) {
        postAsync(path, access, handler.andThen(CompletableFuture::completedStage));
    }

    public void getAsync(
            String path, Caller.Access access, Function<Query, CompletionStage<Response>> handler) {
        add("GET", path, new Route(access, handler));
    }

    public void postAsync(
            String path, Caller.Access access, Function<Query, CompletionStage<Response>> handler) {
        add("POST", path, new Route(access, handler));
    }

    private void add(String method, String path, Route route) {
        var byMethod = byPathAndMethod.computeIfAbsent(path, _ -> new ConcurrentHashMap<>());
        if (byMethod.putIfAbsent(method, route) != null) {
            throw new IllegalStateException(method + " " + path + " is registered twice");
        }
    }

    public boolean handles(String path) {
        return byPathAndMethod.containsKey(path);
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
            response = submit(authorizedRoute(query), query);
        } catch (QueryFailure e) {
            response = CompletableFuture.failedStage(e);
        }
        return response.exceptionally(failure -> errorResponse(query, failure));
    }

    private Route authorizedRoute(Query query) {
        Map<String, Route> byMethod = byPathAndMethod.get(query.path());
        if (byMethod == null) {
            throw new QueryFailure(404, "no such route: " + query.path());
        }
        Route route = byMethod.get(query.method());
        if (route == null) {
            String methods = String.join(" or ", new TreeSet<>(byMethod.keySet()));
            throw new QueryFailure(405, "the method must be " + methods);
        }
        if (!query.caller().access().includes(route.access())) {
            String needed =
                    route.access() == Caller.Access.FULL
                            ? "the superuser, the admin token or a permit"
                            : "the superuser, the admin token, a permit, or an identity that may"
                                    + " run the sensitive admin commands";
            throw new QueryFailure(403, "permission denied: this request needs " + needed);
        }
        return route;
    }

    private CompletionStage<Response> submit(Route route, Query query) {
        Semaphore slots = query.caller().seesClients() ? otherSlots : limitedSlots;
        if (!slots.tryAcquire()) {
            throw new QueryFailure(429, "too many queries are waiting on this member; try again");
        }
        try {
            return CompletableFuture.supplyAsync(
                            () -> {
                                slots.release();
                                return route.handler().apply(query);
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
