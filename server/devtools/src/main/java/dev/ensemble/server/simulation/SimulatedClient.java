package dev.ensemble.server.simulation;

import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.MemberOptions;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Code;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.Stat;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.simulation.core.Schedule;
import dev.ensemble.server.simulation.core.Violation;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// A client with one session at a time. It checks every reply against the earlier ones.
///
/// Only this client writes to its paths. So it knows for each path which values are possible: the
/// last acknowledged one, and those of later writes without a reply.
final class SimulatedClient implements ClientCallbacks {
    static final int SHORTEST_TIMEOUT_MILLIS = 2000;
    private static final int[] TIMEOUTS_MILLIS = {SHORTEST_TIMEOUT_MILLIS, 4000, 10_000};
    private static final List<Id> IDENTITIES = List.of(Id.ANYONE);
    private static final List<Id> IDENTITIES_WITH_ERROR = List.of(Id.ANYONE, InjectedErrors.ID);

    /// @param path the path that it writes or reads; null: none that this client checks
    /// @param newValue value of the path after this write; null: unchanged
    /// @param meetsError whether the leader throws an injected error on it
    private record PendingRequest(
            long number,
            @Nullable String path,
            @Nullable String newValue,
            Kind kind,
            boolean meetsError) {
        PendingRequest(long number, @Nullable String path, @Nullable String newValue, Kind kind) {
            this(number, path, newValue, kind, false);
        }
    }

    private enum Kind {
        WRITE,
        SEQUENTIAL,
        SYNC,
        READ,
        CLOSE,
        RECONFIGURE,
        LOCK,
        UNLOCK
    }

    private final int id;
    private final Simulation simulation;

    private final PossibleValues values = new PossibleValues();
    private final ArrayDeque<PendingRequest> pending = new ArrayDeque<>();
    private final LockContender lock = new LockContender();
    private @Nullable SimulatedProcess process;
    private long connection;
    private boolean attached;
    private long connectedAtNanos;
    private long attachedAtNanos;
    private boolean isPatient;
    private long touchedNanos;

    /// When this client last received anything from its member.
    private long heardNanos;

    /// The member has confirmed the close of the local session.
    private boolean localCloseAnswered;

    /// The process that created the current local session; null if there is none.
    private @Nullable SimulatedProcess localSessionProcess;

    private long number;
    private @Nullable Session session;
    private int timeoutMillis;
    private byte[] password = {};
    private long attach;
    private long lastSeenZxid;
    private long valueCount;
    private long acknowledged;
    private boolean stopped;
    private boolean hasLeft;

    /// The client has sent closeSession and has no reply.
    private boolean mayHaveClosedSession;

    /// The session was global and live when this client last connected.
    private boolean wasLiveAtConnect;

    /// The client has requested an ephemeral in this session, so the local session may have become
    /// a global one. A member that installs a snapshot meanwhile cannot know, and closes the
    /// session.
    private boolean mayBeUpgraded;

    /// By number of each pending sync: the highest zxid that any member had applied when it was
    /// sent.
    private final Map<Long, Long> syncFloors = new TreeMap<>();

    /// By number of each pending linearizable read: the latest change of its path that any client
    /// knew of when it was sent.
    private final Map<Long, Long> readFloors = new TreeMap<>();

    SimulatedClient(int id, Simulation simulation) {
        this.id = id;
        this.simulation = simulation;
        this.timeoutMillis = TIMEOUTS_MILLIS[simulation.random.below(TIMEOUTS_MILLIS.length)];
    }

    void begin() {
        step();
        touch();
    }

    void stopRequests() {
        stopped = true;
    }

    /// Stops the client from randomly leaving a member that has no leader.
    void becomePatient() {
        isPatient = true;
    }

    /// Stops like a killed process: the session is left to expire.
    void leave() {
        hasLeft = true;
        disconnect();
    }

    int timeoutMillis() {
        return timeoutMillis;
    }

    /// Returns the member that this client is connected to; null if there is none.
    @Nullable SimulatedProcess process() {
        return process;
    }

    /// Returns when the current connection got its session.
    long attachedAtNanos() {
        return attachedAtNanos;
    }

    boolean isAttached() {
        return attached;
    }

