package dev.ensemble.server.admin.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.admin.query.Caller;
import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.http.HttpServer.Response;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

/// How long requests wait for their thread, and when they stop.
@Timeout(120)
final class HistoryThreadTest {
    private static final Duration LONG = Duration.ofDays(1);
    private static final Response OK = Response.json("{}");

    private final AtomicBoolean isConnected = new AtomicBoolean(true);
    private final Query query =
            new Query(
                    "GET",
                    Route.DIFF.path(),
                    Map.of(),
                    new byte[0],
                    new Caller(Caller.Access.FULL, List.of(), "admin token", "127.0.0.1", null),
                    isConnected::get);

    @Test
    void requestThatWaitsTooLongGetsAReplyAndNeverRuns() {
        var release = new CompletableFuture<Response>();
        var hasRun = new AtomicBoolean();
        try (var thread = new HistoryThread("test", Duration.ofMillis(100), LONG)) {
            runOnceStarted(thread, release);
            assertFails(
                    "busy with other history requests",
                    thread.submit(
                            query,
                            _ -> {
                                hasRun.set(true);
                                return OK;
                            }));
            release.complete(OK);
            runOnceStarted(thread, release);
            assertFalse(hasRun.get());
        }
    }

    /// On a busy machine even an idle thread may exceed the wait limit.
    private void runOnceStarted(HistoryThread thread, CompletableFuture<Response> result) {
        CompletableFuture<Boolean> started;
        do {
            var attempt = new CompletableFuture<Boolean>();
            var _ =
                    thread.submit(
                                    query,
                                    _ -> {
                                        attempt.complete(true);
                                        return result.join();
                                    })
                            .whenComplete((_, _) -> attempt.complete(false));
            started = attempt;
        } while (!started.join());
    }

    @Test
    void workStopsWhenItsCallerHasGone() {
        try (var thread = new HistoryThread("test", LONG, LONG)) {
            assertEquals(OK, thread.submit(query, _ -> OK).toCompletableFuture().join());
            assertFails(
                    "disconnected",
                    thread.submit(
                            query,
                            check -> {
                                isConnected.set(false);
                                check.run();
                                return OK;
                            }));
        }
    }

    @Test
    void workStopsAtItsTimeLimit() {
        try (var thread = new HistoryThread("test", LONG, Duration.ofMillis(1))) {
            assertFails(
                    "select a smaller subtree",
                    thread.submit(
                            query,
                            check -> {
                                while (true) {
                                    check.run();
                                }
                            }));
        }
    }

    private static void assertFails(String reason, CompletionStage<Response> response) {
        var thrown = assertThrows(CompletionException.class, response.toCompletableFuture()::join);
        var failure = assertInstanceOf(QueryFailure.class, thrown.getCause());
        assertEquals(503, failure.status());
        assertTrue(String.valueOf(failure.getMessage()).contains(reason), failure.getMessage());
    }
}
