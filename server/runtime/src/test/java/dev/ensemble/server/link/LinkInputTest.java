package dev.ensemble.server.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.ensemble.server.model.Txn;
import dev.ensemble.server.model.TxnHeader;
import dev.ensemble.server.proto.PeerProto.Frame;
import dev.ensemble.server.zab.Message;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.stream.LongStream;

/// Receive memory stays bounded on a busy link, where no read ends on a frame boundary.
final class LinkInputTest {
    private static final DeletePayloads PAYLOADS = new DeletePayloads();
    private static final LinkCodec CODEC = new LinkCodec(PAYLOADS);
    private static final int FRAMES = 300;
    private static final int PATH_BYTES = 50_000;

    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(false);
    private final List<Long> zxids = new ArrayList<>();

    @ParameterizedTest
    @ValueSource(ints = {1_001, 65_536})
    void linkHoldsOneFrame(int readBytes) throws Exception {
        var input = new LinkInput(CODEC, 1 << 20, Runnable::run, () -> {});
        var receiver = new Receiver();
        for (byte[] read : reads(readBytes)) {
            input.read(allocator, allocator.ioBuffer(read.length).writeBytes(read), receiver);
            assertTrue(usedBytes() < 2 * PATH_BYTES, () -> usedBytes() + " bytes are held");
        }
        assertEquals(LongStream.rangeClosed(1, FRAMES).boxed().toList(), zxids);
        assertEquals(0, usedBytes());
    }

    /// Handshakes and the leader's end of a snapshot connection use this decoder.
    @Test
    void frameDecoderDiscardsWhatItHasRead() {
        var decoder = new LinkFrameDecoder();
        decoder.allowFrames(1 << 20);
        var channel = new EmbeddedChannel(decoder);
        channel.config().setAllocator(allocator);
        for (byte[] read : reads(65_536)) {
            channel.writeInbound(allocator.ioBuffer(read.length).writeBytes(read));
            assertTrue(usedBytes() < 10 * PATH_BYTES, () -> usedBytes() + " bytes are held");
        }
        assertEquals(FRAMES, channel.inboundMessages().size());
    }

    @Test
    void largeFrameIsDecodedOnAnotherThreadAndKeepsItsPlace() {
        var decoder = new ArrayDeque<Runnable>();
        var input = new LinkInput(CODEC, 4 << 20, decoder::add, () -> {});
        var receiver = new Receiver();
        ByteBuf stream = allocator.ioBuffer();
        write(stream, proposal(1, 10));
        write(stream, proposal(2, 3 << 20));
        write(stream, proposal(3, 10));
        input.read(allocator, stream, receiver);
        input.passOnDecoded(receiver);
        assertEquals(List.of(1L), zxids);
        assertTrue(input.isFull());

        decoder.remove().run();
        input.passOnDecoded(receiver);
        assertEquals(List.of(1L, 2L, 3L), zxids);
        assertFalse(input.isFull());
        assertEquals(0, usedBytes());
    }

    private long usedBytes() {
        return allocator.metric().usedHeapMemory() + allocator.metric().usedDirectMemory();
    }

    /// Splits a stream of proposals into reads of which only the last ends on a frame boundary.
    private static List<byte[]> reads(int readBytes) {
        ByteBuf stream = Unpooled.buffer();
        var frameEnds = new HashSet<Integer>();
        for (int zxid = 1; zxid <= FRAMES; zxid++) {
            write(stream, proposal(zxid, PATH_BYTES));
            frameEnds.add(stream.writerIndex());
        }
        var reads = new ArrayList<byte[]>();
        while (stream.isReadable()) {
            int length = readBytes + (frameEnds.contains(stream.readerIndex() + readBytes) ? 1 : 0);
            reads.add(
                    ByteBufUtil.getBytes(
                            stream.readSlice(Math.min(length, stream.readableBytes()))));
        }
        return reads;
    }

    static void write(ByteBuf out, Message message) {
        byte[] frame = CODEC.encode(1, 1, message).toByteArray();
        out.writeInt(frame.length).writeBytes(frame);
    }

    static Message.Proposal proposal(long zxid, int bytes) {
        var header = new TxnHeader(1, 1, 1, zxid, 1);
        return new Message.Proposal(
                zxid, PAYLOADS.encode(header, new Txn.Delete("x".repeat(bytes))));
    }

    private final class Receiver implements LinkInput.Receiver {
        @Override
        public void receive(long incarnation, long epoch, Message message) {
            zxids.add(((Message.Proposal) message).zxid());
        }

        @Override
        public void receive(Frame frame) {
            throw new AssertionError(frame);
        }

        @Override
        public boolean isOpen() {
            return true;
        }
    }
}
