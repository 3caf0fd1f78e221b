package dev.ensemble.server.client;

import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.client.stats.ClientSummary;
import dev.ensemble.server.client.stats.ConnectionInfo;
import dev.ensemble.server.client.stats.FourLetterWords;
import dev.ensemble.server.client.stats.LoopMetrics;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.model.Reply;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.model.Session;
import dev.ensemble.server.model.TxnResult;
import dev.ensemble.server.model.WatchEvent;
import dev.ensemble.server.session.Watches;
import dev.ensemble.server.tree.AppliedTxn;
import dev.ensemble.server.tree.Tree;

import io.netty.channel.EventLoop;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.util.concurrent.Future;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/// One I/O thread for clients: its connections, their watches, and the tree that it answers reads
/// from.
///
/// The member publishes every transaction to every I/O thread. Each thread applies them one by one:
/// first the watches fire, then the thread moves to the new tree, then the write is answered and
/// the reads behind it run. So a client gets the event before it can read the change, and a read
/// between two writes of one connection sees the first write and not the second.
///
/// Work is done in turns. At the end of a turn all new requests go to the peer thread as one batch,
/// and each connection is flushed once.
///
/// [RequestQueue] says when a read has to wait. Everything here except the constructor, [#deliver]
/// and [#metrics] runs on the I/O thread.
final class ClientLoop {
    private static final Logger LOG = LoggerFactory.getLogger(ClientLoop.class);

    /// Limit for the bytes of pending requests of all connections of this thread.
    private static final int MAX_PENDING_BYTES = 64 << 20;

    /// Interval at which a drain looks for connections that it can close.
    private static final int DRAIN_CHECK_MILLIS = 10;

    /// Number of outputs that may queue up before the thread is woken, whatever they are. Each may
    /// keep a version of the tree in memory.
    private static final int MAX_WITHOUT_WAKEUP = 256;

    private final int index;
    private final int threadCount;
    private final SingleThreadIoEventLoop thread;
    private final ClientServer server;
    private ClientSettings settings;
    private final AuthSchemes schemes;
    private final MemberInbox member;
    private final LoopMetrics metrics = new LoopMetrics();

    private final Map<Long, ClientConnection> connections = new HashMap<>();
    private volatile boolean hasConnections;

    /// Outputs of the member that this thread has not handled yet, in order.
    private final Queue<List<Output>> undelivered = new ConcurrentLinkedQueue<>();

    /// True while this thread must handle every transaction at once: it has watches, or something
    /// waits for a newer tree.
    private volatile boolean awaitsTransactions;

    /// Used only by the thread that calls [#deliver].
    private int outputsWithoutWakeup;

    private long connectionCount;

    private final Map<Long, ClientConnection> sessions = new HashMap<>();
    private final Watches<ClientConnection> watches = new Watches<>();
    private final ReadHandler reads;
    private final SessionReporter reports;
    private Tree tree;
    private boolean serving;
    private boolean readOnly;
    private long notServingSinceNanos;
    private DrainStage drainStage = DrainStage.SERVING;

    // Work collected in the current turn.
    private List<Input> inputs = new ArrayList<>();
    private List<ClientConnection> dirty = new ArrayList<>();
    private boolean endTurnScheduled;

    // Tasks that every write needs, made once.
    private final Runnable endTurn = this::endTurn;
    private final Runnable catchUpTask = this::catchUp;

    private final List<ClientConnection> waitingToConnect = new ArrayList<>();

    /// Connections whose next read needs the transaction with this zxid.
    private final TreeMap<Long, Set<ClientConnection>> waitingForTree = new TreeMap<>();

    /// Stands for this thread in place of a connection id when it asks the member for quorum
    /// checks. Negative, so no connection has it.
    private final long quorumCheckId;

    private long requestedCheck;
    private long confirmedCheck;

    /// Whether the newest quorum check has not been submitted yet, so that further reads can share
    /// it.
    private boolean isCheckOpen;

    private final TreeMap<Long, Set<ClientConnection>> waitingForCheck = new TreeMap<>();

    private final Set<ClientConnection> waitingForRoom = new LinkedHashSet<>();
    private int firedWatches;
    private int pendingRequests;
    private long pendingBytes;

