package dev.ensemble.server.it;

import static dev.ensemble.server.testkit.TestClients.LASTING_SESSION_MILLIS;
import static dev.ensemble.server.testkit.TestClients.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.admin.AdminToken;
import dev.ensemble.server.testkit.Pause;
import dev.ensemble.server.testkit.Reconfigs;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.admin.ZooKeeperAdmin;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// Leadership transfers and membership changes between real processes while ZooKeeper clients
/// write.
@Timeout(1800)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class MembershipChangeIT {
    /// Pause after each write: starting members need the CPUs.
    private static final int PAUSE_MILLIS = 10;

    @TempDir Path directory;

    /// A client that writes until it is stopped.
    private static final class Writer {
        private final String prefix;
        private final ZooKeeper client;
        private final boolean retries;
        private final Set<String> acknowledged;
        private volatile boolean stopped;
        private long worstNanos;

        /// @param retries whether the connection may close; otherwise any error fails the test
        Writer(String server, String prefix, boolean retries, Set<String> acknowledged)
                throws Exception {
            this.prefix = prefix;
            this.retries = retries;
            this.acknowledged = acknowledged;
            this.client = connect(server);
        }

        long run() throws Exception {
            try (client) {
                for (int i = 0; !stopped; i++) {
                    long start = System.nanoTime();
                    write(prefix + i);
                    worstNanos = Math.max(worstNanos, System.nanoTime() - start);
                    Pause.millis(PAUSE_MILLIS);
                }
            }
            return worstNanos;
        }

        private void write(String path) throws Exception {
            while (true) {
                try {
                    client.create(
                            path,
                            new byte[100],
                            ZooDefs.Ids.OPEN_ACL_UNSAFE,
                            CreateMode.PERSISTENT);
                    acknowledged.add(path);
                    return;
                } catch (KeeperException.ConnectionLossException e) {
                    if (!retries) {
                        throw e;
                    }
                } catch (KeeperException.NodeExistsException e) {
                    if (!retries) {
                        throw e;
                    }
                    acknowledged.add(
                            path); // The attempt whose connection was lost had created the znode.
                    return;
                }
            }
        }
    }

    /// Writers in their own threads. Closing stops them, even if the test fails: the executor would
    /// wait for them forever.
    private static final class Writers implements AutoCloseable {
        private final ExecutorService threads;
        private final List<Writer> all = new ArrayList<>();
        private final List<Future<Long>> worstNanos = new ArrayList<>();

        Writers(ExecutorService threads) {
            this.threads = threads;
        }

        void start(Writer writer) {
            all.add(writer);
            worstNanos.add(threads.submit(writer::run));
        }

        /// Returns the longest time that each writer waited for a reply.
        List<Long> stop() throws Exception {
            close();
            var results = new ArrayList<Long>();
            for (Future<Long> each : worstNanos) {
                results.add(each.get());
            }
            return results;
        }

        @Override
        public void close() {
            all.forEach(writer -> writer.stopped = true);
        }
    }

    private HttpResponse<String> post(MemberProcesses members, int id, String path, String body)
            throws Exception {
        return members.send(
                id,
                path,
                HttpRequest.newBuilder()
                        .header("Authorization", "Bearer " + AdminToken.read(members.tokenFile(id)))
                        .POST(HttpRequest.BodyPublishers.ofString(body)));
    }

    /// Sends the request to the current leader, and retries until it succeeds.
    private Map<String, Object> change(MemberProcesses members, String path, String body)
            throws Exception {
        List<HttpResponse<String>> last = new ArrayList<>();
        members.await(
                path + " " + body,
                () -> {
                    try {
                        last.add(post(members, members.awaitLeader(), path, body));
                    } catch (Exception e) {
                        throw new AssertionError(e);
                    }
                    return last.getLast().statusCode() == 200;
                });
        return JSON.std.mapFrom(last.getLast().body());
    }

    /// On a busy machine another member may be elected instead. Then the request is retried.
    private void transferTo(MemberProcesses members, int to) throws Exception {
        while (members.awaitLeader() != to) {
            change(members, "/v1/leadership:transfer", "{\"to\": " + to + "}");
        }
    }

    @Test
    void aTransferFailsNoRequest() throws Exception {
        try (var members = new MemberProcesses(directory, 3).startAll();
                ExecutorService threads = Executors.newCachedThreadPool();
                var writers = new Writers(threads)) {
            members.awaitAllSynced();
            Set<String> acknowledged = new ConcurrentSkipListSet<>();
            for (int id : members.ids()) {
                String server = "127.0.0.1:" + members.clientPort(id);
                writers.start(new Writer(server, "/w" + id + "-", false, acknowledged));
            }
            for (int turn = 0; turn < 5; turn++) {
                int before = members.awaitLeader();
                int to = before % 3 + 1;
                transferTo(members, to);
                int written = acknowledged.size();
                members.await(
                        "writes under the next leader", () -> acknowledged.size() > written + 30);
            }
            Integer leader = members.awaitLeader();
            int follower = leader % 3 + 1;
            members.awaitStatus(follower, "follows", status -> leader.equals(status.get("leader")));
            HttpResponse<String> rejected =
                    post(members, follower, "/v1/leadership:transfer", "{}");
            assertEquals(503, rejected.statusCode(), rejected.body());
            Object said = JSON.std.mapFrom(rejected.body()).get("leader");
            assertEquals(leader, said);

            for (long nanos : writers.stop()) {
                System.out.printf("longest wait %.1f ms%n", nanos / 1e6);
            }
            everyoneHas(members, members.ids(), acknowledged);
        }
    }

    private static void everyoneHas(
            MemberProcesses members, List<Integer> ids, Set<String> acknowledged) throws Exception {
        for (int id : ids) {
            try (ZooKeeper client = connect(members.clientPort(id))) {
                client.sync("/", (_, _, _) -> {}, null);
                Set<String> found = new ConcurrentSkipListSet<>(client.getChildren("/", false));
                List<String> lost =
                        acknowledged.stream()
                                .filter(path -> !found.contains(path.substring(1)))
                                .toList();
                assertEquals(List.of(), lost, "on member " + id);
            }
        }
    }

    /// Members join and leave, including the founder.
    @Test
    void growsAndShrinksUnderLoad() throws Exception {
        try (var members = new MemberProcesses(directory, 5, 1, List.of());
                ExecutorService threads = Executors.newCachedThreadPool();
                var writers = new Writers(threads)) {
            members.start(1);
            members.awaitLeader();
            Set<String> acknowledged = new ConcurrentSkipListSet<>();
            String servers =
                    "127.0.0.1:" + members.clientPort(1) + ",127.0.0.1:" + members.clientPort(5);
            writers.start(new Writer(servers, "/w-", true, acknowledged));
            @Nullable Object version = null;
            for (int id = 2; id <= 5; id++) {
                members.start(id);
                members.awaitStatus(
                        members.awaitLeader(),
                        "has a learner that caught up",
                        MembershipChangeIT::hasCaughtUpLearner);
                version = join(members, id, version);
            }
            HttpResponse<String> stale =
                    post(
                            members,
                            members.awaitLeader(),
                            "/v1/members",
                            "{\"leaving\": [2], \"version\": \"0x1\"}");
            assertEquals(409, stale.statusCode(), stale.body());
            assertEquals(version, JSON.std.mapFrom(stale.body()).get("version"), stale.body());
            assertVoters(change(members, "/v1/members", "{\"leaving\": [1, 2]}"), 3, 4, 5);
            members.kill(1, 2);
            int written = acknowledged.size();
            members.await("writes without the founder", () -> acknowledged.size() > written + 20);
            // ZooKeeper's client changes the membership in this way. A leader that leaves transfers
            // leadership first.
            try (var admin =
                    new ZooKeeperAdmin(
                            "127.0.0.1:" + members.clientPort(5),
                            LASTING_SESSION_MILLIS,
                            _ -> {})) {
                String text = Reconfigs.change(admin, null, "3,4");
                assertTrue(text.startsWith(members.memberLine(5) + ":participant\nversion="), text);
            }
            members.kill(3, 4);
            int later = acknowledged.size();
            members.await("writes on the last", () -> acknowledged.size() > later + 20);
            writers.stop();
            everyoneHas(members, List.of(5), acknowledged);
            try (ZooKeeper client = connect(members.clientPort(5))) {
                String text = new String(client.getConfig(false, null), StandardCharsets.UTF_8);
                assertTrue(
                        text.matches(
                                "server\\.5=127\\.0\\.0\\.1:.*:participant\nversion=[0-9a-f]+"),
                        text);
            }
        }
    }

    /// After the response an operator may stop the removed voters permanently: the last voter knows
    /// of the change even if no write follows it.
    @Test
    void theLastVoterComesBackAlone() throws Exception {
        try (var members = new MemberProcesses(directory, 3).startAll()) {
            members.awaitAllSynced();
            int last = members.awaitLeader();
            List<Integer> leaving = new ArrayList<>(members.ids());
            leaving.remove((Object) last);
            assertVoters(change(members, "/v1/members", "{\"leaving\": " + leaving + "}"), last);
            members.kill(1, 2, 3);
            members.start(last);
            assertEquals(last, members.awaitLeader());
            try (ZooKeeper client = connect(members.clientPort(last))) {
                client.create(
                        "/alone", new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            }
        }
    }

    private Object join(MemberProcesses members, int id, @Nullable Object before) throws Exception {
        String line = members.memberLine(id);
        Map<String, Object> after =
                change(members, "/v1/members", "{\"joining\": [\"" + line + "\"]}");
        assertTrue(!Objects.equals(before, after.get("version")));
        Integer[] all = new Integer[id];
        for (int each = 1; each <= id; each++) {
            all[each - 1] = each;
        }
        assertVoters(after, all);
        return Objects.requireNonNull(after.get("version"));
    }

    private static void assertVoters(Map<String, Object> configuration, Integer... voters) {
        List<Object> found = new ArrayList<>();
        if (configuration.get("members") instanceof List<?> list) {
            for (Object each : list) {
                if (each instanceof Map<?, ?> member) {
                    assertEquals("participant", member.get("role"));
                    found.add(member.get("myid"));
                }
            }
        }
        assertEquals(List.of((Object[]) voters), found);
    }

    private static boolean hasCaughtUpLearner(Map<String, Object> status) {
        return status.get("learners") instanceof List<?> learners
                && !learners.isEmpty()
                && learners.getFirst() instanceof Map<?, ?> learner
                && Boolean.TRUE.equals(learner.get("caughtUp"))
                && Boolean.TRUE.equals(learner.get("level"));
    }
}
