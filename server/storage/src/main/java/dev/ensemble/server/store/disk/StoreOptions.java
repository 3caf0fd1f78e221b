package dev.ensemble.server.store.disk;

import java.util.function.LongUnaryOperator;

/// Settings of the store.
///
/// @param segmentBytes maximum size of a log segment; a single larger batch gets its own segment
/// @param growBytes step by which a segment is extended with zeroes before it is written to, since
///   a sync takes longer if the file grows
/// @param batchBytes maximum size of a batch, which shares one fsync; a single larger transaction
///   gets its own batch
/// @param queueBytes size of the log thread's queue at which [LogWriter#isFull] becomes true
/// @param retention how much of the log is kept although the checkpoint covers it
/// @param reserveSegments number of segments whose disk space is reserved for a full disk
/// @param trustEmptyLog whether an empty log directory beside a checkpoint means that the log
///   volume was lost. Otherwise it is treated as an unmounted volume, and startup fails
/// @param alone whether there is no other voter to copy from, so that corrupt data is never
///   discarded
/// @param memory how much of the heap the store may use

public record StoreOptions(
        int segmentBytes,
        int growBytes,
        int batchBytes,
        int queueBytes,
        LogRetention retention,
        int reserveSegments,
        boolean trustEmptyLog,
        boolean alone,
        Memory memory) {
    public static final StoreOptions DEFAULT =
            new StoreOptions(64 << 20, 1 << 20, 4 << 20, 64 << 20, new LogRetention(1, 0, 0), 2);

    /// Creates settings with `trustEmptyLog` set to false.
    public StoreOptions(
            int segmentBytes,
            int growBytes,
            int batchBytes,
            int queueBytes,
            LogRetention retention,
            int reserveSegments) {
        this(
                segmentBytes,
                growBytes,
                batchBytes,
                queueBytes,
                retention,
                reserveSegments,
                false,
                false,
                Memory.UNLIMITED);
    }

    /// Heap limits, in bytes.
    ///
    /// @param oldVersionBytes maps the size of the newest tree to what its old versions may retain
    /// @param snapshotBatchBytes how much of a received snapshot is sorted and stored at once
    public record Memory(LongUnaryOperator oldVersionBytes, long snapshotBatchBytes) {
        public static final Memory UNLIMITED = new Memory(_ -> Long.MAX_VALUE / 4, 64 << 20);
    }

    public StoreOptions withMemory(Memory limits, int logQueueBytes) {
        return new StoreOptions(
                segmentBytes,
                growBytes,
                batchBytes,
                logQueueBytes,
                retention,
                reserveSegments,
                trustEmptyLog,
                alone,
                limits);
    }

    /// How much of the log is kept for learners although the checkpoint covers it. A full segment
    /// is kept if at least one of the limits allows it. On a nearly full disk none is kept.
    ///
    /// @param segments number of full segments
    /// @param bytes total size of the full segments
    /// @param millis time since the segment was last written to
    public record LogRetention(int segments, long bytes, long millis) {
        public static final LogRetention NONE = new LogRetention(0, 0, 0);

        public LogRetention {
            require(segments >= 0, "segments", segments, "at least 0");
            require(bytes >= 0, "bytes", bytes, "at least 0");
            require(millis >= 0, "millis", millis, "at least 0");
        }
    }

    public StoreOptions {
        require(segmentBytes >= 4096, "segmentBytes", segmentBytes, "at least 4096");
        require(
                growBytes >= 64 && growBytes % 8 == 0 && growBytes <= segmentBytes,
                "growBytes",
                growBytes,
                "a multiple of 8, from 64 to segmentBytes");
        require(batchBytes >= 1, "batchBytes", batchBytes, "at least 1");
        require(queueBytes >= 1, "queueBytes", queueBytes, "at least 1");
        require(reserveSegments >= 0, "reserveSegments", reserveSegments, "at least 0");
    }

    public StoreOptions withRetention(LogRetention other) {
        return new StoreOptions(
                segmentBytes,
                growBytes,
                batchBytes,
                queueBytes,
                other,
                reserveSegments,
                trustEmptyLog,
                alone,
                memory);
    }

    public StoreOptions withTrustEmptyLog(boolean emptyLog) {
        return new StoreOptions(
                segmentBytes,
                growBytes,
                batchBytes,
                queueBytes,
                retention,
                reserveSegments,
                emptyLog,
                alone,
                memory);
    }

    public StoreOptions withAlone(boolean isAlone) {
        return new StoreOptions(
                segmentBytes,
                growBytes,
                batchBytes,
                queueBytes,
                retention,
                reserveSegments,
                trustEmptyLog,
                isAlone,
                memory);
    }

    private static void require(boolean holds, String name, long value, String valid) {
        if (!holds) {
            throw new IllegalArgumentException(name + " is " + value + ", must be " + valid);
        }
    }
}
