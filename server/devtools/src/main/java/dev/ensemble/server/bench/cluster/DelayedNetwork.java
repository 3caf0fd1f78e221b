package dev.ensemble.server.bench.cluster;

import dev.ensemble.server.testkit.Relay;

import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/// Adds latency between the servers of a [LocalCluster] without root: every connection between two
/// of them goes through a relay in this process, which delays the bytes and limits their rate, or
/// partitions the two.
///
/// All servers have the same `server.N` lines. A hosts file for each JVM resolves the name of
/// server 2 on server 1 to 127.0.1.2, where the relay listens; that needs the loopback network of
/// Linux. Packet loss and TCP's slow start are not modeled. Thread-safe.
public final class DelayedNetwork implements AutoCloseable {
    /// A server may dial a port just before the other one opens it. On a real network the
    /// connection is refused and dialed again. Here the relay has already accepted it, so the relay
    /// retries.
    private static final long CONNECT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /// How much data may queue for a line, as in a router, measured in transmission time.
    private static final long QUEUE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /// Without a limit the kernel would queue megabytes in front of a slow line.
    private static final int RECEIVE_BUFFER_BYTES = 128 << 10;

    /// Bounds the memory of a connection whose receiver does not read.
    private static final int MAX_SEGMENTS = 4096;

    /// Small, because [#cut] has to fill it.
    private static final int BACKLOG = 8;

    private record Shape(long oneWayNanos, long bitsPerSecond) {}

    /// The connection between two servers, in both directions.
    public record Link(int one, int other) {}

    private final Map<List<Integer>, Line> lines = new ConcurrentHashMap<>();
    private final Map<Integer, Long> firstDialNanos = new ConcurrentHashMap<>();
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile Shape shape = new Shape(0, 0);

    /// One direction between two servers. All their connections share its rate.
    private final class Line implements Relay.DelayedLine {
        private final List<Relay> relays = new CopyOnWriteArrayList<>();
        private long freeNanos = System.nanoTime();
        private volatile boolean isCut;

        @Override
        public long transmit(int bytes) throws InterruptedException {
            if (isCut) {
                closed.await();
            }
            Shape current = shape;
            long sentNanos = reserve(bytes, current.bitsPerSecond());
            Relay.parkUntil(sentNanos - QUEUE_NANOS);
            return sentNanos + current.oneWayNanos();
        }

        @Override
        public int maxSegments() {
            return MAX_SEGMENTS;
        }

        @Override
        public void deliver(byte[] bytes, OutputStream out) throws IOException {
            out.write(bytes);
        }

        private synchronized long reserve(int bytes, long bitsPerSecond) {
            long nanos = bitsPerSecond == 0 ? 0 : bytes * 8_000_000_000L / bitsPerSecond;
            freeNanos = Math.max(freeNanos, System.nanoTime()) + nanos;
            return freeNanos;
        }
    }

    /// Changes all lines, also for open connections.
    ///
    /// @param megabits rate of each direction between two servers, per second; 0 for no limit
    public void shape(Duration roundTrip, int megabits) {
        shape = new Shape(roundTrip.toNanos() / 2, megabits * 1_000_000L);
    }

    /// Partitions pairs of servers permanently, like a firewall that drops their packets: neither
    /// data nor a close arrives, and connection attempts time out.
    public void cut(List<Link> links) throws IOException, InterruptedException {
        List<Line> cut =
                links.stream()
                        .flatMap(link ->
                                Stream.of(
                                        line(link.one(), link.other()),
                                        line(link.other(), link.one())))
                        .filter(line -> !line.isCut)
                        .toList();
        cut.forEach(line -> line.isCut = true);
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<?>> tasks = new ArrayList<>();
            for (Line line : cut) {
                for (Relay relay : line.relays) {
                    tasks.add(
                            threads.submit(() -> {
                                relay.dropConnectionAttempts();
                                return null;
                            }));
                }
            }
            for (Future<?> task : tasks) {
                task.get();
            }
        } catch (ExecutionException e) {
            throw new IOException("cannot cut the links: " + e.getCause(), e);
        }
    }

    static String host(int id) {
        return "server-" + id;
    }

    /// Returns the content of the hosts file of a server.
    static String hostsFile(int own, List<Integer> ids) throws IOException {
        var hosts = new StringBuilder();
        hosts.append("127.0.0.1 localhost ").append(host(own)).append(' ');
        hosts.append(InetAddress.getLocalHost().getHostName()).append('\n');
        for (int id : ids) {
            if (id != own) {
                hosts.append(address(own, id).getHostAddress() + " " + host(id) + "\n");
            }
        }
        return hosts.toString();
    }

    /// Returns the address at which server `from` sees server `to`.
    private static InetAddress address(int from, int to) throws IOException {
        return InetAddress.getByAddress(new byte[] {127, 0, (byte) from, (byte) to});
    }

    /// Relays the connections of server `from` to a port of server `to`.
    void relay(int from, int to, int port) throws IOException {
        var listener = new ServerSocket();
        listener.setReceiveBufferSize(RECEIVE_BUFFER_BYTES);
        var address = new InetSocketAddress(address(from, to), port);
        try {
            listener.bind(address, BACKLOG);
        } catch (IOException e) {
            listener.close();
            throw new IOException(
                    "cannot listen on " + address + " (delays need Linux): " + e.getMessage(), e);
        }
        ThreadFactory threads = Thread.ofPlatform().name("relay").daemon().factory();
        line(from, to).relays.add(new Relay(listener, threads, dialer -> route(dialer, from, to)));
    }

    private Relay.Route route(Socket dialer, int from, int to)
            throws IOException, InterruptedException {
        if (line(from, to).isCut) {
            closed.await();
            throw new IOException("the network is closed");
        }
        long dialedNanos = System.nanoTime();
        firstDialNanos.putIfAbsent(from, dialedNanos);
        Socket server = dial(address(to, from), dialer.getLocalPort(), dialedNanos);
        firstDialNanos.putIfAbsent(to, System.nanoTime());
        Relay.parkUntil(dialedNanos + 2 * shape.oneWayNanos()); // The TCP handshake.
        return new Relay.Route(server, line(from, to), line(to, from));
    }

    /// @param source the dialer's address as the server sees it, so that a connection back to that
    ///   address is delayed too
    private static Socket dial(InetAddress source, int port, long sinceNanos) throws IOException {
        while (true) {
            var socket = new Socket();
            try {
                socket.setReceiveBufferSize(RECEIVE_BUFFER_BYTES);
                socket.bind(new InetSocketAddress(source, 0));
                socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
                return socket;
            } catch (IOException e) {
                socket.close();
                if (!(e instanceof ConnectException)
                        || System.nanoTime() - sinceNanos > CONNECT_NANOS) {
                    throw e;
                }
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
    }

    private Line line(int from, int to) {
        return lines.computeIfAbsent(List.of(from, to), _ -> new Line());
    }

    /// Records that a server is starting, see [#nanosSinceFirstConnection].
    void starting(int id) {
        firstDialNanos.remove(id);
    }

    /// Returns the time since a server first connected to another one after its start, or 0 if it
    /// has not. This excludes JVM startup.
    public long nanosSinceFirstConnection(int id) {
        long now = System.nanoTime();
        return now - firstDialNanos.getOrDefault(id, now);
    }

    @Override
    public void close() {
        closed.countDown();
        lines.values().forEach(line -> line.relays.forEach(Relay::close));
    }
}
