package dev.ensemble.server.it;

import static dev.ensemble.server.testkit.TestClients.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.node.Machine;
import dev.ensemble.server.node.ServerNode;
import dev.ensemble.server.testkit.SharedNumber;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/// The wall clocks of real members jump forwards and backwards under load, one at a time and all
/// together. There is no election, no expired session and no lost write; only the times of znodes
/// show the jumps.
///
/// The test fails if `PeerLoop` takes its nanoseconds from the wall clock.
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
@Timeout(1800)
final class ClockIT {
    private static final int SIZE = 3;
    private static final int WORKERS = 6;
    private static final int WRITES = 10 * WORKERS;
    private static final List<Duration> JUMPS =
            List.of(
                    Duration.ofDays(1),
                    Duration.ofDays(-3650),
                    Duration.ofSeconds(-2),
                    Duration.ofDays(36_500),
                    Duration.ZERO);

    @TempDir Path directory;

    /// A member whose wall clock is off by the milliseconds in a file.
    public static final class Program {
        private Program() {}

        public static void main(String[] args) throws Exception {
            Config config =
                    Config.load(Path.of(args[0]), OptionalInt.of(Integer.parseInt(args[1])));
            var off = new SharedNumber(Path.of(args[2]));
            var machine =
                    new Machine(() -> System.currentTimeMillis() + off.get(), Machine.REAL.disk());
            ServerNode.start(config, null, machine).ended().join();
        }
    }

    @Test
    void jumpsOfTheWallClockChangeNothingButTimes() throws Exception {
        List<SharedNumber> clocks = new ArrayList<>();
        try (var members = new MemberProcesses(directory, SIZE)) {
            for (int id : members.ids()) {
                // A busy machine may cause an election by itself, which would prove nothing.
                Path config = members.configFile(id);
                Files.writeString(
                        config,
                        Files.readString(config)
                                .replaceAll(
                                        "(heartbeatTimeoutMillis=).*",
                                        "$1" + "30000\nfailoverWarmup=false"));
                Path file = directory.resolve("clock" + id);
                clocks.add(new SharedNumber(file));
                members.startProgram(id, Program.class, file.toString());
            }
            members.awaitAllSynced();
            int leader = members.awaitLeader();
            Object epoch = epoch(members, leader);
            try (var workers = new CheckedClients(WORKERS, members.connectString());
                    ZooKeeper client = connect(members.connectString())) {
                client.create(
                        "/time", new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
                for (Duration jump : JUMPS) {
                    for (SharedNumber clock : clocks) {
                        clock.set(jump.toMillis());
                        workers.awaitWrites(members, WRITES);
                    }
                    Stat written = client.setData("/time", new byte[0], -1);
                    Duration shown =
                            Duration.ofMillis(written.getMtime() - System.currentTimeMillis());
                    assertTrue(
                            Math.abs(jump.toDays() - shown.toDays()) <= 1,
                            () -> "the znode is of " + written.getMtime());
                }
                assertEquals(leader, members.awaitLeader());
                assertEquals(epoch, epoch(members, leader), "there was an election");
                workers.stopAndCheck(members);
                assertEquals(0, workers.lost(), "a connection was lost");
            }
        }
    }

    private static Object epoch(MemberProcesses members, int id) throws InterruptedException {
        Map<String, Object> status = members.status(id);
        if (status == null || status.get("epoch") == null) {
            throw new AssertionError("no epoch in the status " + status);
        }
        return status.get("epoch");
    }
}
