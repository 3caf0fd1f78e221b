package dev.ensemble.server.it;

import static dev.ensemble.server.testkit.TestClients.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.admin.AdminToken;
import dev.ensemble.server.tool.CommandRun;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Takes a backup while clients write, and starts a new ensemble from it.
@Timeout(1800)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class BackupIT {
    /// Between the writes of the load.
    private static final int PAUSE_MILLIS = 20;

    @TempDir Path directory;

    private static void run(Path out, int expected, String... arguments) throws Exception {
        CommandRun run = CommandRun.of(arguments);
        Files.writeString(out, run.output());
        assertEquals(expected, run.code(), run::output);
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            return e.toString();
        }
    }

    @Test
    void aBackupUnderLoadBecomesANewEnsemble() throws Exception {
        Path file = directory.resolve("kept/orders.ensemble");
        Path report = directory.resolve("report");
        Path out = directory.resolve("out");
        // Acknowledged writes by zxid.
        Map<String, Long> acknowledged = new ConcurrentHashMap<>();
        try (var members =
                new MemberProcesses(Files.createDirectory(directory.resolve("old")), 3)) {
            members.startAll().awaitAllSynced();
            int leader = members.awaitLeader();
            int follower = leader == 1 ? 2 : 1;
            try (ZooKeeper client = connect(members.connectString());
                    ZooKeeper session = connect(members.connectString())) {
                create(client, "/load", CreateMode.PERSISTENT);
                create(session, "/mine", CreateMode.EPHEMERAL);
                var stop = new CountDownLatch(1);
                Thread load = Thread.ofPlatform().start(() -> load(client, acknowledged, stop));
                members.await("some load", () -> acknowledged.size() > 100);
                rejections(members, leader, follower);
                run(
                        out,
                        0,
                        "backup",
                        file.toString(),
                        "--config",
                        members.configFile(follower).toString(),
                        "--report",
                        report.toString());
                int then = acknowledged.size();
                members.await("more load", () -> acknowledged.size() > then + 50);
                stop.countDown();
                load.join();
            }
            assertPermitted(members, follower);
        }
        run(out, 0, "inspect", "backup", file.toString());
        assertTrue(read(out).contains("1 of them ephemeral"), () -> read(out));

        long zxid =
                Long.parseLong(
                        String.valueOf(JSON.std.mapFrom(read(report)).get("zxid")).substring(2),
                        16);
        assertTrue(acknowledged.values().stream().anyMatch(each -> each > zxid));
        try (var members =
                new MemberProcesses(
                        Files.createDirectory(directory.resolve("new")), 2, 1, List.of())) {
            run(
                    out,
                    0,
                    "restore",
                    file.toString(),
                    "--config",
                    members.configFile(1).toString(),
                    "--myid",
                    "1");
            // A backup never overwrites an existing file.
            run(
                    out,
                    3,
                    "restore",
                    file.toString(),
                    "--config",
                    members.configFile(1).toString(),
                    "--myid",
                    "1");
            members.start(1);
            members.await("member 1 to lead", () -> members.awaitLeader() == 1);
            assertGivesBackup(members, 1);
            members.start(2);
            members.await("an observer", () -> join(members, members.memberLine(2) + ":observer"));
            members.awaitStatus(
                    2,
                    "as observer",
                    status ->
                            "observer".equals(status.get("role"))
                                    && Boolean.TRUE.equals(status.get("serving")));
            assertGivesBackup(members, 2);
            members.await(
                    "another voter", () -> join(members, members.memberLine(2) + ":participant"));
            try (ZooKeeper client = connect(members.clientPort(2))) {
                client.sync("/", (_, _, _) -> {}, null);
                Map<String, Stat> found = new HashMap<>();
                for (String name : client.getChildren("/load", false)) {
                    found.put(name, client.exists("/load/" + name, false));
                }
                acknowledged.forEach((name, at) -> {
                    assertEquals(at <= zxid, found.containsKey(name), name + " of " + at);
                    if (at <= zxid) {
                        assertEquals(at, Objects.requireNonNull(found.get(name)).getCzxid());
                    }
                });
                found.values().forEach(each -> assertTrue(each.getCzxid() <= zxid));
                assertNull(client.exists("/mine", false), "its session is closed");
                create(client, "/load/after", CreateMode.PERSISTENT);
                Stat after = client.exists("/load/after", false);
                assertNotNull(after);
                assertTrue(after.getCzxid() > zxid);
            }
        }
    }

    /// A leader rejects the request if there are other voters. As the only voter it is the only
    /// member that is always in sync. Observers never reject it.
    private static void assertGivesBackup(MemberProcesses members, int id) throws Exception {
        HttpResponse<String> answer =
                members.send(
                        id,
                        "/v1/backup",
                        HttpRequest.newBuilder().header("Authorization", bearer(members, id)));
        assertEquals(200, answer.statusCode(), answer::body);
    }

    private static void load(
            ZooKeeper client, Map<String, Long> acknowledged, CountDownLatch stop) {
        try {
            for (int i = 0; !stop.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS); i++) {
                var stat = new Stat();
                client.create(
                        "/load/" + i,
                        new byte[100],
                        ZooDefs.Ids.OPEN_ACL_UNSAFE,
                        CreateMode.PERSISTENT,
                        stat);
                acknowledged.put("" + i, stat.getCzxid());
            }
        } catch (KeeperException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /// A caller without a token gets no backup, and a leader provides one only if the caller has no
    /// choice.
    private void rejections(MemberProcesses members, int leader, int follower) throws Exception {
        assertEquals(401, members.get(follower, "/v1/backup").statusCode());
        HttpResponse<String> led =
                members.send(
                        leader,
                        "/v1/backup",
                        HttpRequest.newBuilder().header("Authorization", bearer(members, leader)));
        assertEquals(409, led.statusCode());
        assertTrue(led.body().contains("is the leader"), led::body);
        run(
                directory.resolve("out"),
                0,
                "backup",
                directory.resolve("of-leader.ensemble").toString(),
                "--config",
                members.configFile(leader).toString());
    }

    /// A permit allows only the caller with the matching token.
    private void assertPermitted(MemberProcesses members, int follower) throws Exception {
        Path secret = directory.resolve("secret");
        Path hash = directory.resolve("hash");
        run(directory.resolve("out"), 0, "backup-secret", "" + secret, "--report", "" + hash);
        String body = "{\"sha256\":\"" + read(hash) + "\",\"seconds\":60}";
        HttpResponse<String> permitted =
                members.send(
                        follower,
                        "/v1/backup",
                        HttpRequest.newBuilder()
                                .header("Authorization", bearer(members, follower))
                                .POST(BodyPublishers.ofString(body)));
        assertEquals(200, permitted.statusCode(), permitted::body);
        HttpResponse<String> rejected =
                members.send(
                        follower,
                        "/v1/backup",
                        HttpRequest.newBuilder()
                                .header("Authorization", bearer(members, follower))
                                .POST(BodyPublishers.ofString("{\"seconds\":99999}")));
        assertEquals(400, rejected.statusCode());
        assertTrue(rejected.body().contains("from 1 to 3600"), rejected::body);
        Path wrong = Files.writeString(directory.resolve("wrong"), "open, sesame");
        String from = "http://127.0.0.1:" + members.adminPort(follower);
        Path out = directory.resolve("out");
        String file = directory.resolve("second.ensemble").toString();
        run(out, 1, "backup", file, "--from", from, "--secret-file", "" + wrong, "--patience", "0");
        assertTrue(read(out).contains("401"), () -> read(out));
        run(out, 0, "backup", file, "--from", from, "--secret-file", "" + secret);
    }

    private static String bearer(MemberProcesses members, int id) throws IOException {
        return "Bearer " + AdminToken.read(members.tokenFile(id));
    }

    private static boolean join(MemberProcesses members, String line) {
        String body = "{\"joining\":[\"" + line + "\"]}";
        try {
            return members.send(
                                    1,
                                    "/v1/members",
                                    HttpRequest.newBuilder()
                                            .header("Authorization", bearer(members, 1))
                                            .POST(BodyPublishers.ofString(body)))
                            .statusCode()
                    == 200;
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void create(ZooKeeper client, String path, CreateMode mode) throws Exception {
        client.create(
                path, "x".getBytes(StandardCharsets.UTF_8), ZooDefs.Ids.OPEN_ACL_UNSAFE, mode);
    }
}
