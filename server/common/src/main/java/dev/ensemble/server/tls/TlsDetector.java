package dev.ensemble.server.tls;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.TimeUnit;

/// Distinguishes TLS from plaintext by the first byte, on a port that accepts both. It is the first
/// handler of such a connection.
///
/// A TLS record begins with byte 22. Plaintext never does: a frame of a client or member would have
/// a length of 369 MB, and four-letter words and HTTP begin with a letter.
public final class TlsDetector extends ChannelInboundHandlerAdapter {
    /// Event for the later handlers, fired before the connection is closed.
    ///
    /// @param maxHandshakes the limit that was reached; 0 if it is closed for another reason
    public record Rejected(String reason, int maxHandshakes) {}

    private static final int HANDSHAKE_RECORD = 22;

    private final Tls tls;
    private @Nullable Future<?> timeout;

    public TlsDetector(Tls tls) {
        this.tls = tls;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        int limit = tls.settings().handshakes().detectionMillis();
        String reason = "nothing was sent within " + limit + " ms";
        timeout =
                context.executor()
                        .schedule(
                                () -> reject(context, new Rejected(reason, 0)),
                                limit,
                                TimeUnit.MILLISECONDS);
        context.fireChannelActive();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        if (!in.isReadable()) {
            in.release();
            return;
        }
        if (in.getUnsignedByte(in.readerIndex()) == HANDSHAKE_RECORD) {
            SslHandler handler = tls.accepting(context.channel());
            if (handler == null) {
                in.release();
                int limit = tls.settings().handshakes().limit();
                reject(context, new Rejected("too many concurrent TLS handshakes", limit));
                return;
            }
            context.pipeline().addAfter(context.name(), null, handler);
        }
        context.fireChannelRead(in);
        context.pipeline().remove(this);
    }

    private static void reject(ChannelHandlerContext context, Rejected rejected) {
        context.fireUserEventTriggered(rejected);
        var _ = context.close();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (timeout != null) {
            timeout.cancel(false);
        }
    }
}
