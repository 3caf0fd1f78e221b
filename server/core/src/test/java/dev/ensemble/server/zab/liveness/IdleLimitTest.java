package dev.ensemble.server.zab.liveness;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class IdleLimitTest {
    private static final long SECOND = 1_000_000_000;

    private final IdleLimit limit = new IdleLimit(0);

    private long afterTick(long confirmedNanos, long nowNanos) {
        limit.tick(confirmedNanos, nowNanos);
        return limit.nanos();
    }

    @Test
    void activityEndsIdlenessAtOnceAndForASecond() {
        assertEquals(SECOND, afterTick(SECOND, 2 * SECOND));
        limit.active(3 * SECOND);
        assertEquals(0, limit.nanos());
        assertEquals(0, afterTick(3 * SECOND + 1, 4 * SECOND - 1));
        assertEquals(SECOND, afterTick(3 * SECOND + 1, 4 * SECOND));
    }

    @Test
    void staysActiveUntilTheLeaderIsConfirmed() {
        limit.active(3 * SECOND);
        assertEquals(0, afterTick(3 * SECOND, 60 * SECOND));
    }

    @Test
    void shortestReportedSessionCountsForOneTimeout() {
        limit.sessionReported(16_000, SECOND);
        limit.sessionReported(24_000, 2 * SECOND);
        assertEquals(SECOND / 2, afterTick(SECOND, 17 * SECOND));
        assertEquals(SECOND, afterTick(SECOND, 18 * SECOND));
        limit.sessionReported(24_000, 19 * SECOND);
        assertEquals(SECOND * 3 / 4, limit.nanos());
    }
}
