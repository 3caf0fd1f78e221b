package dev.ensemble.server.bench.load;

import dev.ensemble.server.model.Request;
import dev.ensemble.server.shell.client.Client;
import dev.ensemble.server.shell.client.ConnectString;
import dev.ensemble.server.wire.ClientCodec;
import dev.ensemble.server.wire.Handshake;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Measures the time from a change until the last of many clients that watch the znode has its
/// notification.
public final class WatchFanOut implements AutoCloseable {
    private static final int TIMEOUT_MILLIS = 30_000;

    private final Client writer;
    private final String path = "/watched-" + Long.toHexString(System.nanoTime());
    private final MultiThreadIoEventLoopGroup group =
            new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final List<Channel> watchers = new ArrayList<>();

    /// Counts the clients that still await their session, watch or notification.
    private volatile CountDownLatch missing = new CountDownLatch(0);

    /// @param where servers, over which the clients are spread evenly
    public WatchFanOut(ConnectString where, int clients) throws IOException, InterruptedException {
        writer = LoadGenerator.connect(where);
        LoadGenerator.check(writer.call(LoadGenerator.createRequest(path, new byte[1])));
        missing = new CountDownLatch(clients);
        for (int i = 0; i < clients; i++) {
            watchers.add(
                    LoadGenerator.client(
                                    group,
                                    channel ->
                                            channel.pipeline()
                                                    .addLast(
                                                            ZooKeeperProtocol.newFrameDecoder(),
                                                            new Watcher()))
                            .connect(where.addresses().get(i % where.addresses().size()))
                            .channel());
        }
        awaitAll("sessions");
    }

    private final class Watcher extends SimpleChannelInboundHandler<ByteBuf> {
        private boolean hasSession;

        @Override
        public void channelActive(ChannelHandlerContext context) {
            ByteBuf hello = context.alloc().buffer();
            Handshake.write(
                    hello,
                    new Handshake.ConnectRequest(0, TIMEOUT_MILLIS, 0, new byte[16], false, true));
            var _ = context.writeAndFlush(hello, context.voidPromise());
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf frame) {
            if (hasSession) {
                missing.countDown();
            } else if (Handshake.readResponse(frame).timeoutMillis() > 0) {
                hasSession = true;
                missing.countDown();
            }
        }

        /// A failed client is detected by its missing response.
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            var _ = context.close();
        }
    }

    private void awaitAll(String what) throws IOException, InterruptedException {
        if (!missing.await(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)) {
            throw new IOException(
                    String.format(
                            "%d of %d clients got no %s",
                            missing.getCount(), watchers.size(), what));
        }
    }

    /// Changes the znode once.
    ///
    /// @return time until the last notification, in ms
    public double changeMillis() throws IOException, InterruptedException {
        missing = new CountDownLatch(watchers.size());
        for (Channel watcher : watchers) {
            ByteBuf request = watcher.alloc().buffer();
            ClientCodec.writeRequest(request, 1, new Request.GetData(path, true));
            var _ = watcher.writeAndFlush(request, watcher.voidPromise());
        }
        awaitAll("answer");
        missing = new CountDownLatch(watchers.size());
        long began = System.nanoTime();
        LoadGenerator.check(writer.call(new Request.SetData(path, new byte[1], -1)));
        awaitAll("notification");
        return (System.nanoTime() - began) / 1e6;
    }

    @Override
    public void close() {
        writer.close();
        var _ = group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }
}