    boolean hasGlobalSessionAt(SimulatedProcess member) {
        return attached && process == member && session != null && !Session.isLocal(session.id());
    }

    /// Returns whether the member would read a request now: it reads nothing after closeSession.
    boolean canRequest() {
        boolean closesAtOnce =
                !simulation.options.localSessions()
                        && simulation.options.ephemeralsPerTxn()
                                == MemberOptions.DEFAULT.ephemeralsPerTxn();
        return isAttached()
                && (closesAtOnce || pending.isEmpty() || pending.getLast().kind != Kind.CLOSE);
    }

    /// Returns whether this client has sent closeSession on its current connection.
    @Override
    public boolean isClosingSession() {
        return pending.stream().anyMatch(request -> request.kind == Kind.CLOSE);
    }

    boolean isIdle() {
        return attached && pending.isEmpty();
    }

    long acknowledged() {
        return acknowledged;
    }

    private void step() {
        if (hasLeft) {
            return;
        }
        if (process == null) {
            connect();
        } else if (attached) {
            if (!stopped) {
                sendRandomRequest();
            }
        } else if (elapsedNanos(connectedAtNanos) > 3 * Schedule.SECONDS) {
            disconnect();
        }
        simulation.schedule.after(
                1 + simulation.random.around(simulation.plan.thinkNanos()), this::step);
    }

    /// Returns whether this client considers its session alive, as ZooKeeper's `ClientCnxn` does:
    /// it has a connection, and has received something within two thirds of the timeout.
    private boolean believesInSession() {
        return attached && elapsedNanos(heardNanos) < timeoutMillis * Schedule.MILLIS * 2 / 3;
    }

    @Override
    public void onPingAnswered(SimulatedProcess from) {
        heard(from);
    }

    private void heard(SimulatedProcess from) {
        if (from == process) {
            heardNanos = simulation.schedule.nowNanos();
        }
    }

    /// Returns whether this client believes that it owns the lock.
    boolean ownsLock() {
        return lock.isOwner() && believesInSession();
    }

    private long elapsedNanos(long nanos) {
        return simulation.schedule.nowNanos() - nanos;
    }

    /// Pings several times within each session timeout, as clients do. Sometimes gives up a
    /// connection whose member does not serve.
    private void touch() {
        SimulatedProcess at = process;
        Session own = session;
        if (at != null && attached && own != null) {
            touchedNanos = simulation.schedule.nowNanos();
            at.ping(connection, own.id());
            if (!believesInSession()) {
                disconnect();
            } else if (!at.isServing()
                    && !isPatient
                    && elapsedNanos(at.servingSinceNanos()) > 0
                    && simulation.random.happens(0.1)) {
                disconnect();
            }
        }
        simulation.schedule.after(timeoutMillis * Schedule.MILLIS / 4, this::touch);
    }

    // Connections.

    private void connect() {
        SimulatedProcess candidate =
                simulation.host(1 + simulation.random.below(simulation.size())).process();
        if (candidate == null
                || !(candidate.isServing() || candidate.isReadOnly())
                || candidate.isPaused()) {
            return;
        }
        // A member with an older tree than this client has seen rejects the connection.
        if (candidate.tree().zxid() < lastSeenZxid
                && simulation.mutation != Mutation.LETS_ANYBODY_IN) {
            return;
        }
        process = candidate;
        attached = false;
        connectedAtNanos = simulation.schedule.nowNanos();
        connection = candidate.connect(this);
        number = 0;
        Session own = session;
        if (own == null) {
            password = simulation.random.bytes(Session.PASSWORD_BYTES);
        }
        wasLiveAtConnect = own != null && simulation.invariants.sessions.isLive(own.id());
        candidate.request(
                new Input.Connect(connection, own == null ? 0 : own.id(), timeoutMillis, password));
    }

    private void disconnect() {
        SimulatedProcess at = process;
        if (at != null) {
            long gone = connection;
            forgetConnection();
            at.disconnect(gone);
        }
    }

    /// Forgets the connection. Pending requests may or may not take effect.
    private void forgetConnection() {
        process = null;
        attached = false;
        localCloseAnswered = false;
        lock.giveUp();
        syncFloors.clear();
        readFloors.clear();
        while (!pending.isEmpty()) {
            PendingRequest request = pending.remove();
            simulation.coverage.count(Coverage.Situation.UNKNOWN_OUTCOMES);
            mayHaveClosedSession |= request.kind == Kind.CLOSE;
            String path = request.path;
            if (path != null && request.newValue != null) {
                values.add(path, request.newValue);
            }
        }
    }

