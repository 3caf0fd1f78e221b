package dev.ensemble.server.store.log;

import dev.ensemble.server.metrics.Stalls;
import dev.ensemble.server.metrics.Summary;
import dev.ensemble.server.metrics.SummarySnapshot;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Statistics of the log since the start of the process. Written by the log thread, read by any
/// thread.
public final class LogMetrics {
    private static final Logger LOG = LoggerFactory.getLogger(LogMetrics.class);

    private final Summary syncMicros = new Summary();
    private final Summary batchEntries = new Summary();
    private final Stalls stalls = new Stalls();
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong slowSyncs = new AtomicLong();
    private volatile int warningMillis = Integer.MAX_VALUE;

    /// Counts a batch.
    ///
    /// @param written size of the batch in bytes
    /// @param nanos duration of write and sync
    void recordSync(long written, long nanos) {
        syncMicros.add(nanos / 1000);
        stalls.ended(nanos);
        bytes.addAndGet(written);
        long millis = TimeUnit.NANOSECONDS.toMillis(nanos);
        if (millis > warningMillis) {
            slowSyncs.incrementAndGet();
            LOG.warn(
                    "the disk is slow: writing to the log took {} ms, and every write waits for it",
                    millis);
        }
    }

    /// Sets the duration above which a sync is counted as slow and logged.
    public void warnAbove(int millis) {
        warningMillis = millis;
    }

    /// Returns the number of slow syncs, see [#warnAbove].
    public long slowSyncs() {
        return slowSyncs.get();
    }

    /// Returns the recent syncs that stalled.
    public Stalls stalls() {
        return stalls;
    }

    public void recordBatch(int count) {
        batchEntries.add(count);
    }

    /// Returns the duration of write and sync for each batch, in microseconds.
    public SummarySnapshot syncMicros() {
        return syncMicros.snapshot();
    }

    /// Returns the number of transactions in each batch.
    public SummarySnapshot batchEntries() {
        return batchEntries.snapshot();
    }

    /// Returns the size of all batches in bytes.
    public long bytes() {
        return bytes.get();
    }
}
