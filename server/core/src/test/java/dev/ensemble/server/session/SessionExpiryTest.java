package dev.ensemble.server.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

class SessionExpiryTest {
    private static final long MILLI = 1_000_000;
    private static final long TICK = 100 * MILLI;
    private static final int ALL = Integer.MAX_VALUE;

    @Test
    @DisplayName("a session never expires before its time-out, and at most one tick after it")
    void expiresWithinOneTick() {
        for (long seed = 0; seed < 1000; seed++) {
            var random = new SplittableRandom(seed);
            var sessions = new SessionExpiry(TICK);
            long now = random.nextLong(1_000_000 * MILLI);
            int timeout = random.nextInt(1, 5000);
            sessions.startTimeout(7, timeout, now);
            long step = random.nextLong(1, 20) * MILLI;
            long end = now;
            while (sessions.expire(end, ALL).isEmpty()) {
                end += step;
            }
            long lived = end - now;
            assertTrue(lived >= timeout * MILLI, "seed " + seed + " lived " + lived);
            assertTrue(lived <= timeout * MILLI + TICK + step, "seed " + seed + " lived " + lived);
        }
    }

    @Test
    @DisplayName("b18: a message does not revive a session that has ended")
    void doesNotRevive() {
        var sessions = new SessionExpiry(TICK);
        sessions.startTimeout(7, 200, 0);
        assertEquals(List.of(7L), sessions.expire(1000 * MILLI, ALL));
        sessions.touch(7, 1000 * MILLI);
        assertEquals(List.of(), sessions.expire(100_000 * MILLI, ALL));
        assertEquals(0, sessions.size());
    }

    @Test
    @DisplayName(
            "of a million sessions that expire together, only the requested number is returned")
    void expiresInPieces() {
        var sessions = new SessionExpiry(TICK);
        int count = 1_000_000;
        for (long id = 1; id <= count; id++) {
            sessions.startTimeout(id, 200, 0);
        }
        assertEquals(List.of(1L, 2L, 3L), sessions.expire(1000 * MILLI, 3));
        assertEquals(count - 3, sessions.size());
        sessions.touch(4, 1000 * MILLI); // heard from before its timeout, so it survives
        assertEquals(List.of(5L, 6L), sessions.expire(1000 * MILLI, 2));
        assertEquals(count - 6, sessions.expire(1000 * MILLI, ALL).size());
        assertFalse(sessions.hasExpired(1000 * MILLI));
        assertTrue(sessions.has(4));
    }

    @Test
    @DisplayName("a message restarts the whole time-out")
    void touchRenews() {
        var sessions = new SessionExpiry(TICK);
        sessions.startTimeout(7, 200, 0);
        for (long at = 0; at < 10_000 * MILLI; at += 150 * MILLI) {
            assertEquals(List.of(), sessions.expire(at, ALL));
            sessions.touch(7, at);
        }
    }

    @Test
    @DisplayName("safety rule 12: a pause of the leader extends all sessions")
    void pausesAreNotCharged() {
        var sessions = new SessionExpiry(TICK);
        sessions.startTimeout(7, 1000, 0);
        sessions.addProcessPause(5000 * MILLI);
        assertEquals(List.of(), sessions.expire(5900 * MILLI, ALL));
        assertEquals(List.of(7L), sessions.expire(6200 * MILLI, ALL));
    }

    @Test
    @DisplayName("sessions expire as in a plain table of deadlines, for 200 seeds")
    void agreesWithTable() {
        for (long seed = 0; seed < 200; seed++) {
            var random = new SplittableRandom(seed);
            var sessions = new SessionExpiry(TICK);
            Map<Long, Long> deadlines = new HashMap<>();
            Map<Long, Integer> timeouts = new HashMap<>();
            long now = 0;
            for (int step = 0; step < 500; step++) {
                now += random.nextLong(60 * MILLI);
                long id = random.nextLong(1, 20);
                switch (random.nextInt(4)) {
                    case 0 -> {
                        int timeout = timeouts.computeIfAbsent(id, _ -> random.nextInt(50, 800));
                        sessions.startTimeout(id, timeout, now);
                        deadlines.put(id, now + timeout * MILLI);
                    }
                    case 1 -> {
                        sessions.remove(id);
                        deadlines.remove(id);
                    }
                    default -> {
                        sessions.touch(id, now);
                        long at = now;
                        deadlines.computeIfPresent(
                                id, (key, _) -> at + timeouts.getOrDefault(key, 0) * MILLI);
                    }
                }
                for (long gone : sessions.expire(now, ALL)) {
                    Long deadline = deadlines.remove(gone);
                    assertTrue(deadline != null && deadline <= now, "seed " + seed);
                }
                long at = now;
                assertTrue(
                        deadlines.values().stream().allMatch(d -> d + TICK >= at),
                        "seed " + seed + ": one lives too long");
            }
        }
    }
}
