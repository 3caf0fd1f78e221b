package dev.ensemble.server.testkit;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// A client that sends conditional writes to its own znode, one at a time, whatever happens to its
/// connection. It checks that each acknowledged write is applied exactly once, and an ephemeral
/// shows whether its session survives.
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
public final class SteadyWriter implements AutoCloseable {
    /// For tests: short enough that faults hit many writes, and long enough to leave the CPUs to
    /// the restarting servers.
    public static final int SHORT_PAUSE_MILLIS = 5;

    private static final int RETRY_MILLIS = 30;
    private static final long RETRY_LIMIT_NANOS = TimeUnit.MINUTES.toNanos(5);
    private static final byte[] DATA = new byte[100];

    /// The calls that differ between client libraries.
    public interface Calls {
        /// @throws KeeperException.ConnectionLossException if the outcome is unknown
        void write(String path, byte[] data, int version) throws Exception;

        @Nullable Stat exists(String path) throws Exception;
    }

    /// The calls of ZooKeeper's own library.
    public record JavaCalls(ZooKeeper client) implements Calls {
        @Override
        public void write(String path, byte[] data, int version) throws Exception {
            client.setData(path, data, version);
        }

        @Override
        public @Nullable Stat exists(String path) throws Exception {
            return client.exists(path, false);
        }
    }

    private final ZooKeeper client;
    private final Calls calls;
    private final String path;
    private final int pauseMillis;
    private final Thread thread;
    private final AtomicLong failed = new AtomicLong();
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicLong longestPauseNanos = new AtomicLong();
    private volatile boolean stopped;
    private volatile int version;
    private volatile @Nullable String failure;

    /// @param client holds the session that the calls use; closed with this writer
    /// @param path of the znode, which must not exist
    /// @param pauseMillis between two writes; 0 for as many writes as possible
    public SteadyWriter(ZooKeeper client, Calls calls, String path, int pauseMillis)
            throws Exception {
        this.client = client;
        this.calls = calls;
        this.path = path;
        this.pauseMillis = pauseMillis;
        create(path, CreateMode.PERSISTENT);
        create(path + "-session", CreateMode.EPHEMERAL);
        this.thread = Thread.ofPlatform().daemon().name("writer" + path).unstarted(this::run);
    }

    private void create(String name, CreateMode mode) throws Exception {
        try {
            var _ = retried(() -> client.create(name, DATA, Ids.OPEN_ACL_UNSAFE, mode));
        } catch (KeeperException.NodeExistsException _) {
            // The reply to the first attempt was lost.
        }
    }

    public void start() {
        thread.start();
    }

    private void run() {
        try {
            long lastNanos = System.nanoTime();
            while (!stopped) {
                int last = version;
                if (write(last)) {
                    long now = System.nanoTime();
                    longestPauseNanos.accumulateAndGet(now - lastNanos, Math::max);
                    lastNanos = now;
                    version = last + 1;
                }
                Pause.millis(pauseMillis);
            }
        } catch (Exception e) {
            failure = e.toString();
        }
    }

    /// Attempts one write, and returns whether it was applied.
    private boolean write(int last) throws Exception {
        try {
            calls.write(path, DATA, last);
            acknowledged.incrementAndGet();
            return true;
        } catch (KeeperException.ConnectionLossException _) {
            failed.incrementAndGet();
            int found = foundVersion();
            if (found != last && found != last + 1) {
                throw new IllegalStateException("version " + found + " follows " + last);
            }
            return found != last;
        }
    }

    private int foundVersion() throws Exception {
        Stat stat = retried(() -> calls.exists(path));
        return stat == null ? -1 : stat.getVersion();
    }

    private static <T extends @Nullable Object> T retried(Callable<T> request) throws Exception {
        long start = System.nanoTime();
        while (true) {
            try {
                return request.call();
            } catch (KeeperException.ConnectionLossException e) {
                if (System.nanoTime() - start > RETRY_LIMIT_NANOS) {
                    throw e;
                }
                Pause.millis(RETRY_MILLIS);
            }
        }
    }

    /// Returns how many writes were applied, including those whose reply was lost.
    public int count() {
        return version;
    }

    public long acknowledged() {
        return acknowledged.get();
    }

    /// Returns how many writes the application saw fail.
    public long failed() {
        return failed.get();
    }

    /// Returns the longest time between two writes since the last call.
    public long takeLongestPauseMillis() {
        return TimeUnit.NANOSECONDS.toMillis(longestPauseNanos.getAndSet(0));
    }

    public boolean hasGivenUp() {
        return failure != null;
    }

    public ZooKeeper client() {
        return client;
    }

    /// Stops writing. Returns what is wrong; null if every acknowledged write and the session are
    /// there.
    public @Nullable String check() throws InterruptedException {
        stopped = true;
        thread.join();
        if (failure != null) {
            return path + ": " + failure;
        }
        try {
            Stat session = retried(() -> calls.exists(path + "-session"));
            if (session == null || session.getEphemeralOwner() != client.getSessionId()) {
                return path + ": its ephemeral is gone";
            }
            int found = foundVersion();
            return found == version ? null : path + ": version " + found + " instead of " + version;
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            return path + ": " + e;
        }
    }

    @Override
    public void close() throws InterruptedException {
        stopped = true;
        client.close(); // Aborts a write that still waits for a server.
        thread.join();
    }
}
