package dev.ensemble.server.mirror;

import dev.ensemble.server.auth.login.SaslLogin;
import dev.ensemble.server.config.Endpoint;
import dev.ensemble.server.zookeeper.quorum.QuorumAuthentication;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

import javax.security.sasl.SaslException;

/// The real [ZooKeeperServers].
final class ZooKeeperSockets implements ZooKeeperServers {
    private static final int LINK_CONNECT_MILLIS = 3000;
    private static final int PROBE_CONNECT_MILLIS = 500;
    private static final long RETRY_MILLIS = 10;

    private final MirrorTls tls;
    private final @Nullable SaslLogin sasl;
    private final int silenceMillis;

    /// @param sasl null if the servers do not use SASL among each other
    /// @param silenceMillis how long a leader may send nothing
    ZooKeeperSockets(MirrorTls tls, @Nullable SaslLogin sasl, int silenceMillis) {
        this.tls = tls;
        this.sasl = sasl;
        this.silenceMillis = silenceMillis;
    }

    private final class SocketConnection implements Connection {
        private final MirrorSource server;

        /// Closing it also closes the encrypted socket.
        private final Socket plain = new Socket();

        private Socket socket = plain;

        private SocketConnection(MirrorSource server) {
            this.server = server;
        }

        @Override
        public void open() throws IOException {
            plain.setTcpNoDelay(true);
            plain.connect(
                    new InetSocketAddress(server.host(), server.quorumPort()), LINK_CONNECT_MILLIS);
            plain.setSoTimeout(silenceMillis);
            socket = tls.secure(plain, server);
            if (sasl != null) {
                QuorumAuthentication.run(sasl.begin(server.host()), in(), out());
            }
        }

        @Override
        public InputStream in() throws IOException {
            return socket.getInputStream();
        }

        @Override
        public OutputStream out() throws IOException {
            return socket.getOutputStream();
        }

        @Override
        public void close() throws IOException {
            plain.close();
        }
    }

    @Override
    public Connection connection(MirrorSource server) {
        return new SocketConnection(server);
    }

    @Override
    public String explain(IOException failure, boolean answered) {
        if (failure instanceof SaslException) {
            return String.valueOf(failure.getMessage());
        }
        String reason = tls.explain(failure, answered);
        // A server that requires SASL closes other connections without a reply.
        return sasl == null && !answered && MirrorTls.isEnd(failure)
                ? reason
                        + ". If it has quorum.auth.serverRequireSasl=true, the mirror must log in"
                        + " (--sasl, or spec.from.sasl of an EnsembleMigration)"
                : reason;
    }

    @Override
    public ServerReport ask(MirrorSource server) throws IOException {
        tls.reloadIfChanged();
        return ServerReport.ask(server.host(), server.clientPort());
    }

    @Override
    public @Nullable ServerReport askIfRunning(Endpoint clientPort)
            throws IOException, InterruptedException {
        return ServerReport.askIfRunning(clientPort.host(), clientPort.port());
    }

    @Override
    public boolean isSameHost(String one, String other) {
        try {
            return !Collections.disjoint(
                    List.of(InetAddress.getAllByName(one)),
                    List.of(InetAddress.getAllByName(other)));
        } catch (UnknownHostException _) {
            return false;
        }
    }

    @Override
    public boolean mayRun(Endpoint electionPort) {
        try (var socket = new Socket()) {
            socket.connect(electionPort.toSocketAddress(), PROBE_CONNECT_MILLIS);
            return true;
        } catch (ConnectException _) {
            return false; // Refused: the host is up, and nothing listens.
        } catch (IOException _) {
            return true;
        }
    }

    /// Keeps a connection to each server. When it closes, that shows at once that the server has
    /// exited.
    private static final class SocketWatch implements ExitWatch {
        private final Semaphore ended = new Semaphore(0);
        private final List<Thread> watching;

        private SocketWatch(List<Endpoint> clientPorts) {
            watching =
                    clientPorts.stream()
                            .map(port -> Thread.ofVirtual().start(() -> awaitEnd(port)))
                            .toList();
        }

        @Override
        public boolean await(long millis) throws InterruptedException {
            return ended.tryAcquire(millis, TimeUnit.MILLISECONDS);
        }

        @Override
        public void close() {
            watching.forEach(Thread::interrupt); // Closes its socket too.
        }

        /// Waits until nothing listens on a port.
        private void awaitEnd(Endpoint port) {
            try {
                while (true) {
                    try (var socket = new Socket()) {
                        socket.connect(port.toSocketAddress(), PROBE_CONNECT_MILLIS);
                        // ZooKeeper closes a connection without a session after some seconds.
                        int _ = socket.getInputStream().read();
                    } catch (ConnectException _) {
                        ended.release();
                        return;
                    } catch (IOException _) {
                        // The next attempt shows whether the server has exited.
                    }
                    TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
                }
            } catch (InterruptedException _) {
                // The thread that waited for the result has given up.
            }
        }
    }

    @Override
    public ExitWatch watch(List<Endpoint> clientPorts) {
        return new SocketWatch(clientPorts);
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public void sleep(long millis) throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(millis);
    }
}
