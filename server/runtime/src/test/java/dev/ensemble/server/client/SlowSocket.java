package dev.ensemble.server.client;

import dev.ensemble.server.model.Request;
import dev.ensemble.server.wire.ClientCodec;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;

import org.jspecify.annotations.Nullable;

/// The server's end of a connection without a network. The test decides how many bytes each read
/// returns, and how many bytes the socket accepts.
final class SlowSocket extends EmbeddedChannel {
    private final ByteBuf toServer = Unpooled.buffer();
    private final ByteBuf toClient = Unpooled.buffer();
    private long acceptedBytes;
    private boolean isClosedByServer;

    SlowSocket(ByteBufAllocator allocator) {
        super(false, false);
        config().setAllocator(allocator);
        // A real channel becomes inactive in a later task. Here that is finishClosing.
        pipeline()
                .addFirst(
                        new ChannelOutboundHandlerAdapter() {
                            @Override
                            public void close(
                                    ChannelHandlerContext context, ChannelPromise promise) {
                                isClosedByServer = true;
                            }
                        });
    }

    /// Returns what the client has sent and the server has not read yet.
    ByteBuf unsent() {
        return toServer;
    }

    void send(int xid, Request request) {
        ClientCodec.writeRequest(toServer, xid, request);
    }

    boolean canDeliver() {
        return toServer.isReadable() && config().isAutoRead() && isOpen() && !isClosedByServer;
    }

    /// Lets the server read up to `bytes`, unless it has paused reading.
    ///
    /// @return whether it has read anything
    boolean deliver(int bytes) {
        int length = Math.min(bytes, toServer.readableBytes());
        if (!canDeliver()) {
            return false;
        }
        writeInbound(alloc().ioBuffer(length).writeBytes(toServer, length));
        return true;
    }

    /// Accepts `bytes` of output from now on, and then blocks.
    void accept(long bytes) {
        acceptedBytes = bytes;
        ChannelOutboundBuffer pending = unsafe().outboundBuffer();
        if (pending != null) {
            doWrite(pending);
        }
    }

    @Override
    protected void doWrite(ChannelOutboundBuffer pending) {
        while (pending.current() instanceof ByteBuf next) {
            int length = (int) Math.min(next.readableBytes(), acceptedBytes);
            if (length == 0 && next.isReadable()) {
                return;
            }
            toClient.writeBytes(next, next.readerIndex(), length);
            acceptedBytes -= length;
            pending.progress(length);
            if (length == next.readableBytes()) {
                pending.remove();
            } else {
                next.skipBytes(length);
            }
        }
    }

    /// Returns the body of the next frame that the client has received completely.
    @Nullable ByteBuf nextFrame() {
        int available = toClient.readableBytes() - Integer.BYTES;
        if (available < 0 || available < toClient.getInt(toClient.readerIndex())) {
            return null;
        }
        byte[] body = new byte[toClient.readInt()];
        toClient.readBytes(body).discardSomeReadBytes();
        return Unpooled.wrappedBuffer(body);
    }

    /// Registers the channel with its event loop.
    void activate() {
        try {
            register();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    /// Completes a close by the server.
    ///
    /// @return whether there was one to complete
    boolean finishClosing() {
        boolean isDue = isClosedByServer && isOpen();
        if (isDue) {
            closeByClient();
        }
        return isDue;
    }

    void closeByClient() {
        if (isOpen()) {
            unsafe().close(voidPromise());
            runPendingTasks();
        }
    }

    boolean isClosedByServer() {
        return isClosedByServer;
    }
}
