package dev.ensemble.server.diagnosis;

import dev.ensemble.server.client.ClientReports;
import dev.ensemble.server.client.activity.ClientId;
import dev.ensemble.server.client.activity.Operation;
import dev.ensemble.server.client.activity.Traffic;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.ObjIntConsumer;

/// Counts the connections and watches that this member has now.
final class OpenConnections {
    /// The connections of one I/O thread.
    private static final class ByClient {
        final Map<ClientId, Traffic> listed = new HashMap<>();
        final Tally<ClientId> others;

        ByClient(int rows) {
            others = new Tally<>(rows, ClientId::group);
        }
    }

    /// The watches of one I/O thread.
    private static final class ByPath implements ObjIntConsumer<String> {
        final Tally<Operation> paths;
        final Deadline deadline = new Deadline(50);

        ByPath(int rows) {
            paths = new Tally<>(rows, PathPatterns::group);
        }

        @Override
        public void accept(String path, int watchers) {
            paths.add(PathPatterns.of(new Operation("watch", path)), Traffic.ofOpen(0, watchers));
        }
    }

    private final ClientReports reports;
    private final Executor thread;
    private final int rows;

    OpenConnections(ClientReports reports, Executor thread) {
        this.reports = reports;
        this.thread = thread;
        this.rows = reports.activityLimits().rows();
    }

    /// Returns connections and watches by client.
    ///
    /// @param listed clients that get their own row, however few they have
    CompletionStage<List<MemberLoad.OfClient>> byClient(Set<ClientId> listed) {
        return reports.scanConnections(
                        () -> new ByClient(rows),
                        (sums, connection) -> {
                            Traffic open = Traffic.ofOpen(1, connection.watches());
                            if (listed.contains(connection.client())) {
                                sums.listed.put(connection.client(), open);
                            } else {
                                sums.others.add(connection.client(), open);
                            }
                        })
                .thenApplyAsync(this::sumClients, thread);
    }

    private List<MemberLoad.OfClient> sumClients(List<ByClient> threads) {
        var others = new Tally<ClientId>(rows, ClientId::group);
        threads.forEach(each -> others.addAll(each.others));
        var all = new ArrayList<>(others.rows(MemberLoad.OfClient::new));
        threads.forEach(each ->
                each.listed.forEach(
                        (client, open) -> all.add(new MemberLoad.OfClient(client, open))));
        return all;
    }

    CompletionStage<TopRoute.WatchedPaths> byPath() {
        return reports.scanWatches(() -> new ByPath(rows), sums -> sums.deadline.allowsStep())
                .thenApplyAsync(
                        threads -> {
                            var all = new Tally<Operation>(rows, PathPatterns::group);
                            threads.forEach(each -> all.addAll(each.paths));
                            return new TopRoute.WatchedPaths(
                                    all.rows(MemberLoad.OfPath::new),
                                    threads.stream().noneMatch(each -> each.deadline.hasPassed()));
                        },
                        thread);
    }
}
