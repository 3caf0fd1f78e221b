package dev.ensemble.operator.plan;

import dev.ensemble.operator.plan.Facts.Leadership;
import dev.ensemble.operator.plan.Facts.Member;
import dev.ensemble.operator.plan.Facts.ObserverFacts;
import dev.ensemble.operator.plan.Facts.PodState;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// Decides how to change the number of observers. Any number may join or leave at once, since none
/// of them counts in a quorum.
///
/// More observers: create the pods, let them catch up with the leader, then add them to the
/// configuration by one transaction; clients reach them from then on. Fewer observers: remove them
/// from the configuration first, then delete their pods.
///
/// No other decision waits for an observer.
public final class ObserverPlan {
    private ObserverPlan() {}

    /// Returns the next step; null if there is nothing to do or nothing can be done now.
    static @Nullable Step next(Facts facts) {
        Leadership.Leader leader = facts.leader();
        if (leader == null || !leader.confirmed() || leader.configuration().pending()) {
            return null;
        }
        ObserverFacts observers = facts.observers();
        List<Integer> leaving =
                observers.configuredMyids().stream()
                        .filter(each -> !observers.isWanted(each))
                        .toList();
        if (!leaving.isEmpty()) {
            return changeObservers(leader, List.of(), leaving);
        }
        if (observers.size() != observers.goalCount()) {
            return new Step.ScaleObserverPods(observers.size(), observers.goalCount());
        }
        List<Integer> joining =
                notConfigured(observers).stream()
                        .filter(each -> each.learner() != null && each.learner().caughtUp())
                        .map(Member::myid)
                        .toList();
        return joining.isEmpty() ? null : changeObservers(leader, joining, List.of());
    }

    private static @Nullable Step changeObservers(
            Leadership.Leader leader, List<Integer> add, List<Integer> remove) {
        String version = leader.configuration().version();
        return version == null
                ? null
                : new Step.ChangeObservers(leader.myid(), version, add, remove);
    }

    private static List<Member> notConfigured(ObserverFacts observers) {
        return observers.expected().stream()
                .filter(each -> !observers.configuredMyids().contains(each.myid()))
                .toList();
    }

    /// Returns a wait for the observers that are not healthy; null if all are. Other steps do not
    /// wait for it.
    static @Nullable Step awaitObservers(Facts facts) {
        List<String> waiting = observerProblems(facts);
        return waiting.isEmpty() ? null : new Step.Wait(waiting);
    }

    /// Returns messages about what is wrong with the observers.
    public static List<String> observerProblems(Facts facts) {
        List<String> waiting = new ArrayList<>();
        ObserverFacts observers = facts.observers();
        if (observers.size() != observers.goalCount()) {
            waiting.add(
                    "%d observers; there are %d"
                            .formatted(observers.goalCount(), observers.size()));
        }
        List<Member> joining = notConfigured(observers);
        for (Member each : observers.expected()) {
            String problem = Plan.podProblem(each);
            if (problem == null) {
                continue;
            }
            PodState pod = each.pod();
            boolean starts = pod != null && !pod.terminating() && pod.diagnosis() == null;
            waiting.add(
                    starts && joining.contains(each)
                            ? each.name() + " to have all data, to join as an observer"
                            : problem);
        }
        return waiting;
    }
}
