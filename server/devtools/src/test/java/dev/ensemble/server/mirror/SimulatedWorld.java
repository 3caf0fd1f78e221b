package dev.ensemble.server.mirror;

import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.SeededRandom;
import dev.ensemble.server.simulation.core.Trace;

import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

/// Everything that the parts of one [MirrorSimulation] share.
///
/// @param met the situations that have occurred
/// @param packetNanos usual mean delay of a packet
/// @param threads all that were started
record SimulatedWorld(
        Schedule schedule,
        SeededRandom random,
        Trace trace,
        MirrorMutation mutation,
        Set<MirrorSituation> met,
        long packetNanos,
        List<SimulatedThread> threads) {
    /// Returns a line of the network.
    SimulatedLine line(BooleanSupplier isBlocked) {
        return line(packetNanos, isBlocked);
    }

    SimulatedLine line(long meanNanos, BooleanSupplier isBlocked) {
        return new SimulatedLine(schedule, random, meanNanos, isBlocked);
    }

    /// Returns a mean delay, which is occasionally long.
    long delay() {
        return random.happens(0.3) ? random.between(0, 300 * Schedule.MILLIS) : packetNanos;
    }

    SimulatedThread start(SimulatedThread.Body body) {
        SimulatedThread thread = SimulatedThread.start(schedule, body);
        threads.add(thread);
        return thread;
    }

    void meet(MirrorSituation situation) {
        met.add(situation);
    }

    long nowNanos() {
        return schedule.nowNanos();
    }

    long nowMillis() {
        return 1_700_000_000_000L + schedule.nowNanos() / Schedule.MILLIS;
    }
}
