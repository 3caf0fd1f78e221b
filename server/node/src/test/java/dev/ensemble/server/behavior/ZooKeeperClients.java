package dev.ensemble.server.behavior;

import static org.junit.jupiter.api.Assertions.assertTrue;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.data.Stat;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// Shortcuts for ZooKeeper's own client in tests.
final class ZooKeeperClients {
    private ZooKeeperClients() {}

    /// A request that may be rejected.
    @FunctionalInterface
    interface Action {
        Object run() throws KeeperException, InterruptedException;
    }

    static ZooKeeper connect(String address, int timeoutMillis, Events events) throws Exception {
        return connect(address, timeoutMillis, events, false);
    }

    static ZooKeeper connect(String address, int timeoutMillis, Events events, boolean readOnly)
            throws Exception {
        var client = new ZooKeeper(address, timeoutMillis, events, readOnly, new ZKClientConfig());
        events.awaitConnected();
        return client;
    }

    /// Returns the error code of a request, OK if it succeeds.
    static Code code(Action action) throws InterruptedException {
        try {
            action.run();
            return Code.OK;
        } catch (KeeperException e) {
            return e.code();
        }
    }

    static String make(ZooKeeper client, String path) throws Exception {
        return make(client, path, CreateMode.PERSISTENT);
    }

    static String make(ZooKeeper client, String path, CreateMode mode) throws Exception {
        return make(client, path, "", mode);
    }

    static String make(ZooKeeper client, String path, String data, CreateMode mode)
            throws Exception {
        return client.create(path, data.getBytes(StandardCharsets.UTF_8), TestAcls.OPEN, mode);
    }

    static Stat set(ZooKeeper client, String path, String data) throws Exception {
        return client.setData(path, data.getBytes(StandardCharsets.UTF_8), -1);
    }

    static String text(ZooKeeper client, String path) throws Exception {
        return new String(client.getData(path, false, null), StandardCharsets.UTF_8);
    }

    static Stat stat(ZooKeeper client, String path) throws Exception {
        Stat stat = client.exists(path, false);
        if (stat == null) {
            throw new AssertionError(path + " is missing");
        }
        return stat;
    }

    static boolean exists(ZooKeeper client, String path) throws Exception {
        return client.exists(path, false) != null;
    }

    /// Waits until everything that the server has sent so far has reached the client's watchers.
    static void settle(ZooKeeper client) throws Exception {
        var done = new CountDownLatch(1);
        client.sync("/", (_, _, _) -> done.countDown(), null);
        assertTrue(done.await(300, TimeUnit.SECONDS), "no answer to a sync");
    }

    static BooleanSupplier closed(ZooKeeper client) {
        return () -> !client.getState().isAlive();
    }
}
