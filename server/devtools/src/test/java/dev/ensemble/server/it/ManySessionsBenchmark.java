package dev.ensemble.server.it;

import dev.ensemble.server.client.RawClient;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.shell.client.Client;
import dev.ensemble.server.shell.client.ConnectString;
import dev.ensemble.server.shell.client.Response;
import dev.ensemble.server.wire.Handshake;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Benchmark of very many sessions, each with an ephemeral: all clients reconnect at once, each to
/// another member, and then all sessions end at once. Prints how long both took, the longest time
/// in which another client could not write, and whether the leader changed.
///
/// `dev.ensemble.server.it.ManySessionsBenchmark [zookeeper] [reconnecting [expiring ...]]`, with
/// servers of ZooKeeper if that word comes first. Each further number repeats the second part, with
/// code that the JVMs have compiled by then. A client that has its answer closes its connection, so
/// the system's limit of open files does not matter.
@SuppressWarnings("try") // close may be interrupted
final class ManySessionsBenchmark implements AutoCloseable {
    private static final int MEMBERS = 3;
    private static final int TICK_MILLIS = 2000;
    private static final int WRITER_MILLIS = 20_000;
    private static final int MAX_TIMEOUT_MILLIS = 600_000;

    private static final String TIMEOUTS = "maxSessionTimeout=" + MAX_TIMEOUT_MILLIS + "\n";

    /// Time for the clients to open their sessions, before the first of these ends: a part for each
    /// session, and one for all.
    private static final int OPENING_MICROS = 900;

    private static final int OPENING_MILLIS = 30_000;

    private static final int FIRST_PORT = 10_000;

    /// Connections from each loopback address.
    private static final int PORTS = 50_000;

    /// Handshakes at the same time: as many connections wait to be accepted.
    private static final int AT_ONCE = 2000;

    private static final String PARENT = "/sessions";

    private final Processes members;
    private final Client writer;
    private final ExecutorService threads = Executors.newFixedThreadPool(AT_ONCE);
    private final AtomicBoolean stopped = new AtomicBoolean();
    private final Future<Long> longestGap;

    private final AtomicInteger connections = new AtomicInteger();

    /// @param member number of the member that the client was connected to last
    private record Session(int member, long id, byte[] password) {}

    /// When the last time-out ends. Each counts from the last request of its session.
    private final AtomicLong lastTimeoutNanos = new AtomicLong(Long.MIN_VALUE);

    private ManySessionsBenchmark(Path folder, boolean zooKeeper) throws Exception {
        members = zooKeeper ? zooKeeper(folder) : ensemble(folder);
        for (int id : members.ids()) {
            members.start(id);
        }
        members.awaitAllSynced();
        writer =
                Client.start(
                        ConnectString.parse("127.0.0.1:" + members.clientPort(1)),
                        WRITER_MILLIS,
                        new ZooKeeperBenchmark.Silent());
        writer.awaitConnected(WRITER_MILLIS);
        create(PARENT);
        create("/written");
        longestGap = threads.submit(this::writeUntilStopped);
    }

    private static Processes ensemble(Path folder) throws IOException {
        var members = new MemberProcesses(folder, MEMBERS);
        members.useLauncher("");
        for (int id : members.ids()) {
            members.configure(id, "tickTime=" + TICK_MILLIS + "\nmaxClientCnxns=0\n" + TIMEOUTS);
        }
        return members;
    }

    private static Processes zooKeeper(Path folder) throws IOException {
        var servers = new ZooKeeperProcesses(folder, MEMBERS).asInstalled();
        servers.configure(TIMEOUTS);
        return servers;
    }

    private void create(String path) throws IOException {
        writer.await(writer.send(createRequest(path, 0)));
    }

    private static Request createRequest(String path, int flags) {
        return new Request.Create(Request.CreateOp.CREATE, path, new byte[0], Acl.OPEN, flags, 0);
    }

    /// {@return the longest time between two writes in nanoseconds}
    private long writeUntilStopped() throws IOException {
        long longest = 0;
        long last = System.nanoTime();
        while (!stopped.get()) {
            writer.await(writer.send(new Request.SetData("/written", new byte[100], -1)));
            long now = System.nanoTime();
            longest = Math.max(longest, now - last);
            last = now;
        }
        return longest;
    }

    // The clients.

    /// Opens a session that ends at this time, and creates its ephemeral.
    private Session open(int number, long endNanos) throws IOException {
        int member = number % MEMBERS + 1;
        try (Socket socket = socket(member)) {
            int timeoutMillis = (int) ((endNanos - System.nanoTime()) / 1_000_000);
            Session session = connect(socket, new Session(member, 0, new byte[16]), timeoutMillis);
            Request ephemeral = createRequest(PARENT + "/" + number, 1);
            lastTimeoutNanos.accumulateAndGet(
                    System.nanoTime() + timeoutMillis * 1_000_000L, Math::max);
            socket.getOutputStream().write(RawClient.frame(1, ephemeral));
            readFrame(socket);
            return session;
        }
    }

