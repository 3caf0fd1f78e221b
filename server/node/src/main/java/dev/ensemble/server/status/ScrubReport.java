package dev.ensemble.server.status;

import dev.ensemble.server.admin.api.StatusJson;
import dev.ensemble.server.loop.Scrubber;
import dev.ensemble.server.store.Finding;

import org.jspecify.annotations.Nullable;

import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/// Reports scrubbing in the status, its warnings and the metrics.
public final class ScrubReport {
    private ScrubReport() {}

    /// Returns the field `scrub` of the status, which is also the reply of `POST /v1/scrub`.
    public static StatusJson.Scrub json(Scrubber.Status status) {
        return new StatusJson.Scrub(
                status.running(),
                pass(status.lastPass()),
                status.failure(),
                status.findings().stream().map(ScrubReport::damage).toList(),
                status.findingCount());
    }

    private static StatusJson.@Nullable Pass pass(Scrubber.@Nullable Pass pass) {
        return pass == null
                ? null
                : new StatusJson.Pass(
                        pass.finished().truncatedTo(ChronoUnit.SECONDS).toString(),
                        pass.millis(),
                        pass.bytes());
    }

    private static StatusJson.Damage damage(Finding found) {
        return new StatusJson.Damage(
                found.file(), found.problem(), found.isRepaired(), found.waitsFor());
    }

    static List<String> warnings(Scrubber.Status status) {
        var warnings = new ArrayList<String>();
        for (Finding each : status.unrepaired()) {
            warnings.add(
                    each.file()
                            + " is damaged ("
                            + each.problem()
                            + ") and not repaired yet: "
                            + each.waitsFor()
                            + ". Do not restart this member: the repair needs its memory");
        }
        if (status.failure() != null) {
            warnings.add("the last scrubbing pass did not complete: " + status.failure());
        }
        return warnings;
    }

    static void addMetrics(MetricList to, Scrubber.Status status) {
        Scrubber.Pass last = status.lastPass();
        to.counter(
                "scrub_findings", "Damaged files that scrubbing has found", status.findingCount());
        to.gauge(
                "scrub_unrepaired",
                "Damaged files that wait for their repair",
                status.unrepaired().size());
        to.gauge(
                "scrub_age_seconds",
                "Time since the last completed scrubbing pass, or since the start",
                status.ageMillis() / 1000);
        to.gauge(
                "scrub_interval_seconds",
                "Time between scrubbing passes; 0 if they run only on request",
                status.intervalMillis() / 1000);
        to.gauge(
                "scrub_last_pass_bytes",
                "Bytes that the last completed scrubbing pass verified",
                last == null ? 0 : last.bytes());
    }
}
