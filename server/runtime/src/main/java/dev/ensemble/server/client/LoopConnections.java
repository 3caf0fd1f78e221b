package dev.ensemble.server.client;

import dev.ensemble.server.client.activity.ConnectionEnd;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The open connections of one I/O thread. Owned by that thread, except for [#isOwn].
final class LoopConnections {
    private static final Logger LOG = LoggerFactory.getLogger(ClientLoop.class);

    private final int index;
    private final int threadCount;
    private final Map<Long, ClientConnection> connections = new HashMap<>();
    private long created;

    LoopConnections(int index, int threadCount) {
        this.index = index;
        this.threadCount = threadCount;
    }

    long newId() {
        return ++created * threadCount + index;
    }

    boolean isOwn(long id) {
        return id > 0 && id % threadCount == index;
    }

    @Nullable ClientConnection find(long id) {
        return isOwn(id) ? connections.get(id) : null;
    }

    /// Returns a copy, so that connections may close while the caller iterates.
    List<ClientConnection> all() {
        return List.copyOf(connections.values());
    }

    boolean isEmpty() {
        return connections.isEmpty();
    }

    void add(ClientConnection connection) {
        connections.put(connection.id(), connection);
    }

    boolean remove(ClientConnection connection) {
        return connections.remove(connection.id()) != null;
    }

    void closeAll(String reason) {
        if (!connections.isEmpty()) {
            LOG.atInfo()
                    .addKeyValue("connections", connections.size())
                    .addKeyValue("reason", reason)
                    .log("closing client connections");
        }
        for (ClientConnection each : all()) {
            each.activity.closing(ConnectionEnd.Kind.CLOSED_BY_SERVER, reason);
            each.run(ClientConnection::closeUnlogged);
        }
    }

    /// Runs a task of this thread. After an error all connections of the thread are closed, because
    /// it is unknown which events and replies are missing; the clients reconnect and see a complete
    /// tree. Netty would only log the error, and would never run a periodic task again.
    void runOrCloseAll(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            closeAllAfterError(e);
        }
    }

    void closeAllAfterError(Throwable cause) {
        stopProcessIfOutOfMemory(cause);
        try {
            closeAll("internal error");
            LOG.atError()
                    .setCause(cause)
                    .log("internal error: all client connections of this thread were closed");
        } catch (RuntimeException | Error e) {
            // Clients that are neither served nor closed would wait forever.
            e.addSuppressed(cause);
            stopProcess(e);
        }
    }

    /// The memory budget keeps clients from exhausting memory. If it is exhausted anyway, no thread
    /// can be trusted to work, and Netty would only log the error (safety rule 17).
    static void stopProcessIfOutOfMemory(Throwable cause) {
        if (cause instanceof OutOfMemoryError || cause.getCause() instanceof OutOfMemoryError) {
            stopProcess(cause);
        }
    }

    private static void stopProcess(Throwable cause) {
        Thread current = Thread.currentThread();
        current.getUncaughtExceptionHandler().uncaughtException(current, cause);
    }
}
