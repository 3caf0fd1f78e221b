package dev.ensemble.server.migrate;

import dev.ensemble.server.config.Config;
import dev.ensemble.server.mirror.MirrorNode;
import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.node.ListenAddresses;
import dev.ensemble.server.process.ExitCode;
import dev.ensemble.server.process.StartFailure;
import dev.ensemble.server.proto.PeerProto.Frame;
import dev.ensemble.server.proto.PeerProto.ReturnProbe;
import dev.ensemble.server.tls.Tls;
import dev.ensemble.server.tls.TlsFailure;
import dev.ensemble.server.tls.TlsSettings;
import dev.ensemble.server.transport.ServerSockets;

import org.jspecify.annotations.Nullable;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/// Exchanges [HostReport]s over the election ports, because firewalls between the hosts allow
/// these, and they are free once a server has stopped. With `sslQuorum` it uses TLS.
final class ReportPort implements Closeable {
    /// Negative, so that every ZooKeeper version treats the request as an unknown protocol and
    /// closes the connection at once.
    private static final long MAGIC = 0xe45e_4d49_4752_0001L;

    private static final int REQUEST_BYTES = 2 * Long.BYTES + Integer.BYTES;
    private static final int MAX_PROBE_BYTES = 1024;
    private static final int TIMEOUT_MILLIS = 3000;

    private final Config config;
    private volatile QuorumConfig hosts;
    private final @Nullable Tls tls;
    private volatile HostReport report;
    private final List<ServerSocket> listeners = new ArrayList<>();

    ReportPort(Config config) throws StartFailure {
        this.hosts = config.membership().declared();
        this.config = config;
        this.report = HostReport.of(config.myid(), HostReport.State.UNKNOWN);
        TlsSettings settings = MirrorNode.tls(config);
        try {
            this.tls = settings == null ? null : Tls.load(settings);
        } catch (TlsFailure e) {
            throw new StartFailure(ExitCode.INVALID_INVOCATION, "" + e.getMessage(), e);
        }
    }

    /// Sets the participating hosts, which are initially those of the file. Hosts that disagree
    /// about them ignore each other.
    void limitTo(QuorumConfig taking) {
        hosts = taking;
    }

    int fingerprint() {
        return new CutRule(hosts).fingerprint();
    }

    /// Opens the port on each address that this host has, unless it is open. Returns false while
    /// another process has it.
    boolean open() throws IOException {
        if (!listeners.isEmpty()) {
            return true;
        }
        try {
            for (var address : ServerSockets.required(ListenAddresses.electionPorts(config))) {
                var socket = new ServerSocket();
                listeners.add(socket);
                socket.setReuseAddress(true);
                socket.bind(address);
            }
        } catch (BindException _) {
            close();
            return false;
        } catch (IOException e) {
            close();
            throw e;
        }
        for (ServerSocket socket : listeners) {
            Thread.ofPlatform().daemon().name("migrate-reports").start(() -> acceptAll(socket));
        }
        return true;
    }

    /// Returns the first address at which a host responds, if only by refusing the connection. If
    /// it responds at none, or has only one, returns the first.
    static QuorumConfig.Server.Address reachableAddress(QuorumConfig.Server host) {
        List<QuorumConfig.Server.Address> all = host.addresses();
        return all.size() == 1
                ? all.getFirst()
                : all.stream().filter(ReportPort::responds).findFirst().orElse(all.getFirst());
    }

