package dev.ensemble.server.it.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.ensemble.server.it.MemberProcesses;
import dev.ensemble.server.it.SteadyWriters;
import dev.ensemble.server.it.ZooKeeperJvm;
import dev.ensemble.server.it.ZooKeeperProcesses;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.FreePorts;
import dev.ensemble.server.testkit.Processes;
import dev.ensemble.server.testkit.SteadyWriter;
import dev.ensemble.server.testkit.TestEffort;
import dev.ensemble.server.tool.CommandRun;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;

/// `ensemble migrate` replaces real ZooKeeper servers under load and rolls back, without losing a
/// write or a session.
@Timeout(1800)
@EnabledOnOs(OS.LINUX) // The command finds the running ZooKeeper in /proc.
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
final class MigrateIT {
    private static final int WRITES = 20;
    private static final List<String> STEPS =
            List.of(
                    "mirroring ZooKeeper",
                    "verifying",
                    "verified",
                    "stopping ZooKeeper",
                    "ZooKeeper is stopped",
                    "cutting over",
                    "joining",
                    "running as a member");

    @TempDir Path directory;
    private final List<MigratingHost> hosts = new ArrayList<>();

    @AfterEach
    void stop() {
        hosts.forEach(MigratingHost::close);
    }

    private Path config(int id) {
        return directory.resolve("zoo" + id + ".cfg");
    }

    private ZooKeeperProcesses startServers(int count) throws Exception {
        var servers = new ZooKeeperProcesses(directory, count);
        for (int id : servers.ids()) {
            servers.start(id);
        }
        for (int id : servers.ids()) {
            servers.awaitServing(id);
        }
        return servers;
    }

    private void migrate(
            ZooKeeperProcesses servers,
            int id,
            Collection<String> interruptAt,
            Consumer<ProcessHandle> interrupt) {
        hosts.add(
                new MigratingHost(
                        config(id), "kill " + servers.process(id).pid(), interruptAt, interrupt));
    }

    private void goBack(ZooKeeperProcesses servers) throws Exception {
        var commands = new ArrayList<Process>();
        for (int id : servers.ids()) {
            commands.add(
                    new ProcessBuilder(
                                    MemberProcesses.command(
                                            "migrate",
                                            config(id).toString(),
                                            "--back",
                                            "--stop",
                                            "kill " + hosts.get(id - 1).pid()))
                            .inheritIO()
                            .start());
        }
        for (int id : servers.ids()) {
            assertEquals(0, commands.get(id - 1).waitFor());
            servers.start(id);
        }
    }

    /// Starts the first ZooKeeper server on a free port, as if it started first after a reboot.
    private void assertCannotStart(ZooKeeperProcesses servers) throws Exception {
        Path other = directory.resolve("other-port.cfg");
        Files.writeString(
                other,
                Files.readString(config(1))
                        .replace(
                                "clientPort=" + servers.clientPort(1),
                                "clientPort=" + FreePorts.take()));
        Path log = directory.resolve("other-port.log");
        List<String> command = ZooKeeperJvm.command(List.of(), ZooKeeperJvm.MAIN, other.toString());
        Process server = Processes.start(new ProcessBuilder(command), log);
        try {
            Await.until("ZooKeeper's exit", () -> !server.isAlive());
            assertTrue(
                    Files.readString(log).contains("migrated-to-ensemble"), Files.readString(log));
        } finally {
            server.destroyForcibly();
        }
    }

    private void thereAndBack(int count, List<String> steps, Consumer<ProcessHandle> interrupt)
            throws Exception {
        try (ZooKeeperProcesses servers = startServers(count);
                var writers =
                        new SteadyWriters(
                                "load",
                                List.of(servers.connectString(), servers.connectString()),
                                SteadyWriter.SHORT_PAUSE_MILLIS)) {
            writers.await(WRITES);
            CommandRun check = CommandRun.of("migrate", config(1).toString(), "--check");
            assertTrue(
                    check.code() == 0 && check.output().contains("has not started"), check::output);

            var left = new ConcurrentLinkedQueue<>(steps);
            for (int id : servers.ids()) {
                migrate(servers, id, left, interrupt);
            }
            MigratingHost.awaitDone(hosts);
            for (int id : servers.ids()) {
                assertFalse(servers.process(id).isAlive());
            }
            assertEquals(List.of(), List.copyOf(left));
            writers.await(WRITES);

            assertCannotStart(servers);

            goBack(servers);
            writers.await(WRITES);
            assertEquals(List.of(), writers.check());
        }
    }

    @Test
    void movesThreeServersAndBack() throws Exception {
        thereAndBack(3, List.of("joining"), ProcessHandle::destroyForcibly);
    }

    @Test
    void movesAStandaloneServerAndBack() throws Exception {
        thereAndBack(1, List.of("cutting over"), ProcessHandle::destroyForcibly);
    }

    /// SIGTERM has the same effect as Ctrl-C, which a process in the background would ignore.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void continuesAfterAnInterruptionAtEveryStep(boolean kills) throws Exception {
        assumeTrue(TestEffort.times(1) >= 5);
        thereAndBack(3, STEPS, kills ? ProcessHandle::destroyForcibly : ProcessHandle::destroy);
    }

    /// The first server is stopped, and the next host's command fails.
    @Test
    void goesBackBeforeTheCut() throws Exception {
        assumeTrue(TestEffort.times(1) >= 5);
        try (ZooKeeperProcesses servers = startServers(3);
                var writers =
                        new SteadyWriters(
                                "load",
                                List.of(servers.connectString()),
                                SteadyWriter.SHORT_PAUSE_MILLIS)) {
            int first = servers.awaitLeader() == 1 ? 2 : 1;
            for (int id : servers.ids()) {
                hosts.add(
                        new MigratingHost(
                                config(id),
                                id == first ? "kill " + servers.process(id).pid() : "false",
                                new ArrayList<>(),
                                _ -> {}));
            }
            hosts.get(2 - first).awaitOutput("ZooKeeper still runs");
            hosts.forEach(MigratingHost::close);
            servers.start(first);
            assertNotEquals(0, servers.exitCode(first), "a stopped server must not start again");

            for (int id : servers.ids()) {
                Processes.run(
                        0, MemberProcesses.command("migrate", config(id).toString(), "--back"));
            }
            servers.start(first);
            servers.awaitAllSynced();
            writers.await(WRITES);
            assertEquals(List.of(), writers.check());
        }
    }
}
