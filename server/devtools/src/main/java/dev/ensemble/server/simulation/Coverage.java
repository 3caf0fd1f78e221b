package dev.ensemble.server.simulation;

import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;

/// Counts how often each relevant situation occurred. Seeds that never reach a situation prove
/// nothing about it.
public final class Coverage {
    /// A situation that at least one seed must reach.
    public enum Situation {
        ESTABLISHED_LEADERS,
        DUELING_CANDIDATES,
        MISLEADING_VOTES,
        EARLY_PROMISES,
        EARLY_CURRENT_EPOCHS,
        HAND_OVERS,
        HAND_OVERS_REFUSED,
        HAND_OVERS_FAILED,
        MEMBERS_REMOVED,
        MEMBERS_ADDED,
        MEMBERS_DEMOTED,
        MEMBERS_PROMOTED,
        MEMBERSHIP_REFUSED,
        MEMBERSHIP_CHANGES_WITHOUT_LEADER,
        LEADERS_THAT_DO_NOT_VOTE,
        QUORUMS_BY_GROUPS,
        QUORUM_RULES_CHANGED,
        MEMBERS_UPGRADED,
        FEATURE_LEVELS_RAISED,
        LEADER_CRASHES,
        CRASHES,
        CRASHES_OF_ALL,
        CRASHES_AT_CRITICAL_POINTS,
        CRASHES_DURING_BOOTSTRAP,
        POWER_LOSSES,
        TORN_TAILS,
        UNREADABLE_LOG_ENDS,
        DAMAGE_THAT_COSTS_NOTHING,
        LOGS_DAMAGED,
        CHECKPOINTS_LOST,
        PROMISES_LOST,
        GAPS_IN_EVERY_LOG,
        SUSPECT_FILES_READ,
        LOGS_REPAIRED,
        ENSEMBLES_STOPPED_BY_DAMAGE,
        DISKS_LOST,
        DISKS_LOST_IN_A_CHANGE,
        STUCK_MEMBERSHIP_CHANGES,
        DISKS_ROLLED_BACK,
        INCARNATION_CHANGES,
        PAUSES,
        PARTITIONS,
        ONE_WAY_PARTITIONS,
        LASTING_PARTITIONS,
        LEADERS_MOVED_IN_PARTITIONS,
        LOGS_COPIED,
        LOGS_COPIED_FROM_DISK,
        LOG_SEARCHES_FAILED,
        LINKS_CUT,
        SLOW_LINKS,
        RETRANSMISSION_STALLS,
        OVERTAKING_FRAMES,
        SLOW_DISKS,
        HUNG_DISKS,
        LEADERS_THAT_FELL_BEHIND,
        LEARNERS_THAT_FELL_BEHIND,
        SLOW_TURNS,
        THROTTLED_MEMBERS,
        LEADERSHIPS_LOST,
        IDLE_ENSEMBLES,
        IDLE_LEADERS_FROZEN,
        REQUESTS_TO_FROZEN_IDLE_LEADERS,
        CLOCK_JUMPS,
        DISKS_FULL,
        MEMBERS_PAUSED_BY_FULL_DISK,
        MEMBERS_RESUMED_WITH_SPACE,
        WRITES_REFUSED_FOR_SPACE,
        WRITES_REFUSED_FOR_HEAP,
        DIFFS,
        LOG_READS,
        LOGS_TOO_SHORT,
        TRUNCATIONS,
        SNAPSHOTS_ASKED,
        SNAPSHOTS_INSTALLED,
        SNAPSHOTS_FAILED,
        SNAPSHOTS_UNWANTED,
        SNAPSHOTS_LOADED_FROM_DISK,
        FLUSHES,
        UNCOMMITTED_AT_RECOVERY,
        COMMITTED,
        EARLY_COMMITS,
        EARLY_COMMITS_BY_ACKS_OF_FOLLOWERS,
        LEADERSHIPS_ENDED_BEHIND_FOLLOWERS,
        ACKNOWLEDGED,
        REFUSED,
        REQUESTS_THAT_FAILED,
        FUZZED_CONNECTS,
        FUZZED_REQUESTS,
        REQUESTS_TOO_LARGE,
        RESUBMITTED_REQUESTS,
        UNKNOWN_OUTCOMES,
        SESSIONS_CREATED,
        SESSIONS_MOVED,
        SESSIONS_EXPIRED,
        SESSIONS_CLOSED,
        SESSIONS_CLOSED_IN_STEPS,
        SESSIONS_CLOSED_BY_TWO_LEADERS,
        LEASES_OVER,
        LOCKS_OF_ENDED_SESSIONS_TAKEN,
        LOCAL_SESSIONS,
        LOCAL_SESSIONS_UPGRADED,
        LOCAL_SESSIONS_LOST,
        READ_ONLY_MEMBERS,
        READS_WITHOUT_A_LEADER,
        SYNCS,
        READS,
        LINEARIZABLE_READS,
        EVENTS
    }

    /// Each count is in its own array, so that counting allocates nothing.
    private final Map<Situation, long[]> counts = new EnumMap<>(Situation.class);

    void count(Situation what) {
        count(what, 1);
    }

    private void count(Situation what, long times) {
        long[] count = counts.get(what);
        if (count == null) {
            count = new long[1];
            counts.put(what, count);
        }
        count[0] += times;
    }

    /// Adds the counts of another run.
    public void add(Coverage other) {
        other.counts.forEach((what, times) -> count(what, times[0]));
    }

    public long countOf(Situation what) {
        long[] count = counts.get(what);
        return count == null ? 0 : count[0];
    }

    /// Returns one line with the count of each situation.
    @Override
    public String toString() {
        var text = new StringBuilder();
        for (Situation what : Situation.values()) {
            String name = what.name().toLowerCase(Locale.ROOT).replace('_', ' ');
            text.append(String.format("%-26s %,14d%n", name, countOf(what)));
        }
        return text.toString();
    }
}
