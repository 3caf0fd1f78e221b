package dev.ensemble.server.diagnosis;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Function;

/// Keeps the first rows in a sort order, out of any number offered. Rows that compare as equal
/// count once.
final class FirstRows<T> {
    private final TreeSet<T> rows;
    private final Comparator<? super T> order;
    private final int limit;
    private boolean hasMore;

    public FirstRows(Comparator<? super T> order, int limit) {
        this.rows = new TreeSet<>(order);
        this.order = order;
        this.limit = limit;
    }

    public void offer(T row) {
        if (rows.size() == limit && order.compare(row, rows.last()) > 0) {
            hasMore = true;
        } else if (rows.add(row) && rows.size() > limit) {
            rows.pollLast();
            hasMore = true;
        }
    }

    /// Returns false if offering this row would have no effect.
    public boolean wouldChange(T row) {
        return hasMore
                ? order.compare(row, rows.last()) < 0 && !rows.contains(row)
                : !rows.contains(row);
    }

    public List<T> list() {
        return List.copyOf(rows);
    }

    /// Returns the cursor after the last row; null if no row was left out.
    public @Nullable String next(Function<T, String> cursorOf) {
        return hasMore ? cursorOf.apply(rows.last()) : null;
    }
}
