package dev.ensemble.server.model;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntPredicate;

/// Groups and weights of hierarchical quorums (`QuorumHierarchical` in ZooKeeper). A quorum has
/// more than half of the weight in each of more than half of the groups.
///
/// Example with the groups 1:2:3, 4:5:6 and 7:8:9, each member of weight 1: the members 1, 2, 4 and
/// 5 are a quorum, since they are two of three members in two of three groups.
///
/// Groups with a total weight of 0 do not count. Only voters count: an observer may have a group
/// and a weight, which take effect when it becomes a voter.
///
/// @param groupByMyid number of the group of each member, by myid; empty if a plain majority
///   decides
/// @param weightByMyid weights other than 1, by myid
public record QuorumGroups(Map<Integer, Integer> groupByMyid, Map<Integer, Integer> weightByMyid) {
    /// No groups: the majority of the voters decides.
    public static final QuorumGroups NONE = new QuorumGroups(Map.of(), Map.of());

    private record GroupWeight(long total, long held) {
        GroupWeight plus(int weight, boolean holds) {
            return new GroupWeight(total + weight, holds ? held + weight : held);
        }
    }

    public QuorumGroups {
        groupByMyid = Collections.unmodifiableMap(new TreeMap<>(groupByMyid));
        var given = new TreeMap<>(weightByMyid);
        given.values().removeIf(weight -> weight == 1); // 1 is the default.
        weightByMyid = Collections.unmodifiableMap(given);
    }

    /// Returns whether groups are configured; otherwise a plain majority decides.
    public boolean areDefined() {
        return !groupByMyid.isEmpty();
    }

    /// Returns the weight of a voter; 1 unless configured.
    public int weight(int myid) {
        return weightByMyid.getOrDefault(myid, 1);
    }

    /// Returns whether the voters that `has` accepts are a quorum.
    boolean isQuorum(Collection<Integer> voters, IntPredicate has) {
        var shares = new HashMap<Integer, GroupWeight>();
        for (int voter : voters) {
            Integer group = groupByMyid.get(voter);
            if (group != null) {
                GroupWeight share = shares.getOrDefault(group, new GroupWeight(0, 0));
                shares.put(group, share.plus(weight(voter), has.test(voter)));
            }
        }
        int counted = 0;
        int held = 0;
        for (GroupWeight share : shares.values()) {
            counted += share.total > 0 ? 1 : 0;
            held += share.held > share.total - share.held ? 1 : 0;
        }
        return held > counted / 2;
    }

    /// Returns the size of the smallest possible quorum.
    int minQuorumSize(Collection<Integer> voters) {
        var heaviest = new ArrayList<>(voters);
        heaviest.sort((a, b) -> Integer.compare(weight(b), weight(a)));
        var members = new TreeMap<Integer, List<Integer>>();
        for (int voter : heaviest) {
            members.computeIfAbsent(groupByMyid.getOrDefault(voter, -1), _ -> new ArrayList<>())
                    .add(weight(voter));
        }
        int[] fewest =
                members.values().stream()
                        .filter(weights -> weights.getFirst() > 0)
                        .mapToInt(QuorumGroups::minVotersForMajority)
                        .sorted()
                        .toArray();
        int needed = 0;
        for (int i = 0; i <= fewest.length / 2 && i < fewest.length; i++) {
            needed += fewest[i];
        }
        return needed;
    }

    /// Returns how many of the voters that `has` accepts may fail, in the worst case, while the
    /// rest remain a quorum; 0 if they are not a quorum.
    ///
    /// Example: a group of three voters with the weights 5, 1 and 1. Without the first one the
    /// others have too little weight, so none may fail.
    int tolerableFailures(Collection<Integer> voters, IntPredicate has) {
        var members = new TreeMap<Integer, List<Integer>>();
        for (int voter : voters) {
            Integer group = groupByMyid.get(voter);
            if (group != null && weight(voter) > 0) {
                members.computeIfAbsent(group, _ -> new ArrayList<>()).add(voter);
            }
        }
        int[] failuresToLose =
                members.values().stream()
                        .mapToInt(group -> failuresToLoseMajority(group, has))
                        .filter(failures -> failures > 0)
                        .sorted()
                        .toArray();
        // The quorum is lost once this many of the groups with a majority are lost.
        int groupsToLose = failuresToLose.length - members.size() / 2;
        return Math.max(
                0, Arrays.stream(failuresToLose).limit(Math.max(0, groupsToLose)).sum() - 1);
    }

    /// Returns the fewest failures that cost a group its majority; 0 if it has no majority.
    private int failuresToLoseMajority(List<Integer> group, IntPredicate has) {
        long total = group.stream().mapToLong(this::weight).sum();
        int[] lightestFirst =
                group.stream().filter(has::test).mapToInt(this::weight).sorted().toArray();
        long held = Arrays.stream(lightestFirst).asLongStream().sum();
        int failures = 0;
        while (held > total - held) {
            failures++;
            held -= lightestFirst[lightestFirst.length - failures];
        }
        return failures;
    }

    /// Returns how many members of a group are needed for more than half of its weight.
    ///
    /// @param weights of the group's members, heaviest first
    private static int minVotersForMajority(List<Integer> weights) {
        long all = weights.stream().mapToLong(Integer::longValue).sum();
        long held = 0;
        int count = 0;
        while (held <= all - held) {
            held += weights.get(count++);
        }
        return count;
    }

    /// Returns the lines for `/zookeeper/config`, with the weight of every voter, as ZooKeeper
    /// writes them.
    String text(Collection<Integer> voters) {
        var named = new TreeMap<Integer, StringBuilder>();
        groupByMyid.forEach((myid, group) -> {
            StringBuilder list = named.computeIfAbsent(group, _ -> new StringBuilder());
            list.append(list.isEmpty() ? "" : ":").append(myid);
        });
        var shown = new TreeMap<>(weightByMyid);
        voters.forEach(voter -> shown.putIfAbsent(voter, 1));
        var text = new StringBuilder();
        named.forEach((group, list) ->
                text.append("group.").append(group).append('=').append(list).append('\n'));
        shown.forEach((myid, weight) ->
                text.append("weight.").append(myid).append('=').append(weight).append('\n'));
        return text.toString();
    }
}
