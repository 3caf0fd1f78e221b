package dev.ensemble.server.simulation;

import dev.ensemble.server.member.Input;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.SizeEstimates;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.SeededRandom;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.tree.AppliedTxn;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// A client that sends random requests of every kind, including malformed ones: any password and
/// timeout, sessions of other clients, any path, data and version, to members in any role.
///
/// Each request must get exactly one reply, and no connect may obtain the session of another
/// client. [SimulatedClient] checks that other clients are not affected.
final class FuzzingClient implements ClientCallbacks {
    private static final List<Integer> TIMEOUTS_MILLIS =
            List.of(2000, 4000, 0, -1, 1, Integer.MIN_VALUE, InjectedErrors.TIMEOUT_MILLIS);

    /// No [SimulatedClient] writes to any of these paths.
    private static final List<@Nullable String> PATHS =
            Arrays.asList(
                    null,
                    "",
                    "/",
                    "//",
                    "/b/",
                    "/b",
                    "/b/c",
                    "b",
                    "/b\0",
                    "/./b",
                    "/zookeeper",
                    "/zookeeper/config",
                    "/zookeeper/quota/b",
                    "/zookeeper/quota/b/zookeeper_limits",
                    "/zookeeper/quota/b/zookeeper_stats",
                    "/b-" + "x".repeat(5000));

    /// Fits into a frame between members, but not twice.
    private static final byte[] LARGE_DATA = new byte[40_000];

    private static final byte[] TOO_LARGE_DATA = new byte[80_000];

    private static final List<Integer> NUMBERS =
            List.of(-1, 0, 1, -2, 7, Integer.MAX_VALUE, Integer.MIN_VALUE);

    /// @param mayBreak whether the leader may throw an injected error on it
    /// @param closes whether it is a closeSession
    private record PendingRequest(long number, boolean mayBreak, boolean closes) {}

    private final int id;
    private final Simulation simulation;
    private final SeededRandom random;
    private final ArrayDeque<PendingRequest> pending = new ArrayDeque<>();
    private @Nullable SimulatedProcess process;
    private long connection;
    private long number;

    /// This client's own session; null before it has one.
    private @Nullable Session session;

    private boolean attached;

    /// The last connect asked for the session of another client.
    private boolean requestedForeignSession;

    private boolean stopped;

    FuzzingClient(int id, Simulation simulation) {
        this.id = id;
        this.simulation = simulation;
        this.random = simulation.errorRandom;
    }

    void step() {
        if (process == null) {
            if (!stopped) {
                connect();
            }
        } else if (stopped || random.happens(0.1)) {
            disconnect();
        } else if (attached) {
            write();
        }
        simulation.schedule.after(1 + random.around(40 * Schedule.MILLIS), this::step);
    }

    void stopRequests() {
        stopped = true;
    }

    /// Returns whether this client has disconnected and expects no reply.
    boolean isIdle() {
        return process == null && pending.isEmpty();
    }

    @Override
    public boolean isClosingSession() {
        return pending.stream().anyMatch(PendingRequest::closes);
    }

    // Connections.

    private void connect() {
        SimulatedProcess at = simulation.host(1 + random.below(simulation.size())).process();
        if (at == null) {
            return;
        }
        process = at;
        attached = false;
        number = 0;
        connection = at.connect(this);
        int timeoutMillis = random.pick(TIMEOUTS_MILLIS);
        Session own = session;
        byte[] password = password();
        long wanted = 0;
        requestedForeignSession = random.happens(0.5);
        if (requestedForeignSession) {
            wanted =
                    random.happens(0.2)
                            ? random.nextLong() | 1
                            : simulation.invariants.sessions.anyLiveSession(random);
            requestedForeignSession = wanted != 0 && (own == null || own.id() != wanted);
        } else if (own != null) {
            wanted = own.id();
            password = own.password();
        }
        simulation.coverage.count(Coverage.Situation.FUZZED_CONNECTS);
        send(at, new Input.Connect(connection, wanted, timeoutMillis, password));
    }

    /// Returns a random password, most often of the right length.
    private byte[] password() {
        if (random.happens(0.2)) {
            return InjectedErrors.PASSWORD;
        }
        boolean isLong = random.happens(0.3);
        return random.bytes(isLong ? random.below(40) : Session.PASSWORD_BYTES);
    }

    /// Members read no requests while they do not serve. Some requests arrive anyway, like those
    /// that were read just before.
    private void send(SimulatedProcess at, Input request) {
        if (random.happens(0.2)) {
            at.submit(request);
        } else {
            at.request(request);
        }
    }

    private void disconnect() {
        SimulatedProcess at = process;
        if (at != null) {
            long gone = connection;
            forgetConnection();
            at.disconnect(gone);
        }
    }

    private void forgetConnection() {
        process = null;
        attached = false;
        pending.clear();
    }

    @Override
    public void onClosed(SimulatedProcess from) {
        if (from == process) {
            forgetConnection();
        }
    }

    @Override
    public void onRejected(SimulatedProcess from) {
        if (from == process) {
            session = requestedForeignSession ? session : null;
            forgetConnection();
        }
    }

    @Override
    public void onAttached(SimulatedProcess from, Session given, long zxid) {
        Violation.unless(
                !Arrays.equals(given.password(), InjectedErrors.PASSWORD),
                "fuzzing client %d gets a session that cannot be stored: %s",
                id,
                given);
        onSession(from, given);
    }

