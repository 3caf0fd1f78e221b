package dev.ensemble.server.simulation;

import dev.ensemble.server.model.MemberIdentity;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Txn;
import dev.ensemble.server.simulation.core.Violation;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Detects and resolves the one state that members cannot leave by themselves: the newest log ends
/// with a membership change that is not known to be committed, and that cannot be committed,
/// because it needs a disk that is lost.
///
/// Example: voters 1, 2 and 3 are to become 1, 2 and 4. The change is in the log of member 1, and
/// the disks of members 2 and 4 are lost. Of the new voters only member 1 is left, so the change
/// never gets its quorum.
///
/// An administrator resolves this by quorum-loss recovery (`docs/recovery.md`). No acknowledged
/// write may be missing afterwards, since every quorum that acked one included a surviving disk.
final class StuckMembershipChange {
    private final Simulation simulation;

    StuckMembershipChange(Simulation simulation) {
        this.simulation = simulation;
    }

    /// Returns whether the members are stuck, so that only quorum-loss recovery helps.
    boolean isStuck() {
        if (!simulation.invariants.formed()) {
            return false;
        }
        // If one member knows that a transaction is committed, all learn that as soon as they vote.
        long known =
                simulation.hosts().stream()
                        .mapToLong(StuckMembershipChange::committed)
                        .max()
                        .orElse(0);
        SimulatedHost newest = newest(host -> mayLead(host, known));
        return newest != null
                && !simulation.invariants.activeConfigurations(newest.disk(), known).stream()
                        .allMatch(
                                each -> SimulatedMembership.isQuorum(each, remainingVoters(each)));
    }

    private @Nullable SimulatedHost newest(Predicate<SimulatedHost> among) {
        return simulation.hosts().stream()
                .filter(among)
                .max(
                        Comparator.<SimulatedHost>comparingLong(host -> host.disk().claimedEpoch())
                                .thenComparingLong(host -> host.disk().expectedEnd())
                                .thenComparingInt(SimulatedHost::myid))
                .orElse(null);
    }

    private static long committed(SimulatedHost host) {
        SimulatedProcess process = host.process();
        return process == null ? host.disk().knownCommitted() : process.tree().zxid();
    }

    /// Returns the latest configuration that this disk knows to be committed.
    private QuorumConfig committed(SimulatedDisk disk) {
        return simulation.invariants.activeConfigurations(disk, disk.knownCommitted()).getLast();
    }

    private boolean mayLead(SimulatedHost host, long known) {
        return simulation.invariants.activeConfigurations(host.disk(), known).stream()
                .anyMatch(each ->
                        remainingVoters(each).contains(host.myid()) && each.mayLead(host.myid()));
    }

    /// Returns the voters of this configuration that still have their disk.
    private Set<Integer> remainingVoters(QuorumConfig ensemble) {
        return simulation.hosts().stream()
                .filter(host -> canVote(ensemble, host))
                .map(SimulatedHost::myid)
                .collect(Collectors.toSet());
    }

    /// Returns whether a member can vote in this configuration: its disk is the one that the
    /// configuration names, and is not empty or rolled back.
    static boolean canVote(QuorumConfig ensemble, SimulatedHost host) {
        MemberIdentity identity = host.disk().identity();
        return identity.state() != MemberIdentity.State.BLANK
                && !host.disk().isRolledBack()
                && Invariants.isVoter(ensemble, host.myid(), identity.incarnation());
    }

    /// Returns whether an administrator may choose the data of this member, which need not be a
    /// voter.
    private boolean hasData(SimulatedHost host) {
        SimulatedDisk disk = host.disk();
        return disk.identity().state() != MemberIdentity.State.BLANK
                && !disk.isRolledBack()
                && committed(disk).members().containsKey(host.myid());
    }

    /// Performs the quorum-loss recovery: the ensemble continues with the newest data that a member
    /// holds. All other members restart with empty disks and follow.
    void recover() {
        simulation.coverage.count(Coverage.Situation.STUCK_MEMBERSHIP_CHANGES);
        for (SimulatedHost host : simulation.hosts()) {
            SimulatedProcess process = host.process();
            Violation.unless(
                    process == null || !process.leads(),
                    "member %d leads, though the newest log has a membership change that cannot be"
                            + " committed",
                    host.myid());
            if (process != null) {
                simulation.stop(host, process, false);
                simulation.network.onProcessEnd(process, false);
            }
        }
        SimulatedHost survivor = Objects.requireNonNull(newest(this::hasData));
        simulation.trace.add(survivor.myid(), "RECOVERY", "the ensemble goes on with its data");
        simulation.onQuorumLossRecovery();
        SimulatedDisk disk = survivor.disk();
        long incarnation = disk.identity().incarnation();
        // The whole log counts as committed then, and a feature level is never lowered.
        int level =
                simulation.invariants.activeConfigurations(disk, disk.knownCommitted()).stream()
                        .mapToInt(QuorumConfig::featureLevel)
                        .max()
                        .orElseThrow();
        QuorumConfig alone =
                committed(disk).reducedTo(survivor.myid(), incarnation).withFeatureLevel(level);
        disk.recoverFromQuorumLoss(Simulation.payload(new Txn.Configure(alone)));
        simulation.invariants.commitByRecovery(survivor.myid(), disk);
        for (SimulatedHost host : simulation.hosts()) {
            if (host != survivor) {
                host.disk().loseContent(simulation.newIdentity(host.myid()));
            }
            simulation.start(host);
        }
    }
}
