package dev.ensemble.server.metrics;

import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Recent times at which one part of a member was slow, such as a sync of the log. Stalls in close
/// succession form one period, so a disk that is slow for an hour takes one entry. Thread-safe.
public final class Stalls {
    /// Shorter delays are not recorded. A request that takes this long counts as slow, too.
    public static final long MIN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final long MAX_GAP_MILLIS = 2000;
    private static final int MAX_PERIODS = 64;

    /// Consecutive stalls, in wall-clock time.
    public record Period(long startMillis, long endMillis, int count, long longestMillis) {}

    private final ArrayDeque<Period> periods = new ArrayDeque<>();

    /// Records a delay that has just ended, if it was long enough.
    public void ended(long nanos) {
        if (nanos >= MIN_NANOS) {
            add(System.currentTimeMillis(), TimeUnit.NANOSECONDS.toMillis(nanos));
        }
    }

    synchronized void add(long endMillis, long millis) {
        Period last = periods.peekLast();
        if (last != null && endMillis - millis - last.endMillis() <= MAX_GAP_MILLIS) {
            periods.removeLast();
            periods.addLast(
                    new Period(
                            last.startMillis(),
                            endMillis,
                            last.count() + 1,
                            Math.max(last.longestMillis(), millis)));
            return;
        }
        periods.addLast(new Period(endMillis - millis, endMillis, 1, millis));
        if (periods.size() > MAX_PERIODS) {
            periods.removeFirst();
        }
    }

    /// Returns the periods, the oldest first.
    public synchronized List<Period> periods() {
        return List.copyOf(periods);
    }
}
