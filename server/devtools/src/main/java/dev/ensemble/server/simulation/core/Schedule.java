package dev.ensemble.server.simulation.core;

import java.util.Arrays;

/// The simulated clock and its queue of events. Events of the same instant run in the order in
/// which they were scheduled, so that a seed always gives the same run.
public final class Schedule {
    public static final long MILLIS = 1_000_000;
    public static final long SECONDS = 1000 * MILLIS;

    // A binary heap of the planned events, in arrays: every event of a run passes through it.
    private long[] atNanos = new long[256];
    private long[] numbers = new long[256];
    private Runnable[] actions = new Runnable[256];
    private int size;

    private long nowNanos;
    private long count;

    public long nowNanos() {
        return nowNanos;
    }

    public void after(long delayNanos, Runnable action) {
        at(nowNanos + delayNanos, action);
    }

    public void at(long atNanos, Runnable action) {
        if (size == actions.length) {
            this.atNanos = Arrays.copyOf(this.atNanos, 2 * size);
            numbers = Arrays.copyOf(numbers, 2 * size);
            actions = Arrays.copyOf(actions, 2 * size);
        }
        long time = Math.max(atNanos, nowNanos);
        int place = size++;
        // The new event has the highest number, so it stays behind others of the same instant.
        while (place > 0 && time < this.atNanos[(place - 1) / 2]) {
            move((place - 1) / 2, place);
            place = (place - 1) / 2;
        }
        put(place, time, count++, action);
    }

    /// Moves the clock to the next event and runs it.
    ///
    /// @return false if no event is due up to `untilNanos`; the clock then stands at `untilNanos`
    public boolean next(long untilNanos) {
        if (size == 0 || atNanos[0] > untilNanos) {
            nowNanos = Math.max(nowNanos, untilNanos);
            return false;
        }
        nowNanos = atNanos[0];
        Runnable action = actions[0];
        removeFirst();
        action.run();
        return true;
    }

    private void removeFirst() {
        int last = --size;
        long time = atNanos[last];
        long number = numbers[last];
        Runnable action = actions[last];
        int place = 0;
        for (int child = 1; child < last; child = 2 * place + 1) {
            if (child + 1 < last && isBefore(child + 1, atNanos[child], numbers[child])) {
                child++;
            }
            if (!isBefore(child, time, number)) {
                break;
            }
            move(child, place);
            place = child;
        }
        put(place, time, number, action);
        actions[last] = Schedule::done;
    }

    /// Placeholder for empty slots, so that they do not retain the objects of past events.
    private static void done() {}

    private boolean isBefore(int place, long time, long number) {
        return atNanos[place] < time || (atNanos[place] == time && numbers[place] < number);
    }

    private void move(int from, int to) {
        put(to, atNanos[from], numbers[from], actions[from]);
    }

    private void put(int place, long time, long number, Runnable action) {
        atNanos[place] = time;
        numbers[place] = number;
        actions[place] = action;
    }
}