    private final LongSupplier nanoClock;
    private long nowNanos;
    private long tickNanos;
    private @Nullable Future<?> timer;
    private final long clockOffsetMillis;

    /// @param index number of this thread, from 0
    ClientLoop(
            int index,
            SingleThreadIoEventLoop thread,
            ClientServer server,
            Tree tree,
            LongSupplier nanoClock) {
        this.index = index;
        this.threadCount = server.settings().ioThreads();
        this.nanoClock = nanoClock;
        this.quorumCheckId = -1L - index;
        this.thread = thread;
        this.server = server;
        this.settings = server.settings();
        this.schemes = server.schemes();
        this.member = server.member();
        this.tree = tree;
        this.reads = new ReadHandler(schemes, watches);
        this.nowNanos = nanoClock.getAsLong();
        this.tickNanos = nowNanos;
        this.reports = new SessionReporter(this, index);
        this.notServingSinceNanos = nowNanos;
        this.clockOffsetMillis =
                System.currentTimeMillis() - TimeUnit.NANOSECONDS.toMillis(nowNanos);
    }

    /// Starts the timer for time-outs, which runs while there are connections or touched sessions
    /// to report.
    private void startTimer() {
        if (timer == null) {
            tickNanos = readClock();
            long millis = tickMillis();
            timer =
                    thread.scheduleAtFixedRate(
                            () -> runOrCloseAll(this::checkTimeouts),
                            millis,
                            millis,
                            TimeUnit.MILLISECONDS);
        }
    }

    /// Interval for time-outs and for the report of touched sessions.
    private long tickMillis() {
        return settings.reportMillis();
    }

    /// Applies changed settings. Connections that waited for room are looked at again, since limits
    /// may have risen.
    boolean applySettings(ClientSettings changed) {
        settings = changed;
        scheduleEndTurn();
        return true;
    }

    EventLoop thread() {
        return thread;
    }

    /// Delivers outputs of the member to this thread, in order. Called by one thread at a time.
    ///
    /// The thread is woken only if an output concerns one of its clients. It handles the others
    /// before the next request or connection, so no client sees the difference.
    ///
    /// @throws RejectedExecutionException if the thread has ended
    void deliver(List<Output> batch) {
        // First the queue, then the checks: the thread looks at the queue after it has changed what
        // they read.
        undelivered.add(batch);
        outputsWithoutWakeup += batch.size();
        if (outputsWithoutWakeup > MAX_WITHOUT_WAKEUP || concernsClients(batch)) {
            outputsWithoutWakeup = 0;
            thread.execute(catchUpTask);
        }
    }

    private boolean concernsClients(List<Output> batch) {
        if (server.settings().audit() != null && server.isFirstLoop(this)) {
            return true; // The end of a session is logged at once.
        }
        if (!hasConnections) {
            return false;
        }
        if (awaitsTransactions) {
            return true;
        }
        for (Output output : batch) {
            if (concernsClients(output)) {
                return true;
            }
        }
        return false;
    }

    private boolean concernsClients(Output output) {
        return switch (output) {
            case Output.Published(AppliedTxn applied, long id, long _) ->
                    (id != 0 && isOwn(id))
                            || applied.result() instanceof TxnResult.Attached
                            || applied.result() instanceof TxnResult.SessionClosed;
            case Output.Synced(long id, long _) -> isOwn(id);
            case Output.ReportConfirmed(int reporter, long _) ->
                    reporter == index && reports.isAwaited();
            default -> true;
        };
    }

    /// {@return whether a connection or quorum check with this id belongs to this thread}
    private boolean isOwn(long id) {
        return id < 0 ? id == quorumCheckId : id % threadCount == index;
    }

    /// {@return an id for a connection of this thread, which [#isOwn] recognises}
    long newConnectionId() {
        connectionCount++;
        return connectionCount * threadCount + index;
    }

    /// {@return the answer to a question about this thread, as of the latest outputs}
    <T> T answer(Function<ClientLoop, T> question) {
        catchUp();
        return question.apply(this);
    }

    /// Handles all outputs of the member that have been delivered.
    void catchUp() {
        for (var batch = undelivered.poll(); batch != null; batch = undelivered.poll()) {
            List<Output> next = batch;
            runOrCloseAll(() -> handleOutputs(next));
        }
    }

    /// Metrics of this thread. Any thread may read them.
    LoopMetrics metrics() {
        return metrics;
    }

