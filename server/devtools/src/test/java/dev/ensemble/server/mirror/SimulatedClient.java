package dev.ensemble.server.mirror;

import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Zxid;
import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;

/// A client that writes the numbers from 1 up, each into a new sequential znode. So the tree shows
/// which of them were written, how often, and in which order.
final class SimulatedClient {
    /// An address at which clients are served.
    interface Port {
        /// Connects. The result comes later, through [#onAttached], [#onExpired] or [#onClosed].
        ///
        /// @param session 0 for a new one
        /// @param seen highest zxid that the client has seen
        Connection connect(
                SimulatedClient client, long session, byte[] password, long seen, int timeout);
    }

    interface Connection {
        void write(long number, Request.Create request);

        /// Called by the client.
        void close();

        /// Returns whether the server answers pings.
        boolean answersPings();

        /// Returns whether this session is reported to the leader.
        boolean isServed();

        /// Returns whether a cutover must preserve the writes of this connection.
        boolean mustBeKept();
    }

    private static final int TIMEOUT_MILLIS = 15_000;
    private static final long TIMEOUT_NANOS = TIMEOUT_MILLIS * Schedule.MILLIS;
    private static final long PING_NANOS = 500 * Schedule.MILLIS;

    /// Longest time until a leader notices that it was replaced, and a new one takes over.
    private static final long TOLERANCE_NANOS = 9 * Schedule.SECONDS;

    private static final int MOST_OUTSTANDING = 3;

    private final int id;
    private final SimulatedWorld world;
    private final long writeNanos;
    private List<Port> ports;
    private @Nullable Connection connection;
    private boolean isAttached;
    private boolean isPaused;
    private boolean maySleep = true;
    private long session;
    private byte[] password = new byte[Session.PASSWORD_BYTES];
    private long seen;
    private long lastNumber;
    private final Deque<Long> outstanding = new ArrayDeque<>();

    /// Acknowledged writes, with the connection that acknowledged each.
    private final TreeMap<Long, Connection> acked = new TreeMap<>();

    /// Path of the session's ephemeral, once it is acknowledged.
    private @Nullable String ephemeral;

    private long ephemeralNumber;
    private @Nullable Connection ephemeralAckedBy;
    private long triedNanos;
    private long awakeNanos;
    private long heardNanos;
    private long servedNanos;

    /// @param writeNanos mean time between two writes
    SimulatedClient(int id, SimulatedWorld world, List<Port> ports, long writeNanos) {
        this.writeNanos = writeNanos;
        this.id = id;
        this.world = world;
        this.ports = ports;
        world.schedule().after(world.random().around(PING_NANOS), this::ping);
        world.schedule().after(world.random().around(PING_NANOS), this::writeSometimes);
    }

    /// Returns the parent znode of everything that a client writes.
    static String parent(int client) {
        return "/client" + client;
    }

    /// Changes the addresses to which this client connects. It leaves a server that is not among
    /// them.
    void setPorts(List<Port> next) {
        ports = List.copyOf(next);
        disconnect();
        connect();
    }

    /// Prevents further stalls of this client.
    void stayAwake() {
        maySleep = false;
        awakeNanos = 0;
    }

    /// Pauses or resumes writing. The client stays connected.
    void pauseWriting(boolean next) {
        isPaused = next;
    }

    /// Returns the connection over which the client is served now, or null.
    @Nullable Connection served() {
        return isAttached && connection != null && connection.isServed() ? connection : null;
    }

    long ackedCount() {
        return acked.size();
    }

    boolean isSettled() {
        return isAttached && outstanding.isEmpty() && ephemeral != null;
    }

    private void ping() {
        Connection now = connection;
        long time = world.nowNanos();
        if (maySleep && world.random().happens(0.001)) {
            awakeNanos = time + 2 * TIMEOUT_NANOS;
            disconnect();
        }
        if (time < awakeNanos) {
            // This client is stalled.
        } else if (now == null) {
            connect();
        } else if (now.answersPings() && isAttached) {
            heardNanos = time;
            if (now.isServed()) {
                servedNanos = time;
            }
        } else if (time - (isAttached ? heardNanos : triedNanos) > TIMEOUT_NANOS / 3) {
            disconnect();
        }
        world.schedule().after(PING_NANOS, this::ping);
    }

    private void connect() {
        if (!ports.isEmpty() && world.nowNanos() >= awakeNanos) {
            triedNanos = world.nowNanos();
            connection =
                    world.random()
                            .pick(ports)
                            .connect(this, session, password, seen, TIMEOUT_MILLIS);
        }
    }

    private void disconnect() {
        Connection left = connection;
        if (left != null) {
            left.close();
            forget();
        }
    }

