package dev.ensemble.server.it;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.it.FaultyNetwork.Shape;
import dev.ensemble.server.testkit.Repository;
import dev.ensemble.server.testkit.TestClients;
import dev.ensemble.server.testkit.TestEffort;
import dev.ensemble.server.tool.SlowDiskMember;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.opentest4j.TestAbortedException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;

/// Injects one fault after another under the load of ZooKeeper clients. A fault of a minority must
/// not stop the service, and no fault may lose an acknowledged write or apply a write twice
/// ([CheckedClients] detects both). [Porcupine] then checks the clients' history, if Go is
/// installed. Followers must commit early between any two faults, so the history covers early
/// commits too.
///
/// By default each fault is injected once into an ensemble of three, and a third of them into one
/// of five; `ENSEMBLE_TEST_EFFORT` multiplies the number. On Maven's command line
/// `-Densemble.chaosSeconds=N` runs each size for N seconds instead, and `-Densemble.chaosSeed=N`
/// replays an order of faults.
@Timeout(3600)
final class ChaosIT {
    private static final Logger LOG = LoggerFactory.getLogger(ChaosIT.class);

    private enum Fault {
        KILL,
        KILL_LEADER,
        KILL_ALL,
        FREEZE,
        FREEZE_LEADER,
        TERMINATE,
        /// The member has no connection to any other.
        CUT_OFF,
        /// The member's connections stay open, but nothing arrives.
        SILENT,
        /// The member receives from the others, and they do not receive from it.
        ONE_WAY,
        CUT_ONE_LINK,
        CUT_CLIENTS,
        FULL_DISK,
        HIGH_LATENCY,
        /// Large values queue up on the links between members.
        NARROW_LINKS,
        /// Members receive frames in pieces of a few bytes.
        SPLIT_READS,
        SLOW_DISK,
        HUNG_DISK,
        HUNG_LEADER_DISK,
        /// One member has a small heap, and a client adds data until it is rejected.
        SMALL_HEAP
    }

    private static final String BULK = "/bulk";
    private static final int LARGE_VALUE_BYTES = 1_000_000;

    @TempDir Path directory;

