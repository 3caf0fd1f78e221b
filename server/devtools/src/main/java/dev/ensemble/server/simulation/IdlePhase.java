package dev.ensemble.server.simulation;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.SeededRandom;
import dev.ensemble.server.simulation.core.Violation;

import java.util.HashSet;
import java.util.List;

/// The end of a run: clients only ping, so heartbeats slow down. Then the leader freezes. It must
/// be replaced as fast as under load if a request waits, and no client of another member may lose
/// its connection (safety rule 12).
final class IdlePhase {
    /// Shorter sessions keep heartbeats fast.
    private static final int LONG_SESSION_MILLIS = 10_000;

    /// Enough for the shorter sessions to expire.
    private static final long SETTLE_NANOS = 20 * Schedule.SECONDS;

    /// Time for a member to notice that its timeout has expired: a turn of its links and a tick.
    private static final long NOTICE_NANOS = 150 * Schedule.MILLIS;

    /// With longer round trips, elections and confirmations may outlast a lease.
    private static final long MAX_ROUND_TRIP_NANOS = 20 * Schedule.MILLIS;

    private final Simulation simulation;
    private final List<SimulatedClient> clients;
    private final QuorumConfig members;
    private final List<SimulatedProcess> processes;
    private final SeededRandom random;

    IdlePhase(Simulation simulation, List<SimulatedClient> clients, QuorumConfig members) {
        this.simulation = simulation;
        this.clients = clients;
        this.members = members;
        this.processes = simulation.processes();
        this.random = new SeededRandom(simulation.seed * 31 + 52);
    }

    void run() {
        if (!processes.stream().allMatch(SimulatedProcess::reportsProgress)) {
            return; // A member of the previous release keeps all heartbeats fast.
        }
        simulation.trace.add(0, "idle", "clients only ping");
        clients.stream().filter(client -> !stays(client)).forEach(SimulatedClient::leave);
        simulation.runFor(10 * Schedule.SECONDS); // A member with a new link gets more time.
        Violation.unless(
                simulation.await(
                        SETTLE_NANOS, () -> processes.stream().allMatch(SimulatedProcess::isIdle)),
                "heartbeats do not slow down, though clients only ping");
        simulation.coverage.count(Coverage.Situation.IDLE_ENSEMBLES);
        SimulatedProcess leader =
                processes.stream().filter(SimulatedProcess::leads).findFirst().orElseThrow();
        long epoch = leader.epoch();
        simulation.runFor(random.between(Schedule.SECONDS, 4 * Schedule.SECONDS));
        Violation.unless(
                leader.leads() && leader.epoch() == epoch,
                "unneeded election in an idle ensemble (safety 12)");
        var others = new HashSet<>(members.voters());
        others.remove(leader.myid());
        if (SimulatedMembership.isQuorum(members, others)
                && simulation.network.roundTripNanos() <= MAX_ROUND_TRIP_NANOS) {
            freeze(leader);
        }
    }

    private static boolean stays(SimulatedClient client) {
        return client.timeoutMillis() >= LONG_SESSION_MILLIS;
    }

    private void freeze(SimulatedProcess leader) {
        long frozenNanos = simulation.schedule.nowNanos();
        long epoch = leader.epoch();
        List<SimulatedProcess> learners =
                processes.stream().filter(each -> each != leader).toList();
        List<SimulatedClient> elsewhere =
                clients.stream()
                        .filter(each -> each.isAttached() && each.process() != leader)
                        .toList();
        long limitNanos = Simulation.longestTimeoutNanos(learners) + NOTICE_NANOS;
        simulation.trace.add(leader.myid(), "idle", "freezes");
        simulation.coverage.count(Coverage.Situation.IDLE_LEADERS_FROZEN);
        elsewhere.forEach(SimulatedClient::becomePatient);
        leader.pause();
        if (!elsewhere.isEmpty() && random.happens(0.5)) {
            random.pick(elsewhere).sync();
            simulation.coverage.count(Coverage.Situation.REQUESTS_TO_FROZEN_IDLE_LEADERS);
        } else {
            limitNanos += 2 * longestIdleIntervalNanos(learners);
        }
        Violation.unless(
                simulation.await(
                        limitNanos,
                        () -> learners.stream().noneMatch(each -> each.epoch() == epoch)),
                "a member still follows the frozen leader after %d ms (safety 12)",
                limitNanos / Schedule.MILLIS);
        simulation.runFor(LONG_SESSION_MILLIS * Schedule.MILLIS);
        for (SimulatedClient client : elsewhere) {
            Violation.unless(
                    client.isAttached() && client.attachedAtNanos() <= frozenNanos,
                    "a client of a learner lost its connection when the idle leader froze");
        }
    }

    private static long longestIdleIntervalNanos(List<SimulatedProcess> learners) {
        return learners.stream()
                .mapToLong(each -> each.detector().idleOffer().intervalNanos())
                .max()
                .orElse(0);
    }
}
