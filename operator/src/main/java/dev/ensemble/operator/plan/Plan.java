package dev.ensemble.operator.plan;

import dev.ensemble.operator.plan.Facts.Leadership;
import dev.ensemble.operator.plan.Facts.Member;
import dev.ensemble.operator.plan.Facts.PodState;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Decides the next step for the members of an ensemble whose objects are up to date. The order of
/// the checks is the priority:
///
/// 1. Record that the ensemble has formed.
/// 2. Expand volumes: a full disk must recover before the steps that need healthy members.
/// 3. Restart outdated members that do not work, and replace the volumes of broken ones.
/// 4. Add or remove observers.
/// 5. Finish a change of the voters that is in progress.
/// 6. Restart outdated members one by one.
/// 7. Move one step toward TLS or back.
/// 8. Start a change of the voters.
/// 9. Replace the volumes of healthy members one by one.
/// 10. Delete volumes that no member uses.
/// 11. Remove client ports from the committed configuration.
/// 12. Move leadership into the preferred zone.
///
/// A decision depends only on the current facts, and no state is kept between decisions. A member
/// that does not come back after a restart therefore blocks the next restart, and the operator may
/// crash between any two steps.
public final class Plan {
    private Plan() {}

    /// Returns the one step to do now.
    public static Step next(Facts facts) {
        if (!facts.bootstrapped() && hasFormed(facts)) {
            return new Step.MarkBootstrapped();
        }
        Step step = VolumePlan.grow(facts);
        if (step == null && facts.goal().hibernate()) {
            return awaitHibernation(facts);
        }
        if (step == null) {
            step = VolumePlan.unlessDataIsLost(facts, RestartPlan.repairBroken(facts));
        }
        if (step == null && facts.bootstrapped()) {
            step = ReplacementPlan.repairBroken(facts);
        }
        if (step == null && facts.bootstrapped()) {
            step = ObserverPlan.next(facts);
        }
        if (step == null && facts.bootstrapped()) {
            step = ScalePlan.continueChange(facts);
        }
        if (step == null) {
            step = VolumePlan.unlessDataIsLost(facts, RestartPlan.next(facts));
        }
        if (step == null && facts.bootstrapped()) {
            step = TlsPlan.next(facts);
        }
        if (step == null && facts.bootstrapped()) {
            step = ScalePlan.beginChange(facts);
        }
        if (step == null && facts.bootstrapped()) {
            step = ReplacementPlan.next(facts);
        }
        if (step == null && facts.bootstrapped()) {
            step = VolumePlan.deleteUnused(facts);
        }
        if (step == null && facts.bootstrapped()) {
            step = removeClientPorts(facts);
        }
        if (step == null) {
            List<String> waiting = voterProblems(facts);
            step = waiting.isEmpty() ? nonBlockingWaits(facts) : new Step.Wait(waiting);
        }
        if (step == null && facts.bootstrapped()) {
            step = LeaderZonePlan.next(facts);
        }
        return step == null ? new Step.Nothing() : step;
    }

    /// Earlier releases committed a client port with each member. Some clients, such as Curator,
    /// connect to the address that they read there, even if they need the TLS port or cannot reach
    /// the pods from outside.
    private static @Nullable Step removeClientPorts(Facts facts) {
        Leadership.Leader leader = facts.leader();
        if (leader == null || !leader.confirmed() || !voterProblems(facts).isEmpty()) {
            return null;
        }
        Facts.Configuration configuration = leader.configuration();
        List<Integer> members =
                facts.expectedMembers().stream()
                        .map(Member::myid)
                        .filter(configuration.withClientPort()::contains)
                        .filter(each ->
                                configuration.voters().contains(each)
                                        || facts.observers().configuredMyids().contains(each))
                        .toList();
        return members.isEmpty() || configuration.pending() || configuration.version() == null
                ? null
                : new Step.RemoveClientPorts(leader.myid(), configuration.version(), members);
    }

    /// Returns a wait for work that continues in the background and blocks no other step.
    private static @Nullable Step nonBlockingWaits(Facts facts) {
        List<String> waiting = new ArrayList<>();
        for (Step each :
                Arrays.asList(
                        ObserverPlan.awaitObservers(facts),
                        ConfigReload.awaitReload(facts),
                        VolumePlan.awaitResize(facts))) {
            if (each instanceof Step.Wait(List<String> reasons, boolean _)) {
                waiting.addAll(reasons);
            }
        }
        return waiting.isEmpty() ? null : new Step.Wait(waiting);
    }

    private static Step awaitHibernation(Facts facts) {
        List<String> ending =
                facts.allMembers().stream()
                        .filter(each -> each.pod() != null)
                        .map(each -> each.name() + " to terminate")
                        .toList();
        return ending.isEmpty() ? new Step.Nothing() : new Step.Wait(ending);
    }

    /// The bootstrap can be recorded when every voter is in sync and reports that it has formed.
    /// The voters are those of the committed configuration. If they differ from the ones in
    /// `zoo.cfg`, a later change of the voters corrects that.
    private static boolean hasFormed(Facts facts) {
        Leadership.Leader leader = facts.leader();
        return leader != null
                && leader.ensembleId() != null
                && leader.voterCount() == facts.voters().size()
                && facts.voters().stream()
                        .allMatch(each ->
                                each.synced() && each.report() != null && each.report().formed());
    }

    /// Returns messages about what is wrong with the voters, in the form "e-1 to be ready"; empty
    /// if all are healthy and a leader is known.
    public static List<String> voterProblems(Facts facts) {
        List<String> waiting = new ArrayList<>();
        for (Member member : facts.voters()) {
            String problem = podProblem(member);
            if (problem != null) {
                waiting.add(problem);
            }
        }
        if (waiting.isEmpty() && facts.leader() == null) {
            waiting.add(missingLeader(facts.leadership()));
        }
        if (waiting.isEmpty()) {
            for (Member member : facts.voters()) {
                if (!member.synced()) {
                    waiting.add(member.name() + " to be in sync");
                }
            }
        }
        return waiting;
    }

    static @Nullable String podProblem(Member member) {
        PodState pod = member.pod();
        if (pod == null) {
            return member.name() + " to be created";
        }
        if (pod.diagnosis() != null) {
            return member.name() + ": " + pod.diagnosis().message();
        }
        if (pod.terminating()) {
            return member.name() + " to terminate";
        }
        return pod.ready() ? null : member.name() + " to be ready";
    }

    static String missingLeader(Leadership leadership) {
        return switch (leadership) {
            case Leadership.Leader known -> "the leader " + known.myid();
            case Leadership.None none -> "a leader: " + none.reason();
            case Leadership.Unknown unknown ->
                    "members to report their leader: " + unknown.reason();
        };
    }

    public static String names(List<Member> members) {
        return String.join(", ", members.stream().map(Member::name).toList());
    }
}