    @Override
    public void onClosed(SimulatedProcess from) {
        if (from == process) {
            forgetConnection();
        }
    }

    @Override
    public void onRejected(SimulatedProcess from) {
        if (from != process) {
            return;
        }
        Session own = session;
        if (own != null && Session.isLocal(own.id())) {
            simulation.coverage.count(Coverage.Situation.LOCAL_SESSIONS_LOST);
            values.localSessionLost();
            Violation.unless(
                    from != localSessionProcess
                            || mayHaveClosedSession
                            || mayBeUpgraded
                            || simulation.invariants.sessions.hasEnded(own.id())
                            || elapsedNanos(touchedNanos) > timeoutMillis * Schedule.MILLIS,
                    "client %d is refused its local session by member %d, which created it: %s",
                    id,
                    from.myid(),
                    own);
        }
        Violation.unless(
                own != null
                        && (mayHaveClosedSession
                                || !wasLiveAtConnect
                                || !simulation.invariants.sessions.isLive(own.id())),
                "client %d is refused its session, which is live: %s",
                id,
                own);
        Violation.unless(
                own == null || !simulation.invariants.sessions.isOpen(own.id()),
                "client %d hears that its session is closed, but its ephemerals may still exist:"
                        + " %s",
                id,
                own);
        session = null;
        forgetConnection();
    }

    @Override
    public void onAttached(SimulatedProcess from, Session given, long zxid) {
        if (from != process || attached) {
            return;
        }
        Session own = session;
        Violation.unless(
                own == null || own.id() == given.id(),
                "client %d asked for session %s and got %s",
                id,
                own,
                given);
        Violation.unless(
                given.attachZxid() == zxid
                        && given.ownerMyid() == from.myid()
                        && !from.isReadOnly(),
                "client %d got session %s from member %d in zxid %x",
                id,
                given,
                from.myid(),
                zxid);
        onZxidSeen(zxid);
        onSession(from, given);
    }

    @Override
    public void onLocallyAttached(SimulatedProcess from, Session given) {
        if (from != process || attached) {
            return;
        }
        Session own = session;
        Violation.unless(
                simulation.options.localSessions()
                        && Session.isLocal(given.id())
                        && given.attachZxid() == Session.LOCAL_ATTACH_ZXID
                        && (own == null || (own.id() == given.id() && from == localSessionProcess)),
                "client %d asked for session %s and got local session %s from member %d",
                id,
                own,
                given,
                from.myid());
        if (own == null) {
            simulation.coverage.count(Coverage.Situation.LOCAL_SESSIONS);
            mayBeUpgraded = false;
        }
        localSessionProcess = from;
        onSession(from, given);
    }

    private void onSession(SimulatedProcess from, Session given) {
        session = given;
        attach = given.attachZxid();
        attached = true;
        mayHaveClosedSession = false;
        attachedAtNanos = simulation.schedule.nowNanos();
        heard(from);
        touch(from, given);
    }

    private void touch(SimulatedProcess at, Session own) {
        touchedNanos = simulation.schedule.nowNanos();
        at.touch(own.id());
    }

    @Override
    public void onLocallyClosed(SimulatedProcess from, long answered) {
        if (from == process) {
            Violation.unless(
                    pending.getLast().equals(new PendingRequest(answered, null, null, Kind.CLOSE)),
                    "client %d gets answer %d, that its session is closed, but waits for %s",
                    id,
                    answered,
                    pending);
            localCloseAnswered = true;
            finishLocalClose();
        }
    }

    /// Closes the local session once all earlier requests have their replies.
    private void finishLocalClose() {
        SimulatedProcess at = process;
        if (at != null && localCloseAnswered && pending.size() == 1) {
            pending.clear();
            session = null;
            long gone = connection;
            forgetConnection();
            simulation.schedule.after(0, () -> at.disconnect(gone));
        }
    }

    private void onZxidSeen(long zxid) {
        Violation.unless(
                zxid >= lastSeenZxid, "client %d sees zxid %x after %x", id, zxid, lastSeenZxid);
        lastSeenZxid = zxid;
    }

