package dev.ensemble.server.link;

import dev.ensemble.server.proto.PeerProto.Frame;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollSocketChannelConfig;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// Output of a link.
///
/// Frames are sent in order, except that *urgent* ones overtake the others that are still queued
/// here. On a low-bandwidth link the queue can hold seconds of proposals, and heartbeats and
/// session leases cannot wait that long. So the socket gets one slice of the queue at a time, and
/// large frames are split into fragments if the other member supports that. Urgent frames keep
/// their own order, and are never overtaken.
///
/// The thread that runs the member's turn writes to an idle socket itself, since waking the link
/// thread costs more than the write. The link thread writes everything else, and all output of
/// links with TLS or without epoll.
///
/// Thread-safe, but only one thread at a time sends the messages of turns.
final class LinkOutput {
    /// An urgent frame waits behind about this many bytes in this class, and twice as many in the
    /// kernel.
    static final int SLICE_BYTES = 64 << 10;

    /// After this many slices the link thread attends to its other work.
    private static final int MAX_SLICES_AT_ONCE = 16;

    private final Channel channel;
    private final long maxQueuedBytes;

    /// Sum of `queuedBytes` over all links of this member.
    private final AtomicLong allQueuedBytes;

    private final Runnable onOverflow;

    /// Non-urgent frames of the current turn. The next turn reuses the buffer.
    private @Nullable ByteBuf turnFrames;

    private @Nullable ByteBuf turnUrgentFrames;

    /// What is written next: the rest of a direct write, and urgent frames.
    private final ArrayDeque<ByteBuf> front = new ArrayDeque<>();

    /// Non-urgent frames. Each buffer ends on a frame boundary.
    private final ArrayDeque<ByteBuf> backlog = new ArrayDeque<>();

    private long queuedBytes;

    /// Whether a part of the first buffer of the backlog has been sent as fragments.
    private boolean isFragmenting;

    /// Whether Netty has output that the socket has not accepted yet.
    private boolean isWriting;

    private boolean isInWriteLoop;
    private boolean sendsFragments;

    /// Null while only Netty may write.
    private @Nullable SharedSocket socket;

    private boolean closed;

    /// @param onOverflow called once, on any thread, when more than `maxQueuedBytes` are queued.
    ///   Nothing is sent from then on
    LinkOutput(
            Channel channel, long maxQueuedBytes, AtomicLong allQueuedBytes, Runnable onOverflow) {
        this.allQueuedBytes = allQueuedBytes;
        this.channel = channel;
        this.maxQueuedBytes = maxQueuedBytes;
        this.onOverflow = onOverflow;
    }

    /// Allows other threads to write, once the handshake is written. Link thread.
    synchronized void open(boolean peerAcceptsFragments) {
        sendsFragments = peerAcceptsFragments;
        if (channel.config() instanceof EpollSocketChannelConfig epoll) {
            // Otherwise the kernel queues megabytes, which nothing can overtake.
            epoll.setTcpNotSentLowAt(2L * SLICE_BYTES);
        }
        if (channel.pipeline().get(SslHandler.class) == null) {
            socket = SharedSocket.of(channel);
        }
        if (socket != null) {
            writeAndAwait(Unpooled.EMPTY_BUFFER);
        }
    }

    /// Adds a message of a turn. [#flush] must follow.
    ///
    /// @param frame writes one complete frame. If that fails, nothing more is sent
    synchronized void add(Consumer<ByteBuf> frame, boolean urgent) {
        if (closed) {
            return;
        }
        try {
            frame.accept(urgent ? urgentBuffer() : ordinaryBuffer());
        } catch (RuntimeException | Error e) {
            closed = true; // Without this message the link would have a gap.
            throw e;
        }
    }

    private ByteBuf urgentBuffer() {
        if (turnUrgentFrames == null) {
            turnUrgentFrames = channel.alloc().ioBuffer();
        }
        return turnUrgentFrames;
    }

    private ByteBuf ordinaryBuffer() {
        if (turnFrames != null && turnFrames.readableBytes() >= SLICE_BYTES) {
            ByteBuf full = turnFrames;
            turnFrames = null;
            enqueue(backlog, full);
        }
        if (turnFrames == null) {
            turnFrames = channel.alloc().ioBuffer();
        }
        return turnFrames;
    }

    /// Sends the messages of this turn.
    synchronized void flush() {
        if (closed) {
            return;
        }
        ByteBuf ordinary = turnFrames;
        ByteBuf urgent = turnUrgentFrames;
        boolean hasUrgent = urgent != null && urgent.isReadable();
        if (ordinary != null && ordinary.isReadable()) {
            if (isIdle() && ordinary.readableBytes() <= SLICE_BYTES) {
                if (urgent != null) {
                    ordinary.writeBytes(urgent); // One write for the whole turn.
                    urgent.clear();
                }
                turnFrames = writeOrEnqueue(ordinary);
                hasUrgent = false;
            } else {
                turnFrames = null;
                enqueue(backlog, ordinary);
            }
        }
        if (urgent != null && hasUrgent) {
            turnUrgentFrames = writeOrEnqueue(urgent);
        }
        writeQueuedSoon();
    }

    /// Sends an urgent frame that belongs to no turn.
    synchronized void send(Frame frame) {
        if (closed) {
            return;
        }
        ByteBuf bytes = channel.alloc().ioBuffer(Integer.BYTES + frame.getSerializedSize());
        LinkFrameEncoder.write(frame, bytes);
        ReferenceCountUtil.release(writeOrEnqueue(bytes));
        writeQueuedSoon();
    }