    private static boolean responds(QuorumConfig.Server.Address address) {
        try {
            boolean _ = accepts(address.host(), address.electionPort());
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    void report(HostReport next) {
        report = next;
    }

    private void acceptAll(ServerSocket port) {
        while (!port.isClosed()) {
            try {
                Socket accepted = port.accept();
                Thread.ofVirtual().start(() -> answer(accepted));
            } catch (IOException _) {
                // The port was closed, or the caller has disconnected.
            }
        }
    }

    private void answer(Socket accepted) {
        try (accepted;
                Socket socket = tls == null ? accepted : tls.accepting(accepted)) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            var in = new DataInputStream(socket.getInputStream());
            // ZooKeeper servers that still run dial this port too.
            if (in.readLong() == MAGIC) {
                in.skipNBytes(REQUEST_BYTES - Long.BYTES);
                HostReport now = report;
                var out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
                out.writeLong(MAGIC);
                out.writeInt(fingerprint());
                out.writeInt(now.myid());
                out.writeUTF(now.state().name());
                out.writeLong(now.epoch());
                out.writeLong(now.zxid());
                out.flush();
            }
        } catch (IOException _) {
            // The caller retries.
        }
    }

    /// Asks hosts for their current reports, which are never cached.
    Map<Integer, HostReport> ask(Collection<Integer> asked) {
        var reports = new ConcurrentSkipListMap<Integer, HostReport>();
        try (ExecutorService asking = Executors.newVirtualThreadPerTaskExecutor()) {
            asked.forEach(myid ->
                    asking.execute(
                            () -> reports.put(myid, myid == config.myid() ? report : ask(myid))));
        }
        return reports;
    }

    /// Returns the other hosts from which no report can be expected, because neither a member nor
    /// this command runs there, or because the election port is blocked.
    List<Integer> absentHosts() {
        return hosts.members().values().stream()
                .filter(each -> each.myid() != config.myid() && !isPresent(each))
                .map(QuorumConfig.Server::myid)
                .toList();
    }

    private boolean isPresent(QuorumConfig.Server host) {
        QuorumConfig.Server.Address address = reachableAddress(host);
        try {
            // On some systems a member does not listen on its election port.
            return accepts(address.host(), address.electionPort())
                    ? !ask(host.myid()).is(HostReport.State.ZOOKEEPER)
                    : accepts(address.host(), address.port());
        } catch (IOException _) {
            return false;
        }
    }

    /// Returns false if the connection is refused.
    private static boolean accepts(String host, int port) throws IOException {
        try (var socket = new Socket()) {
            socket.connect(new InetSocketAddress(host, port), TIMEOUT_MILLIS);
            return true;
        } catch (ConnectException _) {
            return false;
        }
    }

    /// Returns the other hosts on which `migrate --back` has neither passed its checks nor stopped
    /// the member. A running member occupies the election port, so it replies on behalf of the
    /// command.
    List<Integer> hostsNotReadyToReturn() {
        return hosts.members().values().stream()
                .filter(each -> each.myid() != config.myid() && !isReadyToReturn(each, true))
                .map(QuorumConfig.Server::myid)
                .toList();
    }

    private boolean isReadyToReturn(QuorumConfig.Server host, boolean isFirstAttempt) {
        try (var plain = new Socket()) {
            QuorumConfig.Server.Address address = reachableAddress(host);
            Socket socket = connect(plain, address.host(), address.port());
            Frame probe =
                    Frame.newBuilder()
                            .setReturnProbe(ReturnProbe.newBuilder().setFingerprint(fingerprint()))
                            .build();
            var out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
            out.writeInt(probe.getSerializedSize());
            probe.writeTo(out);
            out.flush();
            var buffered = new BufferedInputStream(socket.getInputStream());
            if (isClosedWithoutAnswer(buffered)) {
                // A member of an earlier release cannot report this. One that is exiting closes the
                // connection too, but does not accept a second one.
                return !isFirstAttempt || isReadyToReturn(host, false);
            }
            var in = new DataInputStream(buffered);
            int length = Math.clamp(in.readInt(), 0, MAX_PROBE_BYTES);
            return Frame.parseFrom(in.readNBytes(length)).getReturnProbe().getReady();
        } catch (IOException _) {
            return switch (ask(host.myid()).state()) {
                case READING, RETURNING, EXPORTED -> true;
                case UNKNOWN, ZOOKEEPER, STOPPED, CUT, ABORTING -> false;
            };
        }
    }

    private Socket connect(Socket plain, String host, int port) throws IOException {
        plain.connect(new InetSocketAddress(host, port), TIMEOUT_MILLIS);
        plain.setSoTimeout(TIMEOUT_MILLIS);
        return tls == null ? plain : tls.dialing(plain);
    }

    private HostReport ask(int myid) {
        QuorumConfig.Server host = Objects.requireNonNull(hosts.members().get(myid));
        try (var plain = new Socket()) {
            QuorumConfig.Server.Address address = reachableAddress(host);
            Socket socket = connect(plain, address.host(), address.electionPort());
            socket.getOutputStream()
                    .write(
                            ByteBuffer.allocate(REQUEST_BYTES)
                                    .putLong(MAGIC)
                                    .putLong(0)
                                    .putInt(-1)
                                    .array());
            var buffered = new BufferedInputStream(socket.getInputStream());
            if (isClosedWithoutAnswer(buffered)) {
                return HostReport.of(myid, HostReport.State.ZOOKEEPER);
            }
            var in = new DataInputStream(buffered);
            if (in.readLong() == MAGIC && in.readInt() == fingerprint() && in.readInt() == myid) {
                return new HostReport(
                        myid, HostReport.State.valueOf(in.readUTF()), in.readLong(), in.readLong());
            }
        } catch (IOException | IllegalArgumentException _) {
            // The host is down, or something else has the port.
        }
        return HostReport.of(myid, HostReport.State.UNKNOWN);
    }

    private static boolean isClosedWithoutAnswer(BufferedInputStream in) throws IOException {
        try {
            in.mark(1);
            boolean isClosed = in.read() < 0;
            in.reset();
            return isClosed;
        } catch (SocketException _) {
            return true; // ZooKeeper has not read the whole request, so it resets the connection.
        }
    }

    @Override
    public void close() throws IOException {
        while (!listeners.isEmpty()) {
            listeners.removeLast().close();
        }
    }
}
