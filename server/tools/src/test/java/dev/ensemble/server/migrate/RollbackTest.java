package dev.ensemble.server.migrate;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.node.MigrationState;
import dev.ensemble.server.node.ReturnLock;
import dev.ensemble.server.node.ServerNode;
import dev.ensemble.server.node.ZooKeeperDataGuard;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.FreePorts;
import dev.ensemble.server.tls.TestCa;
import dev.ensemble.server.tool.CommandRun;
import dev.ensemble.server.zookeeper.files.ZooKeeperDataDir;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// `migrate --back` follows the committed membership, and stops nothing unless it can finish.
///
/// Three voters and an observer run in this process.
@Timeout(600)
final class RollbackTest {
    private static final List<String> COMMITTED =
            List.of("participant", "participant", "participant", "observer");

    @TempDir Path directory;
    private final int[] ports = FreePorts.take(10);
    private final Map<Integer, ServerNode> members = new ConcurrentHashMap<>();
    private String tlsSettings = "";

    /// Writes the file of a host, with a server for each role.
    private Path file(int myid, List<String> roles) throws Exception {
        Path data = Files.createDirectories(directory.resolve("d" + myid));
        Files.writeString(data.resolve("myid"), "" + myid);
        var text =
                new StringBuilder(
                        """
                        initLimit=10
                        syncLimit=5
                        clientPort=0
                        clientPortAddress=127.0.0.1
                        admin.enableServer=false
                        failoverWarmup=false
                        """);
        text.append(tlsSettings).append("dataDir=").append(data).append('\n');
        for (int id = 1; id <= roles.size(); id++) {
            text.append(line(id, roles.get(id - 1))).append('\n');
        }
        return Files.writeString(directory.resolve(myid + "-" + roles.hashCode() + ".cfg"), text);
    }

    private String line(int id, String role) {
        return "server.%d=127.0.0.1:%d:%d:%s"
                .formatted(id, ports[2 * id - 2], ports[2 * id - 1], role);
    }

    private Config config(int myid, List<String> roles) throws Exception {
        return Config.load(file(myid, roles), OptionalInt.empty());
    }

    @BeforeEach
    void start() throws Exception {
        for (int myid = 1; myid <= COMMITTED.size(); myid++) {
            Config config = config(myid, COMMITTED);
            if (myid <= 3) { // The observer stands for a host that was added after the migration.
                new MigrationState(MigrationState.Phase.MEMBER, 0).write(config);
            }
            members.put(myid, ServerNode.start(config));
        }
        for (ServerNode member : members.values()) {
            Await.until(
                    "a durable configuration",
                    () -> {
                        MemberStatus status = member.statusSource().latest();
                        return status != null
                                && status.configuration().version() != 0
                                && status.progress().durableZxid()
                                        >= status.configuration().version();
                    },
                    120,
                    () -> "" + member.statusSource().reasonNotReady());
        }
    }

    @AfterEach
    void stop() {
        members.values().forEach(ServerNode::close);
        members.clear();
    }

    private void stopMember(int myid) {
        Objects.requireNonNull(members.remove(myid)).close();
    }

    @Test
    void checksEverythingBeforeItStopsTheMember() throws Exception {
        Path stopped = directory.resolve("stopped");
        for (List<String> stale :
                List.of(
                        COMMITTED.subList(0, 3),
                        List.of("participant", "participant", "observer", "participant"))) {
            StartFailure failure =
                    assertThrows(
                            StartFailure.class,
                            () -> Rollback.run(config(1, stale), "touch '" + stopped + "'", null));
            assertTrue(
                    ("" + failure.getMessage()).endsWith(line(4, "observer")), failure::getMessage);
            assertFalse(Files.exists(stopped));
        }
        String file = file(1, COMMITTED).toString();
        CommandRun ready = CommandRun.of("migrate", file, "--back", "--check");
        assertEquals(0, ready.code(), ready::output);
        assertTrue(ready.output().contains("server.4"), ready::output);

        stopMember(4);

        CommandRun absent = CommandRun.of("migrate", file, "--back", "--check");
        assertEquals(1, absent.code(), absent::output);
        assertTrue(absent.output().contains("answers on server.4"), absent::output);
    }

    /// `migrate --back` on one host, whose `--stop` only creates a file.
    private final class Command {
        private final ByteArrayOutputStream output = new ByteArrayOutputStream();
        private final int myid;
        private final Future<?> result;

