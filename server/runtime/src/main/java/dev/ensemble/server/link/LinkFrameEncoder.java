package dev.ensemble.server.link;

import com.google.protobuf.CodedOutputStream;

import dev.ensemble.server.proto.PeerProto.Frame;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.MessageToByteEncoder;

import java.io.IOException;
import java.io.UncheckedIOException;

/// Writes length-prefixed frames to other members.
final class LinkFrameEncoder extends MessageToByteEncoder<Frame> {
    LinkFrameEncoder() {
        super(Frame.class);
    }

    @Override
    protected ByteBuf allocateBuffer(
            ChannelHandlerContext context, Frame frame, boolean preferDirect) {
        return context.alloc().ioBuffer(Integer.BYTES + frame.getSerializedSize());
    }

    @Override
    protected void encode(ChannelHandlerContext context, Frame frame, ByteBuf out) {
        write(frame, out);
    }

    /// Writes a frame with its length prefix.
    ///
    /// @param out a direct buffer
    static void write(Frame frame, ByteBuf out) {
        int length = frame.getSerializedSize();
        out.ensureWritable(Integer.BYTES + length).writeInt(length);
        var target = CodedOutputStream.newInstance(out.nioBuffer(out.writerIndex(), length));
        try {
            frame.writeTo(target);
            target.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("a buffer failed", e);
        }
        out.writerIndex(out.writerIndex() + length);
    }
}