    private void forget() {
        if (!outstanding.isEmpty()) {
            world.meet(MirrorSituation.WRITES_OF_UNKNOWN_FATE);
        }
        outstanding.clear();
        connection = null;
        isAttached = false;
    }

    private void writeSometimes() {
        if (isAttached && !isPaused && outstanding.size() < MOST_OUTSTANDING) {
            long number = ++lastNumber;
            write(
                    number,
                    parent(id) + "/",
                    ByteBuffer.allocate(Long.BYTES).putLong(number).array(),
                    2);
        }
        world.schedule().after(world.random().around(writeNanos), this::writeSometimes);
    }

    private void write(long number, String path, byte[] data, int flags) {
        outstanding.add(number);
        Objects.requireNonNull(connection)
                .write(
                        number,
                        new Request.Create(
                                Request.CreateOp.CREATE, path, data, Acl.OPEN, flags, 0));
    }

    // Replies.

    /// @param zxid of the server. ZooKeeper's clients learn it with their first reply. Before that
    ///   a leader that was replaced may tell them that a new session has expired
    void onAttached(Connection from, long attached, byte[] newPassword, long zxid) {
        if (!from.equals(connection)) {
            return;
        }
        boolean isNew = attached != session;
        Violation.unless(session == 0 || !isNew, "client %d gets another session than its own", id);
        session = attached;
        password = newPassword;
        if (isNew) {
            seen = Math.max(seen, zxid);
        }
        isAttached = true;
        heardNanos = world.nowNanos();
        servedNanos = heardNanos;
        if (ephemeral == null) {
            ephemeralNumber = ++lastNumber;
            write(ephemeralNumber, "/session" + id + "-" + ephemeralNumber, new byte[0], 1);
        } else {
            world.meet(MirrorSituation.SESSIONS_MOVED);
        }
    }

    /// The server no longer knows the session.
    void onExpired(Connection from) {
        if (!from.equals(connection)) {
            return;
        }
        long unserved = world.nowNanos() - servedNanos;
        Violation.unless(
                unserved > TIMEOUT_NANOS - TOLERANCE_NANOS,
                "client %d has lost its session %s, although it was served %.1f s ago",
                id,
                Long.toHexString(session),
                unserved / 1e9);
        world.meet(MirrorSituation.SESSIONS_EXPIRED);
        session = 0;
        ephemeral = null;
        forget();
    }

    void onClosed(Connection from) {
        if (from.equals(connection)) {
            forget();
        }
    }

    /// @param zxid of the transaction
    void onReply(Connection from, long number, long zxid, Code code) {
        if (!from.equals(connection)) {
            return;
        }
        Long expected = outstanding.peek();
        Violation.unless(
                expected != null && expected == number,
                "client %d gets an answer to its write %d before that to %d",
                id,
                number,
                expected);
        if (code == Code.SESSION_EXPIRED || code == Code.SESSION_MOVED) {
            disconnect(); // As servers do.
            return;
        }
        Violation.unless(code == Code.OK, "write %d of client %d is refused: %s", number, id, code);
        Violation.unless(
                zxid > seen, "client %d sees %s after %s", id, Zxid.text(zxid), Zxid.text(seen));
        long _ = outstanding.remove();
        seen = zxid;
        if (number == ephemeralNumber) {
            ephemeralAckedBy = from;
            ephemeral = "/session" + id + "-" + number;
        } else {
            acked.put(number, from);
        }
    }

    // Final checks.

    /// Checks that the tree has everything that was acknowledged, once and in order.
    void check(Tree tree) {
        long last = 0;
        var written = new TreeMap<Long, String>();
        for (String name : Objects.requireNonNull(tree.children(parent(id)))) {
            long number =
                    ByteBuffer.wrap(Objects.requireNonNull(tree.data(parent(id) + "/" + name)))
                            .getLong();
            Violation.unless(
                    number > last,
                    number == last || written.containsKey(number)
                            ? "write %d of client %d was done twice"
                            : "write %d of client %d was done after a later one",
                    number,
                    id);
            last = number;
            written.put(number, name);
        }
        acked.forEach((number, by) -> {
            if (!written.containsKey(number) && by.mustBeKept()) {
                throw new Violation(
                        "the acknowledged write " + number + " of client " + id + " is missing");
            }
        });
        // Like any write, the ephemeral is lost if its client connected to ZooKeeper after the last
        // check.
        if (isSettled() && Objects.requireNonNull(ephemeralAckedBy).mustBeKept()) {
            Violation.unless(
                    tree.session(session) != null && tree.owner("" + ephemeral) == session,
                    "the session of client %d is lost",
                    id);
        }
    }
}
