package dev.ensemble.server.migrate;

import java.util.Comparator;

/// What a host reports to the others once its server is permanently stopped.
///
/// @param epoch the current epoch in that server's files
/// @param zxid the end of its log
record HostReport(int myid, State state, long epoch, long zxid) {
    /// Orders logs as a leader election does.
    static final Comparator<HostReport> BY_HISTORY =
            Comparator.comparingLong(HostReport::epoch).thenComparingLong(HostReport::zxid);

    enum State {
        /// Not a report: nothing is known about the host.
        UNKNOWN,
        /// Not a report: a ZooKeeper server has the host's election port.
        ZOOKEEPER,
        /// ZooKeeper is stopped and cannot start.
        STOPPED,
        /// This host has cut over, or certainly will.
        CUT,
        /// This host wants to restart ZooKeeper, and does not cut over.
        ABORTING,
        /// The member is stopped, and its data is being read for the export.
        READING,
        /// The member is stopped and cannot start.
        RETURNING,
        /// The member's data is in ZooKeeper's files.
        EXPORTED
    }

    static HostReport of(int myid, State state) {
        return new HostReport(myid, state, 0, 0);
    }

    boolean is(State other) {
        return state == other;
    }

    HostReport with(State next) {
        return new HostReport(myid, next, epoch, zxid);
    }
}
