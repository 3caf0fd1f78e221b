package dev.ensemble.server.zab;

/// Limits the data that a learner in the broadcast has been sent but has not acked, and so may not
/// have on disk. A full window stops proposals to that learner; heartbeats continue.
///
/// The window consists of two halves, so that the sizes of individual proposals need not be kept:
/// the older half is free again once its last proposal is acked.
final class SendWindow {
    /// More than a fast disk writes between two fsyncs, and small compared with a learner's memory.
    static final long DEFAULT_BYTES = 32 << 20;

    private final long halfBytes;
    private long newerHalfBytes;
    private long lastSentZxid;

    /// The last proposal of the older half; 0 if that half is empty.
    private long olderHalfEnd;

    SendWindow(long windowBytes) {
        halfBytes = windowBytes / 2;
    }

    /// Returns how much of the window an entry uses; at least 1024 bytes, since small entries use
    /// memory too.
    static long costBytes(RecentLog.Entry entry) {
        return entry.payload().bytes().length + 1024L;
    }

    long bytes() {
        return 2 * halfBytes;
    }

    void sent(RecentLog.Entry entry) {
        newerHalfBytes += costBytes(entry);
        lastSentZxid = entry.zxid();
        startNewHalf();
    }

    void acked(long zxid) {
        if (zxid >= olderHalfEnd) {
            olderHalfEnd = 0;
            startNewHalf();
        }
    }

    private void startNewHalf() {
        if (olderHalfEnd == 0 && newerHalfBytes >= halfBytes) {
            olderHalfEnd = lastSentZxid;
            newerHalfBytes = 0;
        }
    }

    /// Empties the window when the learner has resynchronized.
    void clear() {
        newerHalfBytes = 0;
        olderHalfEnd = 0;
    }

    boolean isFull() {
        return olderHalfEnd != 0 && newerHalfBytes >= halfBytes;
    }
}
