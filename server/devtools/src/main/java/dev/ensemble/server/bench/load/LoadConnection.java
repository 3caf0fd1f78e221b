package dev.ensemble.server.bench.load;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;

import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/// One session of a load test. Keeps a constant number of requests pending, or sends each request
/// when it is due. Owned by its channel's thread.
final class LoadConnection extends SimpleChannelInboundHandler<ByteBuf>
        implements LoadProtocol.Listener {
    private final LoadGenerator load;
    private final SplittableRandom random;
    private final byte[] data;
    private final Channel channel;
    private final LoadProtocol protocol;

    /// Time between two requests of this connection; 0: each reply triggers the next request.
    private final long intervalNanos;

    /// When the next request is due. Used only if there is an interval.
    private long dueNanos;

    private int pending;
    private boolean hasSession;

    LoadConnection(
            LoadGenerator load, SplittableRandom random, Channel channel, LoadProtocol protocol) {
        this.channel = channel;
        this.protocol = protocol;
        this.load = load;
        this.random = random;
        this.data = new byte[load.plan().mix().bytes()];
        int rate = load.plan().mix().rate();
        this.intervalNanos =
                rate == 0
                        ? 0
                        : TimeUnit.SECONDS.toNanos(1) * load.plan().mix().connections() / rate;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        ByteBuf hello = context.alloc().buffer();
        protocol.open(hello);
        var _ = context.writeAndFlush(hello, context.voidPromise());
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf frame) {
        protocol.read(frame, this);
    }

    @Override
    public void opened(boolean isAccepted) {
        hasSession = isAccepted;
        load.connected(isAccepted);
        if (isAccepted && intervalNanos > 0) {
            // Connections begin at random times, so that their requests are spread out.
            dueNanos = System.nanoTime() + random.nextLong(intervalNanos);
            awaitDue();
        }
    }

    @Override
    public void reply(ByteBuf frame) {
        var _ = channel.writeAndFlush(frame, channel.voidPromise());
    }

    private void awaitDue() {
        var _ =
                channel.eventLoop()
                        .schedule(
                                () -> {
                                    if (channel.isActive()) {
                                        send();
                                        if (load.isSending()) {
                                            awaitDue();
                                        }
                                    }
                                },
                                Math.max(0, dueNanos - System.nanoTime()),
                                TimeUnit.NANOSECONDS);
    }

    /// Replies that arrived together are followed by one batch of new requests.
    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (hasSession) {
            send();
        }
    }

    private void send() {
        long now = System.nanoTime();
        int count = load.isSending() ? sendable(now) : 0;
        if (count == 0) {
            if (pending == 0 && !load.isSending()) {
                var _ = channel.close();
            }
            return;
        }
        ByteBuf batch = channel.alloc().buffer(count * (96 + data.length));
        for (int i = 0; i < count; i++) {
            boolean read = random.nextInt(100) < load.plan().mix().reads();
            String path = load.path(random.nextInt(load.plan().znodes()));
            // The token is the start time, with the lowest bit set for a read.
            long token = (intervalNanos == 0 ? now : dueNanos) << 1;
            dueNanos += intervalNanos;
            pending++;
            if (read) {
                protocol.get(batch, path, token | 1);
            } else {
                protocol.set(batch, path, data, token);
            }
        }
        var _ = channel.writeAndFlush(batch, channel.voidPromise());
    }

    /// Returns how many requests may be sent now.
    private int sendable(long now) {
        int room = load.plan().mix().outstanding() - pending;
        if (intervalNanos == 0) {
            return room;
        }
        long due = now < dueNanos ? 0 : (now - dueNanos) / intervalNanos + 1;
        return (int) Math.min(room, due);
    }

    @Override
    public void answered(long token, boolean isOk) {
        pending--;
        load.answered((token & 1) == 1, token >> 1, isOk);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        load.disconnected();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        var _ = context.close();
    }
}
