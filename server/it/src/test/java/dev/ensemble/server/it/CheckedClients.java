package dev.ensemble.server.it;

import static dev.ensemble.server.testkit.TestClients.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.it.ClientHistory.Outcome;
import dev.ensemble.server.testkit.TestClients.Request;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// ZooKeeper clients that write and read while members fail, and check every reply.
///
/// Each client has a znode that only it writes, one write at a time, each retried until it is
/// acknowledged. The znode's version counts its writes: a version that is too low shows a lost
/// acknowledged write, and one that is too high shows a write that was applied twice. All clients
/// also increment one shared counter by conditional writes, and its value is compared with the
/// acknowledged increments. No session may see versions or zxids go back, whichever member it is
/// connected to.
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class CheckedClients implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CheckedClients.class);
    private static final String COUNTER = "/counter";
    private static final int PAUSE_MILLIS = 100;

    /// Pause of the first client: short enough that a fault often hits one of its requests, and
    /// long enough to leave the CPUs to the restarting members.
    private static final int SHORT_PAUSE_MILLIS = 2;

    private final List<CheckedClient> checkedClients = new ArrayList<>();
    private final AtomicLong increments = new AtomicLong();
    private final AtomicLong unknownIncrements = new AtomicLong();
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicLong lost = new AtomicLong();
    private final AtomicLong lostByPausing = new AtomicLong();
    private final CountDownLatch never = new CountDownLatch(1);
    private final ClientHistory history = new ClientHistory();
    private volatile boolean stopping;

    /// The first client hardly pauses. The others pause longer between writes, as most applications
    /// do.
    CheckedClients(int count, String servers) throws Exception {
        for (int i = 0; i < count; i++) {
            checkedClients.add(new CheckedClient(i, i == 0, servers));
        }
        checkedClients.forEach(Thread::start);
    }

    /// Writes and reads one znode, and checks the replies.
    private final class CheckedClient extends Thread {
        private final ZooKeeper client;
        private final long session;
        private final String path;
        private final String ephemeral;
        private final boolean hardlyPauses;
        private final ClientHistory.Session log = history.newSession();

        /// The range in which the znode's version must be.
        private int atLeast;

        private int atMost;
        private long lastZxid;
        private volatile @Nullable Throwable failure;

        CheckedClient(int number, boolean hardlyPauses, String servers) throws Exception {
            super("worker-" + number);
            this.hardlyPauses = hardlyPauses;
            client = connect(servers);
            path = "/worker-" + number;
            ephemeral = "/ephemeral-" + number;
            create(path, CreateMode.PERSISTENT);
            create(COUNTER, CreateMode.PERSISTENT);
            create(ephemeral, CreateMode.EPHEMERAL);
            session = client.getSessionId();
        }

        private void lost() {
            LOG.debug("{} has lost a request", getName());
            lost.incrementAndGet();
            if (!hardlyPauses) {
                lostByPausing.incrementAndGet();
            }
        }

        private void create(String node, CreateMode mode) throws Exception {
            retried(
                    () -> {
                        try {
                            byte[] zero = "0".getBytes(StandardCharsets.UTF_8);
                            return client.create(node, zero, ZooDefs.Ids.OPEN_ACL_UNSAFE, mode);
                        } catch (KeeperException.NodeExistsException _) {
                            return node; // Created by another client or an interrupted attempt.
                        }
                    },
                    () -> {});
        }

        /// Retries a request after a lost connection, the only error that a failing member may
        /// cause.
        private <T> T retried(Request<T> request, Runnable onLoss)
                throws KeeperException, InterruptedException {
            while (true) {
                try {
                    return request.send();
                } catch (KeeperException.ConnectionLossException _) {
                    lost();
                    onLoss.run();
                    // The client drops requests that arrive while it closes its connection.
                    assertFalse(never.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS));
                }
            }
        }

        @Override
        public void run() {
            try {
                while (!stopping) {
                    write();
                    pause();
                    read();
                    increment();
                    pause();
                }
            } catch (Throwable e) {
                failure = e;
            }
        }

        private void pause() throws InterruptedException {
            int millis = hardlyPauses ? SHORT_PAUSE_MILLIS : PAUSE_MILLIS;
            assertFalse(never.await(millis, TimeUnit.MILLISECONDS));
        }

        private void write() throws Exception {
            String value = Integer.toString(atMost);
            atMost++;
            // An interrupted write may have been applied, but not twice.
            Stat stat =
                    retried(
                            () -> recordedWrite(path, value, ClientHistory.ANY_VERSION),
                            () -> atMost++);
            assertTrue(
                    stat.getVersion() > atLeast,
                    () -> describe(stat) + ": an acknowledged write was lost");
            assertTrue(
                    stat.getVersion() <= atMost,
                    () -> describe(stat) + ": a write was applied twice");
            atLeast = stat.getVersion();
            atMost = stat.getVersion();
            acknowledged.incrementAndGet();
            seen(stat);
        }

        private Stat recordedWrite(String node, String value, int expected)
                throws KeeperException, InterruptedException {
            long start = System.nanoTime();
            try {
                Stat stat = client.setData(node, value.getBytes(StandardCharsets.UTF_8), expected);
                log.record(node, Outcome.WRITTEN, value, expected, stat.getVersion(), start);
                return stat;
            } catch (KeeperException e) {
                boolean rejected = e.code() == KeeperException.Code.BADVERSION;
                log.record(
                        node,
                        rejected ? Outcome.BAD_VERSION : Outcome.UNKNOWN,
                        value,
                        expected,
                        0,
                        start);
                throw e;
            }
        }

        /// Reads a znode, after a sync if other sessions write it too.
        private String recordedRead(String node, Stat stat)
                throws KeeperException, InterruptedException {
            long start = System.nanoTime();
            if (!node.equals(path)) {
                sync(client);
            }
            String value = new String(client.getData(node, false, stat), StandardCharsets.UTF_8);
            log.record(
                    node, Outcome.READ, value, ClientHistory.ANY_VERSION, stat.getVersion(), start);
            return value;
        }

        private void read() throws Exception {
            var stat = new Stat();
            retried(() -> recordedRead(path, stat), () -> {});
            assertEquals(
                    atLeast,
                    stat.getVersion(),
                    () -> describe(stat) + ": the client does not read its own write");
            seen(stat);
        }

        private void seen(Stat stat) {
            assertTrue(stat.getMzxid() >= lastZxid, () -> describe(stat) + ": the zxid went back");
            lastZxid = stat.getMzxid();
        }

        private String describe(Stat stat) {
            return path
                    + " has version "
                    + stat.getVersion()
                    + " of 0x"
                    + Long.toHexString(stat.getMzxid())
                    + "; acknowledged were "
                    + atLeast
                    + ", sent "
                    + atMost
                    + ", seen was 0x"
                    + Long.toHexString(lastZxid);
        }

        private void increment() throws Exception {
            var stat = new Stat();
            int next = Integer.parseInt(retried(() -> recordedRead(COUNTER, stat), () -> {})) + 1;
            try {
                recordedWrite(COUNTER, Integer.toString(next), stat.getVersion());
                increments.incrementAndGet();
            } catch (KeeperException.BadVersionException _) {
                // Another client was faster.
            } catch (KeeperException.ConnectionLossException _) {
                lost();
                unknownIncrements.incrementAndGet();
            }
        }

        private void check() throws Exception {
            Throwable found = failure;
            if (found != null) {
                throw new AssertionError(getName(), found);
            }
            assertEquals(session, client.getSessionId(), "the session of " + getName());
            Stat own = retried(() -> client.exists(ephemeral, false), () -> {});
            assertTrue(
                    own != null && own.getEphemeralOwner() == session,
                    () -> ephemeral + " has gone with its session: " + own);
        }

        /// Checks the values through another client, which is connected to one specific member.
        private void checkOn(ZooKeeper other, int member) throws Exception {
            Stat stat = other.exists(path, false);
            assertTrue(
                    stat.getVersion() >= atLeast && stat.getVersion() <= atMost,
                    () -> describe(stat) + ", on member " + member);
        }
    }

    private static void sync(ZooKeeper client) throws KeeperException, InterruptedException {
        var result = new ArrayBlockingQueue<Integer>(1);
        client.sync("/", (code, _, _) -> result.add(code), null);
        var code = KeeperException.Code.get(result.take());
        if (code != KeeperException.Code.OK) {
            throw KeeperException.create(code);
        }
    }

    /// Returns every write and read of the clients, once [#stopAndCheck] has stopped them.
    List<ClientHistory.Request> history() {
        return history.requests();
    }

    /// Waits until this many more writes are acknowledged, or a client has found an error.
    void awaitWrites(MemberProcesses members, int count) throws InterruptedException {
        long enough = acknowledged.get() + count;
        members.await("acknowledged writes", () -> acknowledged.get() >= enough || haveFailed());
    }

    /// Stops a member by SIGTERM, and waits for writes without it. Only the clients of this member
    /// may lose their connections.
    void terminate(MemberProcesses members, int id, int writes) throws Exception {
        var before = new HashMap<Integer, Set<String>>();
        for (int other : members.ids()) {
            if (other != id) {
                before.put(other, members.sessionConnections(other));
            }
        }
        assertEquals(0, members.terminate(id));
        awaitWrites(members, writes);
        for (var each : before.entrySet()) {
            var ended = new HashSet<>(each.getValue());
            ended.removeAll(members.sessionConnections(each.getKey()));
            assertEquals(
                    Set.of(),
                    ended,
                    () -> "connections to member " + each.getKey() + "\n" + members.logs());
        }
    }

    /// Returns the number of acknowledged writes.
    long acknowledged() {
        return acknowledged.get();
    }

    /// Returns the number of requests whose connection was lost.
    long lost() {
        return lost.get();
    }

    /// Returns the number of lost requests of clients that pause.
    long lostByPausing() {
        return lostByPausing.get();
    }

    /// Returns whether any client has found an error.
    boolean haveFailed() {
        return checkedClients.stream().anyMatch(checkedClient -> checkedClient.failure != null);
    }

    /// Stops the load, and compares the acknowledged writes with the data of every member.
    void stopAndCheck(MemberProcesses members) throws Exception {
        stopping = true;
        for (CheckedClient checkedClient : checkedClients) {
            checkedClient.join(TimeUnit.SECONDS.toMillis(300));
            assertTrue(!checkedClient.isAlive(), () -> checkedClient.getName() + " waits for ever");
        }
        for (CheckedClient checkedClient : checkedClients) {
            checkedClient.check();
        }
        for (int id : members.ids()) {
            try (ZooKeeper client = connect(members.clientPort(id))) {
                sync(client);
                for (CheckedClient checkedClient : checkedClients) {
                    checkedClient.checkOn(client, id);
                }
                long count =
                        Long.parseLong(
                                new String(
                                        client.getData(COUNTER, false, null),
                                        StandardCharsets.UTF_8));
                assertTrue(
                        count >= increments.get()
                                && count <= increments.get() + unknownIncrements.get(),
                        () ->
                                "the counter is "
                                        + count
                                        + "; acknowledged were "
                                        + increments
                                        + ", unknown are "
                                        + unknownIncrements);
            }
        }
    }

    @Override
    public void close() {
        stopping = true;
        try {
            for (CheckedClient checkedClient : checkedClients) {
                checkedClient.client.close();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
