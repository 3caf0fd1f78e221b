package dev.ensemble.operator.plan;

import dev.ensemble.operator.plan.Facts.Configuration;
import dev.ensemble.operator.plan.Facts.Leadership;
import dev.ensemble.operator.plan.Facts.LearnerState;
import dev.ensemble.operator.plan.Facts.Member;
import dev.ensemble.operator.plan.Facts.PodState;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// Decides how to change the number of voters, by at most two at a time so that it stays odd.
///
/// More voters: create the pods; the new members follow the leader without a vote until they are in
/// sync; then one transaction makes them voters. Fewer voters: one transaction removes their votes,
/// then the pods are deleted. So each voter has a pod at any time, and the ensemble itself decides
/// every change by a quorum.
final class ScalePlan {
    private static final int MAX_BATCH = 2;

    private ScalePlan() {}

    /// Returns the next step of a change in progress, or of the removal of voters; null if there is
    /// none.
    static @Nullable Step continueChange(Facts facts) {
        Leadership.Leader leader = facts.leader();
        if (leader == null) {
            return null;
        }
        Set<Integer> voters = leader.configuration().voters();
        int needed = voters.stream().mapToInt(each -> ordinal(facts, each) + 1).max().orElse(0);
        if (facts.size() < needed) {
            return new Step.ScaleVoterPods(facts.size(), needed);
        }
        Set<Integer> leaving = new TreeSet<>(voters);
        leaving.removeAll(facts.goalVoters());
        if (!leaving.isEmpty()) {
            return removeVotes(facts, leader, leaving);
        }
        List<Integer> joining = nextToJoin(facts, voters);
        if (!joining.isEmpty()) {
            return facts.size() < podsNeededFor(facts, joining)
                    ? null
                    : addVotes(facts, leader, joining);
        }
        return facts.size() > facts.goal().replicas() ? removePods(facts, leader) : null;
    }

    /// Returns the first step of a change that adds voters; null if none is to be added.
    static @Nullable Step beginChange(Facts facts) {
        Leadership.Leader leader = facts.leader();
        if (leader == null) {
            return null;
        }
        List<Integer> joining = nextToJoin(facts, leader.configuration().voters());
        if (joining.isEmpty()) {
            return null;
        }
        Step wait = awaitStability(facts, leader);
        return wait != null
                ? wait
                : new Step.ScaleVoterPods(facts.size(), podsNeededFor(facts, joining));
    }

    /// The members that get a vote next, lowest myid first.
    private static List<Integer> nextToJoin(Facts facts, Set<Integer> voters) {
        List<Integer> joining =
                facts.goalVoters().stream().filter(each -> !voters.contains(each)).toList();
        return joining.subList(0, batchSize(voters.size(), joining.size()));
    }

    /// Two, or one if that makes the number of voters odd again.
    private static int batchSize(int voters, int waiting) {
        return Math.min(waiting, voters % 2 == 0 ? 1 : MAX_BATCH);
    }

    private static int podsNeededFor(Facts facts, List<Integer> joining) {
        return ordinal(facts, joining.getLast()) + 1;
    }

    private static int ordinal(Facts facts, int myid) {
        return myid - facts.goal().firstMyid();
    }

    private static Step addVotes(Facts facts, Leadership.Leader leader, List<Integer> joining) {
        List<String> waiting = new ArrayList<>();
        for (Member member : facts.members()) {
            LearnerState learner = member.learner();
            if (joining.contains(member.myid()) && (learner == null || !learner.caughtUp())) {
                waiting.add(member.name() + " to be in sync as a learner" + podProblem(member));
            }
        }
        if (!waiting.isEmpty()) {
            return new Step.Wait(waiting);
        }
        Step wait = awaitStability(facts, leader);
        return wait != null ? wait : changeVoters(leader, joining, List.of());
    }

    private static String podProblem(Member member) {
        PodState pod = member.pod();
        if (pod == null) {
            return ": its pod does not exist yet";
        }
        return pod.diagnosis() == null ? "" : ": " + pod.diagnosis().message();
    }

    private static Step removeVotes(Facts facts, Leadership.Leader leader, Set<Integer> leaving) {
        // Remove a voter that is out of sync first, since the quorum already works without it; then
        // the one with the highest myid.
        List<Integer> order =
                leaving.stream()
                        .sorted(
                                Comparator.comparing((Integer each) -> synced(facts, each))
                                        .thenComparing(Comparator.reverseOrder()))
                        .toList();
        Set<Integer> voters = leader.configuration().voters();
        List<Integer> batch = order.subList(0, batchSize(voters.size(), order.size()));
        List<Integer> staying = voters.stream().filter(each -> !batch.contains(each)).toList();
        long outOfSync =
                staying.stream()
                        .filter(each -> facts.goalVoters().contains(each) && !synced(facts, each))
                        .count();
        long inSync = staying.stream().filter(each -> synced(facts, each)).count();
        if (outOfSync > 0 || inSync < staying.size() / 2 + 1) {
            return new Step.Wait(
                    "the members that stay to be in sync, before others are removed: "
                            + String.join(", ", Plan.voterProblems(facts)));
        }
        List<Member> losing =
                facts.members().stream()
                        .filter(each -> facts.goalVoters().contains(each.myid()))
                        .filter(Member::isLosingVolume)
                        .toList();
        if (!losing.isEmpty()) {
            return new Step.Wait(
                    "new volumes for %s, before others are removed".formatted(Plan.names(losing)));
        }
        if (leader.configuration().pending()) {
            return new Step.Wait("a change of the configuration to be committed");
        }
        if (!leader.confirmed()) {
            return new Step.Wait("a majority of the voters to confirm the leader");
        }
        if (!batch.contains(leader.myid())) {
            return changeVoters(leader, List.of(), batch);
        }
        return facts.members().stream()
                .filter(each -> staying.contains(each.myid()) && each.synced())
                .filter(each -> facts.goalVoters().contains(each.myid()))
                .min(RestartPlan.BEST_SUCCESSOR)
                .<Step>map(each ->
                        new Step.TransferLeadership(
                                leader.myid(), each.myid(), "the leader is removed"))
                .orElseGet(() -> new Step.Wait("a member that stays and can lead"));
    }

    private static boolean synced(Facts facts, int myid) {
        return facts.members().stream().anyMatch(each -> each.myid() == myid && each.synced());
    }

    /// Deletes the pods of members that no longer have a vote.
    private static Step removePods(Facts facts, Leadership.Leader leader) {
        if (leader.configuration().pending() || !leader.confirmed()) {
            return new Step.Wait("a majority of the voters to confirm the smaller configuration");
        }
        return new Step.ScaleVoterPods(facts.size(), facts.goal().replicas());
    }

    /// Returns a wait until all voters are healthy and the leader is confirmed; null if a change
    /// may begin.
    private static @Nullable Step awaitStability(Facts facts, Leadership.Leader leader) {
        List<String> waiting = Plan.voterProblems(facts);
        if (!waiting.isEmpty()) {
            return new Step.Wait(waiting);
        }
        if (leader.configuration().pending()) {
            return new Step.Wait("a change of the configuration to be committed");
        }
        return leader.confirmed()
                ? null
                : new Step.Wait("a majority of the voters to confirm the leader");
    }

    private static Step changeVoters(
            Leadership.Leader leader, List<Integer> add, List<Integer> remove) {
        Configuration configuration = leader.configuration();
        return configuration.version() == null
                ? new Step.Wait("the leader to report the version of its configuration")
                : new Step.ChangeVoters(leader.myid(), configuration.version(), add, remove);
    }
}
