package dev.ensemble.server.link;

import com.google.protobuf.InvalidProtocolBufferException;

import dev.ensemble.server.proto.PeerProto.Frame;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;

import java.util.List;

/// Splits the bytes from another member into frames. Each length is checked before memory is
/// allocated for it. An established link uses [LinkInput] instead.
///
/// Owned by the link thread.
final class LinkFrameDecoder extends ByteToMessageDecoder {
    /// Limit until the other end has sent a valid hello.
    static final int MAX_HELLO_BYTES = 64 << 10;

    private int maxBytes = MAX_HELLO_BYTES;

    /// Raises the limit after a valid hello.
    void allowFrames(int maxFrameBytes) {
        maxBytes = maxFrameBytes;
    }

    /// Returns the length of a frame, or throws if it exceeds the limit.
    static int checkedLength(int length, int maxBytes) {
        if (length < 0 || length > maxBytes) {
            throw new IllegalArgumentException(
                    "a frame of " + length + " bytes exceeds the limit of " + maxBytes);
        }
        return length;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
            throws InvalidProtocolBufferException {
        if (in.readableBytes() < Integer.BYTES) {
            return;
        }
        int length = checkedLength(in.getInt(in.readerIndex()), maxBytes);
        if (in.readableBytes() < Integer.BYTES + length) {
            return;
        }
        in.skipBytes(Integer.BYTES);
        out.add(Frame.parseFrom(in.nioBuffer(in.readerIndex(), length)));
        in.skipBytes(length);
    }
}
