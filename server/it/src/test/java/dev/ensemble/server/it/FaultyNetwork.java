package dev.ensemble.server.it;

import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/// A network with faults: each connection to a member goes through a proxy on this machine, which
/// can delay, throttle, split, hold back or cut it.
///
/// All members know each other by the same names, as one ensemble requires. A hosts file for each
/// process maps these names to its own proxies.
final class FaultyNetwork implements MemberProcesses.Network, Closeable {
    /// Stands for clients as the origin of a connection.
    static final int CLIENT = 0;

    private static final int PIECE_BYTES = 64 << 10;

    /// Maximum number of pieces that one direction of a connection buffers, so that a slow link
    /// applies back pressure.
    private static final int PIECES_IN_FLIGHT = 16;

    /// How the links between members carry data, in each direction.
    ///
    /// @param pieceBytes the most that a member receives at once; each piece has a random size
    record Shape(long delayMillis, long bytesPerSecond, int pieceBytes) {
        static final Shape LOOPBACK = new Shape(0, Long.MAX_VALUE, PIECE_BYTES);
    }

    /// @param bytes empty at the end of the stream
    private record Piece(byte[] bytes, long sentNanos) {}

    private record Direction(int from, int to) {
        Direction reverse() {
            return new Direction(to, from);
        }
    }

    private final Path directory;
    private final int size;
    private final List<ServerSocket> proxies = new ArrayList<>();
    private final Map<Direction, Collection<Socket>> open = new ConcurrentHashMap<>();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();

    /// Directions in which nothing currently arrives, though the connections stay open.
    private final Set<Direction> silent = new HashSet<>();

    /// Directions in which connections are currently refused.
    private final Set<Direction> cut = new HashSet<>();

    private volatile Shape shape = Shape.LOOPBACK;

    /// The shape without faults.
    private Shape usualShape = Shape.LOOPBACK;

    private boolean closed;

    FaultyNetwork(Path directory, int size) {
        this.directory = directory;
        this.size = size;
    }

    /// Starts the proxies, before the members.
    void start(MemberProcesses members) throws IOException {
        for (int to : members.ids()) {
            for (int from : members.ids()) {
                if (from != to) {
                    proxy(new Direction(from, to), members.quorumPort(to));
                }
            }
            proxy(new Direction(CLIENT, to), members.clientPort(to));
        }
    }

    /// Returns the connect string for clients.
    static String connectString(MemberProcesses members) {
        return String.join(
                ",",
                members.ids().stream()
                        .map(id -> address(CLIENT, id) + ":" + members.clientPort(id))
                        .toList());
    }

    private static String address(int from, int to) {
        return from == to ? "127.0.0.1" : "127.0.1." + (10 * from + to);
    }

    @Override
    public String host(int id) {
        return "member-" + id;
    }

    @Override
    public List<String> options(int id) throws IOException {
        var hosts = new StringBuilder("127.0.0.1 localhost\n");
        hosts.append("127.0.0.1 ").append(InetAddress.getLocalHost().getHostName()).append('\n');
        for (int to = 1; to <= size; to++) {
            hosts.append(address(id, to)).append(' ').append(host(to)).append('\n');
        }
        Path file = directory.resolve("hosts" + id);
        Files.writeString(file, hosts);
        return List.of("-Djdk.net.hosts.file=" + file);
    }

    private void proxy(Direction direction, int port) throws IOException {
        var listener = new ServerSocket();
        byte[] own = {127, 0, 1, (byte) (10 * direction.from + direction.to)};
        listener.bind(new InetSocketAddress(InetAddress.getByAddress(own), port));
        proxies.add(listener);
        Thread.ofVirtual().start(() -> accept(listener, direction, port));
    }

    private void accept(ServerSocket listener, Direction direction, int port) {
        while (true) {
            try {
                Socket from = listener.accept();
                if (isCut(direction)) {
                    from.close();
                    continue;
                }
                Thread.ofVirtual().start(() -> connect(from, direction, port));
            } catch (IOException _) {
                return; // The proxy was closed.
            }
        }
    }

    private void connect(Socket from, Direction direction, int port) {
        try {
            var to = new Socket(InetAddress.getLoopbackAddress(), port);
            from.setTcpNoDelay(true);
            to.setTcpNoDelay(true);
            Collection<Socket> sockets =
                    open.computeIfAbsent(direction, _ -> ConcurrentHashMap.newKeySet());
            sockets.add(from);
            sockets.add(to);
            if (isCut(direction)) {
                closeAll(direction);
            }
            relay(from, to, direction, direction);
            relay(to, from, direction.reverse(), direction);
        } catch (IOException _) {
            close(from); // The member is not listening.
        }
    }

