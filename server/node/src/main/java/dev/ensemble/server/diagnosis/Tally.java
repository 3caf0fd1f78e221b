package dev.ensemble.server.diagnosis;

import dev.ensemble.server.client.activity.Traffic;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;

/// Sums traffic by key in a bounded table. When the table is full, its lightest keys are merged
/// into the groups that they belong to, so the total stays exact, and many light keys of one group
/// appear as one heavy key.
final class Tally<K> {
    private final Map<K, Traffic> rows = new HashMap<>();
    private final int limit;
    private final UnaryOperator<K> groupOf;

    /// @param groupOf when applied repeatedly, must lead from every key to the same final key
    Tally(int limit, UnaryOperator<K> groupOf) {
        this.limit = limit;
        this.groupOf = groupOf;
    }

    void add(K key, Traffic traffic) {
        rows.merge(key, traffic, Traffic::plus);
        if (rows.size() > 4 * limit) {
            trim();
        }
    }

    void addAll(Tally<K> other) {
        other.rows.forEach(this::add);
    }

    /// Reduces the table to its limit.
    void trim() {
        while (rows.size() > limit) {
            List<K> light =
                    rows.entrySet().stream()
                            .sorted(Comparator.comparingLong(row -> -row.getValue().weight()))
                            .skip(limit * 3L / 4)
                            .map(Map.Entry::getKey)
                            .toList();
            var merged = new HashMap<K, Traffic>();
            light.forEach(key ->
                    merged.merge(
                            groupOf.apply(key),
                            Objects.requireNonNull(rows.remove(key)),
                            Traffic::plus));
            merged.forEach((group, traffic) -> rows.merge(group, traffic, Traffic::plus));
        }
    }

    /// Returns at most `limit` rows, in no particular order.
    <R> List<R> rows(BiFunction<K, Traffic, R> row) {
        trim();
        return rows.entrySet().stream()
                .map(each -> row.apply(each.getKey(), each.getValue()))
                .toList();
    }
}
