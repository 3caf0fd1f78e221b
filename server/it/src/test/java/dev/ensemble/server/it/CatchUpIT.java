package dev.ensemble.server.it;

import static dev.ensemble.server.testkit.TestClients.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.jr.ob.JSON;

import dev.ensemble.server.testkit.Await;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Members that have fallen behind their leader's in-memory log catch up from the log on disk,
/// while clients write as fast as they can.
///
/// Prints the speed of the catch-up, the write rate before and during it, and the leader's CPU
/// time. `docs/dev/testing.md` describes longer runs.
@Timeout(1800)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class CatchUpIT {
    private static final long TRANSACTIONS = Long.getLong("ensemble.transactions", 1500);

    /// Data of each of these writes; later ones are small. A leader keeps 32 MB in memory, and
    /// 100,000 transactions at most.
    private static final int BYTES = (int) Math.max(10, 40_000_000 / TRANSACTIONS);

    /// Number of members that are stopped at once, a minority.
    private static final int AWAY = Integer.getInteger("ensemble.away", 1);

    /// True if the launcher starts the members, with the heap and JVM options of a normal
    /// installation, which shows their normal cost. The launcher must have been built.
    private static final boolean LAUNCHED = Boolean.getBoolean("ensemble.launched");

    private static final int IN_FLIGHT = 500;
    private static final int NEAR = 1000;

    /// The log is kept and sent whatever its length.
    private static final String KEEP =
            "log.retainMegabytes=1000000\nsnapshotSizeFactor=1000000000\n";

    @TempDir Path directory;

    private final AtomicLong written = new AtomicLong();
    private final CountDownLatch stop = new CountDownLatch(1);

    /// Measurements of a period.
    ///
    /// @param cpuNanos CPU time of the leader
    private record Span(long writes, long nanos, long cpuNanos) {
        double rate() {
            return writes * 1e9 / nanos;
        }
    }

    @Test
    void learnersCatchUpFromTheLogOnDisk() throws Exception {
        try (var members = new MemberProcesses(directory, 2 * AWAY + 1)) {
            for (int id : members.ids()) {
                Files.writeString(members.configFile(id), KEEP, StandardOpenOption.APPEND);
            }
            if (LAUNCHED) {
                members.useLauncher("");
            }
            members.startAll().awaitAllSynced();
            int leader = members.awaitLeader();
            Integer[] away =
                    members.ids().stream()
                            .filter(id -> id != leader)
                            .limit(AWAY)
                            .toArray(Integer[]::new);
            try (ZooKeeper client = connect(members.clientPort(leader))) {
                client.create("/a", data(0), ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
                members.kill(away);
                Thread writer = Thread.ofVirtual().start(() -> write(client));
                members.await("half of the writes", () -> written.get() >= TRANSACTIONS / 2, 900);
                Span before = span(members, leader, () -> written.get() >= TRANSACTIONS);
                catchUp(members, leader, List.of(away), before);
                stop.countDown();
                writer.join();
            }
            members.awaitAllSynced();
            for (int each : away) {
                members.await("the same log", () -> lag(members, leader, each) == 0);
            }
            Map<String, Object> figures =
                    JSON.std.mapFrom(members.get(leader, "/commands/monitor").body());
            assertEquals("0", "" + figures.get("snap_count"), "no snapshot was needed");
            assertTrue(written.get() >= TRANSACTIONS);
        }
    }

    /// Returns the measurements until the condition holds.
    private Span span(MemberProcesses members, int leader, Await.Condition end)
            throws InterruptedException {
        long began = System.nanoTime();
        long then = written.get();
        long cpu = cpuNanos(members, leader);
        // The condition is checked rarely, since each request costs a member as much as many
        // writes.
        members.await("writes", () -> stop.await(500, TimeUnit.MILLISECONDS) || end.holds(), 900);
        return new Span(
                written.get() - then, System.nanoTime() - began, cpuNanos(members, leader) - cpu);
    }

    private static long cpuNanos(MemberProcesses members, int id) {
        return members.process(id).info().totalCpuDuration().orElse(Duration.ZERO).toNanos();
    }

    private void catchUp(MemberProcesses members, int leader, List<Integer> away, Span before)
            throws Exception {
        for (int each : away) {
            members.start(each);
        }
        for (int each : away) {
            members.awaitStatus(each, "has its log", status -> logged(status) > 0);
        }
        int last = away.getLast();
        long from = logged(status(members, last));
        Span meanwhile =
                span(
                        members,
                        leader,
                        () -> {
                            for (int each : away) {
                                if (lag(members, leader, each) >= NEAR) {
                                    return false;
                                }
                            }
                            return true;
                        });
        long sent = logged(status(members, last)) - from;
        double caughtUp = sent * 1e9 / meanwhile.nanos();
        System.out.printf(
                "%d members caught up %.0f transactions/s each beside %.0f writes/s (%.0f before"
                        + " that), ratio %.1f, in %.1f s%n",
                away.size(),
                caughtUp,
                meanwhile.rate(),
                before.rate(),
                caughtUp / meanwhile.rate(),
                meanwhile.nanos() / 1e9);
        double write = (double) before.cpuNanos() / before.writes();
        System.out.printf(
                "processor time of the leader: %.1f us for a write before, %.1f us more for each"
                        + " transaction sent%n",
                write / 1e3,
                (meanwhile.cpuNanos() - write * meanwhile.writes()) / 1e3 / sent / away.size());
    }

    private void write(ZooKeeper client) {
        var room = new Semaphore(IN_FLIGHT);
        long count = 0;
        while (stop.getCount() > 0) {
            room.acquireUninterruptibly();
            client.setData(
                    "/a",
                    data(count++),
                    -1,
                    (_, _, _, _) -> {
                        written.incrementAndGet();
                        room.release();
                    },
                    null);
        }
        room.acquireUninterruptibly(IN_FLIGHT);
    }

    private static byte[] data(long count) {
        byte[] text = Long.toString(count).getBytes(StandardCharsets.US_ASCII);
        return count < TRANSACTIONS ? Arrays.copyOf(text, BYTES) : text;
    }

    private static Map<String, Object> status(MemberProcesses members, int id)
            throws InterruptedException {
        Map<String, Object> status = members.status(id);
        return status == null ? Map.of() : status;
    }

    private static long lag(MemberProcesses members, int leader, int away)
            throws InterruptedException {
        long there = logged(status(members, leader));
        long here = logged(status(members, away));
        return here == 0 ? Long.MAX_VALUE : there - here;
    }

    private static long logged(Map<String, Object> status) {
        return status.get("zxid") instanceof Map<?, ?> zxid
                ? Long.decode("" + zxid.get("synced"))
                : 0;
    }
}
