package dev.ensemble.e2e.client;

import dev.ensemble.e2e.check.Entry;
import dev.ensemble.e2e.check.History;

import java.io.PrintStream;
import java.util.concurrent.TimeUnit;

/// Writes the history, one line for each entry. Thread-safe.
final class Recorder {
    private final PrintStream out;
    private final long beganNanos = System.nanoTime();

    /// Whether the last entry was written. Later events come from closing the sessions.
    private boolean finished;

    /// @param out flushed after each entry, so that a crash loses none
    Recorder(PrintStream out) {
        this.out = out;
    }

    /// Returns milliseconds since the start.
    long now() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos);
    }

    synchronized void record(Entry entry) {
        if (finished) {
            return;
        }
        out.println(History.line(entry));
        out.flush();
        finished = entry instanceof Entry.Finished;
    }
}
