package dev.ensemble.server.it;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.testkit.TestEffort;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Two clients contend for the same ephemeral, as a lock. The owner is connected to a member that
/// is cut off from the others, but not from its client. The owner must be notified before the other
/// client gets the lock.
///
/// `-Densemble.lockRounds=N` on Maven's command line runs N rounds.
@Timeout(3600)
final class LockOwnerIT {
    private static final Logger LOG = LoggerFactory.getLogger(LockOwnerIT.class);
    private static final String LOCK = "/lock";
    private static final int OWNER_TIMEOUT_MILLIS = 6000;
    private static final int RIVAL_TIMEOUT_MILLIS = 60_000;

    @TempDir Path directory;

    /// A client that considers its session alive until it learns that its connection is lost.
    private static final class Client implements AutoCloseable {
        private final CountDownLatch connected = new CountDownLatch(1);
        private final CountDownLatch told = new CountDownLatch(1);
        private final ZooKeeper zooKeeper;

        Client(String address, int timeoutMillis) throws Exception {
            zooKeeper =
                    new ZooKeeper(
                            address,
                            timeoutMillis,
                            event -> {
                                if (event.getState() == Watcher.Event.KeeperState.SyncConnected) {
                                    connected.countDown();
                                } else {
                                    told.countDown();
                                }
                            });
            assertTrue(connected.await(300, TimeUnit.SECONDS), "no connection to " + address);
        }

        boolean isTold() {
            return told.getCount() == 0;
        }

        boolean tryLock() throws InterruptedException {
            try {
                zooKeeper.create(
                        LOCK, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
                return true;
            } catch (KeeperException.NodeExistsException _) {
                return false;
            } catch (KeeperException e) {
                throw new AssertionError("the create failed", e);
            }
        }

        @Override
        public void close() {
            try {
                zooKeeper.close();
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Test
    void theOwnerIsToldBeforeAnotherClientGetsTheLock() throws Exception {
        int rounds = Integer.getInteger("ensemble.lockRounds", TestEffort.times(2));
        try (var network = new FaultyNetwork(directory, 3);
                var members = new MemberProcesses(directory, 3, network)) {
            network.start(members);
            members.startAll().awaitAllSynced();
            for (int round = 1; round <= rounds; round++) {
                int leader = members.awaitLeader();
                int cutOff = round % 2 == 0 ? leader : leader % 3 + 1;
                play(round, cutOff, members, network);
                network.heal();
                members.awaitAllSynced();
            }
        }
    }

    private static void play(int round, int cutOff, MemberProcesses members, FaultyNetwork network)
            throws Exception {
        int other = cutOff % 3 + 1;
        int third = other % 3 + 1;
        try (var owner = new Client(address(members, cutOff), OWNER_TIMEOUT_MILLIS);
                var rival =
                        new Client(
                                address(members, other) + "," + address(members, third),
                                RIVAL_TIMEOUT_MILLIS)) {
            members.await("the owner's lock", owner::tryLock);
            for (int id : new int[] {other, third}) {
                network.silence(cutOff, id);
                network.silence(id, cutOff);
            }
            members.await("the rival's lock", rival::tryLock);
            assertTrue(
                    owner.isTold(),
                    "round " + round + ": the owner at member " + cutOff + " still believes");
            LOG.info("round {}: member {} was cut off", round, cutOff);
            network.heal();
        }
    }

    private static String address(MemberProcesses members, int id) {
        return "127.0.0.1:" + members.clientPort(id);
    }
}
