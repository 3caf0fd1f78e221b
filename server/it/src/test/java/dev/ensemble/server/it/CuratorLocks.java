package dev.ensemble.server.it;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.barriers.DistributedBarrier;
import org.apache.curator.framework.recipes.barriers.DistributedDoubleBarrier;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderSelector;
import org.apache.curator.framework.recipes.leader.LeaderSelectorListenerAdapter;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.framework.recipes.locks.Lease;
import org.apache.curator.framework.state.ConnectionState;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// Curator's recipes in which two clients wait for each other: locks, leaders and barriers.
final class CuratorLocks {
    private static final int ROUNDS = CuratorRecipesIT.ROUNDS;

    private CuratorLocks() {}

    /// Both clients read and write a counter without any protection except the lock.
    static Void mutex(
            ExecutorService threads,
            CuratorFramework one,
            CuratorFramework two,
            CountDownLatch underWay)
            throws Exception {
        one.create().forPath("/counter", bytes("0"));
        List<Callable<Void>> users = new ArrayList<>();
        for (CuratorFramework client : List.of(one, two)) {
            users.add(() -> {
                var lock = new InterProcessMutex(client, "/lock");
                for (int i = 0; i < ROUNDS; i++) {
                    lock.acquire();
                    try {
                        int count = Integer.parseInt(text(client.getData().forPath("/counter")));
                        client.setData().forPath("/counter", bytes("" + (count + 1)));
                    } finally {
                        lock.release();
                    }
                    underWay.countDown();
                }
                return null;
            });
        }
        all(threads, users);
        assertEquals("" + 2 * ROUNDS, text(one.getData().forPath("/counter")));
        return null;
    }

    /// Changes a pair of values in two steps under the write lock; under the read lock the values
    /// must always match.
    static Void readWriteLock(
            ExecutorService threads,
            CuratorFramework one,
            CuratorFramework two,
            CountDownLatch underWay)
            throws Exception {
        one.create().creatingParentsIfNeeded().forPath("/rw/a", bytes("0"));
        one.create().forPath("/rw/b", bytes("0"));
        Callable<Void> writer =
                () -> {
                    var lock = new InterProcessReadWriteLock(one, "/rw-lock").writeLock();
                    for (int i = 1; i <= ROUNDS; i++) {
                        lock.acquire();
                        try {
                            one.setData().forPath("/rw/a", bytes("" + i));
                            one.setData().forPath("/rw/b", bytes("" + i));
                        } finally {
                            lock.release();
                        }
                        underWay.countDown();
                    }
                    return null;
                };
        Callable<Void> reader =
                () -> {
                    var lock = new InterProcessReadWriteLock(two, "/rw-lock").readLock();
                    for (int i = 0; i < ROUNDS; i++) {
                        lock.acquire();
                        try {
                            assertEquals(
                                    text(two.getData().forPath("/rw/a")),
                                    text(two.getData().forPath("/rw/b")));
                        } finally {
                            lock.release();
                        }
                    }
                    return null;
                };
        all(threads, List.of(writer, reader));
        assertEquals("" + ROUNDS, text(two.getData().forPath("/rw/b")));
        return null;
    }

    /// Three clients compete for two leases.
    static Void semaphore(
            ExecutorService threads,
            CuratorFramework one,
            CuratorFramework two,
            CountDownLatch underWay)
            throws Exception {
        var inside = new AtomicInteger();
        List<Callable<Void>> users = new ArrayList<>();
        for (CuratorFramework client : List.of(one, two, one)) {
            var semaphore = new InterProcessSemaphoreV2(client, "/semaphore", 2);
            users.add(() -> {
                for (int i = 0; i < ROUNDS; i++) {
                    Lease lease = semaphore.acquire();
                    try {
                        int now = inside.incrementAndGet();
                        assertTrue(now <= 2, now + " hold one of two leases");
                        client.checkExists().forPath("/");
                    } finally {
                        inside.decrementAndGet();
                        semaphore.returnLease(lease);
                    }
                    underWay.countDown();
                }
                return null;
            });
        }
        all(threads, users);
        return null;
    }

    /// Repeatedly takes the leadership for a moment, and fails if another client has it at the same
    /// time.
    private static final class LeadershipHolder extends LeaderSelectorListenerAdapter {
        private final AtomicInteger leaders;
        private final CountDownLatch turns = new CountDownLatch(4);

        private LeadershipHolder(AtomicInteger leaders) {
            this.leaders = leaders;
        }

        @Override
        public void takeLeadership(CuratorFramework client) throws Exception {
            if (leaders.incrementAndGet() == 1) {
                client.checkExists().forPath("/");
                turns.countDown();
            }
            leaders.decrementAndGet();
        }

        @Override
        public void stateChanged(CuratorFramework client, ConnectionState state) {
            // A session outlives its member, and so does its leadership.
            if (state == ConnectionState.LOST) {
                super.stateChanged(client, state);
            }
        }
    }

    static Void selector(CuratorFramework one, CuratorFramework two) throws Exception {
        var leaders = new AtomicInteger();
        var first = new LeadershipHolder(leaders);
        var second = new LeadershipHolder(leaders);
        try (var a = new LeaderSelector(one, "/selector", first);
                var b = new LeaderSelector(two, "/selector", second)) {
            a.autoRequeue();
            b.autoRequeue();
            a.start();
            b.start();
            assertTrue(first.turns.await(300, TimeUnit.SECONDS), "the first never leads");
            assertTrue(second.turns.await(300, TimeUnit.SECONDS), "the second never leads");
        }
        return null;
    }

    /// Leadership goes to the other client as soon as the first one gives it up.
    static Void latch(CuratorFramework one, CuratorFramework two) throws Exception {
        try (var second = new LeaderLatch(two, "/latch", "second")) {
            try (var first = new LeaderLatch(one, "/latch", "first")) {
                first.start();
                first.await();
                second.start();
                assertFalse(second.await(100, TimeUnit.MILLISECONDS));
            }
            assertTrue(second.await(300, TimeUnit.SECONDS));
        }
        return null;
    }

    static Void barrier(ExecutorService threads, CuratorFramework one, CuratorFramework two)
            throws Exception {
        var barrier = new DistributedBarrier(one, "/gate");
        barrier.setBarrier();
        var waiting =
                threads.submit(() ->
                        new DistributedBarrier(two, "/gate").waitOnBarrier(120, TimeUnit.SECONDS));
        one.sync().forPath("/gate");
        barrier.removeBarrier();
        assertTrue(waiting.get(), "the barrier was not removed");
        return null;
    }

    static Void doubleBarrier(ExecutorService threads, CuratorFramework one, CuratorFramework two)
            throws Exception {
        List<Callable<Void>> both = new ArrayList<>();
        for (CuratorFramework client : List.of(one, two)) {
            both.add(() -> {
                var barrier = new DistributedDoubleBarrier(client, "/barrier", 2);
                assertTrue(barrier.enter(300, TimeUnit.SECONDS), "the other client never came");
                assertTrue(barrier.leave(300, TimeUnit.SECONDS), "the other client never left");
                return null;
            });
        }
        all(threads, both);
        return null;
    }

    private static void all(ExecutorService threads, List<Callable<Void>> tasks) throws Exception {
        for (Future<Void> each : threads.invokeAll(tasks)) {
            each.get();
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String text(byte[] data) {
        return new String(data, StandardCharsets.UTF_8);
    }
}
