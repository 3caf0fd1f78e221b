package dev.ensemble.server.zab.liveness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/// Which members count as failed. The test controls the clock.
final class FailureDetectorTest {
    private static final long MILLI = 1_000_000;
    private static final long FLOOR = 400 * MILLI;
    private static final long CEILING = 5_000 * MILLI;
    private static final int LEADER = 2;

    private long now = 77 * MILLI;
    private final FailureDetector heartbeats =
            new FailureDetector(new FailureDetector.Timing(100 * MILLI, FLOOR, CEILING), now);

    FailureDetectorTest() {
        heartbeats.turn(now);
        heartbeats.linkUp(LEADER, 1000 * MILLI, now);
        heartbeats.progressReported(LEADER, 1, 100 * MILLI, now);
        heartbeats.heard(LEADER, now);
    }

    private @Nullable String failure() {
        return heartbeats.liveness(now).failure(LEADER);
    }

    private long limit() {
        return heartbeats.liveness(now).silenceLimitNanos();
    }

    /// Lets this process run without delays.
    ///
    /// @param heard whether messages of the leader arrive meanwhile
    private void run(long nanos, boolean heard) {
        long until = now + nanos;
        while (now < until) {
            now += Math.min(until - now, heartbeats.nanosToNextTurn(now));
            if (heard) {
                heartbeats.heard(LEADER, now);
                heartbeats.progressed(LEADER, now);
            }
            heartbeats.turn(now);
        }
    }

    /// Runs until the leader no longer counts as just started, and both sides are idle.
    private void becomeIdle() {
        run(11_000 * MILLI, true);
        heartbeats.setIdleLimit(1000 * MILLI, now);
        heartbeats.idleOffered(LEADER, new IdleOffer(1000 * MILLI, 1000 * MILLI), now);
        heartbeats.heard(LEADER, now);
        heartbeats.turn(now);
    }

    @Test
    void idleIntervalExtendsTheTimeout() {
        becomeIdle();
        assertTrue(heartbeats.nanosToNextTurn(now) > 1000 * MILLI);
        run(900 * MILLI + FLOOR, false);
        assertNull(failure());
        run(MILLI, false);
        assertNotNull(failure());
    }

    /// Other links cause turns at any time between two heartbeats of the leader.
    @Test
    void pauseOfAllIdleMembersIsNoFailure() {
        becomeIdle();
        for (long after = 0; after <= 1000 * MILLI; after += 100 * MILLI) {
            run(after, false);
            now += 3000 * MILLI;
            heartbeats.turn(now);
            assertNull(failure(), "paused " + after / MILLI + " ms after a heartbeat");
            heartbeats.heard(LEADER, now);
            heartbeats.progressed(LEADER, now);
            heartbeats.turn(now);
        }
    }

    @Test
    void usualTimeoutCountsFromTheEndOfIdleness() {
        becomeIdle();
        run(700 * MILLI, false);
        heartbeats.setIdleLimit(0, now);
        heartbeats.turn(now);
        assertEquals(IdleOffer.NONE, heartbeats.idleOffer());
        run(FLOOR, false);
        assertNull(failure());
        run(MILLI, false);
        assertNotNull(failure());
    }

    @Test
    void repeatedIdlenessDoesNotHideASilentMember() {
        becomeIdle();
        for (int i = 0; i < 7; i++) {
            heartbeats.setIdleLimit(i % 2 == 0 ? 0 : 1000 * MILLI, now);
            heartbeats.turn(now);
            run(200 * MILLI, false);
        }
        assertNotNull(failure());
    }

    @Test
    void memberWithoutAnOfferKeepsAllLinksFast() {
        becomeIdle();
        heartbeats.linkUp(3, 1000 * MILLI, now);
        assertEquals(new IdleOffer(1000 * MILLI, 0), heartbeats.idleOffer());
        assertEquals(0, heartbeats.idleIntervalNanos(LEADER));
        heartbeats.linkDown(3, now);
        assertEquals(1000 * MILLI, heartbeats.idleIntervalNanos(LEADER));
    }

    /// Wakes this process late; it then reads what has arrived.
    private void late(long nanos) {
        now += heartbeats.nanosToNextTurn(now) + nanos;
        heartbeats.heard(LEADER, now);
        heartbeats.progressed(LEADER, now);
        heartbeats.turn(now);
    }

    @Test
    @DisplayName("without delays a silent member fails after the shortest time-out")
    void silenceIsAFailure() {
        run(60_000 * MILLI, true);
        run(400 * MILLI, false);
        assertNull(failure());
        run(25 * MILLI, false);
        assertEquals("no heartbeat from member 2 for 0.43 s, limit 0.40 s", failure());
    }

    /// Otherwise members start another election while their code is still being JIT-compiled.
    @Test
    @DisplayName("a member that may have just started can be silent for a second")
    void startingMembersAreSlow() {
        run(9000 * MILLI, true);
        run(900 * MILLI, false);
        assertNull(failure());
        run(200 * MILLI, false);
        assertNotNull(failure());
    }

