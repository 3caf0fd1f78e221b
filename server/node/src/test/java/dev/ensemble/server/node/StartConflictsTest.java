package dev.ensemble.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.config.InvalidConfig;
import dev.ensemble.server.loop.MemberStatus;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.status.Metrics;
import dev.ensemble.server.status.StatusSource;
import dev.ensemble.server.testkit.Await;
import dev.ensemble.server.testkit.FreePorts;
import dev.ensemble.server.testkit.RawConnection;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;

/// Startup on a shared host: with data of a ZooKeeper server, ports of other programs, and other
/// users.
@Timeout(600)
final class StartConflictsTest {
    private static final int MAX_ATTEMPTS = 10;

    @TempDir private Path directory = Path.of("");

    private Config config(String lines) throws IOException, InvalidConfig {
        Path file = directory.resolve("zoo.cfg");
        Files.writeString(
                file,
                "dataDir="
                        + directory.resolve("d")
                        + "\nclientPort=0\nclientPortAddress=127.0.0.1\n"
                        + lines);
        return Config.load(file, OptionalInt.empty());
    }

    private String rejection(Config config) {
        return ""
                + assertThrows(StartFailure.class, () -> ServerNode.start(config).close())
                        .getMessage();
    }

    private void zooKeeperIn(String dir) throws IOException {
        Path data = Files.createDirectories(directory.resolve(dir).resolve("version-2"));
        Files.write(data.resolve("snapshot.0"), new byte[] {'Z', 'K', 'S', 'N'});
        Files.write(data.resolve("log.1"), new byte[] {'Z', 'K', 'L', 'G'});
    }

    @Test
    void zooKeeperDataIsNotMistakenForAnEmptyDirectory() throws Exception {
        String none = "admin.enableServer=false\n";
        zooKeeperIn("d");
        String says = rejection(config(none));
        assertTrue(says.startsWith("dataDir=" + directory.resolve("d") + " holds data of a"), says);
        assertTrue(says.contains("(version-2/log.1)"), says);
        assertTrue(says.contains("ensemble import zookeeper " + directory.resolve("d")), says);
        assertTrue(says.contains("move " + directory.resolve("d/version-2") + " away"), says);
        assertFalse(Files.exists(directory.resolve("d/data/identity")), "nothing has begun");
        zooKeeperIn("l");
        Files.move(directory.resolve("d/version-2"), directory.resolve("d/old"));
        assertTrue(
                rejection(config(none + "dataLogDir=" + directory.resolve("l")))
                        .startsWith("dataLog"));
        ServerNode.start(config(none)).close();
        Files.move(directory.resolve("d/old"), directory.resolve("d/version-2"));
        ServerNode.start(config(none)).close(); // The directory now has data of this server.
    }

    /// A blocked ZooKeeper binds its ports for a moment each time that its supervisor restarts it.
    @ParameterizedTest
    @ValueSource(strings = {"clientPort", "admin.serverPort"})
    void aMigratedMemberWaitsForItsPort(String key) throws Exception {
        int port = FreePorts.take();
        Config config =
                config(
                        "admin.serverAddress=127.0.0.1\nadmin.serverPort=0\n"
                                + key
                                + "="
                                + port
                                + "\n");
        ZooKeeperDataGuard.blocker(config).block();
        var start = new FutureTask<>(() -> ServerNode.start(config));
        try (var _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            Thread starting = Thread.ofPlatform().start(start);
            Await.until(
                    "a failed bind",
                    () ->
                            start.isDone()
                                    || Stream.of(starting.getStackTrace())
                                            .anyMatch(each ->
                                                    each.getMethodName().equals("awaitFree")));
        }

        start.get().close();
    }

    /// Returns a socket that listens on the port; an unbound one if another program does.
    private static ServerSocket taking(int port) throws IOException {
        try {
            return new ServerSocket(port, 1, InetAddress.getByName("0.0.0.0"));
        } catch (BindException _) {
            return new ServerSocket();
        }
    }

