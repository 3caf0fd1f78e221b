package dev.ensemble.server.link;

import dev.ensemble.server.transport.ServerSockets;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.SecureRandom;
import java.util.List;
import java.util.stream.Stream;

/// A port whose connections close the moment this process is killed. Other members watch it with
/// [LifelineWatch], and so detect the exit without a timeout.
///
/// Ordinary connections are too slow for that: the kernel frees the memory of a killed process
/// before it closes its files, which takes about 10 ms per 100 MB. Until then the process looks
/// busy, not dead. But the files of a single thread are closed as soon as that thread exits. So one
/// thread unshares its file descriptor table and then opens the port. It only accepts connections
/// and sends them the id of this process.
///
/// This needs `close_range` from Linux 5.9. On other systems, and in sandboxes that forbid the
/// call, there is no such port, and members detect the exit through ordinary connections or
/// timeouts.
public final class Lifeline implements AutoCloseable {
    /// Port and process id that other members get in the hello.
    ///
    /// @param port 0 while there is none
    /// @param processId random id of this process. It shows whether another process has taken over
    ///   the port
    record Endpoint(int port, long processId) {}

    private static final Logger LOG = LoggerFactory.getLogger(Lifeline.class);

    /// Limit on open connections; the next one closes the oldest. An ensemble has fewer members
    /// than this.
    private static final int MAX_CONNECTIONS = 512;

    private static final int WAKE_MILLIS = 1000;

    private final InetAddress[] addresses;
    private final int port;
    private final Thread thread =
            Thread.ofPlatform().name("lifeline").daemon().unstarted(this::run);
    private volatile Endpoint endpoint = new Endpoint(0, new SecureRandom().nextLong() | 1);
    private volatile boolean closing;
    private volatile int greetedConnections;

    private Lifeline(List<InetSocketAddress> wanted) {
        this.port = wanted.getFirst().getPort();
        this.addresses =
                wanted.stream()
                        .filter(each -> each.getPort() == port)
                        .map(InetSocketAddress::getAddress)
                        .toArray(InetAddress[]::new);
    }

    /// Opens the port in the background.
    ///
    /// @param wanted resolved addresses, which this host need not have yet. The hello carries only
    ///   one port, so only addresses with the same port as the first are used. If that port is in
    ///   use, another one is chosen
    public static Lifeline open(List<InetSocketAddress> wanted) {
        var lifeline = new Lifeline(wanted);
        lifeline.thread.start();
        return lifeline;
    }

    Endpoint endpoint() {
        return endpoint;
    }

    /// Returns the number of connections that have received the process id.
    int greetedConnections() {
        return greetedConnections;
    }

    private void run() {
        ThreadSockets sockets;
        try {
            sockets = new ThreadSockets(addresses.length);
            loadClasses(sockets);
            sockets.unshareFiles();
        } catch (UnsupportedOperationException | IllegalCallerException | IOException e) {
            LOG.debug("this system does not support lifelines: {}", e.toString());
            return;
        }
        int[] listening = new int[addresses.length];
        int boundPort = 0;
        for (int i = 0; i < addresses.length; i++) {
            listening[i] = sockets.listen(addresses[i], boundPort == 0 ? port : boundPort);
            if (listening[i] < 0 && boundPort == 0) {
                listening[i] = sockets.listen(addresses[i], 0);
            }
            if (listening[i] >= 0) {
                boundPort = sockets.port(listening[i]);
            }
        }
        if (boundPort != 0) {
            endpoint = new Endpoint(boundPort, endpoint.processId);
            acceptConnections(sockets, listening);
            endpoint = new Endpoint(0, endpoint.processId);
        }
    }

    /// Runs every call once, because no class can be loaded after [ThreadSockets#unshareFiles].
    private static void loadClasses(ThreadSockets sockets) {
        int listening = sockets.listen(InetAddress.getLoopbackAddress(), 0);
        sockets.port(listening);
        sockets.awaitConnection(new int[] {listening}, 0);
        sockets.close(listening);
        sockets.send(sockets.accept(-1), 0);
    }

    private void acceptConnections(ThreadSockets sockets, int[] listening) {
        int[] open = new int[MAX_CONNECTIONS];
        int count = 0;
        while (!closing) {
            int connection = sockets.accept(sockets.awaitConnection(listening, -1));
            if (connection >= 0) {
                sockets.send(connection, endpoint.processId);
                int at = Math.floorMod(count, MAX_CONNECTIONS);
                if (open[at] != 0) {
                    sockets.close(open[at]);
                }
                open[at] = connection;
                greetedConnections = ++count;
            }
        }
    }

    /// Stops the thread, which closes its port and connections.
    @Override
    public void close() {
        closing = true;
        Stream.of(addresses).filter(ServerSockets::isLocal).forEach(this::wake);
    }

    private void wake(InetAddress address) {
        InetAddress here = address.isAnyLocalAddress() ? InetAddress.getLoopbackAddress() : address;
        try (var waking = new Socket()) {
            waking.connect(new InetSocketAddress(here, endpoint.port), WAKE_MILLIS);
        } catch (IOException e) {
            LOG.debug(
                    "no lifeline to close, or it stays open until the process exits: {}",
                    e.toString());
        }
    }
}
