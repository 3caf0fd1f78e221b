package dev.ensemble.server.it;

import static dev.ensemble.server.testkit.TestClients.LASTING_SESSION_MILLIS;
import static dev.ensemble.server.testkit.TestClients.retried;

import dev.ensemble.server.testkit.Pause;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

/// A client that writes one znode repeatedly, whatever happens to its connection, and checks that
/// each acknowledged write is there. An ephemeral shows whether its session survives.
@SuppressWarnings("try")
public // ZooKeeper's close may be interrupted.
final class SteadyWriter implements AutoCloseable {
    /// For tests: short enough that faults hit many writes, and long enough to leave the CPUs to
    /// the restarting servers.
    public static final int SHORT_PAUSE_MILLIS = 5;

    private final ZooKeeper client;
    private final String path;
    private final int pauseMillis;
    private final Thread thread;
    private volatile boolean stopped;
    private volatile int version;
    private volatile @Nullable String failure;

    /// @param servers connect string
    /// @param path of the znode, which must not exist
    /// @param pauseMillis between two writes; 0 for as many writes as possible
    public SteadyWriter(String servers, String path, int pauseMillis) throws Exception {
        this.path = path;
        this.pauseMillis = pauseMillis;
        this.client = new ZooKeeper(servers, LASTING_SESSION_MILLIS, _ -> {});
        create(path, CreateMode.PERSISTENT);
        create(path + "-session", CreateMode.EPHEMERAL);

        this.thread = Thread.ofPlatform().name("writer" + path).start(this::run);
    }

    private void create(String name, CreateMode mode) throws Exception {
        try {
            var _ = retried(() -> client.create(name, null, Ids.OPEN_ACL_UNSAFE, mode));
        } catch (KeeperException.NodeExistsException _) {
            // The reply to the first attempt was lost.
        }
    }

    private void run() {
        try {
            while (!stopped) {
                write(version);
                Pause.millis(pauseMillis);
            }
        } catch (KeeperException | InterruptedException e) {
            failure = e.toString();
        }
    }

    /// Writes the next version, exactly once.
    private void write(int last) throws KeeperException, InterruptedException {
        try {
            client.setData(path, null, last);
        } catch (KeeperException.ConnectionLossException _) {
            int found = foundVersion();
            if (found == last) {
                return; // The write was not applied.
            }
            if (found != last + 1) {
                failure = "version " + found + " follows " + last;
                stopped = true;
                return;
            }
        }
        version = last + 1;
    }

    private int foundVersion() throws KeeperException, InterruptedException {
        Stat stat = retried(() -> client.exists(path, false));
        return stat == null ? -1 : stat.getVersion();
    }

    /// Returns how many writes were acknowledged.
    public int count() {
        return version;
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
            Stat session = retried(() -> client.exists(path + "-session", false));
            if (session == null || session.getEphemeralOwner() != client.getSessionId()) {
                return path + ": its ephemeral is gone";
            }
            int found = foundVersion();
            return found == version ? null : path + ": version " + found + " instead of " + version;
        } catch (KeeperException e) {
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
