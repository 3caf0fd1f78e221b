package dev.ensemble.server.loop;

import dev.ensemble.server.member.Input;
import dev.ensemble.server.metrics.Stalls;
import dev.ensemble.server.zab.Event;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/// Reports turns that took too long, during which the member handled no other request, vote or
/// proposal. Owned by the peer thread.
final class SlowTurns {
    static final long LIMIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /// Shortest time between two lines in the log. One line reports all long turns since the last
    /// one.
    private static final long REPORT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    final Stalls longTurns = new Stalls();
    final Stalls processPauses = new Stalls();

    private long pausedNanos;
    private long count;
    private long reportedCount;
    private long reportedNanos;

    /// Returns the warning about a turn that has ended; null if the turn was short or the last
    /// warning is too recent.
    @Nullable String report(List<Input> inputs, long beganNanos, long endedNanos) {
        if (endedNanos - beganNanos <= LIMIT_NANOS) {
            return null;
        }
        count++;
        longTurns.ended(endedNanos - beganNanos);
        if (reportedCount > 0 && endedNanos - reportedNanos < REPORT_INTERVAL_NANOS) {
            return null;
        }
        long others = count - reportedCount - 1;
        reportedCount = count;
        reportedNanos = endedNanos;
        var kinds = new TreeMap<String, Integer>();
        inputs.forEach(input -> kinds.merge(kind(input), 1, Integer::sum));
        return String.format(
                "member loop blocked for %d ms while processing %s%s",
                TimeUnit.NANOSECONDS.toMillis(endedNanos - beganNanos),
                kinds.isEmpty() ? "only timers" : kinds,
                others == 0 ? "" : "; " + others + " other delays since the last such line");
    }

    /// @param totalNanos total time for which this process has been paused since it started
    void pausesMeasured(long totalNanos) {
        processPauses.ended(totalNanos - pausedNanos);
        pausedNanos = totalNanos;
    }

    private static String kind(Input input) {
        return switch (input) {
            case Input.PeerEvent(Event.Received received) ->
                    received.message().getClass().getSimpleName();
            case Input.PeerEvent(Event event) -> event.getClass().getSimpleName();
            default -> input.getClass().getSimpleName();
        };
    }

    /// Returns the number of turns that took too long.
    long count() {
        return count;
    }
}
