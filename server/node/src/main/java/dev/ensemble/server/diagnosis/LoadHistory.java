package dev.ensemble.server.diagnosis;

import dev.ensemble.server.client.activity.LoopActivity;

import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// The load of the last 15 minutes: short periods for the last minute, and one for each minute
/// before. Owned by the query thread.
final class LoadHistory {
    static final int MAX_SECONDS = 15 * 60;
    private static final long MINUTE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final int rows;
    private final ArrayDeque<LoadPeriod> minutes = new ArrayDeque<>();

    /// The last one is open.
    private final ArrayDeque<LoadPeriod> recent = new ArrayDeque<>();

    LoadHistory(int rows, long nowNanos) {
        this.rows = rows;
        recent.add(new LoadPeriod(nowNanos, rows));
    }

    void add(List<LoopActivity.Interval> intervals, long nowNanos) {
        intervals.forEach(recent.getLast()::add);
        recent.getLast().endNanos = nowNanos;
    }

    /// Closes the open period, and merges or drops old ones.
    void startPeriod() {
        long nowNanos = recent.getLast().endNanos;
        recent.getLast().trim();
        recent.addLast(new LoadPeriod(nowNanos, rows));
        while (nowNanos - recent.getFirst().endNanos > MINUTE_NANOS) {
            LoadPeriod old = recent.removeFirst();
            LoadPeriod minute = minutes.peekLast();
            if (minute == null || minute.endNanos - minute.startNanos >= MINUTE_NANOS) {
                minutes.addLast(old);
            } else {
                minute.add(old);
                minute.trim();
            }
        }
        minutes.removeIf(
                minute -> nowNanos - minute.endNanos > TimeUnit.SECONDS.toNanos(MAX_SECONDS));
    }

    /// Returns the sum of all periods that overlap the last `seconds`.
    MemberLoad last(int seconds) {
        long fromNanos = recent.getLast().endNanos - TimeUnit.SECONDS.toNanos(seconds);
        List<LoadPeriod> periods =
                Stream.concat(minutes.stream(), recent.stream())
                        .filter(period -> period.endNanos - fromNanos > 0)
                        .toList();
        var sum = new LoadPeriod(periods.getFirst().startNanos, 2 * rows);
        periods.forEach(sum::add);
        return sum.toLoad();
    }
}
