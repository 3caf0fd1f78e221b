package dev.ensemble.server.it;

import static dev.ensemble.server.testkit.TestClients.LASTING_SESSION_MILLIS;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.cache.ChildData;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.nodes.GroupMember;
import org.apache.curator.framework.recipes.nodes.PersistentNode;
import org.apache.curator.framework.recipes.queue.DistributedQueue;
import org.apache.curator.framework.recipes.queue.QueueBuilder;
import org.apache.curator.framework.recipes.queue.QueueConsumer;
import org.apache.curator.framework.recipes.queue.QueueSerializer;
import org.apache.curator.framework.recipes.queue.SimpleDistributedQueue;
import org.apache.curator.framework.recipes.shared.SharedCount;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryForever;
import org.apache.curator.retry.RetryNTimes;
import org.apache.curator.x.discovery.ServiceDiscovery;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.curator.x.discovery.ServiceInstance;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// Runs all of Curator's recipes at once on three real processes, which are killed and restarted
/// one after the other. Each recipe must keep its guarantees, and sessions outlive the kills.
@Timeout(1800)
final class CuratorRecipesIT {
    static final int ROUNDS = 20;

    @TempDir Path directory;

    @Test
    void recipesKeepTheirGuaranteesWhileMembersAreKilled() throws Exception {
        try (var members = new MemberProcesses(directory, 3).startAll();
                ExecutorService threads = Executors.newCachedThreadPool();
                CuratorFramework one = curator(members);
                CuratorFramework two = curator(members)) {
            int leader = members.awaitLeader();
            var underWay = new CountDownLatch(5 * ROUNDS / 2);
            List<Callable<Void>> recipes =
                    List.of(
                            () -> CuratorLocks.mutex(threads, one, two, underWay),
                            () -> CuratorLocks.readWriteLock(threads, one, two, underWay),
                            () -> CuratorLocks.semaphore(threads, one, two, underWay),
                            () -> CuratorLocks.selector(one, two),
                            () -> CuratorLocks.latch(one, two),
                            () -> CuratorLocks.barrier(threads, one, two),
                            () -> CuratorLocks.doubleBarrier(threads, one, two),
                            () -> cache(members, one, two, underWay),
                            () -> node(members, one, two),
                            () -> counts(one, two, underWay),
                            () -> queue(members, one, two),
                            () -> discovery(members, one, two),
                            () -> simpleQueue(one, two),
                            () -> group(members, one, two));
            List<Future<Void>> running = new ArrayList<>();
            for (Callable<Void> recipe : recipes) {
                running.add(threads.submit(recipe));
            }
            underWay.await();
            members.kill(leader);
            members.start(leader);
            members.awaitAllSynced();
            int next = members.awaitLeader();
            int follower = members.ids().stream().filter(id -> id != next).findFirst().get();
            members.kill(follower);
            members.start(follower);
            for (Future<Void> each : running) {
                each.get();
            }
        }
    }

    /// One client's cache must end with exactly the values that the other client has written.
    private static Void cache(
            MemberProcesses members,
            CuratorFramework one,
            CuratorFramework two,
            CountDownLatch underWay)
            throws Exception {
        try (CuratorCache cache = CuratorCache.build(two, "/cache")) {
            cache.start();
            Map<String, String> written = new HashMap<>();
            one.create().orSetData().forPath("/cache", bytes(""));
            for (int i = 0; i < 2 * ROUNDS; i++) {
                String path = "/cache/n" + i % 7;
                if (i % 5 == 4 && written.containsKey(path)) {
                    one.delete().quietly().forPath(path);
                    written.remove(path);
                } else {
                    one.create().orSetData().forPath(path, bytes("v" + i));
                    written.put(path, "v" + i);
                }
                underWay.countDown();
            }
            written.put("/cache", "");
            members.await(
                    "cache as written",
                    () -> {
                        Map<String, String> held = new HashMap<>();
                        cache.stream().forEach(data -> hold(held, data));
                        return held.equals(written);
                    });
        }
        return null;
    }

