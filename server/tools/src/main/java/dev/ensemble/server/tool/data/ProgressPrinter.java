package dev.ensemble.server.tool.data;

import dev.ensemble.server.zookeeper.files.ProgressListener;

import java.util.concurrent.TimeUnit;

/// Prints the progress of a long operation on standard error, every few seconds.
final class ProgressPrinter implements ProgressListener {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(3);

    private long lastNanos = System.nanoTime();

    @Override
    public void onProgress(String what, long count) {
        long now = System.nanoTime();
        if (now - lastNanos >= INTERVAL_NANOS) {
            lastNanos = now;
            System.err.printf("%,d %s%n", count, what);
        }
    }
}