    /// Checks that a closed session did not expire while its member kept hearing from the client.
    void onSessionClosed(SimulatedProcess closer, long closed, AppliedTxn applied) {
        Session own = session;
        SimulatedProcess at = process;
        if (own == null || own.id() != closed) {
            return;
        }
        boolean expired = applied.header().origin() == 0 && !isClosingSession();
        // A member that is cut off may not know yet that its client's local session has become a
        // global one. Then the client does not know of any ephemeral either.
        boolean isLocalToMember =
                Session.isLocal(closed) && at != null && at.tree().session(closed) == null;
        Violation.unless(
                !expired || at == closer || !believesInSession() || isLocalToMember,
                "session %x expires in zxid %x, but its client %d still believes in it: an"
                        + " ephemeral could have two owners",
                closed,
                applied.zxid(),
                id);
        if (expired && at != null && attached && at.isServing() && !at.isPaused()) {
            long lease = timeoutMillis * Schedule.MILLIS;
            long then = simulation.sessionEndNanos(applied.zxid());
            boolean kept =
                    then - at.servingSinceNanos() > lease
                            && then - attachedAtNanos > lease
                            // A paused leader extends all sessions by its pause. The pause of a
                            // learner counts against its sessions.
                            && (then - at.lastPauseNanos() > lease || at == closer);
            Violation.unless(
                    !kept,
                    "session %x of client %d expires in zxid %x, but its member heard from it all"
                            + " the time",
                    closed,
                    id,
                    applied.zxid());
        }
    }

    // Requests.

    private void sendRandomRequest() {
        if (pending.size() >= 4) {
            return;
        }
        SimulatedProcess at = process;
        if (at != null && at.isReadOnly()) {
            read();
            return;
        }
        if (!canRequest()) {
            return;
        }
        if (simulation.readsLinearizably() && simulation.readerRandom.happens(0.2)) {
            readLinearizably();
            return;
        }
        if (simulation.lockRandom.happens(simulation.lockProbability()) && contendForLock()) {
            return;
        }
        int choice = simulation.random.below(100);
        if (choice < 8) {
            sync();
        } else if (choice < 20) {
            read();
        } else if (choice < 21) {
            lock.giveUp();
            write(new Request.CloseSession(), null, null, Kind.CLOSE);
        } else if (choice < 23) {
            disconnect();
        } else if (choice < 33) {
            sequential();
        } else {
            change("/c" + id + "-" + simulation.random.below(6), choice);
        }
    }

    /// Returns whether this client has sent a request.
    private boolean contendForLock() {
        if (pending.stream().anyMatch(each -> each.kind == Kind.LOCK || each.kind == Kind.UNLOCK)) {
            return false;
        }
        Request.Write next = lock.next(simulation.lockRandom.happens(0.05));
        if (next == null) {
            return false;
        }
        boolean creates = next instanceof Request.Create;
        write(next, null, null, creates ? Kind.LOCK : Kind.UNLOCK);
        mayBeUpgraded |= creates;
        return true;
    }

    void reconfigure(String members) {
        write(new Request.Reconfig(null, null, members, -1), null, null, Kind.RECONFIGURE);
    }

    private void change(String path, int choice) {
        String value = "v" + valueCount++;
        byte[] data = value.getBytes(StandardCharsets.UTF_8);
        String latest = latest(path);
        if (latest.equals(PossibleValues.ABSENT)) {
            var create = new Request.Create(Request.CreateOp.CREATE, path, data, Acl.OPEN, 0, 0);
            write(create, path, value, Kind.WRITE);
        } else if (choice < 45) {
            write(new Request.Delete(path, -1), path, PossibleValues.ABSENT, Kind.WRITE);
        } else if (choice < 55) {
            var both =
                    new Request.Multi(
                            List.of(
                                    new Request.Delete(path, -1),
                                    new Request.Create(
                                            Request.CreateOp.CREATE, path, data, Acl.OPEN, 0, 0)));
            write(both, path, value, Kind.WRITE);
        } else {
            write(new Request.SetData(path, data, -1), path, value, Kind.WRITE);
        }
    }

