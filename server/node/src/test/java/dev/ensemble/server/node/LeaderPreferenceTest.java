package dev.ensemble.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.node.LeaderPreference.View;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/// The view of member 1. Member 3 is preferred.
final class LeaderPreferenceTest {
    private static final Set<Integer> ALL = Set.of(1, 2, 3);
    private static final int NEVER = -1;
    private static final int DAY_SECONDS = 86_400;

    private final LeaderPreference preference = new LeaderPreference(1);
    private long seconds;
    private long epoch = 1;

    /// Returns the seconds until leadership is transferred to member 3.
    private int run(View view, int maxSeconds) {
        for (int passed = 0; passed < maxSeconds; passed++) {
            int successor = preference.successor(view, TimeUnit.SECONDS.toNanos(seconds++));
            if (successor != 0) {
                assertEquals(3, successor);
                return passed;
            }
        }
        return NEVER;
    }

    private View leading(Set<Integer> inSync, Set<Integer> preferred) {
        return new View(1, epoch, inSync, preferred);
    }

    private void preferredLeadsFor(int tenureSeconds) {
        assertEquals(NEVER, run(new View(3, ++epoch, Set.of(), Set.of(3)), tenureSeconds));
        epoch++;
    }

    @Test
    void movesAfterAQuietMinuteEvenWithAVoterDown() {
        assertEquals(60, run(leading(Set.of(1, 3), Set.of(3)), DAY_SECONDS));
    }

    @Test
    void staysWithoutAPreferredMemberInSync() {
        assertEquals(NEVER, run(leading(ALL, Set.of()), DAY_SECONDS));
        assertEquals(NEVER, run(leading(Set.of(1, 2), Set.of(3)), DAY_SECONDS));
    }

    @Test
    void staysIfItIsPreferredToo() {
        assertEquals(NEVER, run(leading(ALL, Set.of(1, 3)), DAY_SECONDS));
    }

    @Test
    void rollingRestartAndDrainPostponeTheMove() {
        assertEquals(NEVER, run(leading(ALL, Set.of(3)), 50));
        assertEquals(NEVER, run(leading(Set.of(1, 3), Set.of(3)), 50));
        assertEquals(NEVER, run(leading(ALL, Set.of(3)), 50));
        assertEquals(NEVER, run(leading(ALL, Set.of()), 5));
        assertEquals(60, run(leading(ALL, Set.of(3)), DAY_SECONDS));
    }

    @Test
    void failedTransferIsRetriedRarely() {
        assertEquals(60, run(leading(ALL, Set.of(3)), DAY_SECONDS));
        assertEquals(599, run(leading(ALL, Set.of(3)), DAY_SECONDS));
    }

    @Test
    void waitDoublesWhileThePreferredLeaderDoesNotLast() {
        List<Integer> minutes = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            minutes.add(run(leading(ALL, Set.of(3)), DAY_SECONDS) / 60);
            preferredLeadsFor(30);
        }
        assertEquals(List.of(1, 2, 4, 8, 16, 32, 60, 60), minutes);
        preferredLeadsFor(600);
        assertEquals(60, run(leading(ALL, Set.of(3)), DAY_SECONDS));
    }
}
