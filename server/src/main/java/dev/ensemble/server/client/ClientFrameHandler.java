package dev.ensemble.server.client;

import dev.ensemble.server.tls.TlsDetector;
import dev.ensemble.server.transport.HandshakeFailure;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;

import javax.net.ssl.SSLException;

/// Splits the bytes of one client into frames and hands them to its connection, as long as the
/// connection accepts them. The rest waits here.
///
/// Owned by the connection's I/O thread.
final class ClientFrameHandler extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(ClientFrameHandler.class);

    private final ClientConnection connection;
    private final int maxFrameBytes;
    private @Nullable ByteBuf unread;
    private boolean handlingFrames;

    ClientFrameHandler(ClientConnection connection, int maxFrameBytes) {
        this.connection = connection;
        this.maxFrameBytes = maxFrameBytes;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        connection.opened();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        ByteBuf before = unread;
        unread =
                before == null
                        ? in
                        : ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(
                                context.alloc(), before, in);
        connection.heard();
        handleFrames();
    }

    /// {@return whether the rest of a frame is on its way}
    boolean hasPartOfFrame() {
        return unread != null;
    }

    /// Hands over all complete frames that the connection accepts.
    void handleFrames() {
        if (handlingFrames) {
            return; // Called by a frame that is being handled. The loop below goes on.
        }
        handlingFrames = true;
        try {
            ByteBuf in = unread;
            while (in != null && connection.acceptsFrame() && handleNext(in)) {
                in = unread;
            }
            discard(connection.discardsInput());
        } finally {
            handlingFrames = false;
        }
    }

    /// {@return whether another frame may follow}
    private boolean handleNext(ByteBuf in) {
        if (in.readableBytes() < Integer.BYTES) {
            return false;
        }
        int length = in.getInt(in.readerIndex());
        if (connection.tryCommand(in)) {
            return false;
        }
        if (length < 0 || length > maxFrameBytes) {
            connection.close(
                    new CloseReason(
                            "a frame of " + length + " bytes is not valid",
                            "jute.maxbuffer",
                            maxFrameBytes));
            return false;
        }
        if (in.readableBytes() < Integer.BYTES + length) {
            return false;
        }
        in.skipBytes(Integer.BYTES);
        connection.handleFrame(in.readSlice(length));
        return true;
    }

    private void discard(boolean all) {
        ByteBuf in = unread;
        if (in != null && (all || !in.isReadable())) {
            unread = null;
            in.release();
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        ByteBuf in = unread;
        if (in != null && in.refCnt() == 1) {
            in.discardSomeReadBytes();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        connection.writabilityChanged();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        connection.closed();
        discard(true);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof TlsDetector.Rejected(String reason, int maxHandshakes)) {
            connection.close(
                    maxHandshakes == 0
                            ? CloseReason.of(reason)
                            : CloseReason.tooManyHandshakes(maxHandshakes));
        } else if (event instanceof SslHandshakeCompletionEvent handshake) {
            SslHandler tls = context.pipeline().get(SslHandler.class);
            if (handshake.isSuccess() && tls != null) {
                connection.tlsEstablished(tls.engine().getSession());
            } else if (!handshake.isSuccess()) {
                connection.tlsHandshakeFailed(HandshakeFailure.describe(handshake.cause()));
            }
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        boolean network =
                cause instanceof IOException
                        || (cause instanceof DecoderException
                                && cause.getCause() instanceof SSLException);
        if (network) {
            LOG.atDebug()
                    .addKeyValue("client", connection.remote())
                    .addKeyValue("reason", cause.getMessage())
                    .log("client connection broken");
            connection.closeUnlogged();
        } else {
            connection.closeAfterError(cause);
        }
    }
}
