package dev.ensemble.server.bench.load;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.ExponentialBackoffRetry;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// A client of ZooKeeper's Java library or of Curator that sends conditional writes to its own
/// znode, one at a time. It counts the requests that the application sees fail, and detects a lost
/// write or session.
public final class StockWriter extends Thread {
    private static final int SESSION_MILLIS = 30_000;
    private static final byte[] DATA = new byte[100];

    /// Totals of several clients.
    ///
    /// @param done requests that failed for the client but took effect
    /// @param disconnects lost connections
    public record Totals(long acknowledged, long failed, long done, long disconnects) {
        public Totals plus(Totals other) {
            return new Totals(
                    acknowledged + other.acknowledged,
                    failed + other.failed,
                    done + other.done,
                    disconnects + other.disconnects);
        }
    }

    /// The calls that differ between client libraries.
    private interface Calls {
        /// Returns the znode's version.
        int create(String path) throws Exception;

        /// Returns the znode's new version.
        int write(String path, int version) throws Exception;

        int version(String path) throws Exception;

        void close() throws Exception;
    }

    private final Calls library;
    private final String path;
    private final long pauseNanos;
    private final AtomicLong disconnects;
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicLong longestPauseNanos = new AtomicLong();
    private volatile @Nullable String problem;
    private long failed;
    private long done;
    private volatile boolean stopping;

    private StockWriter(Calls library, String path, int pauseMillis, AtomicLong disconnects) {
        super(path);
        this.library = library;
        this.path = path;
        this.pauseNanos = pauseMillis * 1_000_000L;
        this.disconnects = disconnects;
        setDaemon(true);
    }

    /// Returns a client of ZooKeeper's own library.
    public static StockWriter java(String address, String path, int pauseMillis) throws Exception {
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
        if (!connected.await(SESSION_MILLIS, TimeUnit.MILLISECONDS)) {
            client.close();
            throw new IOException("cannot connect to " + address);
        }
        return new StockWriter(new JavaCalls(client), path, pauseMillis, disconnects);
    }

    /// Returns a client of Curator, with the retry policy of its documentation.
    public static StockWriter curator(String address, String path, int pauseMillis)
            throws Exception {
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
        return new StockWriter(new CuratorCalls(client), path, pauseMillis, disconnects);
    }

    private record JavaCalls(ZooKeeper client) implements Calls {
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

    private record CuratorCalls(CuratorFramework client) implements Calls {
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
            long lastNanos = System.nanoTime();
            while (!stopping) {
                int next = write(version);
                if (next != version) {
                    long now = System.nanoTime();
                    longestPauseNanos.accumulateAndGet(now - lastNanos, Math::max);
                    lastNanos = now;
                }
                version = next;
                LockSupport.parkNanos(pauseNanos);
            }
            library.close();
        } catch (Exception e) {
            problem = path + ": " + e;
        }
    }

    /// Returns the version of the znode after one attempt to write it.
    private int write(int version) throws Exception {
        try {
            int next = library.write(path, version);
            acknowledged.incrementAndGet();
            return next;
        } catch (KeeperException.ConnectionLossException | KeeperException.BadVersionException _) {
            // Curator's own retry finds a different version if the lost write took effect.
            failed++;
            int found = versionAfterLoss();
            if (found != version && found != version + 1) {
                throw new IllegalStateException("version " + found + " follows " + version);
            }
            done += found - version;
            return found;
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

    public long acknowledged() {
        return acknowledged.get();
    }

    /// Returns the longest time between two writes since the last call.
    public long takeLongestPauseMillis() {
        return TimeUnit.NANOSECONDS.toMillis(longestPauseNanos.getAndSet(0));
    }

    /// Returns why this client has given up, such as a lost write or an expired session.
    public Optional<String> problem() {
        return Optional.ofNullable(problem);
    }

    /// Stops writing and closes the session.
    public Totals finish() throws InterruptedException {
        stopping = true;
        join();
        return new Totals(acknowledged.get(), failed, done, disconnects.get());
    }
}
