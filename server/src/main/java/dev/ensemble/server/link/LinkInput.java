package dev.ensemble.server.link;

import com.google.protobuf.InvalidProtocolBufferException;

import dev.ensemble.server.proto.PeerProto.Frame;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.codec.ByteToMessageDecoder;

import org.jspecify.annotations.Nullable;

/// Splits the bytes that arrive on a link into frames and decodes them, in the buffer in which they
/// were received.
///
/// Owned by the link thread.
final class LinkInput {
    /// Receives the content of each frame, in order.
    interface Receiver {
        void receive(FastPathCodec.Received message);

        void receive(Frame frame);

        /// {@return whether the rest is still wanted}
        boolean isOpen();
    }

    private final LinkCodec codec;
    private final int maxFrameBytes;

    /// Beginning of a frame that has not arrived completely.
    private @Nullable ByteBuf unread;

    LinkInput(LinkCodec codec, int maxFrameBytes) {
        this.codec = codec;
        this.maxFrameBytes = maxFrameBytes;
    }

    /// @param in released by this method
    void read(ByteBufAllocator allocator, ByteBuf in, Receiver receiver)
            throws InvalidProtocolBufferException {
        ByteBuf all = in;
        if (unread != null) {
            all = ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(allocator, unread, in);
            unread = null;
        }
        try {
            while (receiver.isOpen() && readFrame(all, receiver)) {}
            if (receiver.isOpen() && all.isReadable()) {
                unread = all.retain();
            }
        } finally {
            all.release();
        }
    }

    /// {@return whether there was a complete frame}
    private boolean readFrame(ByteBuf in, Receiver receiver) throws InvalidProtocolBufferException {
        if (in.readableBytes() < Integer.BYTES) {
            return false;
        }
        int length = LinkFrameDecoder.checkedLength(in, maxFrameBytes);
        if (in.readableBytes() < Integer.BYTES + length) {
            return false;
        }
        int begin = in.readerIndex() + Integer.BYTES;
        int end = in.writerIndex();
        in.setIndex(begin, begin + length);
        FastPathCodec.Received message = FastPathCodec.read(in, codec.payloads());
        in.setIndex(begin + length, end);
        if (message != null) {
            receiver.receive(message);
        } else {
            receiver.receive(Frame.parseFrom(in.nioBuffer(begin, length)));
        }
        return true;
    }

    void release() {
        if (unread != null) {
            unread.release();
            unread = null;
        }
    }
}
