package dev.ensemble.e2e.harness;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Waits for changes in a cluster.
///
/// A condition returns what is missing, so that a failed wait can report what it waited for and
/// what it saw.
public final class Await {
    private static final Executor PAUSE =
            CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS);
    private static final int MAX_LINES = 30;
    private static final int OBSERVED_SECONDS = 20;

    private Await() {}

    /// Waits at most [Scenario#TIMEOUT] until a condition holds.
    public static Duration until(String what, Supplier<String> missing) {
        return until(what, Scenario.TIMEOUT, missing);
    }

    /// Waits until a text contains a part.
    public static Duration untilContains(String what, String part, Supplier<String> text) {
        return until(
                what,
                () -> {
                    String now = text.get();
                    return now.contains(part) ? "" : "got: " + now;
                });
    }

    /// Waits until a condition holds.
    ///
    /// @param missing returns what is missing, or an empty string; called five times a second
    /// @return how long it took
    /// @throws AssertionError on timeout
    public static Duration until(String what, Duration atMost, Supplier<String> missing) {
        long began = System.nanoTime();
        List<String> seen = new ArrayList<>();
        while (true) {
            String now = evaluate(missing);
            Duration passed = Duration.ofNanos(System.nanoTime() - began);
            if (now.isEmpty()) {
                return passed;
            }
            if (seen.isEmpty() || !seen.getLast().endsWith(now)) {
                seen.add("after %d ms: %s".formatted(passed.toMillis(), now));
            }
            if (passed.compareTo(atMost) > 0) {
                int skipped = Math.max(0, seen.size() - MAX_LINES);
                throw new AssertionError(
                        "%s: not within %s. Missing%s%n%s"
                                .formatted(
                                        what,
                                        atMost,
                                        skipped == 0
                                                ? ""
                                                : " (first %d left out)".formatted(skipped),
                                        String.join(
                                                System.lineSeparator(),
                                                seen.subList(skipped, seen.size()))));
            }
            CompletableFuture.runAsync(() -> {}, PAUSE).join();
        }
    }

    /// Repeats an assertion once a second for a while, to show that something does not happen.
    public static void staysTrue(Runnable assertion) {
        for (int i = 0; i < OBSERVED_SECONDS; i++) {
            sleep(Duration.ofSeconds(1));
            assertion.run();
        }
    }

    /// Sleeps, so that a test can measure what happens meanwhile.
    public static void sleep(Duration time) {
        CompletableFuture.runAsync(
                        () -> {},
                        CompletableFuture.delayedExecutor(time.toMillis(), TimeUnit.MILLISECONDS))
                .join();
    }

    /// An exception counts as an unmet condition: the API server may be unreachable or an object
    /// may not exist yet.
    private static String evaluate(Supplier<String> missing) {
        try {
            return missing.get();
        } catch (RuntimeException e) {
            return "%s: %s".formatted(e.getClass().getSimpleName(), e.getMessage());
        }
    }
}
