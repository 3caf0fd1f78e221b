package dev.ensemble.server.bench.cluster;

import dev.ensemble.server.shell.client.ConnectString;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Three servers of one product on this machine, with default settings, for a comparison.
public abstract class LocalEnsemble implements AutoCloseable {
    static final int SIZE = 3;

    private static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(3);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final int ANSWER_MILLIS = 2000;
    private static final int PORTS_OF_EACH = 3;

    private final String product;
    private final Path folder;
    private final int[] ports;
    private final Process[] processes = new Process[SIZE];

    /// @param product name for the results
    /// @param folder for data and logs
    LocalEnsemble(String product, Path folder) throws IOException {
        this.product = product;
        this.folder = Files.createDirectories(folder);
        this.ports = freePorts(SIZE * PORTS_OF_EACH);
    }

    /// {@return the command that starts a server}
    ///
    /// @param id 1 to 3
    abstract ProcessBuilder command(int id, Path configuration);

    /// {@return lines of the configuration besides data folder, client port and members}
    abstract String settings(int id);

    public final String product() {
        return product;
    }

    public final void startAll() throws IOException {
        for (int id : ids()) {
            Path data = Files.createDirectories(folder.resolve("data" + id));
            Files.writeString(data.resolve("myid"), id + "\n");
            Files.writeString(configuration(id), configurationOf(id, data));
        }
        startAgain();
    }

    /// Starts all servers with the data that they have, and waits until they serve.
    public final void startAgain() throws IOException {
        for (int id : ids()) {
            start(id);
        }
        var _ = awaitLeader();
    }

    private Path configuration(int id) {
        return folder.resolve("zoo" + id + ".cfg");
    }

    private String configurationOf(int id, Path data) {
        String members =
                ids().stream()
                        .map(each ->
                                String.format(
                                        "server.%d=127.0.0.1:%d:%d%n",
                                        each, port(each, 1), port(each, 2)))
                        .collect(Collectors.joining());
        return String.format(
                        "tickTime=2000%ninitLimit=10%nsyncLimit=5%ndataDir=%s%nclientPort=%d%n"
                                + "clientPortAddress=127.0.0.1%nmaxClientCnxns=0%n",
                        data, clientPort(id))
                + members
                + settings(id);
    }

    public final void start(int id) throws IOException {
        processes[id - 1] =
                command(id, configuration(id))
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(log(id).toFile()))
                        .start();
    }

    private Path log(int id) {
        return folder.resolve("server" + id + ".log");
    }

    /// Waits until one server leads and all others follow.
    ///
    /// @return the leader
    /// @throws IOException if a server has ended, or none leads in time
    public final int awaitLeader() throws IOException {
        long until = System.nanoTime() + TIMEOUT_NANOS;
        while (System.nanoTime() - until < 0) {
            int leader = 0;
            int followers = 0;
            for (int id : ids()) {
                if (!processes[id - 1].isAlive()) {
                    throw new IOException(
                            "server " + id + " of " + product + " has ended; see " + log(id));
                }
                String answer = ask(id);
                if (answer.contains("Mode: leader")) {
                    leader = id;
                } else if (answer.contains("Mode: follower")) {
                    followers++;
                }
            }
            if (leader != 0 && followers == SIZE - 1) {
                return leader;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        throw new IOException("no leader of " + product + "; see the logs in " + folder);
    }

    /// {@return the answer to the command `srvr`; empty while the server does not serve}
    private String ask(int id) {
        try (var socket = new Socket()) {
            socket.connect(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), clientPort(id)),
                    ANSWER_MILLIS);
            socket.setSoTimeout(ANSWER_MILLIS);
            socket.getOutputStream().write("srvr".getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException _) {
            return "";
        }
    }

    /// `kill -9`.
    public final void kill(int id) {
        processes[id - 1].destroyForcibly().onExit().join();
    }

    /// Sends SIGTERM, and waits for the end of the process.
    public final void stop(int id) {
        processes[id - 1].destroy();
        processes[id - 1].onExit().join();
    }

    public static List<Integer> ids() {
        return IntStream.rangeClosed(1, SIZE).boxed().toList();
    }

    public final int clientPort(int id) {
        return port(id, 0);
    }

    private int port(int id, int number) {
        return ports[(id - 1) * PORTS_OF_EACH + number];
    }

    public final ConnectString servers() {
        return ConnectString.parse(
                ids().stream()
                        .map(id -> "127.0.0.1:" + clientPort(id))
                        .collect(Collectors.joining(",")));
    }

    public final List<Long> pids() {
        return ids().stream().map(id -> processes[id - 1].pid()).toList();
    }

    private static int[] freePorts(int count) throws IOException {
        List<ServerSocket> held = new ArrayList<>();
        try {
            for (int i = 0; i < count; i++) {
                held.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
            }
            return held.stream().mapToInt(ServerSocket::getLocalPort).toArray();
        } finally {
            for (ServerSocket socket : held) {
                socket.close();
            }
        }
    }

    @Override
    public final void close() {
        killAll();
    }

    /// Kills all servers. Any thread.
    public final void killAll() {
        for (Process process : processes) {
            if (process != null) {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly().onExit().join();
            }
        }
    }
}
