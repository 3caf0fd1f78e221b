package dev.ensemble.server.mirror;

import java.util.List;

/// The choices of a [MirrorSimulation] that its seed does not make.
///
/// @param faults the only faults; empty for all
/// @param crashesInSeal whether the mirror crashes at each seal
record MirrorPlan(Way way, List<SimulatedFaults.Fault> faults, boolean crashesInSeal) {
    /// Each seed chooses everything.
    static final MirrorPlan ANY = new MirrorPlan(Way.ANY, List.of(), false);

    /// Ways to cut over.
    enum Way {
        ANY,
        /// ZooKeeper's servers keep running without clients.
        SERVERS_RUN,
        /// They are stopped one by one.
        SERVERS_STOP
    }
}
