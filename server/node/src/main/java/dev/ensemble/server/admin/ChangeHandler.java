package dev.ensemble.server.admin;

import dev.ensemble.server.admin.api.AdminJson.Done;
import dev.ensemble.server.admin.api.AdminJson.Leader;
import dev.ensemble.server.admin.api.Route;
import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.admin.query.QueryFailure;
import dev.ensemble.server.http.HttpServer;
import dev.ensemble.server.http.JsonObject;
import dev.ensemble.server.member.AdminAnswer;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.model.MemberLine;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.status.StatusReport;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongFunction;

/// Handles the routes that change the leader, the membership or the feature level: translates JSON
/// into an input for the member, and its answer into JSON. [TenantHandler] does the same for
/// tenants. Thread-safe.
public final class ChangeHandler {
    /// Timeout for the member's answer. A change that no quorum commits stays pending, and the
    /// caller must not wait forever.
    private static final int ANSWER_SECONDS = 10;

    private static final long ANY_VERSION = -1;

    /// Submits a request to the member's loop.
    public interface ChangeSubmitter {
        CompletionStage<AdminAnswer> submit(LongFunction<Input> input);
    }

    private interface Change {
        /// @throws IllegalArgumentException if the body is invalid
        CompletionStage<HttpServer.Response> make(
                ChangeSubmitter running, Map<String, Object> body);
    }

    private volatile @Nullable ChangeSubmitter submitter;

    public void started(ChangeSubmitter running) {
        submitter = running;
    }

    void addTo(Router router) {
        addChange(router, Route.TRANSFER, ChangeHandler::transfer);
        addChange(router, Route.MEMBERS, ChangeHandler::members);
        addChange(router, Route.FEATURE_LEVEL, _ -> Input.RaiseFeatureLevel::new);
        add(router, Route.PUT_TENANT, (running, body) -> new TenantHandler(running).put(body));
        add(router, Route.LIMIT_TENANT, (running, body) -> new TenantHandler(running).limit(body));
        add(
                router,
                Route.REVOKE_TENANT,
                (running, body) -> new TenantHandler(running).revoke(body));
        add(
                router,
                Route.DELETE_TENANT,
                (running, body) -> new TenantHandler(running).delete(body));
        add(router, Route.LIST_TENANTS, (running, _) -> new TenantHandler(running).list());
    }

    private void addChange(
            Router router, Route route, Function<Map<String, Object>, LongFunction<Input>> input) {
        add(
                router,
                route,
                (running, body) ->
                        submit(running, input.apply(body)).thenApply(ChangeHandler::response));
    }

    private void add(Router router, Route route, Change change) {
        router.addAsync(
                route,
                request -> {
                    ChangeSubmitter running = submitter;
                    if (running == null) {
                        return Router.done(response(new AdminAnswer.NotLeader("starting", 0)));
                    }
                    try {
                        return change.make(
                                running,
                                route == Route.LIST_TENANTS ? Map.of() : body(route, request));
                    } catch (IllegalArgumentException e) {
                        throw new QueryFailure(400, String.valueOf(e.getMessage()));
                    }
                });
    }

    /// Submits a request, with a timeout for its answer.
    public static CompletableFuture<AdminAnswer> submit(
            ChangeSubmitter running, LongFunction<Input> input) {
        return running.submit(input)
                .toCompletableFuture()
                .completeOnTimeout(
                        new AdminAnswer.NotLeader("not committed yet; check the status", 0),
                        ANSWER_SECONDS,
                        TimeUnit.SECONDS);
    }

    static HttpServer.Response response(AdminAnswer answer) {
        return switch (answer) {
            case AdminAnswer.Transferred(int leader) ->
                    HttpServer.Response.json(new Leader(leader));
            case AdminAnswer.MembershipChanged(QuorumConfig ensemble) ->
                    HttpServer.Response.json(StatusReport.configuration(ensemble, false));
            case AdminAnswer.TenantChanged _, AdminAnswer.Edited _ ->
                    HttpServer.Response.json(new Done(true));
            case AdminAnswer.Rejected(String reason, long version) -> rejected(reason, version);
            case AdminAnswer.TransferFailed(String reason, long version) ->
                    rejected(reason, version);
            case AdminAnswer.NotLeader(String reason, int leader) ->
                    HttpServer.Response.json(
                            503,
                            new JsonObject()
                                    .put("reason", reason)
                                    .put("leader", leader == 0 ? null : leader));
        };
    }

    private static HttpServer.Response rejected(String reason, long version) {
        return HttpServer.Response.json(
                409, new JsonObject().put("reason", reason).put("version", Zxid.text(version)));
    }

    private static LongFunction<Input> transfer(Map<String, Object> body) {
        Object to = body.get("to");
        int successor = to == null ? 0 : myid("to", to);
        long version = version(body.get("version"));
        return requestId -> new Input.TransferLeadership(requestId, successor, version);
    }

    private static LongFunction<Input> members(Map<String, Object> body) {
        var joining = new ArrayList<QuorumConfig.Server>();
        var ids = new HashSet<Integer>();
        for (Object each : list("joining", body.get("joining"))) {
            QuorumConfig.Server member = MemberLine.parse(String.valueOf(each));
            if (!ids.add(member.myid())) {
                throw new IllegalArgumentException("server." + member.myid() + " joins twice");
            }
            joining.add(member);
        }
        var leaving = new ArrayList<Integer>();
        for (Object each : list("leaving", body.get("leaving"))) {
            leaving.add(myid("leaving", each));
        }
        long version = version(body.get("version"));
        return requestId -> new Input.ChangeMembers(requestId, joining, leaving, version);
    }

    private static Map<String, Object> body(Route route, HttpServer.Request request) {
        Map<String, Object> body =
                request.body().length == 0 ? Map.of() : Query.parseObject(request.body());
        var known = new TreeSet<>(route.fields());
        for (String key : body.keySet()) {
            if (!known.contains(key)) {
                throw new IllegalArgumentException(key + " is unknown; expected " + known);
            }
        }
        return body;
    }

    private static List<?> list(String key, @Nullable Object value) {
        if (value == null) {
            return List.of();
        }
        if (value instanceof List<?> list) {
            return list;
        }
        throw new IllegalArgumentException(key + "=" + value + " is invalid: it must be a list");
    }

    private static int myid(String key, @Nullable Object value) {
        if (value instanceof Number number
                && number.doubleValue() == number.intValue()
                && number.intValue() >= 1
                && number.intValue() <= QuorumConfig.MAX_MYID) {
            return number.intValue();
        }
        throw new IllegalArgumentException(
                key
                        + "="
                        + value
                        + " is invalid: the id of a member is a number from 1 to "
                        + QuorumConfig.MAX_MYID);
    }

    private static long version(@Nullable Object value) {
        if (value == null) {
            return ANY_VERSION;
        }
        try {
            if (value instanceof String text && text.startsWith("0x")) {
                long version = Long.parseUnsignedLong(text.substring(2), 16);
                if (version >= 0) {
                    return version;
                }
            }
        } catch (NumberFormatException _) {
            // The error below covers this case.
        }
        throw new IllegalArgumentException(
                "version="
                        + value
                        + " is invalid: it must be a string as in the status, such as"
                        + " 0x100000001");
    }
}
