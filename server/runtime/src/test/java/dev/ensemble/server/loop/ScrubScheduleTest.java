package dev.ensemble.server.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import org.junit.jupiter.api.Test;

import java.util.SplittableRandom;

final class ScrubScheduleTest {
    private final ScrubSchedule schedule =
            new ScrubSchedule(HOURS.toMillis(10), new SplittableRandom(1), 0);

    private void assertNextPassInMinutes(long least, long most, long nowNanos) {
        long minutes = NANOSECONDS.toMinutes(schedule.nanosUntilPass(nowNanos));
        assertTrue(least <= minutes && minutes <= most, minutes + " minutes");
    }

    @Test
    void onlyACompletedPassIsFollowedByTheWholeInterval() {
        assertNextPassInMinutes(5, 10, 0);
        schedule.passEnded(true, false, HOURS.toNanos(1));
        assertNextPassInMinutes(540, 600, HOURS.toNanos(1));
        schedule.passEnded(false, false, HOURS.toNanos(11));
        assertNextPassInMinutes(5, 10, HOURS.toNanos(11));
    }

    @Test
    void changedIntervalAppliesToTheNextPass() {
        schedule.passEnded(true, false, 0);
        schedule.setInterval(0);
        assertEquals(Long.MAX_VALUE, schedule.nanosUntilPass(HOURS.toNanos(2)));
        schedule.setInterval(HOURS.toMillis(1));
        assertTrue(schedule.nanosUntilPass(HOURS.toNanos(2)) <= 0);
    }

    @Test
    void repairsAreRetriedLessOftenUntilTheySucceed() {
        assertEquals(Long.MAX_VALUE, schedule.nanosUntilRetry(0));
        schedule.passEnded(true, true, 0);
        assertEquals(SECONDS.toNanos(2), schedule.nanosUntilRetry(0));
        for (int i = 0; i < 100; i++) {
            schedule.retried(true, 0);
        }
        assertEquals(MINUTES.toNanos(2), schedule.nanosUntilRetry(0));
        schedule.retried(false, 0);
        assertEquals(Long.MAX_VALUE, schedule.nanosUntilRetry(0));
    }
}
