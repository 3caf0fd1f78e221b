package dev.ensemble.operator.controller.ensemble;

import dev.ensemble.operator.memberclient.MemberStatus;
import dev.ensemble.operator.plan.Facts;
import dev.ensemble.operator.plan.Facts.Leadership;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Determines the leader from the members' reports. Pure. Every decision about restarts and
/// membership depends on the result.
final class LeaderResolver {
    private LeaderResolver() {}

    /// Determines the leader. A leader counts if it has heard from a quorum and no other member
    /// reports a later epoch. "No leader" is certain only if the unreachable members are too few to
    /// elect or be one.
    ///
    /// Example with members 1, 2 and 3: if 1 and 2 respond and follow nobody, there is no leader.
    /// If only 1 responds, 2 and 3 may have a leader, so the result is unknown.
    static Leadership of(int replicas, int running, Map<Integer, MemberStatus> statuses) {
        List<MemberStatus> leaders =
                statuses.values().stream()
                        .filter(each -> each.leads() && each.quorum() != null)
                        .filter(each -> each.voters() != null)
                        .toList();
        List<MemberStatus> withQuorum = leaders.stream().filter(LeaderResolver::hasQuorum).toList();
        if (withQuorum.size() == 1
                && leaders.stream()
                        .allMatch(each -> each.epoch() <= withQuorum.getFirst().epoch())) {
            MemberStatus leader = withQuorum.getFirst();
            MemberStatus.Quorum quorum = Objects.requireNonNull(leader.quorum());
            Facts.Configuration configuration = configuration(leader);
            return new Leadership.Leader(
                    leader.myid(),
                    leader.epoch(),
                    quorum.configured(),
                    quorum.needed(),
                    quorum.synced(),
                    quorum.canLose(),
                    isFollowedByMajority(leader, configuration.voters(), statuses),
                    configuration,
                    leader.ensembleId());
        }
        if (leaders.size() > 1) {
            return new Leadership.Unknown(
                    "members %s each claim to lead"
                            .formatted(
                                    leaders.stream()
                                            .map(each -> Integer.toString(each.myid()))
                                            .collect(Collectors.joining(" and "))));
        }
        long withoutLeader =
                statuses.values().stream()
                        .filter(each -> each.leader() == null || each.leads())
                        .count();
        int majority = replicas / 2 + 1;
        int unreachable = running - statuses.size();
        if (withoutLeader >= majority || unreachable == 0) {
            return new Leadership.None(
                    "%d of %d members are running, and none of them has a quorum"
                            .formatted(running, replicas));
        }
        return new Leadership.Unknown(
                "%d of %d members do not respond to the operator".formatted(unreachable, replicas));
    }

    private static Facts.Configuration configuration(MemberStatus leader) {
        Set<Integer> voters = new TreeSet<>();
        Set<Integer> withClientPort = new TreeSet<>();
        MemberStatus.Configuration committed = leader.configuration();
        if (committed != null && committed.members() != null) {
            for (MemberStatus.Member each : committed.members()) {
                if (!"observer".equals(each.role())) {
                    voters.add(each.myid());
                }
                if (each.clientAddress() != null) {
                    withClientPort.add(each.myid());
                }
            }
        }
        if (voters.isEmpty()) {
            Objects.requireNonNull(leader.voters()).forEach(each -> voters.add(each.myid()));
        }
        return new Facts.Configuration(
                committed == null ? null : committed.version(),
                committed != null && committed.pending(),
                voters,
                withClientPort);
    }

    /// Returns whether a majority of the voters report that they follow this leader in its epoch.
    private static boolean isFollowedByMajority(
            MemberStatus leader, Set<Integer> voters, Map<Integer, MemberStatus> statuses) {
        long follow =
                statuses.values().stream()
                        .filter(each -> voters.contains(each.myid()))
                        .filter(each -> each.epoch() == leader.epoch())
                        .filter(each -> Objects.equals(each.leader(), leader.myid()))
                        .count();
        return follow > voters.size() / 2;
    }

    private static boolean hasQuorum(MemberStatus leader) {
        MemberStatus.Quorum quorum = Objects.requireNonNull(leader.quorum());
        return quorum.synced() >= quorum.needed();
    }
}
