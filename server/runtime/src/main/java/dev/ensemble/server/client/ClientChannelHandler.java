package dev.ensemble.server.client;

import dev.ensemble.server.client.activity.ConnectionEnd;
import dev.ensemble.server.tls.MeteredSslHandler;
import dev.ensemble.server.tls.TlsDetector;
import dev.ensemble.server.transport.HandshakeFailure;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.Objects;

import javax.net.ssl.SSLException;

/// Passes the events of a Netty channel to its [ClientConnection].
final class ClientChannelHandler extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(ClientChannelHandler.class);

    private final ClientConnection connection;

    /// Null for plaintext, and until the first read.
    private @Nullable MeteredSslHandler tls;

    ClientChannelHandler(ClientConnection connection) {
        this.connection = connection;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        connection.opened();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        findTls(context);
        if (tls != null) {
            tls.dataReceived();
        }
        connection.received((ByteBuf) message);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        findTls(context);
        connection.readEnded(tls);
    }

    /// A port that accepts both TLS and plaintext adds the handler when the first bytes arrive.
    private void findTls(ChannelHandlerContext context) {
        if (tls == null && connection.phase() == ClientConnection.Phase.NEW) {
            tls = context.pipeline().get(MeteredSslHandler.class);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        connection.closed();
    }

    /// A channel that is closed before it becomes active never becomes inactive.
    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        connection.closed();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof TlsDetector.Rejected(String reason, int maxHandshakes)) {
            connection.close(
                    maxHandshakes == 0
                            ? CloseReason.of(reason)
                            : CloseReason.tooManyHandshakes(maxHandshakes));
        } else if (event instanceof SslHandshakeCompletionEvent handshake) {
            findTls(context);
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
            connection.activity.closing(
                    ConnectionEnd.Kind.DISCONNECTED,
                    Objects.requireNonNullElse(cause.getMessage(), ""));
            connection.closeUnlogged();
        } else {
            connection.closeAfterError(cause);
        }
    }
}
