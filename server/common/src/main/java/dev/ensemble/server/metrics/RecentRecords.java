package dev.ensemble.server.metrics;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

/// The latest records of some kind, bounded by their size. Thread-safe.
public final class RecentRecords<T> {
    private final ArrayDeque<T> records = new ArrayDeque<>();
    private final long maxBytes;
    private final ToLongFunction<T> heapBytes;
    private long bytes;

    /// @param heapBytes estimates the size of a record
    public RecentRecords(long maxBytes, ToLongFunction<T> heapBytes) {
        this.maxBytes = maxBytes;
        this.heapBytes = heapBytes;
    }

    public synchronized void add(T record) {
        records.addLast(record);
        bytes += heapBytes.applyAsLong(record);
        while (bytes > maxBytes && records.size() > 1) {
            bytes -= heapBytes.applyAsLong(records.removeFirst());
        }
    }

    /// Returns a copy, the oldest first.
    public synchronized List<T> list() {
        return new ArrayList<>(records);
    }
}
