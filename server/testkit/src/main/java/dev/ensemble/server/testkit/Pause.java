package dev.ensemble.server.testkit;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// A pause in a polling loop. Without it a test takes a whole core away from what it waits for.
public final class Pause {
    private Pause() {}

    /// @param count 1 if each poll reads a field; more if it sends a request
    public static void millis(int count) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(count));
    }
}