    ClientSettings settings() {
        return settings;
    }

    AuthSchemes schemes() {
        return schemes;
    }

    Tree tree() {
        return tree;
    }

    /// {@return the newest zxid that any I/O thread may have shown to a client}
    long publishedZxid() {
        return server.publishedZxid();
    }

    /// {@return whether no other I/O thread can have shown a newer tree}
    boolean isUpToDate() {
        return tree.zxid() >= publishedZxid();
    }

    boolean isServing() {
        return serving;
    }

    /// {@return whether the member has no leader and answers read-only clients}
    boolean isReadOnly() {
        return readOnly;
    }

    /// {@return whether reads are answered}
    boolean isAnswering() {
        return serving || readOnly;
    }

    DrainStage drainStage() {
        return drainStage;
    }

    SessionReporter reports() {
        return reports;
    }

    /// {@return monotonic time of the current turn}
    long nowNanos() {
        return nowNanos;
    }

    /// {@return whether time-outs are checked from time to time}
    boolean hasTimer() {
        return timer != null;
    }

    /// {@return monotonic time of the last check for time-outs}
    long tickNanos() {
        return tickNanos;
    }

    long readClock() {
        nowNanos = nanoClock.getAsLong();
        return nowNanos;
    }

    long wallMillis() {
        return TimeUnit.NANOSECONDS.toMillis(nowNanos) + clockOffsetMillis;
    }

    // Connections.

    void connectionOpened(ClientConnection connection) {
        hasConnections = true;
        catchUp();
        connections.put(connection.id(), connection);
        startTimer();
        metrics.addConnections(1);
        markDirty(connection);
    }

    void logClose(ClientConnection connection, CloseReason reason) {
        server.closeLog().log(connection.remote(), connection.session(), reason);
    }

    void connectionClosed(ClientConnection connection) {
        if (connections.remove(connection.id()) == null) {
            return;
        }
        hasConnections = !connections.isEmpty();
        sessions.remove(connection.session(), connection);
        removeWatches(connection);
        waitingForRoom.remove(connection);
        reports.remove(connection);
        metrics.addConnections(-1);
        metrics.count(ClientCounter.CONNECTION_DROP_COUNT, 1);
        server.connectionClosed(connection.address());
        if (connection.isKnownToMember()) {
            submit(new Input.Disconnected(connection.id()));
        }
    }

    /// Removes the watches of a closed connection, in steps if there are many. It gets no events
    /// meanwhile.
    private void removeWatches(ClientConnection connection) {
        if (watches.removeSome(connection, SteppedReport.STEP)) {
            Runnable next = () -> runOrCloseAll(() -> removeWatches(connection));
            var _ = thread.schedule(next, 0, TimeUnit.NANOSECONDS);
        }
        scheduleEndTurn(); // which updates the number of watches
    }

    /// Retries the handshake after the next transactions.
    void retryConnectLater(ClientConnection connection) {
        waitingToConnect.add(connection);
        scheduleEndTurn();
    }

    boolean isAllowed(FourLetterWords.Word word) {
        return server.commands().isAllowed(word);
    }

    void execute(FourLetterWords.Word word, long argument, ClientConnection connection) {
        server.commands()
                .execute(word, argument, connection.isSecure())
                .thenApply(text -> text.getBytes(StandardCharsets.UTF_8))
                .whenCompleteAsync(
                        (answer, failure) -> {
                            if (failure == null) {
                                runFor(connection, c -> c.sendCommandAnswer(answer));
                            } else {
                                connection.close(
                                        "failed to answer the four-letter command "
                                                + word
                                                + ": "
                                                + failure);
                            }
                        },
                        thread);
    }

    /// Resumes the connection once this thread has applied the transaction `zxid`.
    void resumeAtZxid(ClientConnection connection, long zxid) {
        waitingForTree.computeIfAbsent(zxid, _ -> new LinkedHashSet<>()).add(connection);
        scheduleEndTurn();
    }

    /// Requests a quorum check that begins after this turn. All reads of one turn share it.
    ///
    /// @return number of the check, for [#isCheckConfirmed]
    long requestQuorumCheck(ClientConnection connection) {
        if (!isCheckOpen) {
            isCheckOpen = true;
            submit(new Input.Sync(quorumCheckId, ++requestedCheck));
        }
        waitingForCheck.computeIfAbsent(requestedCheck, _ -> new LinkedHashSet<>()).add(connection);
        return requestedCheck;
    }

