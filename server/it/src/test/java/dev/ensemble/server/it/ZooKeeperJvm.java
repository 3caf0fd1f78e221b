package dev.ensemble.server.it;

import dev.ensemble.server.testkit.FreePorts;
import dev.ensemble.server.testkit.Processes;
import dev.ensemble.server.testkit.Repository;
import dev.ensemble.server.testkit.TestClients;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The JVM that tests run real ZooKeeper servers in: its options, its class path, and an AOT cache
/// in `server/it/target/zookeeper-jvm`. The version is that of the tests' ZooKeeper client.
public final class ZooKeeperJvm {
    public static final String MAIN = "org.apache.zookeeper.server.quorum.QuorumPeerMain";

    /// Options for processes that live for seconds, as in [ServerJvm].
    public static final List<String> SHORT_RUN =
            List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

    private static final int SESSION_MILLIS = 60_000;

    /// Name prefixes of the jars that a server needs.
    private static final List<String> JARS =
            List.of(
                    "zookeeper-",
                    "netty-",
                    "slf4j-api-",
                    "logback-",
                    "metrics-core-",
                    "snappy-java-",
                    "commons-io-");

    /// Directory with the classes and resources of the tests.
    private static final Path TEST_CLASSES =
            Path.of(
                    ZooKeeperJvm.class
                            .getProtectionDomain()
                            .getCodeSource()
                            .getLocation()
                            .getPath());

    private static final String CLASS_PATH =
            Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                    .filter(ZooKeeperJvm::isNeeded)
                    .map(entry -> Path.of(entry).toAbsolutePath().toString())
                    .collect(Collectors.joining(File.pathSeparator));

    private static final List<String> CACHE = prepare();

    private ZooKeeperJvm() {}

    private static boolean isNeeded(String entry) {
        String name = new File(entry).getName();
        return name.endsWith(".jar") && JARS.stream().anyMatch(name::startsWith);
    }

    /// Returns the command that runs a program of ZooKeeper or of the tests.
    ///
    /// @param options additional JVM options, which override the defaults
    public static List<String> command(List<String> options, String program, String... arguments) {
        List<String> all = new ArrayList<>(CACHE);
        all.addAll(options);
        return java(all, CLASS_PATH + File.pathSeparator + TEST_CLASSES, program, arguments);
    }

    private static List<String> java(
            List<String> options, String classPath, String program, String... arguments) {
        List<String> all = new ArrayList<>(SHORT_RUN);
        all.add(
                "-Dlogback.configurationFile="
                        + Repository.file("server/testkit/src/test/resources/logback-test.xml"));
        all.addAll(options);
        return Processes.java(all, classPath, program, arguments);
    }

    private static List<String> prepare() {
        try {
            String identity = Runtime.version() + " " + SHORT_RUN + CLASS_PATH;
            return AotCache.options(
                    AotCache.directory(
                            "zookeeper-jvm",
                            UUID.nameUUIDFromBytes(identity.getBytes(StandardCharsets.UTF_8))
                                    .toString(),
                            _ -> {},
                            ZooKeeperJvm::train));
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /// Runs and exercises one server of an ensemble, so that the leader's classes are loaded.
    private static void train(Path directory) throws IOException, InterruptedException {
        int port = FreePorts.take();
        Path config =
                Files.writeString(
                        directory.resolve("zoo.cfg"),
                        """
                        dataDir=%s
                        initLimit=10
                        syncLimit=5
                        clientPort=%d
                        clientPortAddress=127.0.0.1
                        server.1=127.0.0.1:%d:%d
                        standaloneEnabled=false
                        admin.enableServer=false
                        4lw.commands.whitelist=*
                        """
                                .formatted(
                                        Files.createDirectory(directory.resolve("data")),
                                        port,
                                        FreePorts.take(),
                                        FreePorts.take()));
        Files.writeString(directory.resolve("data/myid"), "1");
        AotCache.train(
                directory,
                java(List.of(AotCache.output(directory)), CLASS_PATH, MAIN, config.toString()),
                server -> {
                    use("127.0.0.1:" + port);
                    server.destroy();
                });
    }

    @SuppressWarnings("try") // ZooKeeper's close may be interrupted.
    private static void use(String address) throws IOException, InterruptedException {
        try (var client = TestClients.connect(address, SESSION_MILLIS)) {
            client.create("/a", new byte[1], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
            client.setData("/a", new byte[2], 0);
            client.getData("/a", true, null);
            client.getChildren("/", false);
        } catch (KeeperException e) {
            throw new IOException(e);
        }
    }
}
