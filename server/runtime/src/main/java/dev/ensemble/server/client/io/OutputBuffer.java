package dev.ensemble.server.client.io;

import dev.ensemble.server.client.budget.MemoryAccount;
import dev.ensemble.server.client.budget.Pool;
import dev.ensemble.server.client.budget.Use;
import dev.ensemble.server.wire.ReplySizes;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslHandler;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.TimeUnit;

/// Output of one connection, collected during a turn of its I/O thread and flushed at the end of
/// the turn.
///
/// Frames are written into pieces of direct memory, up to the connection's window. Everything else
/// waits in the [Backlog] and is copied into pieces as the socket accepts them. So a slow reader
/// holds one window of direct memory, however large its replies are, and TLS encrypts no more than
/// that at a time.
///
/// Owned by the connection's I/O thread.
public final class OutputBuffer {
    /// A longer frame always goes through the backlog.
    public static final int MAX_SMALL_FRAME_BYTES = 16 << 10;

    /// Upper bound for the heap that a frame is charged beyond its length.
    public static final int FRAME_OVERHEAD_BYTES = Backlog.FRAME_OVERHEAD_BYTES;

    private static final int MIN_PIECE_BYTES = 512;
    private static final int MAX_PIECE_BYTES = 64 << 10;
    private static final int LINGER_MILLIS = 200;

    private final Channel channel;
    private final MemoryAccount account;
    private final Runnable onDrained;
    private final Backlog backlog;
    private @Nullable ByteBuf piece;

    /// Capacity of the pieces since the last flush.
    private int unflushedBytes;

    /// Capacity of the flushed pieces, until the socket has accepted all of them.
    private int drainingBytes;

    /// Bytes written to the channel since the connection was opened.
    private long writtenBytes;

    private long takenBytes;

    /// @param onDrained runs when the socket has accepted output that had to wait
    public OutputBuffer(Channel channel, MemoryAccount account, Runnable onDrained) {
        this.channel = channel;
        this.account = account;
        this.onDrained = onDrained;
        this.backlog = new Backlog(account);
    }

    /// Returns the buffer for the next `bytes` of output; null if the connection is closed.
    public @Nullable ByteBuf next(int bytes) {
        if (!account.isOpen()) {
            return null;
        }
        return backlog.isEmpty() && bytes <= MAX_SMALL_FRAME_BYTES && makeRoom(bytes)
                ? piece
                : backlog.append(bytes);
    }

    /// Appends a part of an array that never changes, without copying it to the heap.
    public void appendShared(byte[] array, int from, int length) {
        if (account.isOpen() && length > 0) {
            backlog.appendShared(array, from, length);
        }
    }

    void appendStream(ChildListStream stream) {
        if (account.isOpen()) {
            backlog.appendStream(stream);
        }
    }

    /// Moves the backlog into pieces, as far as the window allows.
    public void fillWindow() {
        while (!backlog.isEmpty()) {
            ByteBuf current = piece;
            if (current != null && current.isWritable()) {
                backlog.moveTo(current);
            } else if (!makeRoom(backlog.bytesUpTo(maxPieceBytes()))) {
                return;
            }
        }
    }

    /// Returns whether the piece has room for `bytes`, after starting a new one if necessary.
    private boolean makeRoom(int bytes) {
        ByteBuf current = piece;
        if (current != null && current.writableBytes() >= Math.max(bytes, 1)) {
            return true;
        }
        int grown = current == null ? MIN_PIECE_BYTES : 2 * current.capacity();
        int capacity = Math.max(bytes, Math.min(grown, maxPieceBytes()));
        if (isWindowFull() || !tryCharge(bytes, capacity)) {
            return false;
        }
        unflushedBytes += capacity;
        handOff();
        piece = channel.alloc().ioBuffer(capacity, capacity);
        return true;
    }

    /// A reply without a body, such as a ping reply, does not wait if it is the only output.
    private boolean tryCharge(int bytes, int capacity) {
        if (bytes > ReplySizes.HEADER_BYTES || unflushedBytes + drainingBytes > 0 || hasBacklog()) {
            return account.tryCharge(Use.SEND, capacity);
        }
        account.charge(Pool.DIRECT, capacity);
        if (!account.isOpen()) {
            account.release(Pool.DIRECT, capacity);
        }
        return account.isOpen();
    }