    @Test
    void anOccupiedDefaultPortDoesNotStopTheStart() throws Exception {
        for (int attempt = 1; ; attempt++) {
            try (ServerSocket admin = taking(8080);
                    ServerSocket metrics = taking(7000)) {
                try {
                    assertOnlyDefaultPortsAreOptional();
                    return;
                } catch (AssertionError e) {
                    // Another program that had one of the ports may have closed it meanwhile.
                    if ((admin.isBound() && metrics.isBound()) || attempt == MAX_ATTEMPTS) {
                        throw e;
                    }
                }
            }
        }
    }

    private void assertOnlyDefaultPortsAreOptional() throws Exception {
        String prometheus =
                "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider\n";
        try (ServerNode node = ServerNode.start(config(prometheus))) {
            assertEquals(0, node.ports().admin());
            assertEquals(0, node.ports().metrics());
            assertTrue(node.ports().client() > 0);
            StatusSource source = node.statusSource();
            Await.until("the first status", () -> source.latest() != null, 60, () -> "");
            String warnings = "" + source.warnings(Objects.requireNonNull(source.latest()));
            assertTrue(warnings.contains("admin.serverPort=8080 cannot be opened"), warnings);
            assertTrue(warnings.contains("metricsProvider.httpPort=7000 cannot"), warnings);
        }
        String says = rejection(config("admin.serverPort=8080\n"));
        assertTrue(says.startsWith("admin.serverPort=8080 cannot be opened: "), says);
        says = rejection(config("admin.enableServer=false\nmetricsProvider.httpPort=7000\n"));
        assertTrue(says.startsWith("metricsProvider.httpPort=7000 cannot be opened: "), says);
    }