    @ParameterizedTest(name = "{0} members")
    @CsvSource({"3, 19", "5, 6"})
    void nothingAcknowledgedIsLost(int size, int usualFaults) throws Exception {
        long seed = Long.getLong("ensemble.chaosSeed", System.nanoTime());
        var random = new Random(seed);
        Map<Fault, Integer> done = new EnumMap<>(Fault.class);
        List<ClientHistory.Request> history;
        try (var network = new FaultyNetwork(directory, size);
                var members = new MemberProcesses(directory, size, network)) {
            network.setDistance(1); // Far enough for early commits.
            network.start(members);
            members.useSlowDisks();
            members.startAll().awaitAllSynced();
            try (var load = new CheckedClients(6, FaultyNetwork.connectString(members))) {
                var chaos = new Chaos(members, network, load, random);
                var earlyCommits = new EarlyCommits(members, load);
                Long seconds = Long.getLong("ensemble.chaosSeconds");
                long end =
                        System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds == null ? 0 : seconds);
                int faults = seconds == null ? TestEffort.times(usualFaults) : 0;
                List<Fault> next = new ArrayList<>();
                for (int count = 0;
                        (count < faults || System.nanoTime() < end) && !load.haveFailed();
                        count++) {
                    if (next.isEmpty()) {
                        next.addAll(List.of(Fault.values()));
                        Collections.shuffle(next, random);
                    }
                    earlyCommits.awaitMore();
                    Fault fault = next.removeLast();
                    LOG.info("{}", fault);
                    chaos.happen(fault);
                    done.merge(fault, 1, Integer::sum);
                }
                members.awaitAllSynced();
                earlyCommits.awaitMore();
                load.stopAndCheck(members);
                LOG.info(
                        "seed {}, {} members: {}; {} writes acknowledged, {} requests cut off,"
                                + " at least {} early commits",
                        seed,
                        size,
                        done,
                        load.acknowledged(),
                        load.lost(),
                        earlyCommits.total);
                history = load.history();
            }
        } catch (AssertionError e) {
            throw new AssertionError("seed " + seed + ", faults " + done, e);
        }
        Path file = Repository.file("server/it/target").resolve("chaos-history-" + size + ".jsonl");
        try {
            assertEquals("Ok", Porcupine.check(history, file), () -> "seed " + seed + ", " + file);
        } catch (TestAbortedException e) {
            LOG.info("the history was not checked: {}", e.getMessage());
        }
    }

    private static boolean saysThatItsDiskIsFull(Map<String, Object> status) {
        return String.valueOf(status.get("warnings")).contains("is paused");
    }

    /// Tracks the metric `early_commit_count` of all members.
    private static final class EarlyCommits {
        private final MemberProcesses members;
        private final CheckedClients load;

        /// By process, since a restart resets the metric.
        private final Map<Process, Long> lastCounts = new HashMap<>();

        private long total;

        EarlyCommits(MemberProcesses members, CheckedClients load) {
            this.members = members;
            this.load = load;
        }

        /// Waits until some member has committed early since the previous call.
        void awaitMore() throws InterruptedException {
            long before = total;
            members.await("early commits", () -> update() > before || load.haveFailed());
        }

        private long update() throws InterruptedException {
            for (int id : members.ids()) {
                if (members.metrics(id).get("early_commit_count") instanceof Number count) {
                    lastCounts.put(members.process(id), count.longValue());
                }
            }
            total = lastCounts.values().stream().mapToLong(Long::longValue).sum();
            return total;
        }
    }

    /// The ensemble, and the faults that are injected into it.
    private record Chaos(
            MemberProcesses members, FaultyNetwork network, CheckedClients workers, Random random) {
        void happen(Fault fault) throws Exception {
            int victim = 1 + random.nextInt(members.ids().size());
            switch (fault) {
                case KILL -> killed(victim);
                case KILL_LEADER -> killed(members.awaitLeader());
                case KILL_ALL -> {
                    members.kill(members.ids().toArray(Integer[]::new));
                    members.startAll();
                }
                case FREEZE -> frozen(victim);
                case FREEZE_LEADER -> frozen(members.awaitLeader());
                case TERMINATE -> {
                    assertEquals(0, members.terminate(victim));
                    awaitWrites();
                    members.start(victim);
                }
                case CUT_OFF -> {
                    others(victim).forEach(other -> network.cut(victim, other));
                    awaitWrites();
                }
                case SILENT -> {
                    for (int other : others(victim)) {
                        network.silence(victim, other);
                        network.silence(other, victim);
                    }
                    awaitWrites();
                }
                case ONE_WAY -> {
                    others(victim).forEach(other -> network.silence(victim, other));
                    awaitWrites();
                }
                case CUT_ONE_LINK -> {
                    network.cut(victim, others(victim).getFirst());
                    awaitWrites();
                }
                case CUT_CLIENTS -> {
                    network.cut(FaultyNetwork.CLIENT, victim);
                    awaitWrites();
                }
                case FULL_DISK -> {
                    assertEquals(0, members.terminate(victim));
                    // More free space than any disk has, so the disk counts as full.
                    members.configure(victim, "disk.lowWaterMegabytes=1000000000\n");
                    members.start(victim);
                    members.awaitStatus(
                            victim, "says that its disk is full", ChaosIT::saysThatItsDiskIsFull);
                    awaitWrites();
                    assertEquals(0, members.terminate(victim));
                    members.configure(victim, "");
                    members.start(victim);
                }
                case HIGH_LATENCY -> shaped(new Shape(50, Long.MAX_VALUE, 64 << 10), 1);
                case NARROW_LINKS -> shaped(new Shape(0, 2_000_000, 16 << 10), 4);
                case SPLIT_READS -> shaped(new Shape(0, 20_000, 16), 0);
                case SLOW_DISK -> {
                    members.setSyncMillis(victim, 100);
                    awaitWrites();
                    members.setSyncMillis(victim, 0);
                }
                case HUNG_DISK -> hungDisk(victim);
                case HUNG_LEADER_DISK -> hungDisk(members.awaitLeader());
                case SMALL_HEAP -> smallHeap(victim);
            }
            network.heal();
            members.awaitAllSynced();
            awaitWrites();
        }

        /// Keeps the links in a shape until some large values have passed them.
        private void shaped(Shape shape, int largeValues) throws Exception {
            network.shape(shape);
            withBulkData(largeValues, created -> assertEquals(largeValues, created));
        }

        private void hungDisk(int id) throws Exception {
            members.setSyncMillis(id, SlowDiskMember.HANGS);
            members.await("failed readiness probe of member " + id, () -> !members.isReady(id));
            awaitWrites();
            members.setSyncMillis(id, 0);
        }

        private void smallHeap(int id) throws Exception {
            restart(id, "-Xmx96m");
            withBulkData(96, created -> assertTrue(created > 0 && created < 96, created + " MB"));
            assertTrue(members.process(id).isAlive(), members::logs);
            restart(id);
        }

        private void restart(int id, String... options) throws Exception {
            assertEquals(0, members.terminate(id));
            members.useOptions(id, options);
            members.start(id);
            members.awaitAllSynced();
        }

        /// Creates large ephemerals until there are `most` or one is rejected, and closes their
        /// session.
        ///
        /// @param check receives the number of znodes that were created
        @SuppressWarnings("try") // ZooKeeper's close may be interrupted.
        private void withBulkData(int most, IntConsumer check) throws Exception {
            try (ZooKeeper client = TestClients.connect(members.connectString())) {
                int created = 0;
                while (created < most && createLarge(client, BULK + created)) {
                    created++;
                }
                check.accept(created);
                awaitWrites();
            }
        }

        private static boolean createLarge(ZooKeeper client, String path) throws Exception {
            try {
                TestClients.retried(() ->
                        client.create(
                                path,
                                new byte[LARGE_VALUE_BYTES],
                                ZooDefs.Ids.OPEN_ACL_UNSAFE,
                                CreateMode.EPHEMERAL_SEQUENTIAL));
                return true;
            } catch (KeeperException.QuotaExceededException _) {
                return false;
            }
        }

        private List<Integer> others(int id) {
            List<Integer> others = new ArrayList<>(members.ids());
            others.removeIf(other -> other == id);
            Collections.shuffle(others, random);
            return others;
        }

        private void killed(int id) throws Exception {
            members.kill(id);
            awaitWrites();
            members.start(id);
        }

        private void frozen(int id) throws Exception {
            members.signal(id, "STOP");
            try {
                if (random.nextBoolean()) {
                    awaitWrites();
                } else {
                    // The pause may be too short for other members to notice.
                    assertFalse(
                            new CountDownLatch(1)
                                    .await(random.nextInt(1500), TimeUnit.MILLISECONDS));
                }
            } finally {
                members.signal(id, "CONT");
            }
        }

        /// Waits until the clients have completed some writes despite the current fault.
        private void awaitWrites() throws InterruptedException {
            workers.awaitWrites(members, 30);
        }
    }
}
