package dev.ensemble.server.it;

import static dev.ensemble.server.testkit.TestClients.LASTING_SESSION_MILLIS;
import static dev.ensemble.server.testkit.TestClients.retried;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.store.SmallVolume;
import dev.ensemble.server.testkit.TestEffort;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The volumes of all members are filled while clients write. No member stops, clients can still
/// delete, and the service recovers by itself once there is space.
@Timeout(1800)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class FullDiskIT {
    private static final int MEGABYTES = 256;
    private static final int ROUNDS = TestEffort.times(1);

    @TempDir Path directory;

    private final List<SmallVolume> volumes = new ArrayList<>();
    private int created;
    private int deleted;

    @Test
    void membersGoOnAfterFullDisksUnderLoad() throws Exception {
        try (var members = new MemberProcesses(directory, 3)) {
            try {
                for (int id : members.ids()) {
                    volumes.add(SmallVolume.mount(members.dataDir(id), MEGABYTES));
                }
                members.startAll().awaitAllSynced();
                for (int id : members.ids()) {
                    awaitReserve(members, id);
                }
                for (int round = 0; round < ROUNDS; round++) {
                    fillUnderLoad(members);
                    assertAllRun(members);
                    // A restarted member finds no space either.
                    int restarted = 1 + round % members.ids().size();
                    members.kill(restarted);
                    members.start(restarted);
                    members.await("a start on a full disk", () -> isServing(members));
                    for (SmallVolume volume : volumes) {
                        volume.empty();
                    }
                    try (ZooKeeper client = connect(members)) {
                        members.await("writes to pass again", () -> create(client) == Code.OK);
                    }
                    members.awaitAllSynced();
                    for (int id : members.ids()) {
                        awaitReserve(members, id);
                    }
                    assertAllRun(members);
                }
            } finally {
                members.kill(members.ids().toArray(Integer[]::new));
                for (SmallVolume volume : volumes) {
                    volume.close();
                }
            }
        }
    }

    private void fillUnderLoad(MemberProcesses members) throws Exception {
        try (ZooKeeper client = connect(members)) {
            for (int i = 0; i < 1000; i++) {
                members.await("a write", () -> create(client) == Code.OK);
            }
            Thread filling =
                    Thread.ofVirtual()
                            .start(() -> {
                                for (SmallVolume volume : volumes) {
                                    try {
                                        volume.fill();
                                    } catch (IOException e) {
                                        throw new UncheckedIOException(e);
                                    }
                                }
                            });
            members.await("growth to be refused", () -> create(client) == Code.QUOTAEXCEEDED);
            filling.join();
            // Waits until each member has tried to write a checkpoint, whatever the result.
            Map<Integer, String> before = states(members);
            members.await(
                    "states to be stored, or to wait",
                    () -> {
                        deletes(client);
                        for (int id : members.ids()) {
                            boolean waits =
                                    String.valueOf(field(members, id, "warnings"))
                                            .contains("cannot write a checkpoint");
                            if (!waits && state(members, id).equals(before.get(id))) {
                                return false;
                            }
                        }
                        return true;
                    });
            for (int i = 0; i < 100; i++) {
                deletes(client);
            }
        }
    }

    private static void assertAllRun(MemberProcesses members) {
        for (int id : members.ids()) {
            assertTrue(members.process(id).isAlive(), members::logs);
        }
    }

    private static Map<Integer, String> states(MemberProcesses members)
            throws InterruptedException {
        var states = new HashMap<Integer, String>();
        for (int id : members.ids()) {
            states.put(id, state(members, id));
        }
        return states;
    }

    private static String state(MemberProcesses members, int id) throws InterruptedException {
        return field(members, id, "zxid") instanceof Map<?, ?> zxids
                ? String.valueOf(zxids.get("state"))
                : "unknown";
    }

    private static Object field(MemberProcesses members, int id, String name)
            throws InterruptedException {
        Map<String, Object> status = members.status(id);
        Object value = status == null ? null : status.get(name);
        return value == null ? "unknown" : value;
    }

    private static boolean isServing(MemberProcesses members) throws InterruptedException {
        for (int id : members.ids()) {
            if (!List.of("leader", "follower").contains(field(members, id, "role"))) {
                return false;
            }
        }
        return true;
    }

    private static void awaitReserve(MemberProcesses members, int id) throws Exception {
        members.await(
                "the reserve of member " + id,
                () -> {
                    try (var files = Files.walk(members.dataDir(id))) {
                        return files.filter(file -> file.toString().contains("reserve.")).count()
                                == 2;
                    } catch (IOException | UncheckedIOException _) {
                        return false; // The reserve is being written.
                    }
                });
    }

    private Code create(ZooKeeper client) {
        try {
            client.create(
                    "/" + created,
                    new byte[100],
                    ZooDefs.Ids.OPEN_ACL_UNSAFE,
                    CreateMode.PERSISTENT);
        } catch (KeeperException.NodeExistsException _) {
            // The connection was lost before the reply.
        } catch (KeeperException e) {
            return e.code();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
        created++;
        return Code.OK;
    }

    /// Deletes one more znode. The leader may change meanwhile, but a delete is never rejected.
    private void deletes(ZooKeeper client) {
        String path = "/" + deleted++;
        try {
            var _ =
                    retried(() -> {
                        client.delete(path, -1);
                        return path;
                    });
        } catch (KeeperException.NoNodeException _) {
            // The connection was lost before the reply.
        } catch (KeeperException | InterruptedException e) {
            throw new AssertionError("delete of " + path, e);
        }
    }

    private static ZooKeeper connect(MemberProcesses members) throws IOException {
        return new ZooKeeper(members.connectString(), LASTING_SESSION_MILLIS, _ -> {});
    }
}
