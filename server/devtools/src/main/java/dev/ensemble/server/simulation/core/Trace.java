package dev.ensemble.server.simulation.core;

import org.jspecify.annotations.Nullable;

import java.util.function.Consumer;

/// The latest events of a run. They are turned into text only when a violation is reported, since
/// that is slow.
public final class Trace {
    private static final int MAX_LINES = 400;

    private record Line(long nanos, int myid, String what, Object detail) {
        @Override
        public String toString() {
            return String.format(
                    "%12.6f  %s  %-9s %s", nanos / 1e9, myid == 0 ? "-" : "" + myid, what, text());
        }

        private String text() {
            // The text of an array contains a hash code, which differs from run to run.
            String text = detail.toString().replaceAll("@[0-9a-f]+", "");
            return text.length() <= 400 ? text : text.substring(0, 400) + "...";
        }
    }

    private final Schedule schedule;
    private final @Nullable Consumer<String> live;
    private final Line[] lines = new Line[MAX_LINES];
    private long count;

    /// @param live receives each line at once; null: no such output
    public Trace(Schedule schedule, @Nullable Consumer<String> live) {
        this.schedule = schedule;
        this.live = live;
    }

    /// @param myid the member that the event belongs to; 0: none
    public void add(int myid, String what, Object detail) {
        var line = new Line(schedule.nowNanos(), myid, what, detail);
        lines[(int) (count++ % MAX_LINES)] = line;
        if (live != null) {
            live.accept(line.toString());
        }
    }

    /// Returns the latest events, one per line.
    public String tail() {
        var text = new StringBuilder();
        for (long i = Math.max(0, count - MAX_LINES); i < count; i++) {
            text.append(lines[(int) (i % MAX_LINES)]).append('\n');
        }
        return text.toString();
    }
}
