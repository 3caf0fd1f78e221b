package dev.ensemble.server.client;

import java.util.concurrent.TimeUnit;

/// Takes one I/O thread through the stages of a drain, see [DrainStage].
///
/// Owned by the I/O thread.
final class LoopDrain {
    /// Interval at which a drain looks for connections that it can close.
    private static final int DRAIN_CHECK_MILLIS = 10;

    private final ClientLoop loop;
    private DrainStage stage = DrainStage.SERVING;

    LoopDrain(ClientLoop loop) {
        this.loop = loop;
    }

    DrainStage stage() {
        return stage;
    }

    /// @param deadlineMillis time after which the remaining connections are closed
    void start(long deadlineMillis) {
        setStage(DrainStage.LONG_PAUSES);
        loop.reports().submit();
        checkDrain();
        Runnable check = () -> loop.runOrCloseAll(this::checkDrain);
        var _ =
                loop.thread()
                        .scheduleAtFixedRate(
                                check,
                                DRAIN_CHECK_MILLIS,
                                DRAIN_CHECK_MILLIS,
                                TimeUnit.MILLISECONDS);
        setStageAfter(deadlineMillis / 2, DrainStage.ANY_PAUSE);
        setStageAfter(deadlineMillis * 3 / 4, DrainStage.NO_REQUESTS);
    }

    private void setStageAfter(long millis, DrainStage stage) {
        Runnable set = () -> setStage(stage);
        var _ = loop.thread().schedule(set, millis, TimeUnit.MILLISECONDS);
    }

    void setStage(DrainStage stage) {
        this.stage = stage;
    }

    private void checkDrain() {
        loop.readClock();
        for (ClientConnection each : loop.connections()) {
            each.run(ClientConnection::checkDrain);
        }
    }
}
