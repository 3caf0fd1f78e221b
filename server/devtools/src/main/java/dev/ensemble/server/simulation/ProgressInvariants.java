package dev.ensemble.server.simulation;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.zab.Peer;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/// Checks for one process that health means progress (safety rule 12): a member whose disk lacks
/// what was committed `syncLimit` ago does not serve, does not lead while the others can, and does
/// not count as a voter in sync.
///
/// The facts come from the disks and the committed history, not from the member's own measurements.
final class ProgressInvariants {
    /// `syncLimit`, plus time for a member to learn of a commit and for a leadership transfer.
    private static final long LIMIT_NANOS =
            SimulatedProcess.HEARTBEATS.stuckNanos() + 3 * Schedule.SECONDS;

    /// Longer gaps between two ticks are pauses or long turns, in which the member cannot react.
    private static final long MAX_TICK_GAP_NANOS = 200 * Schedule.MILLIS;

    /// A disk has lacked this committed zxid since this time.
    private record Missing(long zxid, long sinceNanos) {}

    private final SimulatedProcess process;
    private final Simulation simulation;

    /// By myid, for this member and for the voters that it reports in sync.
    private Map<Integer, Missing> missing = Map.of();

    private long runNanos;
    private long tickNanos;

    ProgressInvariants(SimulatedProcess process, Simulation simulation) {
        this.process = process;
        this.simulation = simulation;
    }

    void onTick(Peer peer) {
        runNanos += Math.min(simulation.schedule.nowNanos() - tickNanos, MAX_TICK_GAP_NANOS);
        tickNanos = simulation.schedule.nowNanos();
        var next = new HashMap<Integer, Missing>();
        if (process.isServing() && (!process.leads() || othersCouldLead())) {
            check(process.myid(), "serves", next);
        }
        if (process.leads() && isAnyDiskBehind()) {
            for (Peer.VoterInfo voter : peer.voters()) {
                if (voter.inSync() && voter.myid() != process.myid()) {
                    check(voter.myid(), "counts as a voter in sync", next);
                }
            }
        }
        missing = next;
    }

    private boolean isAnyDiskBehind() {
        return simulation.hosts().stream()
                .anyMatch(host -> host.disk().durableEnd() < simulation.invariants.lastCommitted());
    }

    private void check(int myid, String state, Map<Integer, Missing> next) {
        long durable = simulation.host(myid).disk().durableEnd();
        Missing oldest = missing.get(myid);
        if (oldest == null || oldest.zxid() <= durable) {
            oldest = new Missing(simulation.invariants.lastCommitted(), runNanos);
        }
        next.put(myid, oldest);
        Violation.unless(
                runNanos - oldest.sinceNanos() <= LIMIT_NANOS,
                "member %d %s, though its disk has lacked the committed %s for longer than"
                        + " syncLimit (safety 12)",
                myid,
                state,
                Invariants.lazyText(oldest.zxid()));
    }

    /// Returns whether a quorum without this leader follows it and has working disks.
    private boolean othersCouldLead() {
        var healthy = new HashSet<Integer>();
        long logEnd = simulation.host(process.myid()).disk().expectedEnd();
        for (SimulatedHost host : simulation.hosts()) {
            SimulatedProcess other = host.process();
            if (other != null
                    && other.role() == Peer.RoleName.FOLLOWER
                    && other.epoch() == process.epoch()
                    && (host.disk().durableEnd() >= logEnd
                            || host.disk().longSyncEndNanos() < tickNanos)) {
                healthy.add(host.myid());
            }
        }
        // A proposed configuration may need this leader's disk. Then no election can succeed
        // either.
        return simulation.invariants.activeConfigurations().stream()
                .allMatch(configuration -> isQuorumWithTheirDisks(configuration, healthy));
    }

    /// A voter that is being readmitted with a new disk counts only in the proposed configuration.
    private boolean isQuorumWithTheirDisks(QuorumConfig configuration, Set<Integer> members) {
        var voters = new HashSet<>(members);
        voters.removeIf(id ->
                !Invariants.isVoter(
                        configuration, id, simulation.host(id).disk().identity().incarnation()));
        return SimulatedMembership.isQuorum(configuration, voters);
    }
}
