package dev.ensemble.server.mirror;

import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.SeededRandom;

import java.util.ArrayDeque;
import java.util.function.BooleanSupplier;

/// One direction of a simulated connection, or a disk: messages arrive in order, each after its own
/// delay.
final class SimulatedLine {
    private static final long RETRY_NANOS = 20 * Schedule.MILLIS;

    private record Message(long dueNanos, Runnable arrival) {}

    private final Schedule schedule;
    private final SeededRandom random;
    private final long meanNanos;
    private final BooleanSupplier isBlocked;
    private final ArrayDeque<Message> underWay = new ArrayDeque<>();
    private boolean isClosed;

    /// @param meanNanos mean delay
    /// @param isBlocked whether nothing arrives now, since the network is partitioned or the other
    ///   end is paused
    SimulatedLine(
            Schedule schedule, SeededRandom random, long meanNanos, BooleanSupplier isBlocked) {
        this.schedule = schedule;
        this.random = random;
        this.meanNanos = meanNanos;
        this.isBlocked = isBlocked;
    }

    void send(Runnable arrival) {
        if (!isClosed) {
            underWay.add(new Message(schedule.nowNanos() + 1 + random.around(meanNanos), arrival));
            if (underWay.size() == 1) {
                schedule.at(underWay.getFirst().dueNanos(), this::deliver);
            }
        }
    }

    private void deliver() {
        if (isClosed) {
            return;
        }
        if (isBlocked.getAsBoolean()) {
            schedule.after(RETRY_NANOS, this::deliver);
            return;
        }
        // Removed afterwards, so that what it sends on this line is queued behind it.
        underWay.getFirst().arrival().run();
        underWay.pollFirst();
        if (!isClosed && !underWay.isEmpty()) {
            schedule.at(underWay.getFirst().dueNanos(), this::deliver);
        }
    }

    /// Drops everything that has not arrived.
    void close() {
        isClosed = true;
        underWay.clear();
    }
}