    private static void hold(Map<String, String> held, ChildData data) {
        held.put(data.getPath(), text(data.getData()));
    }

    /// A persistent node must be recreated after another client has deleted it.
    private static Void node(MemberProcesses members, CuratorFramework one, CuratorFramework two)
            throws Exception {
        try (var node =
                new PersistentNode(one, CreateMode.EPHEMERAL, false, "/node", bytes("here"))) {
            node.start();
            assertTrue(node.waitForInitialCreate(120, TimeUnit.SECONDS));
            for (int i = 0; i < 3; i++) {
                two.delete().quietly().forPath("/node");
                members.await("node again", () -> isThere(two, "/node"));
            }
        }
        return null;
    }

    /// A counter that is set only if it has not changed meanwhile, and one that is only
    /// incremented.
    private static Void counts(CuratorFramework one, CuratorFramework two, CountDownLatch underWay)
            throws Exception {
        var added = new DistributedAtomicLong(two, "/added", new RetryNTimes(1000, 10));
        int changed = 0;
        try (var count = new SharedCount(one, "/count", 0)) {
            count.start();
            for (int i = 0; i < ROUNDS; i++) {
                if (count.trySetCount(count.getVersionedValue(), count.getCount() + 1)) {
                    changed++;
                }
                assertTrue(added.increment().succeeded());
                underWay.countDown();
            }
            // After a lost reply the client retried the write, which the server then rejected.
            int last = toInt(two.getData().forPath("/count"));
            assertTrue(last >= changed && last <= ROUNDS, changed + " sets made " + last);
        }
        assertTrue(added.get().postValue() >= ROUNDS, "increments were lost");
        return null;
    }

    private static int toInt(byte[] data) {
        return ByteBuffer.wrap(data).getInt();
    }

    /// Records each item that it takes from the queue.
    private static final class Taken implements QueueConsumer<String> {
        private final Set<String> items = new ConcurrentSkipListSet<>();

        @Override
        public void consumeMessage(String message) {
            items.add(message);
        }

        @Override
        public void stateChanged(CuratorFramework client, ConnectionState state) {
            // The queue recovers by itself.
        }
    }

    private static final class Text implements QueueSerializer<String> {
        @Override
        public byte[] serialize(String item) {
            return bytes(item);
        }

        @Override
        public String deserialize(byte[] bytes) {
            return text(bytes);
        }
    }

    /// Every item that is put into the queue must come out. Curator locks an item with an ephemeral
    /// znode, and retries the request after a lost connection. If the first request had succeeded,
    /// Curator mistakes its own lock for that of another consumer, and leaves the item alone as
    /// long as the session lives. So each lost connection may leave one item behind, with any
    /// server.
    private static Void queue(MemberProcesses members, CuratorFramework one, CuratorFramework two)
            throws Exception {
        var taken = new Taken();
        var lost = new AtomicInteger();
        two.getConnectionStateListenable()
                .addListener((_, state) -> {
                    if (state == ConnectionState.SUSPENDED) {
                        lost.incrementAndGet();
                    }
                });
        try (DistributedQueue<String> in =
                        QueueBuilder.builder(one, null, new Text(), "/items").buildQueue();
                DistributedQueue<String> out =
                        QueueBuilder.builder(two, taken, new Text(), "/items")
                                .lockPath("/item-locks")
                                .buildQueue()) {
            in.start();
            out.start();
            Set<String> put = new ConcurrentSkipListSet<>();
            for (int i = 0; i < ROUNDS; i++) {
                in.put("item-" + i);
                put.add("item-" + i);
            }
            members.await(
                    "items taken",
                    () -> {
                        List<?> left = children(two, "/items");
                        List<?> locked = children(two, "/item-locks");
                        return taken.items.size() == ROUNDS - left.size()
                                && left.size() <= lost.get()
                                && locked.containsAll(left);
                    });
            assertTrue(
                    put.containsAll(taken.items),
                    "the queue returned items that were never put into it");
        }
        return null;
    }

