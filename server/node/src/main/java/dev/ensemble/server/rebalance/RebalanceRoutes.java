package dev.ensemble.server.rebalance;

import dev.ensemble.server.admin.api.RebalanceReport;
import dev.ensemble.server.admin.api.RebalanceReport.State;
import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.admin.query.MemberQueries;
import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.admin.query.QueryRoutes;
import dev.ensemble.server.admin.query.RequestBody;
import dev.ensemble.server.diagnosis.SessionEnds;
import dev.ensemble.server.http.HttpServer.Response;
import dev.ensemble.server.rebalance.RebalanceRun.Options;
import dev.ensemble.server.status.StatusSource;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// The routes that start, report and stop a rebalancing. The member that receives the request
/// coordinates the run on a dedicated thread, and remembers the latest run. The handlers run on the
/// query thread.
public final class RebalanceRoutes implements AutoCloseable {
    public static final int MAX_BATCH = 1000;

    private static final Logger LOG = LoggerFactory.getLogger(RebalanceRoutes.class);

    private final class Started {
        final Options options;
        final RebalanceRun run;
        final Thread thread;
        volatile RebalanceReport report;

        Started(Options options) {
            this.options = options;
            this.run = new RebalanceRun(options, members, this::publish);
            this.report = withoutFigures(State.RUNNING, "counting the sessions");
            this.thread =
                    Thread.ofVirtual()
                            .name("rebalance")
                            .uncaughtExceptionHandler((_, e) -> failed(e))
                            .unstarted(run::run);
        }

        private RebalanceReport withoutFigures(State state, String message) {
            return new RebalanceReport(
                    options.id(), state.text(), message, 0, List.of(), List.of());
        }

        private void failed(Throwable cause) {
            LOG.atError().setCause(cause).log("internal error: rebalancing failed");
            publish(withoutFigures(State.STOPPED, "internal error; see the member's log"));
        }

        void publish(RebalanceReport next) {
            if (options.detached()) {
                statusSource.rebalanced(next);
            }
            if (!next.hasState(State.RUNNING) && !options.dryRun()) {
                log(next);
            }
            report = next;
        }
    }

    private final StatusSource statusSource;
    private final RebalanceMembers members;
    private volatile @Nullable Started latest;

    public RebalanceRoutes(StatusSource statusSource, MemberQueries queries, SessionEnds ends) {
        this.statusSource = statusSource;
        this.members = new LinkedMembers(statusSource, queries, ends, this::isRebalancing);
    }

    public void register(QueryRoutes routes) {
        routes.add(Route.START_REBALANCE, query -> report(start(query)));
        routes.add(Route.REBALANCE, query -> report(renew(query)));
        routes.add(Route.STOP_REBALANCE, query -> report(stop(query)));
    }

    private boolean isRebalancing() {
        Started last = latest;
        return last != null && !last.options.dryRun() && last.report.hasState(State.RUNNING);
    }

    private Started start(Query query) {
        Options options = options(new RequestBody(query, Route.START_REBALANCE.fields()));
        Started last = latest;
        if (last != null && last.report.hasState(State.RUNNING)) {
            if (last.options.equals(options)) {
                return last;
            }
            throw new QueryFailure(
                    409,
                    "this member is already rebalancing the clients, or waits for the last"
                            + " clients of a stopped run");
        }
        if (!options.dryRun()) {
            LOG.atInfo()
                    .addKeyValue("id", options.id())
                    .addKeyValue("by", query.caller().name())
                    .addKeyValue("from", query.caller().address())
                    .log("rebalancing the clients");
        }
        var started = new Started(options);
        started.publish(started.report);
        latest = started;
        started.thread.start();
        return started;
    }

    private Started renew(Query query) {
        Started found = find(query.required("id"));
        found.run.renew();
        return found;
    }

    private Started stop(Query query) {
        Started found = find(id(new RequestBody(query, Route.STOP_REBALANCE.fields())));
        found.run.stop();
        return found;
    }

    private Started find(String id) {
        Started last = latest;
        if (last == null || !last.options.id().equals(id)) {
            throw new QueryFailure(
                    404,
                    "this member does not know the rebalancing '%s': it has restarted, or another run has followed"
                            .formatted(id));
        }
        return last;
    }

    private static Options options(RequestBody body) {
        Integer batch = body.integer("batch");
        if (batch != null && (batch < 1 || batch > MAX_BATCH)) {
            throw QueryFailure.invalid("batch", "" + batch, "an integer from 1 to " + MAX_BATCH);
        }
        boolean dryRun = body.flag("dryRun");
        return new Options(id(body), batch, dryRun, body.flag("detached") && !dryRun);
    }

    private static String id(RequestBody body) {
        String id = body.requiredText("id");
        if (!id.matches("[A-Za-z0-9-]{1,64}")) {
            throw QueryFailure.invalid("id", id, "1 to 64 letters, digits or hyphens");
        }
        return id;
    }

    private static CompletionStage<Response> report(Started run) {
        return CompletableFuture.completedStage(Response.json(run.report));
    }

    private static void log(RebalanceReport result) {
        for (RebalanceReport.LostSession lost : result.lost()) {
            LOG.atWarn()
                    .addKeyValue("session", lost.session())
                    .addKeyValue("client", lost.address())
                    .addKeyValue("identity", lost.identity())
                    .log("a client did not resume its session after it was disconnected");
        }
        LOG.atInfo()
                .addKeyValue("id", result.id())
                .addKeyValue("state", result.state())
                .addKeyValue("disconnected", result.disconnected())
                .addKeyValue("reason", result.message())
                .log("rebalancing has ended");
    }

    @Override
    public void close() {
        Started last = latest;
        if (last != null) {
            last.thread.interrupt();
        }
    }
}