    /// Sends a frame that belongs to no turn and is not urgent.
    synchronized void sendBehindQueued(Frame frame) {
        if (!closed) {
            ByteBuf bytes = channel.alloc().ioBuffer(Integer.BYTES + frame.getSerializedSize());
            LinkFrameEncoder.write(frame, bytes);
            enqueue(backlog, bytes);
            writeQueuedSoon();
        }
    }

    synchronized long queuedBytes() {
        return queuedBytes;
    }

    private boolean isIdle() {
        return !isWriting && !isInWriteLoop && front.isEmpty() && backlog.isEmpty();
    }

    /// Writes to an idle socket, and leaves what remains to the link thread.
    ///
    /// @return the empty buffer if the caller keeps it; otherwise null
    private @Nullable ByteBuf writeOrEnqueue(ByteBuf bytes) {
        if (socket != null && isIdle()) {
            try {
                socket.write(bytes);
            } catch (IOException _) {
                // Netty gets the same error, and closes the channel.
            }
        }
        if (bytes.isReadable()) {
            enqueue(front, bytes);
        } else if (bytes.capacity() <= SLICE_BYTES) {
            return bytes.clear();
        } else {
            bytes.release();
        }
        return null;
    }

    private void countQueued(long bytes) {
        queuedBytes += bytes;
        allQueuedBytes.addAndGet(bytes);
    }

    private void enqueue(ArrayDeque<ByteBuf> queue, ByteBuf bytes) {
        queue.add(bytes);
        countQueued(bytes.readableBytes());
        if (queuedBytes > maxQueuedBytes && !closed) {
            closed = true;
            onOverflow.run();
        }
    }

    private void writeQueuedSoon() {
        if (!hasWritable()) {
            return;
        }
        if (channel.eventLoop().inEventLoop()) {
            writeQueued();
        } else {
            channel.eventLoop().execute(this::writeQueued);
        }
    }

    private boolean hasWritable() {
        return !closed && !isWriting && !(front.isEmpty() && backlog.isEmpty());
    }

    /// Writes queued frames while the socket accepts them. Link thread.
    private synchronized void writeQueued() {
        if (isInWriteLoop) {
            return;
        }
        isInWriteLoop = true;
        try {
            for (int i = 0; i < MAX_SLICES_AT_ONCE && hasWritable(); i++) {
                writeSlice();
            }
        } catch (RuntimeException | Error e) {
            closed = true;
            channel.pipeline().fireExceptionCaught(e);
        } finally {
            isInWriteLoop = false;
        }
        if (hasWritable()) {
            channel.eventLoop().execute(this::writeQueued);
        }
    }

    /// Writes the whole front and the next slice of the backlog.
    private void writeSlice() {
        var parts = new ArrayList<>(front);
        front.clear();
        parts.forEach(part -> countQueued(-part.readableBytes()));
        for (int bytes = 0; bytes < SLICE_BYTES && !backlog.isEmpty(); ) {
            ByteBuf part = nextOfBacklog(parts);
            parts.add(part);
            bytes += part.readableBytes();
            countQueued(-part.readableBytes());
        }
        ByteBuf last = parts.removeLast();
        parts.forEach(part -> {
            var _ = channel.write(part, channel.voidPromise());
        });
        writeAndAwait(last);
    }

    /// Removes whole frames or one fragment from the backlog.
    ///
    /// @param parts gets the length prefix of a fragment
    private ByteBuf nextOfBacklog(List<ByteBuf> parts) {
        ByteBuf first = backlog.getFirst();
        if (!isFragmenting && !(sendsFragments && first.readableBytes() > 2 * SLICE_BYTES)) {
            return backlog.removeFirst();
        }
        int length = Math.min(SLICE_BYTES, first.readableBytes());
        parts.add(
                channel.alloc().ioBuffer(Integer.BYTES).writeInt(FrameAssembler.FRAGMENT | length));
        ByteBuf fragment = first.readRetainedSlice(length);
        isFragmenting = first.isReadable();
        if (!isFragmenting) {
            backlog.removeFirst().release();
        }
        return fragment;
    }

    private void writeAndAwait(ByteBuf bytes) {
        isWriting = true;
        var _ = channel.writeAndFlush(bytes).addListener(result -> written(result.cause()));
    }

    private synchronized void written(@Nullable Throwable failure) {
        isWriting = false;
        if (failure == null) {
            writeQueued();
        } else if (!closed) {
            closed = true;
            channel.pipeline().fireExceptionCaught(failure);
        }
    }

    /// Sends nothing more.
    synchronized void stop() {
        closed = true;
    }

    /// Releases everything after the channel was closed. Link thread.
    synchronized void close() {
        closed = true;
        front.forEach(ByteBuf::release);
        front.clear();
        backlog.forEach(ByteBuf::release);
        backlog.clear();
        countQueued(-queuedBytes);
        ReferenceCountUtil.release(turnFrames);
        turnFrames = null;
        ReferenceCountUtil.release(turnUrgentFrames);
        turnUrgentFrames = null;
        if (socket != null) {
            try {
                socket.close();
            } catch (IOException _) {
                // The descriptor is released anyway.
            }
            socket = null;
        }
    }
}
