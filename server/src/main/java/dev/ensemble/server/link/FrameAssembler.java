package dev.ensemble.server.link;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;

import org.jspecify.annotations.Nullable;

/// Splits the bytes of a link into frames, wherever the reads end.
///
/// A frame that is complete in one read stays in the buffer of that read. Any other frame is
/// collected in a buffer of its own, so a link holds only the frame that is arriving.
///
/// Owned by the link thread.
final class FrameAssembler {
    /// More memory than this is allocated for a frame only as its bytes arrive.
    private static final int MAX_INITIAL_BYTES = 2 << 20;

    private final int maxFrameBytes;

    /// The length prefix of the next frame, and how many of its four bytes have arrived.
    private int prefix;

    private int prefixBytes;

    /// The frame that is arriving. Its maximum capacity is its length.
    private @Nullable ByteBuf partial;

    FrameAssembler(int maxFrameBytes) {
        this.maxFrameBytes = maxFrameBytes;
    }

    /// Reads from `in`, at most up to the end of the next frame.
    ///
    /// @return the frame without its length, which the caller must release; null if it is
    ///   incomplete
    /// @throws IllegalArgumentException if the frame is too long
    @Nullable ByteBuf next(ByteBufAllocator allocator, ByteBuf in) {
        ByteBuf frame = partial;
        if (frame == null) {
            if (!readPrefix(in)) {
                return null;
            }
            int length = LinkFrameDecoder.checkedLength(prefix, maxFrameBytes);
            if (in.readableBytes() >= length) {
                return in.readRetainedSlice(length);
            }
            frame = allocator.ioBuffer(Math.min(length, MAX_INITIAL_BYTES), length);
            partial = frame;
        }
        frame.writeBytes(in, Math.min(in.readableBytes(), frame.maxWritableBytes()));
        if (frame.maxWritableBytes() > 0) {
            return null;
        }
        partial = null;
        return frame;
    }

    private boolean readPrefix(ByteBuf in) {
        for (; prefixBytes < Integer.BYTES; prefixBytes++) {
            if (!in.isReadable()) {
                return false;
            }
            prefix = prefix << Byte.SIZE | in.readUnsignedByte();
        }
        prefixBytes = 0;
        return true;
    }

    void release() {
        if (partial != null) {
            partial.release();
            partial = null;
        }
    }
}
