package dev.ensemble.server.link;

import com.google.protobuf.InvalidProtocolBufferException;

import dev.ensemble.server.proto.PeerProto.Frame;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;

/// Decodes the frames that arrive on a link.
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
    private final FrameAssembler frames;

    LinkInput(LinkCodec codec, int maxFrameBytes) {
        this.codec = codec;
        this.frames = new FrameAssembler(maxFrameBytes);
    }

    /// @param in released by this method
    void read(ByteBufAllocator allocator, ByteBuf in, Receiver receiver)
            throws InvalidProtocolBufferException {
        try {
            while (receiver.isOpen() && in.isReadable()) {
                ByteBuf frame = frames.next(allocator, in);
                if (frame != null) {
                    decode(frame, receiver);
                }
            }
        } finally {
            in.release();
        }
    }

    private void decode(ByteBuf frame, Receiver receiver) throws InvalidProtocolBufferException {
        try {
            FastPathCodec.Received message = FastPathCodec.read(frame, codec.payloads());
            if (message != null) {
                receiver.receive(message);
            } else {
                receiver.receive(Frame.parseFrom(frame.nioBuffer(0, frame.writerIndex())));
            }
        } finally {
            frame.release();
        }
    }

    void release() {
        frames.release();
    }
}