    /// A consumer retries its delete after a lost connection. If the item is gone, Curator
    /// attributes it to another consumer, so each loss may cost one item.
    private static Void simpleQueue(CuratorFramework from, CuratorFramework to) throws Exception {
        var lost = new AtomicInteger();
        to.getConnectionStateListenable()
                .addListener((_, state) -> {
                    if (state == ConnectionState.SUSPENDED) {
                        lost.incrementAndGet();
                    }
                });
        var producer = new SimpleDistributedQueue(from, "/queue");
        var consumer = new SimpleDistributedQueue(to, "/queue");
        int items = 2 * ROUNDS;
        Set<String> taken = new ConcurrentSkipListSet<>();
        for (int i = 0; i < items; i++) {
            assertTrue(producer.offer(bytes("item-" + i)));
            if (i % 2 == 1) {
                taken.add(text(consumer.take()));
            }
        }
        to.sync().forPath("/queue");
        for (byte[] next = consumer.poll(); next != null; next = consumer.poll()) {
            taken.add(text(next));
        }
        int count = taken.size();
        assertTrue(count <= items && count >= items - lost.get(), count + " of " + items);
        from.sync().forPath("/queue");
        assertEquals(List.of(), from.getChildren().forPath("/queue"));
        return null;
    }

    private static Void discovery(
            MemberProcesses members, CuratorFramework one, CuratorFramework two) throws Exception {
        ServiceInstance<Void> service =
                ServiceInstance.<Void>builder().name("shop").address("127.0.0.1").port(80).build();
        try (ServiceDiscovery<Void> here =
                        ServiceDiscoveryBuilder.builder(Void.class)
                                .client(one)
                                .basePath("/services")
                                .thisInstance(service)
                                .build();
                ServiceDiscovery<Void> there =
                        ServiceDiscoveryBuilder.builder(Void.class)
                                .client(two)
                                .basePath("/services")
                                .build()) {
            here.start();
            there.start();
            members.await(
                    "service found",
                    () -> ask(() -> there.queryForInstances("shop").size()).equals(1));
            here.unregisterService(service);
            members.await(
                    "service gone",
                    () -> ask(() -> there.queryForInstances("shop").size()).equals(0));
        }
        return null;
    }

    private static Void group(MemberProcesses members, CuratorFramework one, CuratorFramework two)
            throws Exception {
        try (var first = new GroupMember(one, "/group", "first")) {
            first.start();
            try (var second = new GroupMember(two, "/group", "second")) {
                second.start();
                members.await("both", () -> first.getCurrentMembers().size() == 2);
            }
            members.await("one", () -> first.getCurrentMembers().size() == 1);
        }
        return null;
    }

    private static boolean isThere(CuratorFramework client, String path) {
        return ask(() -> client.checkExists().forPath(path) != null).equals(true);
    }

    private static List<?> children(CuratorFramework client, String path) {
        return ask(() -> client.getChildren().forPath(path)) instanceof List<?> names
                ? names
                : List.of();
    }

    /// Returns the result; false while the znode does not exist.
    private static Object ask(Callable<Object> question) {
        try {
            return question.call();
        } catch (KeeperException.NoNodeException _) {
            return false;
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    private static CuratorFramework curator(MemberProcesses members) {
        CuratorFramework client =
                CuratorFrameworkFactory.builder()
                        .connectString(members.connectString())
                        .sessionTimeoutMs(LASTING_SESSION_MILLIS)
                        .connectionTimeoutMs(LASTING_SESSION_MILLIS)
                        .retryPolicy(new RetryForever(50))
                        .build();
        client.start();
        return client;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String text(byte[] data) {
        return new String(data, StandardCharsets.UTF_8);
    }
}
