package dev.ensemble.server.client.stats;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class RequestPausesTest {
    private static final long MILLI = 1_000_000;

    private final RequestPauses pauses = new RequestPauses();
    private long nowNanos = 5_000_000_000_000L;

    RequestPausesTest() {
        pauses.opened(nowNanos);
    }

    /// Sends requests, each preceded by one of these pauses and answered immediately.
    private void send(int times, int... pausesMillis) {
        for (int i = 0; i < times; i++) {
            for (int pause : pausesMillis) {
                nowNanos += pause * MILLI;
                pauses.ended(nowNanos);
                pauses.replied(nowNanos);
            }
        }
    }

    private boolean isLongAfter(int millis) {
        return pauses.isLongPause(nowNanos + millis * MILLI);
    }

    @Test
    void aClientThatSendsNothingMakesALongPause() {
        assertFalse(isLongAfter(0), "its first request may be on its way");
        assertFalse(isLongAfter(19));
        assertTrue(isLongAfter(20));
    }

    @Test
    void aRareRequestIsFollowedByALongPause() {
        send(16, 200);
        assertTrue(isLongAfter(0));
        assertTrue(isLongAfter(80));
        assertFalse(isLongAfter(81), "the next request comes before the client has noticed");
        assertFalse(isLongAfter(200));
        assertFalse(isLongAfter(400), "the next request is late");
        assertTrue(isLongAfter(401), "the client has stopped");
    }

    @Test
    void pausesWithinAGroupOfRequestsAreNotLong() {
        send(4, 1, 3, 2, 1000);
        assertFalse(isLongAfter(0));
        assertFalse(isLongAfter(19));
        assertTrue(isLongAfter(20));
        assertTrue(isLongAfter(880));
        assertFalse(isLongAfter(881));
    }

    @Test
    void aClientWithShortPausesMustStopToMakeALongOne() {
        send(8, 0, 50);
        assertFalse(isLongAfter(0));
        assertFalse(isLongAfter(20));
        assertFalse(isLongAfter(100));
        assertTrue(isLongAfter(101));
    }

    private boolean isIdleAfter(int millis) {
        return pauses.isIdle(nowNanos + millis * MILLI);
    }

    @Test
    void aClientIsIdleOnlyWithAWideMargin() {
        assertFalse(isIdleAfter(999), "nothing is known about it");
        assertTrue(isIdleAfter(1000));
        send(16, 200);
        assertFalse(isIdleAfter(0));
        send(16, 1);
        assertFalse(isIdleAfter(50), "the burst may be followed by a short pause");
        send(16, 1200);
        assertTrue(isIdleAfter(900));
        assertFalse(isIdleAfter(1000), "its next request is due");
    }

    @Test
    void onlyRecentPausesCount() {
        send(100, 50);
        assertFalse(isLongAfter(0));
        send(15, 200);
        assertFalse(isLongAfter(0));
        send(1, 200);
        assertTrue(isLongAfter(0));
    }
}
