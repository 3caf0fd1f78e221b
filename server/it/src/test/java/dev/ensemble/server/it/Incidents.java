package dev.ensemble.server.it;

import static org.apache.zookeeper.CreateMode.PERSISTENT;
import static org.apache.zookeeper.CreateMode.PERSISTENT_SEQUENTIAL;
import static org.apache.zookeeper.ZooDefs.Ids.OPEN_ACL_UNSAFE;

import dev.ensemble.server.testkit.Processes;
import dev.ensemble.server.testkit.TestClients;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZKUtil;
import org.apache.zookeeper.ZooKeeper;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// Three members, and six incidents that stock clients cause on them. The tests of the commands and
/// of the console check that each cause is named.
///
/// A method returns once its incident has begun. Each may be called once, in any order.
@SuppressWarnings("try") // A ZooKeeper client may throw InterruptedException when it closes.
public final class Incidents implements AutoCloseable {
    public static final String EPHEMERAL = "/workers/worker-7";
    public static final String FLOODED = "/config/flags";
    public static final String LOCK = "/locks/billing";
    public static final String GROWING = "/jobs/queue";
    public static final int GROWTH = 3000;

    /// Has children `item-0000000000` to `item-0000000004` before it is deleted.
    public static final String DELETED = "/shop/orders";

    /// An incident that lasts until it is closed, or until all are.
    ///
    /// @param session the session that causes it, as `0x...`; empty if there is none
    /// @param member the member on which it happens
    public record Incident(String session, int member, Runnable end) implements AutoCloseable {
        @Override
        public void close() {
            end.run();
        }
    }

    private final MemberProcesses members;
    private final ZooKeeper client;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final List<Incident> begun = new ArrayList<>();

    /// Starts the members.
    ///
    /// @param configuration further lines for each of them
    public Incidents(Path directory, String configuration)
            throws IOException, InterruptedException {
        members = new MemberProcesses(directory, 3);
        try {
            members.useSlowDisks();
            for (int id : members.ids()) {
                members.configure(id, configuration);
                members.setSyncMillis(id, 0);
            }
            members.startAll().awaitAllSynced();
            client = TestClients.connect(members.connectString());
        } catch (IOException | InterruptedException | AssertionError e) {
            members.close();
            throw e;
        }
    }

    public MemberProcesses members() {
        return members;
    }

    /// Returns a client that causes no incident by itself.
    public ZooKeeper client() {
        return client;
    }

    public URI adminPort(int id) {
        return URI.create("http://127.0.0.1:" + members.adminPort(id));
    }

    private Incident begin(long session, int member, Runnable end) {
        var incident =
                new Incident(session == 0 ? "" : "0x" + Long.toHexString(session), member, end);
        begun.add(incident);
        return incident;
    }

    private String address(int id) {
        return "127.0.0.1:" + members.clientPort(id);
    }

    private ZooKeeper connectAs(String user, int id) throws IOException, InterruptedException {
        ZooKeeper connected = TestClients.connect(address(id));
        connected.addAuthInfo("digest", (user + ":secret").getBytes(StandardCharsets.UTF_8));
        return connected;
    }

    private void createPath(String path) throws KeeperException, InterruptedException {
        if (!path.isEmpty() && client.exists(path, false) == null) {
            createPath(path.substring(0, path.lastIndexOf('/')));
            client.create(path, new byte[0], OPEN_ACL_UNSAFE, PERSISTENT);
        }
    }

    private boolean hasChildren(String path, int count) throws InterruptedException {
        try {
            client.sync(path);
            return client.getChildren(path, false).size() == count;
        } catch (KeeperException _) {
            return false;
        }
    }

    /// Stops the process of a client of member 2 that owns [#EPHEMERAL]. Returns when its session
    /// has expired.
    public Incident pausedClient() throws IOException, InterruptedException, KeeperException {
        createPath("/workers");
        Process process =
                new ProcessBuilder(
                                ZooKeeperJvm.command(
                                        List.of(),
                                        PausedClient.class.getName(),
                                        address(2),
                                        EPHEMERAL))
                        .redirectErrorStream(true)
                        .start();
        begin(0, 2, process::destroyForcibly);
        String ready =
                process.inputReader()
                        .lines()
                        .filter(line -> line.startsWith(PausedClient.READY))
                        .findFirst()
                        .orElseThrow();
        Processes.signal(process, "STOP");
        members.await("expiry of the paused client's session", () -> hasChildren("/workers", 0));
        return begin(
                Long.parseLong(ready.substring(PausedClient.READY.length())),
                2,
                process::destroyForcibly);
    }

