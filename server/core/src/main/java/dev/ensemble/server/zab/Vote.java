package dev.ensemble.server.zab;

import java.util.Comparator;

/// A vote for a leader. The newest epoch wins, then the longest log, then the highest myid, as in
/// ZooKeeper.
///
/// @param zxid log end of the proposed leader, uncommitted entries included
record Vote(int leader, long zxid, long epoch) implements Comparable<Vote> {
    /// Vote of a member without a candidate.
    static final Vote NONE = new Vote(0, 0, 0);

    private static final Comparator<Vote> ORDER =
            Comparator.comparingLong(Vote::epoch)
                    .thenComparingLong(Vote::zxid)
                    .thenComparingInt(Vote::leader);

    boolean hasNewerLogThan(Vote other) {
        return epoch > other.epoch || (epoch == other.epoch && zxid > other.zxid);
    }

    @Override
    public int compareTo(Vote other) {
        return ORDER.compare(this, other);
    }
}
