package dev.ensemble.server.admin.history;

import dev.ensemble.server.admin.ChangeHandler;
import dev.ensemble.server.admin.members.MemberQueries;
import dev.ensemble.server.admin.query.Caller;
import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.admin.query.QueryRoutes;
import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.client.AuditLog;
import dev.ensemble.server.files.FileProblem;
import dev.ensemble.server.history.Undo;
import dev.ensemble.server.http.HttpServer.Response;
import dev.ensemble.server.http.Json;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.process.ThreadPriority;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.history.HistoryUnavailableException;
import dev.ensemble.server.store.history.HistoryView;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Registers the routes for history, undo and edits, and runs them.
///
/// They read files and wait for commits, so they do not use the shared query thread. One thread
/// reads history, and another one writes, on the leader only.
public final class HistoryRoutes implements AutoCloseable {
    public static final String HISTORY = "/v1/history";
    public static final String DELETED = "/v1/history/deleted";
    public static final String DIFF = "/v1/diff";
    public static final String UNDO = "/v1/tree:undo";
    public static final String WRITE = "/v1/tree:write";

    /// Parameter of a request that another member has forwarded.
    private static final String FORWARDED = "forwarded";

    private static final Duration FORWARD_TIMEOUT = Duration.ofSeconds(55);
    private static final int MAX_QUEUED = 16;

    /// Anybody can become a limited caller, and must not be able to fill the queue.
    private static final int MAX_QUEUED_LIMITED = 2;

    private interface Work {
        Response run() throws IOException;
    }

    private interface Question {
        Object answer(HistoryQueries queries) throws IOException;
    }

    private final StatusSource statusSource;
    private final Store store;
    private final AuthSchemes schemes;
    private final MemberQueries members;
    private final ChangeHandler.ChangeSubmitter member;
    private final @Nullable AuditLog audit;
    private final ThreadPoolExecutor reader = thread("history-read");
    private final ThreadPoolExecutor writer = thread("admin-write");

    /// @param audit null if auditing is off
    public HistoryRoutes(
            StatusSource statusSource,
            Store store,
            AuthSchemes schemes,
            MemberQueries members,
            ChangeHandler.ChangeSubmitter member,
            @Nullable AuditLog audit) {
        this.statusSource = statusSource;
        this.store = store;
        this.schemes = schemes;
        this.members = members;
        this.member = member;
        this.audit = audit;
    }

    public void register(QueryRoutes routes) {
        routes.getAsync(
                HISTORY, Caller.Access.LIMITED, query -> read(query, HistoryQueries::history));
        routes.getAsync(
                DELETED,
                Caller.Access.LIMITED,
                query -> read(query, HistoryQueries::deletedChildren));
        routes.getAsync(DIFF, Caller.Access.LIMITED, query -> read(query, HistoryQueries::diff));
        routes.postAsync(UNDO, Caller.Access.FULL, query -> onLeader(query, () -> undo(query)));
        routes.postAsync(
                WRITE,
                Caller.Access.LIMITED,
                query -> {
                    query.caller().requireWrite();
                    return onLeader(
                            query,
                            () ->
                                    new EditRequest(
                                                    query,
                                                    schemes,
                                                    submitter(query, "edit"),
                                                    store.oldVersions().newest())
                                            .run());
                });
    }

    private CompletionStage<Response> read(Query query, Question question) {
        int myid = statusSource.config().myid();
        return submit(
                reader,
                query,
                () ->
                        json(
                                question.answer(
                                        new HistoryQueries(
                                                query, store.openHistory(), schemes, myid))));
    }

    private CompletionStage<Response> onLeader(Query query, Work work) {
        MemberStatus status = statusSource.latest();
        int leader = status == null ? 0 : status.leader();
        if (leader == statusSource.config().myid()) {
            return submit(writer, query, work);
        }
        if (leader == 0 || query.flag(FORWARDED)) {
            throw new QueryFailure(503, "the ensemble has no leader at the moment; try again");
        }
        return members.forward(
                leader,
                new Query(
                        query.method(),
                        query.path(),
                        Map.of(FORWARDED, "true"),
                        query.body(),
                        query.caller()),
                FORWARD_TIMEOUT);
    }

    private Response undo(Query query) throws IOException {
        var body =
                new RequestBody(
                        query, List.of("path", "to", "overwrite", "prune", "approve", "cursor"));
        String approved = body.text("approve");
        try {
            return json(approved == null ? plan(body) : approve(query, body, approved));
        } catch (HistoryUnavailableException e) {
            if (e.isTemporary()) {
                throw e;
            }
            throw new QueryFailure(
                    410,
                    "on the leader, member "
                            + statusSource.config().myid()
                            + ": "
                            + e.getMessage()
                            + ". If the history of another member reaches further, make that member"
                            + " the leader");
        }
    }

    private HistoryJson.Plan plan(RequestBody body) throws IOException {
        String path = body.path();
        HistoryView view = store.openHistory();
        long to = Points.zxid(view, "to", body.requiredText("to"), path);
        var undo =
                new Undo(path, to, view.tree().zxid(), body.flag("overwrite"), body.flag("prune"));
        return UndoPlanner.plan(view, undo, body.text("cursor"));
    }

    private HistoryJson.UndoResult approve(Query query, RequestBody body, String id)
            throws IOException {
        query.caller().requireWrite();
        Undo undo =
                PlanId.parse(
                        id,
                        body.path(),
                        body.flag("overwrite"),
                        body.flag("prune"),
                        store.oldVersions().newest());
        String to = body.text("to");
        if (to != null && to.startsWith("0x") && !to.equalsIgnoreCase(Zxid.text(undo.toZxid()))) {
            throw new QueryFailure(
                    409,
                    "plan " + id + " returns to " + Zxid.text(undo.toZxid()) + ", not to " + to);
        }
        String obstacle = UndoPlanner.obstacle(store.oldVersions().newest());
        if (obstacle != null) {
            throw new QueryFailure(409, obstacle);
        }
        return new UndoRun(store, submitter(query, "undo"), undo).run(body.text("cursor"));
    }

    private EditSubmitter submitter(Query query, String via) {
        return new EditSubmitter(member, audit, query.caller(), via);
    }

    static Response json(Object reply) {
        return Response.json(Json.compact(reply));
    }

    private static CompletionStage<Response> submit(
            ThreadPoolExecutor thread, Query query, Work work) {
        if (thread.getQueue().size()
                >= (query.caller().seesClients() ? MAX_QUEUED : MAX_QUEUED_LIMITED)) {
            throw new QueryFailure(429, "too many requests are waiting on this member; try again");
        }
        try {
            return CompletableFuture.supplyAsync(() -> run(work), thread);
        } catch (RejectedExecutionException _) {
            throw new QueryFailure(503, "this member is shutting down");
        }
    }

    private static Response run(Work work) {
        try {
            return work.run();
        } catch (HistoryUnavailableException e) {
            throw new QueryFailure(e.isTemporary() ? 503 : 410, String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw new QueryFailure(503, "cannot read history: " + FileProblem.describe(e));
        }
    }

    /// Returns a low-priority thread that exists only while it has work.
    private static ThreadPoolExecutor thread(String name) {
        return new ThreadPoolExecutor(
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

    @Override
    public void close() {
        reader.shutdown();
        writer.shutdown();
    }
}
