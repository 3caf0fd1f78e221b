package dev.ensemble.server.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.util.List;

final class StallsTest {
    @Test
    void stallsInARowFormOnePeriod() {
        var stalls = new Stalls();
        stalls.ended(Stalls.MIN_NANOS - 1);
        stalls.add(1300, 300);
        stalls.add(2000, 500);
        stalls.add(9000, 100);
        assertEquals(
                List.of(
                        new Stalls.Period(1000, 2000, 2, 500),
                        new Stalls.Period(8900, 9000, 1, 100)),
                stalls.periods());
    }
}
