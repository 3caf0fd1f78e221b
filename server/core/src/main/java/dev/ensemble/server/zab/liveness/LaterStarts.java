package dev.ensemble.server.zab.liveness;

import org.jspecify.annotations.Nullable;

import java.util.BitSet;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.function.Predicate;

/// Decides what a member does when another one has seen a later start of its disk (safety rule 9).
///
/// If that start came before this process, the disk was rolled back. If this process was already
/// running, it was the start of a copy, and this disk is the original.
///
/// Example: member 1 is cut off from member 2, which meanwhile links with a copy of 1's disk. After
/// the partition 2 rejects 1. Member 1 is still in sync through member 3, so it raises its start
/// counter above the copy's, and 2 accepts it again.
///
/// Owned by the peer thread.
public final class LaterStarts {
    public enum Decision {
        /// The later start came before this process.
        ROLLED_BACK,
        /// A copy has replaced this member at so many members that the rest are not a quorum. It
        /// may have acked entries that this disk lacks.
        REPLACED,
        /// Since the report, a leader has confirmed that this member is in sync, or the reporter
        /// leads a quorum without it. Either leader has all that was committed with the copy.
        RAISE_COUNTER,
        WAIT
    }

    private record Report(long laterStart, long sinceNanos) {}

    private record Following(int leader, long atNanos) {}

    private final long settledAfterNanos;
    private final BitSet acceptedBy = new BitSet();
    private final Map<Integer, Report> reports = new TreeMap<>();
    private final Map<Integer, Following> followings = new TreeMap<>();
    private boolean wasInSync;
    private long firstInSyncNanos;
    private @Nullable Report latestReport;

    /// @param settledAfterNanos time after the first synchronization from which this process counts
    ///   as already running, even for reports from members that never accepted it
    public LaterStarts(long settledAfterNanos) {
        this.settledAfterNanos = settledAfterNanos;
    }

    /// Records that a member has accepted this process, so it knew no later start then.
    public void acceptedBy(int member) {
        acceptedBy.set(member);
    }

    /// Records whom a member follows; 0 for nobody.
    public void follows(int member, int leader, long nowNanos) {
        followings.put(member, new Following(leader, nowNanos));
    }

    public void inSync(long nowNanos) {
        if (!wasInSync) {
            wasInSync = true;
            firstInSyncNanos = nowNanos;
        }
    }

    /// Records a report, which a member repeats whenever it rejects a link.
    ///
    /// @return whether it is new
    public boolean report(int member, long laterStart, long nowNanos) {
        Report known = reports.get(member);
        if (known != null && known.laterStart() == laterStart) {
            return false;
        }
        latestReport = new Report(laterStart, nowNanos);
        reports.put(member, latestReport);
        return true;
    }

    /// Returns whether a copy may have acked writes in this member's name that this disk lacks. The
    /// member must then stay out of elections.
    ///
    /// Example: while member 3 is down and member 1 is frozen, member 2 commits a write with a copy
    /// of 1. Then 2 stops and 3 returns. With the vote of 1, member 3 would lead without the write.
    ///
    /// @param confirmedNanos latest time at which a leader certainly had this member in sync
    public boolean mayLackAckedWrites(long confirmedNanos) {
        return latestReport != null && confirmedNanos - latestReport.sinceNanos() <= 0;
    }

    /// Decides how to react to the last report of a member.
    ///
    /// @param ownStart current start counter of this disk
    /// @param confirmedNanos latest time at which a leader certainly had this member in sync
    /// @param isQuorum tests whether the given members are a quorum
    public Decision decide(
            int member,
            long ownStart,
            long confirmedNanos,
            Predicate<IntPredicate> isQuorum,
            long nowNanos) {
        if (!acceptedBy.get(member)
                && !(wasInSync && nowNanos - firstInSyncNanos >= settledAfterNanos)) {
            return Decision.ROLLED_BACK;
        }
        reports.values().removeIf(each -> each.laterStart() < ownStart);
        Report report = reports.get(member);
        if (report == null) {
            return Decision.WAIT; // The raised counter is being written to disk.
        }
        if (confirmedNanos - report.sinceNanos() > 0
                || isQuorum.test(other -> other == member || followsSince(other, member, report))) {
            return Decision.RAISE_COUNTER;
        }
        return reports.size() > 1 && !isQuorum.test(other -> !reports.containsKey(other))
                ? Decision.REPLACED
                : Decision.WAIT;
    }

    private boolean followsSince(int follower, int leader, Report report) {
        Following known = followings.get(follower);
        return known != null
                && known.leader() == leader
                && known.atNanos() - report.sinceNanos() > 0;
    }
}
