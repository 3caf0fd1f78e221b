package dev.ensemble.server.client.fair;

import org.jspecify.annotations.Nullable;

/// How much of its turn and of its tenant's limits one connection has used, and how long it has to
/// wait as a result.
///
/// **Turns.** A connection may keep its I/O thread busy for about 256 small requests, or 256 KiB of
/// requests and replies. Then it yields to all other connections of the thread.
///
/// **Limits.** Work is charged to the tenant after it is done, and the connection waits until the
/// tenant's debt is paid off. No wait is longer than a sixth of the session timeout, whatever the
/// debt: a client disconnects after two thirds of it in silence, and some libraries send no ping
/// while they wait for a reply.
///
/// Owned by the connection's I/O thread.
public final class ConnectionShare {
    private static final int TURN_BYTES = 256 << 10;

    /// Handling a request takes about as long as copying this many bytes to a socket.
    private static final int REQUEST_BYTES = 1 << 10;

    private static final int WAITS_PER_TIMEOUT = 6;

    private long turnBytes;

    private TenantUsages.@Nullable Key tenant;
    private @Nullable TenantUsage usage;
    private boolean hasSlot;
    private int watches;
    private long maxWaitNanos;

    /// The limit that has caused the latest wait; null if the connection has never waited.
    private @Nullable Delay exceeded;

    private long resumeNanos;

    /// Sets the tenant to which further work is charged.
    ///
    /// @param next null if the connection has no limits
    public void setTenant(
            TenantUsages.@Nullable Key next,
            TenantUsages usages,
            int sessionTimeoutMillis,
            long nowNanos) {
        maxWaitNanos = sessionTimeoutMillis * 1_000_000L / WAITS_PER_TIMEOUT;
        if (next == null || !next.equals(tenant)) {
            leaveTenant();
            tenant = next;
            usage = next == null ? null : usages.join(next, nowNanos);
            hasSlot = usage != null && usage.tryTakeSlot();
        }
    }

    /// Returns the connection's slot and watches to its tenant.
    public void leaveTenant() {
        if (usage != null) {
            usage.leave(hasSlot, watches);
        }
        tenant = null;
        usage = null;
        watches = 0;
    }

    public boolean hasLimits() {
        return usage != null;
    }

    public void startTurn() {
        turnBytes = 0;
    }

    public boolean isTurnOver() {
        return turnBytes >= TURN_BYTES;
    }

    /// Charges work to the turn only.
    public void worked(long bytes) {
        turnBytes += bytes;
    }

    /// @param isLimited false for requests that only keep a session alive, such as pings
    public void requestHandled(int bytes, boolean isLimited, long nowNanos) {
        turnBytes += REQUEST_BYTES + bytes;
        TenantUsage own = usage;
        if (own != null && isLimited) {
            hasSlot = hasSlot || own.tryTakeSlot();
            delay(Delay.CONNECTION_LIMIT, hasSlot ? 0 : maxWaitNanos, nowNanos);
            delay(Delay.REQUEST_LIMIT, own.chargeRequest(nowNanos), nowNanos);
            delay(Delay.BYTE_LIMIT, own.chargeBytes(bytes, nowNanos), nowNanos);
        }
    }

    public void replied(long bytes, long nowNanos) {
        turnBytes += bytes;
        if (usage != null) {
            delay(Delay.BYTE_LIMIT, usage.chargeBytes(bytes, nowNanos), nowNanos);
        }
    }

    /// Sets the number of paths that the connection watches.
    public void setWatches(int count) {
        if (usage != null && count != watches) {
            usage.addWatches(count - watches);
            watches = count;
        }
    }

    /// Charges a request that has set a watch on a new path. Call [#setWatches] first.
    public void watchAdded(long nowNanos) {
        if (usage != null) {
            delay(Delay.WATCH_LIMIT, usage.chargeNewWatch(nowNanos), nowNanos);
        }
    }

    private void delay(Delay limit, long nanos, long nowNanos) {
        long capped = Math.min(nanos, maxWaitNanos);
        if (capped > waitNanos(nowNanos)) {
            exceeded = limit;
            resumeNanos = nowNanos + capped;
        }
    }

    public boolean hasWaited() {
        return usage != null && exceeded != null;
    }

    /// Returns how long the connection must still wait for its tenant's limits.
    public long waitNanos(long nowNanos) {
        return exceeded == null ? 0 : Math.max(resumeNanos - nowNanos, 0);
    }

    /// Returns the limit for which the connection must wait; null if there is none.
    public @Nullable Delay exceededLimit(long nowNanos) {
        return waitNanos(nowNanos) > 0 ? exceeded : null;
    }
}
