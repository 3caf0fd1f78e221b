package dev.ensemble.server.testkit;

import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/// A TCP relay. A [Router] chooses the server for each connection, and a [Line] for each direction,
/// which may delay, change or hold back the bytes. When either side closes, the relay delivers what
/// that side has sent and closes both sockets. If both lines are [Line#DIRECT], it passes on a
/// half-close instead, as a network does. Thread-safe.
public final class Relay implements Closeable {
    private static final int DIRECT_BYTES = 16 << 10;
    private static final int DELAYED_BYTES = 64 << 10;

    /// A connection attempt on loopback that takes longer than this was dropped.
    private static final int DROPPED_MILLIS = 100;

    public interface Router {
        /// Connects to a server, on a thread of this connection. An exception rejects the client.
        Route route(Socket client) throws IOException, InterruptedException;
    }

    public record Route(Socket server, Line toServer, Line toClient) {}

    /// One direction of a connection.
    public interface Line {
        Line DIRECT = (bytes, out) -> out.write(bytes);

        /// Passes on a segment. An exception closes the connection.
        void deliver(byte[] bytes, OutputStream out) throws IOException, InterruptedException;
    }

    /// A line with latency: one thread keeps reading while another delivers the segments that are
    /// due.
    public interface DelayedLine extends Line {
        /// Waits until the line accepts a segment, and returns its arrival time.
        ///
        /// @param bytes 0 for the end of the stream
        long transmit(int bytes) throws InterruptedException;

        /// Returns how many segments may be in flight before the sender gets back pressure.
        int maxSegments();
    }

    /// @param bytes empty at the end of the stream
    private record Segment(byte[] bytes, long dueNanos) {}

    private final ServerSocket listener;
    private final ThreadFactory threads;
    private final Router router;
    private final Thread acceptor;
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();
    private volatile boolean isDropping;

    /// Listens on a free port of the loopback address.
    public Relay(Router router) throws IOException {
        this(
                new ServerSocket(0, 50, InetAddress.getLoopbackAddress()),
                Thread.ofVirtual().factory(),
                router);
    }

    /// @param listener a bound socket, which the relay closes
    public Relay(ServerSocket listener, ThreadFactory threads, Router router) {
        this.listener = listener;
        this.threads = threads;
        this.router = router;
        acceptor = threads.newThread(this::accept);
        acceptor.start();
    }

    /// Returns a route to a port of the loopback address.
    public static Route to(int port, Line toServer, Line toClient) throws IOException {
        return new Route(new Socket(InetAddress.getLoopbackAddress(), port), toServer, toClient);
    }

    public int port() {
        return listener.getLocalPort();
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listener.accept();
                open.add(client);
                if (isDropping) {
                    return;
                }
                threads.newThread(() -> serve(client)).start();
            }
        } catch (IOException _) {
            // The relay is closed.
        }
    }

    private void serve(Socket client) {
        try {
            Route route = router.route(client);
            Socket server = route.server();
            open.add(server);
            boolean isDirect =
                    route.toServer().equals(Line.DIRECT) && route.toClient().equals(Line.DIRECT);
            var mayHalfClose = new AtomicBoolean(isDirect);
            threads.newThread(() -> forward(server, client, route.toClient(), mayHalfClose))
                    .start();
            forward(client, server, route.toServer(), mayHalfClose);
        } catch (IOException | InterruptedException _) {
            disconnect(client);
        }
    }

    private void forward(Socket from, Socket to, Line line, AtomicBoolean mayHalfClose) {
        boolean isHalfClosed = false;
        try {
            to.setTcpNoDelay(true);
            if (line instanceof DelayedLine delayed) {
                copyDelayed(from, to.getOutputStream(), delayed);
            } else {
                copy(from, to.getOutputStream(), line);
            }
            if (mayHalfClose.getAndSet(false)) {
                to.shutdownOutput();
                isHalfClosed = true; // The other direction closes both sockets.
            }
        } catch (IOException | InterruptedException _) {
            // One side or the line has closed the connection.
        } finally {
            if (!isHalfClosed) {
                disconnect(from);
                disconnect(to);
            }
        }
    }

    private static void copy(Socket from, OutputStream out, Line line)
            throws IOException, InterruptedException {
        byte[] buffer = new byte[DIRECT_BYTES];
        for (byte[] bytes = read(from, buffer); bytes.length > 0; bytes = read(from, buffer)) {
            line.deliver(bytes, out);
        }
    }

    private void copyDelayed(Socket from, OutputStream out, DelayedLine line)
            throws IOException, InterruptedException {
        var inFlight = new ArrayBlockingQueue<Segment>(line.maxSegments());
        Thread reader = threads.newThread(() -> transmit(from, line, inFlight));
        reader.start();
        try {
            while (true) {
                Segment segment = inFlight.take();
                parkUntil(segment.dueNanos());
                if (segment.bytes().length == 0) {
                    return;
                }
                line.deliver(segment.bytes(), out);
            }
        } finally {
            reader.interrupt();
        }
    }

    private static void transmit(Socket from, DelayedLine line, BlockingQueue<Segment> inFlight) {
        byte[] buffer = new byte[DELAYED_BYTES];
        try {
            byte[] bytes;
            do {
                bytes = read(from, buffer);
                inFlight.put(new Segment(bytes, line.transmit(bytes.length)));
            } while (bytes.length > 0);
        } catch (InterruptedException _) {
            // The receiver has closed its socket.
        }
    }

    /// Returns the next bytes; none if the connection is closed.
    private static byte[] read(Socket from, byte[] buffer) {
        try {
            return Arrays.copyOf(buffer, Math.max(0, from.getInputStream().read(buffer)));
        } catch (IOException _) {
            return new byte[0];
        }
    }

    /// Waits until [System#nanoTime] reaches this value.
    public static void parkUntil(long dueNanos) {
        while (dueNanos - System.nanoTime() > 0) {
            LockSupport.parkNanos(dueNanos - System.nanoTime());
        }
    }

    /// Stops accepting permanently and fills the listener's backlog, so that Linux ignores further
    /// connection attempts.
    public void dropConnectionAttempts() throws IOException, InterruptedException {
        isDropping = true;
        try {
            while (true) {
                var filler = new Socket();
                open.add(filler);
                filler.connect(listener.getLocalSocketAddress(), DROPPED_MILLIS);
                acceptor.join(); // It exits at the first connection.
            }
        } catch (SocketTimeoutException _) {
            // The backlog is full.
        }
    }

    /// Closes all current connections, and keeps listening.
    public void disconnectAll() {
        open.forEach(this::disconnect);
    }

    private void disconnect(Socket socket) {
        open.remove(socket);
        closeQuietly(socket);
    }

    private static void closeQuietly(Closeable socket) {
        try {
            socket.close();
        } catch (IOException _) {
            // The socket is not used again.
        }
    }

    @Override
    public void close() {
        closeQuietly(listener);
        disconnectAll();
    }
}
