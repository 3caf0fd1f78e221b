package dev.ensemble.server.it.migration;

import static dev.ensemble.server.testkit.TestClients.LASTING_SESSION_MILLIS;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.Pause;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryForever;
import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/// Two applications that continuously use Curator recipes: a lock, a leader latch, and a cache of
/// what they write.
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class RecipesInUse implements AutoCloseable {
    private static final int TIMEOUT_SECONDS = 300;
    private static final int TURNS = 10;
    private static final int HOLD_MILLIS = 20;
    private static final String COUNTER = "/recipes/counter";

    private final List<CuratorFramework> clients = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private final Set<ConnectionState> states = ConcurrentHashMap.newKeySet();
    private final LeaderLatch leader;
    private final LeaderLatch next;
    private final AtomicInteger lostLeaderships = new AtomicInteger();
    private final CuratorCache cache;
    private final AtomicInteger holders = new AtomicInteger();
    private final AtomicInteger turns = new AtomicInteger();
    private volatile boolean stopped;
    private volatile @Nullable Exception failure;

    /// @param servers connect string
    RecipesInUse(String servers) throws Exception {
        for (int i = 0; i < 2; i++) {
            CuratorFramework client =
                    CuratorFrameworkFactory.builder()
                            .connectString(servers)
                            .sessionTimeoutMs(LASTING_SESSION_MILLIS)
                            .connectionTimeoutMs(LASTING_SESSION_MILLIS)
                            .retryPolicy(new RetryForever(50))
                            .build();
            client.getConnectionStateListenable().addListener((_, state) -> states.add(state));
            client.start();
            clients.add(client);
        }
        clients.getFirst().create().creatingParentsIfNeeded().forPath(COUNTER, bytes(0));
        cache = CuratorCache.build(clients.getLast(), "/recipes");
        cache.start();
        leader = latch(clients.getFirst());
        leader.await();
        leader.addListener(
                new LeaderLatchListener() {
                    @Override
                    public void isLeader() {
                        // It already leads.
                    }

                    @Override
                    public void notLeader() {
                        var _ = lostLeaderships.incrementAndGet();
                    }
                });
        next = latch(clients.getLast());
        for (CuratorFramework client : clients) {
            threads.add(Thread.ofPlatform().name("recipes").start(() -> count(client)));
        }
    }

    private static LeaderLatch latch(CuratorFramework client) throws Exception {
        var latch = new LeaderLatch(client, "/latch");
        latch.start();
        return latch;
    }

    private static byte[] bytes(int number) {
        return Integer.toString(number).getBytes(StandardCharsets.UTF_8);
    }

    /// Increments the counter under the lock.
    private void count(CuratorFramework client) {
        var lock = new InterProcessMutex(client, "/lock");
        try {
            while (!stopped) {
                lock.acquire();
                try {
                    assertEquals(1, holders.incrementAndGet(), "holders of the lock");
                    client.setData().forPath(COUNTER, bytes(turns.incrementAndGet()));
                    // The other application waits for the lock meanwhile.
                    Pause.millis(HOLD_MILLIS);
                    var _ = holders.decrementAndGet();
                } finally {
                    lock.release();
                }
            }
        } catch (Exception | AssertionError e) {
            failure = new IllegalStateException(e);
        }
    }

    /// Waits until the lock has been taken a few more times.
    void awaitTurns() throws InterruptedException {
        int before = turns.get();
        await("turns", () -> turns.get() > before + TURNS || failure != null);
    }

    private static void await(String what, Await.Condition condition) throws InterruptedException {
        Await.until(what, condition, TIMEOUT_SECONDS, () -> "");
    }

    /// Stops the applications and checks that every recipe has kept its guarantees.
    ///
    /// @param mayReconnect whether connections may have been lost; sessions never may
    void check(boolean mayReconnect) throws Exception {
        stopped = true;
        for (Thread thread : threads) {
            thread.join();
        }
        assertNull(failure);
        assertFalse(states.contains(ConnectionState.LOST), "a session has ended");
        if (!mayReconnect) {
            assertEquals(Set.of(ConnectionState.CONNECTED), states);
            assertEquals(0, lostLeaderships.get());
        }
        await("value in the cache", () -> cached().equals("" + turns.get()));
        await("one leader", () -> leader.hasLeadership() != next.hasLeadership());
        (leader.hasLeadership() ? leader : next).close();
        await("next leader", () -> leader.hasLeadership() || next.hasLeadership());
    }

    private String cached() {
        return cache.get(COUNTER)
                .map(znode -> new String(znode.getData(), StandardCharsets.UTF_8))
                .orElse("");
    }

    @Override
    public void close() throws InterruptedException {
        stopped = true;
        for (Thread thread : threads) {
            thread.join();
        }
        cache.close();
        clients.forEach(CuratorFramework::close);
    }
}
