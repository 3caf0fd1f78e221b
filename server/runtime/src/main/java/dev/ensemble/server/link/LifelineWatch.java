package dev.ensemble.server.link;

import dev.ensemble.server.transport.Transport;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;

import org.jspecify.annotations.Nullable;

import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;

/// Watches the [Lifeline] of another member while there is a link to it.
///
/// A lost connection alone does not prove that the process has exited: a firewall may have dropped
/// it. So the watch reconnects. The process has exited if the connection is refused or another
/// process answers. If nothing answers at all, the timeouts decide.
///
/// Owned by the link thread.
final class LifelineWatch {
    /// Limit on consecutive reconnects, each within a second of the last. A process that is being
    /// killed may close a connection just before it closes the port, so a few are needed; any more
    /// have another cause and would continue forever.
    private static final int MAX_RECONNECTS = 20;

    private static final long STABLE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Bootstrap bootstrap;
    private final long processId;
    private final Runnable onProcessEnd;
    private @Nullable Channel channel;
    private boolean isConfirmed;
    private int reconnects;
    private long confirmedNanos;
    private boolean stopped;

    /// Starts watching.
    ///
    /// @param at address of the lifeline, from the member's hello
    /// @param processId also from the member's hello
    /// @param onProcessEnd called once when the process has exited
    LifelineWatch(
            EventLoop loop,
            InetSocketAddress at,
            long processId,
            int connectMillis,
            Runnable onProcessEnd) {
        this.processId = processId;
        this.onProcessEnd = onProcessEnd;
        this.bootstrap =
                new Bootstrap()
                        .group(loop)
                        .channel(Transport.USED.socket())
                        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, connectMillis)
                        .option(ChannelOption.SO_KEEPALIVE, true)
                        .remoteAddress(at);
        connect();
    }

    private void connect() {
        ChannelFuture connecting = bootstrap.clone().handler(new GreetingHandler()).connect();
        channel = connecting.channel();
        connecting.addListener(_ -> {
            Throwable cause = connecting.cause();
            if (!isConfirmed || cause == null) {
                return;
            }
            if (Transport.isRefused(cause)) {
                processEnded();
            } else if (!(cause instanceof ConnectTimeoutException)) {
                // The port was closed just after it accepted this connection.
                reconnect();
            }
        });
    }

    private void reconnect() {
        if (isConfirmed && !stopped && reconnects++ < MAX_RECONNECTS) {
            connect();
        }
    }

    /// Returns whether the expected process has answered.
    boolean isConfirmed() {
        return isConfirmed;
    }

    private void processEnded() {
        if (!stopped) {
            stop();
            onProcessEnd.run();
        }
    }

    /// Stops watching, because the link is closed.
    void stop() {
        stopped = true;
        if (channel != null) {
            var _ = channel.close();
        }
    }

    /// Receives the eight-byte process id. Nothing more arrives while the process runs.
    private final class GreetingHandler extends SimpleChannelInboundHandler<ByteBuf> {
        private long receivedId;
        private int bytes;

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf more) {
            for (; bytes < Long.BYTES && more.isReadable(); bytes++) {
                receivedId = receivedId << Byte.SIZE | more.readUnsignedByte();
            }
            if (bytes < Long.BYTES || stopped) {
                return;
            }
            if (receivedId == processId) {
                isConfirmed = true;
                confirmedNanos = System.nanoTime();
            } else if (isConfirmed) {
                processEnded();
            } else {
                stop(); // This is not the process at the other end of the link.
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            if (System.nanoTime() - confirmedNanos > STABLE_NANOS) {
                reconnects = 0;
            }
            reconnect();
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            var _ = context.close(); // channelInactive follows.
        }
    }
}
