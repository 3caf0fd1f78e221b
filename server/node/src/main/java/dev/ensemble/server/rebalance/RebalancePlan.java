package dev.ensemble.server.rebalance;

import dev.ensemble.server.client.PartialDrain.Counts;
import dev.ensemble.server.client.PartialDrain.Quota;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/// Decides which members disconnect clients next, and when a run is finished. Uses no clock or
/// thread.
///
/// A member can only close a connection; the client chooses where it reconnects. So the plan judges
/// by results. In one *pass* each session is disconnected at most once, and another pass follows
/// only if the last one improved the balance.
final class RebalancePlan {
    static final int MAX_PASSES = 3;

    /// After this many consecutive clients return to the same member, it is assumed to be the only
    /// one they know. Behind one Service address for two members, this happens by chance once in
    /// 4,096 tries.
    static final int MAX_RETURNS = 12;

    /// The plan gives up on a member that finds no idle connection in this many consecutive rounds.
    static final int MAX_BUSY_ROUNDS = 50;

    /// Moves allowed per member without improving the balance. With N members, a client that
    /// chooses at random reaches a given one once in N moves.
    private static final int FUTILE_MOVES_PER_MEMBER = 8;

    /// One large batch without improvement is weak evidence, so this many rounds are also required.
    private static final int MIN_FUTILE_ROUNDS = 3;

    private static final int MAX_DEFAULT_BATCH = 100;

    sealed interface Step {}

    /// @param limits how many connections each member closes, by myid; empty to wait for pauses
    record Disconnect(SortedMap<Integer, Quota> limits) implements Step {}

    /// Sessions that were moved may be moved once more.
    record NextPass() implements Step {}

    record Finish(boolean balanced, String message) implements Step {}

    record Move(int from, int to) {}

    private final @Nullable Integer batch;
    private final Map<Integer, Integer> returnsInARow = new HashMap<>();
    private final Map<Integer, Integer> busyRounds = new HashMap<>();
    private Map<Integer, Integer> loads = Map.of();
    private int pass = 1;
    private int resumed;

    /// By how much the moves have reduced the sum of the squared loads. Clients that come and go by
    /// themselves do not change it, so they cannot keep a run going.
    private long gain;

    private long bestGain;
    private long bestGainBeforePass;
    private int futileMoves;
    private int futileRounds;

    /// @param batch the maximum number of sessions disconnected at a time; null for 1 % of all
    ///   sessions, including at most one that has never been resumed
    RebalancePlan(@Nullable Integer batch) {
        this.batch = batch;
    }

    Step next(SortedMap<Integer, Counts> members) {
        loads = new HashMap<>();
        members.forEach((myid, counts) -> loads.put(myid, counts.sessions()));
        if (isBalanced(loads.values())) {
            return new Finish(true, "the sessions are spread evenly");
        }
        boolean isFutile =
                futileMoves >= FUTILE_MOVES_PER_MEMBER * members.size()
                        && futileRounds >= MIN_FUTILE_ROUNDS;
        Disconnect step = isFutile ? null : disconnect(members);
        if (step != null) {
            return step;
        }
        if (!isFutile && pass < MAX_PASSES && bestGain > bestGainBeforePass) {
            pass++;
            busyRounds.clear(); // The clients that have arrived meanwhile may be idle.
            bestGainBeforePass = bestGain;
            return new NextPass();
        }
        return new Finish(false, explain(members));
    }

    /// Returns whether every load is within 10 % of the mean, or within one session.
    static boolean isBalanced(Collection<Integer> loads) {
        IntSummaryStatistics all = statistics(loads);
        double tolerance = Math.max(1, all.getAverage() / 10);
        return loads.stream().allMatch(load -> Math.abs(load - all.getAverage()) <= tolerance);
    }

    static IntSummaryStatistics statistics(Collection<Integer> loads) {
        return loads.stream().mapToInt(Integer::intValue).summaryStatistics();
    }

    /// Returns null at the end of a pass. A pass also ends when the fullest member has only newly
    /// arrived clients, since the other members would keep sending theirs to it.
    private @Nullable Disconnect disconnect(SortedMap<Integer, Counts> members) {
        SortedMap<Integer, Integer> open = withoutStuckMembers(members);
        if (isBalanced(open.values()) || counts(members, fullest(open)).movable() == 0) {
            return null;
        }
        double mean = statistics(open.values()).getAverage();
        var sources = new TreeMap<>(open);
        sources.entrySet()
                .removeIf(each ->
                        each.getValue() <= mean || counts(members, each.getKey()).movable() == 0);
        sources.keySet().stream()
                .filter(myid -> counts(members, myid).idle() == 0)
                .forEach(myid -> busyRounds.merge(myid, 1, Integer::sum));
        var limits = new TreeMap<Integer, Integer>();
        for (int left = batchSize(); left > 0; left--) {
            sources.entrySet()
                    .removeIf(each ->
                            each.getValue() <= mean
                                    || limits.getOrDefault(each.getKey(), 0)
                                            >= counts(members, each.getKey()).idle());
            if (sources.isEmpty()) {
                break;
            }
            int fullest = fullest(sources);
            limits.merge(fullest, 1, Integer::sum);
            sources.merge(fullest, -1, Integer::sum);
        }
        return new Disconnect(quotas(limits));
    }

