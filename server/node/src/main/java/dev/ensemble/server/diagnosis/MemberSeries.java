package dev.ensemble.server.diagnosis;

import dev.ensemble.server.client.ClientServer;
import dev.ensemble.server.client.activity.Traffic;
import dev.ensemble.server.client.stats.ClientStats;
import dev.ensemble.server.diagnosis.api.Overview;
import dev.ensemble.server.diagnosis.api.Units;
import dev.ensemble.server.metrics.SummarySnapshot;

import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Function;

/// This member's data points for the charts of the last 15 minutes. Owned by the query thread.
final class MemberSeries {
    static final long PERIOD_MILLIS = 5000;
    private static final int MAX_POINTS = 180;

    record Point(
            long timeMillis,
            double readsPerSecond,
            double writesPerSecond,
            double p99Millis,
            double syncMillis,
            int clients,
            int znodes) {}

    private final ArrayDeque<Point> points = new ArrayDeque<>();
    private long lastNanos = System.nanoTime();
    private SummarySnapshot lastLatencies = SummarySnapshot.EMPTY;
    private SummarySnapshot lastSyncs = SummarySnapshot.EMPTY;

    /// Adds the point of a period that has ended.
    void add(Traffic traffic, ClientServer clients, SummarySnapshot syncs) {
        long nowNanos = System.nanoTime();
        double seconds = Math.max(1, nowNanos - lastNanos) / 1e9;
        ClientStats stats = clients.stats();
        SummarySnapshot latencies = stats.latency();

        long timeMillis =
                Math.round((double) System.currentTimeMillis() / PERIOD_MILLIS) * PERIOD_MILLIS;
        // Charts need ascending times, also after the clock was set back.
        points.removeIf(point -> point.timeMillis() >= timeMillis);
        points.addLast(
                new Point(
                        timeMillis,
                        Units.rounded(traffic.reads() / seconds),
                        Units.rounded(traffic.writes() / seconds),
                        p99Millis(latencies.since(lastLatencies)),
                        p99Millis(syncs.since(lastSyncs)),
                        stats.connections(),
                        clients.tree().znodeCount()));
        if (points.size() > MAX_POINTS) {
            points.removeFirst();
        }
        lastNanos = nowNanos;
        lastLatencies = latencies;
        lastSyncs = syncs;
    }

    private static double p99Millis(SummarySnapshot micros) {
        return Units.rounded(micros.quantile(0.99) / 1000.0);
    }

    Point latest() {
        return points.isEmpty() ? new Point(0, 0, 0, 0, 0, 0, 0) : points.getLast();
    }

    Overview.Series columns() {
        return new Overview.Series(
                column(Point::timeMillis),
                column(Point::readsPerSecond),
                column(Point::writesPerSecond),
                column(Point::p99Millis),
                column(Point::syncMillis),
                column(Point::clients),
                column(Point::znodes));
    }

    private <T> List<T> column(Function<Point, T> figure) {
        return points.stream().map(figure).toList();
    }
}