    /// Fails if `runTimeNanos` includes pauses of this process.
    @Test
    @DisplayName("a pause of this process does not count as silence of another member")
    void ownPauseDoesNotCount() {
        run(10_000 * MILLI, true);
        now += 60_000 * MILLI;
        heartbeats.turn(now); // before anything was read
        assertNull(failure());
        run(300 * MILLI, false);
        assertNull(failure());
        run(100 * MILLI, false);
        assertNotNull(failure());
    }

    @Test
    @DisplayName("recurring delays of this process extend the time-out")
    void ownDelaysLengthenTheTimeout() {
        run(10_000 * MILLI, true);
        assertEquals(FLOOR, limit());
        for (int i = 0; i < 4; i++) {
            late(80 * MILLI);
        }
        assertEquals(FLOOR + 8 * 60 * MILLI, limit());
        run(800 * MILLI, false);
        assertNull(failure());
        run(120 * MILLI, false);
        assertNotNull(failure());
    }

    @Test
    @DisplayName("late heartbeats extend the time-out, up to its maximum")
    void othersDelaysLengthenTheTimeout() {
        for (int i = 0; i < 4; i++) {
            run(350 * MILLI, false);
            run(100 * MILLI, true);
        }
        assertTrue(limit() > 2 * FLOOR, () -> "limit " + limit());
        for (int i = 0; i < 10; i++) {
            long silence = limit() - 30 * MILLI;
            run(silence, false);
            run(100 * MILLI, true);
        }
        assertEquals(CEILING, limit());
    }

    /// Otherwise a few elections would extend the timeout for a minute.
    @Test
    @DisplayName("the silence before a shorter interval begins is no delay")
    void shorterIntervalBeginsWithItsAnnouncement() {
        for (int i = 0; i < 8; i++) {
            heartbeats.progressReported(LEADER, i, 1000 * MILLI, now);
            heartbeats.heard(LEADER, now);
            run(350 * MILLI, false);
            heartbeats.progressReported(LEADER, i, 100 * MILLI, now);
            heartbeats.heard(LEADER, now);
            run(100 * MILLI, true);
        }
        assertEquals(FLOOR, limit());
    }

    /// Otherwise an owner that restarts its timer between two turns would see a delay of its own.
    @Test
    @DisplayName("a wait that begins between two turns ends when the next turn is due")
    void waitsEndWhenTheTurnIsDue() {
        for (int i = 0; i < 8; i++) {
            now += 60 * MILLI;
            run(heartbeats.nanosToNextTurn(now), true);
        }
        assertEquals(FLOOR, limit());
        now += 300 * MILLI;
        assertEquals(0, heartbeats.nanosToNextTurn(now));
    }

    @Test
    @DisplayName("a minute without delays makes the time-out short again")
    void delaysAreForgotten() {
        for (int i = 0; i < 8; i++) {
            late(80 * MILLI);
        }
        run(70_000 * MILLI, true);
        assertEquals(FLOOR, limit());
    }

    /// Otherwise a process that was frozen once would need a minute to notice a failed leader.
    @Test
    @DisplayName("a pause that counted as a failure does not extend the time-out")
    void failuresAreNoDelays() {
        for (int i = 0; i < 20; i++) {
            run(500 * MILLI, false);
            run(500 * MILLI, true);
            late(600 * MILLI);
        }
        assertEquals(FLOOR, limit());
    }

    @Test
    @DisplayName(
            "a member without progress fails after a time-out of its own, although its link"
                    + " answers")
    void stuckWorkIsAFailure() {
        run(1000 * MILLI, true);
        for (long ran = 0; ran < CEILING; ran += 100 * MILLI) {
            assertNull(failure(), () -> "failed too early");
            now += 100 * MILLI;
            heartbeats.heard(LEADER, now);
            heartbeats.progressReported(LEADER, 1, 0, now);
            heartbeats.turn(now);
        }
        now += 100 * MILLI;
        heartbeats.heard(LEADER, now);
        heartbeats.turn(now);
        assertEquals(
                "member 2 responds to heartbeats, but has made no progress for 5.10 s, limit 5.00"
                        + " s",
                failure());
        heartbeats.progressReported(LEADER, 2, 0, now);
        assertNull(failure(), "still failed after progress");
    }

    @Test
    @DisplayName("a member that has not announced a short interval may be silent for longer")
    void nobodyIsHeldToWhatItDidNotSay() {
        heartbeats.linkUp(LEADER, 1000 * MILLI, now);
        run(1900 * MILLI, false);
        assertNull(failure());
        run(200 * MILLI, false);
        assertNotNull(failure());
    }

    @Test
    void timeoutCoversRetransmissionsOnALongLink() {
        run(60_000 * MILLI, true);
        for (long millis : new long[] {100, 2000, 100}) {
            heartbeats.roundTripMeasured(LEADER, millis * MILLI);
        }
        run(1600 * MILLI, false);
        assertNull(failure());
        run(25 * MILLI, false);
        assertEquals("no heartbeat from member 2 for 1.63 s, limit 1.60 s", failure());
    }
}
