package dev.ensemble.operator.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Member 1 of three leads.
final class LeaderZonePlanTest {
    private static FactsBuilder preferring(Integer... myids) {
        return FactsBuilder.of(3).inLeaderZone(true, myids);
    }

    @Test
    void leadershipMovesIntoTheZone() {
        assertEquals(
                new Step.TransferLeadership(1, 3, "zone a is preferred for the leader"),
                Plan.next(preferring(3).build()));
    }

    @Test
    void leaderStaysInTheZoneOrWithoutAVoterThere() {
        assertInstanceOf(Step.Nothing.class, Plan.next(preferring(1, 2).build()));
        assertInstanceOf(Step.Nothing.class, Plan.next(preferring().build()));
    }

    @Test
    void leaderStaysUntilTheEnsembleIsQuiet() {
        for (FactsBuilder facts :
                List.of(
                        preferring(3).readyFor(2, LeaderZonePlan.QUIET_SECONDS - 1),
                        preferring(3).readyFor(3, LeaderZonePlan.QUIET_SECONDS - 1),
                        preferring(3).partitioned(2, 3),
                        preferring(3).terminating(2),
                        preferring(3).terminating(3),
                        preferring(3).outdated(2),
                        preferring(3).goalReplicas(5),
                        preferring(3).unconfirmed(),
                        preferring(3).pendingConfiguration(),
                        FactsBuilder.of(3).inLeaderZone(false, 3))) {
            Step step = Plan.next(facts.build());
            assertFalse(step instanceof Step.TransferLeadership, step::toString);
        }
    }
}
