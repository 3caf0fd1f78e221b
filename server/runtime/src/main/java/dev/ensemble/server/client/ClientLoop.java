package dev.ensemble.server.client;

import dev.ensemble.server.client.activity.LoopActivity;
import dev.ensemble.server.client.budget.LoopMemory;
import dev.ensemble.server.client.stats.ClientCounter;
import dev.ensemble.server.client.stats.SteppedReport;
import dev.ensemble.server.member.Input;
import dev.ensemble.server.member.Output;
import dev.ensemble.server.session.Watches;
import dev.ensemble.server.tree.HashKey;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;

import org.jspecify.annotations.Nullable;

import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/// One client I/O thread. It creates and wires the thread's components, and drives them on three
/// occasions: outputs of the member, the end of each [Turn], and the timer.
///
/// Only the constructor and the delivery to [#outputs] run on other threads.
final class ClientLoop implements ClientConnection.IoThread {
    final Turn turn;
    final LoopConnections connections;
    final LoopMemory memory;
    final LoopActivity activity;
    final Watches<ClientConnection> watches =
            new Watches<>(newHashKey()::hash, (each, bytes) -> each.account.chargeWatches(bytes));
    final ReadHandler reads;
    final ReadBarrier barrier;
    final RequestBudget budget;
    final SessionReporter reports;
    final LoopDrain drain;
    final OutputQueue outputs;

    private final ClientServer server;
    private final OutputDispatcher dispatcher;
    private long tickNanos;
    private @Nullable Future<?> timer;

    /// @param index zero-based number of this thread
    ClientLoop(int index, EventLoop thread, ClientServer server, LongSupplier nanoClock) {
        int threadCount = server.settings().ioThreads();
        // Only the first thread logs the end of a session, so that there is one line.
        AuditLog audit = index == 0 ? server.settings().audit() : null;
        this.server = server;
        connections = new LoopConnections(index, threadCount);
        turn = new Turn(thread, server, nanoClock, () -> connections.runOrCloseAll(this::endTurn));
        memory = new LoopMemory(server.memory, thread, threadCount, nanoClock);
        activity = server.reports().newLoopActivity(threadCount);
        reads = new ReadHandler(turn, server.schemes, watches, server.recentEvents);
        barrier = new ReadBarrier(turn, index);
        budget = new RequestBudget(turn, server.member, server.largeRequestBytes);
        reports = new SessionReporter(turn, index);
        drain =
                new LoopDrain(
                        turn, reports, connections, connections::all, "the member was draining");
        dispatcher =
                new OutputDispatcher(
                        turn,
                        connections,
                        watches,
                        reads,
                        barrier,
                        reports,
                        budget.window(),
                        audit);
        outputs = new OutputQueue(thread, this::catchUp, dispatcher::isUrgent, audit != null);
    }

    @Override
    public void catchUp() {
        for (var batch = outputs.poll(); batch != null; batch = outputs.poll()) {
            List<Output> next = batch;
            connections.runOrCloseAll(() -> dispatcher.handle(next));
        }
    }

    /// Runs a query on this thread, after the latest outputs have been handled.
    <T> CompletableFuture<T> ask(Function<ClientLoop, T> question) {
        return CompletableFuture.supplyAsync(
                () -> {
                    catchUp();
                    return question.apply(this);
                },
                turn.thread());
    }

    @Override
    public void connectionOpened(ClientConnection connection) {
        outputs.setHasConnections(true);
        catchUp();
        connections.add(connection);
        startTimer();
        turn.metrics().addConnections(1);
        turn.markDirty(connection);
    }

    @Override
    public void connectionClosed(ClientConnection connection) {
        if (!connections.remove(connection)) {
            return;
        }
        outputs.setHasConnections(!connections.isEmpty());
        turn.readClock();
        connection.activity.closed(
                connection.details(System.currentTimeMillis()), connection.isCloseRequested());
        dispatcher.connectionClosed(connection);
        removeWatches(connection);
        budget.remove(connection);
        reports.remove(connection);
        turn.metrics().addConnections(-1);
        turn.metrics().count(ClientCounter.CONNECTION_DROP_COUNT, 1);
        server.connectionClosed(connection.remote().getAddress());
        if (connection.session.isKnownToMember()) {
            turn.submit(new Input.Disconnected(connection.id()));
        }
    }

    /// Removes the watches of a closed connection, in steps if there are many. It gets no events
    /// meanwhile.
    private void removeWatches(ClientConnection connection) {
        if (watches.removeSome(connection, SteppedReport.STEP)) {
            Runnable next = () -> connections.runOrCloseAll(() -> removeWatches(connection));
            var _ = turn.thread().schedule(next, 0, TimeUnit.NANOSECONDS);
        }
        turn.scheduleEnd(); // The end of the turn updates the watch count.
    }

    private static HashKey newHashKey() {
        var random = new SecureRandom();
        return new HashKey(random.nextLong(), random.nextLong());
    }

    private void endTurn() {
        barrier.endTurn();
        turn.metrics().setWatches(watches.reportedCount(), watches.bytes(), watches.pathBytes());
        outputs.setAwaitsTransactions(watches.watcherCount() > 0 || barrier.awaitsTransactions());
        turn.finish();
        if (reports.isAwaited()) {
            outputs.wakeIfNotEmpty(); // The confirmation may have just arrived.
        }
        budget.resumeIfRoom();
    }

    /// Returns whether the timer has checked the timeouts at or after this time, or is not running.
    boolean hasCheckedTimeouts(long nanos) {
        return timer == null || tickNanos >= nanos;
    }

    /// Starts the timeout timer, which runs while there are connections, or touched sessions to
    /// report.
    private void startTimer() {
        if (timer == null) {
            tickNanos = turn.readClock();
            long millis = turn.settings().reportMillis();
            timer =
                    turn.thread()
                            .scheduleAtFixedRate(
                                    () -> connections.runOrCloseAll(this::checkTimeouts),
                                    millis,
                                    millis,
                                    TimeUnit.MILLISECONDS);
        }
    }

    private void checkTimeouts() {
        catchUp();
        long before = tickNanos;
        tickNanos = turn.readClock();
        long pauseNanos =
                tickNanos
                        - before
                        - 2 * TimeUnit.MILLISECONDS.toNanos(turn.settings().reportMillis());
        if (pauseNanos > 0) {
            connections.all().forEach(connection -> connection.timeouts.extend(pauseNanos));
            turn.skipPause(pauseNanos);
        }
        for (ClientConnection connection : connections.all()) {
            connection.run(c -> c.timeouts.check(tickNanos));
        }
        reports.submit();
        if (connections.isEmpty() && timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }
}