    private String latest(String path) {
        for (var each = pending.descendingIterator(); each.hasNext(); ) {
            PendingRequest request = each.next();
            if (path.equals(request.path) && request.newValue != null) {
                return request.newValue;
            }
        }
        return values.any(path);
    }

    private void sequential() {
        int flags = simulation.random.happens(0.5) ? 3 : 2;
        var create =
                new Request.Create(
                        Request.CreateOp.CREATE2,
                        "/s" + id + "-",
                        new byte[] {1},
                        Acl.OPEN,
                        flags,
                        0);
        write(create, null, null, Kind.SEQUENTIAL);
        mayBeUpgraded |= flags == 3;
    }

    private void write(
            Request.Write request, @Nullable String path, @Nullable String newValue, Kind kind) {
        SimulatedProcess at = process;
        Session own = session;
        if (at == null || own == null) {
            return;
        }
        boolean breaks = kind != Kind.CLOSE && simulation.injectsErrorIntoWrite();
        pending.add(new PendingRequest(++number, path, newValue, kind, breaks));
        touch(at, own);
        List<Id> identities = breaks ? IDENTITIES_WITH_ERROR : IDENTITIES;
        at.request(new Input.Write(connection, number, own.id(), attach, request, identities));
    }

    void sync() {
        SimulatedProcess at = process;
        if (at != null) {
            pending.add(new PendingRequest(++number, null, null, Kind.SYNC));
            syncFloors.put(number, simulation.invariants.lastCommitted());
            at.request(new Input.Sync(connection, number));
        }
    }

    /// Reads any path after a quorum check, as a connection with linearizable reads does.
    private void readLinearizably() {
        SimulatedProcess at = process;
        if (at == null) {
            return;
        }
        String path = simulation.anyPath();
        pending.add(new PendingRequest(++number, path, null, Kind.READ));
        syncFloors.put(number, simulation.invariants.lastCommitted());
        readFloors.put(number, simulation.lastChangeTold(path));
        boolean alone = pending.size() == 1;
        if (simulation.mutation == Mutation.READS_WITHOUT_A_ROUND && alone && at.isServing()) {
            onSynced(at, number);
        } else {
            at.request(new Input.Sync(connection, number));
        }
    }

    /// Checks a linearizable read: it shows every change that any client knew of before the read
    /// began. Later linearizable reads must show whatever it shows.
    private void checkLinearizableRead(SimulatedProcess from, PendingRequest request, long floor) {
        String path = Objects.requireNonNull(request.path);
        Tree tree = from.tree();
        Stat stat = tree.stat(path);
        long shown = stat == null ? tree.zxid() : stat.mzxid();
        simulation.coverage.count(Coverage.Situation.LINEARIZABLE_READS);
        Violation.unless(
                shown >= floor,
                "client %d reads %s of zxid %x at %s from member %d, but a client knew of zxid %x"
                        + " before",
                id,
                stat == null ? PossibleValues.ABSENT : "a value",
                shown,
                path,
                from.myid(),
                floor);
        if (stat != null) {
            simulation.onChangeTold(path, stat.mzxid());
        }
    }

    /// Reads from the member's tree. Only while no write is pending, since a client sees its own
    /// writes.
    private void read() {
        SimulatedProcess at = process;
        if (at == null
                || !(at.isServing() || at.isReadOnly())
                || !pending.isEmpty()
                || !at.answersAtOnce(connection)) {
            return;
        }
        simulation.coverage.count(
                at.isReadOnly()
                        ? Coverage.Situation.READS_WITHOUT_A_LEADER
                        : Coverage.Situation.READS);
        heard(at);
        onZxidSeen(at.tree().zxid());
        checkTree(at.tree());
    }

    /// Checks that this tree holds all acknowledged writes of this client.
    void checkTree(Tree tree) {
        values.check(id, tree);
    }

    // Replies.

    @Override
    public void onSynced(SimulatedProcess from, long answered) {
        if (from != process) {
            return;
        }
        heard(from);
        PendingRequest request = takePending(answered);
        Long floor = syncFloors.remove(request.number);
        Long told = readFloors.remove(request.number);
        if (told != null) {
            checkLinearizableRead(from, request, told);
        } else {
            simulation.coverage.count(Coverage.Situation.SYNCS);
        }
        Violation.unless(
                floor != null && from.tree().zxid() >= floor,
                "client %d synced with member %d at zxid %x, but %x was applied before (B22, C26)",
                id,
                from.myid(),
                from.tree().zxid(),
                floor);
        finishLocalClose();
    }

