package dev.ensemble.server.diagnosis;

import dev.ensemble.server.client.activity.ClientId;
import dev.ensemble.server.client.activity.Operation;
import dev.ensemble.server.client.activity.Traffic;
import dev.ensemble.server.diagnosis.api.Client;
import dev.ensemble.server.diagnosis.api.Finding;
import dev.ensemble.server.diagnosis.api.Top;
import dev.ensemble.server.diagnosis.api.Units;

import org.jspecify.annotations.Nullable;

import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// Adds up the load of all members, as rows for one caller.
public final class EnsembleLoad {
    /// A client is flooding if it causes half of all requests or reply bytes, at this rate or more.
    private static final double FLOOD_REQUESTS_PER_SECOND = 500;

    private static final double FLOOD_BYTES_PER_SECOND = 10 << 20;

    /// How clients are grouped into rows.
    enum Grouping {
        SESSION,
        ADDRESS,
        IDENTITY;

        Client keyOf(int member, ClientId id) {
            return switch (this) {
                case SESSION -> Client.of(member, id);
                case ADDRESS -> new Client(0, null, id.address(), null);
                case IDENTITY -> new Client(0, null, null, id.identity());
            };
        }
    }

    /// The sort key of the rows, in descending order.
    enum Order {
        REQUESTS,
        BYTES,
        WRITES,
        WATCHES;

        long of(Traffic traffic) {
            return switch (this) {
                case REQUESTS -> traffic.requests();
                case BYTES -> traffic.bytesIn() + traffic.bytesOut();
                case WRITES -> traffic.writes();
                case WATCHES -> traffic.watches();
            };
        }
    }

    private final Map<Integer, MemberLoad> byMember;
    private final UnaryOperator<@Nullable String> shownPath;
    private final Map<Integer, List<MemberLoad.OfClient>> open;
    private final long millis;
    private final Traffic total;

    /// @param open the connections and watches that each member has now, if they were counted
    /// @param shownPath returns null for a path that the caller may not see
    public EnsembleLoad(
            Map<Integer, MemberLoad> byMember,
            Map<Integer, List<MemberLoad.OfClient>> open,
            UnaryOperator<@Nullable String> shownPath) {
        this.byMember = byMember;
        this.open = open;
        this.shownPath = shownPath;
        this.millis =
                Math.max(
                        1,
                        byMember.values().stream().mapToLong(MemberLoad::millis).max().orElse(0));
        this.total =
                byClient(Grouping.IDENTITY).values().stream().reduce(Traffic.NONE, Traffic::plus);
    }

    double seconds() {
        return Units.rounded(millis / 1000.0);
    }

    Traffic total() {
        return total;
    }

    double rate(long count) {
        return Units.rounded(count * 1000.0 / millis);
    }

    private static double percent(long part, long whole) {
        return Units.rounded(Math.min(100, 100.0 * part / Math.max(1, whole)));
    }

    private Map<Client, Traffic> byClient(Grouping grouping) {
        var sums = new HashMap<Client, Traffic>();
        byMember.forEach((member, load) ->
                Stream.concat(
                                load.clients().stream(),
                                open.getOrDefault(member, List.of()).stream())
                        .forEach(row ->
                                sums.merge(
                                        grouping.keyOf(member, row.client()),
                                        row.traffic(),
                                        Traffic::plus)));
        return sums;
    }

    static <K> Stream<Map.Entry<K, Traffic>> sorted(Map<K, Traffic> sums, Order order) {
        return sums.entrySet().stream()
                .sorted(
                        Comparator.comparingLong(
                                        (Map.Entry<K, Traffic> row) -> -order.of(row.getValue()))
                                .thenComparingLong(row -> -row.getValue().weight())
                                .thenComparing(row -> row.getKey().toString()));
    }

