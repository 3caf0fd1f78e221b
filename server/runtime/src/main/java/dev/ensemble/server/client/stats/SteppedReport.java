package dev.ensemble.server.client.stats;

import io.netty.channel.EventLoop;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// Data about all watches or connections of one I/O thread, collected in steps. Between two steps
/// the thread serves its clients.
///
/// Owned by the I/O thread.
///
/// @param <T> a collection that the steps fill
public final class SteppedReport<T> {
    /// Approximate number of watches or connections that one step handles.
    public static final int STEP = 1000;

    private final T collected;
    private final BooleanSupplier step;

    /// @param step adds to `collected`, and returns whether anything is left
    public SteppedReport(T collected, BooleanSupplier step) {
        this.collected = collected;
        this.step = step;
    }

    public T collected() {
        return collected;
    }

    /// Runs the next step.
    ///
    /// @return whether anything is left
    public boolean step() {
        return step.getAsBoolean();
    }

    /// Runs all steps on the given thread.
    public CompletableFuture<T> collect(EventLoop thread) {
        var result = new CompletableFuture<T>();
        continueOn(thread, result);
        return result;
    }

    private void continueOn(EventLoop thread, CompletableFuture<T> result) {
        try {
            if (step()) {
                // A scheduled task runs after the thread has read from its clients. Netty would run
                // a plain task before that.
                var _ = thread.schedule(() -> continueOn(thread, result), 0, TimeUnit.NANOSECONDS);
            } else {
                result.complete(collected);
            }
        } catch (RuntimeException | Error e) {
            result.completeExceptionally(e);
        }
    }
}
