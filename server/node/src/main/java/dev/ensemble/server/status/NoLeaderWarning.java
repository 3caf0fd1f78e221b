package dev.ensemble.server.status;

import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.process.FileWatcher;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs why a member has no leader and which members it waits for: after a few seconds, then every
/// minute, and whenever the reason changes.
public final class NoLeaderWarning implements FileWatcher.WatchedFile {
    private static final Logger LOG = LoggerFactory.getLogger(NoLeaderWarning.class);
    private static final int FIRST_WARNING_CHECKS = 5;
    private static final int REPEAT_CHECKS = 60;

    private final StatusSource statusSource;
    private int checks;
    private @Nullable String lastReason;

    public NoLeaderWarning(StatusSource statusSource) {
        this.statusSource = statusSource;
    }

    /// Called once a second.
    @Override
    public void check() {
        MemberStatus status = statusSource.latest();
        String reason = status == null ? null : statusSource.reasonWithoutLeader(status);
        if (reason == null) {
            checks = 0;
            lastReason = null;
            return;
        }
        checks++;
        if (checks >= FIRST_WARNING_CHECKS
                && (!reason.equals(lastReason) || checks % REPEAT_CHECKS == 0)) {
            lastReason = reason;
            LOG.warn("not serving: {}", reason);
        }
    }
}