    /// The user `indexer` reads [#FLOODED] on member 3 in a loop, thousands of times a second.
    public Incident flood() throws IOException, InterruptedException, KeeperException {
        createPath(FLOODED);
        ZooKeeper indexer = connectAs("indexer", 3);
        var window = new Semaphore(200);
        var work =
                threads.submit(() -> {
                    try {
                        while (true) {
                            window.acquire(100);
                            for (int i = 0; i < 100; i++) {
                                indexer.getData(
                                        FLOODED, false, (_, _, _, _, _) -> window.release(), null);
                            }
                            Thread.sleep(10); // Leaves some CPU time to other tests.
                        }
                    } finally {
                        indexer.close();
                    }
                });
        return begin(indexer.getSessionId(), 3, () -> work.cancel(true));
    }

    /// Makes each sync take 300 ms on the leader and on one follower, so that every quorum waits,
    /// and sends some writes. The disks are fast again when this returns.
    ///
    /// @return an incident that names the leader
    public Incident slowDisk() throws IOException, InterruptedException, KeeperException {
        createPath("/heartbeat");
        int leader = members.awaitLeader();
        List<Integer> slow = List.of(leader, leader % 3 + 1);
        try (ZooKeeper writer = TestClients.connect(address(leader))) {
            for (int id : slow) {
                members.setSyncMillis(id, 300);
            }
            for (int i = 0; i < 5; i++) {
                writer.setData("/heartbeat", new byte[] {(byte) i}, -1);
            }
            for (int id : slow) {
                members.setSyncMillis(id, 0);
            }
        }
        return begin(0, leader, () -> {});
    }

    /// The user `billing` takes the Curator lock [#LOCK] on member 2 and keeps it. Another client
    /// waits for it on member 3.
    public Incident stuckLock() throws Exception {
        CuratorFramework holder = curator("billing", 2);
        new InterProcessMutex(holder, LOCK).acquire();
        CuratorFramework waiter = curator("reports", 3);
        var waiting =
                threads.submit(
                        () -> new InterProcessMutex(waiter, LOCK).acquire(1, TimeUnit.HOURS));
        members.await("a waiter for the lock", () -> hasChildren(LOCK, 2));
        return begin(
                holder.getZookeeperClient().getZooKeeper().getSessionId(),
                2,
                () -> {
                    waiting.cancel(true);
                    waiter.close();
                    holder.close();
                });
    }

    private CuratorFramework curator(String user, int id) {
        CuratorFramework curator =
                CuratorFrameworkFactory.builder()
                        .connectString(address(id))
                        .ensembleTracker(false)
                        .sessionTimeoutMs(TestClients.LASTING_SESSION_MILLIS)
                        .authorization(
                                "digest", (user + ":secret").getBytes(StandardCharsets.UTF_8))
                        .retryPolicy(new RetryForever(100))
                        .build();
        curator.start();
        return curator;
    }

    /// Adds [#GROWTH] znodes to [#GROWING], which nobody consumes.
    public void growingSubtree() throws KeeperException, InterruptedException {
        createPath("/jobs/done");
        createPath(GROWING);
        Op create =
                Op.create(GROWING + "/job-", new byte[100], OPEN_ACL_UNSAFE, PERSISTENT_SEQUENTIAL);
        for (int i = 0; i < GROWTH / 30; i++) {
            client.multi(Collections.nCopies(30, create));
        }
        client.sync(GROWING);
    }

    /// Fills [#DELETED]; then the user `intern` deletes it on member 1, as `deleteall` does.
    public Incident accidentalDeleteAll()
            throws IOException, InterruptedException, KeeperException {
        createPath(DELETED);
        for (int i = 0; i < 5; i++) {
            client.create(
                    DELETED + "/item-",
                    ("order " + i).getBytes(StandardCharsets.UTF_8),
                    OPEN_ACL_UNSAFE,
                    PERSISTENT_SEQUENTIAL);
        }
        try (ZooKeeper intern = connectAs("intern", 1)) {
            intern.sync(DELETED);
            ZKUtil.deleteRecursive(intern, DELETED, 1000);
            return begin(intern.getSessionId(), 1, () -> {});
        }
    }

    @Override
    public void close() {
        try {
            begun.forEach(Incident::close);
            threads.shutdownNow();
            client.close();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            members.close();
        }
    }
}
