package dev.ensemble.server.simulation;

import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.SeededRandom;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// The parameters of a run, all chosen by its seed: members, speed of network and disks, kinds and
/// frequency of faults.
///
/// Each run omits some faults and exaggerates others, since some bugs show only while a certain
/// fault is absent.
///
/// @param latencyNanos mean latency of the network
/// @param diskNanos mean duration of a disk write
/// @param reconnectNanos mean wait before a broken link is dialed again
/// @param thinkNanos mean time between two requests of one client
/// @param flushNanos mean time between two checkpoints of a member
/// @param keepEntries log entries that members keep in memory for DIFF
record SimulationPlan(
        int members,
        int clients,
        long durationNanos,
        long latencyNanos,
        long diskNanos,
        long reconnectNanos,
        long thinkNanos,
        long flushNanos,
        int keepEntries,
        Faults faults) {
    /// @param intervalNanos mean time between faults
    /// @param weights relative frequency of each fault
    /// @param criticalPointCrashProbability probability of a crash at a critical point: when a
    ///   message of discovery or synchronization is sent, or right after a batch is on disk
    /// @param duringBootstrap whether faults begin before the ensemble has formed
    /// @param misleadingVoteProbability probability that a vote arrives with altered content;
    ///   safety must not depend on the outcome of an election
    record Faults(
            long intervalNanos,
            Map<Fault, Integer> weights,
            double criticalPointCrashProbability,
            boolean duringBootstrap,
            double misleadingVoteProbability) {}

    private static final long MILLIS = Schedule.MILLIS;

    /// Faults that must not cost a leader its leadership.
    static final Set<Fault> NOT_DISRUPTIVE =
            EnumSet.of(
                    Fault.SLOW_DISK,
                    Fault.SLOW_TURNS,
                    Fault.THROTTLED,
                    Fault.CLOCK_JUMP,
                    Fault.HIGH_LATENCY,
                    Fault.NARROW_LINKS);

    /// The trace begins with this text, so a change to it changes the hash of every run.
    @Override
    public String toString() {
        return ("SimulationPlan[members=%s, clients=%s, durationNanos=%s, latencyNanos=%s,"
                    + " diskNanos=%s, reconnectNanos=%s, faultNanos=%s, weights=%s,"
                    + " criticalPointCrashProbability=%s, thinkNanos=%s, flushNanos=%s,"
                    + " keepEntries=%s, faultsDuringBootstrap=%s, misleadingVoteProbability=%s]")
                .formatted(
                        members,
                        clients,
                        durationNanos,
                        latencyNanos,
                        diskNanos,
                        reconnectNanos,
                        faults.intervalNanos,
                        faults.weights,
                        faults.criticalPointCrashProbability,
                        thinkNanos,
                        flushNanos,
                        keepEntries,
                        faults.duringBootstrap,
                        faults.misleadingVoteProbability);
    }

    /// Returns the same parameters, but with these faults only, each as likely as the others.
    SimulationPlan withOnly(Set<Fault> kinds) {
        return with(
                kinds,
                Math.min(faults.intervalNanos(), 1000 * MILLIS),
                faults.criticalPointCrashProbability(),
                faults.misleadingVoteProbability());
    }

    /// Returns the same parameters, but with slow hosts as the only faults.
    SimulationPlan withSlowHostsOnly() {
        return with(NOT_DISRUPTIVE, 1000 * MILLIS, 0, 0);
    }

    private SimulationPlan with(
            Set<Fault> kinds,
            long otherFaultNanos,
            double otherCrashProbability,
            double otherVoteProbability) {
        var even = new EnumMap<Fault, Integer>(Fault.class);
        kinds.forEach(fault -> even.put(fault, 1));
        return new SimulationPlan(
                members,
                clients,
                durationNanos,
                latencyNanos,
                diskNanos,
                reconnectNanos,
                thinkNanos,
                flushNanos,
                keepEntries,
                new Faults(
                        otherFaultNanos,
                        even,
                        otherCrashProbability,
                        faults.duringBootstrap(),
                        otherVoteProbability));
    }

    /// @param smallHeaps whether [Fault#SMALL_HEAP] is among the faults. It is left out of most
    ///   seeds, since a full tree rejects the writes that other situations need
    /// @param damagedFiles whether [Fault#DAMAGED_FILES] is. It too is left out of most seeds,
    ///   since it restarts many members
    static SimulationPlan of(
            int members, boolean smallHeaps, boolean damagedFiles, SeededRandom random) {
        var weights = new EnumMap<Fault, Integer>(Fault.class);
        if (smallHeaps) {
            weights.put(Fault.SMALL_HEAP, 20);
        }
        if (damagedFiles) {
            weights.put(Fault.DAMAGED_FILES, 25);
        }
        for (Fault fault :
                EnumSet.complementOf(EnumSet.of(Fault.SMALL_HEAP, Fault.DAMAGED_FILES))) {
            weights.put(fault, random.happens(0.4) ? 0 : 1 + random.below(10));
        }
        // The order of the draws determines what each seed does.
        int clients = 2 + random.below(4);
        long duration = random.between(12, 30) * Schedule.SECONDS;
        long latency = random.pick(List.of(MILLIS / 10, MILLIS, 4 * MILLIS));
        long disk = random.pick(List.of(MILLIS / 5, 2 * MILLIS, 10 * MILLIS));
        long reconnect = random.pick(List.of(5 * MILLIS, 50 * MILLIS, 300 * MILLIS));
        long interval = random.pick(List.of(300 * MILLIS, 1000 * MILLIS, 3000 * MILLIS));
        double crashes = random.happens(0.5) ? 0 : random.pick(List.of(0.001, 0.01, 0.05));
        long think = random.pick(List.of(20 * MILLIS, 60 * MILLIS, 200 * MILLIS));
        long flush = random.pick(List.of(500 * MILLIS, 3000 * MILLIS));
        int keep = random.pick(List.of(3, 20, 1000));
        boolean duringBootstrap = random.happens(0.4);
        double votes = random.happens(0.8) ? 0 : 0.1;
        var faults = new Faults(interval, weights, crashes, duringBootstrap, votes);
        return new SimulationPlan(
                members, clients, duration, latency, disk, reconnect, think, flush, keep, faults);
    }
}
