package dev.ensemble.server.bench.load;

import dev.ensemble.server.bench.cluster.LocalCluster;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.shell.client.Client;
import dev.ensemble.server.shell.client.Response;
import dev.ensemble.server.testkit.RawConnection;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Very many sessions, each with an ephemeral, that reconnect or expire at once, while another
/// client writes continuously. Each client closes its connection after its response, so the limit
/// on open files does not matter.
public final class SessionStorm implements AutoCloseable {
    private static final int TICK_MILLIS = 2000;
    private static final int MAX_TIMEOUT_MILLIS = 600_000;

    /// Configuration lines that the servers need.
    public static final String SETTINGS = "maxSessionTimeout=" + MAX_TIMEOUT_MILLIS + "\n";

    /// Time for the clients to open their sessions before the first one expires: an amount per
    /// session plus a fixed amount.
    private static final int OPENING_MICROS = 900;

    private static final int OPENING_MILLIS = 30_000;

    private static final int FIRST_PORT = 10_000;

    /// Connections from each loopback address.
    private static final int PORTS = 50_000;

    /// Number of concurrent handshakes, and so of connections that wait to be accepted.
    private static final int AT_ONCE = 2000;

    private static final String PARENT = "/sessions";

    private final LocalCluster members;
    private final Client writer;
    private final ExecutorService threads =
            Executors.newFixedThreadPool(AT_ONCE, Thread.ofPlatform().daemon().factory());
    private final AtomicBoolean stopped = new AtomicBoolean();
    private final Future<Long> longestGap;

    private final AtomicInteger connections = new AtomicInteger();

    /// @param member number of the member that the client was connected to last
    private record Session(int member, long id, byte[] password) {}

    /// When the last timeout expires. Each runs from the last request of its session.
    private final AtomicLong lastTimeoutNanos = new AtomicLong(Long.MIN_VALUE);

    public SessionStorm(LocalCluster members) throws IOException {
        this.members = members;
        writer = Requests.connect(members.address(1));
        create(PARENT);
        create("/written");
        longestGap = threads.submit(this::writeUntilStopped);
    }

    private void create(String path) throws IOException {
        writer.await(writer.send(createRequest(path, 0)));
    }

    private static Request createRequest(String path, int flags) {
        return new Request.Create(Request.CreateOp.CREATE, path, new byte[0], Acl.OPEN, flags, 0);
    }

    /// Returns the longest time between two writes in nanoseconds.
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

    /// Opens a session that expires at this time, and creates its ephemeral.
    private Session open(int number, long endNanos) throws IOException {
        int member = number % members.ids().size() + 1;
        try (RawConnection connection = dial(member)) {
            int timeoutMillis = (int) ((endNanos - System.nanoTime()) / 1_000_000);
            Session session =
                    connect(connection, new Session(member, 0, new byte[16]), timeoutMillis);
            Request ephemeral = createRequest(PARENT + "/" + number, 1);
            lastTimeoutNanos.accumulateAndGet(
                    System.nanoTime() + timeoutMillis * 1_000_000L, Math::max);
            RawSessions.call(connection, ephemeral);
            return session;
        }
    }

    private Session reconnect(Session session) throws IOException {
        int member = session.member % members.ids().size() + 1;
        try (RawConnection connection = dial(member)) {
            return connect(connection, session, MAX_TIMEOUT_MILLIS);
        }
    }

    /// Connects from an address and port that no earlier connection used. Otherwise the kernel
    /// would take longer and longer to find a free port.
    private RawConnection dial(int member) throws IOException {
        var server =
                new InetSocketAddress(InetAddress.getLoopbackAddress(), members.clientPort(member));
        while (true) {
            int number = connections.getAndIncrement();
            var from = InetAddress.getByName("127.0.1." + (number / PORTS + 1));
            var socket = new Socket();
            try {
                socket.bind(new InetSocketAddress(from, FIRST_PORT + number % PORTS));
                return new RawConnection(socket, server, 0);
            } catch (BindException _) {
                socket.close(); // A server listens on this port: take the next one.
            }
        }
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

    public void reconnectAll(int count) throws Exception {
        long end = System.nanoTime() + MAX_TIMEOUT_MILLIS * 1_000_000L;
        List<Session> sessions = openAll(0, count, end);
        long start = System.nanoTime();
        all(sessions.stream().map(session -> () -> reconnect(session)));
        print(count + " clients reconnect at once, until the last has its session", start);
    }

    public void expireAll(int from, int count) throws Exception {
        int before = ephemerals();
        long opening = OPENING_MILLIS * 1000L + (long) count * OPENING_MICROS;
        long end = System.nanoTime() + opening * 1000;
        lastTimeoutNanos.set(Long.MIN_VALUE);
        openAll(from, count, end);
        int opened = ephemerals() - before;
        if (opened != count || System.nanoTime() > end) {
            throw new IOException(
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

    private static Session connect(RawConnection connection, Session session, int timeoutMillis)
            throws IOException {
        var granted = RawSessions.connect(connection, session.id, session.password, timeoutMillis);
        return new Session(session.member, granted.session(), granted.password());
    }

    /// Stops the writing client, and returns its longest time between two writes.
    public Duration longestGap() throws ExecutionException, InterruptedException {
        stopped.set(true);
        return Duration.ofNanos(longestGap.get());
    }

    @Override
    public void close() {
        stopped.set(true);
        threads.shutdown();
        writer.close();
    }
}
