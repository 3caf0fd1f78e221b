package dev.ensemble.server.loop;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Warnings of the protocol code, each with the time when it was last raised. A warning is logged
/// again after it has been absent for ten minutes. Used by the peer thread only.
final class RecentWarnings {
    private static final Logger LOG = LoggerFactory.getLogger(RecentWarnings.class);
    private static final long MAX_AGE_NANOS = TimeUnit.MINUTES.toNanos(10);
    private static final int MAX_WARNINGS = 50;

    private final LinkedHashMap<String, Long> raisedNanos = new LinkedHashMap<>();

    void add(String text, long nowNanos) {
        if (raisedNanos.put(text, nowNanos) == null) {
            LOG.atWarn().log(text);
        }
        if (raisedNanos.size() > MAX_WARNINGS) {
            raisedNanos.pollFirstEntry();
        }
    }

    /// Adds an internal error that made a client request fail. The same error at the same place is
    /// logged only occasionally. The exception's message may quote the client's data, so it goes to
    /// the log and not into the status.
    void addRequestError(String kind, Throwable cause, long nowNanos) {
        StackTraceElement[] trace = cause.getStackTrace();
        String text =
                String.format(
                        "internal error: a client's request (%s) failed with %s at %s",
                        kind,
                        cause.getClass().getSimpleName(),
                        trace.length == 0 ? "an unknown place" : trace[0]);
        if (!raisedNanos.containsKey(text)) {
            LOG.atError().setCause(cause).log("internal error: a client's request failed");
        }
        add(text, nowNanos);
    }

    /// Returns the warnings of the last ten minutes.
    List<String> texts(long nowNanos) {
        if (raisedNanos.isEmpty()) {
            return List.of();
        }
        raisedNanos.values().removeIf(then -> nowNanos - then > MAX_AGE_NANOS);
        return List.copyOf(raisedNanos.keySet());
    }
}
