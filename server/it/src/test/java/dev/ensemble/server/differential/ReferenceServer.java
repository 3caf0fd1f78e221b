package dev.ensemble.server.differential;

import dev.ensemble.server.it.ZooKeeperJvm;

import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.NoSuchAlgorithmException;
import java.util.List;

/// A single ZooKeeper server in a process of its own, since it is configured by system properties.
final class ReferenceServer implements AutoCloseable {
    private static final int TICK_MILLIS = 2000;

    private final Path directory;
    private final Process process;
    private final BufferedReader out;
    private final PrintStream in;
    private int starts;

    ReferenceServer(Path directory, ServerOptions flavour) throws IOException {
        this.directory = Files.createDirectories(directory);
        List<String> command =
                ZooKeeperJvm.command(
                        List.of(
                                "-Xmx512m",
                                "-Dzookeeper.forceSync=no",
                                "-Dzookeeper.preAllocSize=64",
                                "-Dzookeeper.extendedTypesEnabled=" + flavour.extendedTypes(),
                                "-Dzookeeper.enforceQuota=" + flavour.enforceQuota(),
                                "-Dzookeeper.DigestAuthenticationProvider.superDigest="
                                        + superDigest()),
                        ReferenceServer.class.getName());
        process =
                new ProcessBuilder(command)
                        .redirectError(directory.resolve("original.err").toFile())
                        .start();
        out =
                new BufferedReader(
                        new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
        in = new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
    }

    static String superDigest() {
        try {
            return DigestAuthenticationProvider.generateDigest(ProgramGenerator.SUPER);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    /// Replaces the server by a new one without data.
    ///
    /// @return its client port
    int fresh() throws IOException {
        in.println(Files.createDirectories(directory.resolve("original" + ++starts)));
        for (String line = out.readLine(); line != null; line = out.readLine()) {
            if (line.startsWith("port ")) {
                return Integer.parseInt(line.substring("port ".length()));
            }
        }
        throw new IOException(
                "the ZooKeeper server has ended; see " + directory.resolve("original.err"));
    }

    @Override
    public void close() {
        process.destroyForcibly();
        process.onExit().join();
    }

    /// Main method of the server process. Each line of its input names a data directory, for which
    /// it starts a new server.
    public static void main(String[] args) throws Exception {
        var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        ServerCnxnFactory connections = null;
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            if (connections != null) {
                shutDown(connections);
            }
            var server = new ZooKeeperServer(new File(line), new File(line), TICK_MILLIS);
            connections =
                    ServerCnxnFactory.createFactory(
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
            connections.startup(server);
            System.out.println("port " + connections.getLocalPort());
        }
        System.exit(0);
    }

    /// ZooKeeper reads its log again when it stops, and fails on some entries that it has written.
    private static void shutDown(ServerCnxnFactory connections) {
        try {
            connections.shutdown();
        } catch (RuntimeException e) {
            System.err.println("the end of a server failed: " + e);
        }
    }
}
