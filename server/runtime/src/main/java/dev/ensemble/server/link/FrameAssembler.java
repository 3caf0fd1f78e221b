package dev.ensemble.server.link;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;

import org.jspecify.annotations.Nullable;

/// Splits the bytes of a link into frames, regardless of read boundaries.
///
/// A frame that is complete in one read stays in the buffer of that read. Any other frame is
/// collected in its own buffer, so a link holds only the frame that is arriving.
///
/// A length prefix with [#FRAGMENT] set starts a fragment. Together, the fragments of a link form a
/// second stream of frames, so that small urgent frames can arrive in the middle of a large one.
///
/// Owned by the link thread.
final class FrameAssembler {
    /// The bit of a length prefix that marks a fragment.
    static final int FRAGMENT = 1 << 31;

    /// Beyond this size, memory for a frame is allocated only as its bytes arrive.
    private static final int MAX_INITIAL_BYTES = 2 << 20;

    private final int maxFrameBytes;

    /// The length prefix of the next frame, and how many of its four bytes have arrived.
    private int prefix;

    private int prefixBytes;

    /// The frame that is arriving. Its maximum capacity is its length.
    private @Nullable ByteBuf partial;

    /// Assembles the frames within fragments; null in that assembler itself.
    private final @Nullable FrameAssembler fragments;

    private int fragmentBytesLeft;

    FrameAssembler(int maxFrameBytes) {
        this(maxFrameBytes, new FrameAssembler(maxFrameBytes, null));
    }

    private FrameAssembler(int maxFrameBytes, @Nullable FrameAssembler fragments) {
        this.maxFrameBytes = maxFrameBytes;
        this.fragments = fragments;
    }

    /// Reads from `in`, at most up to the end of the next frame.
    ///
    /// @return the frame without its length, which the caller must release; null if it is
    ///   incomplete
    /// @throws IllegalArgumentException if the frame is too long
    @Nullable ByteBuf next(ByteBufAllocator allocator, ByteBuf in) {
        if (fragments != null && fragmentBytesLeft > 0) {
            ByteBuf part =
                    in.slice(in.readerIndex(), Math.min(fragmentBytesLeft, in.readableBytes()));
            ByteBuf complete = fragments.next(allocator, part);
            in.skipBytes(part.readerIndex());
            fragmentBytesLeft -= part.readerIndex();
            return complete;
        }
        ByteBuf frame = partial;
        if (frame == null) {
            if (!readPrefix(in)) {
                return null;
            }
            if (fragments != null && (prefix & FRAGMENT) != 0) {
                fragmentBytesLeft =
                        LinkFrameDecoder.checkedLength(prefix & ~FRAGMENT, maxFrameBytes);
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
        if (fragments != null) {
            fragments.release();
        }
        if (partial != null) {
            partial.release();
            partial = null;
        }
    }
}
