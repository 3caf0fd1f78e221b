package dev.ensemble.server.zab;

/// Limits how much a learner in the broadcast has been sent and has not acked, which means that it
/// is not on the learner's disk. A full window stops proposals to that learner; heartbeats
/// continue.
///
/// The window consists of two halves, so that the sizes of single proposals need not be kept: the
/// older half is free again once its last proposal is acked.
final class SendWindow {
    /// More than a fast disk takes between two fsyncs, and little compared with the memory of a
    /// learner.
    static final long DEFAULT_BYTES = 32 << 20;

    private final long halfBytes;
    private long newerHalfBytes;
    private long lastSentZxid;

    /// The last proposal of the older half; 0 if that half is empty.
    private long olderHalfEnd;

    SendWindow(long windowBytes) {
        halfBytes = windowBytes / 2;
    }

    /// Returns what an entry takes of the window; at least 1024 bytes, since small entries use
    /// memory, too.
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

    /// Empties the window when the learner has synchronised anew.
    void clear() {
        newerHalfBytes = 0;
        olderHalfEnd = 0;
    }

    boolean isFull() {
        return olderHalfEnd != 0 && newerHalfBytes >= halfBytes;
    }
}
