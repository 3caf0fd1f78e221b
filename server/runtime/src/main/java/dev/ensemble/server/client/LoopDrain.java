package dev.ensemble.server.client;

import io.netty.util.concurrent.Future;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Moves the connections of one I/O thread through the stages of a drain, see [DrainStage].
///
/// Owned by the I/O thread.
final class LoopDrain {
    /// Interval at which a drain looks for connections that it can close.
    private static final int DRAIN_CHECK_MILLIS = 10;

    private final Turn turn;
    private final SessionReporter reports;
    private final LoopConnections connections;
    private final Supplier<List<ClientConnection>> drained;
    private final String reason;
    private DrainStage stage = DrainStage.SERVING;

    /// @param reason what `ensemble why` reports about the closed connections
    LoopDrain(
            Turn turn,
            SessionReporter reports,
            LoopConnections connections,
            Supplier<List<ClientConnection>> drained,
            String reason) {
        this.turn = turn;
        this.reports = reports;
        this.connections = connections;
        this.drained = drained;
        this.reason = reason;
    }

    DrainStage stage() {
        return stage;
    }

    String reason() {
        return reason;
    }

    /// @param deadlineMillis time after which the caller closes the remaining connections
    /// @return the periodic check, which runs until it is canceled
    Future<?> start(long deadlineMillis) {
        setStage(DrainStage.LONG_PAUSES);
        reports.submit();
        checkDrain();
        setStageAfter(deadlineMillis / 2, DrainStage.ANY_PAUSE);
        setStageAfter(deadlineMillis * 3 / 4, DrainStage.NO_REQUESTS);
        Runnable check = () -> connections.runOrCloseAll(this::checkDrain);
        return turn.thread()
                .scheduleAtFixedRate(
                        check, DRAIN_CHECK_MILLIS, DRAIN_CHECK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void setStageAfter(long millis, DrainStage stage) {
        Runnable set = () -> setStage(stage);
        var _ = turn.thread().schedule(set, millis, TimeUnit.MILLISECONDS);
    }

    void setStage(DrainStage stage) {
        this.stage = stage;
    }

    private void checkDrain() {
        turn.readClock();
        for (ClientConnection each : drained.get()) {
            each.run(ClientConnection::checkDrain);
        }
    }
}
