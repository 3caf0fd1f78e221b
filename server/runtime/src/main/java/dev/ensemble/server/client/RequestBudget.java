package dev.ensemble.server.client;

import dev.ensemble.server.client.budget.ClientMemory;
import dev.ensemble.server.client.fair.WriteWindow;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Limits the pending requests of one I/O thread, so that they do not wait long in the member's
/// queue. While the limit is reached, connections that have a pending request are not read.
///
/// Writes in transit between distant members are pending too, but are not in any queue. So the
/// limits scale with the transit time of a write, which the [WriteWindow] measures.
///
/// Memory is limited elsewhere, see [ClientMemory]. Owned by the I/O thread.
final class RequestBudget {
    /// Limit for the bytes of pending requests of all connections of this thread.
    private static final int MAX_PENDING_BYTES = 64 << 20;

    /// The unscaled limits on pending requests assume a transit time of up to this long.
    private static final long NOMINAL_TRANSIT_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final Turn turn;
    private final MemberInbox member;
    private final AtomicLong largeRequestBytes;
    private final Set<ClientConnection> waitingForRoom = new LinkedHashSet<>();
    private final WriteWindow window;
    private int pendingRequests;
    private int sentWeight;
    private long pendingBytes;

    /// @param largeRequestBytes the pending large requests of all threads
    RequestBudget(Turn turn, MemberInbox member, AtomicLong largeRequestBytes) {
        this.turn = turn;
        this.member = member;
        this.largeRequestBytes = largeRequestBytes;
        this.window = new WriteWindow(turn.nowNanos());
    }

    WriteWindow window() {
        return window;
    }

    /// Returns whether a connection's pending writes fill the [WriteWindow].
    boolean exceedsWindow(int writeWeight) {
        return !window.admits(writeWeight) && turn.settings().limits().hasFairShares();
    }

    /// Scales a limit on pending requests so that it allows the same rate at the current round-trip
    /// time.
    long scaled(int limit) {
        long transitNanos = window.transitNanos();
        return transitNanos <= NOMINAL_TRANSIT_NANOS
                ? limit
                : limit * transitNanos / NOMINAL_TRANSIT_NANOS;
    }

    /// Returns whether connections with a pending request must not be read.
    boolean isFull() {
        return pendingRequests >= scaled(turn.settings().port().maxOutstanding())
                || pendingBytes >= MAX_PENDING_BYTES
                || (window.isProbing() && sentWeight >= WriteWindow.MIN_WINDOW)
                || member.isFull(waitingRequests());
    }

    /// Returns how many of the pending requests would be queued at the member if it were at its
    /// limit. If n requests queue for the longest allowed wait, another n are in transit for each
    /// multiple of that wait in the transit time.
    private int waitingRequests() {
        long waitNanos = MemberInbox.MAX_WAIT_NANOS;
        return (int) Math.ceilDiv(pendingRequests * waitNanos, waitNanos + window.transitNanos());
    }

    /// @param weight see [WriteWindow#weight]
    void writeSent(int weight) {
        sentWeight += weight;
    }

    void requestQueued(int bytes) {
        pendingRequests++;
        pendingBytes += bytes;
        turn.metrics().addOutstanding(1);
        if (isLarge(bytes)) {
            largeRequestBytes.addAndGet(bytes);
        }
    }

    /// @param weight what was passed to [#writeSent]; 0 for other requests
    void requestDone(int bytes, int weight) {
        sentWeight -= weight;
        pendingRequests--;
        pendingBytes -= bytes;
        turn.metrics().addOutstanding(-1);
        if (isLarge(bytes)) {
            largeRequestBytes.addAndGet(-bytes);
        }
    }

    /// Returns whether a request of this size fits into the budget for large requests of all
    /// clients.
    boolean hasRoomForLarge(int bytes) {
        return !isLarge(bytes)
                || largeRequestBytes.get() + bytes <= turn.settings().limits().largeRequestsBytes();
    }

    private boolean isLarge(int bytes) {
        int limit = turn.settings().limits().largeRequestBytes();
        return limit >= 0 && bytes > limit;
    }

    void waitForRoom(ClientConnection connection) {
        waitingForRoom.add(connection);
        if (!window.isProbing()) {
            window.saturated();
        }
    }

    void remove(ClientConnection connection) {
        waitingForRoom.remove(connection);
    }

    /// Resumes reading from the waiting connections if there is room.
    void resumeIfRoom() {
        if (!waitingForRoom.isEmpty() && !isFull()) {
            List<ClientConnection> waiting = List.copyOf(waitingForRoom);
            waitingForRoom.clear();
            waiting.forEach(turn::markDirty);
        }
    }
}
