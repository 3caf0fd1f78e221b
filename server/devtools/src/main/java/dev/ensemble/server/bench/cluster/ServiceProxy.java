package dev.ensemble.server.bench.cluster;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;

/// One address for all members, like a Kubernetes Service: each new connection goes to a ready
/// member and stays there.
public final class ServiceProxy implements Closeable {
    private static final long PROBE_NANOS = 100_000_000;

    private final EnsembleCluster members;
    private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final Collection<Socket> open = new ConcurrentLinkedQueue<>();
    private volatile List<Integer> ready = List.of();

    public ServiceProxy(EnsembleCluster members) throws IOException {
        this.members = members;
        Thread.ofVirtual().start(this::probe);
        Thread.ofVirtual().start(this::accept);
    }

    public String address() {
        return "127.0.0.1:" + server.getLocalPort();
    }

    /// Returns the members that get new connections.
    public List<Integer> ready() {
        return ready;
    }

    private void probe() {
        while (!server.isClosed()) {
            ready = members.ids().stream().filter(members::isReady).toList();
            LockSupport.parkNanos(PROBE_NANOS);
        }
    }

    private void accept() {
        try {
            while (true) {
                Socket client = server.accept();
                Thread.ofVirtual().start(() -> connect(client));
            }
        } catch (IOException _) {
            // The proxy is closed.
        }
    }

    private void connect(Socket client) {
        List<Integer> choice = ready;
        try (client) {
            if (choice.isEmpty()) {
                return;
            }
            int id = choice.get(ThreadLocalRandom.current().nextInt(choice.size()));
            try (var member =
                    new Socket(InetAddress.getLoopbackAddress(), members.clientPort(id))) {
                open.add(client);
                open.add(member);
                client.setTcpNoDelay(true);
                member.setTcpNoDelay(true);
                Thread requests = Thread.ofVirtual().start(() -> copy(client, member));
                copy(member, client);
                requests.join();
            }
        } catch (IOException | InterruptedException _) {
            // The client sees its connection close.
        } finally {
            open.remove(client);
        }
    }

    /// Copies one direction, and propagates the end of the stream.
    private static void copy(Socket from, Socket to) {
        try {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            in.transferTo(out);
            to.shutdownOutput();
        } catch (IOException _) {
            close(from);
            close(to);
        }
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException _) {
            // The connection is already closed.
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        open.forEach(ServiceProxy::close);
    }
}
