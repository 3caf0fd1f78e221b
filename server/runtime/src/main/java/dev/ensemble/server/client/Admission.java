package dev.ensemble.server.client;

import dev.ensemble.server.client.fair.ConnectionShare;
import dev.ensemble.server.client.fair.Delay;
import dev.ensemble.server.client.fair.TenantUsages;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Request;

import io.netty.util.concurrent.Future;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.concurrent.TimeUnit;

/// Charges a connection's work to its fair share, and wakes the connection when it may continue.
/// The package `client.fair` computes the share, and [ReadGate] throttles the connection.
///
/// While a connection is throttled, neither its new requests nor its queued reads are handled, so
/// their order is preserved. Only pings overtake requests that wait for a limit.
///
/// Owned by the connection's I/O thread.
final class Admission {
    private static final long MILLI_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /// Shorter waits for a limit are rounded up, so that one wake-up serves several requests.
    private static final long MIN_WAIT_NANOS = 2 * MILLI_NANOS;

    private final ClientConnection connection;
    private final Turn turn;
    private final TenantUsages usages;
    private final ConnectionShare share = new ConnectionShare();

    // What the tenant was derived from. All are immutable, and compared by identity.
    private @Nullable List<Id> knownIdentities;
    private @Nullable ClientSettings knownSettings;
    private @Nullable Object knownTenants;

    private @Nullable Delay delay;

    /// Time up to which the current delay has been added to the metrics.
    private long countedNanos;

    /// Sub-millisecond remainder that has not been added to the metrics yet.
    private long remainderNanos;

    private @Nullable Future<?> timer;

    Admission(ClientConnection connection, Turn turn, TenantUsages usages) {
        this.connection = connection;
        this.turn = turn;
        this.usages = usages;
    }

    boolean hasShareLeft() {
        return !isTurnOver() && share.waitNanos(turn.nowNanos()) == 0;
    }

    boolean waitsForLimit() {
        return share.waitNanos(turn.nowNanos()) > 0;
    }

    boolean hasWaitedForLimit() {
        return share.hasWaited();
    }

    private boolean isTurnOver() {
        return share.isTurnOver() && turn.settings().limits().hasFairShares();
    }

    /// Returns why requests of this connection wait; null if none does.
    @Nullable Delay delay() {
        return delay;
    }

    /// Called when bytes arrive while none were buffered. That shows that the thread has polled its
    /// sockets since this connection's last turn.
    void startTurn() {
        share.startTurn();
    }

    /// Finds the tenant to which a request is charged, before the request is handled.
    void beforeRequest(Request request) {
        // A client that is still authenticating must not be charged to the tenant of its address.
        if (!(request instanceof Request.Auth || request instanceof Request.Sasl)) {
            updateTenant();
        }
    }

    void requestHandled(Request request, int frameBytes) {
        share.requestHandled(frameBytes, isLimited(request), turn.nowNanos());
    }

    void replied(Request request, long bytes) {
        if (share.hasLimits() && isLimited(request)) {
            share.replied(bytes, turn.nowNanos());
        } else {
            share.worked(bytes);
        }
    }

    /// Charges work to the connection's turn, expressed as the number of bytes that would take as
    /// long to send.
    void worked(long bytes) {
        share.worked(bytes);
    }

    /// Requests that a client library sends automatically to keep or resume a session are exempt
    /// from limits.
    private static boolean isLimited(Request request) {
        return !(request instanceof Request.Ping
                || request instanceof Request.Auth
                || request instanceof Request.Sasl
                || request instanceof Request.SetWatches);
    }

    /// Returns the number of watched paths to pass to [#watchSet] later.
    int watchedPaths() {
        return share.hasLimits() ? connection.watchedPaths() : 0;
    }

    /// Charges a request that set a watch, which the connection may already have had.
    void watchSet(Request request, int pathsBefore) {
        int paths = watchedPaths();
        share.setWatches(paths);
        if (paths > pathsBefore && isLimited(request)) {
            share.watchAdded(turn.nowNanos());
        }
    }

    @SuppressWarnings("ReferenceEquality") // This runs for every request.
    private void updateTenant() {
        List<Id> identities = connection.identities.identities();
        ClientSettings settings = turn.settings();
        Object tenants = turn.tree().tenants().version();
        if (identities != knownIdentities || settings != knownSettings || tenants != knownTenants) {
            knownIdentities = identities;
            knownSettings = settings;
            knownTenants = tenants;
            share.setTenant(
                    TenantUsages.Key.of(
                            identities, turn.tree().tenants(), settings.limits().perClient()),
                    usages,
                    connection.session.timeoutMillis(),
                    turn.nowNanos());
        }
    }

    /// Records whether the connection is throttled at the end of a turn, and schedules its
    /// resumption. A full window needs no timer, because each reply causes another turn.
    ///
    /// @param hasFrames whether received bytes are waiting
    /// @param hasReads whether queued reads are waiting
    void endTurn(boolean hasFrames, boolean hasReads) {
        share.setWatches(watchedPaths());
        countDelay();
        delay = hasFrames || hasReads ? reason(hasFrames) : null;
        if (delay != null && delay != Delay.WRITE_WINDOW && timer == null) {
            // Unlike a plain task, one that is scheduled without delay runs after the next poll.
            long nanos =
                    delay == Delay.TURN
                            ? 0
                            : Math.max(share.waitNanos(turn.nowNanos()), MIN_WAIT_NANOS);
            timer = turn.thread().schedule(this::resume, nanos, TimeUnit.NANOSECONDS);
        }
    }

    private @Nullable Delay reason(boolean hasFrames) {
        Delay limit = share.exceededLimit(turn.nowNanos());
        if (limit != null) {
            return limit;
        } else if (isTurnOver()) {
            return Delay.TURN;
        }
        return hasFrames && connection.gate.isWindowFull() ? Delay.WRITE_WINDOW : null;
    }

    private void resume() {
        timer = null;
        connection.catchUp();
        share.startTurn();
        turn.markDirty(connection);
    }

    private void countDelay() {
        long nowNanos = turn.nowNanos();
        if (delay != null) {
            connection.activity.recordThrottled(nowNanos - countedNanos);
            remainderNanos += nowNanos - countedNanos;
            turn.metrics().count(delay.counter(), remainderNanos / MILLI_NANOS);
            remainderNanos %= MILLI_NANOS;
        }
        countedNanos = nowNanos;
    }

    /// May be called more than once.
    void close() {
        countDelay();
        delay = null;
        share.leaveTenant();
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }
}