    private Session reconnect(Session session) throws IOException {
        int member = session.member % MEMBERS + 1;
        try (Socket socket = socket(member)) {
            return connect(socket, session, MAX_TIMEOUT_MILLIS);
        }
    }

    /// Connects from an address and port that no connection had before: the system would look for a
    /// free port ever longer.
    private Socket socket(int member) throws IOException {
        while (true) {
            int number = connections.getAndIncrement();
            var from = InetAddress.getByName("127.0.1." + (number / PORTS + 1));
            try {
                return new Socket(
                        InetAddress.getLoopbackAddress(),
                        members.clientPort(member),
                        from,
                        FIRST_PORT + number % PORTS);
            } catch (BindException _) {
                // A server listens on this port: take the next one.
            }
        }
    }

    private static Session connect(Socket socket, Session session, int timeoutMillis)
            throws IOException {
        ByteBuf hello = Unpooled.buffer();
        Handshake.write(
                hello,
                new Handshake.ConnectRequest(
                        0, timeoutMillis, session.id, session.password, false, true));
        hello.readBytes(socket.getOutputStream(), hello.readableBytes());
        Handshake.ConnectResponse granted = Handshake.readResponse(readFrame(socket));
        if (granted.timeoutMillis() == 0) {
            throw new IOException("session " + Long.toHexString(session.id) + " has expired");
        }
        return new Session(session.member, granted.session(), granted.password());
    }

    private static ByteBuf readFrame(Socket socket) throws IOException {
        var in = new DataInputStream(socket.getInputStream());
        return Unpooled.wrappedBuffer(in.readNBytes(in.readInt()));
    }

    private List<Session> all(Stream<Callable<Session>> tasks) throws Exception {
        List<Session> sessions = new ArrayList<>();
        for (Future<Session> each : threads.invokeAll(tasks.toList())) {
            sessions.add(each.get());
        }
        return sessions;
    }

    private List<Session> openAll(int from, int count, long endNanos) throws Exception {
        return all(
                IntStream.range(from, from + count)
                        .mapToObj(number -> () -> open(number, endNanos)));
    }

    // The two parts.

    private void reconnectAll(int count) throws Exception {
        long end = System.nanoTime() + MAX_TIMEOUT_MILLIS * 1_000_000L;
        List<Session> sessions = openAll(0, count, end);
        long start = System.nanoTime();
        all(sessions.stream().map(session -> () -> reconnect(session)));
        print(count + " clients reconnect at once, until the last has its session", start);
    }

    private void expireAll(int from, int count) throws Exception {
        int before = ephemerals();
        long opening = OPENING_MILLIS * 1000L + (long) count * OPENING_MICROS;
        long end = System.nanoTime() + opening * 1000;
        lastTimeoutNanos.set(Long.MIN_VALUE);
        openAll(from, count, end);
        int opened = ephemerals() - before;
        if (opened != count || System.nanoTime() > end) {
            throw new IllegalStateException(
                    opened + " of " + count + " sessions are open: this machine is too slow");
        }
        while (ephemerals() > before) {
            Thread.sleep(10);
        }
        print(
                count
                        + " sessions end at once, until all ephemerals are gone (a tick is "
                        + TICK_MILLIS
                        + " ms)",
                lastTimeoutNanos.get());
    }

    private int ephemerals() throws IOException {
        Response answer = writer.await(writer.send(new Request.Exists(PARENT, false)));
        return ((Reply.Stats) answer.reply()).stat().numChildren();
    }

    private static void print(String what, long sinceNanos) {
        System.out.printf("%s: %.1f s%n", what, (System.nanoTime() - sinceNanos) / 1e9);
    }

    @Override
    public void close() throws Exception {
        stopped.set(true);
        System.out.printf("longest time without a write: %.1f s%n", longestGap.get() / 1e9);
        threads.shutdown();
        writer.close();
        members.close();
    }

    public static void main(String[] all) throws Exception {
        boolean zooKeeper = all.length > 0 && all[0].equals("zookeeper");
        String[] args = zooKeeper ? Arrays.copyOfRange(all, 1, all.length) : all;
        int reconnecting = args.length > 0 ? Integer.parseInt(args[0]) : 50_000;
        List<Integer> expiring =
                args.length > 1
                        ? Stream.of(args).skip(1).map(Integer::valueOf).toList()
                        : List.of(100_000);
        Path folder = Files.createTempDirectory("sessions");
        try (var benchmark = new ManySessionsBenchmark(folder, zooKeeper)) {
            int leader = benchmark.members.awaitLeader();
            benchmark.reconnectAll(reconnecting);
            int from = reconnecting;
            for (int count : expiring) {
                benchmark.expireAll(from, count);
                from += count;
            }
            System.out.printf(
                    "leader: member %d before, member %d after%n",
                    leader, benchmark.members.awaitLeader());
        }
    }
}
