package dev.ensemble.server.it;

import static dev.ensemble.server.testkit.TestClients.LASTING_SESSION_MILLIS;
import static dev.ensemble.server.testkit.TestClients.connect;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.testkit.Reconfigs;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.admin.ZooKeeperAdmin;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// An observer in a process of its own joins and serves, and never votes until a ZooKeeper client's
/// reconfig makes it a voter; then it becomes an observer again.
///
/// [#observesAndVotesWhenPromoted] fails if `PeerConfig` counts observers as voters.
@Timeout(1800)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class ObserverIT {
    private static final int OBSERVER = 4;

    /// Number of checks that find no leader. An election takes less time than one of them.
    private static final int LOOKS = 100;

    @TempDir Path directory;

    @Test
    void observesAndVotesWhenPromoted() throws Exception {
        try (var members = new MemberProcesses(directory, OBSERVER, OBSERVER - 1, List.of())) {
            members.startAll();
            members.awaitLeader();
            reconfigure(members, "observer");
            awaitRole(members, "observer");
            awaitVoters(members, 3);
            try (ZooKeeper elsewhere = connect(members.clientPort(1));
                    ZooKeeper here = connect(members.clientPort(OBSERVER))) {
                servesReadsWritesAndWatches(elsewhere, here);
            }
            isNoQuorumWithOneVoter(members);
            reconfigure(members, "participant");
            awaitRole(members, "follower");
            awaitVoters(members, 4);
            isNeededOnceItVotes(members);
            reconfigure(members, "observer");
            awaitRole(members, "observer");
            awaitVoters(members, 3);
        }
    }

    private static void servesReadsWritesAndWatches(ZooKeeper elsewhere, ZooKeeper here)
            throws Exception {
        create(here, "/written-here", CreateMode.PERSISTENT);
        create(here, "/ephemeral", CreateMode.EPHEMERAL);
        var fired = new CountDownLatch(1);
        here.getData(
                "/written-here",
                event -> {
                    if (event.getType() == Watcher.Event.EventType.NodeDataChanged) {
                        fired.countDown();
                    }
                },
                null);
        byte[] data = "elsewhere".getBytes(StandardCharsets.UTF_8);
        elsewhere.sync("/", (_, _, _) -> {}, null);
        elsewhere.setData("/written-here", data, 0);
        assertTrue(fired.await(300, TimeUnit.SECONDS), "the watch has not fired");
        assertArrayEquals(data, here.getData("/written-here", false, new Stat()));
        assertEquals(
                here.getSessionId(), elsewhere.exists("/ephemeral", false).getEphemeralOwner());
    }

    private static void create(ZooKeeper client, String path, CreateMode mode) throws Exception {
        client.create(path, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, mode);
    }

    /// Two of three voters are stopped. The remaining voter and the observer are two of four
    /// members, and must not elect a leader.
    private static void isNoQuorumWithOneVoter(MemberProcesses members) throws Exception {
        members.kill(2, 3);
        for (int id : List.of(1, OBSERVER)) {
            members.awaitStatus(id, "without a leader", status -> !isServing(status));
        }
        var pause = new CountDownLatch(1);
        for (int look = 0; look < LOOKS; look++) {
            for (int id : List.of(1, OBSERVER)) {
                Map<String, Object> status = members.status(id);
                assertTrue(status == null || !isServing(status), () -> "serves: " + status);
            }
            assertFalse(pause.await(10, TimeUnit.MILLISECONDS));
        }
        members.start(2);
        members.start(3);
        members.awaitLeader();
        writes(members);
    }

    /// Three of four voters are a quorum. With two of them stopped no member serves, and the former
    /// observer completes the quorum as well as any other voter.
    private static void isNeededOnceItVotes(MemberProcesses members) throws Exception {
        int leader = members.awaitLeader();
        int other = leader == 1 ? 2 : 1;
        members.kill(other);
        writes(members);
        members.start(other);
        awaitRole(members, members.awaitLeader() == OBSERVER ? "leader" : "follower");
    }

    private static void writes(MemberProcesses members) throws Exception {
        try (ZooKeeper client = connect(members.clientPort(members.awaitLeader()))) {
            var written = new CompletableFuture<Integer>();
            client.create(
                    "/n",
                    new byte[0],
                    ZooDefs.Ids.OPEN_ACL_UNSAFE,
                    CreateMode.PERSISTENT_SEQUENTIAL,
                    (code, _, _, _) -> written.complete(code),
                    null);
            assertEquals(0, written.get(300, TimeUnit.SECONDS));
        }
    }

    private static boolean isServing(Map<String, Object> status) {
        return Boolean.TRUE.equals(status.get("serving"));
    }

    private static void reconfigure(MemberProcesses members, String role) throws Exception {
        String line = members.memberLine(OBSERVER) + ":" + role;
        String leader = "127.0.0.1:" + members.clientPort(members.awaitLeader());
        try (var admin = new ZooKeeperAdmin(leader, LASTING_SESSION_MILLIS, _ -> {})) {
            String after = Reconfigs.change(admin, line, null);
            assertTrue(after.contains(line), after);
        }
    }

    private static void awaitRole(MemberProcesses members, String role)
            throws InterruptedException {
        members.awaitStatus(
                OBSERVER,
                "as " + role,
                status -> role.equals(status.get("role")) && isServing(status));
    }

    /// Waits, since the status of a member lags slightly.
    private static void awaitVoters(MemberProcesses members, int voters)
            throws InterruptedException {
        members.await(
                voters + " voters",
                () -> {
                    Map<String, Object> status = members.status(members.awaitLeader());
                    return status != null
                            && status.get("quorum") instanceof Map<?, ?> quorum
                            && Integer.valueOf(voters).equals(quorum.get("configured"));
                });
    }
}
