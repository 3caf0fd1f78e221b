package dev.ensemble.operator.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.ensemble.operator.plan.RebalanceFacts.Run;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Map;

final class RebalancePlanTest {
    private static final Run NONE = new Run("none", null, "", 0);
    private static final Facts QUIET = FactsBuilder.of(3).build();

    private static Map<Integer, Run> runs(Run ofFirst) {
        return Map.of(1, ofFirst, 2, NONE, 3, NONE, 101, NONE);
    }

    private static RebalanceFacts enabled(Run ofFirst) {
        return new RebalanceFacts(true, true, runs(ofFirst));
    }

    private static String startedId(Facts facts, Run ofFirst) {
        Step step = RebalancePlan.next(facts, enabled(ofFirst));
        return assertInstanceOf(Step.StartRebalance.class, step).id();
    }

    @ParameterizedTest
    @CsvSource({
        "running, 0, false",
        "balanced, 99999, false",
        "uneven, 99999, false",
        "lost, 99999, false",
        "stopped, 299, false",
        "stopped, 300, true"
    })
    void onlyAnInterruptedRunIsRepeated(String state, long ageSeconds, boolean isRepeated) {
        var run = new Run(state, startedId(QUIET, NONE), "", ageSeconds);
        assertEquals(isRepeated, RebalancePlan.next(QUIET, enabled(run)) != null);
    }

    @Test
    void aNewMemberGetsANewRunOnceTheOldOneHasEnded() {
        String id = startedId(QUIET, NONE);
        Facts scaled = FactsBuilder.of(3).observers(1).build();
        assertNull(RebalancePlan.next(scaled, enabled(new Run("running", id, "", 0))));
        assertNotEquals(id, startedId(scaled, new Run("lost", id, "", 0)));
    }

    @Test
    void withoutTheFieldOnlyTheOperatorsOwnRunIsStopped() {
        String id = startedId(QUIET, NONE);
        var own = new RebalanceFacts(false, true, runs(new Run("running", id, "", 0)));
        assertEquals(new Step.StopRebalance(1, id), RebalancePlan.next(QUIET, own));
        var byUser = new RebalanceFacts(false, true, runs(new Run("running", "run-1", "", 0)));
        assertNull(RebalancePlan.next(QUIET, byUser));
    }

    @Test
    void nothingStartsUntilAllMembersAreQuiet() {
        for (FactsBuilder facts :
                List.of(
                        FactsBuilder.of(3).readyFor(2, LeaderZonePlan.QUIET_SECONDS - 1),
                        FactsBuilder.of(3).terminating(2),
                        FactsBuilder.of(3).unreachable(1),
                        FactsBuilder.of(3).noLeader(),
                        FactsBuilder.of(3).closedWindow(),
                        FactsBuilder.of(3).observers(1).observer(101, FactsBuilder::notReady))) {
            assertNull(RebalancePlan.next(facts.build(), enabled(NONE)));
        }
    }

    @Test
    void nothingStartsWithoutTheFieldOrWithAnEarlierReleaseOrAfterARejection() {
        assertNull(RebalancePlan.next(QUIET, new RebalanceFacts(false, true, runs(NONE))));
        assertNull(RebalancePlan.next(QUIET, new RebalanceFacts(true, true, Map.of(1, NONE))));
        assertNull(RebalancePlan.next(QUIET, new RebalanceFacts(true, false, runs(NONE))));
    }
}
