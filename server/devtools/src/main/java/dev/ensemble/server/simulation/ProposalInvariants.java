package dev.ensemble.server.simulation;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.Violation;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Checks the proposals of one member against what a leader must know by then: full disks and lost
/// disks of other members.
final class ProposalInvariants {
    /// After this time every leader knows whose disk is full.
    private static final long SPACE_KNOWN_NANOS = 3 * Schedule.SECONDS;

    /// After this time every leader knows of a lost disk: slightly more than the longest failure
    /// timeout.
    private static final long LOSS_KNOWN_NANOS = 2700 * Schedule.MILLIS;

    private final SimulatedProcess process;
    private final Simulation simulation;
    private long leadsSinceNanos;
    private long lastConfigurationNanos;

    ProposalInvariants(SimulatedProcess process, Simulation simulation) {
        this.process = process;
        this.simulation = simulation;
    }

    /// The member has become leader.
    void onLeading() {
        leadsSinceNanos = simulation.schedule.nowNanos();
    }

    /// The member has applied another configuration.
    void onConfigured() {
        lastConfigurationNanos = simulation.schedule.nowNanos();
    }

    /// Checks the policy for full disks (safety rule 13): once no quorum has space, and the leader
    /// has had time to learn of it, no leader proposes a transaction that makes data grow. Fails
    /// for a leader that proposes what it should reject.
    void checkFullDiskPolicy(Txn txn) {
        long then = simulation.schedule.nowNanos() - SPACE_KNOWN_NANOS;
        boolean grows = txn instanceof Txn.Create;
        if (!grows
                || !process.leads()
                || leadsSinceNanos > then
                || process.lastPauseNanos() > then
                || lastConfigurationNanos > then) {
            return;
        }
        List<QuorumConfig> inForce = simulation.invariants.activeConfigurations();
        if (inForce.size() > 1 || !process.configuration().equals(inForce.getFirst())) {
            // The second condition covers a leader that does not know that it was replaced. It
            // commits nothing.
            return;
        }
        Set<Integer> roomy = new HashSet<>(inForce.getFirst().voters());
        roomy.removeIf(id -> simulation.host(id).disk().fullSinceNanos() <= then);
        Violation.unless(
                SimulatedMembership.isQuorum(inForce.getFirst(), roomy),
                "member %d proposes %s, though no quorum has disk space",
                process.myid(),
                txn);
    }

    /// Checks that the remaining disks can commit a proposed configuration, unless one was lost so
    /// recently that the leader cannot know. Otherwise the leader itself would cause a
    /// [StuckMembershipChange]. Fails for a leader that does not check whether the new members are
    /// connected.
    void checkConfiguration(QuorumConfig next) {
        long then = simulation.schedule.nowNanos() - LOSS_KNOWN_NANOS;
        if (process.lastPauseNanos() > then) {
            return;
        }
        var there = new HashSet<Integer>();
        for (SimulatedHost other : simulation.hosts()) {
            SimulatedDisk disk = other.disk();
            if (StuckMembershipChange.canVote(next, other)
                    || (disk.lostSinceNanos() > then
                            && Invariants.isVoter(next, other.myid(), disk.lostIncarnation()))) {
                there.add(other.myid());
            }
        }
        Violation.unless(
                SimulatedMembership.isQuorum(next, there),
                "member %d proposes %s, but only the disks of %s are left",
                process.myid(),
                next,
                there);
    }
}
