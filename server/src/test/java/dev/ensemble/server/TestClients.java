package dev.ensemble.server;

import static org.junit.jupiter.api.Assertions.assertTrue;

import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Connects ZooKeeper's own client, and repeats its requests while it reconnects.
public final class TestClients {
    /// Time-out for a session that is to outlive the restart of all its servers. ZooKeeper's client
    /// gives up a session by itself when it has reached no server for about that time.
    public static final int LASTING_SESSION_MILLIS = 180_000;

    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final int PAUSE_MILLIS = 10;

    private TestClients() {}

    /// A request that does no harm if it is applied twice.
    @FunctionalInterface
    public interface Request<T> {
        /// Returns the answer.
        T send() throws KeeperException, InterruptedException;
    }

    /// Returns a client with a lasting session at a port of this machine.
    public static ZooKeeper connect(int port) throws IOException, InterruptedException {
        return connect("127.0.0.1:" + port);
    }

    /// Returns a client with a lasting session.
    public static ZooKeeper connect(String servers) throws IOException, InterruptedException {
        return connect(servers, LASTING_SESSION_MILLIS);
    }

    /// Returns a client with a new session.
    public static ZooKeeper connect(String servers, int sessionMillis)
            throws IOException, InterruptedException {
        return open(servers, sessionMillis, 0, new byte[16]);
    }

    /// Returns a client that continues the session of another one.
    public static ZooKeeper resume(String servers, ZooKeeper earlier)
            throws IOException, InterruptedException {
        return resume(servers, earlier.getSessionId(), earlier.getSessionPasswd());
    }

    /// Returns a client that continues a session.
    public static ZooKeeper resume(String servers, long session, byte[] password)
            throws IOException, InterruptedException {
        return open(servers, LASTING_SESSION_MILLIS, session, password);
    }

    /// Ends a client and leaves its session open, as a process that is killed does.
    public static void abandon(ZooKeeper client) throws InterruptedException {
        client.getTestable().injectSessionExpiration();
        client.close();
    }

    /// Returns a client with a lasting session and these settings.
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

    /// Returns the answer to a request, which is repeated after each lost connection. A client
    /// fails all waiting requests when it cleans up after an attempt to connect, and its server may
    /// be back by then.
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
