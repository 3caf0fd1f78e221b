package dev.ensemble.server.client;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslHandler;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.TimeUnit;

/// Output of one connection, collected during a turn of its I/O thread and flushed at the end of
/// the turn.
///
/// Owned by that thread.
final class OutputBuffer {
    /// Size from which collected output is handed to the channel in the middle of a turn.
    private static final int PIECE_BYTES = 64 << 10;

    /// Limit of unread output, after which a client is closed. Reads stop being answered long
    /// before; watch events do not.
    private static final int MAX_UNREAD_BYTES = 64 << 20;

    private static final int LINGER_MILLIS = 200;

    private final Channel channel;
    private @Nullable ByteBuf piece;

    /// Bytes handed to the channel since the connection was opened.
    private long writtenBytes;

    private long takenBytes;

    /// Start of the last frame in the piece.
    private int frameStart;

    OutputBuffer(Channel channel) {
        this.channel = channel;
    }

    /// {@return the buffer to write the next frame into, which must be written completely}
    ByteBuf nextFrame() {
        ByteBuf current = piece;
        if (current != null && current.readableBytes() >= PIECE_BYTES) {
            piece = null;
            writtenBytes += current.readableBytes();
            var _ = channel.write(current, channel.voidPromise());
            current = null;
        }
        if (current == null) {
            current = channel.alloc().ioBuffer();
            piece = current;
        }
        frameStart = current.writerIndex();
        return current;
    }

    /// Removes the last frame, which is incomplete after an error.
    void dropLastFrame() {
        if (piece != null) {
            piece.writerIndex(frameStart);
        }
    }

    /// {@return whether the other end has read most of the output}
    boolean isWritable() {
        ByteBuf current = piece;
        return channel.isWritable()
                && (current == null
                        || current.readableBytes()
                                < channel.config().getWriteBufferHighWaterMark());
    }

    boolean isTooLarge() {
        var buffer = channel.unsafe().outboundBuffer();
        return buffer != null && buffer.totalPendingWriteBytes() > MAX_UNREAD_BYTES;
    }

    /// {@return whether the other end has read anything since the last call}
    ///
    /// Netty counts a buffer as pending until it is sent completely, and a long reply is one
    /// buffer. So the part of it that is sent counts here.
    boolean hasProgressed() {
        var buffer = channel.unsafe().outboundBuffer();
        if (buffer == null) {
            return false;
        }
        long now = writtenBytes - buffer.totalPendingWriteBytes() + buffer.currentProgress();
        boolean progressed = now > takenBytes;
        takenBytes = now;
        return progressed;
    }

    void flush() {
        ByteBuf current = piece;
        if (current != null) {
            piece = null;
            writtenBytes += current.readableBytes();
            var _ = channel.writeAndFlush(current, channel.voidPromise());
        }
    }

    /// Sends the pending output, then closes the connection.
    void flushAndClose() {
        flush();
        var _ =
                channel.writeAndFlush(Unpooled.EMPTY_BUFFER)
                        .addListener(ChannelFutureListener.CLOSE);
    }

    /// Sends the pending output, then closes the connection without losing it. Closing with unread
    /// input would reset the connection, and the client could lose replies that it has not read
    /// yet. So only the output is shut down; input is discarded until the client closes too, or for
    /// a short time.
    void flushAndShutDownOutput() {
        flush();
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        if (tls != null) {
            // With TLS the close_notify alert ends the output. The client answers with its own.
            tls.setCloseNotifyReadTimeoutMillis(LINGER_MILLIS);
        }
        if (!(channel instanceof DuplexChannel duplex) || tls != null) {
            flushAndClose();
            return;
        }
        var _ =
                channel.writeAndFlush(Unpooled.EMPTY_BUFFER)
                        .addListener(_ -> shutDownOutput(duplex));
    }

    private static void shutDownOutput(DuplexChannel channel) {
        var _ = channel.shutdownOutput();
        Runnable close =
                () -> {
                    var _ = channel.close();
                };
        var _ = channel.eventLoop().schedule(close, LINGER_MILLIS, TimeUnit.MILLISECONDS);
    }

    void release() {
        ByteBuf current = piece;
        if (current != null) {
            piece = null;
            current.release();
        }
    }
}
