package dev.ensemble.server.it.migration;

import static dev.ensemble.server.testkit.TestClients.connect;
import static dev.ensemble.server.testkit.TestClients.retried;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.it.SteadyWriters;
import dev.ensemble.server.it.ZooKeeperProcesses;
import dev.ensemble.server.mirror.CutStep;
import dev.ensemble.server.testkit.SteadyWriter;
import dev.ensemble.server.testkit.TestEffort;

import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/// Kills the mirror, or ZooKeeper's leader, after each step of a cutover, and recovers as the
/// manual describes. No acknowledged write and no session is lost, the two sides never accept
/// writes at the same time, and the next attempt succeeds.
@Timeout(1800)
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class MirrorCutKillIT {
    private static final int WRITES = 20;

    @TempDir static Path directory;

    private static ZooKeeperProcesses servers;
    private static int mirrors;

    /// Steps that have not been tested with a kill yet.
    private final Deque<CutStep> left = new ArrayDeque<>();

    enum Victim {
        MIRROR,
        LEADER;

        /// Returns whether a cutover succeeds if this victim is killed after a step.
        boolean isDone(CutStep step, boolean serversStop) {
            CutStep first =
                    this == MIRROR
                            ? CutStep.SEAL
                            : serversStop ? CutStep.BARRIER : CutStep.CAUGHT_UP;
            return step.compareTo(first) >= 0;
        }
    }

    @BeforeAll
    static void start() throws IOException {
        servers = new ZooKeeperProcesses(Files.createDirectory(directory.resolve("old")), 3);
        for (int id : servers.ids()) {
            servers.start(id);
        }
    }

    @AfterAll
    static void stop() {
        servers.close();
    }

    private void startMissingServers() throws Exception {
        for (int id : servers.ids()) {
            if (!servers.process(id).isAlive()) {
                servers.start(id);
            }
        }
        servers.awaitAllSynced();
    }

    /// Returns whether to kill after every step. Each kill costs the start of a server or two.
    private static boolean killsAfterEveryStep() {
        return TestEffort.times(1) >= 5;
    }

    @ParameterizedTest
    @EnumSource
    void killedWhileTheServersRun(Victim victim) throws Exception {
        // The leader has no part in what comes after CAUGHT_UP.
        left.addAll(
                killsAfterEveryStep() || victim == Victim.MIRROR
                        ? List.of(CutStep.values())
                        : List.of(CutStep.HOLD, CutStep.CAUGHT_UP));
        killAfterEachStep(victim, false);
    }

    @ParameterizedTest
    @EnumSource
    void killedWhenTheServersStop(Victim victim) throws Exception {
        left.addAll(
                killsAfterEveryStep()
                        ? List.of(CutStep.values())
                        : List.of(CutStep.HOLD, CutStep.SEAL));
        killAfterEachStep(victim, true);
    }

    /// Attempts cutovers until a mirror has become a member, and then starts the next mirror.
    ///
    /// @param serversStop whether the ZooKeeper servers have clients, and are stopped
    private void killAfterEachStep(Victim victim, boolean serversStop) throws Exception {
        while (!left.isEmpty()) {
            startMissingServers();
            String name = "mirror" + ++mirrors;
            try (var mirror = new MirrorProcess(directory.resolve(name), servers)) {
                mirror.start();
                mirror.awaitReady();
                List<String> connectStrings =
                        serversStop
                                ? List.of(mirror.withServer(1), mirror.withServer(2))
                                : List.of(mirror.address());
                try (var writers =
                        new SteadyWriters(name, connectStrings, SteadyWriter.SHORT_PAUSE_MILLIS)) {
                    do {
                        writers.await(WRITES);
                    } while (!cut(mirror, victim, serversStop));
                    if (!serversStop) {
                        String path = SteadyWriters.path(name, 0);
                        int before = versionAtZooKeeper(path);
                        writers.await(WRITES);
                        assertEquals(before, versionAtZooKeeper(path));
                    }
                    writers.await(WRITES);
                    assertEquals(List.of(), writers.check());
                }
            }
        }
    }

    /// Attempts a cutover in which the victim is killed after the next step, if there is one left.
    ///
    /// @return whether the mirror has become a member
    private boolean cut(MirrorProcess mirror, Victim victim, boolean serversStop) throws Exception {
        int leader = servers.awaitLeader();
        CutStep step = left.peek();
        if (step != null) {
            mirror.killAfter(
                    step, victim == Victim.MIRROR ? mirror.process() : servers.process(leader));
        }
        int status = serversStop ? stopServersAndCut(mirror, leader) : mirror.cut("");
        boolean isDone = status == MirrorProcess.DONE;
        if (step != null && !mirror.isKillPending()) {
            left.remove();
            if (victim == Victim.MIRROR) {
                mirror.assertKilled();
                mirror.start();
                isDone = victim.isDone(step, serversStop);
            }
            assertEquals(victim.isDone(step, serversStop), isDone, "killed after " + step);
        }
        if (!isDone) {
            startMissingServers();
        }
        mirror.awaitReady();
        assertEquals(isDone, mirror.isMember());
        return isDone;
    }

    /// Returns the status of the last request. On a busy machine the leader may step down before
    /// that.
    private int stopServersAndCut(MirrorProcess mirror, int leader) throws IOException {
        int status = 0;
        for (int id : servers.ids()) {
            if (id != leader) {
                servers.kill(id);
                status = mirror.cut("?whenStopped=20");
            }
        }
        return status;
    }

    /// Returns how often a znode was written, as far as the ZooKeeper servers know.
    private int versionAtZooKeeper(String path) throws Exception {
        try (ZooKeeper client = connect(servers.clientPort(servers.awaitLeader()))) {
            return retried(() -> client.exists(path, false)).getVersion();
        }
    }
}