    private void relay(Socket from, Socket to, Direction direction, Direction of) {
        var inFlight = new ArrayBlockingQueue<Piece>(PIECES_IN_FLIGHT);
        Thread reader = Thread.ofVirtual().start(() -> read(from, inFlight));
        Thread.ofVirtual()
                .start(() -> {
                    deliver(inFlight, from, to, direction, of);
                    reader.interrupt();
                });
    }

    private static void read(Socket from, BlockingQueue<Piece> inFlight) {
        byte[] buffer = new byte[PIECE_BYTES];
        try {
            int count;
            do {
                count = readSome(from, buffer);
                inFlight.put(new Piece(Arrays.copyOf(buffer, count), System.nanoTime()));
            } while (count > 0);
        } catch (InterruptedException _) {
            // The receiver is gone.
        }
    }

    /// Returns the number of bytes read, or 0 if the connection is closed.
    private static int readSome(Socket from, byte[] buffer) {
        try {
            return Math.max(0, from.getInputStream().read(buffer));
        } catch (IOException _) {
            return 0;
        }
    }

    private void deliver(
            BlockingQueue<Piece> inFlight,
            Socket from,
            Socket to,
            Direction direction,
            Direction of) {
        try {
            for (Piece piece = inFlight.take();
                    piece.bytes().length > 0 && awaitDelivery(direction);
                    piece = inFlight.take()) {
                write(piece, to.getOutputStream(), of.from() == CLIENT ? Shape.LOOPBACK : shape);
            }
        } catch (IOException | InterruptedException _) {
            // One end has closed the connection, or a fault has cut it.
        } finally {
            close(from);
            close(to);
            Collection<Socket> sockets = open.get(of);
            if (sockets != null) {
                sockets.remove(from);
                sockets.remove(to);
            }
        }
    }

    private static void write(Piece piece, OutputStream out, Shape shape)
            throws IOException, InterruptedException {
        long arrivalNanos = piece.sentNanos() + TimeUnit.MILLISECONDS.toNanos(shape.delayMillis());
        TimeUnit.NANOSECONDS.sleep(arrivalNanos - System.nanoTime()); // The link's latency.
        for (int at = 0; at < piece.bytes().length; ) {
            int count =
                    Math.min(
                            piece.bytes().length - at,
                            1 + ThreadLocalRandom.current().nextInt(shape.pieceBytes()));
            TimeUnit.NANOSECONDS.sleep(
                    count * 1_000_000_000L / shape.bytesPerSecond()); // Its bandwidth.
            out.write(piece.bytes(), at, count);
            at += count;
        }
    }

    /// Holds back data while its direction is silent. Returns false if the connection is closed.
    private boolean awaitDelivery(Direction direction) {
        lock.lock();
        try {
            while (silent.contains(direction) && !closed) {
                changed.awaitUninterruptibly();
            }
            return !closed;
        } finally {
            lock.unlock();
        }
    }

    private boolean isCut(Direction direction) {
        lock.lock();
        try {
            return closed || cut.contains(direction) || cut.contains(direction.reverse());
        } finally {
            lock.unlock();
        }
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException _) {
            // An error changes nothing: the socket is not used any more.
        }
    }

    private void closeAll(Direction direction) {
        open.getOrDefault(direction, List.of()).forEach(FaultyNetwork::close);
    }

    /// Changes all links between members. Clients stay next to their members.
    void shape(Shape next) {
        shape = next;
    }

    /// Gives all links between members a one-way delay that [#heal] keeps.
    void setDistance(long delayMillis) {
        usualShape = new Shape(delayMillis, Long.MAX_VALUE, PIECE_BYTES);
        shape = usualShape;
    }

    /// Holds back data from `from` to `to`. The opposite direction still works.
    void silence(int from, int to) {
        lock.lock();
        try {
            silent.add(new Direction(from, to));
        } finally {
            lock.unlock();
        }
    }

    /// Closes all connections between two members, and refuses new ones.
    void cut(int one, int other) {
        var direction = new Direction(one, other);
        lock.lock();
        try {
            cut.add(direction);
        } finally {
            lock.unlock();
        }
        closeAll(direction);
        closeAll(direction.reverse());
    }

    /// Ends all faults. Data that was held back arrives.
    void heal() {
        lock.lock();
        try {
            shape = usualShape;
            silent.clear();
            cut.clear();
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void close() throws IOException {
        lock.lock();
        try {
            closed = true;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
        for (ServerSocket proxy : proxies) {
            proxy.close();
        }
        open.keySet().forEach(this::closeAll);
    }
}