    /// {@return whether this check or a later one is confirmed. This thread has then applied
    /// everything that was committed when the check began}
    boolean isCheckConfirmed(long check) {
        return check <= confirmedCheck;
    }

    private void checkConfirmed(long check) {
        confirmedCheck = Math.max(confirmedCheck, check);
        while (!waitingForCheck.isEmpty() && waitingForCheck.firstKey() <= confirmedCheck) {
            waitingForCheck
                    .pollFirstEntry()
                    .getValue()
                    .forEach(each -> runFor(each, ClientConnection::resume));
        }
    }

    private void checkFailed(long check) {
        Set<ClientConnection> waiting = waitingForCheck.remove(check);
        if (waiting != null) {
            waiting.forEach(each -> close(each, "internal error in a quorum check"));
        }
    }

    /// Answers reads that waited for the current tree. Called before the next transaction, which
    /// may be a write that came after such a read.
    private void resumeReads() {
        while (!waitingForTree.isEmpty() && waitingForTree.firstKey() <= tree.zxid()) {
            waitingForTree
                    .pollFirstEntry()
                    .getValue()
                    .forEach(each -> runFor(each, ClientConnection::resume));
        }
    }

    // Turns.

    void submit(Input input) {
        inputs.add(input);
        scheduleEndTurn();
    }

    /// Flushes the connection at the end of the turn, and decides then whether it is read.
    void markDirty(ClientConnection connection) {
        if (connection.markDirty()) {
            dirty.add(connection);
            scheduleEndTurn();
        }
    }

    private void scheduleEndTurn() {
        if (!endTurnScheduled) {
            endTurnScheduled = true;
            thread.execute(() -> runOrCloseAll(endTurn));
        }
    }

    private void endTurn() {
        endTurnScheduled = false;
        isCheckOpen = false;
        metrics.setWatches(watches.reportedCount());
        awaitsTransactions =
                watches.watcherCount() > 0
                        || !waitingForTree.isEmpty()
                        || !waitingToConnect.isEmpty();
        if (awaitsTransactions && !undelivered.isEmpty()) {
            thread.execute(this::catchUp); // The member may have read the old value.
        }
        if (!inputs.isEmpty()) {
            List<Input> batch = inputs;
            inputs = new ArrayList<>();
            member.submit(batch);
        }
        List<ClientConnection> settled = dirty;
        dirty = new ArrayList<>();
        for (ClientConnection each : settled) {
            runFor(each, ClientConnection::finishTurn);
        }
        if (reports.isAwaited() && !undelivered.isEmpty()) {
            thread.execute(this::catchUp); // The confirmation may have come just before.
        }
        if (!waitingForRoom.isEmpty() && !isFull()) {
            List<ClientConnection> waiting = List.copyOf(waitingForRoom);
            waitingForRoom.clear();
            waiting.forEach(this::markDirty);
        }
    }

    // Errors of this server.

    /// Runs a step for one connection. An error, out-of-memory included, closes this connection and
    /// leaves all others alone.
    private static void runFor(ClientConnection connection, Consumer<ClientConnection> step) {
        try {
            step.accept(connection);
        } catch (RuntimeException | Error e) {
            connection.closeAfterError(e);
        }
    }

    private static void close(ClientConnection connection, String reason) {
        runFor(connection, c -> c.close(reason));
    }