    @Override
    public void onFailed(SimulatedProcess from, long answered) {
        throw new Violation("client " + id + " gets no result of request " + answered);
    }

    @Override
    public void onReply(SimulatedProcess from, long answered, AppliedTxn applied) {
        if (from != process) {
            return;
        }
        heard(from);
        PendingRequest request = takePending(answered);
        simulation.coverage.count(Coverage.Situation.ACKNOWLEDGED);
        onZxidSeen(applied.zxid());
        acknowledged++;
        switch (applied.result()) {
            case TxnResult.Failed(Code code) -> onError(request, code, applied);
            case TxnResult.FailedMulti _ -> onError(request, Code.NO_NODE, applied);
            case TxnResult.SessionClosed _ -> {
                session = null;
                forgetConnection();
            }
            default -> onSuccess(request, applied);
        }
        finishLocalClose();
    }

    /// Removes the completed request from the pending ones. Writes complete in order. A sync may
    /// complete before an earlier write; the real connection then delays its reply.
    private PendingRequest takePending(long answered) {
        for (var each = pending.iterator(); each.hasNext(); ) {
            PendingRequest request = each.next();
            if (request.number == answered) {
                each.remove();
                return request;
            }
            if (request.kind != Kind.SYNC && request.kind != Kind.READ) {
                break;
            }
        }
        throw new Violation(
                "client " + id + " gets answer " + answered + ", but waits for " + pending);
    }

    private void onSuccess(PendingRequest request, AppliedTxn applied) {
        Violation.unless(
                !request.meetsError,
                "client %d gets a success of %s, which had to fail",
                id,
                request);
        if (request.kind == Kind.LOCK && !isClosingSession()) {
            lock.taken();
            simulation.onLockTaken(id, applied.header().session());
        }
        String path = request.path;
        String newValue = request.newValue;
        if (path != null && newValue != null) {
            values.set(path, newValue);
            simulation.onChangeTold(path, applied.zxid());
            byte[] data = applied.tree().data(path);
            boolean there = applied.tree().stat(path) != null;
            Violation.unless(
                    newValue.equals(PossibleValues.ABSENT)
                            ? !there
                            : data != null
                                    && newValue.equals(new String(data, StandardCharsets.UTF_8)),
                    "client %d wrote %s to %s in zxid %x, but the tree does not show it",
                    id,
                    newValue,
                    path,
                    applied.zxid());
        }
        if (request.kind == Kind.SEQUENTIAL
                && applied.result() instanceof TxnResult.Created created) {
            // The server appends the parent's counter, so the name is known only now, and unique.
            Violation.unless(
                    applied.tree().stat(created.path()) != null,
                    "client %d created %s in zxid %x, but the tree does not show it",
                    id,
                    created.path(),
                    applied.zxid());
            if (created.stat().ephemeralOwner() == 0) {
                values.set(created.path(), "\u0001");
            }
        }
    }

    private void onError(PendingRequest request, Code code, AppliedTxn applied) {
        Violation.unless(
                code != Code.EPHEMERAL_ON_LOCAL_SESSION
                        || !simulation.options.upgradesSessions()
                        || simulation.invariants.sessions.hasEnded(applied.header().session()),
                "client %d may not create an ephemeral in zxid %x: its session was not upgraded to"
                        + " a global one",
                id,
                applied.zxid());
        if (request.kind == Kind.LOCK) {
            lock.rejected(applied.tree(), applied.header().session());
        }
        boolean gone = code == Code.SESSION_EXPIRED || code == Code.SESSION_MOVED;
        String path = request.path;
        if (!gone && path != null) {
            // The tree shows which of the possible values is the real one.
            String found = PossibleValues.found(applied.tree(), path);
            Violation.unless(
                    values.isPossible(path, found),
                    "client %d gets %s for %s in zxid %x, where %s is, but only %s is possible",
                    id,
                    code,
                    path,
                    applied.zxid(),
                    found,
                    values.at(path));
            values.set(path, found);
        }
    }
}
