package dev.ensemble.server.testkit;

import static org.junit.jupiter.api.Assertions.assertTrue;

import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Connects ZooKeeper's own client, and retries its requests while it reconnects.
public final class TestClients {
    /// Timeout for a session that must survive a restart of all its servers. ZooKeeper's client
    /// expires a session by itself after reaching no server for about that long.
    public static final int LASTING_SESSION_MILLIS = 180_000;

    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final int PAUSE_MILLIS = 10;

    private TestClients() {}

    /// An idempotent request.
    @FunctionalInterface
    public interface Request<T> {
        T send() throws KeeperException, InterruptedException;
    }

    /// Returns a client with a long-lived session on a local port.
    public static ZooKeeper connect(int port) throws IOException, InterruptedException {
        return connect("127.0.0.1:" + port);
    }

    /// Returns a client with a long-lived session.
    public static ZooKeeper connect(String servers) throws IOException, InterruptedException {
        return connect(servers, LASTING_SESSION_MILLIS);
    }

    /// Returns a client with a new session.
    public static ZooKeeper connect(String servers, int sessionMillis)
            throws IOException, InterruptedException {
        return open(servers, sessionMillis, 0, new byte[16]);
    }

    /// Returns a client that resumes the session of another one.
    public static ZooKeeper resume(String servers, ZooKeeper earlier)
            throws IOException, InterruptedException {
        return resume(servers, earlier.getSessionId(), earlier.getSessionPasswd());
    }

    public static ZooKeeper resume(String servers, long session, byte[] password)
            throws IOException, InterruptedException {
        return open(servers, LASTING_SESSION_MILLIS, session, password);
    }

    /// Stops a client without closing its session, as if its process were killed.
    public static void abandon(ZooKeeper client) throws InterruptedException {
        client.getTestable().injectSessionExpiration();
        client.close();
    }

    /// Returns a client with a long-lived session and these settings.
    public static ZooKeeper connect(String servers, ZKClientConfig config)
            throws IOException, InterruptedException {
        return connected(
                servers,
                watcher -> new ZooKeeper(servers, LASTING_SESSION_MILLIS, watcher, config));
    }

    private static ZooKeeper open(String servers, int sessionMillis, long session, byte[] password)
            throws IOException, InterruptedException {
        return connected(
                servers,
                watcher -> new ZooKeeper(servers, sessionMillis, watcher, session, password));
    }

    private interface Opener {
        ZooKeeper open(Watcher watcher) throws IOException;
    }

    private static ZooKeeper connected(String servers, Opener opener)
            throws IOException, InterruptedException {
        var connected = new CountDownLatch(1);
        Watcher watcher =
                event -> {
                    if (event.getState() == Watcher.Event.KeeperState.SyncConnected) {
                        connected.countDown();
                    }
                };
        ZooKeeper client = opener.open(watcher);
        assertTrue(
                connected.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS),
                "no connection to " + servers);
        return client;
    }

    /// Returns the result of a request, retrying after each connection loss. A client fails all
    /// pending requests when it cleans up after a connection attempt, even if its server is back by
    /// then.
    public static <T> T retried(Request<T> request) throws KeeperException, InterruptedException {
        long end = System.nanoTime() + TIMEOUT.toNanos();
        while (true) {
            try {
                return request.send();
            } catch (KeeperException.ConnectionLossException e) {
                if (System.nanoTime() > end) {
                    throw e;
                }
                Pause.millis(PAUSE_MILLIS);
            }
        }
    }
}