    /// Runs a task of this thread. After an error all connections of the thread are closed, because
    /// it is unknown which events and replies are missing; the clients reconnect and find a
    /// complete tree. Netty would only log the error, and would never run a periodic task again.
    private void runOrCloseAll(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            closeAllAfterError(e);
        }
    }

    private void closeAllAfterError(Throwable cause) {
        try {
            closeAll("internal error");
            LOG.atError()
                    .setCause(cause)
                    .log("internal error: all client connections of this thread were closed");
        } catch (RuntimeException | Error e) {
            // Clients that are neither served nor closed would wait forever: end the process.
            e.addSuppressed(cause);
            Thread current = Thread.currentThread();
            current.getUncaughtExceptionHandler().uncaughtException(current, e);
        }
    }

    // Load.

    /// {@return whether connections with a pending request must not be read}
    boolean isFull() {
        return pendingRequests >= settings.maxOutstanding()
                || pendingBytes >= MAX_PENDING_BYTES
                || member.isFull(pendingRequests);
    }

    void requestQueued(int bytes) {
        pendingRequests++;
        pendingBytes += bytes;
        metrics.addOutstanding(1);
    }

    void requestsDone(int requests, int bytes) {
        pendingRequests -= requests;
        pendingBytes -= bytes;
        metrics.addOutstanding(-requests);
    }

    /// {@return whether the connection throttle lets a client connect now}
    boolean admits(boolean isRenewal) {
        return server.admits(isRenewal);
    }

    /// {@return whether a request of this size fits into the budget for large requests of all
    /// clients}
    boolean hasRoomForLarge(int bytes) {
        return !isLarge(bytes)
                || server.largeRequestBytes().get() + bytes
                        <= settings.limits().largeRequestsBytes();
    }

    void reserveLarge(int bytes) {
        if (isLarge(bytes)) {
            server.largeRequestBytes().addAndGet(bytes);
        }
    }

    void releaseLarge(int bytes) {
        if (isLarge(bytes)) {
            server.largeRequestBytes().addAndGet(-bytes);
        }
    }

    private boolean isLarge(int bytes) {
        int limit = settings.limits().largeRequestBytes();
        return limit >= 0 && bytes > limit;
    }

    void waitForRoom(ClientConnection connection) {
        waitingForRoom.add(connection);
    }

    // Outputs of the member.

    /// Handles the outputs of the member one after the other.
    private void handleOutputs(List<Output> batch) {
        readClock();
        for (Output output : batch) {
            try {
                handle(output);
            } catch (RuntimeException | Error e) {
                closeAllAfterError(e);
                if (output instanceof Output.Published published) {
                    tree = published.applied().tree();
                }
            }
        }
        List<ClientConnection> waiting = List.copyOf(waitingToConnect);
        waitingToConnect.clear();
        waiting.forEach(each -> runFor(each, ClientConnection::retryConnect));
        resumeReads();
    }

    private void handle(Output output) {
        switch (output) {
            case Output.Published published -> applyPublished(published);
            case Output.TreeReplaced(Tree replacement) -> {
                closeAll("the tree was replaced by a snapshot, so watch events may be missing");
                tree = replacement;
            }
            case Output.ConnectRefused(long id) -> {
                ClientConnection connection = connections.get(id);
                if (connection != null) {
                    runFor(connection, ClientConnection::sessionRefused);
                }
            }
            case Output.LocalSessionAttached(long id, var session) -> sessionAttached(session, id);
            case Output.LocalSessionClosed(long id, long number) -> {
                ClientConnection connection = connections.get(id);
                if (connection != null) {
                    runFor(connection, c -> c.localSessionClosed(number));
                }
            }
            case Output.Synced(long id, long number) -> {
                if (id == quorumCheckId) {
                    checkConfirmed(number);
                }
                ClientConnection connection = connections.get(id);
                if (connection != null) {
                    runFor(connection, c -> c.syncDone(number));
                }
            }
            case Output.Close(long id, String reason) -> {
                ClientConnection connection = connections.get(id);
                if (connection != null) {
                    close(connection, reason);
                }
            }
            case Output.Serving(boolean now) -> setServing(now);
            case Output.LeasesNeeded(boolean needed) -> reports.setLeasesNeeded(needed);
            case Output.ReportConfirmed(int reporter, long reportedNanos) -> {
                if (reporter == index) {
                    reports.confirmed(reportedNanos);
                }
            }
            case Output.ReadOnly(boolean now) -> {
                readOnly = now;
                closeAll(
                        now
                                ? "this member has lost its leader and is read-only now"
                                : "this member has a leader again and is no longer read-only");
            }
            case Output.SystemError(long id, long number) -> {
                if (id == quorumCheckId) {
                    checkFailed(number);
                }
                ClientConnection connection = connections.get(id);
                if (connection != null) {
                    runFor(connection, c -> c.requestFailed(number));
                }
            }
            case Output.PeerEffect _, Output.AdminAnswered _, Output.RequestError _ ->
                    throw new IllegalArgumentException("not an output for clients: " + output);
        }
    }

    private void applyPublished(Output.Published published) {
        resumeReads();
        AppliedTxn applied = published.applied();
        long id = published.connection();
        ClientConnection connection = id != 0 && isOwn(id) ? connections.get(id) : null;
        if (connection != null) {
            runFor(connection, ClientConnection::answerReadsBeforeWrite);
        }
        if (watches.watcherCount() > 0) {
            for (WatchEvent event : applied.events()) {
                fireWatches(applied.zxid(), event);
            }
        }
        tree = applied.tree();
        switch (applied.result()) {
            case TxnResult.Attached(var session) when session.isClosing() ->
                    sessionClosing(session.id());
            case TxnResult.Attached(var session) ->
                    sessionAttached(session, published.connection());
            case TxnResult.Deleted _, TxnResult.Multi _ when isOfClosingSession(applied) ->
                    auditSessionEnd(applied.header().session(), applied);
            case TxnResult.SessionClosed(long session) -> {
                auditSessionEnd(session, applied);
                closeOtherConnection(session, published.connection());
                answerWrite(connection, published);
            }
            default -> answerWrite(connection, published);
        }
    }

    /// The leader has begun to close a session. If its client has asked for that, the connection
    /// stays until the reply.
    private void sessionClosing(long session) {
        ClientConnection current = sessions.get(session);
        if (current != null && !current.isCloseRequested()) {
            closeOtherConnection(session, 0);
        }
    }

    /// {@return whether the leader deleted ephemeral znodes of a session that has too many for one
    /// transaction}
    private static boolean isOfClosingSession(AppliedTxn applied) {
        return applied.header().origin() == 0 && applied.header().session() != 0;
    }

    private void auditSessionEnd(long session, AppliedTxn applied) {
        AuditLog audit = settings().audit();
        if (audit != null && server.isFirstLoop(this)) {
            audit.sessionEnded(session, applied.events());
        }
    }

    private void sessionAttached(Session session, long id) {
        closeOtherConnection(session.id(), id);
        ClientConnection connection = connections.get(id);
        if (connection != null) {
            runFor(
                    connection,
                    c -> {
                        if (c.sessionAttached(session)) {
                            sessions.put(session.id(), c);
                        }
                    });
        }
    }

    private void answerWrite(@Nullable ClientConnection connection, Output.Published published) {
        if (connection != null) {
            runFor(connection, c -> c.writeApplied(published.number(), published.applied()));
        }
    }

    private void fireWatches(long zxid, WatchEvent event) {
        firedWatches = 0;
        watches.fire(
                event,
                (connection, acl) -> schemes.permits(acl, Acl.READ, connection.identities()),
                connection -> {
                    firedWatches++;
                    runFor(connection, c -> c.sendEvent(zxid, event.type(), event.path()));
                });
        if (firedWatches > 0) {
            metrics.record(
                    switch (event.type()) {
                        case NODE_CREATED -> ClientSummary.NODE_CREATED_WATCH_COUNT;
                        case NODE_DELETED -> ClientSummary.NODE_DELETED_WATCH_COUNT;
                        case NODE_DATA_CHANGED -> ClientSummary.NODE_CHANGED_WATCH_COUNT;
                        case NODE_CHILDREN_CHANGED -> ClientSummary.NODE_CHILDREN_WATCH_COUNT;
                    },
                    firedWatches);
        }
    }

    /// Closes the connection of a session that has moved to another one, or has ended (`connection`
    /// 0).
    private void closeOtherConnection(long session, long connection) {
        ClientConnection current = sessions.get(session);
        if (current != null && current.id() != connection) {
            sessions.remove(session);
            close(current, "the session has ended or moved to another connection");
        }
    }

    private void setServing(boolean now) {
        serving = now;
        notServingSinceNanos = nowNanos;
        if (now) {
            for (ClientConnection each : List.copyOf(connections.values())) {
                runFor(each, ClientConnection::servingResumed);
            }
        }
    }

    /// {@return the reply from this thread's tree. Sets the watch that the read asks for}
    Reply read(ClientConnection connection, Request.Read read, List<Id> identities) {
        Reply reply = reads.answer(connection, read, tree, identities);
        if (!awaitsTransactions && watches.watcherCount() > 0) {
            scheduleEndTurn();
        }
        return reply;
    }

    // Time.

    private void checkTimeouts() {
        catchUp();
        long before = tickNanos;
        tickNanos = readClock();
        long pauseNanos = tickNanos - before - 2 * TimeUnit.MILLISECONDS.toNanos(tickMillis());
        if (pauseNanos > 0) {
            connections.values().forEach(connection -> connection.extendDeadlines(pauseNanos));
            notServingSinceNanos += pauseNanos;
        }
        for (ClientConnection connection : List.copyOf(connections.values())) {
            runFor(connection, c -> c.checkTimeouts(tickNanos, notServingSinceNanos));
        }
        reports.submit();
        if (connections.isEmpty() && timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }

    // Closing.

    /// @param deadlineMillis time after which the remaining connections are closed
    void drain(long deadlineMillis) {
        setDrainStage(DrainStage.LONG_PAUSES);
        reports.submit();
        checkDrain();
        Runnable check = () -> runOrCloseAll(this::checkDrain);
        var _ =
                thread.scheduleAtFixedRate(
                        check, DRAIN_CHECK_MILLIS, DRAIN_CHECK_MILLIS, TimeUnit.MILLISECONDS);
        setDrainStageAfter(deadlineMillis / 2, DrainStage.ANY_PAUSE);
        setDrainStageAfter(deadlineMillis * 3 / 4, DrainStage.NO_REQUESTS);
    }

    private void setDrainStageAfter(long millis, DrainStage stage) {
        Runnable set = () -> setDrainStage(stage);
        var _ = thread.schedule(set, millis, TimeUnit.MILLISECONDS);
    }

    void setDrainStage(DrainStage stage) {
        drainStage = stage;
    }

    private void checkDrain() {
        readClock();
        for (ClientConnection each : List.copyOf(connections.values())) {
            runFor(each, ClientConnection::checkDrain);
        }
    }

    void closeAll(String reason) {
        if (!connections.isEmpty()) {
            LOG.atInfo()
                    .addKeyValue("connections", connections.size())
                    .addKeyValue("reason", reason)
                    .log("closing client connections");
        }
        for (ClientConnection each : List.copyOf(connections.values())) {
            runFor(each, ClientConnection::closeUnlogged);
        }
    }

    // Reports.

    SteppedReport<List<ConnectionInfo>> connectionInfos() {
        var all = new ArrayList<ConnectionInfo>();
        return reportConnections(all, each -> all.add(each.info()));
    }

    /// {@return paths of data and exists watches by session. Child watches are left out, as in
    /// ZooKeeper}
    SteppedReport<Map<Long, List<String>>> watchedPaths() {
        var all = new HashMap<Long, List<String>>();
        var position = new AtomicInteger();
        return new SteppedReport<>(
                all,
                () -> {
                    int next =
                            watches.forEachOfNode(
                                    position.get(),
                                    SteppedReport.STEP,
                                    (connection, path) ->
                                            all.computeIfAbsent(
                                                            connection.session(),
                                                            _ -> new ArrayList<>())
                                                    .add(path));
                    position.set(next);
                    return next != Watches.END;
                });
    }

    /// {@return time at which each connection is closed if nothing more is heard, wall clock in ms}
    SteppedReport<Map<ConnectionInfo, Long>> connectionDeadlines() {
        readClock();
        long step = tickMillis(); // Time-outs are checked once per step.
        var all = new LinkedHashMap<ConnectionInfo, Long>();
        return reportConnections(
                all,
                each -> {
                    long left = TimeUnit.NANOSECONDS.toMillis(each.deadlineNanos() - nowNanos);
                    all.put(each.info(), Math.ceilDiv(wallMillis() + left, step) * step);
                });
    }

    private <T> SteppedReport<T> reportConnections(T all, Consumer<ClientConnection> add) {
        Iterator<ClientConnection> left = List.copyOf(connections.values()).iterator();
        return new SteppedReport<>(
                all,
                () -> {
                    for (int i = 0; i < SteppedReport.STEP && left.hasNext(); i++) {
                        ClientConnection next = left.next();
                        if (connections.containsKey(next.id())) {
                            add.accept(next);
                        }
                    }
                    return left.hasNext();
                });
    }

    void resetCounts() {
        connections.values().forEach(ClientConnection::resetCounts);
    }
}
