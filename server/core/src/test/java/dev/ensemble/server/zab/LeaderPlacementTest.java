package dev.ensemble.server.zab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.stream.Stream;

final class LeaderPlacementTest {
    private static final long SECOND = 1_000_000_000;

    private final LeaderPlacement placement = new LeaderPlacement();
    private long now;

    private int secondsUntilTransfer() {
        int seconds = 0;
        for (; !placement.isDue(1, 2, 3 * SECOND, now); seconds++) {
            now += SECOND;
        }
        return seconds;
    }

    @Test
    void waitDoublesWithEachTransferAndIsResetAfterAQuietTime() {
        assertEquals(
                List.of(3, 6, 12, 24, 48, 96, 192, 384, 600, 600),
                Stream.generate(this::secondsUntilTransfer).limit(10).toList());
        now += 3600 * SECOND;
        assertEquals(3, secondsUntilTransfer());
    }

    @Test
    void linkThatComesAndGoesMovesNothing() {
        for (int second = 0; second < 100; second++) {
            Integer better = second % 3 == 0 ? null : Integer.valueOf(2);
            assertFalse(placement.isDue(1, better, 3 * SECOND, second * SECOND));
        }
    }
}