    /// By default only the fullest member may risk a session, so at most one is lost if clients
    /// never resume.
    private SortedMap<Integer, Quota> quotas(SortedMap<Integer, Integer> limits) {
        var sources = new TreeMap<>(loads);
        sources.keySet().retainAll(limits.keySet());
        var quotas = new TreeMap<Integer, Quota>();
        limits.forEach((myid, limit) -> {
            int defaultValue = myid == fullest(sources) ? 1 : 0;
            quotas.put(myid, new Quota(limit, batch != null ? limit : defaultValue));
        });
        return quotas;
    }

    /// Leaves out the overloaded members that cannot give up clients, so that the others still even
    /// out among themselves. With 100 local sessions on member 1, 40 sessions on member 2 and none
    /// on member 3, the mean is then 20.
    private SortedMap<Integer, Integer> withoutStuckMembers(SortedMap<Integer, Counts> members) {
        var open = new TreeMap<>(loads);
        while (true) {
            double mean = statistics(open.values()).getAverage();
            if (!open.entrySet()
                    .removeIf(each ->
                            each.getValue() > mean
                                    && obstacle(each.getKey(), members, mean) != null)) {
                return open;
            }
        }
    }

    /// Starts with one session, and at most doubles as sessions are resumed. If no client resumes
    /// its session, only one is lost.
    private int batchSize() {
        long total = statistics(loads.values()).getSum();
        int limit = batch != null ? batch : Math.clamp(total / 100, 1, MAX_DEFAULT_BATCH);
        return Math.clamp(resumed, 1, limit);
    }

    /// Records the result of a [Disconnect].
    ///
    /// @param moves where the clients have resumed their sessions
    /// @param unable the members that were asked and found no idle connection after all
    void completed(List<Move> moves, Collection<Integer> unable) {
        unable.forEach(myid -> busyRounds.merge(myid, 1, Integer::sum));
        for (Move move : moves) {
            resumed++;
            busyRounds.remove(move.from());
            if (move.from() == move.to()) {
                returnsInARow.merge(move.from(), 1, Integer::sum);
                continue;
            }
            returnsInARow.remove(move.from());
            futileMoves++;
            int left = loads.merge(move.from(), -1, Integer::sum);
            int found = loads.merge(move.to(), 1, Integer::sum) - 1;
            gain += 2L * (left - found);
        }
        if (gain > bestGain) {
            bestGain = gain;
            futileMoves = 0;
            futileRounds = 0;
        } else if (!moves.isEmpty()) {
            futileRounds++;
        }
    }

    /// Returns why a member cannot give up more clients; null if it may.
    private @Nullable String obstacle(int myid, Map<Integer, Counts> members, double mean) {
        Counts counts = counts(members, myid);
        int returns = returnsInARow.getOrDefault(myid, 0);
        if (counts.movable() == 0 && counts.local() > mean) {
            return "member %d has %d local sessions, which cannot move"
                    .formatted(myid, counts.local());
        } else if (busyRounds.getOrDefault(myid, 0) >= MAX_BUSY_ROUNDS) {
            return "the clients of member %d do not pause long enough to be moved safely"
                    .formatted(myid);
        } else if (returns >= MAX_RETURNS || (counts.movable() == 0 && returns > mean)) {
            return "the clients of member %d reconnect to it: they may know no other member"
                    .formatted(myid);
        }
        return null;
    }

    private String explain(SortedMap<Integer, Counts> members) {
        double mean = statistics(loads.values()).getAverage();
        var reasons = new ArrayList<String>();
        members.forEach((myid, counts) -> {
            String obstacle = counts.sessions() > mean ? obstacle(myid, members, mean) : null;
            if (obstacle != null) {
                reasons.add(obstacle);
            }
        });
        if (!reasons.isEmpty()) {
            return String.join("; ", reasons);
        }
        int emptiest =
                Collections.min(
                        members.keySet(),
                        Comparator.comparingInt(myid -> counts(members, myid).sessions()));
        return "too few clients choose member %d: check that their connect strings, or their zones, include it"
                .formatted(emptiest);
    }

    private static int fullest(Map<Integer, Integer> loads) {
        return Collections.max(loads.entrySet(), Map.Entry.comparingByValue()).getKey();
    }

    private static Counts counts(Map<Integer, Counts> members, int myid) {
        return Objects.requireNonNull(members.get(myid));
    }
}
