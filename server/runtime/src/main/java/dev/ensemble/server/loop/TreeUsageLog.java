package dev.ensemble.server.loop;

import dev.ensemble.server.member.TreeUsage;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.TimeUnit;

/// Logs when the tree approaches its limit, reaches it, and has room again. A tree that stays near
/// a threshold is logged once a minute at most.
final class TreeUsageLog {
    private static final Logger LOG = LoggerFactory.getLogger(TreeUsageLog.class);
    private static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private enum Level {
        ROOM,
        NEARLY_FULL,
        FULL
    }

    private Level logged = Level.ROOM;
    private long loggedNanos;

    void update(TreeUsage usage, long nowNanos) {
        String warning = usage.warning();
        Level level =
                warning == null ? Level.ROOM : usage.isFull() ? Level.FULL : Level.NEARLY_FULL;
        if (level == logged
                || (level.compareTo(logged) < 0 && nowNanos - loggedNanos < INTERVAL_NANOS)) {
            return;
        }
        logged = level;
        loggedNanos = nowNanos;
        if (warning == null) {
            LOG.info("the tree has room again: it uses {}% of its limit", usage.percent());
        } else {
            LOG.warn("{}", warning);
        }
    }
}
