package dev.ensemble.server.it;

import static dev.ensemble.server.TestClients.connect;
import static dev.ensemble.server.TestClients.retried;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.FreePorts;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.tool.CommandRun;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/// Changes the membership as ZooKeeper's users do: by editing `server.N` lines and restarting.
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
@Timeout(1800)
final class EditedMembersIT {
    private static final String REMEDY = "ensemble admin apply-members";

    @TempDir Path directory;

    @Test
    void standaloneServerGrowsToThreeMembers() throws Exception {
        try (var members = new MemberProcesses(directory, 3)) {
            edit(members, 1, text -> text.replaceAll("(?m)^server\\..*$", ""));
            members.start(1);
            createZnode(members, 1);
            assertEquals(0, members.terminate(1));

            members.configure(1, "");
            members.startAll().awaitAllSynced();
            members.kill(1);
            assertZnodeExists(members, 2);
            assertFalse(members.logs().contains(REMEDY), members::logs);
        }
    }

    @Test
    void stoppedMembersMoveToNewAddresses() throws Exception {
        try (var members = new MemberProcesses(directory, 3)) {
            members.startAll().awaitAllSynced();
            createZnode(members, 1);
            members.kill(1, 2, 3);

            // The old addresses are unusable now: their ports are taken, and nobody replies there.
            int[] ports = FreePorts.take(3);
            var occupied = new ArrayList<ServerSocket>();
            try {
                for (int moved : members.ids()) {
                    occupied.add(
                            new ServerSocket(
                                    members.peerPort(moved), 1, InetAddress.getLoopbackAddress()));
                    for (int id : members.ids()) {
                        edit(
                                members,
                                id,
                                text ->
                                        text.replace(
                                                ":" + members.peerPort(moved) + ":",
                                                ":" + ports[moved - 1] + ":"));
                    }
                }
                members.startAll().awaitAllSynced();
            } finally {
                for (ServerSocket socket : occupied) {
                    socket.close();
                }
            }
            assertZnodeExists(members, 3);
            assertTrue(Files.readString(members.logFile(1)).contains(REMEDY), members::logs);

            int leader = members.awaitLeader();
            CommandRun atFollower = applyMembers(members, leader % 3 + 1);
            assertEquals(1, atFollower.code());
            assertTrue(
                    atFollower.output().contains("host of member " + leader), atFollower::output);
            assertEquals(
                    new CommandRun(0, "committed members: [1, 2, 3]\n"),
                    applyMembers(members, leader));
            members.awaitStatus(
                    leader,
                    "agrees with its file",
                    status -> !String.valueOf(status.get("warnings")).contains(REMEDY));
            assertEquals(
                    new CommandRun(
                            0, "feature level: " + QuorumConfig.HIGHEST_FEATURE_LEVEL + "\n"),
                    CommandRun.of(
                            "admin",
                            "raise-feature-level",
                            "--config",
                            members.configFile(leader).toString()));
        }
    }

    /// Member 1 knows only future addresses of the others, so they must find it by their files.
    @Test
    void memberMovesBeforeTheOthersWithTheFinalFile() throws Exception {
        try (var members = new MemberProcesses(directory, 3)) {
            members.startAll().awaitAllSynced();
            members.kill(1);
            int[] ports = FreePorts.take(3);
            for (int moved : members.ids()) {
                String old = ":" + members.peerPort(moved) + ":";
                for (int id : members.ids()) {
                    edit(members, id, text -> text.replace(old, ":" + ports[moved - 1] + ":"));
                }
            }
            members.start(1);
            members.await("member 1 at its new address", () -> members.isReady(1));
            createZnode(members, 1);
        }
    }

    @Test
    void memberIsReplacedByOneWithAnotherId() throws Exception {
        try (var members = new MemberProcesses(directory, 4, 3, List.of())) {
            for (int id = 1; id <= 3; id++) {
                members.start(id);
            }
            createZnode(members, 1);
            int leader = members.awaitLeader();
            int lost = leader % 3 + 1;
            members.kill(lost);

            members.start(4);
            edit(
                    members,
                    leader,
                    text -> text.replace(members.memberLine(lost), members.memberLine(4)));
            members.await("replacement", () -> applyMembers(members, leader).code() == 0);
            members.kill(lost % 3 + 1);
            createZnode(members, 4);
        }
    }

    private static CommandRun applyMembers(MemberProcesses members, int id) {
        return CommandRun.of(
                "admin",
                "apply-members",
                "--config",
                members.configFile(id).toString(),
                "--myid",
                "" + id);
    }

    private static void edit(MemberProcesses members, int id, UnaryOperator<String> change)
            throws IOException {
        Path file = members.configFile(id);
        Files.writeString(file, change.apply(Files.readString(file)));
    }

    private static void createZnode(MemberProcesses members, int id) throws Exception {
        try (ZooKeeper client = connect(members.clientPort(id))) {
            retried(() ->
                    client.create(
                            "/kept-",
                            new byte[0],
                            ZooDefs.Ids.OPEN_ACL_UNSAFE,
                            CreateMode.PERSISTENT_SEQUENTIAL));
        }
    }

    private static void assertZnodeExists(MemberProcesses members, int id) throws Exception {
        try (ZooKeeper client = connect(members.clientPort(id))) {
            assertNotNull(retried(() -> client.exists("/kept-0000000000", false)));
        }
    }
}
