package dev.ensemble.cli.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.operator.memberclient.HttpEnsembleClient;
import dev.ensemble.server.tool.common.CommandFailure;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Runs `ensemble up` with [FakeMember] as the server.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class LocalStarterTest {
    private static final String HEAD =
            "apiVersion: ensemble.dev/v1alpha1\nkind: Ensemble\nmetadata: {name: orders}\n";

    private static final long PAUSE_NANOS = 10_000_000;
    private static final int FIRST_PORT_BASE = 9500;
    private static final int LAST_PORT_BASE = 9597;
    private static final int MAX_MEMBERS = 3;

    @TempDir private Path temp;
    private final HttpEnsembleClient client = new HttpEnsembleClient(Duration.ofSeconds(5));
    private final StringWriter printed = new StringWriter();
    private final List<LocalProcesses> started = new ArrayList<>();
    private final List<ServerSocket> pvcs = new ArrayList<>();

    @AfterEach
    void stop() throws IOException {
        started.forEach(LocalProcesses::stop);
        client.close();
        for (ServerSocket pvc : pvcs) {
            pvc.close();
        }
    }

    /// Runs [FakeMember] with the class path of the tests, since it is in no jar.
    private record FakeMemberCommand() implements LocalProcesses.MemberCommand {
        @Override
        public List<String> commandLine(Path configFile, int myid) {
            return List.of(
                    ProcessHandle.current().info().command().orElseThrow(),
                    "-XX:TieredStopAtLevel=1",
                    "-XX:+UseSerialGC",
                    "-cp",
                    System.getProperty("java.class.path"),
                    FakeMember.class.getName(),
                    configFile.toString(),
                    Integer.toString(myid));
        }

        @Override
        public Map<String, String> environment() {
            return Map.of();
        }
    }

    private LocalDir dir() {
        return new LocalDir(temp.resolve("orders"));
    }

    private LocalStarter up() {
        return new LocalStarter(
                dir(), new FakeMemberCommand(), client, new PrintWriter(printed), "ensemble");
    }

    private LocalProcesses start(String spec) throws InterruptedException {
        Integer base = dir().identity() == null ? freePorts().base() : null;
        LocalProcesses members = up().start(EnsembleFile.parse("x.yaml", HEAD + spec), base);
        started.add(members);
        return members;
    }

    /// Returns free ports that no other test uses, in any process. They are below those of the
    /// server's tests and the ephemeral range. The test reserves them by listening on an election
    /// port, which members do not use.
    private Ports freePorts() {
        for (int base = FIRST_PORT_BASE; base < LAST_PORT_BASE; base += MAX_MEMBERS) {
            var ports = new Ports(base);
            try {
                pvcs.add(new ServerSocket(ports.election(0), 1, InetAddress.getLoopbackAddress()));
            } catch (IOException _) {
                continue;
            }
            if (ports.findTaken(MAX_MEMBERS).isEmpty()) {
                return ports;
            }
        }
        throw new IllegalStateException("no free ports from " + FIRST_PORT_BASE + " on");
    }

    @Test
    void dataForANewEnsembleAreOnlyUsedOnKubernetes() throws Exception {
        start("spec: {replicas: 1, bootstrap: {fromMigration: true}}");
        assertTrue(printed.toString().contains("starts empty: spec.bootstrap"), printed::toString);
    }

    @Test
    void restartedEnsembleKeepsPortsAndIdentity() throws Exception {
        LocalProcesses members = start("spec: {replicas: 3}");
        LocalDir.Identity identity = members.identity();
        up().printNextSteps(members);
        String says = printed.toString();
        assertTrue(says.contains(identity.connect()), says);
        assertTrue(says.contains("leader"), says);
        String file = Files.readString(dir().configFile(2));
        assertTrue(file.contains("server.3=127.0.0.1:"), file);
        assertTrue(file.contains("admin.tokenMayWrite=true"), file);
        assertTrue(file.contains("ensembleId=" + identity.ensembleId()), file);
        members.stop();
        assertNull(dir().running());

        LocalProcesses again = start("spec: {replicas: 3, config: {tickTime: '500'}}");
        assertEquals(identity, again.identity(), "the ports and the identity stay");
        assertTrue(Files.readString(dir().configFile(1)).contains("tickTime=500"));
    }

    @Test
    void killedMemberIsRestarted() throws Exception {
        LocalProcesses members = start("spec: {replicas: 1}");
        long first = members.pid(1);
        var watching =
                CompletableFuture.runAsync(() -> {
                    try {
                        up().watch(members);
                    } catch (InterruptedException e) {
                        throw new IllegalStateException(e);
                    }
                });
        ProcessHandle killed = ProcessHandle.of(first).orElseThrow();
        assertTrue(killed.destroyForcibly());
        long second = first;
        while (second == first && !watching.isDone()) {
            LockSupport.parkNanos(PAUSE_NANOS);
            second = members.pid(1);
        }
        assertNotEquals(first, second);
        members.stop();
        watching.join();
    }

    @Test
    void downStopsMembersWithoutASupervisor() throws Exception {
        LocalProcesses members = start("spec: {replicas: 1}");
        LocalDir.ProcessId member =
                Objects.requireNonNull(Objects.requireNonNull(dir().running()).members().get(1));
        dir().running(new LocalDir.Running(new LocalDir.ProcessId(1, 12345), Map.of(1, member)));
        CommandFailure rejection =
                assertThrows(CommandFailure.class, () -> start("spec: {replicas: 1}"));
        assertTrue(rejection.getMessage().contains("still run"), rejection.getMessage());
        DownCommand.stop(dir(), new PrintWriter(printed));
        assertTrue(member.ifRunning().isEmpty());
        assertTrue(ProcessHandle.of(1).isPresent(), "another process with that number lives on");
        assertEquals(1, members.identity().members());
    }

    @Test
    void failedStartQuotesTheLogAndStopsAllMembers() {
        CommandFailure rejection =
                assertThrows(
                        CommandFailure.class,
                        () -> start("spec: {replicas: 1, config: {fake.exit: '3'}}"));
        assertTrue(rejection.getMessage().contains("exit code 3"), rejection.getMessage());
        assertTrue(rejection.getMessage().contains("tickTime: 'x' is invalid"));
        assertNull(dir().running());
    }

    /// A member that finds older data than it acknowledged discards it and exits.
    @Test
    void memberThatExitsDuringStartIsRestarted() throws Exception {
        LocalProcesses members = start("spec: {replicas: 3, config: {fake.exit.once: '1'}}");
        assertTrue(printed.toString().contains("restarting it"), printed.toString());
        assertEquals(3, members.identity().members());
    }

    @Test
    void memberThatExitsAtEachStartFailsTheCommand() {
        CommandFailure rejection =
                assertThrows(
                        CommandFailure.class,
                        () -> start("spec: {replicas: 1, config: {fake.exit: '1'}}"));
        assertTrue(rejection.getMessage().contains("exit code 1"), rejection.getMessage());
        assertNull(dir().running());
    }

    @Test
    void takenPortsAreSkipped() throws IOException {
        Ports free = freePorts();
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), free.admin(0)), 1);
            assertNotEquals(free, Ports.findFree(free.base(), 1));
        }
    }

    @Test
    void portInUseIsNamed() throws IOException {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 1);
            int port = socket.getLocalPort();
            int base = port > 60000 ? port - 400 : port;
            CommandFailure rejection =
                    assertThrows(
                            CommandFailure.class,
                            () ->
                                    up().start(
                                                    EnsembleFile.parse(
                                                            "x.yaml", HEAD + "spec: {replicas: 1}"),
                                                    base));
            assertTrue(
                    rejection.getMessage().contains("port " + port + " ("), rejection.getMessage());
            assertNull(dir().identity(), "nothing is left behind");
        }
    }

    @Test
    void existingEnsembleKeepsItsSize() throws Exception {
        start("spec: {replicas: 1}").stop();
        CommandFailure rejection =
                assertThrows(CommandFailure.class, () -> start("spec: {replicas: 3}"));
        assertTrue(
                rejection.getMessage().startsWith("spec.replicas: '3' is invalid; expected 1"),
                rejection.getMessage());
    }
}
