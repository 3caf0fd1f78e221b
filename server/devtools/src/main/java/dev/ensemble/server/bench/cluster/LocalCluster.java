package dev.ensemble.server.bench.cluster;

import dev.ensemble.server.testkit.LocalEnsemble;
import dev.ensemble.server.testkit.Processes;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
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

import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/// The servers of one product in processes on this machine, with default settings. Created by a
/// [Testbed], which also kills them.
public abstract sealed class LocalCluster extends LocalEnsemble
        permits EnsembleCluster, EtcdCluster, ZooKeeperCluster {
    /// The heap that ZooKeeper's own scripts set.
    public static final int HEAP_MEGABYTES = 1000;

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final String STORE_PASSWORD = "benchmark";
    private static final Pattern ZXID = Pattern.compile("(?m)^Zxid: 0x([0-9a-f]+)$");

    private final String product;
    private final Map<Integer, CpuLimit> limits = new HashMap<>();
    private int heapMegabytes = HEAP_MEGABYTES;
    private String moreSettings = "";
    private String tlsSettings = "";
    private @Nullable DelayedNetwork network;
    private boolean hasClientTls;

    /// @param product name for the results
    /// @param directory for data and logs
    LocalCluster(String product, Path directory, int size) throws IOException {
        super(directory, "server", size);
        this.product = product;
    }

    /// Returns the command that starts a server.
    abstract ProcessBuilder command(int id, List<String> jvmOptions);

    /// Returns the lines of the configuration that only this product has.
    abstract String settings(int id);

    public final String product() {
        return product;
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
        for (int id : ids()) {
            limits.put(id, CpuLimit.of(cores));
        }
    }

    /// Connects the servers through a [DelayedNetwork]. Must be called before their first start.
    public final void useDelayedNetwork() throws IOException {
        var relays = new DelayedNetwork();
        network = relays;
        for (int from : ids()) {
            Files.writeString(file("hosts" + from), DelayedNetwork.hostsFile(from, ids()));
            for (int to : ids()) {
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
        List<String> command = new ArrayList<>(List.of(Processes.jdkTool("keytool")));
        command.addAll(List.of(arguments));
        command.addAll(List.of("-keystore", store.toString(), "-storepass", STORE_PASSWORD));
        Processes.run(0, command);
    }

    /// Starts all servers with their existing data, and waits until they serve.
    public final void startAll() throws IOException {
        for (int id : ids()) {
            start(id);
        }
        var _ = awaitLeader();
    }

    public final synchronized void start(int id) throws IOException {
        requireOpen();
        String securePort = hasClientTls ? "secureClientPort=" + securePort(id) + "\n" : "";
        writeDefaultConfig(id, settings(id) + tlsSettings + securePort + moreSettings);
        List<String> options = new ArrayList<>(List.of("-Xmx" + heapMegabytes + "m"));
        if (network != null) {
            network.starting(id);
            options.add("-Djdk.net.hosts.file=" + file("hosts" + id));
        }
        ProcessBuilder command = command(id, options);
        CpuLimit limit = limits.get(id);
        if (limit != null) {
            command.command(limit.around(command.command()));
        }
        launch(id, command);
    }

    @Override
    protected final String host(int id) {
        return network == null ? super.host(id) : DelayedNetwork.host(id);
    }

    /// Waits until one server leads and all others follow, and returns the leader.
    public final int awaitLeader() throws IOException {
        await("a leader with all followers", () -> inMode("follower").size() == ids().size() - 1);
        return awaitAnyLeader();
    }

    /// Waits until a server leads, and returns it.
    public final int awaitAnyLeader() throws IOException {
        List<Integer> leaders = new ArrayList<>();
        await(
                "a leader",
                () -> leaders.addAll(inMode(ids().size() == 1 ? "standalone|leader" : "leader")));
        return leaders.getFirst();
    }

    /// Waits for a condition while all servers run.
    ///
    /// @throws IOException if a server exits, or after three minutes
    public final void await(String what, BooleanSupplier condition) throws IOException {
        long until = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            for (int id : ids()) {
                if (!process(id).isAlive()) {
                    throw new IOException(
                            "server " + id + " of " + product + " exited; see " + logFile(id));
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
        return ids().stream()
                .flatMap(id -> ZXID.matcher(ask(id, "srvr")).results())
                .mapToLong(zxid -> Long.parseUnsignedLong(zxid.group(1), 16) >>> Integer.SIZE)
                .max()
                .orElse(0);
    }

    public final List<Long> pids() {
        return ids().stream().map(id -> process(id).pid()).toList();
    }

    @Override
    public final synchronized void close() {
        super.close();
        limits.values().forEach(CpuLimit::close);
        if (network != null) {
            network.close();
        }
    }
}
