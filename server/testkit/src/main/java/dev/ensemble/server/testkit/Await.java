package dev.ensemble.server.testkit;

import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Waits for something that sends no notification. A timeout, or a checked exception of the
/// condition, fails the test.
public final class Await {
    private static final int DEFAULT_SECONDS = 300;

    public interface Condition {
        boolean holds() throws Exception;
    }

    private Await() {}

    /// Polls a condition that only reads memory, every millisecond for at most five minutes.
    public static void until(Condition condition) {
        try {
            poll("expected state", condition, DEFAULT_SECONDS, 1, () -> "");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    /// Polls a condition that sends a request, for at most five minutes.
    public static void until(String what, Condition condition) throws InterruptedException {
        until(what, condition, DEFAULT_SECONDS, () -> "");
    }

    /// Polls the condition, less often over time, since a check may cost a server more than its own
    /// work.
    ///
    /// @param logs added to the failure if the condition does not hold in time
    public static void until(String what, Condition condition, long seconds, Supplier<String> logs)
            throws InterruptedException {
        poll(what, condition, seconds, 100, logs);
    }

    private static void poll(
            String what, Condition condition, long seconds, long maxMillis, Supplier<String> logs)
            throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        for (long millis = 10; !holds(what, condition); millis += 10) {
            if (System.nanoTime() > end) {
                throw new AssertionError("no " + what + " in " + seconds + " s\n" + logs.get());
            }
            // Unlike a Pause, this ends the wait when @Timeout interrupts.
            Thread.sleep(Math.min(maxMillis, millis));
        }
    }

    private static boolean holds(String what, Condition condition) throws InterruptedException {
        try {
            return condition.holds();
        } catch (InterruptedException | RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new AssertionError("failed while waiting for " + what, e);
        }
    }
}
