package dev.ensemble.server.admin.history;

import dev.ensemble.server.admin.ChangeHandler;
import dev.ensemble.server.admin.api.HistoryJson;
import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.admin.query.MemberQueries;
import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.admin.query.QueryRoutes;
import dev.ensemble.server.admin.query.RequestBody;
import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.client.AuditLog;
import dev.ensemble.server.history.Undo;
import dev.ensemble.server.http.HttpServer.Response;
import dev.ensemble.server.http.Json;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.store.Store;
import dev.ensemble.server.store.history.HistoryUnavailableException;
import dev.ensemble.server.store.history.HistoryView;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/// Registers the routes for history, undo and edits, and runs them.
///
/// They read files and wait for commits, so they do not use the shared query thread. One thread
/// lists changes. Diffs and searches for the last delete can take long, so they have a second one.
/// A third one plans and writes, on the leader only.
public final class HistoryRoutes implements AutoCloseable {
    /// Parameter of a request that another member has forwarded.
    private static final String FORWARDED = "forwarded";

    private static final Duration FORWARD_TIMEOUT = Duration.ofSeconds(55);

    // The wait and run limits add up to less than the timeouts of forwarding and of the commands.
    private static final Duration MAX_WAIT = Duration.ofSeconds(10);
    private static final Duration MAX_RUN = Duration.ofSeconds(40);

    /// How long history is kept for a plan after it was shown or last worked on.
    private static final Duration PLAN_HOLD = Duration.ofMinutes(30);

    private interface Question {
        Object answer(HistoryQueries queries) throws IOException;
    }

    private final StatusSource statusSource;
    private final Store store;
    private final AuthSchemes schemes;
    private final MemberQueries members;
    private final ChangeHandler.ChangeSubmitter member;
    private final @Nullable AuditLog audit;
    private final HistoryThread reader = new HistoryThread("history-read", MAX_WAIT, MAX_RUN);
    private final HistoryThread searcher = new HistoryThread("history-search", MAX_WAIT, MAX_RUN);
    private final HistoryThread writer = new HistoryThread("admin-write", MAX_WAIT, MAX_RUN);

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
        routes.add(Route.HISTORY, query -> read(query, HistoryQueries::history));
        routes.add(Route.DELETED, query -> read(query, HistoryQueries::deletedChildren));
        routes.add(Route.DIFF, query -> read(query, HistoryQueries::diff));
        routes.add(Route.UNDO, query -> onLeader(query, check -> undo(query, check)));
        routes.add(Route.WRITE, this::write);
    }

    private CompletionStage<Response> write(Query query) {
        query.caller().requireWrite();
        EditSubmitter submitter = submitter(query, "edit");
        return onLeader(
                query,
                _ ->
                        new EditRequest(query, schemes, submitter, store.oldVersions().newest())
                                .run());
    }

    private CompletionStage<Response> read(Query query, Question question) {
        int myid = statusSource.config().myid();
        boolean isLong =
                query.path().equals(Route.DIFF.path())
                        || Points.LAST_DELETE.equals(query.parameter("since"));
        return (isLong ? searcher : reader)
                .submit(
                        query,
                        check -> {
                            HistoryView view = store.openHistory().stoppedBy(check);
                            var queries = new HistoryQueries(query, view, schemes, myid);
                            return json(question.answer(queries));
                        });
    }

    private CompletionStage<Response> onLeader(Query query, HistoryThread.Work work) {
        MemberStatus status = statusSource.latest();
        int leader = status == null ? 0 : status.leader();
        if (leader == statusSource.config().myid()) {
            return writer.submit(query, work);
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

    private Response undo(Query query, Runnable check) throws IOException {
        var body = new RequestBody(query, Route.UNDO.fields());
        String approved = body.text("approve");
        try {
            return json(approved == null ? plan(body, check) : approve(query, body, approved));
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

    private HistoryJson.Plan plan(RequestBody body, Runnable check) throws IOException {
        String path = body.path();
        HistoryView view = store.openHistory().stoppedBy(check);
        long to = Points.zxid(view, "to", body.requiredText("to"), path);
        var undo =
                new Undo(path, to, view.tree().zxid(), body.flag("overwrite"), body.flag("prune"));
        store.undoFiles().hold(to, PLAN_HOLD);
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
        store.undoFiles().hold(undo.toZxid(), PLAN_HOLD);
        return new UndoRun(store, submitter(query, "undo"), undo).run(body.text("cursor"));
    }

    private EditSubmitter submitter(Query query, String via) {
        return new EditSubmitter(member, audit, query.caller(), via);
    }

    static Response json(Object reply) {
        return Response.json(Json.compact(reply));
    }

    @Override
    public void close() {
        reader.close();
        searcher.close();
        writer.close();
    }
}
