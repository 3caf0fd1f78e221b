package dev.ensemble.server.client;

import dev.ensemble.server.client.budget.ClientMemory;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/// Limits the pending requests of one I/O thread, so that they do not wait long in the member's
/// queue. While the limit is reached, connections that have a pending request are not read.
///
/// Memory is limited elsewhere, see [ClientMemory]. Owned by the I/O thread.
final class RequestBudget {
    /// Limit for the bytes of pending requests of all connections of this thread.
    private static final int MAX_PENDING_BYTES = 64 << 20;

    private final ClientLoop loop;
    private final ClientServer server;
    private final Set<ClientConnection> waitingForRoom = new LinkedHashSet<>();
    private int pendingRequests;
    private long pendingBytes;

    RequestBudget(ClientLoop loop, ClientServer server) {
        this.loop = loop;
        this.server = server;
    }

    /// {@return whether connections with a pending request must not be read}
    boolean isFull() {
        return pendingRequests >= loop.settings().maxOutstanding()
                || pendingBytes >= MAX_PENDING_BYTES
                || server.member().isFull(pendingRequests);
    }

    void requestQueued(int bytes) {
        pendingRequests++;
        pendingBytes += bytes;
        loop.metrics().addOutstanding(1);
        if (isLarge(bytes)) {
            server.largeRequestBytes().addAndGet(bytes);
        }
    }

    void requestDone(int bytes) {
        pendingRequests--;
        pendingBytes -= bytes;
        loop.metrics().addOutstanding(-1);
        if (isLarge(bytes)) {
            server.largeRequestBytes().addAndGet(-bytes);
        }
    }

    /// {@return whether a request of this size fits into the budget for large requests of all
    /// clients}
    boolean hasRoomForLarge(int bytes) {
        return !isLarge(bytes)
                || server.largeRequestBytes().get() + bytes
                        <= loop.settings().limits().largeRequestsBytes();
    }

    private boolean isLarge(int bytes) {
        int limit = loop.settings().limits().largeRequestBytes();
        return limit >= 0 && bytes > limit;
    }

    void waitForRoom(ClientConnection connection) {
        waitingForRoom.add(connection);
    }

    void remove(ClientConnection connection) {
        waitingForRoom.remove(connection);
    }

    /// Lets the waiting connections read again if there is room.
    void resumeIfRoom() {
        if (!waitingForRoom.isEmpty() && !isFull()) {
            List<ClientConnection> waiting = List.copyOf(waitingForRoom);
            waitingForRoom.clear();
            waiting.forEach(loop::markDirty);
        }
    }
}
