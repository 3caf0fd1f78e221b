package dev.ensemble.server.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator.MaxMessageHandle;

import org.junit.jupiter.api.Test;

class ReceiveBufferTest {
    private final ReceiveBuffer memory = new ReceiveBuffer();
    private final MaxMessageHandle first = memory.newHandle();
    private final MaxMessageHandle second = memory.newHandle();

    private static ByteBuf receive(MaxMessageHandle connection) {
        return connection.allocate(ByteBufAllocator.DEFAULT);
    }

    @Test
    void connectionsShareWhatIsHandled() {
        ByteBuf read = receive(first).writeLong(1);
        read.release();
        ByteBuf next = receive(second);
        assertSame(read, next);
        assertEquals(0, next.readableBytes());
        next.release();
        memory.release();
        assertEquals(0, read.refCnt());
    }

    @Test
    void aPartThatIsKeptIsNotOverwritten() {
        ByteBuf kept = receive(first).writeLong(1);
        ByteBuf next = receive(second).writeLong(2);
        assertNotSame(kept, next);
        assertEquals(1, kept.readLong());
        kept.release();
        assertEquals(0, kept.refCnt());
        next.release();
        memory.release();
    }
}
