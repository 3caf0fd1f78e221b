package dev.ensemble.server.client.budget;

import dev.ensemble.server.memory.MemoryShare;

/// The part of a share that one I/O thread has reserved. Small allocations are served from a spare
/// chunk, so they touch no state shared between threads.
///
/// Owned by the I/O thread.
final class ThreadReserve {
    private static final long MAX_CHUNK_BYTES = 256 << 10;

    private final MemoryShare share;
    private final int threads;
    private long chunkBytes;
    private long spareBytes;

    /// What closed connections have not released yet.
    private long closingBytes;

    ThreadReserve(MemoryShare share, int threads) {
        this.share = share;
        this.threads = threads;
    }

    boolean fits(long bytes, long ceilingBytes) {
        return share.usedBytes() - spareBytes + bytes <= ceilingBytes;
    }

    /// Takes memory that the thread has reserved already, however full the share is.
    boolean tryTakeSpare(long bytes) {
        boolean fits = bytes <= spareBytes;
        spareBytes -= fits ? bytes : 0;
        return fits;
    }

    boolean tryTake(long bytes, long ceilingBytes) {
        if (!fits(bytes, ceilingBytes)) {
            return false;
        }
        if (tryTakeSpare(bytes)) {
            return true;
        }
        // All threads together keep at most 1 % of the share unused.
        chunkBytes = Math.min(share.limitBytes() / 200 / threads, MAX_CHUNK_BYTES);
        long missing = bytes - spareBytes;
        if (share.tryReserve(missing + chunkBytes, ceilingBytes)) {
            spareBytes = chunkBytes;
        } else if (share.tryReserve(missing, ceilingBytes)) {
            spareBytes = 0;
        } else {
            return false;
        }
        return true;
    }

    /// Takes memory even beyond the limit.
    void take(long bytes) {
        if (!tryTakeSpare(bytes)) {
            share.reserve(bytes);
        }
    }

    void giveBack(long bytes) {
        spareBytes += bytes;
        if (spareBytes > 2 * chunkBytes) {
            share.release(spareBytes - chunkBytes);
            spareBytes = chunkBytes;
        }
    }

    long closingBytes() {
        return closingBytes;
    }

    void addClosing(long change) {
        closingBytes += change;
    }

    void releaseSpare() {
        share.release(spareBytes);
        spareBytes = 0;
    }
}
