package dev.ensemble.server.testkit;

import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Waits for something that sends no notification.
public final class Await {
    public interface Condition {
        boolean holds() throws InterruptedException;
    }

    private Await() {}

    /// Polls the condition, less often over time, since a check may cost a server more than its own
    /// work.
    ///
    /// @param logs added to the failure if the condition does not hold in time
    public static void until(String what, Condition condition, long seconds, Supplier<String> logs)
            throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        for (long millis = 10; !condition.holds(); millis = Math.min(100, millis + 10)) {
            if (System.nanoTime() > end) {
                throw new AssertionError("no " + what + " in " + seconds + " s\n" + logs.get());
            }
            Thread.sleep(millis); // Unlike a Pause, this ends the wait when @Timeout interrupts.
        }
    }
}
