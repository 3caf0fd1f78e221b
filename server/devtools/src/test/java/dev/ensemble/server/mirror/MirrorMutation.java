package dev.ensemble.server.mirror;

import dev.ensemble.server.mirror.SimulatedFaults.Fault;

import java.util.List;

/// Bugs of a mirror that [MirrorSimulation] must notice. Each changes what the mirror's code is
/// told or what becomes of its actions, as if it left out the step in question.
enum MirrorMutation {
    NONE(0),
    /// The cut does not wait until the leader has committed something, which a leader that was
    /// replaced cannot do.
    CUTS_WITHOUT_PROOF_OF_A_QUORUM(82),
    /// The leader has to commit something before the cut begins, but not at its end.
    PROVES_THE_QUORUM_TOO_EARLY(562),
    /// The cut does not wait until the leader has answered everything.
    CUTS_WITHOUT_BARRIER(15),
    /// The cut takes place although ZooKeeper's servers have clients.
    CUTS_WITH_CLIENTS_AT_ZOOKEEPER(24),
    /// The cut takes only what the leader has committed. A server that has ended may have acked
    /// more.
    FORGETS_PENDING_PROPOSALS(10),
    /// A server that cannot be reached counts as one that has ended.
    TAKES_UNREACHABLE_FOR_ENDED(70),
    /// Transactions that may never commit are stored before the seal.
    STORES_PROPOSALS_BEFORE_THE_SEAL(49),
    /// The mirror believes a leader that is not established yet.
    TRUSTS_LEADERS_TOO_EARLY(20),
    /// The cut asks only the servers on the command line for their clients.
    CHECKS_ONLY_NAMED_SERVERS(1),

    /// The cut continues after its command was interrupted.
    CUTS_AFTER_AN_INTERRUPT(1),

    /// A write reaches the leader twice.
    FORWARDS_TWICE(4),
    /// The leader does not hear of the clients that are connected to the mirror.
    REPORTS_NO_SESSIONS(11);

    private final long seed;

    MirrorMutation(long seed) {
        this.seed = seed;
    }

    /// Returns a seed that notices it. After a change of the simulation it may be another one.
    long seed() {
        return seed;
    }

    /// Returns the plan of runs in which this does harm, so that few seeds are needed.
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
