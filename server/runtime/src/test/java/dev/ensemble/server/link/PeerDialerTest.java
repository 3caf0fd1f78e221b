package dev.ensemble.server.link;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.transport.Transport;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

@Timeout(600)
final class PeerDialerTest {
    /// Without a socket there is no connection whose close would trigger the next dial.
    @Test
    void dialsAgainIfNoSocketCanBeOpened() throws InterruptedException {
        var group = new MultiThreadIoEventLoopGroup(1, Transport.USED.ioHandler());
        try {
            EventLoop loop = group.next();
            ChannelFactory<Channel> noSockets =
                    () -> {
                        throw new ChannelException("Too many open files");
                    };
            Bootstrap bootstrap =
                    new Bootstrap()
                            .group(group)
                            .channelFactory(noSockets)
                            .handler(new ChannelInboundHandlerAdapter());
            var failures = new LinkedBlockingQueue<String>();
            var dialer =
                    new PeerDialer(
                            2, loop, bootstrap, Links.Timing.DEFAULT, () -> false, failures::add);
            loop.execute(() -> dialer.setAddress(new Links.Address("127.0.0.1", 2888)));
            for (int dial = 1; dial <= 3; dial++) {
                assertEquals("127.0.0.1:2888: Too many open files", failures.take());
            }
        } finally {
            group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
        }
    }
}
