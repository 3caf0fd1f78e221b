package dev.ensemble.server.diagnosis;

import dev.ensemble.server.admin.query.MemberQueries;
import dev.ensemble.server.admin.query.Query;
import dev.ensemble.server.admin.query.Replies;
import dev.ensemble.server.client.activity.Operation;
import dev.ensemble.server.client.activity.SlowRequest;
import dev.ensemble.server.client.activity.Traffic;
import dev.ensemble.server.diagnosis.EnsembleLoad.Grouping;
import dev.ensemble.server.diagnosis.EnsembleLoad.Order;
import dev.ensemble.server.diagnosis.api.Client;
import dev.ensemble.server.diagnosis.api.Finding;
import dev.ensemble.server.diagnosis.api.MemberEvent;
import dev.ensemble.server.diagnosis.api.Top;
import dev.ensemble.server.status.StatusSource;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// `GET /v1/top`. Runs on the query thread.
final class TopRoute {
    private enum View {
        CLIENTS,
        PATHS,
        WATCHES,
        SLOW
    }

    /// The request to each member. Counting open connections and watches takes time on the I/O
    /// threads.
    public record LoadRequest(int seconds, boolean countsConnections, boolean countsWatchedPaths) {}

    public record LoadReply(
            MemberLoad load,
            List<MemberLoad.OfClient> open,
            WatchedPaths watched,
            List<MemberEvent> events) {}

    /// @param complete false if the count hit its time limit
    public record WatchedPaths(List<MemberLoad.OfPath> paths, boolean complete) {}

    private final StatusSource statusSource;
    private final LoadRecorder recorder;
    private final OpenConnections connections;
    private final MemberEvents events;
    private final MemberQueries.Question<LoadRequest, LoadReply> question;

    public TopRoute(
            StatusSource statusSource,
            MemberQueries members,
            LoadRecorder recorder,
            MemberEvents events,
            Executor thread) {
        this.statusSource = statusSource;
        this.recorder = recorder;
        this.connections = new OpenConnections(statusSource.clients().reports(), thread);
        this.events = events;
        this.question =
                members.register("load", LoadRequest.class, LoadReply.class, this::localLoad);
    }

    private CompletionStage<LoadReply> localLoad(LoadRequest request) {
        return recorder.last(request.seconds())
                .thenCompose(load -> {
                    List<MemberEvent> recent =
                            events.since(System.currentTimeMillis() - load.millis());
                    CompletionStage<List<MemberLoad.OfClient>> open =
                            request.countsConnections()
                                    ? connections.byClient(
                                            load.clients().stream()
                                                    .map(MemberLoad.OfClient::client)
                                                    .collect(Collectors.toSet()))
                                    : CompletableFuture.completedStage(List.of());
                    CompletionStage<WatchedPaths> watched =
                            request.countsWatchedPaths()
                                    ? connections.byPath()
                                    : CompletableFuture.completedStage(
                                            new WatchedPaths(List.of(), true));
                    return open.thenCombine(
                            watched,
                            (clients, paths) -> new LoadReply(load, clients, paths, recent));
                });
    }

    public CompletionStage<Object> answer(Query query) {
        View view = query.choice("view", View.CLIENTS);
        Grouping grouping = query.choice("by", Grouping.SESSION);
        Order order = query.choice("sort", Order.REQUESTS);
        int limit = query.integer("limit", 50, 1, 500);
        int seconds = query.integer("seconds", 60, 1, LoadHistory.MAX_SECONDS);
        var request =
                new LoadRequest(
                        seconds,
                        view == View.CLIENTS || view == View.WATCHES,
                        view == View.WATCHES);
        return question.askAll(request)
                .thenApply(replies -> {
                    var load =
                            new EnsembleLoad(
                                    replies.map(LoadReply::load),
                                    replies.map(LoadReply::open),
                                    PathAccess.of(statusSource, query)::shown);
                    long now = System.currentTimeMillis();
                    return switch (view) {
                        case CLIENTS ->
                                new Top.Clients(
                                        "clients",
                                        now,
                                        load.seconds(),
                                        load.rate(load.total().requests()),
                                        load.clients(grouping, order, limit),
                                        findings(load, replies),
                                        replies.missing());
                        case PATHS ->
                                new Top.Paths(
                                        "paths",
                                        now,
                                        load.seconds(),
                                        load.paths(order, limit),
                                        findings(load, replies),
                                        replies.missing());
                        case WATCHES -> watches(load, replies, grouping, limit);
                        case SLOW -> slow(load, replies, limit);
                    };
                });
    }

    private static List<Finding> findings(EnsembleLoad load, Replies<LoadReply> replies) {
        return Stream.concat(
                        load.findings().stream(),
                        StallFindings.of(replies.all(LoadReply::events)).stream())
                .toList();
    }

    private static Top.Watches watches(
            EnsembleLoad load, Replies<LoadReply> replies, Grouping grouping, int limit) {
        var sums = new HashMap<Operation, Traffic>();
        replies.all(reply -> reply.watched().paths())
                .forEach(row ->
                        sums.merge(load.shown(row.operation()), row.traffic(), Traffic::plus));
        return new Top.Watches(
                "watches",
                System.currentTimeMillis(),
                load.seconds(),
                load.total().watches(),
                replies.byMember().values().stream().allMatch(reply -> reply.watched().complete()),
                EnsembleLoad.sorted(sums, Order.WATCHES)
                        .limit(limit)
                        .map(row ->
                                new Top.WatchedPath(row.getKey().path(), row.getValue().watches()))
                        .toList(),
                load.clients(grouping, Order.WATCHES, limit).stream()
                        .filter(row -> row.watches() > 0)
                        .map(row -> new Top.WatchingClient(row.client(), row.watches()))
                        .toList(),
                List.of(),
                replies.missing());
    }

    private Top.Slow slow(EnsembleLoad load, Replies<LoadReply> replies, int limit) {
        int leader = Objects.requireNonNull(statusSource.latest()).leader();
        List<MemberEvent> stalls =
                replies.all(LoadReply::events).stream()
                        .filter(MemberEvent::delaysRequests)
                        .sorted(Comparator.comparingLong(event -> -event.endMillis()))
                        .toList();
        var rows = new ArrayList<Top.SlowRow>();
        replies.byMember()
                .forEach((member, reply) -> {
                    for (SlowRequest request : reply.load().slow()) {
                        Operation operation = load.shown(request.operation());
                        rows.add(
                                new Top.SlowRow(
                                        request.endMillis(),
                                        Client.of(member, request.client()),
                                        operation.name(),
                                        operation.path(),
                                        request.count(),
                                        request.totalMillis(),
                                        request.queuedMillis(),
                                        request.replicationMillis(),
                                        request.replyMillis(),
                                        SlowCause.of(request, member, leader, stalls)));
                    }
                });
        rows.sort(Comparator.comparingLong(row -> -row.totalMillis()));
        return new Top.Slow(
                "slow",
                System.currentTimeMillis(),
                load.seconds(),
                replies.byMember().values().stream()
                        .mapToLong(reply -> reply.load().slowCount())
                        .sum(),
                rows.stream().limit(limit).toList(),
                stalls.stream().limit(limit).toList(),
                findings(load, replies),
                replies.missing());
    }
}
