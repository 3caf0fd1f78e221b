package dev.ensemble.server.link;

import com.google.protobuf.ByteString;

import dev.ensemble.server.model.QuorumConfig;
import dev.ensemble.server.model.Request;
import dev.ensemble.server.zab.Message;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.LongSupplier;

/// Messages that the turns of this member send to other members.
///
/// The thread that runs the turn writes a small batch itself: waking the link thread would cost
/// more. It leaves a large batch to the link thread, so that the next turn begins earlier.
///
/// Owned by the thread that runs the turn, except [#linkUp] and [#linkDown], which the link thread
/// calls.
final class OutboundBatch {
    /// Receives errors. Any thread.
    interface Failures {
        /// A client write cannot be encoded. The leader rejects it.
        void requestFailed(String kind, Throwable cause);

        /// Another kind of message cannot be encoded, so the link must be closed.
        void linkFailed(LinkConnection link, int to, Throwable cause);

        /// The link thread has lost messages of a turn, possibly for any link, so this process must
        /// stop.
        void failed(Throwable cause);
    }

    /// @param encoded the frame without its length prefix, if the thread that runs the turn has
    ///   encoded it
    private record Outbound(
            int to,
            int linkGeneration,
            long epoch,
            Message message,
            boolean urgent,
            @Nullable ByteString encoded) {}

    /// A `multi` with more operations is never encoded on the link thread, where it would delay
    /// heartbeats.
    private static final int MAX_OPERATIONS_ON_LINK_THREAD = 100;

    /// Up to this many messages are written by the thread that runs the turn.
    private static final int MAX_DIRECT = 16;

    private final EventLoop loop;
    private final LinkCodec codec;
    private final LongSupplier incarnation;
    private final Failures failures;
    private final EncodedFrame encodedFrame;

    /// Links that are up, by myid.
    private final AtomicReferenceArray<LinkConnection> links =
            new AtomicReferenceArray<>(QuorumConfig.MAX_MYID + 1);

    /// By myid: [LinkConnection#generation] of the latest link whose `LinkUp` the member has
    /// handled.
    private final int[] acknowledgedGenerations = new int[QuorumConfig.MAX_MYID + 1];

    private List<Outbound> outbox = new ArrayList<>();

    /// Messages of completed turns that the link thread writes, in order.
    private final Queue<List<Outbound>> unwritten = new ConcurrentLinkedQueue<>();

    /// Number of turns in `unwritten`, including the one that is being written.
    private final AtomicInteger unwrittenTurns = new AtomicInteger();

    /// Used by the link thread. Remains true after an error: no later message may overtake those
    /// that are lost.
    private boolean writing;

    /// @param incarnation supplies the incarnation of this member
    OutboundBatch(EventLoop loop, LinkCodec codec, LongSupplier incarnation, Failures failures) {
        this.loop = loop;
        this.codec = codec;
        this.encodedFrame = new EncodedFrame(codec);
        this.incarnation = incarnation;
        this.failures = failures;
    }

    void linkUp(int myid, LinkConnection link) {
        links.set(myid, link);
    }

    void linkDown(int myid) {
        links.set(myid, null);
    }

    /// Called when the member handles the `LinkUp` of a new link. Later messages are for that link.
    void linkAcknowledged(int myid) {
        acknowledgedGenerations[myid]++;
    }

    /// Returns the generation of the latest link whose `LinkUp` the member has handled.
    int acknowledgedGeneration(int myid) {
        return acknowledgedGenerations[myid];
    }

    /// Sends a message with the next [#flush]. It is dropped if there is a later link by then,
    /// whose `LinkUp` the member has not handled yet.
    void send(int to, long epoch, Message message, boolean urgent) {
        outbox.add(
                new Outbound(
                        to,
                        acknowledgedGenerations[to],
                        epoch,
                        message,
                        urgent,
                        encodeIfLarge(epoch, message)));
    }

    private @Nullable ByteString encodeIfLarge(long epoch, Message message) {
        if (message instanceof Message.Forward forward
                && forward.request() instanceof Request.Multi multi
                && multi.parts().size() > MAX_OPERATIONS_ON_LINK_THREAD) {
            try {
                return codec.encode(incarnation.getAsLong(), epoch, message).toByteString();
            } catch (RuntimeException | StackOverflowError _) {
                // The second attempt, in encode(), also fails and rejects the write.
            }
        }
        return null;
    }

    /// Writes the messages of this turn, or leaves them to the link thread.
    void flush() {
        if (outbox.isEmpty()) {
            return;
        }
        List<Outbound> turn = outbox;
        outbox = new ArrayList<>();
        boolean onLinkThread = loop.inEventLoop();
        if (!onLinkThread && turn.size() <= MAX_DIRECT && unwrittenTurns.get() == 0) {
            write(turn);
            return;
        }
        unwrittenTurns.incrementAndGet();
        unwritten.add(turn);
        if (onLinkThread) {
            writeTurns();
        } else {
            loop.execute(this::writeTurnsOrFail);
        }
    }

    /// Netty would only log an error.
    private void writeTurnsOrFail() {
        try {
            writeTurns();
        } catch (RuntimeException | Error e) {
            failures.failed(e);
        }
    }

    private void writeTurns() {
        if (writing) {
            return; // Closing a link may begin another turn. Its messages come after these.
        }
        writing = true;
        for (List<Outbound> turn = unwritten.poll(); turn != null; turn = unwritten.poll()) {
            write(turn);
            unwrittenTurns.decrementAndGet();
        }
        writing = false;
    }

    /// Only one thread at a time runs this method. The thread that runs the turn does so only while
    /// the link thread has nothing to write.
    private void write(List<Outbound> turn) {
        long own = incarnation.getAsLong();
        List<LinkConnection> written = new ArrayList<>(2);
        for (Outbound out : turn) {
            LinkConnection link = links.get(out.to());
            if (link != null && link.generation() == out.linkGeneration()) {
                try {
                    link.output().add(frame -> write(out, own, frame), out.urgent());
                    if (!written.contains(link)) {
                        written.add(link);
                    }
                } catch (RuntimeException | Error e) {
                    failures.linkFailed(link, out.to(), e);
                }
            }
        }
        encodedFrame.clear();
        written.forEach(LinkConnection::flush);
    }

    private void write(Outbound out, long own, ByteBuf to) {
        ByteString encoded = out.encoded();
        if (encoded != null) {
            to.writeInt(encoded.size()).writeBytes(encoded.asReadOnlyByteBuffer());
        } else {
            encode(out, own);
            encodedFrame.writeTo(to);
        }
    }

    /// Encodes a message. A client write that cannot be encoded is replaced by one that the leader
    /// rejects.
    private void encode(Outbound out, long own) {
        try {
            encodedFrame.encode(own, out.epoch(), out.message());
        } catch (RuntimeException | StackOverflowError e) {
            if (!(out.message() instanceof Message.Forward forward)) {
                throw e;
            }
            failures.requestFailed(forward.request().getClass().getSimpleName(), e);
            encodedFrame.encode(own, out.epoch(), LinkCodec.withoutContent(forward));
        }
    }
}
