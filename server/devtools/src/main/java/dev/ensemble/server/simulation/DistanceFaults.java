package dev.ensemble.server.simulation;

import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.SeededRandom;

/// The faults of a wide-area network that all members share. None of them may cause an election.
final class DistanceFaults {
    /// Time that members need to notice a change of the round-trip time.
    private static final long MEASURING_NANOS = Schedule.SECONDS;

    private final SimulatedNetwork network;
    private final Schedule schedule;
    private final SeededRandom random;
    private boolean isDistant;
    private boolean stopped;

    DistanceFaults(Simulation simulation) {
        this.network = simulation.network;
        this.schedule = simulation.schedule;
        this.random = simulation.random;
    }

    /// Adds latency between the members for a while, and makes one of them lose packets.
    void addLatency(SimulatedHost lossy) {
        if (isDistant) {
            return;
        }
        isDistant = true;
        network.setDistance(random.between(25, 75) * Schedule.MILLIS);
        int losses = 1 + random.below(6);
        for (int i = 1; i <= losses; i++) {
            schedule.after(
                    i * MEASURING_NANOS,
                    () -> {
                        if (!stopped) {
                            network.stall(
                                    lossy.myid(), random.between(3, 5) * network.roundTripNanos());
                        }
                    });
        }
        schedule.after(
                (losses + 1) * MEASURING_NANOS,
                () -> {
                    network.setDistance(0);
                    isDistant = false;
                });
    }

    void narrowLinks() {
        network.setFrameNanos(random.between(2, 30) * Schedule.MILLIS);
        schedule.after(random.around(3 * Schedule.SECONDS), () -> network.setFrameNanos(0));
    }

    void stop() {
        stopped = true;
    }
}
