package dev.ensemble.server.bench.cluster;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/// The servers of one product in processes on this machine, with default settings. Created by a
/// [Testbed], which also kills them.
public abstract sealed class LocalCluster implements AutoCloseable
        permits EnsembleCluster, EtcdCluster, ZooKeeperCluster {
    /// The heap that ZooKeeper's own scripts set.
    public static final int HEAP_MEGABYTES = 1000;

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final String STORE_PASSWORD = "benchmark";
    private static final int ANSWER_MILLIS = 2000;
    private static final int PORTS_OF_EACH = 5;
    private static final Pattern MODE = Pattern.compile("(?m)^Mode: (\\S+)$");
    private static final Pattern ZXID = Pattern.compile("(?m)^Zxid: 0x([0-9a-f]+)$");

    private final String product;
    private final Path directory;
    private final List<Integer> ids;
    private final int[] ports;
    private final Map<Integer, Process> processes = new HashMap<>();
    private final Map<Integer, CpuLimit> limits = new HashMap<>();
    private int heapMegabytes = HEAP_MEGABYTES;
    private String moreSettings = "";
    private String tlsSettings = "";
    private @Nullable DelayedNetwork network;
    private boolean hasClientTls;
    private boolean isClosed;

    /// @param product name for the results
    /// @param directory for data and logs
    LocalCluster(String product, Path directory, int size) throws IOException {
        this.product = product;
        this.directory = Files.createDirectories(directory);
        this.ids = IntStream.rangeClosed(1, size).boxed().toList();
        this.ports = freePorts(size * PORTS_OF_EACH);
    }

    /// Returns the command that starts a server.
    abstract ProcessBuilder command(int id, Path configuration, List<String> jvmOptions);

    /// Returns the lines of the configuration that only this product has.
    abstract String settings(int id);

    public final String product() {
        return product;
    }

    public final List<Integer> ids() {
        return ids;
    }

    /// Sets additional lines of every server's configuration, from its next start on.
    public final void configure(String lines) {
        moreSettings = lines;
    }

    /// Sets the maximum heap of every server, from its next start on.
    public final void useHeap(int megabytes) {
        heapMegabytes = megabytes;
    }

    /// Limits the CPU time of every server from its next start on. Needs root.
    public final synchronized void limitCpu(double cores) throws IOException {
        for (int id : ids) {
            limits.put(id, CpuLimit.of(cores));
        }
    }

    /// Connects the servers through a [DelayedNetwork]. Must be called before their first start.
    public final void useDelayedNetwork() throws IOException {
        var relays = new DelayedNetwork();
        network = relays;
        for (int from : ids) {
            Files.writeString(file("hosts" + from), DelayedNetwork.hostsFile(from, ids));
            for (int to : ids) {
                if (to != from) {
                    relays.relay(from, to, quorumPort(to));
                    relays.relay(from, to, electionPort(to));
                }
            }
        }
    }

    public final DelayedNetwork network() {
        return Objects.requireNonNull(network, "the servers are connected directly");
    }

    /// Makes the servers use TLS between each other, with one self-signed certificate for all. Must
    /// be called before their first start.
    public final void usePeerTls() throws IOException {
        tlsSettings +=
                "sslQuorum=true\nssl.quorum.hostnameVerification=false\n" + stores("ssl.quorum");
    }

    /// Adds a TLS port for clients, which need no certificate. Must be called before the first
    /// start.
    ///
    /// @return a factory of sockets that trust the servers
    public final SocketFactory useClientTls() throws IOException {
        hasClientTls = true;
        // ZooKeeper supports TLS only with Netty.
        tlsSettings +=
                "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n"
                        + "secureClientPortAddress=127.0.0.1\nssl.clientAuth=none\n"
                        + stores("ssl");
        try {
            var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(
                    KeyStore.getInstance(trustStore("ssl").toFile(), STORE_PASSWORD.toCharArray()));
            var context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context.getSocketFactory();
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot load " + trustStore("ssl"), e);
        }
    }

    /// Creates a key store and a trust store, and returns their settings with this prefix.
    private String stores(String prefix) throws IOException {
        Path store = file(prefix + ".p12");
        String certificate = file(prefix + ".crt").toString();
        keytool(store, "-genkeypair", "-keyalg", "EC", "-dname", "CN=server");
        keytool(store, "-exportcert", "-file", certificate);
        keytool(trustStore(prefix), "-importcert", "-noprompt", "-file", certificate);
        return """
        %1$s.keyStore.location=%2$s
        %1$s.keyStore.password=%4$s
        %1$s.trustStore.location=%3$s
        %1$s.trustStore.password=%4$s
        """
                .formatted(prefix, store, trustStore(prefix), STORE_PASSWORD);
    }

    private Path trustStore(String prefix) {
        return file(prefix + ".trusted.p12");
    }

    private void keytool(Path store, String... arguments) throws IOException {
        var keytool = new ProcessBuilder(Jvm.tool("keytool"));
        keytool.command().addAll(List.of(arguments));
        keytool.command()
                .addAll(List.of("-keystore", store.toString(), "-storepass", STORE_PASSWORD));
        keytool.redirectErrorStream(true).redirectOutput(file("keytool.log").toFile());
        if (keytool.start().onExit().join().exitValue() != 0) {
            throw new IOException("keytool failed; see " + file("keytool.log"));
        }
    }

    public final Path dataDirectory(int id) {
        return file("data" + id);
    }

    /// Deletes the data of a stopped server.
    public final void deleteData(int id) throws IOException {
        Testbed.deleteAll(dataDirectory(id));
    }

    /// Starts all servers with their existing data, and waits until they serve.
    public final void startAll() throws IOException {
        for (int id : ids) {
            start(id);
        }
        var _ = awaitLeader();
    }

    public final synchronized void start(int id) throws IOException {
        if (isClosed) {
            throw new IOException("the servers of " + product + " were shut down");
        }
        Path data = Files.createDirectories(dataDirectory(id));
        Files.writeString(data.resolve("myid"), id + "\n");
        Path configuration = Files.writeString(file("zoo" + id + ".cfg"), configuration(id, data));
        List<String> options = new ArrayList<>(List.of("-Xmx" + heapMegabytes + "m"));
        if (network != null) {
            network.starting(id);
            options.add("-Djdk.net.hosts.file=" + file("hosts" + id));
        }
        ProcessBuilder command = command(id, configuration, options);
        CpuLimit limit = limits.get(id);
        if (limit != null) {
            command.command(limit.around(command.command()));
        }
        command.redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log(id).toFile()));
        processes.put(id, command.start());
    }

    /// Returns the line `server.N` of a server.
    public final String memberLine(int id) {
        String host = network == null ? "127.0.0.1" : DelayedNetwork.host(id);
        return "server." + id + "=" + host + ":" + quorumPort(id) + ":" + electionPort(id);
    }

    private String configuration(int id, Path data) {
        String members =
                ids.stream().map(each -> memberLine(each) + "\n").collect(Collectors.joining());
        return "tickTime=2000\ninitLimit=10\nsyncLimit=5\nmaxClientCnxns=0\n"
                + ("dataDir=" + data + "\nclientPort=" + clientPort(id))
                + "\nclientPortAddress=127.0.0.1\n"
                + members
                + settings(id)
                + tlsSettings
                + (hasClientTls ? "secureClientPort=" + securePort(id) + "\n" : "")
                + moreSettings;
    }

    final Path file(String name) {
        return directory.resolve(name);
    }

    public final Path log(int id) {
        return file("server" + id + ".log");
    }

    /// Waits until one server leads and all others follow, and returns the leader.
    public final int awaitLeader() throws IOException {
        await("a leader with all followers", () -> inMode("follower").size() == ids.size() - 1);
        return awaitAnyLeader();
    }

    /// Waits until a server leads, and returns it.
    public final int awaitAnyLeader() throws IOException {
        List<Integer> leaders = new ArrayList<>();
        await(
                "a leader",
                () -> leaders.addAll(inMode(ids.size() == 1 ? "standalone|leader" : "leader")));
        return leaders.getFirst();
    }

    /// Returns whether a server is in sync with a leader, or is one.
    public final boolean isServing(int id) {
        return !mode(id).isEmpty();
    }

    private List<Integer> inMode(String pattern) {
        return ids.stream().filter(id -> mode(id).matches(pattern)).toList();
    }

    /// Returns the role of a server as `srvr` reports it; empty while the server does not serve.
    String mode(int id) {
        return MODE.matcher(srvr(id)).results().map(mode -> mode.group(1)).findFirst().orElse("");
    }

    /// Waits for a condition while all servers run.
    ///
    /// @throws IOException if a server exits, or after three minutes
    public final void await(String what, BooleanSupplier condition) throws IOException {
        long until = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            for (int id : ids) {
                if (!process(id).isAlive()) {
                    throw new IOException(
                            "server " + id + " of " + product + " exited; see " + log(id));
                }
            }
            if (System.nanoTime() - until > 0) {
                throw new IOException(product + ": timed out waiting for " + what);
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    /// Returns the highest epoch that a serving server knows. It grows with each new leader.
    public final long epoch() {
        return ids.stream()
                .flatMap(id -> ZXID.matcher(srvr(id)).results())
                .mapToLong(zxid -> Long.parseUnsignedLong(zxid.group(1), 16) >>> Integer.SIZE)
                .max()
                .orElse(0);
    }

    /// Returns the response to `srvr`; empty while the server does not serve.
    private String srvr(int id) {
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

    public final synchronized Process process(int id) {
        return Objects.requireNonNull(processes.get(id), "the server was never started");
    }

    /// Sends SIGKILL, and waits until the process has exited.
    public final void kill(int id) {
        process(id).destroyForcibly().onExit().join();
    }

    /// Sends SIGTERM, and waits until the process has exited.
    public final void stop(int id) {
        process(id).destroy();
        process(id).onExit().join();
    }

    /// Sends a signal such as `STOP` or `CONT`.
    public final void signal(int id, String name) throws IOException {
        Process kill =
                new ProcessBuilder("kill", "-" + name, "" + process(id).pid()).inheritIO().start();
        if (kill.onExit().join().exitValue() != 0) {
            throw new IOException("cannot send SIG" + name + " to server " + id + " of " + product);
        }
    }

    public final int clientPort(int id) {
        return ports[(id - 1) * PORTS_OF_EACH];
    }

    public final int securePort(int id) {
        return ports[(id - 1) * PORTS_OF_EACH + 4];
    }

    final int quorumPort(int id) {
        return ports[(id - 1) * PORTS_OF_EACH + 1];
    }

    final int adminPort(int id) {
        return ports[(id - 1) * PORTS_OF_EACH + 3];
    }

    private int electionPort(int id) {
        return ports[(id - 1) * PORTS_OF_EACH + 2];
    }

    public final String address(int id) {
        return "127.0.0.1:" + clientPort(id);
    }

    public final String connectString() {
        return ids.stream().map(this::address).collect(Collectors.joining(","));
    }

    public final List<Long> pids() {
        return ids.stream().map(id -> process(id).pid()).toList();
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

    /// Kills all servers. They can be started again.
    public final synchronized void killAll() {
        for (Process process : processes.values()) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly().onExit().join();
        }
    }

    /// Kills all servers permanently. Thread-safe.
    @Override
    public final synchronized void close() {
        isClosed = true;
        killAll();
        limits.values().forEach(CpuLimit::close);
        if (network != null) {
            network.close();
        }
    }
}