    List<Top.ClientRow> clients(Grouping grouping, Order order, int limit) {
        var operations = new HashMap<Client, Map<Operation, Long>>();
        byMember.forEach((member, load) ->
                load.clientPaths()
                        .forEach(row ->
                                operations
                                        .computeIfAbsent(
                                                grouping.keyOf(member, row.client()),
                                                _ -> new HashMap<>())
                                        .merge(row.operation(), row.requests(), Long::sum)));
        return sorted(byClient(grouping), order)
                .limit(limit)
                .map(row ->
                        clientRow(
                                row.getKey(),
                                row.getValue(),
                                mostFrequent(operations.get(row.getKey()))))
                .toList();
    }

    private Top.ClientRow clientRow(Client client, Traffic traffic, @Nullable Operation mostly) {
        String path = mostly == null ? null : shownPath.apply(mostly.path());
        return new Top.ClientRow(
                client,
                traffic.connections(),
                rate(traffic.requests()),
                rate(traffic.reads()),
                rate(traffic.writes()),
                rate(traffic.errors()),
                rate(traffic.events()),
                rate(traffic.bytesIn()),
                rate(traffic.bytesOut()),
                percent(traffic.requests(), total.requests()),
                traffic.watches(),
                percent(traffic.heldMillis(), millis * Math.max(1, traffic.connections())),
                mostly == null || mostly.equals(PathPatterns.OTHERS)
                        ? null
                        : mostly.name() + (path == null ? "" : " " + path));
    }

    List<Top.PathRow> paths(Order order, int limit) {
        var sums = new HashMap<Operation, Traffic>();
        var senders = new HashMap<Operation, Map<Client, Long>>();
        byMember.forEach((member, load) -> {
            load.paths()
                    .forEach(row ->
                            sums.merge(shown(row.operation()), row.traffic(), Traffic::plus));
            load.clientPaths()
                    .forEach(row ->
                            senders.computeIfAbsent(shown(row.operation()), _ -> new HashMap<>())
                                    .merge(
                                            Client.of(member, row.client()),
                                            row.requests(),
                                            Long::sum));
        });
        long sampled = sums.values().stream().mapToLong(Traffic::requests).sum();
        return sorted(sums, order)
                .limit(limit)
                .map(row ->
                        new Top.PathRow(
                                row.getKey().name(),
                                row.getKey().path(),
                                rate(row.getValue().requests()),
                                rate(row.getValue().bytesOut()),
                                percent(row.getValue().requests(), sampled),
                                mostFrequent(senders.get(row.getKey()))))
                .toList();
    }

    Operation shown(Operation operation) {
        return new Operation(operation.name(), shownPath.apply(operation.path()));
    }

    private static <K> @Nullable K mostFrequent(@Nullable Map<K, Long> counts) {
        return counts == null
                ? null
                : Collections.max(counts.entrySet(), Map.Entry.comparingByValue()).getKey();
    }

    /// Returns the client that causes most of a high load, if there is one: a single session, or
    /// else the sessions of one address.
    public List<Finding> findings() {
        return Stream.of(Grouping.SESSION, Grouping.ADDRESS)
                .flatMap(grouping ->
                        Stream.of(Order.REQUESTS, Order.BYTES)
                                .flatMap(order -> clients(grouping, order, 1).stream()))
                .filter(this::floods)
                .limit(1)
                .map(this::flood)
                .toList();
    }

    private boolean floods(Top.ClientRow row) {
        return row.client().address() != null
                && ((row.sharePercent() >= 50
                                && row.requestsPerSecond() >= FLOOD_REQUESTS_PER_SECOND)
                        || (2 * row.bytesOutPerSecond() >= rate(total.bytesOut())
                                && row.bytesOutPerSecond() >= FLOOD_BYTES_PER_SECOND));
    }

    private Finding flood(Top.ClientRow row) {
        Client client = row.client();
        String text =
                "Most of the load comes from %s: %s requests/s (%s%% of all) and %s/s of replies%s."
                        .formatted(
                                client.describe(),
                                Units.number(row.requestsPerSecond()),
                                Units.number(row.sharePercent()),
                                Units.bytes(row.bytesOutPerSecond()),
                                row.mostly() == null ? "" : ", mostly " + row.mostly());
        return new Finding(
                "flood",
                text,
                client.member() == 0 ? null : client.member(),
                client.session(),
                null);
    }
}
