package dev.ensemble.server.it;

import static dev.ensemble.server.testkit.TestClients.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/// The configuration of three processes changes while they run: each reports when the new values
/// are in use, and clients notice nothing.
@Timeout(1800)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class MemberConfigReloadIT {
    @TempDir Path directory;

    @Test
    void runningMembersApplyAChangedFile() throws Exception {
        try (var members = new MemberProcesses(directory, 3).startAll()) {
            members.awaitAllSynced();
            try (ZooKeeper client = connect(members.connectString())) {
                client.create("/e", new byte[1], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
                long session = client.getSessionId();
                long opened = Objects.requireNonNull(client.exists("/e", false)).getCzxid();
                Map<Integer, Object> before = new HashMap<>();
                for (int id : members.ids()) {
                    before.put(id, Objects.requireNonNull(members.status(id)).get("configHash"));
                    members.configure(id, "maxClientCnxns=33\nlog.retainHours=1\ntickTime=501\n");
                }
                for (int id : members.ids()) {
                    members.awaitStatus(
                            id,
                            "has the new limit and not the new tick",
                            status ->
                                    "{waiting=[tickTime], refused=null}"
                                            .equals("" + status.get("file")));
                    assertNotEquals(
                            before.get(id),
                            Objects.requireNonNull(members.status(id)).get("configHash"));
                    assertTrue(
                            members.get(id, "/commands/configuration").body().contains("33"),
                            "in effect");
                    members.configure(id, "");
                }
                for (int id : members.ids()) {
                    members.awaitStatus(
                            id,
                            "goes by the old file again",
                            status -> Objects.equals(before.get(id), status.get("configHash")));
                }
                assertEquals(session, client.getSessionId());
                assertEquals(opened, Objects.requireNonNull(client.exists("/e", false)).getCzxid());
            }
        }
    }
}
