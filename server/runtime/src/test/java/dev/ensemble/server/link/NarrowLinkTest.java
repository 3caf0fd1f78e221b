package dev.ensemble.server.link;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ensemble.server.proto.PeerProto.Frame;
import dev.ensemble.server.zab.Message;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;

/// Output and input of a link, joined by a socket that accepts and delivers a random number of
/// bytes at a time.
final class NarrowLinkTest {
    private static final LinkCodec CODEC = new LinkCodec(new DeletePayloads());
    private static final int LARGE_BYTES = 1 << 20;

    private record Write(ByteBuf bytes, ChannelPromise promise) {}

    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(false);
    private final ArrayDeque<Write> socket = new ArrayDeque<>();
    private final EmbeddedChannel channel =
            new EmbeddedChannel(
                    new ChannelOutboundHandlerAdapter() {
                        @Override
                        public void write(
                                ChannelHandlerContext context,
                                Object bytes,
                                ChannelPromise promise) {
                            socket.add(new Write((ByteBuf) bytes, promise));
                        }
                    });
    private final LinkOutput output =
            new LinkOutput(channel, Long.MAX_VALUE, new AtomicLong(), () -> {});
    private final LinkInput input = new LinkInput(CODEC, 4 << 20, Runnable::run, () -> {});

    /// The zxids of proposals, which are ordinary, and of acks, which are urgent, as they arrive.
    private final List<Long> arrived = new ArrayList<>();

    private final LinkInput.Receiver receiver =
            new LinkInput.Receiver() {
                @Override
                public void receive(long incarnation, long epoch, Message message) {
                    arrived.add(
                            message instanceof Message.Ack ack
                                    ? ack.zxid()
                                    : ((Message.Proposal) message).zxid());
                }

                @Override
                public void receive(Frame frame) {
                    throw new AssertionError(frame);
                }

                @Override
                public boolean isOpen() {
                    return true;
                }
            };

    @ParameterizedTest(name = "peer accepts fragments: {0}")
    @ValueSource(booleans = {true, false})
    void urgentFrameOvertakesTheBacklog(boolean fragments) {
        open(fragments);
        for (int zxid = 1; zxid <= 8; zxid++) {
            add(LinkInputTest.proposal(zxid, LARGE_BYTES));
            output.flush();
        }
        transfer(100_000);
        add(new Message.Ack(9));
        output.flush();

        transfer(fragments ? LinkOutput.SLICE_BYTES + 100 : LARGE_BYTES);
        assertEquals(fragments ? List.of(9L) : List.of(1L, 9L), arrived);
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(ints = {1, 2, 3, 4})
    void onlyUrgentFramesOvertake(int seed) {
        var random = new Random(seed);
        open(seed != 4);
        var urgent = new HashSet<Long>();
        int frames = 400;
        for (long zxid = 1; zxid <= frames; zxid++) {
            if (random.nextInt(3) == 0) {
                urgent.add(zxid);
                add(new Message.Ack(zxid));
            } else {
                add(
                        LinkInputTest.proposal(
                                zxid, 1 + random.nextInt(random.nextInt(8) == 0 ? 400_000 : 500)));
            }
            if (random.nextBoolean()) {
                output.flush();
                transfer(1 + random.nextInt(random.nextBoolean() ? 7 : 200_000));
            }
        }
        output.flush();
        transfer(Integer.MAX_VALUE);

        assertEquals(frames, arrived.size());
        for (boolean kind : new boolean[] {true, false}) {
            List<Long> ofKind =
                    arrived.stream().filter(zxid -> urgent.contains(zxid) == kind).toList();
            assertEquals(ofKind.stream().sorted().distinct().toList(), ofKind);
        }
        output.close();
        assertEquals(
                0, allocator.metric().usedDirectMemory() + allocator.metric().usedHeapMemory());
    }

    private void open(boolean fragments) {
        channel.config().setAllocator(allocator);
        output.open(fragments);
    }

    private void add(Message message) {
        output.add(frame -> LinkInputTest.write(frame, message), message instanceof Message.Ack);
    }

    private void transfer(int maxBytes) {
        for (int left = maxBytes; left > 0 && !socket.isEmpty(); ) {
            Write next = socket.getFirst();
            int length = Math.min(left, next.bytes().readableBytes());
            left -= length;
            input.read(allocator, next.bytes().readBytes(length), receiver);
            input.passOnDecoded(receiver);
            if (!next.bytes().isReadable()) {
                socket.removeFirst().bytes().release();
                next.promise().trySuccess();
                channel.runPendingTasks();
            }
        }
    }
}
