package dev.ensemble.server.diagnosis;

import dev.ensemble.server.admin.query.Query;

/// Limits the time of a scan, so that its page arrives within two seconds and other queries can
/// run. Used by one thread at a time.
final class Deadline {
    private static final int ITEMS_PER_CHECK = 1024;

    private final long endNanos;
    private int items;
    private boolean hasPassed;

    /// @param percent the scan's part of the time for the whole query
    public Deadline(int percent) {
        endNanos = System.nanoTime() + Query.TIME_LIMIT_NANOS / 100 * percent;
    }

    /// Returns whether the scan may take one more item. Reads the clock only occasionally.
    public boolean allowsItem() {
        return ++items % ITEMS_PER_CHECK == 0 ? allowsStep() : !hasPassed;
    }

    /// Returns whether the scan may continue.
    public boolean allowsStep() {
        hasPassed = System.nanoTime() - endNanos > 0;
        return !hasPassed;
    }

    /// Returns whether the scan was told to stop.
    public boolean hasPassed() {
        return hasPassed;
    }
}