    @Override
    public void onLocallyAttached(SimulatedProcess from, Session given) {
        onSession(from, given);
    }

    private void onSession(SimulatedProcess from, Session given) {
        if (from != process) {
            return;
        }
        Violation.unless(
                !requestedForeignSession,
                "fuzzing client %d gets the session of another client: %s",
                id,
                given);
        session = given;
        attached = true;
    }

    // Writes.

    private void write() {
        SimulatedProcess at = process;
        Session own = session;
        if (at == null || own == null || pending.size() >= 8) {
            return;
        }
        simulation.coverage.count(Coverage.Situation.FUZZED_REQUESTS);
        if (random.happens(0.1)) {
            pending.add(new PendingRequest(++number, false, false));
            send(at, new Input.Sync(connection, number));
            return;
        }
        boolean breaks = random.happens(0.3);
        List<Id> identities = breaks ? List.of(InjectedErrors.ID) : List.of();
        boolean isOwn = random.happens(0.9);
        long from = isOwn ? own.id() : simulation.invariants.sessions.anyLiveSession(random);
        Request.Write request = request(0);
        boolean closes = request instanceof Request.CloseSession;
        if (SizeEstimates.of(request) > FrameSizes.LIMITS.maxSentBytes()) {
            simulation.coverage.count(Coverage.Situation.REQUESTS_TOO_LARGE);
        }
        pending.add(new PendingRequest(++number, breaks || closes, closes));
        send(
                at,
                new Input.Write(
                        connection,
                        number,
                        from,
                        isOwn ? own.attachZxid() : random.nextLong(),
                        request,
                        identities));
    }

    private Request.Write request(int depth) {
        String path = PATHS.get(random.below(PATHS.size()));
        int version = random.pick(NUMBERS);
        byte[] data = random.happens(0.3) ? null : data(random.below(30));
        return switch (random.below(depth > 2 ? 7 : 10)) {
            case 0, 1, 2 -> create(path, data);
            case 3 -> new Request.Delete(path, version);
            case 4 -> new Request.SetData(path, data, version);
            case 5 -> new Request.SetAcl(path, acl(), version);
            case 6 ->
                    random.happens(0.5)
                            ? new Request.Check(path, version)
                            : new Request.MalformedWrite(version);
            case 7 ->
                    random.happens(0.5)
                            ? new Request.CloseSession()
                            : new Request.Reconfig(path, path, path, version);
            default -> {
                var parts = new ArrayList<Request.Write>();
                for (int i = random.below(5); i > 0; i--) {
                    parts.add(request(depth + 1));
                }
                yield new Request.Multi(List.copyOf(parts));
            }
        };
    }

    private byte[] data(int bytes) {
        return switch (bytes) {
            case 0 -> LARGE_DATA;
            case 1 -> TOO_LARGE_DATA;
            default -> random.bytes(bytes);
        };
    }

    private Request.Create create(@Nullable String path, byte @Nullable [] data) {
        boolean neverEnds = random.happens(0.03);
        return new Request.Create(
                random.pick(List.of(Request.CreateOp.values())),
                neverEnds ? InjectedErrors.EPHEMERAL : path,
                data,
                acl(),
                neverEnds ? 3 : random.between(-1, 8) == 8 ? 99 : (int) random.between(-1, 7),
                random.pick(NUMBERS));
    }

    private @Nullable List<Acl> acl() {
        return switch (random.below(5)) {
            case 0 -> null;
            case 1 -> List.of();
            case 2 -> List.of(new Acl(random.pick(NUMBERS), new Id("auth", "")));
            default -> Acl.OPEN;
        };
    }

    // Replies.

    @Override
    public void onLocallyClosed(SimulatedProcess from, long answered) {
        takePending(from, answered);
        session = null;
        disconnect();
    }

    @Override
    public void onSynced(SimulatedProcess from, long answered) {
        // A sync may complete before earlier writes; the real connection then delays its reply.
        if (from == process) {
            Violation.unless(
                    pending.removeIf(request -> request.number == answered),
                    "fuzzing client %d gets the answer to sync %d, but waits for %s",
                    id,
                    answered,
                    pending);
        }
    }

    @Override
    public void onFailed(SimulatedProcess from, long answered) {
        throw new Violation("fuzzing client " + id + " gets no result of request " + answered);
    }

    @Override
    public void onReply(SimulatedProcess from, long answered, AppliedTxn applied) {
        PendingRequest request = takePending(from, answered);
        if (request == null) {
            return;
        }
        if (applied.result() instanceof TxnResult.SessionClosed) {
            session = null;
            disconnect();
        }
        Violation.unless(
                !(applied.result() instanceof TxnResult.Failed(Code code))
                        || code != Code.SYSTEM_ERROR
                        || request.mayBreak,
                "fuzzing client %d gets SYSTEM_ERROR without an injected error, in zxid %x",
                id,
                applied.zxid());
    }

    /// Removes the completed request from the pending ones.
    ///
    /// @return null for a reply on an earlier connection
    private @Nullable PendingRequest takePending(SimulatedProcess from, long answered) {
        if (from != process) {
            return null;
        }
        for (PendingRequest request : pending) {
            if (request.number == answered) {
                pending.remove(request);
                return request;
            }
        }
        throw new Violation(
                "fuzzing client " + id + " gets answer " + answered + ", but waits for " + pending);
    }
}
