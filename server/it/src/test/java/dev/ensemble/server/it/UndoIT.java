package dev.ensemble.server.it;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.server.testkit.TestClients;
import dev.ensemble.server.tool.CommandRun;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZKUtil;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// An accidental `deleteall` of a stock client is found and undone with the commands, while the
/// ensemble keeps running.
@Timeout(900)
final class UndoIT {
    private static final int ITEMS = 1500;

    @TempDir Path directory;

    @Test
    void deleteAllIsUndoneThroughAFollowerAfterAChangeOfLeader() throws Exception {
        try (var members = new MemberProcesses(directory, 3)) {
            for (int id : members.ids()) {
                members.configure(id, "admin.tokenMayWrite=true\naudit.enable=true\n");
            }
            members.startAll().awaitAllSynced();
            ZooKeeper client = TestClients.connect(members.connectString());
            try {
                client.addAuthInfo("digest", "deploy:secret".getBytes(UTF_8));
                fill(client);
                Map<String, String> before = content(client);
                assertTrue(ZKUtil.deleteRecursive(client, "/app", 100));
                client.setData("/other", "later".getBytes(UTF_8), -1);

                int first = members.awaitLeader();
                int follower = first % 3 + 1;
                client.sync("/");
                members.await(
                        "the delete in history",
                        () ->
                                run(members, follower, "history", "/app")
                                        .output()
                                        .contains("delete"));
                String history = run(members, follower, "history", "/app").output();
                String session = "0x" + Long.toHexString(client.getSessionId());
                assertTrue(
                        history.matches(
                                "(?s).* delete +/app +digest:deploy +127.0.0.1 +"
                                        + session
                                        + " +\"config\" +-\n.*"),
                        history);
                String diff =
                        run(
                                        members,
                                        follower,
                                        "diff",
                                        "/app",
                                        "--at",
                                        "last-delete",
                                        "--limit",
                                        "2000")
                                .output();
                assertTrue(
                        diff.startsWith("deleted /app\n")
                                && diff.contains(before.size() + " znodes differ"),
                        diff);
                String plan = run(members, follower, "undo", "/app").output();
                assertTrue(plan.contains("Plan: " + before.size() + " to create"), plan);
                assertNull(client.exists("/app", false));

                // The restart writes a checkpoint, so this member reads an undo file afterwards.
                members.terminate(follower);
                members.start(follower);
                members.awaitAllSynced();
                members.transferLeadership(follower);
                members.awaitAllSynced();
                var watch = new CountDownLatch(1);
                TestClients.retried(() ->
                        client.exists(
                                "/app",
                                event -> {
                                    if (event.getPath() != null) {
                                        watch.countDown();
                                    }
                                }));
                String id = plan.substring(plan.lastIndexOf(' ') + 1).strip();
                CommandRun undo = run(members, first, "undo", "/app", "--approve", id);
                assertEquals(0, undo.code(), undo.output());

                watch.await();
                client.sync("/");
                assertEquals(before, content(client));
                assertEquals("later", new String(client.getData("/other", false, null), UTF_8));
                assertEquals(
                        "/app/queue/item-%010d".formatted(ITEMS),
                        create(client, "/app/queue/item-", "new"));
                assertTrue(
                        run(members, follower, "undo", "/app", "--approve", id)
                                .output()
                                .startsWith("Applied 0 steps"));
                assertTrue(Files.readString(members.logFile(follower)).contains("via=undo"));
            } finally {
                client.close();
            }
        }
    }

    /// Creates a queue whose last entry has been consumed, so that its names do not show the
    /// counter.
    private static void fill(ZooKeeper client) throws Exception {
        create(client, "/other", "first");
        create(client, "/app", "config");
        create(client, "/app/queue", "");
        client.multi(
                IntStream.range(0, ITEMS)
                        .mapToObj(i ->
                                Op.create(
                                        "/app/queue/item-",
                                        ("job " + i).getBytes(UTF_8),
                                        ZooDefs.Ids.CREATOR_ALL_ACL,
                                        CreateMode.PERSISTENT_SEQUENTIAL))
                        .toList());
        client.delete("/app/queue/item-%010d".formatted(ITEMS - 1), -1);
        client.setData("/app/queue", "paused".getBytes(UTF_8), -1);
    }

    private static String create(ZooKeeper client, String path, String data) throws Exception {
        CreateMode mode =
                path.endsWith("-") ? CreateMode.PERSISTENT_SEQUENTIAL : CreateMode.PERSISTENT;
        return client.create(path, data.getBytes(UTF_8), ZooDefs.Ids.OPEN_ACL_UNSAFE, mode);
    }

    private static Map<String, String> content(ZooKeeper client) throws Exception {
        var content = new TreeMap<String, String>();
        for (String path : ZKUtil.listSubTreeBFS(client, "/app")) {
            var stat = new Stat();
            String data = new String(client.getData(path, false, stat), UTF_8);
            content.put(
                    path,
                    data
                            + " "
                            + stat.getVersion()
                            + " "
                            + stat.getCversion()
                            + client.getACL(path, null));
        }
        return content;
    }

    private static CommandRun run(MemberProcesses members, int id, String... arguments) {
        return CommandRun.of(
                Stream.concat(
                                Stream.of(arguments),
                                Stream.of("--config", members.configFile(id).toString()))
                        .toArray(String[]::new));
    }
}
