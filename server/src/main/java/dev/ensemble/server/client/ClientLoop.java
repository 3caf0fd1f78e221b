package dev.ensemble.server.client;

import dev.ensemble.server.auth.AuthSchemes;
import dev.ensemble.server.client.activity.ConnectionEnd;
import dev.ensemble.server.client.activity.LoopActivity;
import dev.ensemble.server.client.budget.LoopMemory;
import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.client.stats.LoopMetrics;
import dev.ensemble.server.client.stats.SteppedReport;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.model.Acl;
import dev.ensemble.server.model.Id;
import dev.ensemble.server.session.Watches;
import dev.ensemble.server.tree.HashKey;
import dev.ensemble.server.tree.Tree;
import dev.ensemble.server.tree.tenant.Tenant;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/// One I/O thread for clients: its connections, their watches, and the tree that it answers reads
/// from.
///
/// The member publishes every transaction to every I/O thread, through its [OutputQueue] to its
/// [OutputDispatcher]. Work is done in turns. At the end of a turn all new requests go to the
/// member as one batch, and each connection is flushed once.
///
/// Everything here except the constructor, [#deliver], [#isOwn], [#sessionAudit] and [#metrics]
/// runs on the I/O thread.
final class ClientLoop {
    private static final Logger LOG = LoggerFactory.getLogger(ClientLoop.class);

    private final int index;
    private final int threadCount;
    private final EventLoop thread;
    private final ClientServer server;
    private ClientSettings settings;
    private final LoopMetrics metrics = new LoopMetrics();

    private final Map<Long, ClientConnection> connections = new HashMap<>();
    private long connectionCount;

    private final Watches<ClientConnection> watches =
            new Watches<>(newHashKey()::hash, ClientLoop::chargeWatches);
    private final LoopMemory memory;
    private final OutputQueue outputs;
    private final OutputDispatcher dispatcher;
    private final ReadHandler reads;
    private final ReadBarrier barrier;
    private final RequestBudget requestBudget;
    private final SessionReporter reports;
    private final LoopDrain drain;
    private final LoopActivity activity;

    private Tree tree;
    private boolean serving;
    private boolean readOnly;
    private long notServingSinceNanos;

    // Work collected in the current turn.
    private List<Input> inputs = new ArrayList<>();
    private List<ClientConnection> dirty = new ArrayList<>();
    private boolean endTurnScheduled;

    private final LongSupplier nanoClock;
    private long nowNanos;
    private long tickNanos;
    private @Nullable Future<?> timer;
    private final long clockOffsetMillis;

    /// @param index number of this thread, from 0
    ClientLoop(
            int index, EventLoop thread, ClientServer server, Tree tree, LongSupplier nanoClock) {
        this.index = index;
        this.threadCount = server.settings().ioThreads();
        this.nanoClock = nanoClock;
        this.thread = thread;
        this.server = server;
        this.settings = server.settings();
        this.tree = tree;
        this.nowNanos = nanoClock.getAsLong();
        this.tickNanos = nowNanos;
        this.notServingSinceNanos = nowNanos;
        this.clockOffsetMillis =
                System.currentTimeMillis() - TimeUnit.NANOSECONDS.toMillis(nowNanos);
        this.memory = new LoopMemory(server.memory(), thread, threadCount, nanoClock);
        this.outputs = new OutputQueue(this);
        this.dispatcher = new OutputDispatcher(this, watches);
        this.reads = new ReadHandler(this, server.schemes(), watches);
        this.barrier = new ReadBarrier(this, index);
        this.requestBudget = new RequestBudget(this, server);
        this.reports = new SessionReporter(this, index);
        this.drain = new LoopDrain(this, this::connections, "the member was draining");
        this.activity = server.reports().newLoopActivity(threadCount);
    }

    // Parts.

    int index() {
        return index;
    }

    EventLoop thread() {
        return thread;
    }

    ClientServer server() {
        return server;
    }

    ClientSettings settings() {
        return settings;
    }

    AuthSchemes schemes() {
        return server.schemes();
    }

    LoopMetrics metrics() {
        return metrics;
    }

    LoopMemory memory() {
        return memory;
    }

