package dev.ensemble.server.mirror;

import dev.ensemble.server.mirror.SimulatedFaults.Fault;

import java.util.List;

/// Bugs of a mirror that [MirrorSimulation] must detect. Each changes the input of the mirror's
/// code or the outcome of its actions, as if it omitted the step in question.
enum MirrorMutation {
    NONE(0),
    /// The cutover does not wait until the leader has committed something, which a replaced leader
    /// cannot do.
    CUTS_WITHOUT_PROOF_OF_A_QUORUM(82),
    /// The leader has to commit something before the cutover begins, but not at its end.
    PROVES_THE_QUORUM_TOO_EARLY(562),
    /// The cutover does not wait until the leader has answered everything.
    CUTS_WITHOUT_BARRIER(15),
    /// The cutover takes place although ZooKeeper's servers have clients.
    CUTS_WITH_CLIENTS_AT_ZOOKEEPER(24),
    /// The cutover keeps only what the leader has committed. A server that has stopped may have
    /// acked more.
    FORGETS_PENDING_PROPOSALS(10),
    /// An unreachable server counts as stopped.
    TAKES_UNREACHABLE_FOR_ENDED(70),
    /// Transactions that may never commit are stored before the seal.
    STORES_PROPOSALS_BEFORE_THE_SEAL(49),
    /// The mirror trusts a leader that is not established yet.
    TRUSTS_LEADERS_TOO_EARLY(20),
    /// The cutover checks only the servers on the command line for clients.
    CHECKS_ONLY_NAMED_SERVERS(1),

    /// The cutover continues after its command was interrupted.
    CUTS_AFTER_AN_INTERRUPT(1),

    /// A write reaches the leader twice.
    FORWARDS_TWICE(4),
    /// The sessions of the mirror's clients are not reported to the leader.
    REPORTS_NO_SESSIONS(11);

    private final long seed;

    MirrorMutation(long seed) {
        this.seed = seed;
    }

    /// Returns a seed that detects this mutation. It may change when the simulation changes.
    long seed() {
        return seed;
    }

    /// Returns the plan of runs that expose this mutation, so that few seeds are needed.
    MirrorPlan shownBy() {
        return switch (this) {
            case CUTS_WITHOUT_PROOF_OF_A_QUORUM ->
                    new MirrorPlan(MirrorPlan.Way.SERVERS_STOP, List.of(Fault.ISOLATION), false);
            case PROVES_THE_QUORUM_TOO_EARLY ->
                    new MirrorPlan(MirrorPlan.Way.SERVERS_RUN, List.of(Fault.ISOLATION), false);
            case CUTS_WITHOUT_BARRIER, CUTS_WITH_CLIENTS_AT_ZOOKEEPER, CHECKS_ONLY_NAMED_SERVERS ->
                    new MirrorPlan(MirrorPlan.Way.SERVERS_RUN, List.of(Fault.LINKS_CUT), false);
            case FORGETS_PENDING_PROPOSALS, CUTS_AFTER_AN_INTERRUPT ->
                    new MirrorPlan(MirrorPlan.Way.SERVERS_STOP, List.of(Fault.LINKS_CUT), false);
            case TAKES_UNREACHABLE_FOR_ENDED ->
                    new MirrorPlan(
                            MirrorPlan.Way.SERVERS_STOP, List.of(Fault.HIDDEN_FROM_MIRROR), false);
            case STORES_PROPOSALS_BEFORE_THE_SEAL ->
                    new MirrorPlan(MirrorPlan.Way.SERVERS_STOP, List.of(Fault.LINKS_CUT), true);
            case TRUSTS_LEADERS_TOO_EARLY ->
                    new MirrorPlan(
                            MirrorPlan.Way.ANY, List.of(Fault.CRASH, Fault.ISOLATION), false);
            case NONE, FORWARDS_TWICE, REPORTS_NO_SESSIONS -> MirrorPlan.ANY;
        };
    }
}
