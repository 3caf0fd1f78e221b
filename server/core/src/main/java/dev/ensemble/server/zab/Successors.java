package dev.ensemble.server.zab;

import dev.ensemble.server.model.QuorumConfig;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.IntToLongFunction;
import java.util.stream.Collectors;

/// Ranks the voters as successors of an established leader, by which members could follow them
/// (safety rule 23).
///
/// Preferences are based on the latest reports. Rejections are based on lasting cuts, so that a
/// member which is still opening its links causes none.
final class Successors {
    private final PeerState state;
    private final Reachability reachability;
    private final IntPredicate isInSync;
    private final IntToLongFunction ackedZxid;

    Successors(PeerState state, IntPredicate isInSync, IntToLongFunction ackedZxid) {
        this.state = state;
        this.reachability = state.reachability;
        this.isInSync = isInSync;
        this.ackedZxid = ackedZxid;
    }

    /// Returns the best successor among these members; null if none is in sync and reaches a
    /// quorum. Prefers a member that is not draining, then the one that reaches the most members,
    /// then the newest log.
    @Nullable Integer best(Set<Integer> among) {
        return among.stream()
                .filter(id -> isPossible(id) && state.isQuorumOf(followersOf(id)))
                .max(
                        Comparator.<Integer, Boolean>comparing(id -> !isDraining(id))
                                .thenComparingInt(id -> score(reachedBy(id)))
                                .thenComparingLong(ackedZxid::applyAsLong)
                                .thenComparing(Comparator.naturalOrder()))
                .orElse(null);
    }

    /// Returns the successor that more members could follow than this leader; null if there is
    /// none.
    @Nullable Integer better() {
        Set<Integer> reached = reachability.own().reaches();
        QuorumConfig ensemble = state.configuration();
        if (reached.containsAll(ensemble.members().keySet())) {
            return null;
        }
        Integer best = best(ensemble.voters());
        return best != null && !isDraining(best) && score(reachedBy(best)) > score(reached)
                ? best
                : null;
    }

    /// Returns why leadership must not be transferred to this member; null if it may.
    @Nullable String obstacle(int id) {
        if (!isPossible(id)) {
            return "member " + id + " is not another voter in sync with the leader";
        }
        Set<Integer> followers = followersOf(id);
        if (state.isQuorumOf(followers) && score(followers) >= score(followersOf(state.myid()))) {
            return null;
        }
        return "fewer members could follow member %d than the present leader: %s"
                .formatted(
                        id, cutsOf(id).stream().map(Cut::text).collect(Collectors.joining(", ")));
    }

    /// Returns the cuts that would cost the ensemble a second voter if this leader stopped; empty
    /// if some successor reaches all other voters.
    List<Cut> cutsWithoutLeader() {
        QuorumConfig ensemble = state.configuration();
        List<Cut> cuts = reachability.lastingCuts();
        if (cuts.isEmpty()) {
            return cuts;
        }
        List<Cut> between =
                cuts.stream()
                        .filter(cut -> !cut.members().contains(state.myid()))
                        .filter(cut -> ensemble.voters().containsAll(cut.members()))
                        .toList();
        var whole = new HashSet<>(ensemble.possibleLeaders());
        whole.remove(state.myid());
        between.forEach(cut -> whole.removeAll(Set.copyOf(cut.members())));
        return whole.isEmpty() ? between : List.of();
    }

    private boolean isPossible(int id) {
        return id != state.myid() && state.configuration().mayLead(id) && isInSync.test(id);
    }

    private boolean isDraining(int id) {
        Message.Reach report = reachability.reportOf(id);
        return report != null && report.isDraining();
    }

    /// A member of an earlier release is assumed to reach what this leader reaches.
    private Set<Integer> reachedBy(int id) {
        Message.Reach report = reachability.reportOf(id);
        return (report == null ? reachability.own() : report).reaches();
    }

    /// Returns the running members that no lasting cut separates from the given one.
    private Set<Integer> followersOf(int id) {
        var members = new HashSet<>(state.links.keySet());
        members.add(state.myid());
        reachability.lastingCuts().forEach(cut -> members.addAll(cut.members()));
        cutsOf(id).forEach(cut -> members.remove(cut.member() == id ? cut.other() : cut.member()));
        return members;
    }

    private List<Cut> cutsOf(int id) {
        return reachability.lastingCuts().stream()
                .filter(cut -> cut.members().contains(id))
                .toList();
    }

    /// One more voter outweighs any number of observers.
    private int score(Set<Integer> members) {
        QuorumConfig ensemble = state.configuration();
        return members.stream()
                .filter(ensemble.members()::containsKey)
                .mapToInt(id -> ensemble.isVoter(id) ? QuorumConfig.MAX_MYID + 1 : 1)
                .sum();
    }
}
