package dev.ensemble.server.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.client.TestAllocator;
import dev.ensemble.server.zab.Message;

import io.netty.buffer.ByteBuf;
import io.netty.channel.DefaultEventLoop;
import io.netty.channel.embedded.EmbeddedChannel;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// Internal errors while a member writes to other members. Links are FIFO, so no message may arrive
/// without its predecessors.
final class LinkOutputTest {
    @Test
    void nothingFollowsAMessageWithoutMemory() {
        var allocator = new TestAllocator();
        var channel = new EmbeddedChannel();
        channel.config().setAllocator(allocator);
        var output = new LinkOutput(channel, Long.MAX_VALUE, new AtomicLong(), () -> {});
        output.add(frame -> frame.writeByte(1), false);
        output.flush();
        assertEquals(1, channel.<ByteBuf>readOutbound().readByte());

        allocator.fail(1);
        assertThrows(AssertionError.class, () -> output.add(frame -> frame.writeByte(2), false));
        output.add(frame -> frame.writeByte(3), false);
        output.flush();
        assertTrue(channel.outboundMessages().isEmpty());
    }

    @Test
    void anErrorOfTheLinkThreadEndsTheProcess() throws Exception {
        BlockingQueue<Throwable> failures = new LinkedBlockingQueue<>();
        var written = new AtomicInteger();
        var loop = new DefaultEventLoop();
        var messages =
                new OutboundBatch(
                        loop,
                        new LinkCodec(new DeletePayloads()),
                        () -> {
                            written.incrementAndGet();
                            throw new IllegalStateException("a test's");
                        },
                        new OutboundBatch.Failures() {
                            @Override
                            public void requestFailed(String kind, Throwable cause) {
                                failures.add(cause);
                            }

                            @Override
                            public void linkFailed(LinkConnection link, int to, Throwable cause) {
                                failures.add(cause);
                            }

                            @Override
                            public void failed(Throwable cause) {
                                failures.add(cause);
                            }
                        });
        try {
            sendMany(messages);
            assertInstanceOf(IllegalStateException.class, failures.poll(300, TimeUnit.SECONDS));
            messages.send(2, 1, new Message.Ack(1), false);
            messages.flush();
            loop.submit(() -> {}).sync();
            assertEquals(1, written.get(), "turns that were written");
            assertEquals(List.of(), List.copyOf(failures));
        } finally {
            loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).sync();
        }
    }

    /// Sends more messages than the thread that runs the turn writes itself.
    private static void sendMany(OutboundBatch messages) {
        for (int i = 0; i < 100; i++) {
            messages.send(2, 1, new Message.Ack(i), false);
        }
        messages.flush();
    }
}