    Watches<ClientConnection> watches() {
        return watches;
    }

    ReadHandler reads() {
        return reads;
    }

    ReadBarrier barrier() {
        return barrier;
    }

    RequestBudget requestBudget() {
        return requestBudget;
    }

    SessionReporter reports() {
        return reports;
    }

    LoopActivity activity() {
        return activity;
    }

    LoopDrain drain() {
        return drain;
    }

    /// Applies changed settings. Connections that waited for room are looked at again, since limits
    /// may have risen.
    boolean applySettings(ClientSettings changed) {
        settings = changed;
        scheduleEndTurn();
        return true;
    }

    /// {@return the audit log for lines that belong to no connection. Only the first thread has it,
    /// so that there is one line}
    @Nullable AuditLog sessionAudit() {
        return index == 0 ? server.settings().audit() : null;
    }

    // Outputs of the member.

    /// Delivers outputs of the member to this thread, see [OutputQueue#add].
    void deliver(List<Output> batch, long changedBytes) {
        outputs.add(batch, changedBytes);
    }

    /// See [OutputQueue#retainedBytes].
    long retainedBytes() {
        return outputs.retainedBytes();
    }

    /// Handles all outputs of the member that have been delivered.
    void catchUp() {
        for (var batch = outputs.poll(); batch != null; batch = outputs.poll()) {
            List<Output> next = batch;
            runOrCloseAll(() -> dispatcher.handle(next));
        }
    }

    /// {@return the answer to a question about this thread, as of the latest outputs}
    <T> T answer(Function<ClientLoop, T> question) {
        catchUp();
        return question.apply(this);
    }

    Tree tree() {
        return tree;
    }

