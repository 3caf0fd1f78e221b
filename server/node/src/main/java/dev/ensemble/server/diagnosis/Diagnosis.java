package dev.ensemble.server.diagnosis;

import static java.util.concurrent.CompletableFuture.completedStage;

import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.admin.query.MemberQueries;
import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.admin.query.QueryRoutes;
import dev.ensemble.server.client.ClientReports;
import dev.ensemble.server.client.ClientServer;
import dev.ensemble.server.client.activity.ActivityLimits;
import dev.ensemble.server.http.HttpServer.Response;
import dev.ensemble.server.http.Json;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.loop.PeerLoop;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.store.log.LogMetrics;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Keeps the diagnosis records of a member, and registers the routes that show them.
///
/// The peer thread calls [#published] and [#statusChanged]. Everything else runs on the query
/// thread, which also fetches the counters of the I/O threads every five seconds.
public final class Diagnosis {
    private static final Logger LOG = LoggerFactory.getLogger(Diagnosis.class);

    private final ClientServer clients;
    private final LogMetrics log;
    private final Executor thread;
    private final LoadRecorder load;
    private final MemberSeries series = new MemberSeries();
    private final MemberEvents events;
    private final SessionEnds sessionEnds;
    private final SubtreeGrowth growth;

    /// The tree before the next transaction. Owned by the peer thread.
    private Tree tree;

    /// @param statusSource of a member whose parts exist, and whose loop has not started
    public Diagnosis(
            StatusSource statusSource,
            QueryRoutes routes,
            MemberQueries members,
            LogMetrics log,
            PeerLoop loop) {
        this.clients = statusSource.clients();
        this.log = log;
        this.thread = routes.executor();
        this.tree = clients.tree();
        ClientReports reports = clients.reports();
        ActivityLimits limits = reports.activityLimits();
        this.load = new LoadRecorder(reports, thread);
        this.events =
                new MemberEvents(statusSource.config().myid(), statusSource::latest, log, loop);
        this.sessionEnds = new SessionEnds(limits);
        this.growth = new SubtreeGrowth(limits.subtrees());

        var overview =
                new OverviewRoute(statusSource, members, load, series, events, sessionEnds, growth);
        var top = new TopRoute(statusSource, members, load, events, thread);
        var sessions =
                new SessionRoutes(
                        statusSource,
                        members,
                        new LocalSessionRecords(reports, sessionEnds, events, thread));
        var children = new TreeRoute(growth);
        var znodes = new ZnodeRoutes(statusSource, members);
        add(routes, Route.OVERVIEW, overview::answer);
        add(routes, Route.TOP, top::answer);
        add(routes, Route.SESSIONS, sessions::list);
        add(routes, Route.WHY, sessions::why);
        add(routes, Route.LOCKS, new LocksRoute(statusSource, sessions)::answer);
        add(
                routes,
                Route.TREE,
                query ->
                        completedStage(children.answer(query, PathAccess.of(statusSource, query))));
        add(routes, Route.ZNODE, query -> completedStage(znodes.znode(query)));
        add(routes, Route.WATCHERS, znodes::watchers);
        scheduleNextPeriod();
    }

    private static void add(
            QueryRoutes routes, Route route, Function<Query, CompletionStage<?>> handler) {
        routes.add(
                route,
                query -> handler.apply(query).thenApply(Json::indented).thenApply(Response::json));
    }

    /// Periods end at the same times on all members. Rescheduling stops when the query thread is
    /// shut down and rejects the next task.
    private void scheduleNextPeriod() {
        long period = MemberSeries.PERIOD_MILLIS;
        long delayMillis = period * 3 / 2 - (System.currentTimeMillis() + period / 2) % period;
        var _ =
                new CompletableFuture<Boolean>()
                        .completeOnTimeout(true, delayMillis, TimeUnit.MILLISECONDS)
                        .thenComposeAsync(_ -> load.endPeriod(), thread)
                        .thenAccept(traffic -> {
                            series.add(traffic, clients, log.syncMicros());
                            growth.update(clients.tree(), System.currentTimeMillis());
                        })
                        .whenCompleteAsync(this::periodEnded, thread);
    }

    private void periodEnded(@Nullable Void result, @Nullable Throwable failure) {
        if (failure != null && !(failure.getCause() instanceof RejectedExecutionException)) {
            LOG.atError()
                    .setCause(failure)
                    .log("internal error: cannot record the load of clients");
        }
        scheduleNextPeriod();
    }

    public SessionEnds sessionEnds() {
        return sessionEnds;
    }

    /// Receives the outputs of one turn of the member.
    public void published(List<Output> outputs) {
        Tree before = tree;
        for (Output output : outputs) {
            if (output instanceof Output.Published next) {
                sessionEnds.applied(before, next.applied());
                growth.applied(before, next.applied());
                before = next.applied().tree();
            } else if (output instanceof Output.TreeReplaced(Tree replacement)) {
                before = replacement;
            }
        }
        tree = before;
    }

    public void statusChanged(MemberStatus status) {
        events.statusChanged(status);
    }
}
