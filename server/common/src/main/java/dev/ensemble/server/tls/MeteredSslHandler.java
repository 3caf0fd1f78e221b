package dev.ensemble.server.tls;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslHandler;

import java.util.List;
import java.util.concurrent.Executor;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/// A TLS handler that reports how much memory the other end makes it hold (safety rule 17).
///
/// Owned by the connection's I/O thread.
public final class MeteredSslHandler extends SslHandler {
    /// Alerts and key updates are shorter than this.
    private static final int MAX_CONTROL_BYTES = 128;

    /// Total length of the records since the last one with application data.
    private long bytesWithoutData;

    private boolean hasDecodedData;

    MeteredSslHandler(SSLEngine engine, Executor handshakes) {
        super(engine, false, handshakes);
    }

    /// Returns the direct memory that an incomplete record takes.
    public int bufferedBytes() {
        return internalBuffer().capacity();
    }

    /// Returns whether the engine may hold the state or a fragment of a handshake. The other end
    /// can begin one at any time.
    public boolean mayBeInHandshake() {
        return !handshakeFuture().isDone() || bytesWithoutData > MAX_CONTROL_BYTES;
    }

    /// The next handler calls this whenever it gets data.
    public void dataReceived() {
        hasDecodedData = true;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
            throws SSLException {
        int before = in.readableBytes();
        hasDecodedData = false;
        super.decode(context, in, out);
        bytesWithoutData = hasDecodedData ? 0 : bytesWithoutData + before - in.readableBytes();
    }
}
