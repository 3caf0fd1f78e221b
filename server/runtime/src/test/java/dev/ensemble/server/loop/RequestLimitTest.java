package dev.ensemble.server.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.util.concurrent.TimeUnit;

final class RequestLimitTest {
    private static final long MILLIS = TimeUnit.MILLISECONDS.toNanos(1);

    private final RequestLimit limit = new RequestLimit();

    @Test
    void slowTurnsLetFewRequestsWait() {
        assertEquals(RequestLimit.MIN_REQUESTS, limit.get(), "before the first turn");
        limit.recordTurn(571, 1003 * MILLIS);
        assertEquals(RequestLimit.MIN_REQUESTS, limit.get(), "each request takes 1.8 ms");
        limit.recordTurn(1000, 400 * MILLIS);
        assertTrue(limit.get() > 100 && limit.get() < 250, () -> "limit " + limit.get());
    }

    @Test
    void fastTurnsLetAsManyWaitAsClientsSend() {
        for (int i = 0; i < 100; i++) {
            limit.recordTurn(1000, 10 * MILLIS);
        }
        assertEquals(10_000, limit.get());
    }

    @Test
    void idleTimeDoesNotLowerTheLimit() {
        for (int i = 0; i < 100; i++) {
            limit.recordTurn(1000, 10 * MILLIS);
        }
        for (int i = 0; i < 10_000; i++) {
            limit.recordTurn(0, MILLIS);
        }
        assertEquals(10_000, limit.get());
    }

    @Test
    void aPauseIsForgottenAfterSomeTurns() {
        limit.recordTurn(1, 60_000 * MILLIS);
        for (int i = 0; i < 100; i++) {
            limit.recordTurn(1000, 10 * MILLIS);
        }
        assertTrue(limit.get() > 9000, () -> "limit " + limit.get());
    }
}