        Command(int myid, ExecutorService threads) throws Exception {
            this.myid = myid;
            var host = new Host(config(myid, COMMITTED), new PrintStream(output, true, UTF_8));
            result =
                    threads.submit(() -> {
                        new Rollback(host).run("touch '" + stopFile(myid) + "'", null);
                        return null;
                    });
        }

        void awaitWaitingFor(int other) throws Exception {
            String line = "checks on server." + other + " (127.0.0.1). ";
            Await.until(
                    line,
                    () -> text().contains(line) || Files.exists(stopFile(myid)),
                    120,
                    this::text);
            assertFalse(Files.exists(stopFile(myid)), this::text);
        }

        void stopMemberWhenAsked() throws Exception {
            Await.until("--stop", () -> Files.exists(stopFile(myid)), 120, this::text);
            stopMember(myid);
        }

        String text() {
            return output.toString(UTF_8);
        }
    }

    private Path stopFile(int myid) {
        return directory.resolve("stopped-" + myid);
    }

    @Test
    void stopsNoMemberUntilAllHostsAreReadyOrStopped() throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            var first = new Command(1, threads);
            var second = new Command(2, threads);
            var interrupted = new Command(3, threads);
            for (Command each : List.of(first, second, interrupted)) {
                each.awaitWaitingFor(4);
            }

            interrupted.result.cancel(true);
            Await.until(
                    "host 3 to withdraw",
                    () -> first.text().lines().toList().getLast().contains("server.3"),
                    120,
                    first::text);
            stopMember(4);
            var stoppedByHand = new Command(4, threads);
            first.awaitWaitingFor(3);
            assertFalse(Files.exists(stopFile(2)) || Files.exists(stopFile(3)));

            var third = new Command(3, threads);
            for (Command each : List.of(first, second, third)) {
                threads.execute(() -> assertDoesNotThrow(each::stopMemberWhenAsked));
            }
            for (Command each : List.of(first, second, third, stoppedByHand)) {
                each.result.get();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    void aHostThatCheckedAnotherMembershipIsNotReady() throws Exception {
        Config second = config(2, COMMITTED);
        try (var reports = new ReportPort(config(1, COMMITTED));
                var lock = new ReturnLock(second)) {
            assertTrue(lock.tryAcquire(reports.fingerprint()));
            assertEquals(List.of(3, 4), reports.hostsNotReadyToReturn());

            reports.limitTo(config(1, COMMITTED.subList(0, 3)).membership().declared());

            assertEquals(List.of(2, 3), reports.hostsNotReadyToReturn());
        }
    }

    @Test
    void membersReportReadinessOverTls() throws Exception {
        var ca = new TestCa("authority");
        ca.pem(directory.resolve("ca.pem"));
        ca.issue("CN=zk", "ip:127.0.0.1").pair(directory, "zk");
        tlsSettings =
                """
                sslQuorum=true
                ssl.quorum.keyStore.location=%1$s/zk.crt
                ssl.quorum.trustStore.location=%1$s/ca.pem
                """
                        .formatted(directory);
        stop();
        start();

        try (var reports = new ReportPort(config(1, COMMITTED));
                var lock = new ReturnLock(config(2, COMMITTED))) {
            assertTrue(lock.tryAcquire(reports.fingerprint()));
            assertEquals(List.of(3, 4), reports.hostsNotReadyToReturn());
        }
    }

    @Test
    void doesNotWaitForAnObserverThatIsOnlyInTheFile() throws Exception {
        var stale = new ArrayList<>(COMMITTED);
        stale.add("observer");
        stop();
        var configs = new ArrayList<Config>();
        var commands = new ArrayList<Callable<Boolean>>();
        for (int myid = 1; myid <= COMMITTED.size(); myid++) {
            Config config = config(myid, stale);
            configs.add(config);
            commands.add(() -> {
                Rollback.run(config, null, null);
                return ZooKeeperDataDir.existsIn(config.dataDir(), config.dataLogDir());
            });
        }

        try (var hosts = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<Boolean> exported : hosts.invokeAll(commands)) {
                assertTrue(exported.get());
            }
        }

        for (Config config : configs) {
            assertFalse(ZooKeeperDataGuard.blocker(config).isBlocked());
            assertTrue(Files.exists(config.dataDir().resolve("data.before-return/identity")));
        }
    }
}
