package dev.ensemble.server.it;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.ExponentialBackoffRetry;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// A client that writes to a znode of its own, one conditional write after the other, and counts
/// the requests that the application sees fail.
final class RestartWriter extends Thread {
    private static final int SESSION_MILLIS = 30_000;
    private static final byte[] DATA = new byte[100];

    /// Totals of several clients.
    ///
    /// @param done failed requests that were done
    /// @param disconnects connections that ended
    record Totals(long acknowledged, long failed, long done, long disconnects) {
        Totals plus(Totals other) {
            return new Totals(
                    acknowledged + other.acknowledged,
                    failed + other.failed,
                    done + other.done,
                    disconnects + other.disconnects);
        }
    }

    /// The calls that differ between client libraries.
    interface Library {
        /// {@return the znode's version}
        int create(String path) throws Exception;

        /// {@return the znode's new version}
        int write(String path, int version) throws Exception;

        int version(String path) throws Exception;

        void close() throws Exception;
    }

    private final Library library;
    private final String path;
    private final long pauseNanos;
    private final AtomicLong disconnects;
    private long acknowledged;
    private long failed;
    private long done;
    private volatile boolean stopping;

    private RestartWriter(Library library, String path, int pauseMillis, AtomicLong disconnects) {
        super(path);
        this.library = library;
        this.path = path;
        this.pauseNanos = pauseMillis * 1_000_000L;
        this.disconnects = disconnects;
        setDaemon(true);
    }

    /// {@return a client of ZooKeeper's own library}
    static RestartWriter java(String address, String path, int pauseMillis) throws Exception {
        var disconnects = new AtomicLong();
        var connected = new CountDownLatch(1);
        var client =
                new ZooKeeper(
                        address,
                        SESSION_MILLIS,
                        event -> {
                            if (event.getState() == Watcher.Event.KeeperState.Disconnected) {
                                disconnects.incrementAndGet();
                            } else {
                                connected.countDown();
                            }
                        });
        connected.await();
        return new RestartWriter(new JavaLibrary(client), path, pauseMillis, disconnects);
    }

    /// {@return a client of Curator, with the retry policy of its documentation}
    static RestartWriter curator(String address, String path, int pauseMillis) throws Exception {
        var disconnects = new AtomicLong();
        CuratorFramework client =
                CuratorFrameworkFactory.newClient(
                        address, SESSION_MILLIS, 15_000, new ExponentialBackoffRetry(1000, 3));
        client.getConnectionStateListenable()
                .addListener((_, state) -> {
                    if (state == ConnectionState.SUSPENDED) {
                        disconnects.incrementAndGet();
                    }
                });
        client.start();
        client.blockUntilConnected();
        return new RestartWriter(new CuratorLibrary(client), path, pauseMillis, disconnects);
    }

    private record JavaLibrary(ZooKeeper client) implements Library {
        @Override
        public int create(String path) throws Exception {
            client.create(path, DATA, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            return 0;
        }

        @Override
        public int write(String path, int version) throws Exception {
            return client.setData(path, DATA, version).getVersion();
        }

        @Override
        public int version(String path) throws Exception {
            return client.exists(path, false).getVersion();
        }

        @Override
        public void close() throws Exception {
            client.close();
        }
    }

    private record CuratorLibrary(CuratorFramework client) implements Library {
        @Override
        public int create(String path) throws Exception {
            client.create().forPath(path, DATA);
            return 0;
        }

        @Override
        public int write(String path, int version) throws Exception {
            return client.setData().withVersion(version).forPath(path, DATA).getVersion();
        }

        @Override
        public int version(String path) throws Exception {
            return client.checkExists().forPath(path).getVersion();
        }

        @Override
        public void close() {
            client.close();
        }
    }

    @Override
    public void run() {
        try {
            int version = library.create(path);
            while (!stopping) {
                try {
                    version = library.write(path, version);
                    acknowledged++;
                } catch (KeeperException.ConnectionLossException
                        | KeeperException.BadVersionException _) {
                    // Curator's own retry finds another version if the lost write was done.
                    failed++;
                    int found = versionAfterLoss();
                    done += found > version ? 1 : 0;
                    version = found;
                }
                LockSupport.parkNanos(pauseNanos);
            }
            library.close();
        } catch (Exception e) {
            throw new IllegalStateException("the client of " + path + " has failed", e);
        }
    }

    private int versionAfterLoss() throws Exception {
        while (true) {
            try {
                return library.version(path);
            } catch (KeeperException.ConnectionLossException _) {
                LockSupport.parkNanos(SESSION_MILLIS * 1000L);
            }
        }
    }

    /// Ends the load.
    Totals finish() throws InterruptedException {
        stopping = true;
        join();
        return new Totals(acknowledged, failed, done, disconnects.get());
    }
}