    /// Returns whether a client may learn of a change of a znode with this ACL. The revocation of a
    /// tenant overrides the ACLs of its znodes.
    boolean mayWatch(String path, List<Acl> acl, List<Id> identities) {
        return schemes()
                .permits(
                        tree.tenants().isRevoked(path) ? Tenant.NOBODY : acl, Acl.READ, identities);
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

    void setTree(Tree next) {
        reads.treeChanged(tree, next);
        tree = next;
    }

    void setServing(boolean now) {
        serving = now;
        notServingSinceNanos = nowNanos;
        if (now) {
            connections().forEach(each -> each.run(ClientConnection::servingResumed));
        }
    }

    void setReadOnly(boolean now) {
        readOnly = now;
        closeAll(
                now
                        ? "this member has lost its leader and is read-only now"
                        : "this member has a leader again and is no longer read-only");
    }

    // Connections.

    /// {@return whether a connection or quorum check with this id belongs to this thread}
    boolean isOwn(long id) {
        return id < 0 ? barrier.isQuorumCheck(id) : id % threadCount == index;
    }

    /// {@return an id for a connection of this thread, which [#isOwn] recognises}
    long newConnectionId() {
        connectionCount++;
        return connectionCount * threadCount + index;
    }

    @Nullable ClientConnection connection(long id) {
        return connections.get(id);
    }

    /// {@return a copy, so that connections may close while the caller iterates}
    List<ClientConnection> connections() {
        return List.copyOf(connections.values());
    }

    void connectionOpened(ClientConnection connection) {
        outputs.setHasConnections(true);
        catchUp();
        connections.put(connection.id(), connection);
        startTimer();
        metrics.addConnections(1);
        markDirty(connection);
    }

    void connectionClosed(ClientConnection connection) {
        if (connections.remove(connection.id()) == null) {
            return;
        }
        outputs.setHasConnections(!connections.isEmpty());
        readClock();
        connection
                .activity()
                .closed(
                        connection.details(System.currentTimeMillis()),
                        connection.isCloseRequested());
        dispatcher.connectionClosed(connection);
        removeWatches(connection);
        requestBudget.remove(connection);
        reports.remove(connection);
        metrics.addConnections(-1);
        metrics.count(ClientCounter.CONNECTION_DROP_COUNT, 1);
        server.connectionClosed(connection.remote().getAddress());
        if (connection.session().isKnownToMember()) {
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

    private static HashKey newHashKey() {
        var random = new SecureRandom();
        return new HashKey(random.nextLong(), random.nextLong());
    }

    private static void chargeWatches(ClientConnection connection, long changeBytes) {
        connection.account().chargeWatches(changeBytes);
    }

    /// From the end of this turn on, every transaction wakes this thread.
    void watchesAdded() {
        if (!outputs.awaitsTransactions()) {
            scheduleEndTurn();
        }
    }

    void closeAll(String reason) {
        if (!connections.isEmpty()) {
            LOG.atInfo()
                    .addKeyValue("connections", connections.size())
                    .addKeyValue("reason", reason)
                    .log("closing client connections");
        }
        for (ClientConnection each : connections()) {
            each.activity().closing(ConnectionEnd.Kind.CLOSED_BY_SERVER, reason);
            each.run(ClientConnection::closeUnlogged);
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

    void scheduleEndTurn() {
        if (!endTurnScheduled) {
            endTurnScheduled = true;
            thread.execute(() -> runOrCloseAll(this::endTurn));
        }
    }

    private void endTurn() {
        endTurnScheduled = false;
        barrier.endTurn();
        metrics.setWatches(watches.reportedCount(), watches.bytes(), watches.pathBytes());
        outputs.setAwaitsTransactions(watches.watcherCount() > 0 || barrier.awaitsTransactions());
        if (!inputs.isEmpty()) {
            List<Input> batch = inputs;
            inputs = new ArrayList<>();
            server.member().submit(batch);
        }
        List<ClientConnection> settled = dirty;
        dirty = new ArrayList<>();
        for (ClientConnection each : settled) {
            each.run(ClientConnection::finishTurn);
        }
        if (reports.isAwaited()) {
            outputs.wakeIfNotEmpty(); // The confirmation may have come just before.
        }
        requestBudget.resumeIfRoom();
    }

    // Errors of this server.

    /// Runs a task of this thread. After an error all connections of the thread are closed, because
    /// it is unknown which events and replies are missing; the clients reconnect and find a
    /// complete tree. Netty would only log the error, and would never run a periodic task again.
    void runOrCloseAll(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            closeAllAfterError(e);
        }
    }

    void closeAllAfterError(Throwable cause) {
        stopProcessIfOutOfMemory(cause);
        try {
            closeAll("internal error");
            LOG.atError()
                    .setCause(cause)
                    .log("internal error: all client connections of this thread were closed");
        } catch (RuntimeException | Error e) {
            // Clients that are neither served nor closed would wait forever.
            e.addSuppressed(cause);
            stopProcess(e);
        }
    }

    /// The memory budget keeps clients from exhausting memory. If it is exhausted anyway, no thread
    /// can be trusted to work, and Netty would only log the error (safety rule 17).
    static void stopProcessIfOutOfMemory(Throwable cause) {
        if (cause instanceof OutOfMemoryError || cause.getCause() instanceof OutOfMemoryError) {
            stopProcess(cause);
        }
    }

    private static void stopProcess(Throwable cause) {
        Thread current = Thread.currentThread();
        current.getUncaughtExceptionHandler().uncaughtException(current, cause);
    }

    // Time.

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

    /// Starts the timer for time-outs, which runs while there are connections or touched sessions
    /// to report.
    private void startTimer() {
        if (timer == null) {
            tickNanos = readClock();
            long millis = settings.reportMillis();
            timer =
                    thread.scheduleAtFixedRate(
                            () -> runOrCloseAll(this::checkTimeouts),
                            millis,
                            millis,
                            TimeUnit.MILLISECONDS);
        }
    }

    private void checkTimeouts() {
        catchUp();
        long before = tickNanos;
        tickNanos = readClock();
        long pauseNanos =
                tickNanos - before - 2 * TimeUnit.MILLISECONDS.toNanos(settings.reportMillis());
        if (pauseNanos > 0) {
            connections.values().forEach(connection -> connection.timeouts().extend(pauseNanos));
            notServingSinceNanos += pauseNanos;
        }
        for (ClientConnection connection : connections()) {
            connection.run(c -> c.timeouts().check(tickNanos, notServingSinceNanos));
        }
        reports.submit();
        if (connections.isEmpty() && timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }
}
