package dev.ensemble.server.client.budget;

import dev.ensemble.server.memory.MemoryShare;

/// The part of a share that one I/O thread has reserved. Small allocations are served from a spare
/// chunk, so they do not write to the counter that all threads share.
///
/// Owned by the I/O thread.
final class ThreadReserve {
    private static final long MAX_CHUNK_BYTES = 256 << 10;

    private final MemoryShare share;
    private final long chunkBytes;
    private long spareBytes;

    /// What closed connections have not released yet.
    private long closingBytes;

    ThreadReserve(MemoryShare share, int threads) {
        this.share = share;
        // All threads together keep at most 2 % of the share unused.
        this.chunkBytes = Math.min(share.limitBytes() / 100 / threads, MAX_CHUNK_BYTES);
    }

    boolean fits(long bytes, long ceilingBytes) {
        return share.usedBytes() - spareBytes + bytes <= ceilingBytes;
    }

    boolean tryTake(long bytes, long ceilingBytes) {
        if (!fits(bytes, ceilingBytes)) {
            return false;
        }
        long missing = bytes - spareBytes;
        if (missing <= 0) {
            spareBytes -= bytes;
        } else if (share.tryReserve(missing + chunkBytes, ceilingBytes)) {
            spareBytes = chunkBytes;
        } else if (share.tryReserve(missing, ceilingBytes)) {
            spareBytes = 0;
        } else {
            return false;
        }
        return true;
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
