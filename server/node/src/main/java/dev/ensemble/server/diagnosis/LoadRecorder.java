package dev.ensemble.server.diagnosis;

import dev.ensemble.server.client.ClientReports;
import dev.ensemble.server.client.activity.LoopActivity;
import dev.ensemble.server.client.activity.Traffic;
import dev.ensemble.server.client.activity.Usage;

import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Fetches the records of the I/O threads and keeps them. Owned by the query thread.
final class LoadRecorder {
    private final ClientReports reports;
    private final Executor thread;
    private final LoadHistory history;
    private Traffic sincePeriodStart = Traffic.NONE;

    public LoadRecorder(ClientReports reports, Executor thread) {
        this.reports = reports;
        this.thread = thread;
        this.history = new LoadHistory(reports.activityLimits().rows(), System.nanoTime());
    }

    /// Ends a period of the history.
    ///
    /// @return the traffic of that period
    public CompletionStage<Traffic> endPeriod() {
        return fetchThen(() -> {
            Traffic traffic = sincePeriodStart;
            sincePeriodStart = Traffic.NONE;
            history.startPeriod();
            return traffic;
        });
    }

    /// Returns the load of at least the last `seconds`, up to now.
    public CompletionStage<MemberLoad> last(int seconds) {
        return fetchThen(() -> history.last(seconds));
    }

    private <T> CompletionStage<T> fetchThen(Supplier<T> result) {
        return reports.takeActivity()
                .thenApplyAsync(
                        intervals -> {
                            history.add(intervals, System.nanoTime());
                            for (LoopActivity.Interval interval : intervals) {
                                for (Usage usage : interval.usages()) {
                                    sincePeriodStart = sincePeriodStart.plus(usage.traffic());
                                }
                            }
                            return result.get();
                        },
                        thread);
    }
}
