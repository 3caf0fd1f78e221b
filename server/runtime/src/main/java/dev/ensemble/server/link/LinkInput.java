package dev.ensemble.server.link;

import com.google.protobuf.InvalidProtocolBufferException;

import dev.ensemble.server.proto.PeerProto.Frame;
import dev.ensemble.server.zab.Message;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;

import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// Decodes the frames that arrive on a link, and passes them on in order.
///
/// Large frames are decoded on another thread: a `multi` with thousands of operations can take
/// longer than the link thread may go without sending heartbeats (safety rule 12).
///
/// Owned by the link thread.
final class LinkInput {
    /// Receives the content of each frame, in order.
    interface Receiver {
        void receive(long incarnation, long epoch, Message message);

        /// Receives a frame of the link itself, or one with an invalid message.
        void receive(Frame frame);

        /// Returns whether further frames are still wanted.
        boolean isOpen();
    }

    /// A frame that waits for itself or an earlier frame to be decoded.
    private record Waiting(int bytes, CompletableFuture<Consumer<Receiver>> decoded) {}

    private static final int LARGE_FRAME_BYTES = 128 << 10;

    /// While this many bytes are waiting, the link is not read.
    private static final int MAX_WAITING_BYTES = 2 << 20;

    private final LinkCodec codec;
    private final FrameAssembler frames;
    private final Executor decoder;
    private final Runnable onDecoded;
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    private long waitingBytes;

    /// @param decoder decodes large frames
    /// @param onDecoded called on any thread when [#passOnDecoded] has something to do
    LinkInput(LinkCodec codec, int maxFrameBytes, Executor decoder, Runnable onDecoded) {
        this.codec = codec;
        this.frames = new FrameAssembler(maxFrameBytes);
        this.decoder = decoder;
        this.onDecoded = onDecoded;
    }

    /// @param in released by this method
    void read(ByteBufAllocator allocator, ByteBuf in, Receiver receiver) {
        try {
            while (receiver.isOpen() && in.isReadable()) {
                ByteBuf frame = frames.next(allocator, in);
                if (frame != null) {
                    handle(frame, receiver);
                }
            }
        } finally {
            in.release();
        }
    }

    private void handle(ByteBuf frame, Receiver receiver) {
        int bytes = frame.readableBytes();
        if (bytes >= LARGE_FRAME_BYTES) {
            var decoded = CompletableFuture.supplyAsync(() -> decode(frame), decoder);
            await(new Waiting(bytes, decoded));
            var _ = decoded.whenComplete((_, _) -> onDecoded.run());
        } else if (waiting.isEmpty()) {
            decode(frame).accept(receiver);
        } else {
            await(new Waiting(bytes, CompletableFuture.completedFuture(decode(frame))));
        }
    }

    private void await(Waiting frame) {
        waiting.add(frame);
        waitingBytes += frame.bytes();
    }

    /// Passes on the waiting frames, up to the first that is not decoded yet.
    void passOnDecoded(Receiver receiver) {
        while (receiver.isOpen() && !waiting.isEmpty() && waiting.getFirst().decoded().isDone()) {
            Waiting next = waiting.removeFirst();
            waitingBytes -= next.bytes();
            next.decoded().join().accept(receiver);
        }
    }

    /// Returns whether the decoder's backlog is so large that the link should not be read.
    boolean isFull() {
        return waitingBytes >= MAX_WAITING_BYTES;
    }

    /// Decodes and releases a frame. Thread-safe.
    ///
    /// @return the call that passes the content to a receiver
    private Consumer<Receiver> decode(ByteBuf bytes) {
        try {
            return decode(Frame.parseFrom(bytes.nioBuffer()));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        } finally {
            bytes.release();
        }
    }

    private Consumer<Receiver> decode(Frame frame) {
        try {
            Message message = codec.decode(frame);
            if (message != null) {
                long incarnation = frame.getIncarnation();
                long epoch = LinkCodec.epoch(frame.getEpoch());
                return receiver -> receiver.receive(incarnation, epoch, message);
            }
        } catch (RuntimeException | StackOverflowError _) {
            // The receiver decides whether this fails one request or the link.
        }
        return receiver -> receiver.receive(frame);
    }

    void release() {
        frames.release();
        waiting.clear();
    }
}
