package dev.ensemble.server.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

final class ConnectionThrottleTest {
    private long nowMillis = 1000;
    private double chance;

    private ConnectionThrottle admission(ClientLimits.Throttle tokens) {
        return new ConnectionThrottle(tokens, () -> nowMillis, () -> chance);
    }

    @Test
    @DisplayName("b318: the bucket limits connections, and fills with time")
    void tokens() {
        ConnectionThrottle admission =
                admission(new ClientLimits.Throttle(3, 10, 2, -1, 0, 0, 0, 1, 1));
        assertEquals(3, admitted(admission, 5));
        nowMillis += 9;
        assertEquals(0, admitted(admission, 5));
        nowMillis += 1;
        assertEquals(2, admitted(admission, 5));
        nowMillis += 1_000_000;
        assertEquals(3, admitted(admission, 5));
    }

    @Test
    @DisplayName("b318: new and resumed sessions take different numbers of tokens")
    void weights() {
        ConnectionThrottle admission =
                admission(new ClientLimits.Throttle(5, 10, 1, -1, 0, 0, 0, 3, 2));
        assertTrue(admission.admits(false));
        assertFalse(admission.admits(false));
        assertTrue(admission.admits(true));
        assertFalse(admission.admits(true));
    }

    @Test
    @DisplayName(
            "b318: the probability of refusal rises while the bucket is empty, and falls again")
    void dropping() {
        ConnectionThrottle admission =
                admission(new ClientLimits.Throttle(10, 1000, 10, 100, 0.5, 0.25, 0.5, 1, 1));
        assertEquals(10, admitted(admission, 20));
        nowMillis += 100;
        assertFalse(admission.admits(false));
        assertEquals(0.5, admission.dropChance());
        nowMillis += 1000;
        chance = 0.2;
        assertFalse(admission.admits(false), "refused at random in spite of free tokens");
        assertEquals(0.25, admission.dropChance());
        chance = 0.6;
        assertTrue(admission.admits(false));
    }

    @Test
    void defaultHasNoLimit() {
        assertEquals(1000, admitted(admission(ClientLimits.DEFAULT.throttle()), 1000));
    }

    @Test
    void changedLimitsApplyAtOnce() {
        ConnectionThrottle admission = admission(ClientLimits.DEFAULT.throttle());
        admission.applyLimits(new ClientLimits.Throttle(3, 10, 1, 100, 0.5, 0.25, 0, 1, 1));
        assertEquals(3, admitted(admission, 5), "a new bucket starts full");
        nowMillis += 100;
        chance = 0.9;
        assertEquals(3, admitted(admission, 5));
        nowMillis += 10;
        admission.applyLimits(new ClientLimits.Throttle(9, 10, 1, 100, 0.5, 0.25, 0, 1, 1));
        assertEquals(1, admitted(admission, 5), "a change adds no tokens");
        nowMillis += 10_000;
        assertEquals(9, admitted(admission, 20));
        nowMillis += 10_000;
        assertTrue(admission.admits(true));
        admission.applyLimits(new ClientLimits.Throttle(2, 10, 1, -1, 0, 0, 0, 1, 1));
        assertEquals(2, admitted(admission, 5), "tokens above the new size are dropped");
        assertEquals(0, admission.dropChance());
        admission.applyLimits(ClientLimits.DEFAULT.throttle());
        assertEquals(100, admitted(admission, 100));
    }

    private static int admitted(ConnectionThrottle admission, int tries) {
        int admitted = 0;
        for (int i = 0; i < tries; i++) {
            admitted += admission.admits(false) ? 1 : 0;
        }
        return admitted;
    }
}
