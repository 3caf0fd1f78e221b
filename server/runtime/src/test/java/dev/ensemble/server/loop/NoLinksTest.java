package dev.ensemble.server.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.zab.liveness.IdleLimit;

import org.junit.jupiter.api.Test;

final class NoLinksTest {
    @Test
    void shortSessionsKeepAStandaloneServerWatchingForPauses() {
        assertEquals(0, idleIntervalNanos(1000));
        assertEquals(IdleLimit.MAX_NANOS, idleIntervalNanos(4000));
    }

    private static long idleIntervalNanos(int minSessionTimeoutMillis) {
        var links = new NoLinks(minSessionTimeoutMillis);
        links.setIdleLimit(IdleLimit.MAX_NANOS);
        return links.liveness().idleIntervalNanos();
    }
}
