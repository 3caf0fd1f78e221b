package dev.ensemble.server.it;

import static dev.ensemble.server.testkit.TestClients.connect;
import static dev.ensemble.server.testkit.TestClients.retried;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.process.ExitCode;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// A majority of the voters is permanently lost, and an operator recovers the ensemble from the
/// data of one member.
@Timeout(1800)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class QuorumLossRecoveryIT {
    @TempDir Path directory;

    @Test
    void oneSurvivorGoesOnAndTheOthersFollow() throws Exception {
        byte[] data = "kept".getBytes(StandardCharsets.UTF_8);
        try (var members = new MemberProcesses(directory, 3)) {
            for (int id : members.ids()) {
                members.configure(id, "ensembleId=orders\n");
            }
            members.startAll().awaitAllSynced();
            try (ZooKeeper client = connect(members.clientPort(1))) {
                for (int i = 0; i < 20; i++) {
                    client.create(
                            "/" + i, data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
                }
            }
            Map<?, ?> end = (Map<?, ?>) field(members, 1, "zxid");
            members.kill(1, 2, 3);
            members.deleteData(2);
            String decided = "2026-01-31.orders,1," + end.get("logged");

            // A member whose data is lost cannot be chosen.
            members.start(2, "--recovery", "other,2," + end.get("logged"));
            members.start(1, "--recovery", decided);
            members.await("member 1 to lead", () -> "leader".equals(field(members, 1, "role")));
            assertEquals(1, voters(members));
            try (ZooKeeper client = connect(members.clientPort(1))) {
                assertArrayEquals(data, client.getData("/19", false, null));
                client.create("/after", data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            }

            // A member that does not know of the recovery, and one with another recovery, connect
            // to no other member.
            members.start(3);
            members.await(
                    "member 3 to be refused",
                    () -> log(members, 3).contains("belongs to ensemble orders+2026-01-31.orders"));
            for (int id : List.of(2, 3)) {
                members.await(
                        "member " + id + " to look for a leader",
                        () -> "looking".equals(field(members, id, "role")));
            }

            members.kill(2, 3);
            members.deleteData(2);
            members.start(2, "--recovery", decided);
            members.start(3, "--recovery", decided);
            for (int id : List.of(2, 3)) {
                members.await(
                        "member " + id + " to follow",
                        () -> "learner".equals(field(members, id, "role")));
            }
            assertTrue(
                    Files.isDirectory(members.dataDir(3).resolve("data/aside.log.1")),
                    "the old data is kept");
            assertTrue(
                    String.valueOf(field(members, 3, "warnings"))
                            .contains("continues with the data of member 1 only"),
                    "it says why");
        }
    }

    /// Member 3 is stopped while the others elect several leaders, and then the others are lost. A
    /// client that lives throughout has seen zxids of epochs that member 3 does not know.
    @Test
    void aClientThatSawLaterEpochsIsServed() throws Exception {
        byte[] data = "kept".getBytes(StandardCharsets.UTF_8);
        try (var members = new MemberProcesses(directory, 3)) {
            for (int id : members.ids()) {
                members.configure(id, "ensembleId=orders\n");
            }
            members.startAll().awaitAllSynced();
            try (ZooKeeper client = connect(members.connectString())) {
                client.create("/a", data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
                long created = client.exists("/a", false).getCzxid();
                members.awaitStatus(
                        3,
                        "has the znode",
                        status ->
                                status.get("zxid") instanceof Map<?, ?> zxids
                                        && Long.decode("" + zxids.get("synced")) >= created);
                members.kill(3);
                for (int round = 0; round < 3; round++) {
                    int leader = members.awaitLeader();
                    members.kill(leader);
                    members.start(leader);
                    retried(() -> client.setData("/a", data, -1));
                }
                members.kill(1, 2);
                members.start(3, "--recovery", "once,3,0x" + Long.toHexString(created));
                retried(() -> client.setData("/a", data, -1));
                client.create("/b", data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
            }
        }
    }

    @Test
    void aWrongDecisionEndsTheStart() throws Exception {
        try (var members = new MemberProcesses(directory, 3)) {
            members.start(1, "--recovery", "once,1,7");
            assertEquals(ExitCode.INVALID_INVOCATION.number(), members.exitCode(1));
            members.start(2, "--recovery", "once,1,0x7");
            assertEquals(ExitCode.INVALID_INVOCATION.number(), members.exitCode(2));
            assertTrue(log(members, 1).contains("must be ID,MYID,0xZXID"));
            assertTrue(log(members, 2).contains("needs the key ensembleId"));
        }
    }

    private static Object field(MemberProcesses members, int id, String name)
            throws InterruptedException {
        Map<String, Object> status = members.status(id);
        Object value = status == null ? null : status.get(name);
        return value == null ? "unknown" : value;
    }

    private static String log(MemberProcesses members, int id) {
        try {
            return Files.readString(members.logFile(id));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static int voters(MemberProcesses members) throws InterruptedException {
        return field(members, 1, "configuration") instanceof Map<?, ?> configuration
                        && configuration.get("members") instanceof List<?> all
                ? all.size()
                : 0;
    }
}