    private int maxPieceBytes() {
        return Math.min(MAX_PIECE_BYTES, account.limits().windowBytes());
    }

    private boolean isWindowFull() {
        int held = unflushedBytes + drainingBytes;
        return held > MIN_PIECE_BYTES && held >= account.limits().windowBytes();
    }

    private void handOff() {
        ByteBuf current = piece;
        if (current != null) {
            piece = null;
            writtenBytes += current.readableBytes();
            var _ = channel.write(current, channel.voidPromise());
        }
    }

    /// Returns whether the other end has read enough of the output to be sent more.
    public boolean isWritable() {
        return backlog.isEmpty() && !isWindowFull();
    }

    public boolean hasBacklog() {
        return !backlog.isEmpty();
    }

    /// Returns whether the other end has read anything since the last call.
    ///
    /// Netty counts a buffer as pending until it is sent completely, so the part of it that is sent
    /// is added here.
    public boolean hasProgressed() {
        var buffer = channel.unsafe().outboundBuffer();
        if (buffer == null) {
            return false;
        }
        long now = writtenBytes - buffer.totalPendingWriteBytes() + buffer.currentProgress();
        boolean progressed = now > takenBytes;
        takenBytes = now;
        return progressed;
    }

    /// Sends as much as the socket accepts.
    public void flush() {
        fillWindow();
        while (unflushedBytes > 0 && drainingBytes == 0) {
            handOff();
            int flushed = unflushedBytes;
            unflushedBytes = 0;
            drainingBytes = flushed;
            channel.flush();
            var buffer = channel.unsafe().outboundBuffer();
            if (buffer != null && buffer.totalPendingWriteBytes() > 0) {
                var _ = channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(_ -> drained());
                return;
            }
            releaseFlushed();
            if (buffer != null) {
                fillWindow();
            }
        }
    }

    private void drained() {
        releaseFlushed();
        onDrained.run();
    }

    private void releaseFlushed() {
        account.release(Pool.DIRECT, drainingBytes);
        drainingBytes = 0;
    }

    /// Sends the pending output, then closes the connection. While there is a backlog, the caller
    /// must call this again whenever the socket has drained.
    public void flushAndClose() {
        flush();
        if (backlog.isEmpty()) {
            handOff();
            var _ =
                    channel.writeAndFlush(Unpooled.EMPTY_BUFFER)
                            .addListener(ChannelFutureListener.CLOSE);
        }
    }

    /// Sends the pending output, then closes the connection without losing that output. Closing
    /// with unread input would reset the connection, and the client could lose replies that it has
    /// not read yet. So only the output is shut down; input is discarded until the client closes
    /// too, or for a short time. There must be no backlog.
    public void flushAndShutDownOutput() {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        if (tls != null) {
            // With TLS the close_notify alert ends the output. The client replies with its own.
            tls.setCloseNotifyReadTimeoutMillis(LINGER_MILLIS);
        }
        if (!(channel instanceof DuplexChannel duplex) || tls != null) {
            flushAndClose();
            return;
        }
        handOff();
        var _ =
                channel.writeAndFlush(Unpooled.EMPTY_BUFFER)
                        .addListener(_ -> shutDownOutput(duplex));
    }

    private static void shutDownOutput(DuplexChannel channel) {
        var _ = channel.shutdownOutput();
        Runnable close =
                () -> {
                    var _ = channel.close();
                };
        var _ = channel.eventLoop().schedule(close, LINGER_MILLIS, TimeUnit.MILLISECONDS);
    }

    /// Drops the output that was not flushed, because the connection is being closed.
    public void discard() {
        backlog.clear();
        ByteBuf current = piece;
        if (current != null) {
            piece = null;
            current.release();
        }
        account.release(Pool.DIRECT, unflushedBytes);
        unflushedBytes = 0;
    }
}
