package dev.ensemble.server.member;

import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.util.Iterator;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Removes empty containers and expired TTL nodes, like ZooKeeper's `ContainerManager`. Only the
/// leader does this.
///
/// A check scans all candidates, a few at each tick, so that a million of them cannot delay
/// heartbeats. Each one is checked again right before its removal, since it may have gained a
/// child.
final class ContainerReaper {
    private static final int CHECKS_PER_TICK = 1000;

    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final long NANOS_PER_MINUTE = 60_000 * NANOS_PER_MILLI;

    /// Limits the removals that one tick may catch up with after a delay.
    private static final long MAX_LAG_NANOS = 100 * NANOS_PER_MILLI;

    private final ContainerReaperOptions options;
    private final long intervalNanos;
    private @Nullable Iterator<String> remaining;
    private long checkedNanos;
    private long nextRemovalNanos;

    ContainerReaper(ContainerReaperOptions options) {
        this.options = options;
        this.intervalNanos = NANOS_PER_MINUTE / options.maxPerMinute();
    }

    /// Called when this member becomes leader. The first check runs after a full interval.
    void start(long nowNanos) {
        remaining = null;
        checkedNanos = nowNanos;
        nextRemovalNanos = nowNanos;
    }

    /// Returns the monotonic time of the next check; one in the past while a check is under way.
    long dueNanos() {
        return checkedNanos
                + (remaining == null ? options.checkIntervalMillis() * NANOS_PER_MILLI : 0);
    }

    /// Removes some znodes, if any are due.
    ///
    /// @param outlook supplies the current outlook, which changes with each removal
    /// @param remove called with the path of a znode without children
    void tick(long nowNanos, long wallMillis, Supplier<Tree> outlook, Consumer<String> remove) {
        Iterator<String> paths = remaining;
        if (paths == null) {
            if (nowNanos - dueNanos() < 0) {
                return;
            }
            checkedNanos = nowNanos;
            paths = outlook.get().containersAndTtlNodes();
        }
        if (nowNanos - nextRemovalNanos > MAX_LAG_NANOS) {
            nextRemovalNanos = nowNanos - Math.min(MAX_LAG_NANOS, intervalNanos);
        }
        int looks = 0;
        while (paths.hasNext() && looks++ < CHECKS_PER_TICK && nextRemovalNanos - nowNanos <= 0) {
            String path = paths.next();
            if (outlook.get().isExpired(path, wallMillis, options.maxNeverUsedMillis())) {
                remove.accept(path);
                nextRemovalNanos += intervalNanos;
            }
        }
        remaining = paths.hasNext() ? paths : null;
    }
}
