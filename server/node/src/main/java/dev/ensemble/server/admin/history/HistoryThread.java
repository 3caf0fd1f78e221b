package dev.ensemble.server.admin.history;

import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.http.HttpServer.Response;
import dev.ensemble.server.process.ThreadPriority;
import dev.ensemble.server.store.history.HistoryUnavailableException;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Runs requests one at a time, with a limit on how long each one waits and runs. The thread has a
/// low priority and exists only while it has work.
final class HistoryThread implements AutoCloseable {
    private static final int MAX_QUEUED = 16;

    /// Anyone can become a limited caller, so such callers must not be able to fill the queue.
    private static final int MAX_QUEUED_LIMITED = 2;

    interface Work {
        /// @param check throws once the work should stop. An interrupt would close shared files
        Response run(Runnable check) throws IOException;
    }

    private final Duration maxWait;
    private final Duration maxRun;
    private final ThreadPoolExecutor thread;

    HistoryThread(String name, Duration maxWait, Duration maxRun) {
        this.maxWait = maxWait;
        this.maxRun = maxRun;
        this.thread =
                new ThreadPoolExecutor(
                        0,
                        1,
                        30,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(),
                        task ->
                                Thread.ofPlatform()
                                        .name(name)
                                        .daemon()
                                        .unstarted(() -> {
                                            ThreadPriority.lower();
                                            task.run();
                                        }));
    }

    CompletionStage<Response> submit(Query query, Work work) {
        if (thread.getQueue().size()
                >= (query.caller().seesClients() ? MAX_QUEUED : MAX_QUEUED_LIMITED)) {
            throw new QueryFailure(429, "too many requests are waiting on this member; try again");
        }
        // The task that completes this future with true runs the work. False means that it never
        // runs.
        var started = new CompletableFuture<Boolean>();
        var response = new CompletableFuture<Response>();
        Runnable task =
                () -> {
                    if (started.complete(true)) {
                        var _ = response.completeAsync(() -> run(query, work), Runnable::run);
                    }
                };
        try {
            thread.execute(task);
        } catch (RejectedExecutionException _) {
            throw new QueryFailure(503, "this member is shutting down");
        }
        var _ =
                started.completeOnTimeout(false, maxWait.toNanos(), TimeUnit.NANOSECONDS)
                        .thenAccept(hasStarted -> {
                            if (!hasStarted) {
                                thread.remove(task);
                                response.completeExceptionally(busy());
                            }
                        });
        return response;
    }

    private QueryFailure busy() {
        return new QueryFailure(
                503,
                "this member has been busy with other history requests for "
                        + maxWait.toSeconds()
                        + " s, and has not started this one; try again");
    }

    private Response run(Query query, Work work) {
        long beganNanos = System.nanoTime();
        Runnable check = () -> check(query, beganNanos);
        try {
            check.run();
            return work.run(check);
        } catch (HistoryUnavailableException e) {
            throw new QueryFailure(e.isTemporary() ? 503 : 410, String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw new QueryFailure(503, "cannot read history: " + FileProblem.describe(e));
        }
    }

    private void check(Query query, long beganNanos) {
        if (!query.isConnected().getAsBoolean()) {
            throw new QueryFailure(503, "the caller has disconnected");
        }
        if (System.nanoTime() - beganNanos > maxRun.toNanos()) {
            throw new QueryFailure(
                    503,
                    "reading history took more than "
                            + maxRun.toSeconds()
                            + " s; select a smaller subtree or a later point in time, and name a"
                            + " time instead of "
                            + Points.LAST_DELETE);
        }
    }

    @Override
    public void close() {
        thread.shutdown();
    }
}
