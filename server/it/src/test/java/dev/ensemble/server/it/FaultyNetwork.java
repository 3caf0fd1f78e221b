package dev.ensemble.server.it;

import dev.ensemble.server.testkit.Relay;

import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;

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

    private record Direction(int from, int to) {
        Direction reverse() {
            return new Direction(to, from);
        }
    }

    private final Path directory;
    private final int size;
    private final Map<Direction, Relay> relays = new HashMap<>();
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
        var relay = new Relay(listener, Thread.ofVirtual().factory(), _ -> route(direction, port));
        relays.put(direction, relay);
    }

    private Relay.Route route(Direction direction, int port) throws IOException {
        if (isCut(direction)) {
            throw new IOException(direction + " is cut");
        }
        return Relay.to(port, new Line(direction), new Line(direction.reverse()));
    }

    private final class Line implements Relay.DelayedLine {
        private final Direction direction;

        Line(Direction direction) {
            this.direction = direction;
        }

        private Shape currentShape() {
            return direction.from() == CLIENT || direction.to() == CLIENT ? Shape.LOOPBACK : shape;
        }

        @Override
        public long transmit(int bytes) {
            return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(currentShape().delayMillis());
        }

        @Override
        public int maxSegments() {
            return PIECES_IN_FLIGHT;
        }

        @Override
        public void deliver(byte[] bytes, OutputStream out)
                throws IOException, InterruptedException {
            if (!awaitDelivery(direction)) {
                throw new IOException("the network is closed");
            }
            Shape current = currentShape();
            for (int at = 0; at < bytes.length; ) {
                int most = 1 + ThreadLocalRandom.current().nextInt(current.pieceBytes());
                int count = Math.min(bytes.length - at, most);
                TimeUnit.NANOSECONDS.sleep(count * 1_000_000_000L / current.bytesPerSecond());
                out.write(bytes, at, count);
                at += count;
            }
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
        Stream.of(direction, direction.reverse())
                .map(relays::get)
                .filter(Objects::nonNull)
                .forEach(Relay::disconnectAll);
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
    public void close() {
        lock.lock();
        try {
            closed = true;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
        relays.values().forEach(Relay::close);
    }
}