    @Test
    void onlyTheOwnerCanReadTheData() throws Exception {
        Path data = Files.createDirectories(directory.resolve("d/data"));
        Files.setPosixFilePermissions(
                data.getParent(), PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxr-xr-x"));
        String none = "admin.enableServer=false\n";
        ServerNode.start(config(none)).close();
        assertEquals(
                "rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(data)));
        Files.setPosixFilePermissions(
                data.getParent(), PosixFilePermissions.fromString("rwxrwxr-x"));
        Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxrwxr-x"));
        ServerNode.start(config(none)).close();
        assertEquals(
                "rwxrwx---", PosixFilePermissions.toString(Files.getPosixFilePermissions(data)));
    }

    @Test
    void noMetricAppearsTwice() throws Exception {
        try (ServerNode node = ServerNode.start(config("admin.enableServer=false\n"));
                var metrics = new Metrics(node.statusSource(), true)) {
            String page = metrics.prometheusPage();
            var seen = new HashSet<String>();
            for (String line : page.lines().toList()) {
                if (line.startsWith("# TYPE ") || !line.startsWith("#")) {
                    String name =
                            line.startsWith("#")
                                    ? line.split(" ", -1)[2] + "#"
                                    : line.replaceFirst(" [^ ]*$", "");
                    assertTrue(seen.add(name), line);
                }
            }
            for (String name :
                    new String[] {
                        "process_start_time_seconds",
                        "jvm_threads_deadlocked",
                        "jvm_threads_state{state=\"RUNNABLE\"}",
                        "jvm_classes_loaded"
                    }) {
                assertTrue(page.contains("\n" + name + " "), name + " is not in " + page);
            }
        }
    }

    @Test
    void aWaitingMemberNamesTheMembersItWaitsFor() throws Exception {
        int own = FreePorts.take();
        int election = FreePorts.take();
        int gone = FreePorts.take();
        Path file = directory.resolve("three.cfg");
        Files.writeString(
                file,
                "admin.enableServer=false\ninitLimit=5\nsyncLimit=2\ndataDir="
                        + directory.resolve("three")
                        + "\nserver.1=127.0.0.1:%d:%d;127.0.0.1:0\nserver.2=127.0.0.1:%d:1\n"
                                .formatted(own, election, gone)
                        + "server.3=nowhere.invalid:2888:3888\n");
        try (ServerNode node = ServerNode.start(Config.load(file, OptionalInt.of(1)))) {
            String expected =
                    "not a member of a committed configuration: a new ensemble"
                            + " needs all of its voters; waiting for member 2 (127.0.0.1:"
                            + gone
                            + ": connection refused), member 3 (there is no address for"
                            + " nowhere.invalid)";
            Await.until(
                    "reason",
                    () -> expected.equals(node.statusSource().reasonNotReady()),
                    60,
                    () -> "" + node.statusSource().reasonNotReady());
            assertEquals(
                    "This ZooKeeper instance is not currently serving requests\n" + expected + "\n",
                    srvr(node.ports().client()));
            MemberStatus facts = node.statusSource().latest();
            assertTrue(
                    facts != null
                            && node.statusSource()
                                    .warnings(facts)
                                    .getFirst()
                                    .startsWith("not serving: a new ensemble"));
        }
    }

    /// Returns the configuration of member 1 with two addresses. Member 2 does not run.
    private Config twoNetworks(String firstHost, String secondHost, int port) throws Exception {
        Path file = directory.resolve("networks.cfg");
        Files.writeString(
                file,
                """
                admin.enableServer=false
                initLimit=5
                syncLimit=2
                multiAddress.enabled=true
                dataDir=%1$s
                server.1=%2$s:%4$d:%5$d|%3$s:%4$d:%5$d;127.0.0.1:0
                server.2=127.0.0.1:%6$d:1
                """
                        .formatted(
                                directory.resolve("networks"),
                                firstHost,
                                secondHost,
                                port,
                                FreePorts.take(),
                                FreePorts.take()));
        return Config.load(file, OptionalInt.of(1));
    }

    @Test
    void memberStartsAndWarnsWhileOneOfItsNetworksIsDown() throws Exception {
        int port = FreePorts.take();
        try (var node = ServerNode.start(twoNetworks(FreePorts.FOREIGN_HOST, "127.0.0.1", port))) {
            new Socket(InetAddress.getLoopbackAddress(), port).close();
            Await.until("status", () -> node.statusSource().latest() != null);
            String warnings =
                    ""
                            + node.statusSource()
                                    .warnings(Objects.requireNonNull(node.statusSource().latest()));
            assertTrue(
                    warnings.contains(
                            FreePorts.FOREIGN_HOST
                                    + ":"
                                    + port
                                    + ": this host does not have the address"),
                    warnings);
        }
    }

    @Test
    void memberStartsWhileOneOfItsNamesDoesNotResolve() throws Exception {
        int port = FreePorts.take();
        try (var _ = ServerNode.start(twoNetworks("127.0.0.1", "nowhere.invalid", port))) {
            new Socket(InetAddress.getLoopbackAddress(), port).close();
        }
    }

    private static String srvr(int port) throws IOException {
        return RawConnection.fourLetterWord(port, "srvr");
    }

    @Test
    void aWaitingMemberSaysHowMuchWeightIsInSight() throws Exception {
        Path file = directory.resolve("weights.cfg");
        Files.writeString(
                file,
                "admin.enableServer=false\nbootstrap=majority\ninitLimit=5\nsyncLimit=2\ndataDir="
                        + directory.resolve("weights")
                        + "\nserver.1=127.0.0.1:%d:1;127.0.0.1:0\n".formatted(FreePorts.take())
                        + "server.2=nowhere.invalid:2888:3888\nserver.3=nowhere.invalid:2889:3889\n"
                        + "group.1=1:2:3\nweight.1=2\nweight.2=5\nweight.3=5\n");
        try (ServerNode node = ServerNode.start(Config.load(file, OptionalInt.of(1)))) {
            Await.until(
                    "reason",
                    () ->
                            ("" + node.statusSource().reasonNotReady())
                                    .endsWith("; reachable voters have weight 2 of 12"),
                    60,
                    () -> "" + node.statusSource().reasonNotReady());
        }
    }
}
