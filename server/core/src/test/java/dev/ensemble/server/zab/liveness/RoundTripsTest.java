package dev.ensemble.server.zab.liveness;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class RoundTripsTest {
    private final RoundTrips roundTrips = new RoundTrips();

    private void measure(int times, long nanos) {
        for (int i = 0; i < times; i++) {
            roundTrips.add(nanos);
        }
    }

    @Test
    void shortestIgnoresLoadButFollowsALongerRoute() {
        assertEquals(0, roundTrips.shortestNanos());
        measure(1, 100);
        measure(100, 5000);
        assertEquals(5000, roundTrips.typicalNanos());
        assertEquals(100, roundTrips.shortestNanos());
        measure(28, 5000);
        assertEquals(5000, roundTrips.shortestNanos());
    }
}
