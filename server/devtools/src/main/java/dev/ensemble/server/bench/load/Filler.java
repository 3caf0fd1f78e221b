package dev.ensemble.server.bench.load;

import com.sun.management.UnixOperatingSystemMXBean;

import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.testkit.RawConnection;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;

import javax.net.SocketFactory;

/// Makes a server hold more and more of one kind of item, for a [CapacityProbe]. Calls block for as
/// long as the server does not reply, or until the filler is closed.
public abstract sealed class Filler implements AutoCloseable {
    /// Long enough that the sessions need no pings.
    static final int SESSION_MILLIS = 3_600_000;

    /// Configuration lines that the server needs.
    public static final String SETTINGS = "maxSessionTimeout=" + SESSION_MILLIS + "\n";

    /// Number of requests whose replies fit into the socket buffers, so that all can be sent before
    /// any reply is read.
    private static final int PIPELINE = 1000;

    private final InetSocketAddress server;
    private final SocketFactory factory;

    /// Includes sockets that are still connecting, so that [#close] ends that wait.
    private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();

    /// The number of items that the server drops when it closes a connection.
    private final Map<RawConnection, Integer> held = new ConcurrentHashMap<>();

    private Filler(InetSocketAddress server, SocketFactory factory) {
        this.server = server;
        this.factory = factory;
    }

    /// Returns a filler that creates znodes, a thousand under each parent.
    public static Filler znodes(InetSocketAddress server, int dataBytes) {
        return new Znodes(server, dataBytes);
    }

    /// Returns a filler whose clients each watch 10,000 paths of 60 characters.
    public static Filler watches(InetSocketAddress server, boolean samePaths) {
        return new Watches(server, samePaths);
    }

    /// Returns a filler that opens idle connections, each with a session.
    public static Filler connections(InetSocketAddress server, SocketFactory factory) {
        return new Connections(server, factory);
    }

    /// Adds items numbered from `first`, and returns how many the server accepted.
    abstract int add(long first, int count) throws IOException;

    /// Returns the most items that this process can add.
    long maxItems() {
        return Long.MAX_VALUE;
    }

    /// Returns how many accepted items the server has dropped since, by closing their connections.
    final long countDropped() {
        long dropped = 0;
        for (Map.Entry<RawConnection, Integer> each : held.entrySet()) {
            try {
                if (each.getValue() > 0) {
                    RawSessions.call(each.getKey(), new Request.Ping());
                }
            } catch (IOException _) {
                dropped += each.getValue();
            }
        }
        return dropped;
    }

    final RawConnection connect() throws IOException {
        Socket socket = factory.createSocket();
        sockets.add(socket);
        socket.setSoLinger(true, 0); // Leaves no port in TIME_WAIT for the next measurement.
        var connection = new RawConnection(socket, server, 0);
        var _ = RawSessions.open(connection, SESSION_MILLIS);
        return connection;
    }

    final void holds(RawConnection connection, int items) {
        held.merge(connection, items, Integer::sum);
    }

    /// Sends a request for each number, and returns how many got the expected code.
    static int send(
            RawConnection connection,
            long first,
            int count,
            LongFunction<Request> request,
            Code good)
            throws IOException {
        int accepted = 0;
        List<Request> batch = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            batch.add(request.apply(first + i));
            if (batch.size() == PIPELINE || i == count - 1) {
                accepted += RawSessions.callAll(connection, batch, good);
                batch.clear();
            }
        }
        return accepted;
    }

    @Override
    public final void close() {
        for (Socket socket : sockets) {
            try {
                socket.close();
            } catch (IOException _) {
                // The server is already gone, so TLS cannot be shut down.
            }
        }
    }

    private static final class Znodes extends Filler {
        private final byte[] data;
        private final List<RawConnection> client = new ArrayList<>();

        Znodes(InetSocketAddress server, int dataBytes) {
            super(server, SocketFactory.getDefault());
            data = new byte[dataBytes];
        }

        /// Each create is a separate request: ZooKeeper keeps its last 500 transactions in the
        /// heap, so large multis would reduce its capacity.
        @Override
        int add(long first, int count) throws IOException {
            if (client.isEmpty()) {
                client.add(connect());
            }
            return send(
                    client.getFirst(),
                    first,
                    count,
                    number ->
                            LoadGenerator.createRequest(
                                    SampleTree.path(Math.toIntExact(number)), data),
                    Code.OK);
        }
    }

    private static final class Watches extends Filler {
        private static final int PER_CLIENT = 10_000;

        private final boolean samePaths;
        private final List<RawConnection> clients = new ArrayList<>();

        Watches(InetSocketAddress server, boolean samePaths) {
            super(server, SocketFactory.getDefault());
            this.samePaths = samePaths;
        }

        /// The znodes do not exist, so the tree stays empty.
        @Override
        int add(long first, int count) throws IOException {
            int accepted = 0;
            for (long next = first; next < first + count; ) {
                if (next / PER_CLIENT == clients.size()) {
                    clients.add(connect());
                }
                int part = (int) Math.min(first + count - next, PER_CLIENT - next % PER_CLIENT);
                int set = send(clients.getLast(), next, part, this::watch, Code.NO_NODE);
                holds(clients.getLast(), set);
                accepted += set;
                next += part;
            }
            return accepted;
        }

        private Request watch(long number) {
            long name = 1_000_000_000_000L + (samePaths ? number % PER_CLIENT : number);
            return new Request.Exists(
                    "/services/com.example.Service" + name + "/providers/default", true);
        }
    }

    private static final class Connections extends Filler {
        /// Fewer than Linux's ephemeral ports, whose allocation gets slow when few are left.
        private static final int MAX_PORTS = 25_000;

        /// File descriptors that this process and the server need for other purposes.
        private static final int OTHER_FILES = 500;

        /// Fewer than ZooKeeper's listen backlog of 50.
        private static final int AT_ONCE = 32;

        Connections(InetSocketAddress server, SocketFactory factory) {
            super(server, factory);
        }

        @Override
        long maxItems() {
            return ManagementFactory.getOperatingSystemMXBean()
                            instanceof UnixOperatingSystemMXBean unix
                    ? Math.min(MAX_PORTS, unix.getMaxFileDescriptorCount() - OTHER_FILES)
                    : MAX_PORTS;
        }

        @Override
        int add(long first, int count) {
            var accepted = new AtomicInteger();
            try (var threads =
                    Executors.newFixedThreadPool(AT_ONCE, Thread.ofVirtual().factory())) {
                for (int i = 0; i < count; i++) {
                    threads.execute(() -> {
                        try {
                            holds(connect(), 1);
                            accepted.incrementAndGet();
                        } catch (IOException _) {
                            // A server rejects a connection by closing it.
                        }
                    });
                }
            }
            return accepted.get();
        }
    }
}
