package dev.ensemble.server.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class LinkThreadLimitTest {
    private static final long LONG = LinkThreadLimit.LONG_TURN_NANOS + 1;

    private long now = 1;
    private long processorTime;
    private int readings;

    private final LinkThreadLimit limit =
            new LinkThreadLimit(
                    () -> now,
                    () -> {
                        readings++;
                        return processorTime;
                    });

    private void turn(long nanos, long usedNanos) {
        long began = now;
        long beganProcessorTime = limit.begin(began);
        now += nanos;
        processorTime += usedNanos;
        limit.recordTurn(began, beganProcessorTime);
    }

    @Test
    void shortTurnsNeverReadTheProcessorTime() {
        for (int i = 0; i < 100; i++) {
            turn(LinkThreadLimit.LONG_TURN_NANOS, LinkThreadLimit.LONG_TURN_NANOS);
        }
        assertTrue(limit.isFree(now));
        assertEquals(0, readings);
    }

    @Test
    void repeatedLongTurnsPauseTheThread() {
        turn(LONG, LONG);
        assertTrue(limit.isFree(now), "nothing is known about the first one");
        turn(LONG, LONG);
        assertFalse(limit.isFree(now));
        assertFalse(limit.isFree(now + LinkThreadLimit.PAUSE_NANOS - 1));
        assertTrue(limit.isFree(now + LinkThreadLimit.PAUSE_NANOS));
    }

    @Test
    void aTurnThatOnlyWaitedForACoreIsNotLong() {
        turn(LONG, 1);
        turn(LONG, 1);
        assertTrue(limit.isFree(now));
    }

    @Test
    void theProcessorTimeIsReadNoLongerThanNeeded() {
        turn(LONG, 1);
        now += LinkThreadLimit.MEASURED_NANOS;
        turn(1, 1);
        assertEquals(0, readings);
    }
}
