package dev.ensemble.server.link;

import dev.ensemble.server.proto.PeerProto.Frame;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.function.Consumer;

/// Output of a link. The thread that has the member's turn writes to the socket itself, since
/// waking the link thread costs more than the write.
///
/// The link thread writes what the socket does not take at once and everything after it, and all
/// output of links with TLS or without epoll.
///
/// Any thread, but only one at a time sends the messages of turns.
final class LinkOutput {
    /// Size from which on frames continue in another buffer.
    private static final int PIECE_BYTES = 64 << 10;

    private final Channel channel;

    /// Buffer for the messages of a turn. Reused by the next turn.
    private @Nullable ByteBuf piece;

    /// Complete frames that the link thread has to pass to Netty, in order.
    private final ArrayDeque<ByteBuf> queue = new ArrayDeque<>();

    /// Number of times that output was passed to Netty and is not written completely.
    private int unwritten;

    /// Null while only Netty may write.
    private @Nullable SharedSocket socket;

    private boolean closed;

    LinkOutput(Channel channel) {
        this.channel = channel;
    }

    /// Allows other threads to write, once what the link thread has sent is written. Link thread.
    synchronized void open() {
        if (channel.pipeline().get(SslHandler.class) == null) {
            socket = SharedSocket.of(channel);
        }
        flushNetty();
    }

    /// Adds a message of a turn. [#flush] must follow.
    ///
    /// @param frame writes one complete frame. If that fails, no later message of a turn is sent
    synchronized void add(Consumer<ByteBuf> frame) {
        if (closed) {
            return;
        }
        try {
            frame.accept(nextFrame());
        } catch (RuntimeException | Error e) {
            closed = true; // Without this message the link would have a gap.
            throw e;
        }
    }

    private ByteBuf nextFrame() {
        ByteBuf current = piece;
        if (current != null && current.readableBytes() >= PIECE_BYTES) {
            queue.add(current);
            piece = null;
            current = null;
        }
        if (current == null) {
            current = channel.alloc().ioBuffer();
            piece = current;
        }
        return current;
    }

    /// Sends the messages of this turn.
    synchronized void flush() {
        ByteBuf last = piece;
        if (last == null || closed || !last.isReadable()) {
            return;
        }
        if (writeNow(last) && last.capacity() <= PIECE_BYTES) {
            last.clear();
            return;
        }
        piece = null;
        passOn(last);
    }

    /// Sends a frame that belongs to no turn.
    synchronized void send(Frame frame) {
        ByteBuf bytes = channel.alloc().ioBuffer(Integer.BYTES + frame.getSerializedSize());
        LinkFrameEncoder.write(frame, bytes);
        var _ = writeNow(bytes);
        passOn(bytes);
    }

    /// {@return whether the socket has taken everything}
    private boolean writeNow(ByteBuf bytes) {
        if (socket == null || closed || unwritten > 0 || !queue.isEmpty()) {
            return false;
        }
        try {
            socket.write(bytes);
        } catch (IOException _) {
            // Netty gets the same error, and closes the channel.
            return false;
        }
        return !bytes.isReadable();
    }

    /// Leaves output to the link thread.
    ///
    /// @param rest what is still to be sent; released by this method
    private void passOn(ByteBuf rest) {
        if (closed || !rest.isReadable()) {
            rest.release();
            return;
        }
        queue.add(rest);
        if (channel.eventLoop().inEventLoop()) {
            passToNetty();
        } else {
            channel.eventLoop().execute(this::passToNetty);
        }
    }

    private synchronized void passToNetty() {
        if (queue.isEmpty()) {
            return;
        }
        while (!queue.isEmpty()) {
            var _ = channel.write(queue.remove(), channel.voidPromise());
        }
        flushNetty();
    }

    private void flushNetty() {
        if (socket == null) {
            channel.flush();
        } else {
            unwritten++;
            var _ = channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(_ -> written());
        }
    }

    private synchronized void written() {
        unwritten--;
    }

    /// Sends nothing more.
    synchronized void stop() {
        closed = true;
    }

    /// Ends the output after the channel was closed. Link thread.
    synchronized void close() {
        closed = true;
        queue.forEach(ByteBuf::release);
        queue.clear();
        if (piece != null) {
            piece.release();
            piece = null;
        }
        if (socket != null) {
            try {
                socket.close();
            } catch (IOException _) {
                // The descriptor is released all the same.
            }
            socket = null;
        }
    }
}
