package dev.ensemble.server.status;

import java.util.List;

/// Lets a test start a status source of its own with the parts of a running standalone server.
public final class RunningParts {
    private RunningParts() {}

    public static void copy(StatusSource from, StatusSource to) {
        to.started(
                from.clients(),
                null,
                from.storage(),
                from.security(),
                from.metricSources(),
                from.threads(),
                List.of());
    }
}
