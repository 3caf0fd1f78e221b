package dev.ensemble.server.link;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;

import org.jspecify.annotations.Nullable;

/// The receive buffer that all connections of one thread share.
///
/// A link usually handles the received bytes before the next read, so one buffer serves all reads.
/// If a part of it is still needed, such as the beginning of a frame, the next read gets a new
/// buffer.
///
/// Owned by the link thread.
final class ReceiveBuffer extends DefaultMaxMessagesRecvByteBufAllocator {
    private static final int BYTES = 64 << 10;

    private @Nullable ByteBuf buffer;

    // Each connection needs a handle of its own, since that counts the bytes of its reads.
    @Override
    public MaxMessageHandle newHandle() {
        return new MaxMessageHandle() {
            @Override
            public int guess() {
                return BYTES;
            }

            @Override
            public ByteBuf allocate(ByteBufAllocator allocator) {
                return next(allocator);
            }
        };
    }

    /// Returns an empty buffer, which the caller must release.
    private ByteBuf next(ByteBufAllocator allocator) {
        ByteBuf next = buffer;
        if (next == null || next.refCnt() > 1) {
            release();
            next = allocator.ioBuffer(BYTES, BYTES);
            buffer = next;
        }
        return next.clear().retain();
    }

    /// Releases the memory once no connection is left.
    void release() {
        if (buffer != null) {
            buffer.release();
            buffer = null;
        }
    }
}
