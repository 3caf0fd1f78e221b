package dev.ensemble.server.it;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.testkit.TestClients;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;

/// Clients fill the tree of members with a small heap. No member runs out of memory.
@Timeout(1800)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class FullHeapIT {
    private static final List<String> SMALL_HEAP =
            List.of("-Xmx96m", "-XX:-UseSerialGC", "-XX:+UseG1GC", "-XX:+ExitOnOutOfMemoryError");

    @TempDir Path directory;

    private final Deque<String> paths = new ArrayDeque<>();
    private int created;

    @Test
    void fullTreeRejectsGrowthAndRecoversWithoutARestart() throws Exception {
        try (var members = new MemberProcesses(directory, 3, SMALL_HEAP)) {
            members.startAll().awaitAllSynced();
            int leader = members.awaitLeader();
            int follower = leader % 3 + 1;
            try (ZooKeeper client = TestClients.connect(members.connectString())) {
                // Each of these values takes a whole region of G1.
                fill(client, 10, 530_000);
                members.awaitStatus(
                        follower,
                        "reports a full tree",
                        status ->
                                status.get("tree") instanceof Map<?, ?> tree
                                        && Boolean.TRUE.equals(tree.get("full")));
                assertTrue(
                        members.get(follower, "/commands/mntr")
                                .body()
                                .contains("tree_used_percent"));
                try (ZooKeeper newcomer = TestClients.connect(members.connectString())) {
                    assertEquals(
                            530_000,
                            TestClients.retried(
                                            () -> newcomer.getData(paths.getFirst(), false, null))
                                    .length);
                }
                deleteHalf(client);
                fill(client, 50_000, 0);

                // The follower returns with a full tree, and must replace it by another full one.
                members.kill(follower);
                members.configure(leader, "snapshotSizeFactor=0\n");
                for (int round = 0; round < 3; round++) {
                    deleteHalf(client);
                    fill(client, 10, 100_000);
                }
                members.start(follower);
                members.awaitAllSynced();
                assertTrue(
                        Files.readString(members.logFile(follower))
                                .contains("snapshot loaded from disk"));
                members.ids()
                        .forEach(id -> assertTrue(members.process(id).isAlive(), "member " + id));

                members.kill(1, 2, 3);
                members.startAll().awaitAllSynced();
                for (String path : paths) {
                    assertNotNull(TestClients.retried(() -> client.exists(path, false)));
                }
                deleteHalf(client);
                fill(client, 10, 1_000_000);
            }
            members.ids().forEach(id -> assertTrue(members.process(id).isAlive(), "member " + id));
        }
    }

    private void fill(ZooKeeper client, int nameBytes, int dataBytes) throws Exception {
        int before = paths.size();
        while (create(client, "/" + "n".repeat(nameBytes) + created++, dataBytes)) {
            assertTrue(paths.size() < 2000, "no write was rejected");
        }
        assertTrue(paths.size() > before + 5, "only " + (paths.size() - before) + " writes passed");
    }

    private boolean create(ZooKeeper client, String path, int dataBytes) throws Exception {
        try {
            TestClients.retried(() ->
                    client.create(
                            path,
                            new byte[dataBytes],
                            ZooDefs.Ids.OPEN_ACL_UNSAFE,
                            CreateMode.PERSISTENT));
        } catch (KeeperException.QuotaExceededException _) {
            return false;
        } catch (KeeperException.NodeExistsException _) {
            // The reply to an earlier attempt was lost.
        }
        return paths.add(path);
    }

    private void deleteHalf(ZooKeeper client) throws Exception {
        for (int left = paths.size() / 2; left > 0; left--) {
            String path = paths.removeFirst();
            TestClients.retried(() -> {
                if (client.exists(path, false) != null) {
                    client.delete(path, -1);
                }
                return true;
            });
        }
    }
}
